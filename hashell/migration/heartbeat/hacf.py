"""Reads ha.cf, with the same checks and error messages as heartbeat at its start."""

from __future__ import annotations

from collections.abc import Collection
from pathlib import PurePath
from typing import Final

import msgspec

from hashell.cluster.config_files import DEFAULT_PORT
from hashell.migration.account import Account, Entry
from hashell.migration.heartbeat.directives import (
    BOOLEANS,
    DAEMONS,
    KNOWN,
    LOST_PROGRAMS,
    MEDIA,
    NO_COUNTERPART,
    OWN_DAEMONS,
    TIMES,
    WITHOUT_EFFECT,
)
from hashell.migration.heartbeat.lexer import HA_CF, Statement, parse_boolean, parse_time, statements_of
from hashell.migration.heartbeat.timers import timers_of
from hashell.migration.links.paths import OldPath, Written
from hashell.migration.timers import Timers
from hashelld.cib.diagnostic import suggest
from hashelld.model.addresses.hosts import is_address, without_domain
from hashelld.model.ids import is_node_name
from hashelld.model.number import is_number
from hashelld.model.wording import listed


HEARTBEAT_NODES: Final = 100
PORT_HIGHEST: Final = 65_535
CLUSTER_DEFAULT: Final = "linux-ha"
_CRM_MODES: Final = frozenset({"on", "respawn", "manual", "minimal", "ccm-only", "valgrind"})
_AUTOJOIN: Final = ("none", "other", "any")


class FenceLine(msgspec.Struct, frozen=True):
    """A line `stonith_host HOST TYPE params…`. The host is `*` for every node."""

    host: str
    type: str
    values: tuple[str, ...]
    entry: Entry


class HaCf(msgspec.Struct, frozen=True, kw_only=True):
    """The content of ha.cf."""

    nodes: tuple[str, ...]
    timers: Timers
    port: int | None
    cluster: str
    returns_home: bool
    """auto_failback: resources return to the node that is named in their line of haresources."""
    is_crm: bool
    """The resources are in a CIB, so haresources is not read."""
    paths: list[OldPath]
    pings: tuple[str, ...]
    """The addresses of ping nodes."""
    ping_groups: dict[str, tuple[str, ...]]
    """The addresses in each ping group. One address per group must answer."""
    deadping_ms: int | None
    fencing: tuple[FenceLine, ...]
    has_fencing: bool
    """Also if its lines are not in `fencing`, since they cannot be imported."""
    log_file: str
    watchdog: str
    """The device; empty if there is none."""
    follows_pings: bool
    """ipfail ran: resources move to the node that reaches more ping nodes."""


class _Reading:
    """Looks up the statements of the file by name."""

    def __init__(self, statements: tuple[Statement, ...], account: Account) -> None:
        self.statements = statements
        self.account = account
        self.entries = {one.where: account.enter(one.name, one.where) for one in statements}

    def named(self, *names: str) -> tuple[Statement, ...]:
        return tuple(s for s in self.statements if s.name in names)

    def values(self, *names: str) -> list[tuple[str, str]]:
        """All values of these directives in order, each with its place in the file."""
        return [(value, statement.where) for statement in self.named(*names) for value in statement.values]

    def last(self, *names: str) -> tuple[str, str] | None:
        """The last value, which is the one that counts."""
        for statement in self.named(*names)[:-1]:
            self.entries[statement.where].ignore("a later line replaces it")
        return next(reversed(self.values(*names)), None)

    def take(self, *names: str) -> tuple[str, str] | None:
        """The last value, which is carried over."""
        last = self.last(*names)
        if last is not None:
            self.entries[last[1]].carry()
        return last

    def notice(self, where: str, text: str, *, warns: bool = True) -> None:
        """Tell the user about the statement at this place."""
        self.entries[where].notice(text, warns=warns)

    def ignore(self, reason: str, *names: str) -> None:
        for statement in self.named(*names):
            self.entries[statement.where].ignore(reason)


