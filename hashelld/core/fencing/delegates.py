"""Fencing agents that members run for the DC (hashelld-safety(7), Any member may call a device).

The DC's fencer makes every decision, as it does for its own agents. A delegate only runs one agent for each message,
with its own files and secrets.

- A call is sent once, right after the DC has checked that it may fence. If it is lost, that attempt has failed.
- A delegate refuses a device that it would not use for the target itself.
- It kills an agent that acts against the target when the DC says so, when it loses that DC, or when it hears a later
  incarnation of the target. So the DC may take the call of a lost delegate for failed.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from hashelld.agents.kinds import AgentRefused, Invocation
from hashelld.core.backoff import backoff_ms
from hashelld.core.effects import KillAgent, RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.requests import Request, invocation_of
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Millis, NodeId
from hashelld.takeover.devices import levels_for, path_devices, steps_of
from hashelld.wire.fencing import BACK, AskDeviceCall, CallDevice, DeviceCalled


ANSWERS_KEPT: Final = 16
"""A delegate can repeat so many of its latest answers."""
_ACTS: Final = frozenset({"off", "reboot"})


@dataclass(slots=True)
class _Awaited:
    node: NodeId
    epoch: Epoch
    ends_ms: Millis
    ask_ms: Millis
    asked: int = 0
    is_cancelled: bool = False
    answer: DeviceCalled | None = None


class Delegates:
    """The DC's side: the calls that members carry out. `is_joined` is false for all nodes unless this one is DC."""

    def __init__(self, state: NodeState, is_joined: Callable[[NodeId], bool]) -> None:
        self._state = state
        self._is_joined = is_joined
        self._awaited: dict[int, _Awaited] = {}

    @property
    def can_call(self) -> bool:
        """Would a call leave at once? Behind a write, it could leave when the target must no longer be fenced."""
        return not self._state.is_writing

    def next_for(self, request: Request) -> NodeId | None:
        """The member whose turn it is to try the devices; None if all have tried."""
        left = (
            node
            for node in device_callers(self._state)
            if node not in (self._state.node, request.target, *request.failures)
        )
        return next(filter(self._is_joined, left), None)

    def call(self, now: Millis, run: int, request: Request) -> None:
        """Have the request's delegate run its next agent. Raises `AgentRefused` if that node is gone."""
        state, settings, node = self._state, self._state.settings, request.delegate
        assert node is not None
        if not self._is_joined(node):
            raise AgentRefused(_silent(node))
        ends_ms = now + request.timeout_ms + settings.initdead_ms
        self._awaited[run] = _Awaited(node, state.epoch, ends_ms, now + settings.again_ms)
        call = CallDevice(
            run=run,
            version=state.log.acknowledged,
            device=request.device.id,
            target=request.target,
            incarnation=request.incarnation,
            operation=request.doing,
            timeout_ms=request.timeout_ms,
            ends_daemon=request.device.ends_daemon,
            is_reset=request.is_reset,
        )
        state.send(node, call)

    def cancel(self, now: Millis, run: int) -> None:
        """Have the agent killed."""
        awaited = self._awaited[run]
        awaited.is_cancelled, awaited.asked = True, 0
        self._ask(now, run, awaited)

    def on_answer(self, peer: NodeId, epoch: Epoch, answer: DeviceCalled) -> None:
        """A member tells how an agent has ended."""
        awaited = self._awaited.get(answer.run)
        if awaited is not None and (awaited.node, awaited.epoch) == (peer, epoch):
            awaited.answer = answer

    def take_ended(self, now: Millis) -> list[AgentEnded]:
        """The calls that are answered or given up. For the others, the members are asked from time to time."""
        state, ended = self._state, []
        for run, awaited in list(self._awaited.items()):
            is_gone = awaited.epoch != state.epoch or not state.membership.is_heard(awaited.node)
            if awaited.answer is not None or is_gone or now >= awaited.ends_ms:
                told = self._awaited.pop(run).answer or DeviceCalled(run, error=_silent(awaited.node))
                ended.append(AgentEnded(run=run, rc=told.rc, stdout=told.stdout, stderr=told.stderr, error=told.error))
            elif now >= awaited.ask_ms:
                self._ask(now, run, awaited)
        return ended

    def _ask(self, now: Millis, run: int, awaited: _Awaited) -> None:
        awaited.ask_ms = now + backoff_ms(self._state.settings.again_ms, awaited.asked)
        awaited.asked += 1
        self._state.send(awaited.node, AskDeviceCall(run, awaited.is_cancelled))


