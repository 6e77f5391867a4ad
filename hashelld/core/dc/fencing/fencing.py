"""Fencing as the DC's plans use it: fence a node or cut off its storage, and give it its access back (unfencing).

Fencing:

- No device is called against a lost node while that node and those that hear it are a quorum, and there is a better DC
  (hashelld-safety(7), Do not fence what others hear).
- A success counts only if `Survivors` believes it, and only for the newest known incarnation of the node
  (hashelld-safety(7), A confirmation holds for one incarnation).
- A node whose daemon has restarted is not fenced for its old status, before it has reported what it runs now
  (hashelld-safety(7), A confirmation holds for one incarnation).
- A connected node is not fenced if the newest plan no longer asks for that, unless a device has been called, or
  only an agent's word has ended a failed stop.
- The planned action is done when the entry about the success is acknowledged, not when the device answers.
- After a failure, plans go on without the fencing until its pause is over (`Retries`). So they do with an unfencing.

Unfencing:

- It does not begin while a device may still be acting against the node.
- The first device is called only when the log says that the access is being restored. From then on, no DC relies on the
  node being cut off (hashelld-safety(7), Log access before it is given back).
- The node calls its devices itself, because some work only from there. The DC orders one after the other.
- After the last device, the log says that the access is open, and then the node is told.
"""

from __future__ import annotations

from enum import Enum
from typing import TYPE_CHECKING, Final, Protocol

from msgspec.structs import replace

from hashelld.agents.fence import PLUG
from hashelld.cib.properties import properties
from hashelld.core.dc.fencing.survivors import Survivors
from hashelld.core.dc.handover import Wait
from hashelld.core.effects import Level
from hashelld.core.fencing.failed_stops import count_fencing, stays_off
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.fencing.retries import Retries
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.history import ActionResult
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.values import secrets_in
from hashelld.takeover.devices import Device, levels_for
from hashelld.takeover.priority_delay import delay_of
from hashelld.wire.log import Entry, PathChange, PathState


if TYPE_CHECKING:
    from collections.abc import Iterable

    from hashelld.core.dc.nodes.nodes import ClusterNodes
    from hashelld.core.fencing.fencer import Fencer
    from hashelld.core.state import NodeState
    from hashelld.wire.fencing import StopFencings


_RETRY: Final = "a failed fencing is tried again"
_NOBODY: Final = ResourceId("")


class Stage(Enum):
    """How far a node is with getting its access back."""

    ANNOUNCED = "announced"  # The entry "is being restored" is ordered.
    SWITCHING = "switching"  # A device is called, or the next one is to be.
    OPEN = "open"  # The entry "is open" is ordered.
    TOLD = "told"  # The node is being told.


class NodeUnfencing:
    """One node that is getting its access back."""

    __slots__ = (
        "action",
        "began_ms",
        "closed",
        "devices",
        "incarnation",
        "index",
        "is_waiting",
        "names",
        "reason",
        "serial",
        "stage",
        "transition",
        "tries",
    )  # fmt: skip

    def __init__(
        self, action: Action, transition: int, index: int, incarnation: Incarnation, devices: tuple[Device, ...]
    ) -> None:
        self.action = action
        self.transition = transition
        self.index = index
        """The action that waits for the unfencing, in the newest transition that asked for it."""
        self.incarnation = incarnation
        self.devices = list(devices)
        """Devices that were not called yet, or did not succeed yet."""
        self.names: tuple[ResourceId, ...] = ()
        """All devices that are to give access in the end."""
        self.closed: frozenset[ResourceId] = frozenset()
        """The devices that had cut the node off, or may have, when the unfencing began.

        After a failure, these are logged as uncertain, so that the node has to be unfenced again; the others are logged
        as open.
        """
        self.stage = Stage.ANNOUNCED
        self.serial = 0
        """The serial of the entry that has to be acknowledged before the next step."""
        self.is_waiting = True
        """An entry, a device or the node's answer is awaited.

        No step is taken meanwhile. Otherwise a device could give access while the next DC would still find the node cut
        off in its log.
        """
        self.tries = 0
        self.reason = ""
        """Why the last device failed."""
        self.began_ms: Millis = 0


