"""From the current role of each resource to the planned one, step by step: Stopped, Started or Unpromoted, Promoted.

An active resource that stays gets an optional stop and start as well (and a demote and promote), because another
resource that restarts may require them later. This module links the steps of one item; other modules link the steps of
different items.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.properties import NoQuorum
from hashelld.model.action import ActionKind
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.score import INFINITY
from hashelld.model.wording import counted
from hashelld.policy.actions.migration import add_migration, can_migrate
from hashelld.policy.actions.monitors import Recurring
from hashelld.policy.actions.probes import Prober
from hashelld.policy.actions.restart_reload import NOT_CHANGED, Changes
from hashelld.policy.actions.unfencing import Unfencing
from hashelld.policy.history.migrations import is_migrating_from
from hashelld.policy.history.suspects import is_stop_due
from hashelld.policy.ordering.make_steps import Maker
from hashelld.policy.ordering.steps import OPTIONAL, PSEUDO, RUNNABLE, SHOWN, Edge, Graph, Step
from hashelld.policy.ordering.under_way import keep_busy, require_under_way
from hashelld.policy.state.failures import Tally
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Needs, Stage


_RESTARTS: Final = Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN | Edge.INTERMEDIATE_STOP


def add_actions(situation: Situation, graph: Graph) -> None:
    """All steps of all primitives: probes, role changes, migrations, recurring operations, cleanups."""
    maker = Maker(situation, graph)
    unfencing = Unfencing(maker)
    prober = Prober(maker, unfencing)
    planner = _Planner(maker, unfencing)
    for item in situation.top:
        prober.add(item)
    for item in situation.primitives():
        planner.add(item)
    prober.finish()
    unfencing.finish()


def stop_suspected(situation: Situation, graph: Graph) -> None:
    """Stop what only a failed probe suggests. Call it after `propagate`, so that nothing else stops for it."""
    for item in situation.primitives():
        for at in item.suspected_on:
            if is_stop_due(situation, item, at):
                Maker(situation, graph).step(item, "stop", at, is_required=True).reason = item.bans[at]


class _Course:
    """The steps of one item."""

    __slots__ = ("given_up", "is_moving", "migrates", "needs_promote", "needs_stop", "present")

    def __init__(self, present: int | None) -> None:
        self.given_up: tuple[int | None, int | None] | None = None
        """Source and target of a migration that has begun and does not go on."""
        self.present = present
        """The node that it is to leave, if there is one."""
        self.is_moving = self.migrates = False
        self.needs_stop = self.needs_promote = False


class _Planner:
    def __init__(self, maker: Maker, unfencing: Unfencing) -> None:
        self._maker = maker
        self._situation = maker.situation
        self._graph = maker.graph
        self._nodes = maker.nodes
        self._unfencing = unfencing
        self._recurring = Recurring(maker)
        self._changes = Changes(maker, self._recurring, unfencing)

    def add(self, item: Item) -> None:
        """All steps of one item except its probes."""
        self._settle(item)
        begun = self._maker.under_way.get(item)
        busy = {at: what for at, what in begun.items() if what != "monitor"} if begun else {}
        changed = NOT_CHANGED if busy else self._changes.add(item)
        self._force(item)
        # While a migration has to wait halfway, a monitor on its source would take the resource for failed.
        is_halfway = item.migrating_to is not None and not self._situation.view.may_start
        if item.active or item.home is not None:
            course = self._course(item)
            if item.is_start_pending and item.home is not None:
                self._maker.step(item, "start", item.home, is_required=False).flags |= SHOWN
            self._restart(item, course)
            self._change_role(item)
        else:
            course = None
        if busy:
            require_under_way(self._maker, item, busy)
        elif not (is_halfway or _is_unanswered(item)):
            self._recurring.add(item, changed)
        if course is not None and course.migrates and course.present is not None:
            add_migration(self._maker, item, course.present)
        self._link(item)
        if course is not None and course.given_up is not None and self._maker.is_own:
            self._clear_target_first(item, *course.given_up)
        if busy:
            keep_busy(self._maker, item)
        else:
            self._changes.order(item)
            self._tidy(item)

    def _force(self, item: Item) -> None:
        """What failures and failed migrations require, whatever is planned."""
        for node in item.dangling:
            self._maker.step(item, "stop", node, is_required=True)
        for task, nodes in (("stop", item.forced_stops), ("demote", item.forced_demotes)):
            for node, reason in nodes.items():
                self._maker.step(item, task, node, is_required=True).reason = reason

    def _settle(self, item: Item) -> None:
        """The planned role if placement has not set one; and the effect of no-quorum-policy=demote."""
        if item.next is Stage.UNKNOWN:
            item.next = Stage.STOPPED if item.home is None else Stage.STARTED
        if self._situation.view.has_quorum or item.needs is Needs.NOTHING:
            return
        if self._situation.settings.no_quorum is NoQuorum.DEMOTE and item.stage >= Stage.UNPROMOTED:
            item.next = min(item.next, Stage.UNPROMOTED)

    def _course(self, item: Item) -> _Course:
        """Does it move, migrate or recover? A migration that cannot continue is cleaned up."""
        present = self._situation.present_on(item)
        course = _Course(present)
        home = item.home
        if present is not None and home is not None and present != home and item.next >= Stage.STARTED:
            course.is_moving = course.needs_stop = True
            course.migrates = can_migrate(self._maker, item, present)
        source, target = item.migrating_from, item.migrating_to
        is_under_way = source is not None or target is not None
        if is_under_way:
            goes_on = course.migrates and len(item.active) == 2 and present == source and home == target
            if not goes_on:
                course.needs_stop = True
                course.migrates = False
                course.given_up = source, target
                item.migrating_from = item.migrating_to = None
        self._judge_copies(item, course, is_under_way=is_under_way)
        if not course.is_moving:
            self._judge_health(item, course)
        if not self._situation.view.may_start and item.active and not item.is_failed:
            course.needs_stop = course.needs_stop and home is None
        return course

    def _judge_copies(self, item: Item, course: _Course, *, is_under_way: bool) -> None:
        count = len(item.active)
        if item.needs < Needs.FENCING:
            count = sum(self._nodes[at].is_online and not self._nodes[at].is_unclean for at in item.active)
        item.is_stop_unexpected = False
        if count > 1 and item.is_managed and not is_under_way:
            if item.multiple_active == "stop_unexpected":
                item.is_stop_unexpected = course.needs_stop = True
            elif item.multiple_active == "stop_start":
                course.needs_stop = True

    def _judge_health(self, item: Item, course: _Course) -> None:
        if item.is_failed:
            if item.is_recovering:
                course.needs_stop = True
            else:
                course.needs_promote = item.next is Stage.PROMOTED
        elif item.is_blocked:
            course.needs_stop = True
        elif item.stage > Stage.STARTED and item.active and item.home is not None:
            start = self._maker.step(item, "start", item.home, is_required=False)
            course.needs_stop = course.needs_stop or start.is_required

    def _restart(self, item: Item, course: _Course) -> None:
        """Down to a stop and up to the current role again, required or not."""
        stage = item.stage
        if stage is Stage.STOPPED:
            return
        item.is_restarting = True
        if stage is Stage.PROMOTED:
            self._demote(item, is_required=course.needs_stop)
        self._stop(item, is_required=course.needs_stop)
        if item.next >= Stage.STARTED and not item.is_blocked and item.home is not None:
            self._start(item, item.home, is_required=course.needs_stop)
            if stage is Stage.PROMOTED and item.next is Stage.PROMOTED:
                self._promote(item, item.home, is_required=course.needs_stop or course.needs_promote)
        item.is_restarting = False

    def _change_role(self, item: Item) -> None:
        """From the current role to the planned one."""
        stage, planned = item.stage, item.next
        if stage is planned:
            return
        if stage is Stage.PROMOTED:
            self._demote(item, is_required=True)
            stage = Stage.UNPROMOTED
        if planned is Stage.STOPPED or (stage is Stage.UNPROMOTED and planned is Stage.STARTED):
            self._stop(item, is_required=True)
            stage = Stage.STOPPED
        if item.home is None or planned is Stage.STOPPED:
            return
        if stage is Stage.STOPPED:
            self._start(item, item.home, is_required=True)
        if planned is Stage.PROMOTED:
            self._promote(item, item.home, is_required=True)

    def _stop(self, item: Item, *, is_required: bool) -> None:
        for node in item.active:
            if self._is_expected(item, node):
                continue
            if item.migrating_to is not None:
                if node == item.migrating_to == item.home:
                    continue
                is_required = True
            stop = self._maker.step(item, "stop", node, is_required=is_required)
            if not item.is_managed:
                stop.flags &= ~RUNNABLE
            if self._situation.settings.forgets_after_stop:
                self._changes.forget(item, node, is_required=is_required)
            self._unfencing.follow_stop(item, node, stop)

    def _start(self, item: Item, node: int, *, is_required: bool) -> None:
        start = self._maker.step(item, "start", node, is_required=False)
        if item.suspected_on and node not in item.active:
            start.flags &= ~RUNNABLE
        self._unfencing.precede(item, node, start, Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN)
        if is_required and start.flags & RUNNABLE:
            start.flags &= ~OPTIONAL
        if self._is_expected(item, node):
            start.flags |= PSEUDO

    def _promote(self, item: Item, node: int, *, is_required: bool) -> None:
        """Only an instance that could be started there, if necessary, can be promoted."""
        start = self._graph.find_on(item, "start", node)
        if start is None or start.flags & RUNNABLE:
            promote = self._maker.step(item, "promote", node, is_required=is_required)
            if self._is_expected(item, node):
                promote.flags |= PSEUDO
            return
        for step in self._graph.find(item, "promote"):
            step.flags &= ~RUNNABLE

    def _demote(self, item: Item, *, is_required: bool) -> None:
        for node in item.active:
            if not self._is_expected(item, node) and not self._is_demoted(item, node):
                self._maker.step(item, "demote", node, is_required=is_required)

    def _is_demoted(self, item: Item, node: int) -> bool:
        """Has this one of several copies been demoted? While another is promoted, each plan would repeat that."""
        if not self._maker.is_own or len(item.active) == 1 or item.stages[node] is Stage.PROMOTED:
            return False
        return any(one.operation == "demote" and not one.is_failed for one in item.results.get(node, ()))

    def _is_expected(self, item: Item, node: int) -> bool:
        """Does this copy keep running while unexpected ones are stopped?"""
        return item.is_stop_unexpected and item.is_restarting and item.next > Stage.STOPPED and node == item.home

    def _link(self, item: Item) -> None:
        """Stop before start, demote before stop, start before promote."""
        if not item.is_managed:
            return
        graph = self._graph
        self._unfencing.surround(item)
        stops, starts = graph.find(item, "stop"), graph.find(item, "start")
        left = set(item.dangling)
        for stop in stops:
            # The rest of a migration is stopped without touching the resource that has arrived.
            graph.link_all([stop], starts, Edge.SEQUENCE if stop.node in left else _RESTARTS)
        self._order_reloads(item, stops)
        if item.stage is Stage.PROMOTED or item.top.is_promotable:
            down = Edge.SEQUENCE | Edge.PROMOTED_THEN_IMPLIES_FIRST
            if self._maker.is_own:
                down |= Edge.UNRUNNABLE_BLOCKS
            graph.link_all(graph.find(item, "demote"), stops, down)
            up = Edge.SEQUENCE | Edge.UNRUNNABLE_BLOCKS
            if self._maker.is_own and item.stage is item.next is Stage.PROMOTED:
                up |= (
                    Edge.FIRST_IMPLIES_THEN
                )  # Otherwise, a resource that needs the promoted role would start before the next plan promotes it.
            graph.link_all(starts, graph.find(item, "promote"), up)

    def _clear_target_first(self, item: Item, source: int | None, target: int | None) -> None:
        """Only the source's history tells of the copy on the target, and only until the source has stopped."""
        graph = self._graph
        arrived, left = graph.find_on(item, "stop", target), graph.find_on(item, "stop", source)
        if arrived is not None and left is not None:
            graph.link(arrived, left, Edge.SEQUENCE)

    def _order_reloads(self, item: Item, stops: list[Step]) -> None:
        """A reload makes no sense if the resource stops, or is demoted, anyway."""
        reloads = self._graph.find(item, "reload-agent")
        if reloads:
            edge = Edge.SEQUENCE | Edge.THEN_CANCELS_FIRST
            self._graph.link_all(reloads, [*stops, *self._graph.find(item, "demote")], edge)

    def _tidy(self, item: Item) -> None:
        """Clear failures that expired or belong to removed resources; free resources that were locked for too long."""
        for at, tally in item.tallies.items():
            node = self._nodes[at]
            if not node.is_online or (self._maker.is_own and node.is_unclean):
                continue
            if tally.why_cleared or (self._maker.is_own and tally.is_expired and not item.is_removed):
                why = f"{_many(tally)} expired" if tally.is_expired else tally.why_cleared
                clear = self._maker.clear_failures(item, at, why)
                if self._maker.is_own:
                    self._graph.link_all([clear], self._graph.find(item, "start"), Edge.SEQUENCE)
            is_old = tally.is_expired and not self._maker.is_own
            if item.is_removed and tally.count and not is_old and self._situation.settings.stops_removed:
                clear = self._maker.clear_failures(item, at, "not configured any more")
                stops = self._graph.find(item, "stop")
                # hashelld clears the failed monitor, too. Before the stop, a dead resource would then count as started.
                firsts, thens = (stops, [clear]) if self._maker.is_own else ([clear], stops)
                self._graph.link_all(firsts, thens, Edge.SEQUENCE)
        for at in item.void_on:
            if self._nodes[at].is_online and not self._nodes[at].is_unclean:
                self._graph.add(ActionKind.FORGET, item, at, "delete", RUNNABLE).reason = "hashelld cannot run it"
        for at in item.expired_locks:
            forget = self._graph.add(ActionKind.FORGET, item, at, "lrm_delete", RUNNABLE)
            forget.reason = f"reserved for {self._nodes[at].id} too long"
            edge = Edge.SAME_NODE | Edge.THEN_CANCELS_FIRST
            self._graph.link_all([forget], self._graph.probes(item), edge)


def _many(tally: Tally) -> str:
    if tally.count >= INFINITY:
        return "lasting failure"
    return counted(tally.count, "failure")


def _is_unanswered(item: Item) -> bool:
    """Is it held because of its own agent, with no copy that can be monitored? A migration's source has none."""
    if not item.why_unasked:
        return False
    marked = [at for at, found in item.results.items() if any(one.operation == UNANSWERED for one in found)]
    return bool(marked) and (item.home is None or item.home in marked or is_migrating_from([item], item.home))
