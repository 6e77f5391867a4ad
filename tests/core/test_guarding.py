"""Which resources a node has systemd guard."""

from __future__ import annotations

import pytest

from hashelld.agents.needs import Guarding
from tests.core.alone import Alone


BOTH = "primitive web systemd:nginx; primitive db ocf:heartbeat:pgsql"
WEB, DB = "nginx.service", "db"


def guarding(text: str) -> Guarding:
    node = Alone(f"property stonith-enabled=false; {BOTH}; {text}".replace("; ", "\n"), absent=["n2"])
    node.wait(5)
    assert node.checks[0].guarding is None, "without a DC, the node's configuration may be old"
    assert node.checks[-1].guarding is not None
    return node.checks[-1].guarding


@pytest.mark.parametrize(
    ("text", "guarded", "lifted"),
    [
        ("", {WEB, DB}, set()),
        ("property maintenance-mode=true", {WEB, DB}, {WEB, DB}),
        ("node n1 attributes maintenance=true", {WEB, DB}, {WEB, DB}),
        ("node n2 attributes maintenance=true", {WEB, DB}, set()),
        ("group g web meta maintenance=true", {WEB, DB}, {WEB}),
        ("group g web meta is-managed=false", {DB}, set()),
        ("clone c db meta is-managed=false", {WEB}, set()),
        ("rsc_defaults is-managed=false", set(), set()),
        ("group g web meta target-role=Stopped", {WEB, DB}, set()),
        ("location l web -inf: n1", {WEB, DB}, set()),
        ("group g web; location l g resource-discovery=never -inf: n1", {DB}, set()),
        ("location l web resource-discovery=never -inf: n2", {WEB, DB}, set()),
        ("location l web resource-discovery=exclusive 0: n2", {DB}, set()),
        ("location l web resource-discovery=exclusive 0: n1", {WEB, DB}, set()),
        ("location rebuild-db-on-n1 db resource-discovery=never -inf: n1", {WEB, DB}, set()),
    ],
)
def test_what_is_guarded_and_what_is_lifted_until_the_next_boot(text: str, guarded: set[str], lifted: set[str]) -> None:
    found = guarding(text)
    assert ({key for keys in found.keys.values() for key in keys}, found.lifted) == (guarded, lifted)


def test_only_a_clone_without_a_primary_counts_as_running_on_several_nodes() -> None:
    found = guarding("clone c web; clone p db meta promotable=true")
    assert [one.agent.type for one in found.shared] == ["nginx"]


@pytest.mark.parametrize(
    ("text", "are_together"),
    [
        ("group g web db", True),
        ("primitive ip systemd:ip; group g ip db; colocation c inf: web g", True),
        ("colocation c 100: web db", False),
        ("primitive p systemd:p; clone k p; colocation c inf: web k; colocation d inf: db k", False),
        ("", False),
    ],
)
def test_resources_count_as_together_only_if_they_must_share_a_node(text: str, *, are_together: bool) -> None:
    together = guarding(text).together
    assert (WEB in together and together[WEB] == together.get(DB)) is are_together
