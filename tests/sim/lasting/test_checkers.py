"""Each checker can fail. The cluster is configured, behind the checker's back, to break its promise."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

import pytest

from hashelld.model.ids import NodeId
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Part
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
