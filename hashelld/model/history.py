"""The history of operations: results of actions on nodes, and failure counts."""

import re
from enum import Enum
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.pattern import pattern
from hashelld.model.resource import Agent


_FAIL_COUNT: Final = pattern(r"fail-count-(.+)#([A-Za-z_-]+)_(\d{1,12})\Z", re.DOTALL)


class Role(Enum):
    """The state that a resource instance has or should have."""

    STOPPED = "Stopped"
    STARTED = "Started"
    UNPROMOTED = "Unpromoted"
    PROMOTED = "Promoted"


ACTIVITIES: Final = {
    "start": "Starting",
    "stop": "Stopping",
    "promote": "Promoting",
    "demote": "Demoting",
    "migrate_to": "Migrating",
    "migrate_from": "Migrating",
}
"""What is shown in place of the role while an operation changes it."""
STARTS: Final = frozenset({"start", "migrate_from"})
"""The operations that bring a resource to a node."""
ARRIVALS: Final = ("start", "migrate_from", "promote")
"""The operations that bring a resource, or its promoted role, to a node."""


class OpStatus(Enum):
    """How the execution itself ended. The agent's own answer is the return code."""

    PENDING = "pending"
    COMPLETE = "complete"
    TIMED_OUT = "timed-out"
    ERROR = "error"  # The agent could not be executed at all.
    CANCELLED = "cancelled"
    NOT_SUPPORTED = "not-supported"
    HARD = "hard"  # Like ERROR, and trying again on this node is useless.
    FATAL = "fatal"  # Like ERROR, and trying again on any node is useless.
    NOT_INSTALLED = "not-installed"
    NOT_CONNECTED = "not-connected"
    INVALID = "invalid"


# Return codes of OCF 1.1 resource agents; other classes are mapped to them.
OCF_OK = 0
OCF_ERR_GENERIC = 1
OCF_ERR_ARGS = 2
OCF_ERR_UNIMPLEMENTED = 3
OCF_ERR_PERM = 4
OCF_ERR_INSTALLED = 5
OCF_ERR_CONFIGURED = 6
OCF_NOT_RUNNING = 7
OCF_RUNNING_PROMOTED = 8
OCF_FAILED_PROMOTED = 9
CANNOT_RUN = frozenset({OCF_ERR_ARGS, OCF_ERR_INSTALLED})
"""From a probe, these mean that the resource is stopped, and cannot run on this node."""
REFUSALS: Final = CANNOT_RUN | {OCF_ERR_CONFIGURED}
PROVEN_MS: Final[Millis] = 30_000
"""A resource that has worked for so long since its start is in no loop. That depends on services, not on timers."""
LAST_WORDS: Final = "; its last words: "
"""In the reason of an operation that timed out, this stands before its last output. Other nodes match the text."""


class ActionResult(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, gc=False):
    """The newest result of one operation of one resource on the reporting node.

    `call` puts the results of one node and incarnation in order. Times are wall-clock milliseconds, for people and for
    failure-timeout. `digest` is the digest of the parameters used; if it differs later, the resource is restarted.
    """

    resource: ResourceId
    operation: str
    interval_ms: int = 0
    call: int = 0
    status: OpStatus = OpStatus.COMPLETE
    rc: int = 0
    expected_rc: int = 0
    reason: str = ""
    """The reason that the agent gave, or the end of its output."""
    started_ms: int = 0
    ended_ms: int = 0
    duration_ms: int = 0
    digest: str = ""
    restart_digest: str = ""
    """Digest of the parameters whose change requires a restart. If it is set, other changes only cause a reload."""
    restart_params: str = ""
    """Parameter names separated by spaces: those in `restart_digest` (Pacemaker's) or those not in it (ours)."""
    secure_digest: str = ""
    secure_params: str = ""
    migrate_source: NodeId | None = None
    migrate_target: NodeId | None = None
    good_ms: int = 0
    """If a recurring monitor failed: when it succeeded last (wall-clock milliseconds)."""
    is_final: bool = False
    """A stop: the resource stays stopped after it (multiple-active=stop_only).

    A past failure of a monitor: the monitors were cancelled, and this is what they saw last.
    """
    version: str = ""
    """The crm_feature_set of the transition to which the operation belonged."""
    transition: str = ""
    """From Pacemaker: the number of the transition, a colon, and the controller that ordered it."""
    is_failure_record: bool = False
    """From Pacemaker: does the entry keep the last failure? It stays when newer results replace the others."""
    is_late: bool = False
    """A success of a recurring monitor: a newer run takes unusually long, so the resource may hang."""
    timeout_ms: int = 0
    """An operation under way: the time that its node gives it, which may be more than was ordered. 0: not known."""
    cause: str = ""
    """A mark: one of the causes in `hashelld.model.agents.unasked`, if it is known."""
    is_proven: bool = False
    """A repeated stop that has succeeded: the node had seen a process of the resource, and sees none at all now."""

    @property
    def is_probe(self) -> bool:
        """Is it the result of a single monitor, and not of a recurring one?"""
        return self.operation == "monitor" and not self.interval_ms

    @property
    def is_failed(self) -> bool:
        """Did the operation end with an unexpected result?"""
        return (
            self.status is not OpStatus.PENDING
            and self.status is not OpStatus.CANCELLED
            and (self.status is not OpStatus.COMPLETE or self.rc != self.expected_rc)
        )

    @property
    def is_failed_stop(self) -> bool:
        """Is it a stop that has failed, so that the resource may still run?"""
        return self.operation == "stop" and self.is_failed

    @property
    def is_under_way(self) -> bool:
        """Is it a single operation that has not ended?"""
        return self.status is OpStatus.PENDING and not self.interval_ms

    @property
    def shows_running(self) -> bool:
        """Is it a start that has succeeded, or a probe or monitor that has found the resource working?"""
        is_done = self.status is OpStatus.COMPLETE and self.rc in (OCF_OK, OCF_RUNNING_PROMOTED)
        return is_done and self.operation in (*STARTS, "monitor")

    @property
    def finds_stopped(self) -> bool:
        """Is this a probe or monitor that shows that the resource is not running?

        A refusal shows this only for a probe, and hashelld reports none for what has run (`core.lrm.meanings`).
        """
        if self.operation != "monitor":
            return False
        if not self.interval_ms and (self.rc in CANNOT_RUN or self.status is OpStatus.NOT_INSTALLED):
            return True
        return self.status is OpStatus.COMPLETE and self.rc == OCF_NOT_RUNNING


