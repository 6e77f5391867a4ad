"""After a blackout, a renumbering and a deletion, what the shell says is true, and each command that it names works."""

from __future__ import annotations

import re

import pytest

from hashell.errors import Refused
from hashell.status.overview import report
from tests.shell.status.findings.situations import Scene
from tests.shell.status.findings.truth import is_really_broken
from tests.sim.hints.days import DELETIONS, OLD_ADDRESS, Blackout, blackouts, renumbered, switch_on, update_files
from tests.sim.hints.reader import Reader, hints_in
from tests.sim.hints.troubles import FENCING


STEPS_MAX = 12
IN_GATE = (
    "n2 stops n1 stops, back n2",
    "n2 dies n1 stops, back n1",
    "n1 dies n2 dies at once, back n1",
    "n3 dies n2 stops n1 stops, back n2",
    "n1 dies n2 dies n3 dies at once with the boards, back n1 n2",
)
BLACKOUTS = [
    pytest.param(one, id=str(one), marks=pytest.mark.gate if str(one) in IN_GATE else pytest.mark.release)
    for order in (("n2", "n1"), ("n1", "n2"), ("n3", "n2", "n1"), ("n1", "n2", "n3"))
    for one in blackouts(*order)
]
"""Nodes differ only in which one is DC: it goes down first in one order, and last in the other."""
LOOKS = ("status", "status full", "cluster health", "cluster quorum", "resource why alpha")
CHANGES = ("resource start alpha", "resource stop alpha --dry-run", "resource cleanup alpha --dry-run")


def screens(scene: Scene, *lines: str) -> str:
    reader = Reader(scene)
    return "\n".join(map(reader.type, lines))


@pytest.mark.parametrize("blackout", BLACKOUTS)
def test_after_a_blackout_the_services_come_back_without_the_missing_nodes(blackout: Blackout) -> None:
    scene = blackout.make()
    missing = [name for name in scene.world.names if name not in blackout.back]
    text = screens(scene, *LOOKS, *CHANGES)
    assert not re.search("is joining|has not joined|never been heard", text), text
    ways = {hint for line in text.splitlines() for hint in hints_in(line) if re.search("--confirm|force-start", hint)}
    assert len(ways) == is_really_broken(scene), text
    for way in ways:
        preview = screens(scene, f"{way} --dry-run")
        assert re.search(r"start +.*alpha", preview), preview
        assert "nowhere" not in preview, preview
        scene.world.is_unsafe |= "force-start" in way
        scene.world.checkers.excused.update(missing)
        scene.ask(f"{way} --yes")
    assert not is_really_broken(scene.wait(20_000))
    for host in scene.world.hosts.values():
        host.agents.broken.clear()
    follow(switch_on(scene, *missing).wait(30_000))


def follow(scene: Scene, reader: Reader | None = None) -> None:
    """Take the steps of the findings until none is left. No step may be refused."""
    reader = reader or Reader(scene)
    for _ in range(STEPS_MAX):
        if not (found := report(scene.session, is_thorough=True).findings):
            break
        _ = reader.step("status full") or reader.step("cluster health")
        scene.wait()
    told = "\n".join(dict.fromkeys(reader.transcript))
    assert (found, reader.refused, is_really_broken(scene)) == ((), [], False), told


@pytest.mark.gate
def test_the_node_that_went_down_first_says_that_it_may_be_behind() -> None:
    scene = Blackout((("n2", True), ("n1", True)), ("n2",)).make()
    status = screens(scene, "status")
    assert re.findall("^[A-Z]+ ", status, re.MULTILINE) == ["QUORUM "]
    with pytest.raises(Refused, match=r"newer data.*powered off, then: cluster quorum force-start"):
        scene.ask("node fence n1 --confirm --yes")
    for text in (status, screens(scene, "cluster quorum force-start --dry-run")):
        assert "may have newer data and a newer configuration" in text
    assert "cluster quorum" in screens(scene, "resource why alpha")


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize(
    "outage_ms",
    [
        pytest.param(ms, marks=pytest.mark.gate if ms == 75_000 else pytest.mark.release)
        for ms in range(60_000, 84_000, 3_000)
    ],
)
def test_a_fencing_that_is_given_up_does_not_hide_why_the_device_failed(nodes: int, outage_ms: int) -> None:
    """The node returns during the delay, during a call of the device, or between two attempts."""
    scene = Scene(nodes).run("resource param fencing set pcmk_delay_base 10s")
    lost = scene.peer()
    scene.breaks("*", "reboot").slows(lost, "reboot", 4_000).switch_off(lost, then_ms=outage_ms)
    (words,) = set(re.findall(f"fencing of {lost} failed: (.*)", screens(scene, "status")))
    switch_on(scene, lost).wait(30_000)
    failed = [one.text for one in report(scene.session).findings if one.kind == "fencing"]
    assert [words in text for text in failed] == [True], failed
    assert "lost quorum" not in screens(scene, "node fence-history", "history fencings")
    for host in scene.world.hosts.values():
        host.agents.broken.clear()
    follow(scene)


@pytest.mark.gate
@pytest.mark.parametrize(("nodes", "viewer"), [(2, "n2"), (3, "n1")])
def test_after_a_renumbering_a_node_without_quorum_says_what_is_true(nodes: int, viewer: str) -> None:
    """The others serve on, so the node that knows the cause must not advise to start them, or to go on alone."""
    text = screens(renumbered(nodes, viewer), "status", "cluster quorum", "resource why alpha")
    assert not re.search("is joining|has not joined|--confirm", text), text
    knows_cause = viewer == "n1"
    assert (OLD_ADDRESS in text, "force-start" in text) == (knows_cause, not knows_cause), text


@pytest.mark.release
@pytest.mark.parametrize("nodes", [2, 3])
def test_after_a_renumbering_the_node_names_the_command_for_its_new_address(nodes: int) -> None:
    """Simulated machines have no files, so the command itself is tried on real daemons."""
    assert "cluster reconfigure --address n1=" in screens(renumbered(nodes, "n1"), "cluster health")


@pytest.mark.release
@pytest.mark.parametrize("what", DELETIONS)
def test_after_a_deletion_the_hints_lead_to_a_healthy_cluster(what: str) -> None:
    scene = DELETIONS[what]()
    repairs = {"cluster remove n4": update_files} if what == "a node" else {}
    reader = Reader(scene, repairs=FENCING if "fencing" in what else repairs)
    nodes = scene.session.node_names()
    follow(scene, reader)
    assert (reader.repairs, scene.session.node_names()) == ({}, nodes)
