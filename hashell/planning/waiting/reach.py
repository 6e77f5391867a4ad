"""What a command waits for, and answers for: all that the cluster does, except what has a cause of its own.

A command *affects* the resources that it names, and those for which the cluster does something that it would not do
without the change: dependents, and what is displaced. But any change alters the load of the nodes, and with it where a
forecast puts the next attempt of a failing service; that alone does not count. Two things have a cause of their own:

- The work for a *bystander*. The command does not affect it, and it was busy or failing before. If no constraint links
  it with an affected resource, it may also have failed in a monitor since, or have been changed by somebody else.
- A *retry* of what was failing before, unless the command names it.

The rule lists the exceptions, because no forecast knows what follows a failure, or an attribute that an agent sets.
On a healthy and idle cluster there are none, and the rule costs no plan.

A standby also waits for any action under way on its node. Pacemaker itself carries out a change only after its running
actions have ended.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

import msgspec

from hashell.errors import HashellError
from hashell.planning.failures.reported import Failure, failures_since
from hashell.planning.forecast.consequences import changed
from hashell.planning.waiting.work import Place, Work, begun, caused, failing_in, to_come, tried_in_vain
from hashell.session.goals import Want
from hashell.session.intent import Intent
from hashell.session.running import Stage
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Put, touched
from hashelld.cib.moves import ban
from hashelld.cib.references import parts_of, referred_ids
from hashelld.cib.resources import outermost_of, with_members
from hashelld.model.ids import without_number
from hashelld.model.unplannable import Unplannable
from hashelld.policy.state.links import Links, is_local
from hashelld.wire.client import Cleanup, StatusIs, view_of


class Reach(msgspec.Struct, frozen=True, kw_only=True):
    """The exceptions for one command, at one moment."""

    bystanders: Collection[str] = ()
    failing: Collection[Place] = ()
    """Where a failure is not the command's."""
    retried: Collection[Place] = ()
    """Those of `failing` where an attempt has failed already. The first attempt on a node is waited for."""
    emptied: Collection[str] = ()
    """The nodes that everything has to leave, whatever has brought it there."""

    def waits_for(self, work: Work) -> bool:
        """Is the command unfinished while this is to be done?"""
        return work.node in self.emptied or self._includes(work, self.retried)

    def answers_for(self, work: Work) -> bool:
        """Does this, or its failure, belong to the result of the command?"""
        return self._includes(work, self.failing)

    def concerns(self, resource: str, nodes: Iterable[str]) -> bool:
        """Does the command answer for a resource on any of these nodes?"""
        return any(self.answers_for(Work(without_number(resource), node, "start")) for node in nodes)

    def _includes(self, work: Work, excepted: Collection[Place]) -> bool:
        is_attempt = (work.resource, work.node) in excepted and work.operation != "stop"
        return work.resource not in self.bystanders and not is_attempt


def reach_of(session: Session, stages: Sequence[Stage] = ()) -> Reach:
    """The reach of the current command, or of these stages. Without a forecast, nothing is excepted."""
    running = session.running
    stages = stages or running.stages
    if not stages:
        return Reach()
    names = {*running.touched, *(goal.resource for goal in running.goals)}
    names.update(name for stage in stages for name in _cleaned(stage))
    cib = session.applied().cib
    named = with_members(cib, names)
    awaited = with_members(cib, (name for stage in stages for name in stage.awaited))
    emptied = {goal.node for goal in running.goals if goal.want is Want.NODE_EMPTY}
    try:
        failing = {(name, node) for name, node in _failing(session, stages[0]) if name not in named}
        is_whole = any(stage.is_whole for stage in stages)
        bystanders = () if is_whole else _bystanders(session, stages, named | awaited, emptied)
    except (Unplannable, HashellError):
        return Reach()
    retried = failing & tried_in_vain(session.status().nodes)
    return Reach(bystanders=bystanders, failing=failing, retried=retried, emptied=emptied)


def own_failures(session: Session, before: StatusIs | None) -> list[Failure]:
    """The operations that have failed since, as far as the current command answers for them."""
    fresh = [] if before is None else failures_since(before, session.status())
    reach = reach_of(session) if fresh else Reach()
    return [(node, one) for node, one in fresh if reach.answers_for(Work.of(node, one))]


