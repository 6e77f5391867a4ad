"""One fencing request, its progress, and its result.

A request and its result name one incarnation of the target. By the time a device answers, the node may have started
again, and a result without the incarnation would let others take over what it runs then (hashelld-safety(7), A
confirmation holds for one incarnation).
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum
from typing import Final, TypeAlias

import msgspec

from hashelld.agents.fence import does_cut_power, does_switch_off, fencing, listing, pauses_ms, reason_of
from hashelld.agents.fence_errors import may_hide_refusal
from hashelld.agents.kinds import Invocation
from hashelld.core import effects
from hashelld.core.effects import Note
from hashelld.core.events import AgentEnded
from hashelld.core.log_lines.events import MESSAGES
from hashelld.core.settings import Settings
from hashelld.model.duration import format_duration
from hashelld.model.ids import Epoch, Incarnation, Millis, NodeId, ResourceId
from hashelld.takeover.devices import Device, Level, Step
from hashelld.takeover.hosts import Check


REPLACED: Final = "a newer request took its place"
Objection: TypeAlias = Callable[[NodeId], str]
"""Why a node must not be fenced now; "": it may be."""
Key = tuple[NodeId, ResourceId | None]
"""A target, and the only device that is meant, if there is one."""
LIST_AGE_MAX_MS: Final = 60_000
"""A device's list of nodes is used again for so long, as in Pacemaker. Then the device is asked."""
VERIFY_TIMEOUT_MS: Final = 5_000
"""If a device does not answer by then, its report is believed: to wait longer would prolong the outage."""
QUERIES_PER_REBOOT: Final = 5
"""A reboot takes about as many requests to a device as so many queries of the state."""