def read_ha_cf(
    text: str, host: str, account: Account, given: tuple[str, ...] = (), *, is_serving: bool = False
) -> HaCf:
    """Read ha.cf. If there are errors in `account`, the result is only useful for finding further errors.

    `given` are the nodes on the command line; they count if the file has no `node` line, or lets nodes join.
    """
    reading = _Reading(statements_of(text), account)
    _check_names(reading)
    _check_booleans(reading)
    if not reading.named(*MEDIA):
        account.error(HA_CF, "No heartbeat media defined; add a bcast, mcast or ucast line")
    for statement in reading.named(*NO_COUNTERPART):
        reading.notice(statement.where, NO_COUNTERPART[statement.name])
    for name, reason in WITHOUT_EFFECT.items():
        reading.ignore(reason, name)
    is_crm = _is_crm(reading)
    nodes = _nodes(reading, host, given, is_crm=is_crm)
    cluster = reading.take("cluster")
    follows_pings = _programs(reading, is_crm=is_crm)
    pings, groups = _pings(reading, follows_pings=follows_pings)
    if is_crm:
        reading.ignore("with crm, the CIB decides this", "auto_failback", "nice_failback")
    return HaCf(
        nodes=nodes,
        timers=timers_of({name: _time(reading, name) for name in TIMES}, account),
        port=_port(reading, is_taken=is_serving),
        cluster=cluster[0] if cluster else CLUSTER_DEFAULT,
        returns_home=is_crm or _returns_home(reading),
        is_crm=is_crm,
        paths=_paths(reading, own_of(host, nodes)),
        pings=pings,
        ping_groups=groups,
        deadping_ms=_deadping(reading),
        fencing=_fencing(reading, nodes),
        has_fencing=bool(reading.named("stonith", "stonith_host")),
        watchdog=_watchdog(reading),
        follows_pings=follows_pings,
        log_file=_log_file(reading),
    )


def own_of(host: str, nodes: Collection[str]) -> str:
    """The node that this machine is: its name may have a domain where the node's has none, or the other way round."""
    here = host.lower()
    alike = [node for node in nodes if here in (without_domain(node), node) or without_domain(here) == node]
    return alike[0] if len(alike) == 1 else here


def _check_names(reading: _Reading) -> None:
    for statement in reading.statements:
        if statement.name not in KNOWN:
            hint = suggest(statement.name.lower(), KNOWN) or "remove the line or correct its first word"
            reading.account.error(statement.where, f"Illegal directive [{statement.name}] in {HA_CF}; {hint}")
        elif not statement.values:
            reading.account.error(statement.where, f"{statement.name} has no value")


def _check_booleans(reading: _Reading) -> None:
    for statement in reading.named(*BOOLEANS):
        for value in statement.values:
            if parse_boolean(value) is None:
                reading.account.error(statement.where, f"{statement.name} '{value}' is not a boolean; write on or off")


def _time(reading: _Reading, name: str) -> int | None:
    last: int | None = None
    if name not in (*WITHOUT_EFFECT, "deadping"):
        reading.take(name)
    for value, where in reading.values(name):
        last = parse_time(value)
        if last is None:
            reading.account.error(
                where, f"{name} '{value}' is not a time; write seconds (2, 1.7) or a number with ms or us (1500ms)"
            )
    return last


def _port(reading: _Reading, *, is_taken: bool) -> int | None:
    last = reading.last("udpport")
    if is_taken:
        reading.ignore("Heartbeat still has that port when hashelld starts", "udpport")
    if last is None or is_taken:
        reading.account.notice(
            HA_CF, f"udpport: hashelld uses port {DEFAULT_PORT}, not 694; open it for UDP and TCP", warns=False
        )
        return None
    value, where = last
    if not (is_number(value) and 0 < int(value) <= PORT_HIGHEST):
        reading.account.error(where, f"udpport '{value}' is not a port; write a number from 1 to {PORT_HIGHEST}")
        return None
    reading.notice(where, f"port {value} is used for both UDP (heartbeats) and TCP (messages)", warns=False)
    return int(value)


def _is_crm(reading: _Reading) -> bool:
    statements = reading.named("pacemaker", "crm")
    for extra in statements[1:]:
        reading.account.error(extra.where, f"{extra.name} may be given only once; remove one of the lines")
    last = reading.take("pacemaker", "crm")
    if last is None:
        return False
    value, where = last
    boolean = parse_boolean(value)
    if boolean is None and value.lower() not in _CRM_MODES:
        reading.account.error(where, f"'{value}' is not a mode of {statements[0].name}; write off, on or respawn")
    return boolean is not False


