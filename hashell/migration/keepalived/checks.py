"""What a file watches: scripts, processes, files and interfaces, and with which weight an instance tracks them."""

from __future__ import annotations

import re
import shlex
from enum import Enum
from typing import Final

import msgspec

from hashell.migration.account import Entry, Fate
from hashell.migration.keepalived.addresses import interfaces_below
from hashell.migration.keepalived.scripts import script_of, user_of, users
from hashell.migration.keepalived.syntax import Statement


WEIGHT_HIGHEST: Final = 253
_COUNT_HIGHEST: Final = 65_535
_INTERVAL_MS: Final = 1000
_COMM_SIZE: Final = 15
"""The kernel keeps so many characters of a process's name."""
_ASKS_FOR_SERVICE: Final = re.compile(r"(?:\S*/)?(?:killall -0|pidof|pgrep|systemctl is-active)(?: -\S+)* ([\w@.-]+)")


class Kind(Enum):
    """What is watched; the value is the block of an instance that tracks it."""

    SCRIPT = "track_script"
    PROCESS = "track_process"
    FILE = "track_file"
    INTERFACE = "track_interface"


_DEFINITIONS: Final = {
    "vrrp_script": Kind.SCRIPT,
    "vrrp_track_process": Kind.PROCESS,
    "vrrp_track_file": Kind.FILE,
    "track_file": Kind.FILE,
}


class Check(msgspec.Struct, frozen=True, kw_only=True):
    """Something that a node watches, with the parameters of the agent that does so here."""

    kind: Kind
    name: str
    params: dict[str, str]
    interval_ms: int = _INTERVAL_MS
    timeout_ms: int = 0
    service: str = ""
    """The program whose presence it asks for, if that is plain."""


class Track(msgspec.Struct, frozen=True, kw_only=True):
    """A check that counts for an instance. Without a weight, its failure takes the addresses away."""

    check: Check
    entry: Entry
    weight: int = 0
    is_reverse: bool = False
    is_implied: bool = False
    """An interface that keepalived watches because the instance uses it."""

    @property
    def key(self) -> tuple[Kind, str]:
        """The same in the files of all nodes."""
        return self.check.kind, self.check.name


class Checks:
    """The definitions of one node's file, as far as keepalived has read it: it knows no check that stands later."""

    def __init__(self, top: Statement, user: str) -> None:
        self._top = top
        self._user = user
        self._below = interfaces_below(top)
        self._delays = {line.key: line for line in top.items("interface_up_down_delays")}

    def tracks(self, block: Statement) -> list[Track]:
        """All that an instance or a sync group names."""
        found: dict[tuple[Kind, str], Track] = {}
        for kind in Kind:
            for line in block.items(kind.value):
                if (kind, line.key) in found:
                    line.entry.notice("it is tracked twice; as in keepalived, the first line counts", warns=False)
                elif (track := self._track(kind, line, block)) is not None:
                    found[track.key] = track
        return list(found.values())

    def link(self, interface: str) -> Check:
        """The check of an interface."""
        interface = self._below.get(interface, interface)
        params = {"interface": interface}
        line = self._delays.get(interface)
        delays = line.words[1:3] if line else ()
        if line and all(re.fullmatch(r"(0|[1-9]\d*)(\.\d+)?", word) for word in delays):
            line.take(3)
            params |= zip(("down_delay", "up_delay"), delays, strict=False)
        return Check(kind=Kind.INTERFACE, name=interface, params=params)

    def name_unused(self) -> None:
        """Name the definitions that nothing tracks."""
        for block in self._top.all(*_DEFINITIONS):
            if block.entry.fate is Fate.UNREAD:
                block.entry.notice(
                    f"{block.key} {block.value}: no instance tracks it, so it is left out", whole=True, warns=False
                )

    def _track(self, kind: Kind, line: Statement, user: Statement) -> Track | None:
        if kind is Kind.INTERFACE:
            return _weighed(line, Track(check=self.link(line.key), entry=line.entry))
        block = self._definition(kind, line, user)
        if block is None:
            return None
        check = _script(block, self._user) if kind is Kind.SCRIPT else _READERS[kind](block)
        if check is None:
            line.entry.notice(f"{kind.value} {line.key}: its definition says nothing to watch, so it is left out")
            return None
        block.take()
        weight, is_reverse = _own_weight(block, 1 if kind is Kind.FILE else 0, is_replaced="weight" in line.words[1:2])
        return _weighed(line, Track(check=check, entry=line.entry, weight=weight, is_reverse=is_reverse))

    def _definition(self, kind: Kind, line: Statement, user: Statement) -> Statement | None:
        named = [one for one in self._top.inner if _DEFINITIONS.get(one.key) is kind and one.value == line.key]
        places = {id(one): at for at, one in enumerate(self._top.inner)}
        what = f"{kind.value} {line.key}"
        if not named:
            line.entry.notice(f"{what}: there is no definition of this name; keepalived ignores the line, too")
            return None
        if places[id(named[0])] > places[id(user)]:
            text = f"{what}: it is left out, as in keepalived, which ignores definitions that come later in the file"
            line.entry.notice(f"{text}. To use the check, move it above {user.key} {user.value}")
            return None
        return named[0]


