"""The lines of a status: its resources, nodes, operations and tickets."""

from typing import Final

import msgspec

from hashelld.model.ids import NodeId


UNKNOWN: Final = "Unknown"
"""The role of a resource that may be running or not."""
NOT_WATCHED: Final = "not watched"
"""What is said of a started resource without a monitor, instead of saying that it runs."""


class Instance(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """One primitive in the status: its role and nodes, and its problems."""

    resource: str
    agent: str
    group: str = ""
    """The outermost group or clone that contains it."""
    container: str = ""
    """The kind of `group`, for people: "group", "clone", "promotable clone", "clone of group apps"."""
    clone: str = ""
    """The clone that contains it, directly or in a group."""
    member_of: str = ""
    """The group of which it is a member, which may be inside a clone."""
    is_promotable: bool = False
    role: str
    """Started, Unpromoted, Promoted, Stopped, or Unknown if it may be running on the nodes in `may_run_on`."""
    nodes: tuple[NodeId, ...] = ()
    """The nodes on which it has this role."""
    may_run_on: tuple[NodeId, ...] = ()
    """Nodes on which it may be running, but this is not known."""
    unknown_since: int | None = None
    """Since when this is unknown, in milliseconds since 1970."""
    is_managed: bool = True
    failures: tuple[str, ...] = ()
    """Such as "monitor failed on node1 (rc 7, not running), 12:31:07"."""
    note: str = ""
    """Why it does not run as expected: "target-role Stopped", "blocked: …"."""
    is_to_stop: bool = False
    """It has target-role=Stopped, or something that contains it has."""
    is_removed: bool = False
    """It is active, but not in the configuration."""
    fail_counts: tuple[tuple[NodeId, int], ...] = ()
    activity: str = ""
    """Starting, Stopping, Promoting, Demoting or Migrating, while an agent does that on the nodes in `busy_on`."""
    busy_on: tuple[NodeId, ...] = ()
    ignored_failures: tuple[str, ...] = ()
    """The failures that last, and are not in `failures` because of on-fail=ignore."""
    is_failure_ignored: bool = False
    """It has had such a failure since its last cleanup."""
    is_blocked: bool = False
    """The cluster does nothing with it until a cleanup, for example after a failed stop. It is then not managed."""
    is_watched: bool = True
    """False: it was started, but it has no recurring monitor for its role, so nobody knows whether it still runs."""
    monitor_command: str = ""
    """The command that adds the monitor; empty if it is watched, not managed, to be stopped, or declines a monitor."""

    @property
    def is_device(self) -> bool:
        """Is it a fencing device?"""
        return self.agent.startswith("stonith:")

    @property
    def is_given_up(self) -> bool:
        """Has a failure blocked it? Of a clone, other instances may be well."""
        return self.is_blocked and bool(self.failures) and not self.clone

    @property
    def has_failed(self) -> bool:
        """Is there anything to clean up?"""
        return bool(self.failures or self.fail_counts or self.is_failure_ignored)


class NodeLine(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """One node in the status. state: online, standby, maintenance, pending, UNCLEAN, offline."""

    node: NodeId
    state: str
    is_dc: bool = False
    resources: int = 0
    unknown_since: int | None = None
    """Since when it is unknown what is running there, in milliseconds since 1970."""
    is_remote: bool = False
    """It is a remote node: it has no vote, and is never DC."""

    @property
    def office(self) -> str:
        """`DC`, `remote` or nothing."""
        return "DC" if self.is_dc else "remote" if self.is_remote else ""


class Leftover(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A constraint that `resource move` or `ban` created; `resource clear` removes it."""

    constraint: str
    resource: str
    node: NodeId
    is_ban: bool = False


class OperationLine(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The latest result of an operation of a resource on a node."""

    resource: str
    node: NodeId
    operation: str
    """A recurring operation has its interval: "monitor 10s"."""
    outcome: str
    answer: str = ""
    """The outcome in words: `not running` instead of `rc 7`."""
    is_failed: bool = False
    when: str = ""
    duration_ms: int = 0


class TicketLine(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A ticket; state: granted, "granted, in standby", revoked."""

    ticket: str
    state: str
    is_granted: bool = False
    is_standby: bool = False
    is_of_booth: bool = False
    """boothd has written it."""
    lapse: str = ""
    """Why the grant has ended although nobody revoked it: expired, rebooted or unconfirmed."""
    granted_ms: int = 0
    """When it was granted last."""
    ends_ms: int = 0
    """When the grant ends unless it is renewed, or when it has expired; 0: never."""
    resources: tuple[str, ...] = ()
    """What constraints tie to it."""
    told: str = ""
    """The state in words, to follow the name."""
    advice: str = ""
    """What to do so that its resources run at this site."""

    @property
    def is_usable(self) -> bool:
        """May its resources run?"""
        return self.is_granted and not self.is_standby
