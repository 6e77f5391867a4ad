"""Writes corosync.conf: nodes, links and quorum."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from shlex import quote
from typing import Final

from hashell.cluster.sbd.service import FOR_PACEMAKER
from hashell.migration.export.origin import HASHELLD_ALONE, Origin
from hashell.migration.export.words import COROSYNC_VALUE
from hashell.migration.notices import Messages
from hashelld.config.limits import DEFAULT_PORT
from hashelld.config.timers import DEFAULT_TIMERS, TIMER_SETS
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.number import is_number
from hashelld.takeover.devices import default_delay
from hashelld.takeover.hosts import assume
from hashelld.wire.log import HIGHEST, LOWEST


TOKEN_MS_MIN: Final = 1_000
_DEADTIME_MS: Final = parse_duration(TIMER_SETS[DEFAULT_TIMERS].deadtime)
_SBD: Final = "install sbd on the nodes instead (see sbd(8)), and set stonith-watchdog-timeout"
_KNOWN: Final = {
    **HASHELLD_ALONE,
    **dict.fromkeys(("cluster.name", "cluster.port", "cluster.timers", "cluster.deadtime"), ""),
    **dict.fromkeys(("nodes.name", "nodes.addresses", "nodes.votes", "nodes.arbiter", "nodes.remote"), ""),
    **dict.fromkeys(("quorum.two_node", "quorum.wait_for_all", "quorum.auto_tie_breaker"), ""),
    **dict.fromkeys(("quorum.last_man_standing", "quorum.last_man_standing_window"), ""),
    **dict.fromkeys(("cluster.keepalive", "cluster.warntime"), "corosync derives it from token"),
    "cluster.key": "corosync has a key of its own: authkey",
    "cluster.initdead": "corosync waits for other nodes only with wait_for_all",
    "nodes.port": "corosync uses the port of [cluster] on all nodes",
    "quorum.ping": "use a clone of ocf:pacemaker:ping, and a location rule on its attribute pingd",
    "quorum.disk": _SBD,
    "watchdog": _SBD,
    "agents.environment": "set these variables in /etc/default/pacemaker or /etc/sysconfig/pacemaker",
}


def corosync_conf(origin: Origin, ids: Mapping[NodeId, int], messages: Messages) -> str:
    """The text of corosync.conf. `ids` are the nodes' numbers."""
    known = _KNOWN | ({"watchdog": FOR_PACEMAKER} if origin.config.uses_sbd else {})
    origin.file.name_others(known, messages)
    sections = (
        _section("totem", (*_totem(origin, messages), *_ports(origin))),
        _section("nodelist", _nodes(origin, ids, messages)),
        _section("quorum", _quorum(origin, ids, messages)),
        _section("logging", ("to_syslog: yes",)),
    )
    return "\n".join(("# Exported from hashelld.toml.", *(line for lines in sections for line in lines), ""))


def numbers_of(origin: Origin) -> dict[NodeId, int]:
    """The ids of the nodes: those that they have in the configuration, or else their places in the order of names or of
    the file.
    """
    names = [entry.name for entry in origin.nodes]
    given = {found.id: found.number or "" for found in origin.cib.objects if isinstance(found, Node)}
    numbers = [given.get(name, "") for name in names]
    if all(is_number(number) and int(number) > 0 for number in numbers) and len(set(numbers)) == len(names):
        return dict(zip(names, map(int, numbers), strict=True))
    ordered = sorted(names) if set(origin.electorate.tie_order) & {LOWEST, HIGHEST} else names
    return {name: place for place, name in enumerate(ordered, start=1)}


def _section(name: str, lines: Iterable[str]) -> list[str]:
    return [f"{name} {{", *(f"    {line}" for line in lines), "}"]


