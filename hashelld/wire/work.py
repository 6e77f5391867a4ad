"""What the cluster is doing or waiting for, as the status reports it. Times are by the answering node's wall clock."""

from typing import Final

import msgspec

from hashelld.model.ids import NodeId, without_number


# What a takeover waits for: `Takeover.waits_for`.
TAKEOVER_DELAY: Final = "takeover-delay"
FENCING_DELAY: Final = "fencing-delay"
FENCING: Final = "fencing"
WATCHDOG: Final = "watchdog"
RESTART_GRACE: Final = "restart-grace"
QUORUM_DISK: Final = "quorum-disk"
ELECTION: Final = "election"
CONFIRMATION: Final = "confirmation"
PLAN: Final = "plan"

_WAITS: Final = {
    TAKEOVER_DELAY: "takeover_delay",
    FENCING_DELAY: "the delay before its fencing",
    FENCING: "its fencing",
    WATCHDOG: "its watchdog to reset it",
    RESTART_GRACE: "its daemon to restart",
    QUORUM_DISK: "the vote of the quorum disk",
    ELECTION: "the election of a DC",
    CONFIRMATION: "a user to confirm that it is off",
    PLAN: "the DC to make a plan",
}


class Takeover(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A lost node whose resources are not started elsewhere yet."""

    node: NodeId
    waits_for: str
    """One of the constants above. A newer daemon may report others."""
    due_ms: int = 0
    """When this wait ends; 0 if no time ends it, or the time is not known. Another wait may follow."""

    @property
    def awaited(self) -> str:
        """What is waited for, in words that follow `waits for`."""
        return _WAITS.get(self.waits_for, self.waits_for)


class UnderWay(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An operation of a resource that was ordered and has not ended."""

    resource: str
    """The resource instance."""
    operation: str
    node: NodeId
    interval_ms: int = 0
    """0 for a probe, and for all that is not a recurring monitor."""
    began_ms: int = 0
    """0: not known."""
    timeout_ms: int = 0
    """0: not known."""


class Replanning(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Plans are replaced again and again before they are carried out."""

    times: int
    """How many plans in a row were replaced."""
    since_ms: int
    """When the first of them was replaced."""
    reasons: tuple[str, ...] = ()
    """What changed, in words, the most frequent first: `the attribute pingd changed on node2`."""


class Unplanned(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The DC has no plan for the cluster as it is, so it orders nothing."""

    since_ms: int
    failure: str = ""
    """Why planning has failed; empty while the DC is still at it."""

    @property
    def text(self) -> str:
        """What is wrong, and what follows from it."""
        what = f"{PLANNING_FAILED}: {self.failure}" if self.failure else "the DC is still planning"
        return f"{what}; resources stay as they are: nothing is started, stopped, recovered or fenced"


class Block(msgspec.Struct, frozen=True, omit_defaults=True):
    """A resource for which the DC cannot do what is needed, or a node that cannot leave."""

    name: str
    """The resource instance, or the node."""
    reason: str
    is_unfenced: bool = False
    """The reason says why a node is not fenced for it."""

    @property
    def text(self) -> str:
        """Its line in `StatusIs.blocked`."""
        return f"{self.name}: {self.reason}"


# What a notice says: `Notice.kind`.
FENCING_FAILED: Final = "fencing-failed"
NO_PROMISE: Final = "no-promise"
"""Nothing starts while the node is lost, because its watchdog does not count."""
SILENT_PINGS: Final = "silent-pings"
NO_CLAIM: Final = "no-claim"
"""The answering node does not take over from the other one of its pair, because ping nodes do not answer."""


class Notice(msgspec.Struct, frozen=True, omit_defaults=True):
    """A line of `StatusIs.notices` that a shell may tell in its own words instead."""

    kind: str
    """One of the constants above. A newer daemon may report others."""
    text: str
    node: NodeId | None = None
    """The node of which it speaks, if it is about a fencing or a promise."""


FAIL_COUNTS_CHANGED: Final = "fail counts changed on"
EARLIER_ACTION_FAILED: Final = "an action of an earlier plan failed"
"""Two of `Replanning.reasons`; a node follows the first. Shells match the texts."""
UNPLANNED: Final = "cluster: "
"""`Unplanned.text` also stands in `blocked` after this, because the shell of 0.5.0 shows it from there."""
PLANNING_FAILED: Final = "planning has failed"
MEND_PLANNING: Final = "undo the last change with configure rollback -2, or commit a correction"
LEFT_OUT: Final = "is up again, but has not joined, so the cluster goes on without it"
"""In a notice, after the name of the node. Shells search for it, because 0.5.0 has no `StatusIs.left_out`."""


def read_fencing(line: str) -> tuple[NodeId, str]:
    """The target and operation in a line of `StatusIs.fencing`, which daemons write as `node3 off: fence-ipmi`."""
    target, operation, *_ = (*line.partition(":")[0].split(), "reboot")
    return NodeId(target), operation


def read_blocked(line: str) -> tuple[str, str]:
    """The resource or node in a line of `StatusIs.blocked`, without an instance's number, and the reason."""
    name, _, reason = line.partition(": ")
    return without_number(name), reason


def awaiting_reset(takeovers: tuple[Takeover, ...]) -> set[NodeId]:
    """The lost nodes whose watchdogs are waited for. They will be taken over even if their devices keep failing."""
    return {one.node for one in takeovers if one.waits_for == WATCHDOG}
