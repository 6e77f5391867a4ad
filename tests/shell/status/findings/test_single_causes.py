"""With nine services, one cause takes one row of the status, while programs still get a finding for each service."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from hashell.outcomes import CheckState
from hashell.views.findings import render_findings
from hashell.views.theme import Theme
from tests.shell.status.findings.situations import DUMMY, Scene
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate
MORE = ("web", "mail", "wiki", "shop", "dns")
SERVICES = ("alpha", "beta", "gamma", "stack", *MORE)
STOP_ALL = "configure property stop-all-resources=true"


def for_each(statement: str, names: tuple[str, ...] = MORE) -> str:
    return "\n".join(statement.format(name) for name in names)


def nine(*lines: str) -> Scene:
    scene = Scene().configure(
        "rsc_defaults resource-stickiness=100\n" + for_each(f"primitive {{}} {DUMMY} op monitor interval=5s")
    )
    for line in lines:
        scene.run(line)
    return scene


def shown(scene: Scene, line: str = "status") -> tuple[list[str], str]:
    """The labels of the rows, and all their words."""
    lines = render_findings(scene.ask(line).findings, Theme(width=80, has_unicode=True))
    return [text[:8].strip() for text in lines if text[:2].strip()], " ".join(" ".join(lines).split())


def _after_alpha() -> Scene:
    return nine().configure(for_each("order then-{0} Mandatory: alpha {0}"))


def _lost(count: int) -> Scene:
    scene = nine()
    return scene.switch_off(*[name for name in scene.world.names if name != scene.viewer][:count])


CAUSES: dict[str, tuple[Callable[[], Scene], list[str], str]] = {
    "a node is back": (
        lambda: nine("node standby n1", "node online n1"),
        ["AWAY"],
        "gamma, mail and shop are on n2 and n3, and their home n1 is ready → failback --node n1",
    ),
    "two nodes are back": (
        lambda: nine("node standby n1 n2", "node online n1 n2"),
        ["AWAY"],
        "and 3 more are on n3, and their homes n1 and n2 are ready → failback",
    ),
    "stop-all-resources": (
        lambda: nine(STOP_ALL),
        ["DOWN"],
        "DOWN alpha is not running: stop-all-resources is set → configure property stop-all-resources=false "
        "Also down: beta, gamma, stack and 6 more",
    ),
    "stop-all-resources in maintenance": (lambda: nine(STOP_ALL, "maintenance on"), ["DOWN", "PAUSED"], "and 6 more"),
    "an opt-in cluster without locations": (
        lambda: nine("configure property symmetric-cluster=false"),
        ["DOWN"],
        "Also down: beta, gamma, stack and 6 more",
    ),
    "all nodes are in standby": (
        lambda: nine("node standby --all"),
        ["STANDBY"],
        "all nodes are in standby → node online --all Down: alpha, beta, gamma and 7 more",
    ),
    "nothing is managed by default": (
        lambda: nine("configure rsc_defaults is-managed=false"),
        ["PAUSED"],
        "→ configure rsc_defaults is-managed=true",
    ),
    "the fencing device is stopped": (
        lambda: nine("resource stop fencing"),
        ["NO FENCE"],
        "Affected nodes: n1, n2 and n3",
    ),
    "there is no fencing device": (
        lambda: nine("resource stop fencing", "configure delete fencing"),
        ["BLOCKED", "NO FENCE"],
        "Also blocked: beta, gamma, stack and 5 more",
    ),
    "there is no quorum": (lambda: _lost(2), ["QUORUM"], "Unknown: alpha, beta, gamma and 7 more"),
    "a node is lost": (lambda: _lost(1), ["LOST"], "Unprotected: alpha, beta, gamma and 6 more"),
    "a node is in standby": (lambda: nine("node standby n2"), ["STANDBY"], "→ node online n2"),
    "maintenance": (lambda: nine("maintenance on"), ["PAUSED"], "→ maintenance off"),
    "what others need is stopped": (lambda: _after_alpha().run("resource stop alpha"), ["DOWN"], "Also down: mail"),
    "what others need fails": (lambda: _after_alpha().breaks("alpha", "start").crash(), ["DOWN"], "Also down: web"),
    "a ticket is missing": (lambda: nine().configure(for_each("rsc_ticket t-{0} T: {0}")), ["TICKET"], "and 2 more"),
}


@pytest.mark.parametrize("name", CAUSES)
def test_one_cause_is_not_told_once_for_each_service(name: str) -> None:
    make, labels, words = CAUSES[name]
    found, text = shown(make())
    assert found == labels, text
    assert words in text


@pytest.mark.parametrize("line", [STOP_ALL, "node standby --all"])
def test_programs_still_learn_of_each_service_and_the_command_of_the_row_ends_it_all(line: str) -> None:
    scene = nine(line)
    findings = scene.ask("status").findings
    assert {name for one in findings if one.label == "DOWN" for name in one.brief.services} >= set(SERVICES)
    assert scene.ask("check --ignore standby").state is scene.ask("check --resource dns").state is CheckState.CRITICAL
    assert re.search(r'hashell_findings{.*label="DOWN".*resource="dns".*} 1', scene.ask("metrics").text)
    command = shown(scene)[1].split("→ ")[1].replace(" Also down", " Down").split(" Down")[0]
    assert shown(scene.run(command))[0] in ([], ["EARLIER"])


def test_a_service_that_is_away_keeps_its_own_finding_and_command() -> None:
    scene = nine("node standby n1", "node online n1")
    assert [one.command for one in scene.ask("status").findings] == ["failback gamma", "failback mail", "failback shop"]
    assert shown(scene, "status mail")[1] == "AWAY mail is on n3, and its home n1 is ready → failback mail"


def test_the_row_for_those_that_are_away_does_not_send_one_to_where_its_start_failed() -> None:
    scene = nine("configure rsc_defaults failure-timeout=20s")
    scene.breaks("mail", "start", "n1").crash("mail", 40_000).run("node standby n1").run("node online n1")
    labels, text = shown(scene)
    assert labels.count("AWAY") == 2
    assert "the last start of mail on n1 failed" in text
    assert "and their home n1 is ready → failback gamma shop" in text


def test_services_that_are_down_for_different_reasons_keep_their_rows() -> None:
    scene = nine().configure(
        "location no-web web rule -inf: defined #uname\nlocation no-dns dns rule -inf: defined #uname"
    )
    assert shown(scene)[0] == ["DOWN", "DOWN"]


def unknown(scene: Scene) -> list[str]:
    return [one.node for one in scene.ask("status").nodes if one.unknown_since]


@pytest.mark.parametrize("nodes", [2, 3])
def test_nothing_is_unknown_in_a_new_cluster_until_a_node_is_lost(nodes: int) -> None:
    world = SimWorld(nodes, 1)
    world.boot()
    world.run(30_000)
    scene = Scene(world=world)
    for scene.viewer in world.names:
        assert (unknown(scene), {one.state for one in scene.ask("status").nodes}) == ([], {"online"})
    assert unknown(scene.switch_off(scene.peer())) == [scene.peer()]


def test_a_node_is_unknown_until_it_was_probed_unless_nothing_is_looked_for_there() -> None:
    scene, names = Scene(), ("alpha", "beta", "gamma", "stack", "fencing")
    node, seen = scene.peer(), set()
    scene.run("configure property transition-delay=5s").world.host(node).reset()
    for _ in range(120):
        view = next(one for one in scene.wait(500).session.status().nodes if one.node == node)
        if view.online and not view.status.operations:
            seen.add(tuple(unknown(scene)))
    assert (seen, unknown(scene)) == ({(node,)}, [])
    scene.configure(for_each(f"location no-{{0}} {{0}} resource-discovery=never -inf: {node}", names))
    scene.world.host(node).reset()
    assert unknown(scene.wait(60_000)) == []
