"""All directives of ha.cf, with reasons for those that hashelld handles differently or not at all."""

from __future__ import annotations

from types import MappingProxyType
from typing import Final


DAEMONS: Final = "this belongs to the daemons of heartbeat 2; hashelld is a single process"
_LOGS: Final = "hashelld logs to standard error, which systemd writes to the journal"
_SCHEDULING: Final = "hashelld uses real-time priority and locks its memory if the system allows it"
_WIRE: Final = "this belongs to heartbeat's own protocol"

HONOURED: Final = frozenset(
    {"node", "keepalive", "warntime", "deadtime", "initdead", "udpport", "auto_failback", "cluster"}
)
"""Imported into hashelld.toml or the configuration without a notice."""

EXPLAINED: Final = frozenset(
    {"ucast", "ucast6", "ping", "ping_group", "nice_failback", "stonith", "stonith_host", "pacemaker", "crm"}
    | {"autojoin", "deadping", "logfile", "respawn", "failfast", "watchdog", "bcast", "udp", "mcast", "mcast6"}
)
"""Imported by code that creates its own notices."""

WITHOUT_EFFECT: Final = MappingProxyType(
    {
        **dict.fromkeys(("debugfile", "logfacility", "use_logd", "conn_logd_time", "syslogmsgfmt", "debug"), _LOGS),
        **dict.fromkeys(("realtime", "rtprio", "memreserve"), _SCHEDULING),
        **dict.fromkeys(("msgfmt", "hopfudge", "max_rexmit_delay", "hbgenmethod", "uuidfrom", "normalpoll"), _WIRE),
        **dict.fromkeys(("compression", "compression_threshold", "traditional_compression", "baud"), _WIRE),
        **dict.fromkeys(("crm_daemon_dir", "crmd_spawns_pengine", "record_pengine_inputs"), DAEMONS),
        **dict.fromkeys(("coredumps", "coreroot"), "the system's settings for core dumps apply"),
        "apiauth": "access depends on the system user who connects to the daemon's socket",
        "log_badpack": "datagrams that fail authentication are always counted and reported",
        "use_apphbd": "there is no application heartbeat daemon; resources are monitored instead",
        "record_config_changes": "the history always records every change",
        "enable_config_writes": "the configuration is always written to disk",
    }
)
"""Directives that have no effect in hashelld, with the reason."""

NO_COUNTERPART: Final = MappingProxyType(
    {
        "serial": (
            "serial links are not supported, so this cable no longer keeps the nodes in contact if the network fails."
            " Unless they have a second network, add one, and name both addresses of each node: NAME=ADDRESS,ADDRESS"
        ),
        **dict.fromkeys(("tipc", "rds", "hbaping"), "hashelld does not support this medium; the line is ignored"),
        "quorum_server": "quorum servers are not supported; add an arbiter instead (hashell-quorum(7))",
        "env": "not imported; add variables for agents to environment in the section [agents] of hashelld.toml",
    }
)
"""Directives that are not imported, with the notice that says what to do."""

OWN_DAEMONS: Final = frozenset({"ccm", "cib", "crmd", "lrmd", "stonithd", "attrd", "pengine", "mgmtd", "cibmon"})
"""Programs of `respawn` lines whose work hashelld does itself."""

LOST_PROGRAMS: Final = MappingProxyType(
    {
        "dopd": "DRBD no longer outdates its peer; use fencing, or ocf:linbit:drbd with crm-fence-peer.sh",
        "pingd": "nothing sets its node attribute; add a clone of ocf:pacemaker:ping",
    }
)
"""Programs of `respawn` lines that protected something, with what to do instead."""

BOOLEANS: Final = frozenset(
    {"use_logd", "syslogmsgfmt", "nice_failback", "traditional_compression", "realtime", "coredumps", "log_badpack"}
    | {"use_apphbd", "crmd_spawns_pengine", "record_config_changes", "record_pengine_inputs", "enable_config_writes"}
    | {"normalpoll"}
)
"""Directives whose value must be a boolean."""

TIMES: Final = ("keepalive", "warntime", "deadtime", "initdead", "deadping", "conn_logd_time")
"""Directives whose value must be a time."""

MEDIA: Final = frozenset({"bcast", "udp", "mcast", "mcast6", "ucast", "ucast6", "serial", "tipc", "rds", "hbaping"})
"""At least one of these must be given."""

KNOWN: Final = HONOURED | EXPLAINED | frozenset(WITHOUT_EFFECT) | frozenset(NO_COUNTERPART)
