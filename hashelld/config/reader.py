"""Reads the text of a hashelld.toml into a `DaemonConfig`, and reports every problem with its line."""

from __future__ import annotations

import os
from collections.abc import Iterable
from math import ceil
from pathlib import Path
from typing import Final, TypeVar

import msgspec

from hashelld.cib.diagnostic import suggest
from hashelld.config.arbiters import PingTable, check_arbiter, ping_settings
from hashelld.config.limits import (
    CLUSTER_NAME_BYTES_MAX,
    ENVIRONMENT_BYTES_MAX,
    LINKS_MAX,
    NODE_NAME_LENGTH_MAX,
    NODES_MAX,
    SOCKET_PATH_LENGTH_MAX,
    duration_problem,
    path_problem,
    timing_problems,
)
from hashelld.config.problems import ConfigError, Lines, Problem
from hashelld.config.quorum_disk import objections, take_disk
from hashelld.config.tables import (
    AgentsTable,
    ClusterTable,
    LogTable,
    MemberTable,
    NodeTable,
    QuorumTable,
    WatchdogTable,
)
from hashelld.config.timers import DEFAULT_TIMERS, OFFERED_TIMERS, RESTART_GRACE_MS, TIMER_SETS
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.core.settings import OFF, SBD_MODE, PingSettings, Watchdog
from hashelld.model.addresses.hosts import is_address
from hashelld.model.duration import parse_duration
from hashelld.model.ids import Millis, NodeId, is_node_name
from hashelld.takeover.electorate import VOTES_MAX
from hashelld.wire.log import HIGHEST, LOWEST, Electorate


AUTO: Final = "auto"


_ARBITERS: Final = frozenset({("quorum", "device"), ("quorum", "server")})
_TABLES: Final = ("node", "cluster", "nodes", "quorum", "watchdog", "agents", "log")
_Table = TypeVar("_Table", bound=msgspec.Struct)


def _hint(word: str, known: Iterable[str]) -> str:
    hint = suggest(word, known)
    return f"; {hint}" if hint else ""


def _plain(message: str) -> str:
    """An error message of msgspec with TOML's names for the types."""
    words = {
        "`str`": "text in quotes",
        "`str | null`": "text in quotes",
        "`int`": "a whole number",
        "`int | null`": "a whole number",
        "`bool`": "true or false",
        "`bool | null`": "true or false",
        "`array`": "a list",
        "`bool | str | array`": "true, false, text in quotes or a list",
    }
    for theirs, ours in words.items():
        message = message.replace(theirs, ours)
    return message.replace("Object missing required field", "missing key").replace("Expected", "expected")