def _nodes(reading: _Reading, host: str, given: tuple[str, ...], *, is_crm: bool) -> tuple[str, ...]:
    account = reading.account
    nodes: dict[str, str] = {}
    for value, where in reading.values("node"):
        name = value.lower()
        if name in nodes:
            reading.notice(where, f"node {name} is listed twice", warns=False)
        elif not is_node_name(name):
            account.error(where, f"'{value}' is not a valid node name; use letters, digits, '-', '_' and '.'")
        reading.entries[where].carry()
        nodes.setdefault(name, where)
    is_open = _is_open(reading, is_crm=is_crm)
    more = [name for name in given if name not in nodes]
    if is_open or not nodes:
        nodes |= dict.fromkeys(more, HA_CF)
    elif more:
        account.notice(HA_CF, f"no node line names {listed(more)}: the address on the command line is not used")
    if len(nodes) > HEARTBEAT_NODES:
        account.error(HA_CF, f"there are {len(nodes)} nodes, but at most {HEARTBEAT_NODES} are supported")
    here = own_of(host, nodes)
    if here not in nodes and is_open:
        nodes[here] = HA_CF
    elif not nodes:
        account.error(
            HA_CF, "there is no node line: name the nodes after the directory, as node1=ADDRESS node2=ADDRESS"
        )
    elif here not in nodes:
        advice = f"Import on a member, or say with --own which of {listed(nodes)} this machine is"
        account.error(HA_CF, f"Current node [{here}] not in configuration! {advice}")
    return tuple(nodes)


def _is_open(reading: _Reading, *, is_crm: bool) -> bool:
    """Is `autojoin any` set? Then every node with the key is a member, even without a `node` line."""
    last = reading.last("autojoin")
    if last is None:
        return False
    value, where = last
    if value.lower() not in _AUTOJOIN:
        reading.account.error(where, f"autojoin '{value}' is unknown; write none, other or any")
        return False
    if value.lower() == "none":
        reading.ignore("nodes never join by themselves", "autojoin")
        return False
    if not is_crm:
        reading.account.error(where, "R1 style resource management conflicts with  autojoin set; write autojoin none")
        return False
    reading.notice(where, "nodes cannot join automatically: name the other nodes on the command line, as NAME=ADDRESS")
    return value.lower() == "any"


def _log_file(reading: _Reading) -> str:
    """The file of `logfile`. With `use_logd on`, heartbeat did not write it."""
    last, logd = reading.last("logfile"), reading.last("use_logd")
    if last is None:
        return ""
    path, where = last
    reading.take("use_logd")
    if logd is not None and parse_boolean(logd[0]):
        reading.notice(
            where, "logfile: not imported, because use_logd is on; see [log] in hashelld.toml(5)", warns=False
        )
        return ""
    if not path.startswith("/"):
        reading.notice(where, f"logfile: not imported, because '{path}' is not an absolute path", warns=False)
        return ""
    reading.take("logfile")
    return path


def _returns_home(reading: _Reading) -> bool:
    account = reading.account
    last = reading.take("auto_failback")
    nice = reading.last("nice_failback")
    if last is None and nice is not None:
        is_nice = parse_boolean(nice[0]) is True
        reading.notice(
            nice[1],
            f"nice_failback {nice[0]} has been strictly interpreted as 'auto_failback legacy' by heartbeat 3.0.6;"
            f" hashelld uses its original meaning, 'auto_failback {'off' if is_nice else 'on'}'",
        )
        return not is_nice
    reading.ignore("auto_failback counts", "nice_failback")
    value, where = last or ("legacy", HA_CF)
    if value.lower() == "legacy":
        account.notice(
            where,
            "auto_failback: Deprecated 'legacy' auto_failback option selected. Resources return home, as with on",
            warns=False,
        )
        return True
    boolean = parse_boolean(value)
    if boolean is None:
        account.error(where, f"auto_failback '{value}' is unknown; write on, off or legacy")
    return boolean is not False


def _paths(reading: _Reading, own: str) -> list[OldPath]:
    """A path for each interface of `bcast` and `mcast`, and for the `ucast` lines of each interface.

    `ucast` does not say whose address it has. A node ignores its own, so that all can have the same file. But a line
    that is alone is for a peer.
    """
    paths: list[OldPath] = []
    unicast: dict[tuple[str, int], OldPath] = {}
    for statement in reading.named("bcast", "udp", "mcast", "mcast6", "ucast", "ucast6"):
        entry, values = reading.entries[statement.where], statement.values
        interfaces = [value.partition(":")[0] for value in values]  # eth0:1 is an address of eth0.
        if statement.name.startswith("mcast"):
            version = 6 if statement.name == "mcast6" else 4
            paths += (
                OldPath(entry=entry, is_marked=False, interfaces={own: one}, version=version) for one in interfaces[:1]
            )
        elif not statement.name.startswith("ucast"):
            paths += (OldPath(entry=entry, is_marked=False, interfaces={own: one}) for one in interfaces)
        elif len(values) != 2 or not is_address(address := values[1].partition("%")[0]):
            reading.account.error(statement.where, f"write {statement.name} INTERFACE ADDRESS")
        else:
            key = interfaces[0], 6 if ":" in address else 4
            if key not in unicast:
                unicast[key] = OldPath(entry=entry, interfaces={own: key[0]}, version=key[1])
                paths.append(unicast[key])
            unicast[key].written.append(Written(entry=entry, text=address))
    for path in unicast.values():
        if len(path.written) == 1:
            path.written = [msgspec.structs.replace(path.written[0], peer_of=own)]
    return paths


