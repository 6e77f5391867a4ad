"""All directives of ha.cf, with notices for those that hashelld handles differently or not at all."""

from __future__ import annotations

from types import MappingProxyType
from typing import Final


_UNICAST: Final = "not imported; heartbeats are sent by UDP unicast between the nodes' addresses"
_LOGS: Final = "not imported; hashelld logs to standard error, which systemd writes to the journal"
_SCHEDULING: Final = "not needed; hashelld uses real-time priority and locks its memory if the system allows it"
_WIRE: Final = "not imported; this belongs to heartbeat's own protocol"
_CRM: Final = "not imported; this belongs to the daemons of heartbeat 2; hashelld is a single process"

HONOURED: Final = frozenset(
    {"node", "keepalive", "warntime", "deadtime", "initdead", "udpport", "auto_failback", "cluster"}
)
"""Imported into hashelld.toml or the configuration without a notice."""

EXPLAINED: Final = frozenset(
    {"ucast", "ucast6", "ping", "ping_group", "nice_failback", "stonith", "stonith_host", "pacemaker", "crm"}
    | {"autojoin", "deadping", "logfile"}
)
"""Imported by code that creates its own notices."""

ACCEPTED: Final = MappingProxyType(
    {
        "bcast": _UNICAST,
        "udp": _UNICAST,
        "mcast": _UNICAST,
        "mcast6": _UNICAST,
        "serial": "serial links are not supported; give each node a second address as a redundant link",
        "baud": "serial links are not supported; the line is ignored",
        "tipc": _WIRE,
        "rds": _WIRE,
        "hbaping": "hashelld does not support this medium; the line is ignored",
        "debugfile": _LOGS,
        "logfacility": _LOGS,
        "use_logd": _LOGS,
        "conn_logd_time": _LOGS,
        "syslogmsgfmt": _LOGS,
        "debug": "not imported; set the log level with hashelld's own options",
        "respawn": "hashelld does not start other programs; [quorum.ping] replaces ipfail",
        "failfast": "hashelld does not start other programs; let systemd supervise the program",
        "apiauth": "not imported; access depends on the system user who connects to the daemon's socket",
        "watchdog": "not imported; set up [watchdog] in hashelld.toml, especially if there is no fencing device",
        "compression": "not needed; messages are small and not compressed",
        "compression_threshold": "not needed; messages are small and not compressed",
        "traditional_compression": "not needed; messages are small and not compressed",
        "hbgenmethod": "not needed; hashelld has no generation file",
        "uuidfrom": "not needed; nodes are identified by their names, not by UUIDs",
        "realtime": _SCHEDULING,
        "rtprio": _SCHEDULING,
        "memreserve": _SCHEDULING,
        "coredumps": "not imported; the system's settings for core dumps apply",
        "coreroot": "not imported; the system's settings for core dumps apply",
        "msgfmt": _WIRE,
        "hopfudge": _WIRE,
        "max_rexmit_delay": _WIRE,
        "log_badpack": "not needed; datagrams that fail authentication are always counted and reported",
        "quorum_server": "quorum servers are not supported; add a third node instead, which need not run resources",
        "env": "not imported; add variables for agents to environment in the section [agents] of hashelld.toml",
        "use_apphbd": "there is no application heartbeat daemon; resources are monitored instead",
        "crm_daemon_dir": _CRM,
        "crmd_spawns_pengine": _CRM,
        "record_config_changes": "not needed; the history always records every change",
        "record_pengine_inputs": _CRM,
        "enable_config_writes": "not needed; the configuration is always written to disk",
        "normalpoll": "this has had no effect for a long time; the line is ignored",
    }
)
"""Directives that are accepted but not imported, with the notice that explains why."""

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

KNOWN: Final = HONOURED | EXPLAINED | frozenset(ACCEPTED)
