"""The tables of hashelld.toml, with their keys and defaults."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.config.limits import DEFAULT_PORT
from hashelld.config.timers import DEFAULT_TIMERS
from hashelld.core.settings import DEVICE
from hashelld.model.secrecy.references import SECRETS_DIR


SYSTEM_STATE: Final = "/var/lib/hashell"


class NodeTable(msgspec.Struct):
    """[node]: this node."""

    name: str = ""
    state: str = SYSTEM_STATE
    socket: str = "/run/hashell/hashelld.sock"
    realtime: bool = True


class ClusterTable(msgspec.Struct):
    """[cluster]: the name, the key, the port and the timings. A timer that is None comes from the set `timers`."""

    name: str = "hashell"
    key: str | list[str] = "/etc/hashell/cluster.key"
    port: int = DEFAULT_PORT
    timers: str = DEFAULT_TIMERS
    keepalive: str | None = None
    warntime: str | None = None
    deadtime: str | None = None
    initdead: str | None = None
    restart_grace: str = ""


class MemberTable(msgspec.Struct):
    """[[nodes]]: one node of the cluster."""

    name: str
    addresses: list[str]
    port: int = 0
    votes: int | None = None
    arbiter: bool = False
    remote: bool = False


class QuorumTable(msgspec.Struct):
    """[quorum]: the quorum modes that a new cluster starts with."""

    two_node: bool = False
    wait_for_all: bool | None = None
    auto_tie_breaker: bool | str | list[str] = False
    last_man_standing: bool = False
    last_man_standing_window: str = "10s"
    takeover_delay: str = ""
    ping: dict[str, object] | None = None


class WatchdogTable(msgspec.Struct):
    """[watchdog]: what stops this node if its daemon hangs. A timeout that is None comes from the set `timers`."""

    mode: str = DEVICE
    device: str = "/dev/watchdog"
    timeout: str | None = None
    stop_budget: str = "20s"


class AgentsTable(msgspec.Struct):
    """[agents]: where the resource agents are, and their environment."""

    environment: dict[str, str] = {}
    ocf_root: str = "/usr/lib/ocf"
    secrets: str = SECRETS_DIR
    stand_in: str = ""


class LogTable(msgspec.Struct):
    """[log]: where the log is written besides standard error."""

    file: str = ""