@dataclass(slots=True)
class _Running:
    epoch: Epoch
    call: CallDevice
    is_killed: bool = False


class DelegatedCalls:
    """A member's side: the agents that it runs for the DC. `dc` tells which DC it has joined and still hears."""

    def __init__(
        self, state: NodeState, agents: FenceAgents, next_run: Callable[[], int], dc: Callable[[], NodeId | None]
    ) -> None:
        self._state = state
        self._agents = agents
        self._next_run = next_run
        self._dc = dc
        self._running: dict[int, _Running] = {}
        self._answers: deque[tuple[Epoch, DeviceCalled]] = deque(maxlen=ANSWERS_KEPT)

    def on_call(self, epoch: Epoch, call: CallDevice) -> None:
        """Run the agent, or tell the DC why not."""
        try:
            called = self._invocation(epoch, call)
        except AgentRefused as refusal:
            self._answer(epoch, DeviceCalled(call.run, error=str(refusal)))
            return
        run = self._next_run()
        self._running[run] = _Running(epoch, call)
        self._state.emit(RunAgent.of(called, run, f"stonith-{call.target}-{call.operation}", Urgency.FENCING))

    def on_asked(self, epoch: Epoch, asked: AskDeviceCall) -> None:
        """Repeat the answer, unless the agent still runs."""
        for run, running in self._running.items():
            if (running.epoch, running.call.run) == (epoch, asked.run):
                if asked.is_cancelled:
                    self._kill(run)
                return
        known = (answer for of, answer in self._answers if (of, answer.run) == (epoch, asked.run))
        self._state.send(epoch.node, next(known, DeviceCalled(asked.run, error="the call did not arrive")))

    def owns(self, run: int) -> bool:
        """Is this one of its agents?"""
        return run in self._running

    def on_agent_ended(self, event: AgentEnded) -> None:
        """Tell the DC."""
        running = self._running.pop(event.run)
        error = "the call was cancelled" if running.is_killed else event.error
        self._answer(running.epoch, DeviceCalled(running.call.run, event.rc, event.stdout, event.stderr, error))

    def on_time(self) -> None:
        """Kill the agents that must not act any more."""
        for run, running in self._running.items():
            if self._objection(running.epoch, running.call):
                self._kill(run)

    def _objection(self, epoch: Epoch, call: CallDevice) -> str:
        state = self._state
        if call.operation not in _ACTS:
            return ""
        if epoch != state.epoch or self._dc() != epoch.node:
            return f"{state.node} has lost the DC"
        return BACK if state.incarnation_of(call.target).counter > call.incarnation.counter else ""

    def _invocation(self, epoch: Epoch, call: CallDevice) -> Invocation:
        """A DC that lacks the agent has only assumed what it can do, so this node's metadata counts."""
        state, cib, caller = self._state, self._state.log.cib, self._agents.caller
        if state.log.acknowledged < call.version:
            raise AgentRefused(f"{state.node} does not have the newest configuration yet")
        levels = (*levels_for(cib, call.target, caller), path_devices(cib, call.target, caller))
        device = next((one for level in levels for one in level if one.id == call.device), None)
        if device is None or (call.ends_daemon and not device.ends_daemon):
            raise AgentRefused(f"{state.node} cannot switch {call.target} off with it")
        if why := self._objection(epoch, call):
            raise AgentRefused(why)
        operation = steps_of((device,), call.operation)[0].operation
        return invocation_of(device, operation, call.target, state.settings, call.timeout_ms, is_reset=call.is_reset)

    def _kill(self, run: int) -> None:
        if not self._running[run].is_killed:
            self._running[run].is_killed = True
            self._state.emit(KillAgent(run))

    def _answer(self, epoch: Epoch, answer: DeviceCalled) -> None:
        """A DC of a later epoch gets no answer: its daemon may be a new one, which uses the same numbers again."""
        if epoch == self._state.epoch:
            self._answers.append((epoch, answer))
            self._state.send(epoch.node, answer)


def device_callers(state: NodeState) -> tuple[NodeId, ...]:
    """The connected nodes that call devices for each other, this one included."""
    nodes = state.compatible.difference(state.remotes)
    return tuple(sorted(node for node in nodes if not state.is_arbiter(node)))


def _silent(node: NodeId) -> str:
    return f"{node} does not answer"