class FailureCount(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """How often an operation of a resource failed on the reporting node; `count` may be INFINITY."""

    resource: ResourceId
    operation: str
    interval_ms: int = 0
    count: int = 1
    last_ms: int = 0
    """Wall-clock milliseconds of the last failure."""
    in_a_row: int = 0
    """How often in a row the resource has failed soon after its start, last in this operation; 0 if not repeatedly."""
    pause_ms: int = 0
    """The length of the pause before its next start on this node; 0 when that is over."""


def fail_count_name(resource: str, operation: str, interval_ms: int) -> str:
    """The name of the transient attribute in which Pacemaker keeps this count."""
    return f"fail-count-{resource}#{operation}_{interval_ms}"


def read_fail_count_name(name: str) -> tuple[ResourceId, str, int] | None:
    """Read resource, operation and interval from the name of a fail-count attribute; None for any other attribute."""
    found = _FAIL_COUNT.match(name)
    return None if found is None else (ResourceId(found[1]), found[2], int(found[3]))


class StopTerms(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, gc=False):
    """How an active instance is stopped, according to the configurations since its start. A timeout of 0 is unknown."""

    stop_ms: int = 0
    demote_ms: int = 0
    follows_unit: bool = False
    """The stop of a unit has had no timeout, so it may take as long as systemd allows."""
    written: tuple[str, ...] = ()
    """Those of `stop` and `demote` whose timeout the user has written. The others get what the agent recommends."""
    on_fail: str = ""
    """That of the stop, as written."""
    before: tuple[str, ...] = ()
    """The primitives that stop only after it."""
    stays: bool = False
    """Once it is deleted, it is not stopped: its node forgets it."""


class NodeStatus(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What a node reports about itself. The DC keeps it by node and incarnation, and streams it to all nodes."""

    node: NodeId
    serial: int = 0
    """Increases with every change within an incarnation."""
    operations: tuple[ActionResult, ...] = ()
    failures: tuple[FailureCount, ...] = ()
    attributes: dict[str, str] = {}
    """Transient node attributes."""
    agents: dict[ResourceId, Agent] = {}
    """The agent with which each resource in the history was run, including resources without a result."""
    locks: dict[ResourceId, int] = {}
    """Resources reserved for this node by shutdown-lock, and since when (wall-clock milliseconds)."""
    containers: dict[ResourceId, ResourceId] = {}
    """The container in which a resource in the history was run."""
    utilization: dict[str, str] = {}
    """Transient capacities of the node; they override configured ones with the same names."""
    past_failures: tuple[ActionResult, ...] = ()
    """The last failure of each resource, if a newer result has replaced it in `operations` and it is not cleared."""
    started: dict[ResourceId, StopTerms] = {}
    """What the node has started or found, and not stopped. It outlasts a cleanup and a restart of the daemon."""
