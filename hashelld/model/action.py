"""Actions: the single steps that the policy engine plans, the DC orders and a node's lrm carries out."""

from enum import Enum
from typing import Final

import msgspec

from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent


LEFT_RUNNING: Final = "left-running"
"""Key in the meta of a SHUTDOWN: the unmanaged resources that stay running on the node."""
INTERVAL_ORIGIN: Final = "interval_origin"
"""Key in the meta of a recurring monitor: its interval-origin, as it is written."""
UNWATCHED: Final = "unwatched"
"""Key in the meta of an operation: its resource has `watch=false`."""
MONITOR_RETRIES: Final = "monitor_retries"
"""Key in the meta of a recurring monitor: the monitor-retries of its resource."""
FINAL_STOP: Final = "final-stop"
"""Key in the meta of a stop after which the resource stays stopped (multiple-active=stop_only)."""
NOT_FENCED: Final = " is not fenced, because "
"""In a plan's notice about a failed stop, between the node and the reasons. Shells recognise it, so keep the words."""


class ActionKind(Enum):
    """Kinds of actions. The kind decides who carries an action out: a node's lrm, the fencing machine, or nobody."""

    RESOURCE = "resource"  # start, stop, promote, demote, monitor (also recurring), notify, reload: lrm.
    CANCEL = "cancel"  # Ends a recurring monitor: lrm.
    FENCE = "fence"  # stonith, `operation` is off or reboot; `on` gives a node access again (unfencing).
    # With FENCING_DEVICE in its meta, `off` only cuts the node off from what that device protects.
    SHUTDOWN = "shutdown"  # The DC answers the node's Leave.
    CLEAR_FAILURES = "clear-failures"  # Forget expired failures of the resource on the node: lrm.
    FORGET = "forget"  # Delete a removed resource's history on the node: lrm.
    PSEUDO = "pseudo"  # Nothing to execute: stops on a fenced node, group and clone events.


class Move(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An action starts a service that ran on another node, or a member of it. Only the logs use this."""

    service: str
    source: NodeId
    is_back: bool = False
    """The service returns to the node from which it was taken over."""
    is_first: bool = False
    is_last: bool = False


class Action(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """One step. It may begin once every action in `after` (indexes into the transition) is done."""

    kind: ActionKind
    node: NodeId | None = None
    host: NodeId | None = None
    """The cluster node that carries the action out if `node` is a remote node."""
    resource: ResourceId | None = None
    operation: str = ""
    interval_ms: int = 0
    timeout_ms: int = 20_000
    """Pacemaker's default; a plan gives each operation its own."""
    start_delay_ms: int = 0
    agent: Agent | None = None
    parameters: dict[str, str] = {}
    """Instance attributes, without OCF_RESKEY_."""
    meta: dict[str, str] = {}
    """Meta attributes, without OCF_RESKEY_CRM_meta_."""
    digest: str = ""
    definition: str = ""
    """In a recurring monitor of a resource that was edited since its start: the digest that a start would have now."""
    expected_rc: int = 0
    """The return code that means success: 7 for a probe, 8 for the monitor of a promoted instance."""
    on_fail: str = "restart"
    reason: str = ""
    """Why the action is needed, for people: "node1 in standby", "monitor failed on node2"."""
    after: tuple[int, ...] = ()
    move: Move | None = None
    """The DC sets this when it orders the action; plans do not have it."""
    is_precaution: bool = False
    """Also set by the DC: a probe of what is known to be stopped. A node that lacks the agent may answer "stopped"."""
    follows_fencing: bool = False
    """A probe on a node that was fenced for this resource. If it shows nothing, the reboot is the proof."""
    ends_hold: bool = False
    """A stop or demote for which a recovery waits. If the agent does not answer it, it fails."""

    @property
    def is_probe(self) -> bool:
        """Is it a single monitor, which finds out the state of a resource?"""
        return self.operation == "monitor" and not self.interval_ms and self.kind is ActionKind.RESOURCE

    @property
    def label(self) -> str:
        """The action's name in Pacemaker's form: `vip_start_0@node1`, `stonith-node1-off@node1`."""
        at = f"@{self.node}" if self.node else ""
        if self.kind is ActionKind.FENCE:
            through = f"{self.meta[FENCING_DEVICE]}-" if FENCING_DEVICE in self.meta else ""
            return f"stonith-{through}{self.node}-{self.operation}{at}"
        if self.kind is ActionKind.SHUTDOWN:
            return f"do_shutdown-{self.node}{at}"
        if self.operation == "notify":
            when, what = self.meta.get("notify_type", "pre"), self.meta.get("notify_operation", "start")
            return f"{self.resource}_{when}_notify_{what}_0{at}"
        prefix = "cancel:" if self.kind is ActionKind.CANCEL else ""
        if self.operation == "lrm_delete":
            prefix = "lrm_delete:"
        return f"{prefix}{self.resource}_{self.operation}_{self.interval_ms}{at}"
