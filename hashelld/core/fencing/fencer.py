"""The fencer: tries the levels of devices that can fence a node, until one of them confirms that it is off.

The DC uses it, and so does a node of a pair that claims to continue alone (hashelld-safety(7), FENCING).

- After every delay, and before every further device and attempt, it asks again whether the node may be fenced. These
  take time, in which this node may have lost its quorum, or the target may have come back.
- A level succeeds only if all of its devices do. An `off` or `reboot` that times out has failed.
- When all levels have failed on a DC, they are tried again from each member in turn (`delegates`). The wait for the
  target's watchdog begins then, too, and goes on beside later requests. The first success counts.
- A device that has switched its target off is asked for the target's state, if it can tell. If it says "on", the
  attempt has failed. After a `reboot` that has timed out, the state "off" counts as a success.
- If a call fails and the state is then "on", the reason says that the device does not switch. A question that serves
  only this reason is asked last, when no other level or member is left, and the wait for the watchdog has begun.
- A distrusted device comes last, and is called only for a target that is heard: only then would a mistake be noticed.
- A poison pill has failed if its target said at any time during the call that it reads none.
- A request is for one incarnation of the target, and its result names it. If `cancel` reports a later one, an agent
  that is acting against the target is killed: it would hit a node that may be running resources again.
- One request at a time is carried out for a target, so that one does not switch on what another has switched off. A
  request that only cuts off access has its own turn for each device.

A success is only the devices' word. The caller decides whether to believe it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TypeAlias

from hashelld.agents.fence import STATUS_OFF, STATUS_ON, does_switch_off, has_not_waited
from hashelld.agents.fence_errors import has_waited_in_vain, unswitched
from hashelld.agents.kinds import AgentRefused
from hashelld.cib.document import Cib
from hashelld.core.effects import Effect, KillAgent, Note, RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.delegates import Delegates
from hashelld.core.fencing.device_queries import Answer, Questions
from hashelld.core.fencing.distrust import Distrust
from hashelld.core.fencing.early import Early, EarlyRequests
from hashelld.core.fencing.history import History
from hashelld.core.fencing.requests import (
    REPLACED,
    FencingDone,
    Key,
    Objection,
    Request,
    Stage,
    why_failed,
)
from hashelld.core.fencing.watchdog import NO_DEVICE, WatchdogFencing
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.takeover.devices import Device, Step, levels_for, steps_of, why_none
from hashelld.wire.fencing import BACK
from hashelld.wire.work import FENCING, FENCING_DELAY, WATCHDOG


Draw = Callable[[Millis], Millis]
"""A random number from 0 to its argument."""
StonithOutput: TypeAlias = Effect | FencingDone


class Fencer:
    """The fencing requests of one node. Give it requests, the results of agents, and the time; do what it returns."""

    def __init__(
        self,
        state: NodeState,
        next_run: Callable[[], int],
        draw: Draw,
        watchdog_fencing: WatchdogFencing | None = None,
        unread: Objection = lambda _: "",
        delegates: Delegates | None = None,
    ) -> None:
        self._unread = unread
        self._delegates = delegates
        self._settings = state.settings
        self._watchdog_fencing = watchdog_fencing
        self._next_run = next_run
        self._draw = draw
        self._requests: dict[Key, Request] = {}
        self._following: dict[Key, Request] = {}
        """The request that waits for the one under way. It cannot share that one's result, which is for another
        incarnation or operation, may not end the daemon, or was reported already.
        """
        self._early = EarlyRequests()
        self._queue: list[Request] = []
        """Requests whose next agent is due, and waits until its device has room."""
        self._questions = Questions()
        self.agents = FenceAgents(state.settings, next_run, unread)
        self.distrust = Distrust(state, self.agents)
        self.history = History(state.node)

    def request(
        self,
        now: Millis,
        cib: Cib,
        target: NodeId,
        incarnation: Incarnation,
        operation: str,
        extra_ms: Millis = 0,
        *,
        has_to_end: bool = False,
        path: Device | None = None,
        is_repeat: bool = False,
        needs_device: bool = False,
    ) -> list[StonithOutput]:
        """Fence this incarnation of a node: `off`, `reboot`, or `on`. The caller makes sure that it may be fenced now.

        If an equal request is under way, this one joins it. A different request for the same node (another incarnation
        or operation) waits until that has ended; only the newest one waits. `extra_ms` is added to the delay of the
        first device that knows the target. With `has_to_end`, it is not enough to cut off the target's access; with
        `path`, only one device is asked to do that, whatever else happens to the target. In both cases, and with
        `needs_device`, the target's watchdog does not follow devices that fail.
        """
        asked = Request(target, incarnation, operation, (), extra_ms, now, path.id if path is not None else None)
        asked.is_repeat = is_repeat
        if self._watchdog_fencing is not None and not (has_to_end or path or needs_device):
            asked.watchdog_epoch = self._watchdog_fencing.epoch
        early = Early(asked, cib, path, has_to_end=has_to_end)
        runs = self.agents.look(cib)
        if not self.agents.is_reading:
            return self._begin(now, early)
        return [*runs, *self._early.add(early)]

    def _begin(self, now: Millis, early: Early) -> list[StonithOutput]:
        asked, path = early.asked, early.path
        caller = self.agents.caller
        asked.levels = (
            ((path,),) if path is not None else levels_for(early.cib, asked.target, caller, has_to_end=early.has_to_end)
        )
        # Devices that were wrong about this node come last: the first success ends the request, and theirs may not
        # count.
        wrong = self.history.wrong(asked.target, asked.incarnation)
        asked.levels = tuple(sorted(asked.levels, key=lambda level: any(device.id in wrong for device in level)))
        asked.levels = tuple(sorted(asked.levels, key=lambda level: bool(self.distrust.why(asked.target, level))))
        if not asked.levels:
            return self._without_device(now, early)
        underway, following = self._requests.get(asked.key), self._following.get(asked.key)
        if underway is None:
            self._requests[asked.key] = asked
            return [*self._enter(now, asked), *self._serve(now, _no_objection)]
        if underway.is_same(asked):
            underway.is_withdrawn = False  # It is lost again, and may be fenced.
            underway.watchdog_epoch = asked.watchdog_epoch
            return []
        if following is not None and following.is_same(asked):
            return []
        self._following[asked.key] = asked
        return [] if following is None else [following.result(ok=False, reason=REPLACED)]

    def _without_device(self, now: Millis, early: Early) -> list[StonithOutput]:
        """No level can fence the target: wait for its own watchdog if that may count, or fail.

        It does not count for a claim, where both nodes keep running.
        """
        asked, cib = early.asked, early.cib
        why = why_none(cib, asked.target, self.agents.caller, has_to_end=early.has_to_end)
        if early.has_to_end or self._watchdog_fencing is None:
            return [self._failed(now, asked, why)]
        objection = self._watchdog_fencing.request(now, cib, asked.target, asked.incarnation, asked.operation)
        if not objection:
            return []
        return [self._failed(now, asked, why if objection == NO_DEVICE else objection)]

    def on_agent_ended(self, now: Millis, event: AgentEnded, objection: Objection) -> list[StonithOutput]:
        """A device answered, or was killed at its timeout. `objection`: why a node must not be fenced now."""
        if self.agents.owns(event.run):
            self.agents.on_agent_ended(event)
            return [] if self.agents.is_reading else self._begin_early(now, objection)
        request = next(r for r in self._requests.values() if r.run == event.run)
        request.run = None
        return [*self._go_on(now, request, event), *self._serve(now, objection)]

    def _begin_early(self, now: Millis, objection: Objection) -> list[StonithOutput]:
        """Begin the requests that waited for metadata, if their targets may still be fenced."""
        out: list[StonithOutput] = []
        for early in self._early.take():
            why = objection(early.asked.target)
            out += [self._failed(now, early.asked, why)] if why else self._begin(now, early)
        return out

    def _on_watchdog_deadline(self, now: Millis, objection: Objection) -> list[StonithOutput]:
        """Record the fencings by watchdog that have ended by now, and return their results."""
        if self._watchdog_fencing is None:
            return []
        out: list[StonithOutput] = []
        for done, began_ms in self._watchdog_fencing.on_time(now, objection):
            if done.ok:
                self._overtake(now, done)
            self.history.add(now, done, began_ms)
            out.append(done)
        return out

    def on_deadline(self, now: Millis, objection: Objection) -> list[StonithOutput]:
        """Call the devices whose delay is over, and stop those whose target is alive in a later incarnation."""
        out = self._on_watchdog_deadline(now, objection)
        if self._delegates is not None:
            for ended in self._delegates.take_ended(now):
                out += self.on_agent_ended(now, ended, objection)
        for request in self._requests.values():
            if request.run is not None and request.is_pill:
                request.unread = request.unread or self._unread(request.target)
            if request.due is not None and request.due <= now:
                self._queue.append(request)
                request.due = None
            if request.is_to_be_killed:
                assert request.run is not None
                request.is_killed = True
                out.append(request.note("fence.ended", {}))
                if self._delegates is None or request.delegate is None:
                    out.append(KillAgent(request.run))
                else:
                    self._delegates.cancel(now, request.run)
        return [*out, *self._serve(now, objection)]

    def _overtake(self, now: Millis, done: FencingDone) -> None:
        """The watchdog was quicker than the devices. An agent that went on could hit the node when it serves again."""
        request = self._requests.get((done.target, None))
        if request is None or request.is_told:
            return
        if request.failures:
            self._failed(now, request, request.told_failures)
        request.is_overtaken = request.is_void = True
        self._withdraw(request, done.incarnation)

    def deadline(self) -> Millis | None:
        """When `on_deadline` is due."""
        if any(request.is_to_be_killed for request in self._requests.values()):
            return 0
        moments = [request.due for request in self._requests.values()]
        moments.append(None if self._watchdog_fencing is None else self._watchdog_fencing.deadline())
        return min((moment for moment in moments if moment is not None), default=None)

    def cancel(self, target: NodeId, heard: Incarnation) -> list[FencingDone]:
        """The target is heard again, or is known to be off: call no further device against it.

        A request for which no device was called yet is dropped. A device that was called already may finish: the target
        may go down anyway, and the caller needs the result. If `heard` is a later incarnation, the device's agent is
        killed: the incarnation that it was called for is gone.
        """
        out = [] if self._watchdog_fencing is None else self._watchdog_fencing.cancel(target, heard)
        out += self._early.cancel(target)
        out += [self._following.pop(key).result(ok=False, reason=BACK) for key in _about(self._following, target)]
        for key in _about(self._requests, target):
            out += self._withdraw(self._requests[key], heard)
        return out

    def _withdraw(self, request: Request, heard: Incarnation) -> list[FencingDone]:
        if request.is_told:
            return []
        if request.is_called:
            request.is_withdrawn = True
            request.is_void = request.is_void or heard.counter > request.incarnation.counter
            return []
        del self._requests[request.key]
        self._queue = [waiting for waiting in self._queue if waiting is not request]
        return [request.result(ok=False, reason=BACK)]

    def owns(self, run: int) -> bool:
        """Is this an agent of one of its devices?"""
        return self.agents.owns(run) or any(request.run == run for request in self._requests.values())

    def in_progress(self) -> tuple[str, ...]:
        """What is under way, for people: `node3 off: fence-ipmi`, or `node3 cut off: switch`."""
        words = {r.key: r.current.operation if r.path is None else "cut off" for r in self._requests.values()}
        called = tuple(f"{r.target} {words[r.key]}: {r.device.id}" for r in self._requests.values())
        return called if self._watchdog_fencing is None else (*called, *self._watchdog_fencing.in_progress())

    def delegated(self) -> list[Request]:
        """The requests that have failed on this node, and that a member is trying."""
        return [one for one in self._requests.values() if one.delegate is not None and not one.is_told]

    def waiting(self, target: NodeId) -> tuple[str, Millis | None]:
        """What the fencing of a lost node waits for (`Takeover.waits_for`), and until when if time ends the wait."""
        reset_ms = None if self._watchdog_fencing is None else self._watchdog_fencing.reset_by_ms(target)
        if reset_ms is not None:
            return WATCHDOG, reset_ms
        delays = (self._requests[key].due for key in _about(self._requests, target))
        due_ms = min((moment for moment in delays if moment is not None), default=None)
        return (FENCING if due_ms is None else FENCING_DELAY), due_ms

    def is_fencing_another(self, target: NodeId) -> bool:
        """Are devices at work to switch off another node than this one?"""
        return any(request.target != target and request.path is None for request in self._requests.values())

    def is_requested(self, target: NodeId) -> bool:
        """Is a request for this node under way?"""
        return bool(_about(self._requests, target))

    def is_called(self, target: NodeId) -> bool:
        """Was a device called for this node, and is its result still missing?"""
        is_ending = self._watchdog_fencing is not None and self._watchdog_fencing.is_told(target)
        requests = (self._requests[key] for key in _about(self._requests, target))
        return is_ending or any(request.is_called and not request.is_told for request in requests)

    # Levels, devices and attempts.

    def _enter(self, now: Millis, request: Request) -> list[StonithOutput]:
        """Begin a level with its first device."""
        request.steps, request.step = steps_of(request.levels[request.level], request.operation), 0
        return self._approach(now, request)

    def _approach(self, now: Millis, request: Request) -> list[StonithOutput]:
        """It is a device's turn: ask it whether it can fence the target, if that is unknown."""
        if request.current.is_afterwards:
            _, request.delegate = request.cut[request.device.id]
        if request.current.is_afterwards or not request.device.checks:
            return self._delay(now, request)
        return self._ask(now, request, 0)

    def _ask(self, now: Millis, request: Request, question: int) -> list[StonithOutput]:
        request.asked, request.tries = question, 0
        known = self._questions.known(now, request)
        if known is not None:
            return self._on_answer(now, request, known)
        request.stage = Stage.ASKING
        self._queue.append(request)
        return []

    def _on_answer(self, now: Millis, request: Request, answer: Answer) -> list[StonithOutput]:
        if answer.is_yes:
            return self._delay(now, request)
        failed = self._device_failed(request, answer.reason)
        if answer.is_final:
            return [failed, *self._next_level(now, request)]
        if request.may_try_again(now):
            self._queue.append(request)
            return [failed]
        if request.asked + 1 < len(request.device.checks) and not request.moves_on(now):
            return [failed, *self._ask(now, request, request.asked + 1)]
        return [failed, *self._next_level(now, request)]

    def _delay(self, now: Millis, request: Request) -> list[StonithOutput]:
        """The device can fence the target: call it, after its delay unless that has passed already."""
        request.stage, request.tries, request.is_resent = Stage.ACTING, 0, False
        device, delay = request.device, 0
        if request.current.operation != "on" and not (request.delegate and request.is_called):
            delay = device.delay_base_ms + self._draw(device.delay_max_ms - device.delay_base_ms)
            assert 0 <= delay <= device.delay_max_ms
            delay += request.extra_ms
            request.extra_ms = 0
        if delay == 0:
            self._queue.append(request)
            return []
        request.due = now + delay
        return [request.note("fence.delayed", {"delay_ms": delay})]

    def _serve(self, now: Millis, objection: Objection) -> list[StonithOutput]:
        """Run the agents that are due, as far as their devices have room; the others wait in their order."""
        out: list[StonithOutput] = []
        for delayed in [r for r in self._requests.values() if r.due is not None and objection(r.target)]:
            # The node must not be fenced any more: the request ends now, not after its delay.
            self._queue.append(delayed)
            delayed.due = None
        while (request := self._next_served(objection)) is not None:
            self._queue.remove(request)
            out += self._start(now, request, objection)
        return out

    def _next_served(self, objection: Objection) -> Request | None:
        """The first queued request whose device has room, or that has to end, which needs no room."""
        for request in self._queue:
            at_once = request.device.at_once
            running = sum(r.run is not None and r.device.id == request.device.id for r in self._requests.values())
            is_over = not request.is_harmless and (request.is_withdrawn or objection(request.target))
            can_call = self._delegates is None or request.delegate is None or self._delegates.can_call
            if is_over or (can_call and (at_once is None or running < at_once)):
                return request
        return None

    def _start(self, now: Millis, request: Request, objection: Objection) -> list[StonithOutput]:
        """Run the request's next agent. Every call of a device passes here, so here the objection is checked."""
        why = "" if request.is_harmless else BACK if request.is_withdrawn else objection(request.target)
        if why:
            return self._stop(now, request, why)
        if not request.tries:
            request.tried_ms = now
        request.unread = self._unread(request.target) if request.is_pill else ""
        if request.unread:
            return [self._device_failed(request, request.unread), *self._next_level(now, request)]
        if request.step == 0 and not request.is_harmless:
            why = self.distrust.why(request.target, request.levels[request.level])
            request.is_trial = bool(why)
            if why and not self.distrust.can_watch(request.target):
                return [self._device_failed(request, why), *self._next_level(now, request)]
        try:
            runs = self._call(now, request)
        except AgentRefused as refusal:
            return [self._device_failed(request, str(refusal)), *self._next_level(now, request)]
        request.tries += not request.is_checking
        request.started_ms = now
        is_act = request.stage is Stage.ACTING
        request.is_called = request.is_called or is_act
        return [request.note("fence.called" if is_act else "fence.asked", {"attempt": request.tries}), *runs]

    def _call(self, now: Millis, request: Request) -> list[RunAgent]:
        """Run the agent here, or on the request's delegate. Raises `AgentRefused`."""
        run, runs = self._next_run(), []
        if self._delegates is None or request.delegate is None:
            label = f"stonith-{request.target}-{request.doing}"
            runs.append(RunAgent.of(request.invocation(self._settings), run, label, Urgency.FENCING))
        else:
            self._delegates.call(now, run, request)
        request.run = run
        return runs

    def _go_on(self, now: Millis, request: Request, event: AgentEnded) -> list[StonithOutput]:
        match request.stage:
            case Stage.ASKING:
                return self._on_answer(now, request, self._questions.answer(now, request, event))
            case Stage.ACTING:
                return self._on_act(now, request, event)
            case Stage.VERIFYING:
                return self._on_status(now, request, event)
            case Stage.EXPLAINING:
                notes = self._explain(now, request, event)
                request.end_turn()
                return [*notes, *self._stop(now, request, request.told_failures)]

    def _on_act(self, now: Millis, request: Request, event: AgentEnded) -> list[StonithOutput]:
        """A device has answered `off`, `reboot` or `on`."""
        device, step = request.device, request.current
        if event.rc == 0 and request.is_pill:
            if unread := request.unread or self._unread(request.target):
                return [self._device_failed(request, unread), *self._next_level(now, request)]
            if not request.is_resent and has_not_waited(device.agent, event.stdout + event.stderr):
                request.is_resent = True
                self._queue.insert(0, request)
                return []
        if event.rc == 0:
            if does_switch_off(device.parameters, step.operation) and device.tells_status:
                request.stage = Stage.VERIFYING
                self._queue.insert(0, request)
                return []
            return self._step_done(now, request)
        if request.is_killed:
            return self._stop(now, request, BACK)
        why = why_failed(device, step.operation, event)
        failed = self._device_failed(request, why, is_unswitched=has_waited_in_vain(event.stdout, event.stderr))
        request.unexplained = why if request.may_be_refused(event) else ""
        if event.rc is None and not event.error and request.may_hang_at_power_on:
            request.stage = Stage.VERIFYING
            self._queue.insert(0, request)
            return [failed]
        return [failed, *self._try_again(now, request)]

    def _on_status(self, now: Millis, request: Request, event: AgentEnded) -> list[StonithOutput]:
        """A device that reported its target off was asked for the target's state.

        Only "on" contradicts the report. Silence does not, or a device with a broken `status` could never fence.
        """
        request.stage = Stage.ACTING
        if request.may_hang_at_power_on:
            if event.rc != STATUS_OFF:  # There was no report, so only "off" counts.
                return [*self._explain(now, request, event), *self._try_again(now, request)]
            if request.device.restores_power:  # The reboot may not have come so far.
                request.steps += (Step(request.device, "on", is_afterwards=True),)
        if event.rc != STATUS_ON:
            return self._step_done(now, request)
        why = unswitched(request.device.agent.type, f"reported success, but {request.target} is still on")
        return [self._device_failed(request, why, is_unswitched=True), *self._try_again(now, request)]

    def _explain(self, now: Millis, request: Request, state: AgentEnded) -> list[Note]:
        """Add to a failure that the device does not switch, unless it is slow, or the target has started again."""
        why, request.unexplained = request.unexplained, ""
        if not why or state.rc != STATUS_ON or request.is_void or not request.has_had_time(now):
            return []
        why = unswitched(request.device.agent.type, f"{why}, and {request.target} is still on")
        return [self._device_failed(request, why, is_unswitched=True)]

    def _try_again(self, now: Millis, request: Request) -> list[StonithOutput]:
        if request.may_try_again(now):
            self._queue.append(request)
            return []
        return self._next_level(now, request)

    def _next_level(self, now: Millis, request: Request) -> list[StonithOutput]:
        """A device has failed, and its level with it: begin the next level, or give the next member its turn.

        If the result is reported already, only power is being restored, and the remaining devices still get their turn.
        """
        if request.is_told:
            return self._step_done(now, request)
        if request.level + 1 < len(request.levels):
            request.level += 1
            return self._enter(now, request)
        request.end_turn()
        if self._watchdog_fencing is not None:
            self._watchdog_fencing.follow(now, request)
        delegate = None if self._delegates is None else self._delegates.next_for(request)
        is_silent_path = request.path is not None and request.moves_on(now)  # Then the node itself is fenced next.
        if delegate is None and request.unexplained and request.path is None and not request.is_withdrawn:
            request.stage = Stage.EXPLAINING
            self._queue.append(request)
            return []
        if delegate is None or is_silent_path:
            return self._stop(now, request, request.told_failures)
        request.delegate, request.level, request.unswitched = delegate, 0, {}
        return self._enter(now, request)

    def _step_done(self, now: Millis, request: Request) -> list[StonithOutput]:
        """Go on to the next call, and report success once every device of the level has cut the target off.

        The report does not wait until the power is restored: the takeover needs only that the target was off.
        """
        later = request.steps[request.step + 1 :]
        for step in later:
            if step.is_afterwards and step.device.id == request.device.id:
                request.cut[step.device.id] = step, request.delegate
        if not request.is_told and (not later or later[0].is_afterwards):
            devices = ",".join(device.id for device in request.levels[request.level])
            done = self._tell(now, request, request.result(ok=True, device=devices, reason=request.stays_off))
            if self._watchdog_fencing is not None and request.path is None:
                self._watchdog_fencing.on_fenced(done)
            return [done, *self._restore(now, request)]
        if not later:
            return self._end(now, request)
        request.step += 1
        return self._approach(now, request)

    def _stop(self, now: Millis, request: Request, reason: str) -> list[StonithOutput]:
        """End a request that has failed, or whose target must not be fenced any more."""
        if request.is_overtaken:
            return self._restore(now, request)
        return [self._failed(now, request, reason), *self._restore(now, request)]

    def _restore(self, now: Millis, request: Request) -> list[StonithOutput]:
        """The result is reported: the devices that have cut the power for a reboot restore it.

        Those of levels that have failed do so, too, or the node would be left with only some of its power supplies.
        """
        if not request.cut:
            return self._end(now, request)
        request.steps, request.step, request.is_told = tuple(step for step, _ in request.cut.values()), 0, True
        return self._approach(now, request)

    def _end(self, now: Millis, request: Request) -> list[StonithOutput]:
        """The request is over; the one that waited for it begins."""
        del self._requests[request.key]
        following = self._following.pop(request.key, None)
        if following is None:
            return []
        self._requests[request.key] = following
        return self._enter(now, following)

    # Reports.

    def _device_failed(self, request: Request, reason: str, *, is_unswitched: bool = False) -> Note:
        request.failure, request.unexplained = f"{request.device.id}: {reason}", ""
        if is_unswitched:
            request.unswitched[request.device.id] = request.failure
        return request.note("fence.device-failed", {"reason": request.failure})

    def _failed(self, now: Millis, request: Request, reason: str) -> FencingDone:
        device = request.device.id if request.steps else ""
        return self._tell(now, request, request.result(ok=False, device=device, reason=reason))

    def _tell(self, now: Millis, request: Request, done: FencingDone) -> FencingDone:
        self.history.add(now, done, request.began_ms)
        return done


def _no_objection(_: NodeId) -> str:
    return ""


def _about(requests: Mapping[Key, object], target: NodeId) -> list[Key]:
    return [key for key in requests if key[0] == target]
