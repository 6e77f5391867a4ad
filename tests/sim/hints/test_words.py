"""What single hints say, and what a line means in a level."""

from __future__ import annotations

from contextlib import suppress

import pytest

from hashell.errors import Refused, Usage
from hashell.grammar.bind import call_at
from hashell.session.options import Options
from hashell.terminal.prompt.mistakes import remarks
from hashell.web.pages.quorum import spare_nodes
from hashelld.cib.properties import properties
from tests.shell.memory import WEB, Shell
from tests.shell.status.findings.situations import SITUATIONS, Scene, fencing_fails
from tests.sim.hints.reader import Reader
from tests.sim.hints.troubles import PING_RULE
from tests.sim.modes import Mode
from tests.sim.scenarios.promotable.role_steps import say


@pytest.mark.gate
def test_a_failed_fencing_names_the_confirmation_also_during_the_next_attempt() -> None:
    scene = fencing_fails()
    scene.slows(scene.peer(), "reboot", 5_000)
    for _ in range(8):
        assert f"powered off, then: node fence {scene.peer()} --confirm" in Reader(scene.wait(3_000)).type("status")


@pytest.mark.gate
@pytest.mark.parametrize(
    ("span_ms", "told"), [(50_000, "waiting for the fencing of {}"), (10, "node fence {} --confirm")]
)
def test_a_start_that_changes_nothing_names_the_fencing(span_ms: int, told: str) -> None:
    scene = Scene().breaks("*", "reboot").run("resource start alpha", 0)
    lost = scene.peer()
    scene.run(f"resource move alpha {lost}").slows(lost, "reboot", span_ms).switch_off(lost, then_ms=8_000)
    assert told.format(lost) in Reader(scene).type("resource start alpha")


@pytest.mark.gate
def test_without_quorum_both_ways_out_are_named() -> None:
    scene = SITUATIONS["there is no quorum"].make()
    missing = " ".join(scene.world.peers_of(scene.viewer))
    status, votes = map(Reader(scene).type, ("status", "cluster quorum"))
    assert "its services are stopped" in status
    assert scene.ask("cluster quorum").data["missing"] == missing.split()
    for text in (status, votes):
        assert f"cluster start {missing}" in text
        assert "make sure that they are powered off, then: cluster quorum force-start" in text


@pytest.mark.gate
@pytest.mark.parametrize("name", ["stack", "disk", "service", "alpha"])
def test_why_shows_a_rule_with_the_value_of_each_node(name: str) -> None:
    scene = Scene()
    say(scene.world, "n2", "attrd_updater -n pingd -U 0")
    text = Reader(scene.configure(f"{PING_RULE}\norder o Mandatory: stack alpha", 3_000)).type(f"resource why {name}")
    assert "not_defined pingd or pingd lte 0. On n1 and n3, pingd is not set. On n2, pingd is 0." in text


@pytest.mark.gate
def test_a_loop_says_how_the_resource_fails() -> None:
    found = Scene().slows("alpha", "monitor", 60_000).wait(45_000).ask("status").findings
    assert "monitor timed out" in next(one.text for one in found if one.label == "LOOPING")


def test_ready_names_a_standby() -> None:
    shell = Shell()
    shell.run("node standby node1")
    assert "node1 is in standby: node online node1" in shell.run("node ready node1").text
    assert shell.run("node ready node2").text == "Nothing to change."


def test_a_refused_deletion_says_what_a_cascade_keeps() -> None:
    shell = Shell(f"{WEB}\nlocation l queue 1: node1")
    with pytest.raises(Refused, match="--cascade, which keeps 'apps' without queue and deletes 'l'"):
        shell.run("configure delete queue")


@pytest.mark.parametrize(
    ("level", "line", "path"),
    [
        ("resource", "maintenance off", "maintenance off"),
        ("resource", "maintenance off web", "maintenance off"),
        ("resource", "maintenance web off", "resource maintenance"),
        ("resource", "status full", "status"),
        ("resource", "status web", "resource status"),
        ("node", "maintenance off web", "maintenance off"),
        ("node", "maintenance on", "node maintenance"),
        ("node", "maintenance off node1", "node maintenance"),
        ("configure", "node online node2", "node online"),
        ("configure", "node online --all", "node online"),
        ("configure", "node server attributes a=b", "configure node"),
        ("configure", "node standby attributes a=b", "configure node"),
        ("history", "resource cleanup web", "resource cleanup"),
        ("history", "node standby node1", "history node"),
    ],
)
def test_a_line_of_the_top_runs_in_a_level_unless_it_has_a_meaning_there(level: str, line: str, path: str) -> None:
    session = Shell(f"{WEB}\nnode standby").session
    session.enter(level)
    assert call_at(line, level, session).command.path == path
    assert not any(one.is_wrong for one in remarks(f"{line} ", 0, session))


def test_among_nodes_maintenance_off_ends_that_of_the_node_and_only_then_that_of_the_cluster() -> None:
    shell = Shell(answers=True)
    shell.run("maintenance on")
    shell.session.enter("node")
    for line in ("maintenance on", "maintenance off", "node maintenance off"):
        shell.run(line)
        assert properties(shell.client.cib).is_in_maintenance
    shell.run("maintenance off")
    assert not properties(shell.client.cib).is_in_maintenance
    assert shell.questions == ["The whole cluster is in maintenance, not only node1. End that?"]


@pytest.mark.parametrize("level", ["node", "resource"])
def test_a_script_in_another_level_does_not_end_the_maintenance_of_the_cluster(level: str) -> None:
    shell = Shell(answers=True, options=Options(yes=True, is_script=True))
    shell.run("maintenance on")
    shell.enter(level)
    with suppress(Usage):
        shell.run("maintenance off")
    assert properties(shell.client.cib).is_in_maintenance
    shell.run("hashell maintenance off")
    assert not properties(shell.client.cib).is_in_maintenance


@pytest.mark.gate
@pytest.mark.parametrize(
    ("nodes", "mode", "free", "asked"), [(2, Mode.PLAIN, "n2", "n1 n2"), (4, Mode.TIE_BREAKER, "n3 n4", "n1 n2")]
)
def test_a_stop_asks_only_if_the_rest_has_no_quorum(nodes: int, mode: Mode, free: str, asked: str) -> None:
    scene = Scene(nodes, mode=mode)
    assert scene.ask(f"cluster stop {free}").text.startswith("Stopped")
    with pytest.raises(Refused, match="The rest has no quorum"):
        scene.ask(f"cluster stop {asked}")


@pytest.mark.gate
def test_the_loss_of_the_tie_breaker_counts() -> None:
    scene = Scene(2, mode=Mode.TIE_BREAKER)
    assert spare_nodes(scene.session.status()) == 0
    assert "the other nodes would have no quorum" in Reader(scene).type("status")