def _programs(reading: _Reading, *, is_crm: bool) -> bool:
    """The programs that heartbeat kept running. Returns whether ipfail is carried over."""
    follows_pings = False
    for statement in reading.named("respawn", "failfast"):
        entry, program = reading.entries[statement.where], PurePath("".join(statement.values[1:2])).name
        if program == "ipfail" and not is_crm and reading.named("ping", "ping_group"):
            follows_pings = True
            entry.notice(
                "ipfail becomes checks on each node: resources move to the one that reaches more ping nodes",
                warns=False,
            )
        elif program == "ipfail":
            entry.ignore("ipfail did nothing without ping nodes, or with crm")
        elif program in OWN_DAEMONS:
            entry.ignore(DAEMONS)
        else:
            advice = LOST_PROGRAMS.get(program, "make a systemd unit of it, with Restart=always")
            entry.lose(f"hashelld does not start {program}: {advice}")
    return follows_pings


def _watchdog(reading: _Reading) -> str:
    last = reading.last("watchdog")
    if last is None:
        return ""
    text = f"{last[0]} resets a node whose daemon hangs, as before, but only after twice deadtime"
    reading.notice(last[1], f"{text}. hashelld needs this device: if there is none, load softdog at boot")
    return last[0]


def _pings(reading: _Reading, *, follows_pings: bool) -> tuple[tuple[str, ...], dict[str, tuple[str, ...]]]:
    """Read the ping nodes and ping groups. An address that is in a group is not used as a single ping node."""
    single: list[str] = []
    groups: dict[str, tuple[str, ...]] = {}
    for statement in reading.named("ping", "ping_group"):
        is_group = statement.name == "ping_group"
        given = statement.values[1:] if is_group else statement.values
        for address in given:
            if not is_address(address):
                reading.account.error(
                    statement.where, f"{statement.name} '{address}' is not an IP address; write the address"
                )
        if not given:
            reading.account.error(statement.where, f"{statement.name} has no address to ping")
        elif is_group:
            groups[statement.values[0]] = tuple(dict.fromkeys(given))
        else:
            single.extend(given)
        stays = "" if follows_pings else ", and resources do not leave a node that cannot reach them"
        reading.notice(
            statement.where,
            f"{statement.name} becomes [quorum.ping]: a node that reaches none of these addresses does not take over"
            f" from a lost peer. Ping nodes have no vote{stays}",
            warns=False,
        )
    grouped = {address for addresses in groups.values() for address in addresses}
    return tuple(address for address in dict.fromkeys(single) if address not in grouped), groups


def _deadping(reading: _Reading) -> int | None:
    for statement in reading.named("deadping"):
        text = "deadping becomes the timeout in [quorum.ping]: how long a node that lost its peer waits for an answer"
        reading.notice(statement.where, text, warns=False)
    last = reading.last("deadping")
    return parse_time(last[0]) if last is not None else None


def _fencing(reading: _Reading, nodes: tuple[str, ...]) -> tuple[FenceLine, ...]:
    found = []
    for statement in reading.named("stonith", "stonith_host"):
        if statement.name == "stonith":
            reading.entries[statement.where].lose(
                "the parameters of 'stonith TYPE FILE' are in another file;"
                " write them into a line 'stonith_host * TYPE PARAMETERS' and import again"
            )
            continue
        if len(statement.values) < 2:
            reading.account.error(statement.where, "write stonith_host HOST TYPE PARAMETERS, or * for every host")
            continue
        host = statement.values[0].lower()
        if host not in ("*", *nodes):
            reading.account.error(
                statement.where, f"'{host}' in stonith_host is not a node; add a 'node' line or correct the name"
            )
        found.append(FenceLine(host, statement.values[1], statement.values[2:], reading.entries[statement.where]))
    return tuple(found)