def _own_weight(block: Statement, default: int, *, is_replaced: bool) -> tuple[int, bool]:
    """`weight N [reverse]` of a definition."""
    line = block.one("weight")
    weight = None if line is None else line.number_at(1, -WEIGHT_HIGHEST - 1, WEIGHT_HIGHEST + 1)
    if line is None or weight is None:
        return default, False
    is_reverse = line.words[2:3] == ("reverse",)
    line.ends_after(3 if is_reverse else 2)
    if is_replaced:
        line.entry.ignore("the line that tracks the check has its own")
    else:
        line.entry.carry()
    return weight, is_reverse


def _weighed(line: Statement, track: Track) -> Track:
    """`NAME [weight N [reverse|noreverse]]` replaces what the definition says."""
    weight, is_reverse, count = track.weight, track.is_reverse, 1
    if line.value == "weight":
        given = line.number_at(2, -WEIGHT_HIGHEST - 1, WEIGHT_HIGHEST + 1)
        weight, count = weight if given is None else given, 3
        if line.words[3:4] in {("reverse",), ("noreverse",)}:
            is_reverse, count = line.words[3] == "reverse", 4
    if len(line.words) > count == 1:
        line.entry.lose("only 'weight' may follow the name: give each check a line of its own")
    line.take(count)
    if track.check.kind is not Kind.FILE:
        weight = max(-WEIGHT_HIGHEST, min(weight, WEIGHT_HIGHEST))
    return msgspec.structs.replace(track, weight=weight, is_reverse=is_reverse)


def _script(block: Statement, user: str) -> Check | None:
    line = block.one("script")
    script = None if line is None else script_of(line)
    if line is None or script is None:
        if line is not None:
            line.entry.lose("there is no command, or a quote is not closed, so the check is lost")
        return None
    if script.rest:
        line.entry.notice("as in keepalived, only the first word is run: put the command in quotes with its arguments")
    interval_ms = block.span_ms("interval") or _INTERVAL_MS
    timeout_ms = block.span_ms("timeout") or interval_ms
    params = {
        "command": script.command,
        **{key: str(block.number(key, 1, _COUNT_HIGHEST) or "") for key in ("rise", "fall")},
        "timeout": seconds(timeout_ms),
        "init_fail": "true" if block.has("init_fail") else "",
        **users(user_of(block.one("user")) or user),
    }
    asked = _ASKS_FOR_SERVICE.fullmatch(script.command)
    service = asked[1] if asked else ""
    return Check(
        kind=Kind.SCRIPT,
        name=block.value,
        params=params,
        interval_ms=interval_ms,
        timeout_ms=timeout_ms,
        service=service,
    )


def _process(block: Statement) -> Check | None:
    line = block.one("process", first=True)
    if line is None or not line.value:
        return None
    line.entry.carry()
    match = _match(block) or ("exact" if line.words[2:] else "")
    if block.has("full_command"):
        match = match or "command"
    if not match and (len(line.value) > _COMM_SIZE or line.value.startswith("/")):
        line.entry.notice(f"a process's name has no path and at most {_COMM_SIZE} characters: it needs full_command")
    quorum, most = block.number("quorum", 1, _COUNT_HIGHEST), block.number("quorum_max", 0, _COUNT_HIGHEST)
    params = {
        "process": line.value,
        "arguments": shlex.join(line.words[2:]),
        "match": match,
        "quorum": "0" if most == 0 else str(quorum or ""),
        "quorum_max": "" if most is None else str(most),
        **_delays(block),
    }
    return Check(kind=Kind.PROCESS, name=block.value, params=params, service=line.value.rpartition("/")[2])


def _match(block: Statement) -> str:
    line = block.one("param_match")
    if line is None or line.value not in {"", "initial", "partial"}:
        return ""
    line.take()
    return line.value or "exact"


def _delays(block: Statement) -> dict[str, str]:
    both = block.span_ms("delay")
    spans = {"up_delay": block.span_ms("fork_delay") or both, "down_delay": block.span_ms("terminate_delay") or both}
    return {name: seconds(span) for name, span in spans.items() if span}


def _file(block: Statement) -> Check | None:
    params = {"file": block.word("file", first=True)}
    line = block.one("init_file")
    if line is not None:
        values = [word for word in line.words[1:] if re.fullmatch(r"-?\d{1,18}", word)]
        overwrites = "overwrite" in line.words
        line.take(1 + len(values) + overwrites)
        params |= {"init_value": str(int(values[-1])) if values else "0", "overwrite": "true" if overwrites else ""}
    return Check(kind=Kind.FILE, name=block.value, params=params) if params["file"] else None


_READERS: Final = {Kind.PROCESS: _process, Kind.FILE: _file}


def seconds(span_ms: int) -> str:
    """`2` or `0.5`."""
    return f"{span_ms / 1000:.3f}".rstrip("0").rstrip(".")
