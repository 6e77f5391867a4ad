"""The count of the fencings of node b for a failed stop."""

from __future__ import annotations

import pytest

from hashelld.cib.view import NodeView
from hashelld.core.fencing.failed_stops import (
    RECOVERED_MS,
    count_fencing,
    stays_off,
    told_of_failed_stops,
    with_unstoppable,
)
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import Incarnation
from hashelld.wire.log import Confirmation
from tests.core.node_rig import B, NodeRig


def result(resource="db", operation="stop", **fields):
    return ActionResult(resource=resource, operation=operation, **fields)


FAILED = result(rc=1)


class Rig(NodeRig):
    def __init__(self, fencings):
        super().__init__(heard="bc")
        for _ in range(fencings):
            self.fence(FAILED)
            self.boot()

    def fence(self, *results, may_stay_off=True):
        count_fencing(self.state, NodeStatus(node=B, operations=results), may_stay_off=may_stay_off)

    def boot(self):
        self.hear("b", incarnation=Incarnation(self.state.incarnation_of(B).counter + 1, "next"))

    def view(self, *results, **fields):
        view = NodeView(node=B, status=NodeStatus(node=B, operations=results), **{"online": True} | fields)
        return with_unstoppable(self.state, self.now, view)

    def told(self, *results):
        return " ".join(told_of_failed_stops(self.state, [self.view(*results)]))

    @property
    def times(self):
        known = self.state.absences.stop_fencings(B)
        return known and known.times


def test_only_a_failed_stop_counts_and_each_incarnation_once():
    rig = Rig(0)
    rig.fence(result(), result(operation="start", rc=1))
    assert (rig.times, stays_off(rig.state, B), rig.told()) == (None, False, "")
    rig.fence(FAILED)
    rig.fence(FAILED)
    assert rig.times == {"db": 1}


@pytest.mark.parametrize(("before", "may_stay_off", "is_off"), [(1, True, False), (2, False, False), (2, True, True)])
def test_the_third_fencing_leaves_that_incarnation_off(before, may_stay_off, is_off):
    rig = Rig(before)
    rig.fence(FAILED, result("web", rc=1), may_stay_off=may_stay_off)
    assert (stays_off(rig.state, B), rig.told(FAILED)) == (is_off, "")
    rig.lose("b")
    rig.add(Confirmation(node=B, incarnation=rig.state.incarnation_of(B), by="ipmi"))
    assert ("for a failed stop of db;" in rig.told()) == is_off
    rig.boot()
    assert not stays_off(rig.state, B)


def test_the_fourth_failure_blocks_the_resource_unless_the_node_is_lost():
    rig = Rig(3)
    assert rig.view(FAILED, result("web", rc=1)).unstoppable == ("db",)
    assert rig.view(FAILED, unclean=True).unstoppable == ()
    assert rig.told(FAILED).startswith("db is blocked")


@pytest.mark.parametrize(
    ("results", "up_ms", "online", "ends"),
    [
        ([result()], 0, True, True),
        ([result(status=OpStatus.PENDING)], 0, True, False),
        ([], RECOVERED_MS - 1, True, False),
        ([], RECOVERED_MS, True, True),
        ([], RECOVERED_MS, False, False),
        ([FAILED], RECOVERED_MS, True, False),
    ],
)
def test_the_count_ends_with_a_good_stop_or_a_long_time_without_a_failed_one(results, up_ms, online, ends):
    rig = Rig(1)
    rig.now += RECOVERED_MS
    rig.boot()
    rig.now += up_ms
    rig.view(*results, online=online)
    assert rig.times == (None if ends else {"db": 1})


def test_a_good_stop_ends_only_the_count_of_its_resource():
    rig = Rig(0)
    rig.fence(FAILED, result("web", rc=1))
    rig.boot()
    rig.view(result("web"))
    assert rig.times == {"db": 1}
