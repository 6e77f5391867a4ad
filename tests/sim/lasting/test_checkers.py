"""Each checker can fail. The cluster is configured, behind the checker's back, to break its promise.

A stated limit is known by its cause, and only by the whole of it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

import pytest

from hashelld.model.ids import NodeId
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.limits import Limit
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Kind, Link, Part, Service
from tests.sim.lasting.steps import roles
from tests.sim.machines.agents import Process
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
Tale = Callable[[Cluster, NodeId, NodeId], None]
"""Gets the node that serves web, and another one."""


def limits_met(service: Service, tale: Tale, nodes: int = 2) -> set[Limit]:
    with checked(make_world(1, nodes), service, accepts_limits=True) as cluster:
        (active,) = cluster.serving(cluster.parts["web"])
        tale(cluster, active, next(node for node in cluster.world.names if node != active))
    return set(map(Limit, cluster.world.checkers.limits))


def death_at_cleanup(cluster: Cluster, active: NodeId, _other: NodeId) -> None:
    cluster.give(REFUSAL, [active])
    cluster.world.run(10_000)
    cluster.clean_up("web")
    cluster.world.run(20)
    cluster.kill(active, "web")


def death_at_maintenance(cluster: Cluster, active: NodeId, _other: NodeId) -> None:
    cluster.give(REFUSAL, [active])
    cluster.kill(active, "web")
    cluster.world.run(300)
    cluster.set_maintenance(is_on=True)
    cluster.world.run(2_000)
    cluster.set_maintenance(is_on=False)


def second_death(cluster: Cluster, active: NodeId, _other: NodeId) -> None:
    def on_begun(node: NodeId, process: Process) -> None:
        if process.operation == "promote" and not cluster.faults:
            cluster.world.timeline.after(0, lambda: cluster.give(NO_FORK, [node]))

    cluster.world.on_begun.append(on_begun)
    cluster.kill(active, "web")
    cluster.world.run(1_200)
    cluster.kill(active, "web")


def switch_over(cluster: Cluster, old: NodeId, new: NodeId, fault: Fault = NO_FORK) -> None:
    cluster.set_maintenance(is_on=True)
    cluster.world.run(1_000)
    cluster.move_by_hand(cluster.service, old, new)
    cluster.give(fault, [old])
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
        (Limit.UNSEEN_DEATH, SINGLE, death_at_cleanup),
        (Limit.UNSEEN_DEATH, SINGLE, death_at_maintenance),
        (Limit.SECOND_DEATH, PRIMARY, second_death),
        (Limit.LOST_SUCCESSOR, PRIMARY, lost_successor),
        (Limit.FENCED_OLD_PRIMARY, PRIMARY, switch_over),
        (Limit.NEEDS_STUCK_NODE, AFTER_CLONE, stuck_beside_its_need),
    ],
)
def test_a_run_that_meets_a_limit_is_counted_under_its_name(limit, service, tale):
    assert limits_met(service, tale) == {limit}


def test_a_scripted_story_accepts_no_limit():
    with pytest.raises(Violation, match="web could run"), checked(make_world(1, 2), SINGLE) as cluster:
        death_at_cleanup(cluster, *roles(cluster))


def test_no_limit_excuses_a_second_copy():
    def tale(cluster: Cluster, active: NodeId, other: NodeId) -> None:
        cluster.configure(f"{WEB} op stop on-fail=ignore")
        cluster.give(Fault(Symptom.FAILS, "web", ("start", "stop")), [active])
        cluster.world.checkers.limits.update(one.value for one in Limit)
        cluster.ban("web", [active])

    with pytest.raises(Violation, match="invariant 4"):
        limits_met(SINGLE, tale)