def _totem(origin: Origin, messages: Messages) -> Iterator[str]:
    COROSYNC_VALUE.takes(origin.file.at("cluster.name"), {"name": origin.config.cluster_name}, messages)
    yield "version: 2"
    yield f"cluster_name: {origin.config.cluster_name}"
    yield "transport: knet"
    yield "crypto_cipher: aes256"
    yield "crypto_hash: sha256"
    deadtime_ms = origin.config.deadtime_ms
    if deadtime_ms == _DEADTIME_MS:
        text = f"a lost node is noticed after 3 s (token), not after {format_duration(deadtime_ms)}"
        messages.notice(origin.file.at("cluster.deadtime"), text)
        return
    if deadtime_ms < TOKEN_MS_MIN:
        text = f"deadtime {format_duration(deadtime_ms)} becomes {TOKEN_MS_MIN} ms: corosync needs more time"
        messages.notice(origin.file.at("cluster.deadtime"), text)
    yield f"token: {max(TOKEN_MS_MIN, deadtime_ms)}"


def _ports(origin: Origin) -> Iterator[str]:
    port = next((entry.port for entry in origin.nodes), DEFAULT_PORT)
    if port != DEFAULT_PORT:
        for link in range(_links(origin)):
            yield from _section("interface", (f"linknumber: {link}", f"mcastport: {port}"))


def _links(origin: Origin) -> int:
    """How many links all nodes have: corosync wants the same number everywhere."""
    return min(len(entry.addresses) for entry in origin.nodes)


def _nodes(origin: Origin, ids: Mapping[NodeId, int], messages: Messages) -> Iterator[str]:
    links = _links(origin)
    for entry in origin.nodes:
        votes = origin.electorate.votes.get(entry.name, entry.votes)
        lines = [f"name: {entry.name}", f"nodeid: {ids[entry.name]}"]
        lines += [f"ring{link}_addr: {address}" for link, address in enumerate(entry.addresses[:links])]
        lines += [f"quorum_votes: {votes}"] if votes != 1 else []
        yield from _section("node", lines)
        for address in entry.addresses[links:]:
            text = f"{entry.name}: {address} is left out: in corosync, all nodes have the same number of links"
            messages.notice(origin.file.at("nodes.addresses"), text)


def _quorum(origin: Origin, ids: Mapping[NodeId, int], messages: Messages) -> Iterator[str]:
    modes = origin.electorate
    yield "provider: corosync_votequorum"
    if modes.two_node:
        yield "two_node: 1"
        if len(modes.votes) == 2 and (
            delay := default_delay(origin.cib, modes.votes, origin.config.deadtime_ms, assume)
        ):
            text = (
                "Pacemaker has no default fencing delay, so the nodes may switch each other off: set"
                f" pcmk_delay_base={delay.winner}:{-(-delay.ms // 1000)}s in the device that fences {delay.winner}"
            )
            messages.notice(origin.file.at("quorum.two_node"), text)
    if modes.wait_for_all:
        yield "wait_for_all: 1"
    if modes.last_man_standing_ms is not None:
        yield "last_man_standing: 1"
        yield f"last_man_standing_window: {modes.last_man_standing_ms}"
    if modes.tie_order:
        yield "auto_tie_breaker: 1"
        yield f"auto_tie_breaker_node: {_tie_breaker(origin, ids)}"
    arbiter = origin.arbiter
    if arbiter is not None:
        nodes = " ".join(entry.name for entry in origin.nodes)
        text = (
            f"{arbiter.name}: install corosync-qnetd there and corosync-qdevice on the nodes, then run on one of them:"
            f" corosync-qdevice-net-certutil -Q -n {quote(origin.config.cluster_name)} {arbiter.name} {nodes}"
        )
        messages.notice(origin.file.at("nodes.arbiter"), text)
        net = _section("net", (f"host: {arbiter.addresses[0]}", "algorithm: ffsplit"))
        yield from _section("device", ("model: net", "votes: 1", *net))


def _tie_breaker(origin: Origin, ids: Mapping[NodeId, int]) -> str:
    """`lowest` and `highest` mean names in hashelld, and node ids in corosync."""
    voters = sorted(name for name, votes in origin.electorate.votes.items() if votes and name in ids)
    by_id = sorted(voters, key=lambda name: ids[name])
    order = origin.electorate.tie_order
    if order in ((LOWEST,), (HIGHEST,)) and voters == by_id:
        return order[0]
    ends = {LOWEST: voters[:1], HIGHEST: voters[-1:]}
    names = dict.fromkeys(name for word in order for name in ends.get(word, [NodeId(word)]) if name in ids)
    return " ".join(str(ids[name]) for name in names)
