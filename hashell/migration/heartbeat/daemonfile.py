"""The nodes and settings of hashelld.toml that follow from ha.cf."""

from __future__ import annotations

from collections.abc import Mapping
from math import ceil
from pathlib import Path
from typing import Final

from hashell.cluster.config_files import DEFAULT_DIR, DEFAULT_PORT, Member, config_text
from hashell.migration.account import Account
from hashell.migration.heartbeat.hacf import HaCf
from hashell.migration.heartbeat.lexer import HA_CF
from hashell.migration.links.paths import Known, floating_in, hints_of
from hashell.migration.links.settle import settle
from hashelld.model.duration import format_duration


_WATCHDOG_S_MIN: Final = 5


def addresses_of(ha: HaCf, known: Known, configuration: str, account: Account) -> dict[str, tuple[str, ...]]:
    """The links of each node. One without an address gets its name."""
    floating = floating_in(configuration)
    for path in ha.paths:
        path.hints = hints_of([one for one, interface in floating if interface in path.interfaces.values()])
    found = settle(ha.nodes, ha.paths, known, {one.ip for one, _interface in floating}, account).addresses
    for node in (node for node in ha.nodes if not found[node]):
        account.missing(
            HA_CF,
            f"the address of node '{node}' is unknown: add {node}=ADDRESS to the command"
            " (ha.cf does not contain the nodes' addresses)",
        )
    for address in dict.fromkeys(address for links in found.values() for address in links):
        if len(sharing := [node for node in ha.nodes if address in found[node]]) > 1:
            text = f"{', '.join(sharing)} have the same address {address}"
            account.error(HA_CF, f"{text}: give each its own, as NAME=ADDRESS")
    return {node: found[node] or (node,) for node in ha.nodes}


def daemon_file_of(ha: HaCf, host: str, addresses: Mapping[str, tuple[str, ...]], account: Account) -> str:
    """The content of hashelld.toml for `host`. On other nodes, only the name in [node] differs."""
    _tell_quorum(ha, account)
    return config_text(
        cluster=ha.cluster,
        members=tuple(Member(node, links) for node, links in addresses.items()),
        port=ha.port or DEFAULT_PORT,
        folder=Path(DEFAULT_DIR),
        own=host,
        settings={
            "cluster": ha.timers.settings,
            "quorum": {"ping": _pings(ha, addresses, account)},
            "watchdog": _watchdog(ha),
            "log": {"file": ha.log_file or None},
        },
        imported_from="heartbeat's ha.cf",
    )


def _tell_quorum(ha: HaCf, account: Account) -> None:
    """Without crm, heartbeat had none."""
    if len(ha.nodes) == 2:
        account.notice(
            HA_CF, "two_node is set: as before, either node continues alone when the other one is lost", warns=False
        )
    elif len(ha.nodes) > 2 and not ha.is_crm:
        account.notice(HA_CF, f"quorum: resources run only where more than half of the {len(ha.nodes)} nodes are")


def _watchdog(ha: HaCf) -> dict[str, object]:
    if not ha.watchdog:
        return {}
    timeout_s = max(_WATCHDOG_S_MIN, ceil(2 * ha.timers.deadtime_ms / 1000))
    return {"mode": "device", "device": ha.watchdog, "timeout": f"{timeout_s}s"}


def _pings(ha: HaCf, members: Mapping[str, tuple[str, ...]], account: Account) -> dict[str, object]:
    """The table [quorum.ping]. Cluster nodes are left out, as a node would otherwise ping itself."""
    own = {address for links in members.values() for address in links}
    for address in sorted(own.intersection({*ha.pings, *(a for group in ha.ping_groups.values() for a in group)})):
        account.notice(HA_CF, f"{address} is a cluster node, so it is not used as a ping node", warns=False)
    single = [address for address in ha.pings if address not in own]
    groups = {name: [a for a in addresses if a not in own] for name, addresses in ha.ping_groups.items()}
    groups = {name: addresses for name, addresses in groups.items() if addresses}
    if not single and not groups:
        return {}
    timeout = format_duration(ha.deadping_ms) if ha.deadping_ms else None
    return {"addresses": single, "timeout": timeout, "groups": groups}