class FencingDone(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a request."""

    target: NodeId
    incarnation: Incarnation
    """The incarnation that the request was for, not the newest one known. A success says nothing about a later one."""
    operation: str
    ok: bool
    device: str = ""
    """The devices that confirmed it, or the last one that failed."""
    reason: str = ""
    path: ResourceId | None = None
    """Only this device was to cut off the target's access (`off`), or to give it back (`on`). Such a success must never
    count as the node being off: it keeps running.
    """
    began_ms: Millis = 0
    """When it was requested. A DC ignores a cut of access that was requested before its election: another DC may have
    given the access back since.
    """
    ends_daemon: bool = True
    """Nothing runs any more on a node that these devices fenced. If it is heard afterwards, they were wrong."""
    is_survived: bool = False
    """The devices had reported success, but the target was alive. `History` holds this against them."""
    is_trial: bool = False
    """The devices are distrusted, and were called while the target was heard."""
    delegate: NodeId | None = None
    """The member whose call has succeeded, if it was not this node's own."""


class Stage(Enum):
    """What a device's agent is run for."""

    ASKING = "asking"
    """Can the device fence the target at all? This does nothing to the target."""
    ACTING = "acting"
    VERIFYING = "verifying"
    """Is the target off, as the device reported? This does nothing to the target."""
    EXPLAINING = "explaining"
    """Everything has failed: does the last device answer? This changes only the reason."""


@dataclass(slots=True, eq=False)
class Request:
    """The request to fence one node, and its progress."""

    target: NodeId
    incarnation: Incarnation
    operation: str
    levels: tuple[Level, ...]
    extra_ms: Millis
    """An additional delay before the first device that knows the target; 0 once it has begun."""
    began_ms: Millis
    path: ResourceId | None = None
    """Only this device is to cut off the target's access; the target keeps running."""
    level: int = 0
    steps: tuple[Step, ...] = ()
    step: int = 0
    stage: Stage = Stage.ACTING
    asked: int = 0
    """Which of the device's questions is being asked."""
    tries: int = 0
    tried_ms: Millis = 0
    """When the first of these tries began."""
    started_ms: Millis = 0
    """When its latest agent was started."""
    watchdog_epoch: Epoch | None = None
    """In this epoch, the target's watchdog may follow the devices. None: it may not."""
    is_overtaken: bool = False
    """The watchdog has fenced the target, so a failure is not reported, and no new request may join this one."""
    due: Millis | None = None
    """The end of the device's delay."""
    run: int | None = None
    is_called: bool = False
    """A device was told to act, so the target may go down at any moment. From then on, `Fencer.cancel` does not drop
    the request, and the DC gives the target no access back until there is a result.
    """
    is_withdrawn: bool = False
    """It was cancelled after a device had been called. No further device or attempt acts against the target, unless the
    same fencing is requested again.
    """
    is_void: bool = False
    """A later incarnation is heard. An agent that is acting against the target would hit that one, and is killed."""
    is_killed: bool = False
    is_told: bool = False
    """The result was reported, and the remaining calls restore the power. No new request may join this one: it would
    never get a result.
    """
    failure: str = ""
    unexplained: str = ""
    """The last failure, if the device may have refused to switch, and was not asked for the state since."""
    unswitched: dict[ResourceId, str] = field(default_factory=dict)
    """The failures of the devices that answer the present caller, but do not switch."""
    unread: str = ""
    """Why the pill of the call under way may not be read. It stays set, because a new sbd erases a pill that waits."""
    is_trial: bool = False
    """`FencingDone.is_trial` of the current level."""
    is_resent: bool = False
    """The call under way sends a reset, because `off` has not waited for its pill to be read."""
    is_repeat: bool = False
    """The last request for this target has failed, so the steps of this one are logged only for debugging."""
    delegate: NodeId | None = None
    """The member whose turn it is to run the agents; None: this node."""
    failures: dict[NodeId | None, str] = field(default_factory=dict)
    """The callers that have tried all levels, each with its last failure."""
    cut: dict[ResourceId, tuple[Step, NodeId | None]] = field(default_factory=dict)
    """The devices that have cut the power for a reboot, each with the call that restores it, and its caller."""

    @property
    def current(self) -> Step:
        """The call whose turn it is."""
        return self.steps[self.step]

    @property
    def device(self) -> Device:
        """The device whose turn it is."""
        return self.current.device

    @property
    def check(self) -> Check:
        """What the device is asked."""
        return self.device.checks[self.asked]

    @property
    def is_checking(self) -> bool:
        """Is the next agent asked for the state after a call?"""
        return self.stage in (Stage.VERIFYING, Stage.EXPLAINING)

    @property
    def is_harmless(self) -> bool:
        """Does the next agent only verify, or restore power? Then it runs even if the node must not be fenced now."""
        return self.is_checking or self.current.is_afterwards

    @property
    def is_pill(self) -> bool:
        """Is its next agent, or the one under way, to write a poison pill?"""
        return self.stage is Stage.ACTING and self.current.operation != "on" and self.device.is_pill

    @property
    def may_hang_at_power_on(self) -> bool:
        """Is the state asked for after a timeout? In a reboot, agents wait forever for a broken machine to start."""
        device = self.device
        is_reboot = self.current.operation == "reboot" and not does_switch_off(device.parameters, "reboot")
        return is_reboot and self._tells_power

    @property
    def _tells_power(self) -> bool:
        device = self.device
        return device.tells_status and "pcmk_status_action" not in device.parameters and not device.is_pill

    def may_be_refused(self, failed: AgentEnded) -> bool:
        """Could the state "on" after this failure of a call show that the device does not switch?"""
        is_stuck = failed.rc is None and not failed.error and "Success: " not in failed.stdout
        is_unclear = is_stuck or may_hide_refusal(failed.stdout, failed.stderr)
        return is_unclear and self._tells_power and does_cut_power(self.device.parameters, self.current.operation)

    def has_had_time(self, now: Millis) -> bool:
        """Has the device told the state so quickly that the call before has not failed for its slowness?"""
        needed_ms = QUERIES_PER_REBOOT * (now - self.started_ms) + pauses_ms(self.device.parameters)
        return needed_ms < self.device.timeout_ms(self.current.operation)

    @property
    def key(self) -> Key:
        """The target and the path. Only one request with this key is carried out at a time."""
        return self.target, self.path

    def is_same(self, other: Request) -> bool:
        """Would the result of this request answer the other one, too?

        Not if only one of them is sure to end the target's daemon: a claim must not join a request that may merely cut
        off access.
        """
        return self.is_alike(other) and self.can_end == other.can_end and not (self.is_told or self.is_overtaken)

    def is_alike(self, other: Request) -> bool:
        """Is it about the same incarnation and operation?"""
        return (self.incarnation, self.operation) == (other.incarnation, other.operation)

    @property
    def can_end(self) -> bool:
        """Does each level end the target's daemon?"""
        return all(any(device.ends_daemon for device in level) for level in self.levels)

    @property
    def stays_off(self) -> str:
        """Why the target does not start again after a reboot; empty if it does, or if it was never off."""
        level = self.levels[self.level]
        is_restored = any(device.is_fabric or device.can("reboot") or device.can("on") for device in level)
        if self.operation != "reboot" or is_restored:
            return ""
        return f"{self.target} stays off: {level[0].agent.type} cannot switch it on"

    @property
    def doing(self) -> str:
        """The operation of the next agent, or of the one under way."""
        if self.stage is Stage.ACTING:
            return self.current.operation
        is_listing = self.stage is Stage.ASKING and self.check is Check.LIST
        return "list" if is_listing else "status"

    @property
    def is_to_be_killed(self) -> bool:
        """Would its agent hit a later incarnation than the one that it was called for?"""
        is_shot = self.stage is Stage.ACTING and not self.current.is_afterwards
        return self.is_void and is_shot and self.run is not None and not self.is_killed

    @property
    def timeout_ms(self) -> Millis:
        """The timeout of its next agent."""
        timeout_ms = self.device.timeout_ms(self.doing)
        if not self.is_checking:
            return timeout_ms
        if self.is_repeat and self.stage is Stage.VERIFYING and self.may_hang_at_power_on:
            return timeout_ms // 2  # Nothing else has worked, and a slow device needs longer for its answer.
        return min(timeout_ms, VERIFY_TIMEOUT_MS)

    def is_silent(self, now: Millis) -> bool:
        """Have the failed tries taken so long that another one like them would exceed the device's timeout?"""
        return 2 * (now - self.tried_ms) >= self.timeout_ms

    def may_try_again(self, now: Millis) -> bool:
        """A silent device would hold up the next level or member, so it gets only the tries that someone has set."""
        is_patient = self.is_told or f"pcmk_{self.doing}_retries" in self.device.parameters
        return self.tries < self.device.tries(self.doing) and (is_patient or not self.is_silent(now))

    def moves_on(self, now: Millis) -> bool:
        """Is a silent device left at once? Only in the first round: after that, nothing else has worked either."""
        is_first = self.delegate is None and not self.is_repeat
        return is_first and self.tries > 0 and self.is_silent(now)

    @property
    def is_reset(self) -> bool:
        """Is its next agent to send a reset, whatever the operation is?"""
        return self.is_resent and self.stage is Stage.ACTING

    def end_turn(self) -> None:
        """The present caller has tried all levels. A device that does not switch is named even if it was not last."""
        self.failures[self.delegate] = "; ".join(dict.fromkeys((*self.unswitched.values(), self.failure)))

    @property
    def told_failures(self) -> str:
        """Why it has failed on this node, and on each member that had another reason."""
        told: dict[str, str] = {}
        for node, failure in self.failures.items():
            told.setdefault(failure, failure if node is None else f"on {node}: {failure}")
        return "; ".join(told.values())

    def invocation(self, settings: Settings) -> Invocation:
        """How to call its next agent."""
        return invocation_of(self.device, self.doing, self.target, settings, self.timeout_ms, is_reset=self.is_reset)

    def note(self, event: str, fields: dict[str, object]) -> Note:
        """A log event about it."""
        common: dict[str, object] = {"node": self.target, "operation": self.doing, "device": self.device.id}
        if self.delegate is not None:
            common["by"] = self.delegate
        is_quiet = self.is_repeat and not self.is_told
        return Note(event, common | fields, effects.Level.DEBUG if is_quiet else MESSAGES[event][0])

    def result(self, *, ok: bool, device: str = "", reason: str = "") -> FencingDone:
        """The result of this request, with the current level."""
        return FencingDone(
            target=self.target,
            incarnation=self.incarnation,
            operation=self.operation,
            ok=ok,
            device=device,
            reason=reason,
            path=self.path,
            began_ms=self.began_ms,
            ends_daemon=bool(self.levels) and any(member.ends_daemon for member in self.levels[self.level]),
            is_trial=ok and self.is_trial,
            delegate=self.delegate if ok else None,
        )


def invocation_of(
    device: Device, operation: str, target: NodeId, settings: Settings, timeout_ms: Millis, *, is_reset: bool
) -> Invocation:
    """How this node calls a device's agent."""
    if operation == "list":
        return listing(device.agent, device.parameters, settings.node, settings, timeout_ms)
    parameters = device.parameters | ({f"pcmk_{operation}_action": "reboot"} if is_reset else {})
    return fencing(device.agent, parameters, operation, target, device.plug, settings.node, settings, timeout_ms)


def why_failed(device: Device, operation: str, event: AgentEnded) -> str:
    """Why a device's agent failed, in words."""
    if event.error:
        return event.error
    if event.rc is None:
        return f"timed out after {format_duration(device.timeout_ms(operation))}"
    return reason_of(device.agent, event.stdout, event.stderr) or f"said {event.rc}"
