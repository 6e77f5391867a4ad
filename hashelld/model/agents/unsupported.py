"""The table of what Pacemaker runs and hashelld cannot, with the reason and the advice.

It counts only where hashelld is the cluster. `hashelld.cib.unsupported` finds the rows in a configuration.
"""

from __future__ import annotations

from enum import Enum
from functools import lru_cache
from typing import Final

import msgspec

from hashelld.model.resource import Agent


class Handling(Enum):
    """What hashelld does with an object of a row."""

    REFUSED = "refused"
    """It is never run, and a commit that brings it in needs --force."""
    BLOCKED = "blocked"
    """It is never run, and a commit warns of that."""
    WARNED = "warned"
    """It is used as far as that is possible, and a commit warns of the rest."""


class Unsupported(msgspec.Struct, frozen=True, kw_only=True):
    """A row of the table. One without agents is about the form of an object, such as a bundle."""

    handling: Handling
    reason: str
    advice: str
    agents: tuple[str, ...] = ()
    """`ocf:TYPE` of any provider, a full name, `service:NAME` for a unit or init script, or a whole class."""
    parameter: str = ""
    """If given, the row applies only where this parameter has one of the `values`."""
    values: tuple[str, ...] = ()
    is_for_crm_mon: bool = False
    """The parameter is a part of a command line of crm_mon, and the `values` are options in it."""
    unless_option: str = ""
    """The row does not apply if the parameter `options` has this in its list."""

    @property
    def is_never_run(self) -> bool:
        """Is a resource of this row never started, probed or fenced for?"""
        return self.handling is not Handling.WARNED

    @property
    def text(self) -> str:
        """The reason with the advice."""
        return f"{self.reason}; {self.advice}"


_KEEP: Final = "keep Pacemaker for it, and use hashell as its shell"
_JOIN: Final = "run hashelld on that machine as a remote node (cluster add --remote)"
_SERVICES: Final = frozenset({"systemd", "lsb", "service"})

CONNECTION: Final = Unsupported(
    handling=Handling.REFUSED,
    agents=("ocf:pacemaker:remote",),
    reason="hashelld cannot run a connection to a remote node",
    advice=_JOIN,
)
BUNDLE: Final = Unsupported(
    handling=Handling.BLOCKED,
    reason="hashelld cannot run a bundle or the resource inside it",
    advice="use ocf:heartbeat:podman or ocf:heartbeat:docker for the container",
)
GUEST: Final = Unsupported(
    handling=Handling.WARNED,
    reason="hashelld runs this guest, but nothing inside it",
    advice=f"remove remote-node, or {_JOIN}",
)
TABLE: Final = (
    CONNECTION,
    BUNDLE,
    GUEST,
    Unsupported(
        handling=Handling.REFUSED,
        agents=("nagios", "upstart"),
        reason="hashelld cannot run agents of the classes nagios and upstart",
        advice="use an agent of the class ocf or systemd",
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:controld", "service:dlm"),
        reason="hashelld cannot run the lock manager DLM, which needs corosync",
        advice=_KEEP,
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:o2cb",),
        reason="hashelld cannot run OCFS2's stack for Pacemaker, which needs DLM and corosync",
        advice=_KEEP,
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:clvm", "ocf:clvmd", "ocf:cmirrord", "ocf:lvmlockd", "service:clvmd", "service:cmirrord"),
        reason="hashelld cannot run the locking of shared LVM, which needs DLM and corosync",
        advice=f"use LVM-activate with vg_access_mode=system_id, or {_KEEP}",
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:LVM-activate",),
        parameter="vg_access_mode",
        values=("lvmlockd", "clvmd"),
        reason="hashelld cannot run a shared volume group, which needs DLM and corosync",
        advice=f"convert it for vg_access_mode=system_id, or {_KEEP}",
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:Filesystem",),
        parameter="fstype",
        values=("gfs2", "gfs"),
        unless_option="lockproto=lock_nolock",
        reason="hashelld cannot run GFS2, which needs DLM and corosync",
        advice=f"use a file system that one node mounts at a time, or {_KEEP}",
    ),
    # OCFS2 also has a stack of its own, and only the disk says which one it uses.
    Unsupported(
        handling=Handling.WARNED,
        agents=("ocf:Filesystem",),
        parameter="fstype",
        values=("ocfs2",),
        reason="OCFS2 mounts only if it uses its own stack o2cb, because Pacemaker's stack needs DLM and corosync",
        advice=f"if it uses that one, {_KEEP}",
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:ClusterMon",),
        parameter="extra_options",
        values=(
            *("-E", "--external-agent", "-e", "--external-recipient", "-W", "--watch-fencing"),
            *("-T", "--mail-to", "-S", "--snmp-traps"),
        ),
        is_for_crm_mon=True,
        reason="hashelld cannot run ClusterMon with notifications, because its crm_mon sends none",
        advice="use configure alert, and take these options out of extra_options",
    ),
    Unsupported(
        handling=Handling.BLOCKED,
        agents=("ocf:ClusterMon",),
        parameter="extra_options",
        values=("-w", "--web-cgi", "--html-cgi"),
        is_for_crm_mon=True,
        reason="hashelld cannot run ClusterMon with output for CGI, because its crm_mon has none",
        advice="take that option out of extra_options and serve the file, or use hashell web",
    ),
    Unsupported(
        handling=Handling.WARNED,
        agents=("stonith:fence_watchdog",),
        reason="this device fails whenever hashelld calls it, because only Pacemaker's fencer gives it a meaning",
        advice="delete it, and use [watchdog] in hashelld.toml with stonith-watchdog-timeout",
    ),
)


@lru_cache(maxsize=256)
def rows_of(agent: Agent | None) -> tuple[Unsupported, ...]:
    """The rows that name an agent, whatever its parameters are."""
    if agent is None:
        return ()
    if agent.standard in _SERVICES:
        return _BY_NAME.get(f"service:{agent.type.removesuffix('.service')}", ())
    names = (f"{agent.standard}:{agent.type}", str(agent), agent.standard)
    return next((_BY_NAME[name] for name in names if name in _BY_NAME), ())


def never_run(agent: Agent | None) -> Unsupported | None:
    """The row that forbids an agent with any parameters."""
    return next((row for row in rows_of(agent) if row.is_never_run and not row.parameter), None)


_BY_NAME: Final = {name: tuple(one for one in TABLE if name in one.agents) for row in TABLE for name in row.agents}