class Reader:
    """Reads one text and collects its problems."""

    def __init__(self, text: str, path: str, uname: str) -> None:
        self._lines = Lines(text)
        self._path = path
        self._directory = Path(path).absolute().parent
        self._uname = uname
        self._problems: list[Problem] = []

    def read(self, document: dict[str, object]) -> DaemonConfig:
        """Build the configuration. `ConfigError` lists every problem."""
        self._check_keys("", 0, document, _TABLES)
        node = self._table("node", 0, document.get("node", {}), NodeTable)
        cluster = self._table("cluster", 0, document.get("cluster", {}), ClusterTable)
        disk, words = take_disk(document.get("quorum", {}), self._directory, self._report, self._check_keys)
        quorum = self._table("quorum", 0, words, QuorumTable)
        watchdog = self._table("watchdog", 0, document.get("watchdog", {"mode": OFF}), WatchdogTable)
        agents = self._table("agents", 0, document.get("agents", {}), AgentsTable)
        log = self._table("log", 0, document.get("log", {}), LogTable)
        members = self._members(document.get("nodes", []))
        self._stop_if_bad()
        assert node is not None
        assert cluster is not None
        assert quorum is not None
        assert watchdog is not None
        assert agents is not None
        assert log is not None
        entries = self._entries(members, cluster)
        founding = self._electorate(entries, quorum)
        timers = self._timers(cluster)
        config = DaemonConfig(
            node=self._own_name(node, entries),
            state=self._absolute(node.state),
            socket=self._socket(node),
            realtime=node.realtime,
            cluster_name=cluster.name,
            keys=tuple(self._absolute(key) for key in ([cluster.key] if isinstance(cluster.key, str) else cluster.key)),
            keepalive_ms=timers["keepalive"],
            warntime_ms=timers["warntime"],
            deadtime_ms=timers["deadtime"],
            initdead_ms=timers["initdead"],
            restart_grace_ms=self._restart_grace(cluster, timers["deadtime"]),
            nodes=entries,
            founding=founding,
            takeover_delay_ms=self._takeover_delay(quorum),
            watchdog=self._watchdog(watchdog, cluster, timers["deadtime"]),
            uses_sbd=watchdog.mode == SBD_MODE,
            ping=self._ping(quorum, entries),
            disk=disk,
            environment=agents.environment,
            ocf_root=agents.ocf_root,
            secrets=self._absolute(agents.secrets),
            stand_in=agents.stand_in and self._absolute(agents.stand_in),
            log_file=log.file and self._absolute(log.file),
        )
        self._check_texts(config)
        self._check_values(config)
        for text in objections(config.disk, config.founding, config.takeover_delay_ms):
            self._report("quorum.disk", 0, "", text)
        self._stop_if_bad()
        return config

    def _report(self, table: str, at: int, key: str, text: str) -> None:
        self._problems.append(Problem(self._lines.find(table, at, key), text))

    def _stop_if_bad(self) -> None:
        if self._problems:
            raise ConfigError(self._path, tuple(sorted(self._problems, key=lambda p: p.line)))

    def _check_keys(self, table: str, at: int, keys: Iterable[str], known: tuple[str, ...]) -> None:
        for key in keys:
            if key not in known:
                where = f" in [{table}]" if table else ""
                self._report(table or key, at, key, f"unknown key '{key}'{where}{_hint(key, known)}")

    def _table(self, table: str, at: int, value: object, kind: type[_Table]) -> _Table | None:
        if not isinstance(value, dict):
            self._report(table, at, "", f"[{table}] must be a table")
            return None
        known = kind.__struct_fields__
        missing = [key for key in value if (table, key) in _ARBITERS]
        for key in missing:
            self._report(
                table, at, key, f"[{table}.{key}] is not supported: hashelld does not have this kind of arbiter"
            )
        self._check_keys(table, at, (key for key in value if key not in missing), known)
        try:
            return msgspec.convert(value, kind)
        except msgspec.ValidationError as failure:
            message, _, place = str(failure).partition(" - at `$.")
            key = place.rstrip("`").split("[")[0].split(".")[0]
            what = f"'{key}': " if key else ""
            self._report(table, at, key, f"{what}{_plain(message)}")
            return None

    def _members(self, value: object) -> list[MemberTable]:
        if not isinstance(value, list) or not value:
            self._report("nodes", 0, "", "no [[nodes]]: add one for every node of the cluster, with its addresses")
            return []
        if len(value) > NODES_MAX:
            self._report("nodes", 0, "", f"{len(value)} nodes; at most {NODES_MAX} are supported")
            return []
        members = (self._table("nodes", at, one, MemberTable) for at, one in enumerate(value))
        return [member for member in members if member is not None]

    def _entries(self, members: list[MemberTable], cluster: ClusterTable) -> tuple[NodeEntry, ...]:
        entries: list[NodeEntry] = []
        names: dict[str, str] = {}
        places: dict[tuple[str, int], str] = {}
        for at, member in enumerate(members):
            other = names.setdefault(member.name.casefold(), member.name)
            if other != member.name or any(entry.name == member.name for entry in entries):
                self._report(
                    "nodes", at, "name", f"node '{member.name}' is listed twice (upper and lower case are the same)"
                )
            port = member.port or cluster.port
            self._check_member(at, member, port)
            for address in member.addresses:
                owner = places.setdefault((address, port), member.name)
                if owner != member.name or member.addresses.count(address) > 1:
                    self._report(
                        "nodes", at, "addresses", f"address {address} port {port} is listed twice (also for {owner})"
                    )
            name = NodeId(member.name)
            entry = NodeEntry(
                name=name,
                addresses=tuple(member.addresses),
                port=port,
                votes=int(not member.remote) if member.votes is None else member.votes,
                is_arbiter=member.arbiter and not member.remote,
                is_remote=member.remote,
            )
            entries.append(entry)
        return tuple(entries)

    def _check_member(self, at: int, member: MemberTable, port: int) -> None:
        if not is_node_name(member.name) or len(member.name) > NODE_NAME_LENGTH_MAX:
            rule = f"use up to {NODE_NAME_LENGTH_MAX} letters, digits, '_', '.' and '-', and no '.' or '-' first"
            self._report("nodes", at, "name", f"'{member.name}' is not a node name ({rule})")
        if not 1 <= len(member.addresses) <= LINKS_MAX:
            self._report(
                "nodes", at, "addresses", f"node '{member.name}' needs 1 to {LINKS_MAX} addresses, one for each link"
            )
        for address in member.addresses:
            if not is_address(address):
                why = "names would make the cluster depend on DNS"
                self._report("nodes", at, "addresses", f"'{address}' is not an IP address ({why})")
        if not 1 <= port <= 65_535:
            table, index = ("nodes", at) if member.port else ("cluster", 0)
            self._report(table, index, "port", f"{port} is not a port (use 1 to 65535)")
        if member.remote and member.arbiter:
            self._report("nodes", at, "arbiter", "a remote node has no vote, so it cannot be the arbiter: remove one")
        if member.remote and member.votes:
            self._report("nodes", at, "votes", "a remote node has no vote: remove votes")
        elif not 0 <= (member.votes or 0) <= VOTES_MAX:
            self._report("nodes", at, "votes", f"{member.votes} votes; a node can have 0 to {VOTES_MAX}")

    def _electorate(self, entries: tuple[NodeEntry, ...], quorum: QuorumTable) -> Electorate:
        votes = {entry.name: entry.votes for entry in entries if not entry.is_remote}
        if not votes:
            self._report("nodes", 0, "remote", "all nodes are remote nodes: at least one must be a full node, to be DC")
        elif not sum(votes.values()):
            self._report("nodes", 0, "votes", "no node has a vote: at least one must")
        if quorum.two_node:
            self._check_two_node(quorum, votes, has_arbiter=any(entry.is_arbiter for entry in entries))
        window = self._duration("quorum", "last_man_standing_window", quorum.last_man_standing_window)
        modes = Electorate(
            votes={},
            two_node=quorum.two_node,
            wait_for_all=bool(quorum.wait_for_all) and not quorum.two_node,
            tie_order=self._tie_order(quorum, [entry.name for entry in entries if entry.votes]),
            last_man_standing_ms=window if quorum.last_man_standing else None,
            network_arbiter=self._network_arbiter(entries, quorum),
        )
        return modes.with_votes(votes)

    def _network_arbiter(self, entries: tuple[NodeEntry, ...], quorum: QuorumTable) -> NodeId | None:
        modes = {"two_node": quorum.two_node, "auto_tie_breaker": bool(quorum.auto_tie_breaker)}
        marked = [(at, entry.votes) for at, entry in enumerate(entries) if entry.is_arbiter]
        check_arbiter(marked, sum(not entry.is_remote for entry in entries), modes, self._report)
        return entries[marked[0][0]].name if marked else None

    def _check_two_node(self, quorum: QuorumTable, votes: dict[NodeId, int], *, has_arbiter: bool) -> None:
        """What votequorum(5) allows with two_node and hashelld does not (hashelld-arbitration(7), TWO NODES)."""
        if list(votes.values()) not in ([1], [1, 1]) and not has_arbiter:  # One of a pair may have been removed.
            self._report("quorum", 0, "two_node", "two_node is for two nodes with one vote each: remove it")
        if quorum.auto_tie_breaker:
            self._report("quorum", 0, "auto_tie_breaker", "auto_tie_breaker and two_node exclude each other")
        if quorum.last_man_standing:
            why = "with two_node the survivor already runs alone once its peer is off"
            self._report("quorum", 0, "last_man_standing", f"last_man_standing and two_node exclude each other: {why}")
        if quorum.wait_for_all is False:
            why = "a starting node must see its peer, or it could fence a healthy one"
            self._report("quorum", 0, "wait_for_all", f"wait_for_all cannot be switched off with two_node: {why}")

    def _tie_order(self, quorum: QuorumTable, voters: list[NodeId]) -> tuple[str, ...]:
        """`lowest`, `highest`, or the names of voters as they are spelled in [[nodes]]."""
        wanted = quorum.auto_tie_breaker
        if not wanted or not voters:
            return ()
        words = [LOWEST] if isinstance(wanted, bool) else [wanted] if isinstance(wanted, str) else wanted
        if words in ([LOWEST], [HIGHEST]):
            return tuple(words)
        found = []
        for word in words:
            name = next((name for name in voters if name.casefold() == word.casefold()), None)
            if name is None:
                known = (LOWEST, HIGHEST, *voters) if len(words) == 1 else tuple(voters)
                self._report("quorum", 0, "auto_tie_breaker", f"'{word}' is not a node with a vote{_hint(word, known)}")
            elif name in found:
                self._report("quorum", 0, "auto_tie_breaker", f"'{word}' is listed twice")
            else:
                found.append(name)
        return tuple(found)

    def _own_name(self, node: NodeTable, entries: tuple[NodeEntry, ...]) -> NodeId:
        wanted = node.name or self._uname
        found = next((entry.name for entry in entries if entry.name.casefold() == wanted.casefold()), None)
        if found is not None:
            return found
        names = tuple(entry.name for entry in entries)
        source = "" if node.name else " (from 'uname -n'; set [node] name to choose another)"
        hint = _hint(wanted, names) or _hint(wanted.split(".")[0], names)
        self._report("node", 0, "name", f"this node, '{wanted}'{source}, is not in [[nodes]]{hint}")
        return NodeId(wanted)

    def _duration(self, table: str, key: str, text: str) -> Millis:
        span_ms = parse_duration(text)
        if span_ms is None:
            self._report(table, 0, key, f"'{key}': '{text}' is not a duration (write 100ms, 10s, 2min)")
        elif problem := duration_problem(key, span_ms):
            self._report(table, 0, key, problem)
        return span_ms or 0

    def _timers(self, cluster: ClusterTable) -> dict[str, Millis]:
        """The timers of the named set, or those that the file gives in their place."""
        if cluster.timers not in TIMER_SETS:
            known = f"({', '.join(OFFERED_TIMERS)}){_hint(cluster.timers, OFFERED_TIMERS)}"
            self._report("cluster", 0, "timers", f"'{cluster.timers}' is not a set of timers {known}")
        chosen = TIMER_SETS.get(cluster.timers, TIMER_SETS[DEFAULT_TIMERS])
        texts = {
            "keepalive": (cluster.keepalive, chosen.keepalive),
            "warntime": (cluster.warntime, chosen.warntime),
            "deadtime": (cluster.deadtime, chosen.deadtime),
            "initdead": (cluster.initdead, chosen.initdead),
        }
        return {
            key: self._duration("cluster", key, usual if own is None else own) for key, (own, usual) in texts.items()
        }

    def _restart_grace(self, cluster: ClusterTable, deadtime_ms: Millis) -> Millis:
        if cluster.restart_grace:
            return self._duration("cluster", "restart_grace", cluster.restart_grace)
        return max(RESTART_GRACE_MS, deadtime_ms)

    def _takeover_delay(self, quorum: QuorumTable) -> Millis | None:
        """By default a pair does not wait and larger clusters do (hashelld-arbitration(7), TAKEOVER DELAY)."""
        text = quorum.takeover_delay or ("0s" if quorum.two_node else AUTO)
        return None if text == AUTO else self._duration("quorum", "takeover_delay", text)

    def _watchdog(self, table: WatchdogTable, cluster: ClusterTable, deadtime_ms: Millis) -> Watchdog | None:
        usual = TIMER_SETS.get(cluster.timers, TIMER_SETS[DEFAULT_TIMERS]).watchdog_timeout
        timeout_ms = self._duration("watchdog", "timeout", usual if table.timeout is None else table.timeout)
        if table.timeout is None:
            timeout_ms = max(timeout_ms, 1000 * ceil(2 * deadtime_ms / 1000))
        budget_ms = self._duration("watchdog", "stop_budget", table.stop_budget)
        device, mode = self._absolute(table.device), table.mode
        watchdog = Watchdog(mode=mode, device=device, timeout_ms=timeout_ms, stop_budget_ms=budget_ms)
        return None if mode in (OFF, SBD_MODE) else watchdog

    def _ping(self, quorum: QuorumTable, entries: tuple[NodeEntry, ...]) -> PingSettings | None:
        table = self._table("quorum.ping", 0, quorum.ping, PingTable) if quorum.ping is not None else None
        members = {address: entry.name for entry in entries for address in entry.addresses}
        return ping_settings(table, members, self._report, self._duration) if table is not None else None

    def _absolute(self, path: str) -> str:
        return os.path.normpath(self._directory / path)

    def _socket(self, node: NodeTable) -> str:
        path = self._absolute(node.socket)
        if len(os.fsencode(path)) > SOCKET_PATH_LENGTH_MAX:
            self._report("node", 0, "socket", f"the path is longer than {SOCKET_PATH_LENGTH_MAX} bytes: {path}")
        return path

    def _check_texts(self, config: DaemonConfig) -> None:
        """Report texts that do not fit where the daemon has to pass them."""
        paths = (
            ("node", "state", config.state),
            ("node", "socket", config.socket),
            *(("cluster", "key", path) for path in config.keys),
            ("watchdog", "device", config.watchdog.device if config.watchdog is not None else ""),
            ("quorum.disk", "path", config.disk.path if config.disk is not None else ""),
            ("agents", "ocf_root", config.ocf_root),
            ("agents", "secrets", config.secrets),
            ("agents", "stand_in", config.stand_in),
            ("log", "file", config.log_file),
        )
        for table, key, path in paths:
            if problem := path_problem(path):
                self._report(table, 0, key, f"'{key}': {problem}")
        if "\0" in config.cluster_name or len(config.cluster_name.encode()) > CLUSTER_NAME_BYTES_MAX:
            rule = f"use up to {CLUSTER_NAME_BYTES_MAX} bytes, without the character NUL"
            self._report("cluster", 0, "name", f"the cluster cannot have this name: {rule}")
        if sum(len(f"{name}={value}\0".encode()) for name, value in config.environment.items()) > ENVIRONMENT_BYTES_MAX:
            self._report("agents", 0, "environment", f"the variables are longer than {ENVIRONMENT_BYTES_MAX} bytes")

    def _check_values(self, config: DaemonConfig) -> None:
        if not config.keys:
            self._report("cluster", 0, "key", "no key file: set key to its path")
        if not config.cluster_name.strip():
            self._report("cluster", 0, "name", "the cluster's name is empty")
        for name in config.environment:
            if not name or "=" in name or "\0" in name + config.environment[name]:
                self._report(
                    "agents",
                    0,
                    "environment",
                    f"'{name}' is not a valid environment variable, or its value is not valid",
                )
        if not Path(config.ocf_root).is_absolute():
            self._report("agents", 0, "ocf_root", f"'{config.ocf_root}' is not an absolute path")
        if not self._problems:
            self._check_timings(config)

    def _check_timings(self, config: DaemonConfig) -> None:
        timings = {
            "keepalive": config.keepalive_ms,
            "warntime": config.warntime_ms,
            "deadtime": config.deadtime_ms,
            "initdead": config.initdead_ms,
            "restart_grace": config.restart_grace_ms,
        }
        for key, text in timing_problems(timings):
            self._report("cluster", 0, key, text)
        if config.watchdog is not None:
            for key, text in config.watchdog.flaws(config.deadtime_ms):
                self._report("watchdog", 0, key, text)
