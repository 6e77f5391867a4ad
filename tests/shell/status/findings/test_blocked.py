"""A resource that a failure blocks is not taken for one that is unmanaged by choice."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from hashell.compat.services import services
from hashell.errors import Refused
from hashell.outcomes import CRITICAL, Checked, Listing
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.status.findings import situations
from tests.shell.status.findings.situations import Scene


def labels(scene: Scene) -> set[str]:
    checked = scene.ask("check")
    assert isinstance(checked, Checked)
    return {one.label for one in checked.findings} - {"UNSAFE"}


def row(scene: Scene) -> str:
    lines = render(scene.ask("status"), Theme(width=1_000))
    return next(line for line in lines if line.startswith(" ") and line.split()[1:2] == ["alpha"])


@pytest.mark.parametrize("make", [situations.recovery_fails, situations.seems_to_run_after_failed_stop])
def test_after_a_failed_stop_it_is_blocked_everywhere_until_a_cleanup(make: Callable[[], Scene]) -> None:
    scene = make()
    checked, metrics = scene.ask("check --resource alpha"), scene.ask("metrics")
    assert isinstance(checked, Checked)
    assert isinstance(metrics, Listing)
    assert checked.state is CRITICAL
    assert checked.summary.startswith("alpha is blocked: it does not stop on ")
    assert labels(scene) == {"BLOCKED", "FAILED"}
    assert ("blocked" in row(scene), "unmanaged" in row(scene)) == (True, False)
    assert row(scene).split()[0] == Theme().mark("bad")
    assert re.search(r'resource="alpha".*status="blocked".*} 1', metrics.text)
    assert all(one.is_managed for one in services(scene.session)), "clustat would show it as frozen"
    for host in scene.world.hosts.values():
        host.agents.broken.clear()
    assert not labels(scene.cleanup())


def test_a_restart_is_refused_with_the_right_reason() -> None:
    with pytest.raises(Refused, match="alpha is blocked"):
        situations.seems_to_run_after_failed_stop().ask("resource restart alpha")


@pytest.mark.gate
@pytest.mark.parametrize(
    ("line", "label"),
    [("resource unmanage alpha", "DOWN"), ("maintenance on", "DOWN"), ("node maintenance n1 n2 n3", "BLOCKED")],
)
def test_a_pause_does_not_hide_a_failed_stop(line: str, label: str) -> None:
    assert labels(situations.recovery_fails().run(line)) == {label, "FAILED", "PAUSED"}


def test_what_is_unmanaged_by_choice_is_not_blocked_by_its_monitor() -> None:
    text = f"primitive alpha {situations.DUMMY} op monitor interval=1s on-fail=block"
    scene = Scene().configure(text).run("resource unmanage alpha").crash()
    assert labels(scene) & {"PAUSED", "BLOCKED"} == {"PAUSED"}
    assert "unmanaged" in row(scene)


def test_what_is_blocked_because_it_runs_twice_is_not_paused() -> None:
    assert labels(situations.running_twice()) == {"DOUBLE", "BLOCKED"}
