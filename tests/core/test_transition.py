"""Walking a transition: what begins when, and what never does."""

from __future__ import annotations

import msgspec
import pytest

from hashelld.cib.view import ClusterView
from hashelld.core.transitions.load import Limits
from hashelld.core.transitions.relations import Relations
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition
from tests.build import configuration


RELATED = configuration("primitive r Dummy\nprimitive other Dummy\nprimitive cause Dummy\ngroup all r other cause")


def step(*after: int, kind: ActionKind = ActionKind.RESOURCE) -> Action:
    return Action(kind=kind, node=NodeId("n"), resource=ResourceId("r"), operation="start", after=after)


def execution(*actions: Action, at_once: int = 30) -> TransitionRun:
    view = ClusterView(cib=RELATED, nodes=(), now_ms=0, has_quorum=True)
    return TransitionRun(Transition(actions=actions), Limits(at_once), Relations(view))


def indexes(run: TransitionRun) -> list[int]:
    return [index for index, _ in run.ready()]


def is_aborted(run: TransitionRun) -> bool:
    return run._is_aborted


def test_an_empty_transition_is_finished():
    run = execution()
    assert run.ready() == []
    assert run.is_finished
    assert run.remaining == 0


def test_actions_start_when_their_predecessors_are_done():
    run = execution(step(), step(0), step(0), step(1, 2))
    assert indexes(run) == [0]
    assert indexes(run) == []
    assert run.in_flight == {0}
    run.on_done(0, True)
    assert indexes(run) == [1, 2]
    run.on_done(2, True)
    assert indexes(run) == []
    run.on_done(1, True)
    assert indexes(run) == [3]
    assert not run.is_finished
    run.on_done(3, True)
    assert run.is_finished
    assert not is_aborted(run)


def test_giving_up_an_action_leaves_out_only_what_waits_for_it():
    run = execution(step(), step(), step(0, 1), step(2), step(1))
    assert indexes(run) == [0, 1]
    run.give_up(0)
    run.on_done(1, True)
    assert indexes(run) == [4]
    assert not run.is_finished
    run.on_done(4, True)
    assert run.is_finished


def test_only_restarts_on_other_nodes_stop_resources_during_a_probe():
    probe = msgspec.structs.replace(step(), operation="monitor")
    stop = msgspec.structs.replace(step(), operation="stop")
    there = msgspec.structs.replace(stop, node=NodeId("m"))
    other = msgspec.structs.replace(there, resource=ResourceId("other"))
    again = msgspec.structs.replace(other, operation="start", after=(4,))
    run = execution(stop, probe, there, step(), other, again)
    assert indexes(run) == [1, 3, 4]
    assert not run.is_finished
    run.on_done(1, True)
    assert indexes(run) == [0, 2]
    assert not any(one.is_probe for one in [stop, msgspec.structs.replace(probe, interval_ms=10_000)])


@pytest.mark.parametrize("operation", ["monitor", "stop"], ids=["probe", "move"])
def test_a_restart_does_not_begin_during_a_probe_if_it_could_not_end(operation: str):
    """What its start waits for may be a mistake that the probe corrects."""
    probe = msgspec.structs.replace(step(), operation="monitor")
    cause = msgspec.structs.replace(step(), resource=ResourceId("cause"), operation=operation)
    stop = msgspec.structs.replace(step(), node=NodeId("m"), resource=ResourceId("other"), operation="stop")
    again = msgspec.structs.replace(stop, operation="start", after=(2, 3))
    run = execution(probe, cause, step(1, kind=ActionKind.PSEUDO), stop, again)
    begun = indexes(run)
    assert 3 not in begun
    for index in begun:
        run.on_done(index, True)
    assert 3 in indexes(run)


def test_the_limit_of_actions_on_a_node():
    there = msgspec.structs.replace(step(), node=NodeId("m"))
    run = TransitionRun(Transition(actions=(step(), step(), step(), there, step())), Limits(3, 1))
    assert indexes(run) == [0, 3]
    assert indexes(run) == []
    run.on_done(3, True)
    assert indexes(run) == []
    run.on_done(0, True)
    assert indexes(run) == [1]
    run.on_done(1, True)
    assert indexes(run) == [2]


def test_an_action_may_be_listed_before_its_predecessor():
    run = execution(step(1), step())
    assert indexes(run) == [1]


def test_pseudo_actions_complete_as_soon_as_they_are_reached():
    pseudo = ActionKind.PSEUDO
    run = execution(step(kind=pseudo), step(0, kind=pseudo), step(1), step(2, kind=pseudo))
    assert indexes(run) == [2]
    assert run.remaining == 2
    run.on_done(2, True)
    assert indexes(run) == []
    assert run.is_finished


def test_after_a_failure_no_action_starts_and_those_in_flight_finish():
    run = execution(step(), step(), step(0), step(1))
    assert indexes(run) == [0, 1]
    run.on_done(0, False)
    assert is_aborted(run)
    assert not run.is_finished
    run.on_done(1, True)
    assert indexes(run) == []
    assert run.is_finished
    assert run.remaining == 3