class Steps(Protocol):
    """What fencing needs of the controller, which carries out the transition."""

    @property
    def transition_number(self) -> int:
        """The number of the newest transition."""

    def fencing_index(self, target: NodeId, device: ResourceId | None) -> int | None:
        """The index of the action under way that fences a node, or cuts off its storage with this device."""

    def wait_for(self, serial: int, index: int) -> None:
        """An action is done when the entry with this serial is acknowledged."""

    def finished(self, transition: int, index: int, *, is_ok: bool) -> None:
        """An action of a transition ended."""

    def leave_out(self, index: int) -> None:
        """Go on without an action that has begun, and without all that waits for it."""

    def rest_until(self, moment: Millis) -> None:
        """Make no plan before this time."""

    def order(self, now: Millis, wall_ms: int, transition: int, index: int, action: Action) -> None:
        """Have an action's node carry it out."""

    def order_switch(self, now: Millis, wall_ms: int, action: Action) -> None:
        """Have a node call one of its fabric devices; `DcFencing.on_switched` receives the result."""


class DcFencing:
    """The fencing steps of a transition."""

    def __init__(self, steps: Steps, state: NodeState, cluster_nodes: ClusterNodes, fencer: Fencer) -> None:
        self._steps = steps
        self._state = state
        self._nodes = cluster_nodes
        self._fencer = fencer
        self._restorations: dict[NodeId, NodeUnfencing] = {}
        self.reasons: dict[NodeId, str] = {}
        """Why nodes were last fenced."""
        self._uncounted: dict[NodeId, StopFencings | None] = {}
        """Each node's count of fencings before the newest request."""
        self._stuck: dict[NodeId, set[ResourceId]] = {}
        """For each target, the resources whose stop has failed there."""
        self.targets: tuple[NodeId, ...] = ()
        """The nodes that the newest plan fences."""
        self.survivors = Survivors(state, fencer.history, fencer.distrust)
        self._is_queuing = False
        """A planned fencing waits for that of another node to end."""
        self._retries, self._unfencing_retries = Retries(), Retries()
        self.retry_ms: Millis | None = None
        """When the first pause ends for which the newest plan has left something out."""
        self.plan_level: Level | None = None
        """The level at which to log the newest plan; None: the usual one."""

    # -- against a node

    def on_plan(self, actions: Iterable[Action], reasons: tuple[str, ...]) -> None:
        """A new plan has these actions, and was made for these reasons."""
        self.retry_ms, self.plan_level = None, Level.DEBUG if reasons == (_RETRY,) else None
        fencings = (one for one in actions if one.kind is ActionKind.FENCE and one.operation != "on")
        self.targets = tuple(one.node for one in fencings if one.node is not None)
        before = self._stuck
        self._stuck = {node: before.get(node, set()) | self._failed_stops(node) for node in self.targets}
        for node, stuck in before.items():
            if node not in self.targets and self._may_call_off(node, stuck):
                self._call_off(node)

    def _may_call_off(self, node: NodeId, stuck: set[ResourceId]) -> bool:
        """Each stop has to be proven, or still count as failed. Otherwise only the fencing may end a second copy."""
        stops = (one for one in self._nodes.status_of(node).operations if one.operation == "stop")
        known = {one.resource for one in stops if one.is_failed or one.is_proven}
        return stuck <= known and self._nodes.is_joined(node) and not self._fencer.is_called(node)

    def _failed_stops(self, node: NodeId) -> set[ResourceId]:
        results = self._nodes.status_of(node).operations
        return {one.resource for one in results if one.is_failed_stop}

    def _call_off(self, node: NodeId) -> None:
        """The reason for a fencing has gone, for example because a repeated stop has worked. It then does not count."""
        state = self._state
        if self._fencer.cancel(node, state.incarnation_of(node)):
            state.note("fence.called-off", target=node)
            if node in self._uncounted:
                state.absences.write_stop_fencings(state.epoch.number, node, self._uncounted.pop(node))

    def begin(self, now: Millis, wall_ms: int, index: int, action: Action) -> None:
        """Carry out a planned action."""
        assert action.node is not None
        device = self._device(action.node, action)
        if self.survivors.follow_devices():
            self._retries.clear()
            self._unfencing_retries.clear()
        if action.operation == "on" and self._fencer.is_called(action.node):
            # A device may still be acting against the node: an order for it would interfere, whichever ends first.
            self._rest(now, index)
        elif action.operation == "on":
            self._restore(now, wall_ms, index, action, action.node)
        elif FENCING_DEVICE in action.meta and device is None:
            self._rest(now, index)  # The device is no longer configured like this.
        elif self.survivors.is_in_doubt(action.node):
            pass  # A device has reported success already. This action ends when `Survivors` has judged that.
        elif self._awaits_report(now, action.node):
            pass  # There is a new plan when it joins, is lost, or is late.
        elif self.survivors.has_given_up(action.node):
            self._nodes.fence_requests.pop(action.node, None)  # This action waits until the cluster changes.
        elif device is None and self._has_to_queue(action.node):
            self._is_queuing = True
        elif self._may_touch(now, index, action.node) and (
            device or self._is_due(now, index, action.node, self._retries)
        ):
            self._fence(now, wall_ms, action, action.node, device)

    def _is_due(self, now: Millis, index: int, node: NodeId, retries: Retries) -> bool:
        """Is the pause after the last failure over? If not, the action is left to a later plan."""
        due_ms = retries.due_ms(node)
        if now < due_ms:
            self.retry_ms = min(due_ms, self.retry_ms or due_ms)
            self._steps.leave_out(index)
        return now >= due_ms

    def on_requested(self, node: NodeId) -> None:
        """An administrator asks for the fencing of a node: it is tried at once, with all devices."""
        self.survivors.pardon(node)
        self._retries.forget(node)

    def _awaits_report(self, now: Millis, node: NodeId) -> bool:
        """Does the plan still see what the node's last daemon ran? A fencing would hit a machine that has just booted.

        A machine that is back before it counted as off keeps its last status until it joins.
        """
        nodes = self._nodes
        is_due = nodes.is_lost(now, node) or node in nodes.fence_requests or node in nodes.latecomers.late
        return nodes.latecomers.has_restarted(node) and not is_due

    def _has_to_queue(self, node: NodeId) -> bool:
        """concurrent-fencing=false: a plan orders its own fencings, but that of an earlier plan may still go on."""
        return not properties(self._state.log.cib).is_fencing_concurrent and self._fencer.is_fencing_another(node)

    def _rest(self, now: Millis, index: int) -> None:
        """The action cannot be carried out now: let it fail, and plan again after a keepalive."""
        steps = self._steps
        steps.rest_until(now + self._state.settings.keepalive_ms)
        steps.finished(steps.transition_number, index, is_ok=False)

    def _may_touch(self, now: Millis, index: int, node: NodeId) -> bool:
        """May this DC fence the node now? If not, the action fails, and the DC hands over or tries again.

        It may not if the node is lost, and peers that hear it may be a quorum with it. A DC that is to be fenced itself
        hands over if any voter can succeed it: only another node can see that it is off.
        """
        successor = self._nodes.successors.best() if node == self._state.node else self._successor(now, node)
        if successor is None:
            return True
        if not isinstance(successor, Wait):
            self._nodes.hand_over_to = successor
        self._rest(now, index)
        return False

    def objection(self, now: Millis, node: NodeId) -> str:
        """Why no further device may be called against a node, or empty: who hears it can change while devices fail."""
        return "" if self._successor(now, node) is None else "other nodes hear it"

    def _successor(self, now: Millis, node: NodeId) -> NodeId | Wait | None:
        state = self._state
        is_lost = node != state.node and not state.membership.is_heard(node)
        return self._nodes.successor_for(now, node) if is_lost else None

    def _fence(self, now: Millis, wall_ms: int, action: Action, node: NodeId, path: Device | None) -> None:
        state = self._state
        level = self._retries.level(now, node)
        state.note("fence.requested", level, target=node, reason=action.reason)
        self.reasons[node] = action.reason
        self._doubt(node, wall_ms, path)
        incarnation = state.incarnation_of(node)
        extra_ms = 0 if path is not None else delay_of(action)
        operation = (self._chosen_operation(node) if path is None else "") or action.operation
        # A watchdog would restart a running node that an administrator wants off.
        needs_device = self._nodes.fence_requests.get(node) == "off" and not self._nodes.is_lost(now, node)
        asked = (state.log.cib, node, incarnation, operation, extra_ms)
        outcomes = self._fencer.request(now, *asked, path=path, is_repeat=level is not None, needs_device=needs_device)
        for outcome in outcomes:
            if isinstance(outcome, FencingDone):
                self.on_fenced(now, wall_ms, outcome)
            else:
                state.emit(outcome)

    def _chosen_operation(self, node: NodeId) -> str:
        """The operation that takes the place of stonith-action, if any. This counts a fencing for a failed stop."""
        state, nodes = self._state, self._nodes
        if node in nodes.fence_requests:
            return nodes.fence_requests[node]
        if nodes.is_joined(node):
            devices = [one for level in levels_for(state.log.cib, node, self._fencer.agents.caller) for one in level]
            has_switch = any(one.ends_daemon and not one.is_pill for one in devices)
            may_stay_off = (
                has_switch and all(one.can("off") for one in devices) and all(map(nodes.is_there, nodes.places))
            )
            if not self._fencer.is_requested(node):
                self._uncounted[node] = state.absences.stop_fencings(node)
            count_fencing(state, nodes.status_of(node), may_stay_off=may_stay_off)
        return "off" if stays_off(state, node) else ""

    def _device(self, node: NodeId, action: Action) -> Device | None:
        """The fabric device that the action names; None if it names none, or one that the node does not have."""
        name = action.meta.get(FENCING_DEVICE)
        return next((device for device in self._nodes.fabric_paths.devices(node) if device.id == name), None)

    def _doubt(self, node: NodeId, wall_ms: int, path: Device | None) -> None:
        """Log that the fabric devices that may be called now may have cut the node off.

        A device can act although it reports a failure, or never answers. So the node has to be unfenced whatever the
        result is.
        """
        levels = levels_for(self._state.log.cib, node, self._fencer.agents.caller) if path is None else ((path,),)
        known = self._nodes.fabric_paths.of(node)
        called = dict.fromkeys(device.id for level in levels for device in level if device.is_fabric)
        self._say(node, tuple(name for name in called if name not in known), PathState.UNCERTAIN, wall_ms)
        confirming = (name for name in called if name in known and known[name].state is PathState.CONFIRMING)
        self._say(node, tuple(confirming), PathState.RESTORING, wall_ms)

    def _say(self, node: NodeId, names: tuple[ResourceId, ...], state: PathState | None, wall_ms: int) -> int:
        """Order an entry about the node's access through these devices; returns its serial, or 0 without devices."""
        if not names:
            return 0
        incarnation = self._state.incarnation_of(node)
        word = state.value if state is not None else "open"
        level = None if state in (None, PathState.CUT) else self.plan_level
        self._state.note("path.changed", level, target=node, devices=" ".join(names), state=word)
        change = PathChange(node=node, incarnation=incarnation, devices=names, state=state)
        return self._nodes.replication.order(change, wall_ms).serial

    def on_fenced(self, now: Millis, wall_ms: int, result: FencingDone) -> None:
        """A request to fence a node, or to cut off its access, has ended."""
        if self._is_queuing:
            self._is_queuing = False
            self._nodes.replan(f"fencing of {result.target} ended", is_routine=True)
        done = self.survivors.judge(now, result)
        if done is not None:
            self._conclude(now, wall_ms, done)

    def on_restarted(self, node: NodeId) -> None:
        """A node's daemon restarted. If a device was called, an administrator's request to fence it is fulfilled."""
        self._retries.forget(node)
        self._unfencing_retries.forget(node)
        if self._fencer.is_called(node) or self.survivors.is_in_doubt(node):
            self._nodes.fence_requests.pop(node, None)

    def on_returned(self, now: Millis, node: NodeId) -> None:
        """A lost node is heard again, in the same incarnation: it may have been confirmed off."""
        if self._state.membership.is_heard(node):
            self._retries.forget(node)
        fabric = frozenset(device.id for device in self._nodes.fabric_paths.devices(node))
        by = self.survivors.returned(now, node, fabric)
        if by:
            self._tell_survivor(node, by)

    def _tell_survivor(self, node: NodeId, by: str) -> None:
        """A node that should be off is alive: it is told so when it joins again."""
        self._state.note("fence.survived", target=node, devices=by)
        self._nodes.survivors[node] = by
        self._nodes.on_not_joined(node)

    def _conclude(self, now: Millis, wall_ms: int, done: FencingDone) -> None:
        """Log a success that counts. Treat everything else as a failure, and plan again."""
        state, steps, cluster_nodes = self._state, self._steps, self._nodes
        waiting = steps.fencing_index(done.target, done.path)
        # If the DC changed after the cut was requested, another DC may have given access since: ignore the answer.
        is_own = done.path is None or done.began_ms >= cluster_nodes.took_ms
        if done.ok and is_own and done.incarnation == state.incarnation_of(done.target):
            if done.path is None:
                serial = cluster_nodes.confirm(done.target, done.incarnation, done.device, wall_ms).serial
            else:
                serial = self._say(done.target, (done.path,), PathState.CUT, wall_ms)
                cluster_nodes.fabric_paths.settling.add(serial)
            if waiting is not None:
                steps.wait_for(serial, waiting)
            return
        reason = Known(secrets_in(state.log.cib), state.configured).masked_free(done.reason)
        if done.path is None:
            level = self._retries.on_failed(now, done.target, done.began_ms or now, reason)
        else:
            level = self._retries.level(done.began_ms, done.target)
        state.note("fence.failed", level, target=done.target, reason=reason)
        if done.is_survived and cluster_nodes.is_joined(done.target):
            self._tell_survivor(done.target, done.device)
        if done.path is not None:
            cluster_nodes.fabric_paths.failed(done.target, done.path)
        else:
            cluster_nodes.fabric_paths.settled(done.target)
        if level is not None:
            cluster_nodes.replan(_RETRY, is_routine=True)  # That abandons the transition, too.
            return
        if waiting is not None:
            steps.finished(steps.transition_number, waiting, is_ok=False)
        cluster_nodes.replan(f"fencing of {done.target} failed", is_routine=True)

    # -- for a node

    def _restore(self, now: Millis, wall_ms: int, index: int, action: Action, node: NodeId) -> None:
        """Begin to unfence a node. If that is under way for this incarnation, the new action waits for it instead."""
        incarnation = self._state.incarnation_of(node)
        number = self._steps.transition_number
        known = self._restorations.get(node)
        if known is not None and known.incarnation == incarnation:
            known.action, known.transition, known.index = action, number, index
            if known.stage is Stage.TOLD:
                self._tell(now, wall_ms, node, known)
            return
        if not self._is_due(now, index, node, self._unfencing_retries):
            return
        devices = self._nodes.fabric_paths.devices(node)
        unfencing = NodeUnfencing(action, number, index, incarnation, devices)
        unfencing.began_ms = now
        unfencing.closed = frozenset(self._nodes.fabric_paths.closed(node))
        unfencing.names = tuple(dict.fromkeys((*(device.id for device in devices), *sorted(unfencing.closed))))
        self._restorations[node] = unfencing
        self._state.note("unfence.begun", self._unfencing_retries.level(now, node), target=node, reason=action.reason)
        if unfencing.names:
            serials = [
                self._say(
                    node,
                    tuple(name for name in unfencing.names if (name in unfencing.closed) is is_closed),
                    state,
                    wall_ms,
                )
                for is_closed, state in ((False, PathState.CONFIRMING), (True, PathState.RESTORING))
            ]
            unfencing.serial = max(serials)
        else:
            unfencing.stage, unfencing.is_waiting = Stage.OPEN, False

    def on_acknowledged(self, entry: Entry) -> None:
        """An entry is acknowledged: the plan or the unfencing that waited for it may continue."""
        self._nodes.fabric_paths.settling.discard(entry.version.serial)
        unfencing = self._restorations.get(entry.change.node) if isinstance(entry.change, PathChange) else None
        if unfencing is not None and unfencing.serial == entry.version.serial:
            unfencing.is_waiting = False
            unfencing.stage = Stage.SWITCHING if unfencing.stage is Stage.ANNOUNCED else unfencing.stage

    def on_switched(self, node: NodeId, result: ActionResult) -> None:
        """A node called one of its devices."""
        unfencing = self._restorations.get(node)
        if unfencing is None or not unfencing.devices or unfencing.devices[0].id != result.resource:
            return
        unfencing.is_waiting = False
        unfencing.reason = (result.reason or f"said {result.rc}") if result.is_failed else ""
        if not result.is_failed:
            del unfencing.devices[0]
            unfencing.tries = 0

    def drop(self, node: NodeId) -> None:
        """Forget the unfencing of a node: it has answered the last order, has restarted, or is off."""
        self._restorations.pop(node, None)

    def on_time(self, now: Millis, wall_ms: int) -> None:
        """Conclude the fencings that `Survivors` has judged by now, and continue each unfencing that is not waiting."""
        if self.retry_ms is not None and now >= self.retry_ms:
            self.retry_ms = None
            self._nodes.replan(_RETRY, is_routine=True)
        for done in self.survivors.settled(now):
            self._conclude(now, wall_ms, done)
        for node, unfencing in list(self._restorations.items()):
            while not unfencing.is_waiting and self._restorations.get(node) is unfencing:
                unfencing.is_waiting = True
                if unfencing.stage is Stage.SWITCHING:
                    self._switch(now, wall_ms, node, unfencing)
                else:
                    self._tell(now, wall_ms, node, unfencing)

    def _switch(self, now: Millis, wall_ms: int, node: NodeId, unfencing: NodeUnfencing) -> None:
        """Call the next device, or the same one again; when all have succeeded, the access is open."""
        if not unfencing.devices:
            unfencing.stage = Stage.OPEN
            unfencing.serial = self._say(node, unfencing.names, None, wall_ms)
            return
        device = unfencing.devices[0]
        if not device.can("on"):
            unfencing.reason = f"{device.agent.type} cannot give access: it has no action 'on'"
        if unfencing.tries >= device.tries("on") or not device.can("on"):
            self._fail(now, wall_ms, node, unfencing)
            return
        unfencing.tries += 1
        order = Action(
            kind=ActionKind.RESOURCE,
            node=node,
            resource=device.id,
            operation="on",
            timeout_ms=device.timeout_ms("on"),
            agent=device.agent,
            parameters=device.parameters,
            meta={PLUG: device.plug},
            reason=unfencing.action.reason,
        )
        self._steps.order_switch(now, wall_ms, order)

    def _tell(self, now: Millis, wall_ms: int, node: NodeId, unfencing: NodeUnfencing) -> None:
        """Order the node to record that it has access. With its answer, the planned action is done."""
        if unfencing.stage is Stage.OPEN:
            unfencing.stage = Stage.TOLD
            self._end(now, node, unfencing, ok=True)
        order = replace(unfencing.action, resource=_NOBODY)
        self._steps.order(now, wall_ms, unfencing.transition, unfencing.index, order)

    def _fail(self, now: Millis, wall_ms: int, node: NodeId, unfencing: NodeUnfencing) -> None:
        steps = self._steps
        del self._restorations[node]
        reason = f"{unfencing.devices[0].id}: {unfencing.reason}"
        level = self._unfencing_retries.on_failed(now, node, unfencing.began_ms, reason)
        self._state.note("unfence.failed", level, target=node, reason=reason)
        self._end(now, node, unfencing, ok=False)
        for state in (PathState.UNCERTAIN, None):
            names = tuple(name for name in unfencing.names if (name in unfencing.closed) is (state is not None))
            self._say(node, names, state, wall_ms)
        if level is not None:
            self._nodes.replan(_RETRY, is_routine=True)
            return
        steps.finished(unfencing.transition, unfencing.index, is_ok=False)
        self._nodes.replan(f"unfencing of {node} failed", is_routine=True)

    def _end(self, now: Millis, node: NodeId, unfencing: NodeUnfencing, *, ok: bool) -> None:
        """Add the outcome of an unfencing to the fencing history."""
        if not unfencing.names:
            return
        device = unfencing.names[0] if ok else unfencing.devices[0].id
        done = FencingDone(
            target=node,
            incarnation=unfencing.incarnation,
            operation="on",
            ok=ok,
            device=",".join(unfencing.names) if ok else device,
            reason="" if ok else f"{device}: {unfencing.reason}",
            path=device,
        )
        self._fencer.history.add(now, done, unfencing.began_ms)
