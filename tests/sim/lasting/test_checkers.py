"""Each checker can fail. The cluster is configured, behind the checker's back, to break its promise.

A stated limit is known by its cause, and only by the whole of it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

import pytest

from hashelld.model.ids import NodeId
from hashelld.policy.history.recent import JUST_FAILED_MS
from tests.sim.checks.causes import HEALTHY_FOR_MS
from tests.sim.checks.violation import Violation
from tests.sim.lasting.availability import RECOVERED_MS
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.events import Event, What
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.limits import AT_ONCE_MS, Limit, Limits
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Kind, Link, Part, Service
from tests.sim.lasting.steps import roles
from tests.sim.machines.agents import Process, Running
from tests.sim.scenarios.steps import say


pytestmark = pytest.mark.gate

WEB: Final = "primitive web Dummy params passwd=secret:web data=/srv/web"
FAILING_STOP: Final = Fault(Symptom.FAILS, "web", ("stop",))


@contextmanager
def violating(words: str, text: str = WEB) -> Iterator[tuple[Cluster, NodeId]]:
    with pytest.raises(Violation, match=words), checked(make_world(1, 2), (Part("web"),)) as cluster:  # noqa: PT012
        cluster.configure(text)
        cluster.world.run(1_000)
        yield cluster, cluster.world.active_on("web")[0]


def test_a_second_copy_is_found():
    with violating("invariant 4", f"{WEB} op stop on-fail=ignore") as (cluster, node):
        cluster.give(FAILING_STOP, [node])
        cluster.ban("web", [node])


def test_a_service_that_stays_down_is_found():
    with violating("web could run", f"{WEB} op monitor interval=5s on-fail=stop") as (cluster, node):
        cluster.kill(node, "web")


def test_a_dead_service_that_is_shown_as_started_is_found():
    with violating("web is shown as Started") as (cluster, node):
        cluster.kill(node, "web")


def test_a_restart_without_a_cause_is_found():
    with violating("stops web, which runs well") as (cluster, _):
        cluster.configure(f"{WEB} state=other")


def test_a_fencing_without_a_cause_is_found():
    with violating("nothing has to stop there") as (cluster, node):
        say(cluster.world, f"node fence {node} --yes")


def test_a_fencing_for_what_may_run_nowhere_else_is_found():
    with violating("nothing can come of ending", f"{WEB} op stop on-fail=fence") as (cluster, node):
        cluster.give(FAILING_STOP, [node])
        cluster.ban("web", cluster.world.names)


def test_a_fencing_loop_is_found():
    text = f"{WEB} op monitor interval=5s op stop on-fail=fence\nlocation back web inf: n2"
    with violating("n2 is fenced again and again") as (cluster, _):
        cluster.ban("web", [])
        cluster.give(Fault(Symptom.FAILS, "web", ("monitor", "stop")), [NodeId("n2")])
        cluster.configure(text)


def test_a_bystander_that_waits_is_found():
    text = f"{WEB} op monitor interval=5s\norder hidden Optional: web mail"
    with violating("mail has waited", text) as (cluster, node):
        cluster.give(Fault(Symptom.HANGS, "web", ("start",)), [node])
        cluster.kill(node, "web")
        cluster.kill(cluster.world.active_on("mail")[0], "mail")


# -- stated limits

SINGLE: Final = (Part("web"),)
PRIMARY: Final = (Part("web", Kind.PROMOTABLE, on_fail="demote"),)
AFTER_CLONE: Final = (Part("base", Kind.CLONE), Part("web", link=Link.ORDER))
REFUSAL: Final = Fault(Symptom.REFUSES, "web", code=5)
NO_FORK: Final = Fault(Symptom.NO_FORK, "web")
N1, N2 = NodeId("n1"), NodeId("n2")
Tale = Callable[[Cluster, NodeId, NodeId], None]
"""Gets the node that serves web, and another one."""


def limits_met(service: Service, tale: Tale) -> set[Limit]:
    with checked(make_world(1, 2), service, accepts_limits=True) as cluster:
        (active,) = cluster.serving(cluster.parts["web"])
        tale(cluster, active, next(node for node in cluster.world.names if node != active))
    return set(map(Limit, cluster.world.checkers.limits))


def death_at_cleanup(cluster: Cluster, active: NodeId, _other: NodeId) -> None:
    cluster.give(Fault(Symptom.REFUSES, "web", code=6), [active])
    cluster.world.run(13_500)
    cluster.clean_up("web")
    cluster.world.run(20)
    cluster.kill(active, "web")


def death_at_maintenance(cluster: Cluster, active: NodeId, _other: NodeId) -> None:
    def on_ended(node: NodeId, process: Process, _rc: int | None) -> None:
        if process.instance == "web" and not cluster.faults:
            cluster.give(REFUSAL, [node])

    cluster.world.hosts[active].agents.slow_ms["web", "stop"] = 800
    cluster.world.on_ended.append(on_ended)
    cluster.kill(active, "web")
    cluster.world.run(400)
    cluster.set_maintenance(is_on=True)
    cluster.world.run(2_000)
    cluster.set_maintenance(is_on=False)


def switch_over(cluster: Cluster, old: NodeId, new: NodeId) -> None:
    cluster.set_maintenance(is_on=True)
    cluster.world.run(1_000)
    cluster.move_by_hand(cluster.service, old, new)
    cluster.give(NO_FORK, [old])
    cluster.set_maintenance(is_on=False)


def lost_successor(cluster: Cluster, old: NodeId, new: NodeId) -> None:
    cluster.set_maintenance(is_on=True)
    cluster.world.run(1_000)
    cluster.move_by_hand(cluster.service, old, new)
    cluster.give(REFUSAL, [old])
    cluster.kill(new, "web")
    cluster.set_maintenance(is_on=False)


def stuck_beside_its_need(cluster: Cluster, active: NodeId, other: NodeId) -> None:
    cluster.ban("base", [other])
    cluster.world.run(2_000)
    cluster.give(Fault(Symptom.FAILS, "web", ("start", "stop")), [active])
    cluster.kill(active, "web")


@pytest.mark.parametrize(
    ("limit", "service", "tale"),
    [
        (Limit.UNSEEN_DEATH, PRIMARY, death_at_cleanup),
        (Limit.UNSEEN_DEATH, SINGLE, death_at_maintenance),
        (Limit.LOST_SUCCESSOR, PRIMARY, lost_successor),
        (Limit.FENCED_OLD_PRIMARY, PRIMARY, switch_over),
        (Limit.NEEDS_STUCK_NODE, AFTER_CLONE, stuck_beside_its_need),
    ],
)
def test_a_run_that_meets_a_limit_is_counted_under_its_name(limit, service, tale):
    assert limits_met(service, tale) == {limit}


def test_half_a_move_is_a_cause_for_a_fencing_and_a_missed_stop_alone_is_none():
    with checked(make_world(1, 2), (Part("base"), Part("web", link=Link.COLOCATION))) as cluster:
        active, _ = roles(cluster)
        host, causes = cluster.world.hosts[active], cluster.world.checkers.causes
        cluster.world.run(HEALTHY_FOR_MS)
        cluster.give(Fault(Symptom.UNCALLABLE, "web"), [active])
        host.agents.has_missed_stop = True
        assert not causes.has_own(host)
        cluster.stand_by(active)
        cluster.world.until(lambda: not host.is_powered, RECOVERED_MS, "the node is fenced")


def test_a_scripted_story_accepts_no_limit():
    with pytest.raises(Violation, match="web could run"), checked(make_world(1, 2), AFTER_CLONE) as cluster:
        stuck_beside_its_need(cluster, *roles(cluster))


def test_a_limit_that_was_met_excuses_no_second_copy():
    with (  # noqa: PT012
        pytest.raises(Violation, match="invariant 4"),
        checked(make_world(1, 2), AFTER_CLONE, accepts_limits=True) as cluster,
    ):
        active, other = roles(cluster)
        stuck_beside_its_need(cluster, active, other)
        cluster.world.until(lambda: bool(cluster.world.checkers.limits), 2 * RECOVERED_MS, "the limit is met")
        cluster.world.hosts[active].agents.running["web"] = Running.YES
        cluster.configure(f"{WEB} op stop on-fail=ignore")
        cluster.clean_up("web")


def without_web(service: Service) -> Cluster:
    """A pair in which all instances of web have just ended. No checker watches it."""
    cluster = Cluster(make_world(1, 2), service)
    for host in cluster.world.hosts.values():
        host.agents.let_die("web")
    return cluster


def is_excused(cluster: Cluster, *events: Event, fault: Fault | None = REFUSAL) -> bool:
    """Would a limit explain that web is down after these events, and with this fault on n1?"""
    cluster.faults, cluster.events = {N1: fault} if fault else {}, list(events)
    return Limits(cluster, are_accepted=True).excuse_outage("web")


CLEANED: Final = (Event(0, What.CLEANUP), Event(100, What.DEATH, N1, "web"))
PAUSED: Final = (Event(0, What.DEATH, N1, "web"), Event(100, What.MAINTENANCE_ON))
SWITCHED: Final = (
    Event(0, What.DEMOTED_BY_HAND, N1, "web"),
    Event(0, What.PROMOTED_BY_HAND, N2, "web"),
    Event(0, What.MAINTENANCE_OFF),
    Event(100, What.DEATH, N2, "web"),
)
RESUMED: Final = (Event(0, What.MAINTENANCE_OFF), Event(100, What.DEATH, N1, "web"))
HUNG: Final = (*SWITCHED[:-1], Event(100, What.HANG, N2, "web"))


@pytest.mark.parametrize(
    "events", [CLEANED, PAUSED, RESUMED, SWITCHED, HUNG], ids=["cleaned", "paused", "resumed", "switched", "hung"]
)
def test_a_hold_is_a_limit_only_with_all_of_its_cause(events):
    cluster = without_web(PRIMARY)
    *before, last = events
    assert is_excused(cluster, *events)
    assert not is_excused(cluster, *events, fault=FAILING_STOP)
    assert not is_excused(cluster, *before)
    assert not is_excused(cluster, *events[1:])
    assert not is_excused(cluster, *before, last._replace(at_ms=AT_ONCE_MS + 1))
    assert not is_excused(cluster, *events, Event(200, What.CRASH, N1))


def test_an_earlier_fencing_is_a_limit_only_for_ten_minutes_and_while_the_other_nodes_are_sick():
    cluster, fenced = without_web(SINGLE), Event(0, What.FENCING, N2, "web")
    assert is_excused(cluster, fenced)
    assert not is_excused(cluster, fenced, fault=None)
    assert not is_excused(cluster, fenced._replace(resource=""))
    assert not is_excused(cluster, fenced._replace(at_ms=-JUST_FAILED_MS))


def test_a_failed_stop_is_no_limit_if_another_node_may_run_what_the_resource_needs():
    cluster = Cluster(make_world(1, 2), AFTER_CLONE)
    active, _ = roles(cluster)
    cluster.give(FAILING_STOP, [active])
    cluster.kill(active, "web")
    cluster.world.until(lambda: cluster.world.hosts[active].agents.has_failed_stop)
    assert not Limits(cluster, are_accepted=True).excuse_outage("web")


@pytest.mark.parametrize(
    ("operations", "times", "failed_stops", "expected"),
    [
        (("start", "stop"), 3, 3, True),
        (("start", "stop"), 4, 3, True),
        (("start", "stop"), 4, 4, False),
        (("start", "stop"), 3, 1, False),
        (("monitor", "stop"), 3, 3, False),
    ],
)
def test_three_fencings_are_a_limit_only_for_a_start_and_a_stop_that_fail(operations, times, failed_stops, expected):
    cluster = Cluster(make_world(1, 2), SINGLE)
    cluster.give(Fault(Symptom.FAILS, "web", operations), [N1])
    assert Limits(cluster, are_accepted=True).excuse_fencings(N1, times, failed_stops) is expected
