"""Copies of the record of incidents: they become equal in whatever order they are merged, and stay small."""

from __future__ import annotations

from itertools import permutations
from random import Random

import pytest
from msgspec.structs import replace

from hashelld.core.incidents import (
    AGE_MAX_MS,
    DIFFERS_MS,
    OF_A_KIND_MAX,
    RECENT_SHOWN_MAX,
    SHARE,
    Comparison,
    Incidents,
)
from hashelld.model.ids import NodeId
from hashelld.model.incident import DISTRUST, FAILURE, FENCING, LOST, MOVED, OUTAGE, RESTARTED, Incident
from hashelld.wire.client import GetHistory, GetStatus
from tests.core.alone import ANNA, Alone


def incident(number: int, kind: str = FAILURE, *, at_ms: int = 0) -> Incident:
    return Incident(id=f"{kind}.{number}", kind=kind, at_ms=at_ms or number, node=NodeId("n1"))


def copy_of(*batches: tuple[Incident, ...]) -> Incidents:
    copy = Incidents()
    for batch in batches:
        copy.merge(batch)
    return copy


def test_the_order_of_merging_does_not_matter() -> None:
    first = incident(1)
    changes = (
        first,
        replace(first, revision=1, ended_ms=9, outcome=RESTARTED),
        replace(first, revision=1, ended_ms=9, outcome=MOVED),
        replace(first, revision=2, ended_ms=8),
    )
    copies = [copy_of(*((one,) for one in order)) for order in permutations(changes)]
    assert {copy.digest for copy in copies} == {copies[0].digest}
    assert copies[0].all() == (changes[3],)


def test_two_halves_that_dropped_old_incidents_become_equal() -> None:
    draw = Random(4)
    told = [incident(number) for number in range(1, 3 * OF_A_KIND_MAX)] + [incident(1, FENCING)]
    one, two = (copy_of(tuple(draw.sample(told, len(told) * 2 // 3))) for _ in range(2))
    for copy, others in ((one, two.all()), (two, one.all())):
        copy.merge(others)
    assert one.digest == two.digest
    assert one.missing(two.all()) == two.missing(one.all()) == ()
    assert len([found for found in one.all() if found.kind == FAILURE]) == OF_A_KIND_MAX


def ended(number: int, resource: str, kind: str = FAILURE) -> Incident:
    return replace(incident(number, kind), resource=resource, ended_ms=number + 1)


@pytest.mark.parametrize("kind", [FAILURE, OUTAGE])
@pytest.mark.parametrize("instances", [["web"], [f"web:{number}" for number in range(32)]], ids=["primitive", "clone"])
def test_a_crash_loop_pushes_only_its_own_incidents_out_of_the_record_and_the_status(
    kind: str, instances: list[str]
) -> None:
    others = (ended(1, "db", kind), ended(2, "db", kind), ended(3, "mail", kind))
    loop = [ended(number, instances[number % len(instances)], kind) for number in range(4, OF_A_KIND_MAX + 50)]
    copy, stored = Incidents(others), set(others)
    for one in loop:
        record = copy.merge((one,))
        assert record is not None
        stored = {kept for kept in stored if kept.id not in record.dropped} | set(record.incidents)
    assert copy.all() == Incidents(stored).all() == (*others, *loop[3 - OF_A_KIND_MAX :])
    assert copy.recent(0) == (*others, *loop[3 - RECENT_SHOWN_MAX :])


def test_a_node_that_is_lost_again_and_again_does_not_push_out_the_loss_of_another() -> None:
    other = replace(incident(1, LOST), node=NodeId("n2"))
    assert other.id in copy_of((other,), tuple(incident(number, LOST) for number in range(2, 2 * OF_A_KIND_MAX)))


def test_old_failures_of_many_resources_give_way_to_the_new_ones_of_one() -> None:
    old = tuple(ended(number, f"r{number}") for number in range(1, OF_A_KIND_MAX + 1))
    new = tuple(ended(1_000 + number, "web") for number in range(SHARE))
    assert copy_of(old, new).all() == (*old[SHARE:], *new)


@pytest.mark.parametrize("resources", [3, 40, 400])
def test_a_full_record_does_not_depend_on_the_order_of_merging(resources: int) -> None:
    draw = Random(resources)
    told = [ended(number, f"r{int(resources * draw.random() ** 3)}") for number in range(1, 2 * OF_A_KIND_MAX)]
    whole = Incidents(told).all()
    draw.shuffle(told)
    assert copy_of(*(tuple(told[at : at + 7]) for at in range(0, len(told), 7))).all() == whole


def test_only_news_is_stored_and_told() -> None:
    copy = Incidents((incident(1), incident(2)))
    assert copy.merge((incident(1),)) is None
    record = copy.merge((incident(2), incident(3)), is_first=True)
    assert record is not None
    assert (record.incidents, record.dropped, record.is_first) == ((incident(3),), (), True)


def test_old_incidents_are_dropped_but_not_because_of_one_wrong_clock() -> None:
    copy = copy_of(tuple(incident(number) for number in range(1, 6)))
    copy.merge((incident(99, at_ms=50 * AGE_MAX_MS),))
    assert len(copy.all()) == 6
    record = copy.merge(tuple(incident(number, at_ms=2 * AGE_MAX_MS + number) for number in range(100, 110)))
    assert record is not None
    assert len(record.dropped) == 5
    assert len(copy.all()) == 11


def test_recent_incidents_are_those_that_last_or_ended_today() -> None:
    now_ms = AGE_MAX_MS
    old = replace(incident(1), ended_ms=2)
    lasting, fresh = incident(3), replace(incident(4), ended_ms=now_ms - 1000)
    assert Incidents((old, lasting, fresh)).recent(now_ms) == (lasting, fresh)


def test_a_copy_is_sent_only_when_it_stays_different() -> None:
    comparison = Comparison()
    assert not comparison.is_due(0, is_equal=True)
    assert not comparison.is_due(0, is_equal=False)
    assert not comparison.is_due(DIFFERS_MS - 1, is_equal=False)
    assert comparison.is_due(DIFFERS_MS, is_equal=False)
    assert not comparison.is_due(2 * DIFFERS_MS, is_equal=False)
    assert comparison.is_due(3 * DIFFERS_MS, is_equal=False)
    assert not comparison.is_due(4 * DIFFERS_MS, is_equal=True)
    assert not comparison.is_due(5 * DIFFERS_MS, is_equal=False)


def test_a_new_daemon_sends_a_different_copy_at_once_and_again_if_that_is_lost() -> None:
    comparison = Comparison()
    moments = (0, 1, DIFFERS_MS - 1, DIFFERS_MS)
    assert [now for now in moments if comparison.is_due(now, is_equal=False)] == [0, DIFFERS_MS]


def test_incidents_are_shown_to_users_who_may_read_the_whole_status() -> None:
    for role, is_shown in (("read cib", True), ("read ref:vip", False)):
        alone = Alone(f"property enable-acl=true\nprimitive vip ocf:x:A\nrole r {role}\nacl_target anna r\n")
        alone.node.state.incidents.merge((replace(incident(1), reason="the disk is full"),))
        for request in (GetHistory(with_incidents=True), GetStatus()):
            assert ("the disk is full" in repr(alone.ask(ANNA, request))) is is_shown


def test_a_distrust_is_never_too_old_and_is_not_shown_as_an_incident() -> None:
    record = Incident(id="d", kind=DISTRUST, at_ms=1)
    copy = Incidents((record, *(incident(number, at_ms=2 * AGE_MAX_MS) for number in range(20))))
    assert copy.of_kind(DISTRUST) == (record,)
    assert record not in copy.shown()
