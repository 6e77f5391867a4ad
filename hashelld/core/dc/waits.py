"""Tells what the DC has been waiting for too long (hashelld-safety(7), No wait is silent or endless).

Every wait that no timer ends is looked for here, unless `status` tells of it from the start, as it does of a lost node
or of planning that fails. After `initdead`, beyond the timeout of an operation, the wait is logged once, and the status
of every node has it as a notice until it ends. Nothing here changes what the DC does.

A notice says what is awaited and what to do, makes `check` warn, and is logged as `dc.waits`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.cib.properties import properties
from hashelld.cib.view import NodeView
from hashelld.core.dc.controller import Controller
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.lrm.monitors.first_run import first_delay_ms
from hashelld.core.state import NodeState
from hashelld.model.action import ActionKind
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.ids import Millis, NodeId
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.values import secrets_in
from hashelld.model.wording import listed, shortened
from hashelld.policy.pending import merged, pending_operations
from hashelld.takeover import watchdog
from hashelld.wire.features import OLDEST_VERSION
from hashelld.wire.work import LEFT_OUT, UnderWay


SHOWN_MAX: Final = 8
"""So many waits are told. If a node hangs, all its operations may be overdue."""


class Awaited(msgspec.Struct, frozen=True):
    """Something that the DC waits for at this moment."""

    key: tuple[object, ...]
    """The same for as long as this wait makes no progress."""
    text: str
    """What is awaited, and the way out. It names no time, so that it stays the same."""
    patience_ms: Millis
    left_out: NodeId | None = None
    """The node, if the cluster goes on without it."""


class Waits:
    """The long waits of one DC."""

    def __init__(self, state: NodeState, controller: Controller, fencer: Fencer) -> None:
        self._fencer = fencer
        self._state = state
        self._controller = controller
        self._nodes = controller.nodes
        self._since_ms: dict[tuple[object, ...], Millis] = {}
        self._next_ms: Millis = 0
        self._changes = -1
        self._running: tuple[UnderWay, ...] = ()
        """What nodes were running when `ClusterNodes.changes` was `_changes`. At rest, statuses are not searched."""
        self.told: tuple[str, ...] = ()
        self.left_out: tuple[NodeId, ...] = ()
        self._logged: tuple[str, ...] = ()

    def on_time(self, now: Millis) -> None:
        """Look at all waits, every `again_ms`."""
        if now < self._next_ms:
            return
        self._next_ms = now + self._state.settings.again_ms
        found = (*self._entries(), *self._joins(now), *self._operations(now), *self._leaves(), *self._transition())
        self._since_ms = {one.key: self._since_ms.get(one.key, now) for one in found}
        overdue = [one for one in found if now - self._since_ms[one.key] >= one.patience_ms][:SHOWN_MAX]
        told = tuple(one.text for one in overdue)
        self.left_out = tuple(one.left_out for one in overdue if one.left_out is not None)
        logged = (*told, *self._takeovers(now))
        for text in logged:
            if text not in self._logged:
                self._state.note("dc.waits", reason=text)
        self.told, self._logged = (*told, *self._delegates()), logged

    def _delegates(self) -> Iterator[str]:
        """With devices that hang, the first result of a fencing takes minutes. The fencer logs the failures itself."""
        state = self._state
        for one in self._fencer.delegated():
            if not one.is_repeat:
                why = Known(secrets_in(state.log.cib), state.configured).masked_free(one.told_failures)
                what = f"{one.delegate} to fence {one.target}, which has failed so far ({why})"
                yield f"the DC waits for {what}; check the device"

    def _takeovers(self, now: Millis) -> Iterator[str]:
        """Without fencing, no failed request tells the log that a watchdog does not count. The status does."""
        state, nodes = self._state, self._nodes
        if properties(state.log.cib).has_fencing:
            return
        for node in nodes.places:
            is_due = nodes.is_unaccounted(now, node) and now >= nodes.takeover_ms(node)
            if is_due and (why := nodes.why_not_stopped(node)):
                yield f"{node} is not taken over, because {why}; {watchdog.way_out(node)}"

    def _awaited(self, key: tuple[object, ...], what: str, way_out: str, extra_ms: Millis = 0) -> Awaited:
        return Awaited(key, f"the DC waits for {what}; {way_out}", extra_ms + self._state.settings.initdead_ms)

    def _entries(self) -> Iterator[Awaited]:
        """Commits, confirmations, departures, returns and changes of votes all wait for an entry to be stored.

        They are told after half the time, because a node ends when one write takes `initdead`.
        """
        state, replication = self._state, self._nodes.replication
        log, peers = state.log, sorted(filter(self._nodes.is_joined, state.membership.heard))
        behind = [peer for peer in peers if replication.matched(peer) != log.version.serial]
        sooner_ms = -state.settings.initdead_ms // 2
        if log.acknowledged != log.version:
            lacking = [name for name in sorted(state.electorate.votes) if name != state.node and not self._has(name)]
            own = [state.node] if state.stored_serial <= log.acknowledged.serial else []
            where = listed([*own, *lacking, *(["the quorum disk"] if state.electorate.arbiter else [])])
            what = "a quorum to store a change, which holds up commits, takeovers and nodes that join or leave"
            yield self._awaited(("quorum", log.acknowledged), what, f"check {where}", sooner_ms)
        for peer in behind:
            what = f"{peer} to store the newest changes, without which it cannot become DC"
            yield self._awaited(
                ("copy", peer, replication.matched(peer)), what, f"check the disk and log of {peer}", sooner_ms
            )

    def _has(self, peer: NodeId) -> bool:
        return (self._nodes.replication.matched(peer) or 0) > self._state.log.acknowledged.serial

    def _joins(self, now: Millis) -> Iterator[Awaited]:
        """A late node has had its `initdead` already."""
        state, nodes = self._state, self._nodes
        for node in nodes.places:
            is_late = node in nodes.latecomers.late and nodes.latecomers.is_present(node)
            if nodes.is_left_out(now, node) or (state.off_nodes.is_off(node) and self._is_heard_by_others(node)):
                text = f"{node} {LEFT_OUT}: {self._why(node)}"
                yield Awaited(("left out", node), text, 0 if is_late else state.settings.initdead_ms, left_out=node)
            elif is_late and node in state.members:
                text = f"the DC waits for {node} to join, and starts nothing meanwhile: {self._why(node)}"
                yield Awaited(("join", node), f"{text}; to continue without it: {self._way_out(node)}", 0)

    def _way_out(self, node: NodeId) -> str:
        """Each new daemon cancels the fencing of the one before it, so a slow device would never act."""
        is_restarting = self._nodes.latecomers.keeps_restarting(node)
        return f"stop hashelld on {node}" if is_restarting else f"node fence {node}"

    def _is_heard_by_others(self, node: NodeId) -> bool:
        membership = self._state.membership
        return not membership.is_heard(node) and node in membership.known

    def _why(self, node: NodeId) -> str:
        """Why a node has not joined, and what to do."""
        state = self._state
        if state.has_other_timings(node):
            return (
                f"its daemon runs with other timings than that on {state.node}; restart one with the file of the other"
            )
        if state.needs_upgrade(node):
            return f"its hashelld is older than {OLDEST_VERSION}; upgrade it, and restart it"
        if state.is_spare_arbiter(node):
            return "its hashelld.toml makes it an arbiter; correct that"
        if self._nodes.latecomers.keeps_restarting(node):
            return "its daemon has restarted several times without joining; see its log"
        if not state.membership.is_heard(node):
            return f"{state.node} does not hear it; check that UDP and TCP get through between them, in both directions"
        content = state.membership.content(node)
        if content is not None and content.is_leaving and not content.is_voter:
            return "its disk has failed, and its daemon has not stopped all resources; see its status"
        return "it does not answer the request; see its log, and check that TCP reaches it"

    def _operations(self, now: Millis) -> Iterator[Awaited]:
        """The operations that have no result yet.

        Only the oldest operation of a resource counts: the others wait for it.
        """
        oldest: dict[tuple[NodeId, str], UnderWay] = {}
        for one in merged(self._ordered(), self._reported(now)):
            oldest.setdefault((one.node, one.resource), one)
        actions = (order.action for order in self._controller.orders if FOLLOWS_UNIT in order.action.meta)
        unlimited = {(one.node, one.resource) for one in actions if one.operation in ("start", "stop")}
        for key, one in oldest.items():
            if self._nodes.is_there(one.node):
                name = "probe" if one.operation == "monitor" and not one.interval_ms else one.operation
                state = "which is overdue"
                way_out = f"look for a process that hangs there; to continue without that node: node fence {one.node}"
                if key in unlimited:
                    state, way_out = "for as long as systemd allows", "the journal of its unit shows the progress"
                what = f"the {name}{f' of {one.resource}' if one.resource else ''} on {one.node}, {state}"
                yield self._awaited(("operation", one), what, way_out, one.timeout_ms)

    def _ordered(self) -> Iterator[UnderWay]:
        """All open orders, also those that run no agent. They begin by the DC's own clock, which is never set."""
        for order in self._controller.orders:
            action, wall_ms = order.action, order.ordered_ms + self._state.wall_offset_ms
            assert action.node is not None
            yield UnderWay(
                resource=action.resource or "",
                operation=action.operation or action.kind.value,
                node=action.node,
                interval_ms=action.interval_ms,
                began_ms=order.ordered_ms,
                timeout_ms=first_delay_ms(action, wall_ms) + action.timeout_ms,
            )

    def _reported(self, now: Millis) -> tuple[UnderWay, ...]:
        """What nodes say that they are running. Some of it may be left from an earlier DC."""
        if self._running or self._changes != self._nodes.changes:
            views = (NodeView(node=node, status=held.status) for node, held in self._nodes.statuses.items())
            self._running = pending_operations(self._state.log.cib, views, now + self._state.wall_offset_ms)
            self._changes = self._nodes.changes
        return self._running

    def _leaves(self) -> Iterator[Awaited]:
        """The status names a node that cannot leave because of its own resources. This is for all other causes."""
        state, nodes = self._state, self._nodes
        busy = (order.action.node for order in self._controller.orders)
        if any(node is not None and nodes.is_there(node) for node in busy) or nodes.told_kept():
            return
        for node in filter(nodes.is_there, sorted({*nodes.leaving, *([state.node] if state.is_leaving else [])})):
            what = f"the resources of {node} to stop, so that it can leave, but cannot order that yet"
            yield self._awaited(("leave", node), what, "first resolve the other problems in status")

    def _transition(self) -> Iterator[Awaited]:
        """Whatever the cause: a transition has not ended, and nothing is under way that would let it go on."""
        controller, log = self._controller, self._state.log
        begun = controller.begun_actions()
        if begun is None or controller.orders or log.acknowledged != log.version:
            return
        if controller.disk_wait.until_ms is None and not any(action.kind is ActionKind.FENCE for action in begun):
            names = shortened((action.label for action in begun), SHOWN_MAX) or "its next action"
            what = f"{names}, which no node carries out"
            way_out = f"see the log of {self._state.node}; resource refresh makes the DC plan again"
            yield self._awaited(("transition", controller.transition_number), what, way_out)