def told_failures(session: Session, before: StatusIs | None) -> tuple[str, ...]:
    """The same in words, a text for each primitive."""
    failures = own_failures(session, before)
    if not failures:
        return ()
    from hashell.planning.failures.causes import failures_in_words

    return tuple(f"{name}: {text}" for name, text in failures_in_words(session, failures).items())


def _cleaned(stage: Stage) -> list[str]:
    """A refresh without a resource names all of them."""
    cleanups = [one for one in stage.requests if isinstance(one, Cleanup)]
    if any(one.is_refresh and one.resource is None for one in cleanups):
        return [one.id for one in stage.cib.resources]
    return [one.resource for one in cleanups if one.resource is not None]


def _bystanders(session: Session, stages: Sequence[Stage], named: frozenset[str], emptied: Collection[str]) -> set[str]:
    busy = {name for stage in stages for name, _node in _busy(session, stage)}
    troubled = busy | {name for name, _node in _failing(session, stages[0])}
    disturbed = _disturbed(session, stages)
    if not (troubled or disturbed):
        return set()
    links = session.applied().cib.derived(Links)
    affected = named.union(*(_affected(session, stage, named, emptied) for stage in stages))
    unrelated = links.reached(troubled | disturbed) - links.reached(affected)
    return (troubled - affected) | unrelated


def _disturbed(session: Session, stages: Sequence[Stage]) -> set[str]:
    """The resources whose monitors have failed during the command, and those that others have changed."""
    fresh = _monitor_failures(session.status()) - _monitor_failures(stages[0].status)
    found = {name for name, _node, _count in fresh}
    last, now = stages[-1], session.applied()
    if now.version != last.status.version:
        for name in touched(difference(last.cib, now.cib)) - touched(last.edits):
            if (item := now.cib.find(name) or last.cib.find(name)) is not None:
                found.update(now.cib.derived(Links).concerned_by(item))
    return found


def _monitor_failures(status: StatusIs) -> set[tuple[str, str, int]]:
    counts = ((view.node, one) for view in status.nodes for one in view.status.failures)
    return {(without_number(one.resource), node, one.count) for node, one in counts if one.interval_ms}


def _failing(session: Session, stage: Stage) -> set[Place]:
    if stage.failing is None:
        stage.failing = failing_in(view_of(stage.status, stage.cib), session.planner)
    return stage.failing


def _busy(session: Session, stage: Stage) -> set[Place]:
    if stage.busy is None:
        view = view_of(stage.status, stage.cib)
        work = begun(view)
        if work or stage.status.phase != "idle":
            work |= to_come(view, session.planner)
        stage.busy = {(one.resource, one.node) for one in work if one.resource}
    return stage.busy


def _affected(session: Session, stage: Stage, named: Collection[str], emptied: Collection[str]) -> set[str]:
    """An earlier command may have asked for the same. So what depends on work that had begun for the goal counts."""
    if stage.affected is None:
        view = view_of(stage.status, stage.cib)
        work = caused(view, changed(view, Intent(edits=stage.edits, requests=stage.requests)), session.planner)
        adopted = {name for name, node in _busy(session, stage) if name in named or node in emptied}
        configured = [one.id for one in stage.cib.resources if one.id in adopted]
        if bans := tuple(Put(ban(name, node.node)) for name in configured for node in view.nodes):
            work |= caused(changed(view, Intent(edits=bans)), view, session.planner)
        stage.affected = adopted | ({one.resource for one in work} - _failing_apart(session, stage, named))
    return stage.affected


def _failing_apart(session: Session, stage: Stage, named: Collection[str]) -> frozenset[str]:
    """The members of the failing services that a change reaches only through the load of the nodes."""
    services = {outermost_of(stage.cib, name) for name, _node in _failing(session, stage)}
    if not services or not all(isinstance(one, Cleanup) for one in stage.requests):
        return frozenset()
    links = stage.cib.derived(Links)
    concerned = set(named)
    for edit in stage.edits:
        item = edit.object if isinstance(edit, Put) else stage.cib.find(edit.id)
        if item is None or not is_local(item) or _is_referred_to(stage.cib, item):
            return frozenset()
        concerned.update(links.concerned_by(item))
    return with_members(stage.cib, services - links.reached(concerned))


def _is_referred_to(cib: Cib, item: Object) -> bool:
    """Do other objects take settings from it, by `$id-ref`?"""
    return not cib.derived(referred_ids).isdisjoint((item.id, *(name for _, name in parts_of(item))))
