"""A clean stop and restart cause no warning, in any node's log or in the events. A crash and a lost quorum do."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

import pytest

from hashell.errors import Unreachable
from hashell.outcomes import StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.changes import Changes
from hashelld.core.effects import Level, Note
from hashelld.core.events import Terminate
from hashelld.core.log_lines.sentences import sentence_of
from hashelld.model.ids import NodeId
from hashelld.model.incident import LOST
from tests.sim.checks.witness import SimClient
from tests.sim.features.remote.steps import Site
from tests.sim.modes import Mode
from tests.sim.scenarios.fencing.watchdog_steps import made
from tests.sim.scenarios.steps import leave, other, pair, say, settled, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

CLUSTERS: dict[str, Callable[[], SimWorld]] = {
    "pair": lambda: settled(2),
    "unfenced pair": lambda: settled(2, stonith=False),
    "three": lambda: settled(3),
    "unfenced three": lambda: settled(3, stonith=False),
    "arbiter": lambda: settled(3, mode=Mode.ARBITER),
    "disk": lambda: settled(2, mode=Mode.DISK),
    "watchdog": made,
    "remote": lambda: Site().world,
}
PAIRS = ("pair", "unfenced pair", "disk")
AWAY_MS = 15_000
"""Longer than restart_grace and takeover_delay."""


class Logs:
    """What all daemons log from now on."""

    def __init__(self, world: SimWorld) -> None:
        self.lines: list[tuple[NodeId, Note]] = []
        world.on_note.append(lambda node, note: self.lines.append((node, note)))

    @property
    def warnings(self) -> list[tuple[str, str]]:
        return [(node, note.event) for node, note in self.lines if note.level in (Level.WARNING, Level.ERROR)]


def chosen(world: SimWorld, who: str) -> Sequence[str]:
    """The last node is the arbiter or the remote node, if there is one."""
    dc, member = pair(world)
    return world.names if who == "all" else ({"dc": dc, "member": member, "last": world.names[-1]}[who],)


def cases(*whos: str) -> list[tuple[str, str]]:
    """Each cluster with each choice of nodes. Of two nodes, the last one is the DC or the member."""
    return [(cluster, who) for cluster in CLUSTERS for who in whos if who != "last" or cluster not in PAIRS]


def restart(world: SimWorld, names: Sequence[str], away_ms: int = AWAY_MS) -> None:
    for name in names:
        world.daemon(name).take(Terminate())
    world.until(lambda: all(world.host(name).daemon is None for name in names))
    world.run(away_ms)
    for name in names:
        world.host(name).is_wanted = True
        world.host(name).start_daemon()
        world.run(1_000)
    world.run(5_000)


def unplanned(world: SimWorld) -> list[tuple[str, str]]:
    return [(one.kind, one.reason) for one in status_of(world, world.dc()).incidents if not one.is_planned]


@pytest.mark.parametrize("maintenance", ["off", "on"])
@pytest.mark.parametrize(("cluster", "who"), cases("dc", "member", "last", "all"))
def test_a_restart_causes_no_warning(cluster: str, maintenance: str, who: str) -> None:
    world = CLUSTERS[cluster]()
    say(world, f"maintenance {maintenance}")
    world.run(1_000)
    logs = Logs(world)
    for away_ms in (AWAY_MS, 100):
        restart(world, chosen(world, who), away_ms)
    say(world, "maintenance off")
    world.run(2_000)
    assert (logs.warnings, unplanned(world)) == ([], [])


@pytest.mark.parametrize("who", ["dc", "member"])
@pytest.mark.parametrize("cluster", [name for name in CLUSTERS if name != "watchdog"])
def test_a_restart_of_a_node_in_maintenance_causes_no_warning(cluster: str, who: str) -> None:
    world = CLUSTERS[cluster]()
    names = chosen(world, who)
    say(world, f"node maintenance {names[0]}")
    world.run(1_000)
    logs = Logs(world)
    restart(world, names)
    assert (logs.warnings, unplanned(world)) == ([], [])


def test_the_log_of_a_pair_tells_the_leaving_the_takeover_and_the_end() -> None:
    world = settled(2)
    (dc, member), logs = pair(world), Logs(world)
    leave(world, dc)
    world.run(AWAY_MS)
    shown = [note for node, note in logs.lines if node == member and note.level is not Level.DEBUG]
    events = [note.event for note in shown]
    assert events.index("peer.leaving") < events.index("takeover.begun") < events.index("peer.left")
    text = " ".join(sentence_of(note, "") for note in shown if not note.event.startswith("plan."))
    assert [word for word in ("joined", "lost", "quorum", "counts as off", "does not run") if word in text] == []


def bad_events(world: SimWorld, watcher: str, act: Callable[[], None]) -> list[str]:
    """The events that `events --follow` marks as bad."""

    def report() -> StatusReport:
        found = run_line(Session(SimClient(world, NodeId(watcher))), "status").outcome
        assert isinstance(found, StatusReport)
        return found

    changes, logs, bad = Changes(report(), has_record=True), Logs(world), []
    act()
    for _ in range(2_000):
        world.run(2)
        if any(node == watcher and not note.event.startswith(("agent.", "action.")) for node, note in logs.lines):
            with suppress(Unreachable):  # The daemon holds its answer back while the DC changes.
                bad += [one.told for one in changes.since_last(report()) if one.is_bad]
                logs.lines.clear()
    return bad


@pytest.mark.parametrize(("cluster", "who"), cases("dc", "member", "last"))
def test_those_who_follow_a_clean_stop_see_no_bad_event(cluster: str, who: str) -> None:
    world = CLUSTERS[cluster]()
    [name] = chosen(world, who)
    assert bad_events(world, other(world, name), lambda: world.daemon(name).take(Terminate())) == []
    world.host(name).is_wanted = True
    assert bad_events(world, other(world, name), world.host(name).start_daemon) == []


@pytest.mark.parametrize("cluster", ["pair", "three"])
def test_those_who_follow_a_crash_see_bad_events(cluster: str) -> None:
    world = CLUSTERS[cluster]()
    say(world, "resource param fencing set pcmk_delay_base 0 --force")
    dc, member = pair(world)
    assert f"{dc} is offline" in bad_events(world, member, world.host(dc).power_cut)


@pytest.mark.parametrize("when", ["at work", "leaving", "in maintenance", "after a restart in maintenance"])
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_all_other_nodes_warn_of_a_crash(cluster: str, when: str) -> None:
    world = CLUSTERS[cluster]()
    [name] = world.active_on("service")
    if when.endswith("maintenance"):
        say(world, "maintenance on")
    if when.startswith("after"):
        restart(world, [name], 100)
    logs = Logs(world)
    if when == "leaving":
        world.daemon(name).take(Terminate())
        world.daemon(name).send_beats()
    world.host(name).is_wanted = False
    world.host(name).crash_daemon()
    world.run(AWAY_MS)
    assert (when == "leaving") == any(note.event == "peer.leaving" for _, note in logs.lines)
    assert {(node, "peer.lost") for node in world.peers_of(name)} <= set(logs.warnings)
    assert not world.dcs() or (LOST, "") in unplanned(world)


def test_a_node_that_clean_stops_leave_without_a_quorum_warns() -> None:
    world = settled(3)
    dc, logs = world.dc(), Logs(world)
    for name in world.peers_of(NodeId(dc)):
        leave(world, name)
    world.run(AWAY_MS)
    assert logs.warnings == [(dc, "dc.ended"), (dc, "quorum.lost")]


def test_a_node_that_starts_alone_warns_once_the_others_are_overdue() -> None:
    world = settled(3)
    for name in world.names:
        world.daemon(name).take(Terminate())
    world.run(AWAY_MS)
    logs, host = Logs(world), world.host("n1")
    host.is_wanted = True
    host.start_daemon()
    world.run(host.settings.initdead_ms + AWAY_MS)
    assert logs.warnings == [("n1", "quorum.lost")]


@pytest.mark.parametrize("cluster", ["three", "unfenced three"])
def test_a_node_that_is_still_away_when_the_maintenance_ends_is_lost(cluster: str) -> None:
    world = CLUSTERS[cluster]()
    [name] = world.active_on("service")
    say(world, "maintenance on")
    leave(world, name)
    world.host(name).power_cut()
    world.run(AWAY_MS)
    say(world, "maintenance off --force")
    world.run(5_000)
    assert set(unplanned(world)) >= {(LOST, ""), ("outage", f"{name} was lost")}