def test_the_limit_of_resource_actions_in_flight():
    run = execution(step(), step(), step(), step(kind=ActionKind.FENCE), at_once=2)
    assert indexes(run) == [0, 1, 3]
    run.on_done(3, True)
    assert indexes(run) == []
    run.on_done(0, True)
    assert indexes(run) == [2]


def test_pseudo_actions_do_not_count_towards_the_limit():
    run = execution(step(), step(), step(kind=ActionKind.PSEUDO), step(2, kind=ActionKind.FENCE), at_once=1)
    assert indexes(run) == [0, 3]


def test_repeated_and_unexpected_results_are_ignored():
    run = execution(step(), step(0))
    run.on_done(1, True)
    assert run.remaining == 2
    indexes(run)
    run.on_done(0, True)
    run.on_done(0, False)
    assert not is_aborted(run)
    assert indexes(run) == [1]


def test_a_predecessor_that_is_listed_twice_counts_once():
    run = execution(step(), step(0, 0))
    indexes(run)
    run.on_done(0, True)
    assert indexes(run) == [1]


@pytest.mark.parametrize("actions", [(step(0),), (step(1), step(0)), (step(7),), (step(), step(0, 2), step(1))])
def test_cycles_and_missing_predecessors_raise(actions):
    with pytest.raises(AssertionError):
        execution(*actions)


def test_a_large_transition_runs_in_linear_time():
    size = 20_000
    run = execution(step(), *(step(0) for _ in range(size)), step(*range(1, size + 1)), at_once=size + 2)
    assert indexes(run) == [0]
    run.on_done(0, True)
    for index in indexes(run):
        run.on_done(index, True)
    assert indexes(run) == [size + 1]


def notify(kind: str, *after: int) -> Action:
    meta = {"notify_type": kind}
    return Action(
        kind=ActionKind.RESOURCE, node=NodeId("n"), resource=ResourceId("r"), operation="notify", meta=meta, after=after
    )


def test_a_transition_of_notifications_alone_has_no_effects():
    assert not any(execution(notify("pre"), step(0, kind=ActionKind.PSEUDO)).effects())
    assert any(execution(notify("pre"), step(0)).effects())


def test_what_was_given_up_has_no_effects() -> None:
    """Otherwise the DC would make the same plan again at once, for as long as a node cannot leave."""
    run = execution(step(kind=ActionKind.SHUTDOWN), step(0, kind=ActionKind.SHUTDOWN))
    run.ready()
    run.give_up(0)
    assert (run.is_finished, any(run.effects())) == (True, False)


def on(node: str, operation: str, *after: int, resource: str = "r") -> Action:
    where, what = NodeId(node), ResourceId(resource)
    return Action(kind=ActionKind.RESOURCE, node=where, resource=what, operation=operation, after=after)


def one_by_one(actions: tuple[Action, ...], limits: Limits) -> list[int]:
    run, order = TransitionRun(Transition(actions=actions), limits), []
    while begun := indexes(run):
        order += begun
        run.on_done(begun[0], True)
    return order


PROBED_BY_NODE = (
    *(on(node, "monitor", resource=name) for node in "mn" for name in "ab"),
    step(0, 2, kind=ActionKind.PSEUDO),
    on("m", "start", 4, resource="a"),
    on("n", "start", 1, 3, resource="b"),
)


def test_a_resource_is_probed_everywhere_and_started_before_the_next_one_is_probed():
    assert one_by_one(PROBED_BY_NODE, Limits(1, starts_early=True)) == [0, 2, 5, 1, 3, 6]
    assert one_by_one(PROBED_BY_NODE, Limits(1)) == [0, 1, 2, 3, 5, 6]


def test_probes_go_first_if_a_stop_waits_for_them():
    actions = (*PROBED_BY_NODE, on("m", "stop", resource="c"))
    assert one_by_one(actions, Limits(1, starts_early=True)) == [0, 1, 2, 3, 5, 6, 7]


def test_orders_of_an_earlier_plan_take_room_but_not_from_themselves():
    run = execution(on("n", "start", resource="a"), on("n", "start", resource="b"), at_once=1)
    earlier = [on("n", "start", resource="b")]
    assert run.ready(earlier=[on("n", "start", resource="other")]) == []
    assert [index for index, _ in run.ready(earlier=earlier)] == [1]
    assert indexes(run) == []
    run.on_done(1, True)
    assert indexes(run) == [0]


def test_after_an_unexpected_answer_only_probes_go_on():
    run = TransitionRun(Transition(actions=(*PROBED_BY_NODE, on("m", "start", resource="c"))), Limits(1))
    assert indexes(run) == [0]
    assert run.keep_probing(0)
    for index in (1, 2, 3):
        assert not run.is_finished
        assert indexes(run) == [index]
        run.on_done(index, True)
    assert indexes(run) == []
    assert run.is_finished


def test_fencing_begins_after_what_is_ready_beside_it():
    """If it is refused at once, in every plan, the other actions would otherwise never be ordered."""
    assert indexes(execution(step(kind=ActionKind.FENCE), step(), step())) == [1, 2, 0]
