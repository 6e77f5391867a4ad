"""Incidents: what went wrong in the cluster, and what the cluster did about it. Every node keeps the same record."""

from typing import Final

import msgspec

from hashelld.model.ids import NodeId


FAILURE: Final = "failure"
FENCING: Final = "fencing"
LOST: Final = "lost"
DAEMON: Final = "daemon"
DOUBLE: Final = "double"
OUTAGE: Final = "outage"
WRONG_KEY: Final = "wrong-key"

KINDS: Final[dict[str, str]] = {
    FAILURE: "an operation of a resource failed",
    FENCING: "a node was fenced, or its fencing failed",
    LOST: "a node was not heard any more",
    DAEMON: "hashelld was killed or crashed, and was started again",
    DOUBLE: "a resource was running on several nodes at the same time",
    OUTAGE: "a resource was not running",
    WRONG_KEY: "a host used another cluster key",
}
"""The kinds of incidents, with their descriptions. A newer daemon may report others."""

ACKNOWLEDGEMENT: Final = "acknowledgement"
"""Not an incident, but the record that a user has taken note of one. Shells see it as `Incident.acknowledged_by`."""
OUTPUT: Final = "output"
"""Not an incident, but what an operation wrote when it failed last on a node. Shells see it as `Incident.output`.

`output` has the lines, and `by` the `failure_id` of that run.
"""
CLEANUP: Final = "cleanup"
"""Not an incident, but the record that the failures of an operation on a node were cleaned up.

It has `at_ms` and `times` of the newest one. Shells see it as `Incident.is_cleaned_up`.
"""
DISTRUST: Final = "distrust"
"""Not an incident, but the record that `node` has survived its fencing (takeover.distrust). It is never too old.

`status` has the marks of the devices, and `nodes` those that they were seen to fence since. It is over when the devices
are trusted again.
"""

# What became of an incident: `Incident.outcome`.
RESTARTED: Final = "restarted"
"""The resource was started again on the same node; or the lost node's daemon was."""
MOVED: Final = "moved"
"""The resource was started on another node, `to`."""
RECOVERED: Final = "recovered"
"""The resource, or the connection to the lost node, worked again by itself."""
FENCED: Final = "fenced"
"""The node was fenced. If the resource was started elsewhere after that, `to` is that node."""
ASSUMED_OFF: Final = "assumed-off"
"""Nothing could fence the lost node; after takeover_delay it counted as off."""
STOPPED: Final = "stopped"
"""Somebody stopped the resource, or removed it from the configuration."""
REMOVED: Final = "removed"
"""The lost node was removed from the cluster."""
IGNORED: Final = "ignored"
"""The operation has on-fail=ignore."""
DONE: Final = "done"
"""The fencing has succeeded; or a held node has stopped its former primary."""
FAILED: Final = "failed"


def failure_id(node: NodeId, resource: str, operation: str, ended_ms: int) -> str:
    """It is made of what the node has reported, so that the node and every DC make the same."""
    return f"{FAILURE}.{node}.{resource}.{operation}.{ended_ms}"


def fenced_for(operation: str, resource: str) -> str:
    """The reason of a fencing that a failure has caused. Shells know the failure by it, so the words have to stay."""
    return f"{operation} of {resource} failed there"


def fenced_as_lost(node: str) -> str:
    """The reason of a fencing that follows the loss of the node. These words have to stay, too."""
    return f"{node} is lost"


class Incident(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """One incident. Fields that do not apply to its kind have their defaults. Times are wall-clock milliseconds."""

    id: str
    kind: str
    at_ms: int
    """When it began. For an outage, when the resource last worked."""
    ended_ms: int = 0
    """When it was over; 0 while it lasts."""
    revision: int = 0
    """Increases with every change of the record."""
    resource: str = ""
    """The resource instance."""
    node: NodeId = NodeId("")
    """The node that it happened on or to. A double activity has one only if `is_found`."""
    nodes: tuple[NodeId, ...] = ()
    """A double activity: the nodes that were running the resource."""
    operation: str = ""
    """The operation that failed, or the fencing operation."""
    interval_ms: int = 0
    status: str = ""
    """How the execution of a failed operation ended: a value of `OpStatus`."""
    rc: int = 0
    """The exit code of the agent."""
    expected_rc: int = 0
    reason: str = ""
    """Why: the agent's own words, the cause of an outage, or why a node was fenced."""
    error: str = ""
    """Why the fencing failed."""
    device: str = ""
    by: str = ""
    """The node that called the fencing devices, or the user who confirmed that the node is off."""
    address: str = ""
    """The sender that used a wrong key."""
    outcome: str = ""
    """What the cluster did about it, or what became of it."""
    to: NodeId = NodeId("")
    """The node on which the resource was started after that."""
    times: int = 1
    """How many times in a row it happened like this."""
    is_planned: bool = False
    """An outage that a user or the configuration asked for: by standby, a move, a clean leave, a restart."""
    service: str = ""
    """The group that contains the resource; empty if there is none, or an older daemon recorded it."""
    acknowledged_by: str = ""
    """The user who has taken note of it after it was over."""
    output: tuple[str, ...] = ()
    """The last lines of the agent or unit. Only the newest failure of an operation on a node has them."""
    is_cleaned_up: bool = False
    """A failure that a cleanup, or a change of its primitive, has cleared. One that has only expired is not."""
    is_tracked: bool = False
    """A failure whose cleanup all daemons record. Any other may have been repaired without a trace."""

    @property
    def awaits_repair(self) -> bool:
        """Is it a failure with which, for certain, nobody has dealt?"""
        return self.is_tracked and not (self.is_cleaned_up or self.acknowledged_by)

    @property
    def is_found(self) -> bool:
        """Is it a double activity whose last copy was only found, on `node`? Then it has begun before `at_ms`."""
        return self.kind == DOUBLE and bool(self.node)

    @property
    def is_over(self) -> bool:
        """Is it no longer going on?"""
        return self.ended_ms > 0

    @property
    def subject(self) -> str:
        """What people count it for: the group of its resource, the resource, or its node."""
        return self.service or self.resource or self.node

    @property
    def rank(self) -> tuple[int, int, str, str, int, int]:
        """Of several records of the same incident, every node keeps the one with the highest rank.

        Never add a field: nodes of different releases compare ranks, and 0.5.0 would not know the new field.
        """
        return self.revision, self.ended_ms, self.outcome, self.to, self.times, self.at_ms
