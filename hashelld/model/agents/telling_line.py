"""Chooses from the output of a service what most likely tells why it has failed. Nothing is decided by it.

Rule: the choice is a guess, so it never hides the last line.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Final

from hashelld.model.pattern import pattern


LAST_LINES: Final = 3
"""At most so many lines are told."""
BETWEEN: Final = " / "
_STAMPS: Final = pattern(
    r"""(?: (?:\d{4}[-/]\d\d[-/]\d\d[ T_]+ | \d+:\w\ \d+\ \w+\ \d{4}\ ) \d+:\d\d:\d\d\S* (?:\ \w{1,4}(?=\ \[))?
          | (?:[\w.-]+:\ )? \[(?i:emerg|alert|crit|error|warn|warning|notice|note|info|\d+)\]:?
          | \(\d+\)\ : | \d+\#\d+: | (?:ERROR|FATAL|CRIT|WARNING|INFO):
        )\s+""",
    re.VERBOSE,
)
"""Times, process ids and levels, with which logs begin their lines."""
_ROUTINE: Final = pattern(r"\[(?i:warn|warning|notice|note|info)\]|\b(?:WARN|WARNING|NOTICE|INFO|DEBUG)\b")
_SYSTEM_ERROR: Final = pattern(
    r"""no\ such\ (?:file|device|process) | permission\ denied | operation\ not\ (?:permitted|supported)
      | no\ space\ left | quota\ exceeded | read-only\ file\ system | input/output\ error | stale\ file\ handle
      | (?:not|is)\ a\ directory | file\ (?:exists|too\ large|name\ too\ long) | bad\ file\ descriptor
      | too\ many\ (?:open\ files|levels|links) | structure\ needs\ cleaning | exec\ format\ error | invalid\ argument
      | (?:resource|file|target\ is)\ busy | temporarily\ unavailable | cannot\ (?:allocate\ memory|assign\ requested)
      | address\ (?:already\ in\ use|family\ not) | connection\ (?:refused|reset|timed\ out) | broken\ pipe
      | no\ route\ to\ host | (?:network|host)\ is\ (?:unreachable|down) | endpoint\ is\ not\ connected""",
    re.VERBOSE | re.IGNORECASE,
)
_EXCEPTION: Final = pattern(r"[\w.]+(?:Error|Exception): ")
_GRAVE: Final = pattern(r"(?<![\w:/])/\S+:\d+|\[(?i:emerg|alert|crit|error)\]|\b(?:FATAL|PANIC|panic):")
"""A place in a file, or a grave level."""
_ERROR_LEVEL: Final = pattern(r"\b(?:ERROR|CRIT|CRITICAL):")
"""Such a line is worth telling, but often only announces the cause."""
_COMPLAINT: Final = pattern(
    r"""\b(?: error | fatal | fail(?:s|ed|ure)? | cannot | can't | could(?:\ not|n't) | unable | denied | refused
      | bad | wrong
      | invalid | expired | missing | corrupt(?:ed)? | not\ found | does\ not\ exist | timed\ out | out\ of\ memory
    )\b""",
    re.VERBOSE | re.IGNORECASE,
)


def telling_line(output: Iterable[str]) -> str:
    """The likely cause, the last complaint after it, and the last line, in one line."""
    lines = each_once(filter(None, map(str.strip, output)))
    if not lines:
        return ""
    earlier, last = [line for line in lines[:-1] if not is_routine(line)], lines[-1]
    if cause := _cause([*earlier, last]):
        later = earlier[earlier.index(cause) :] if cause in earlier else []
        told = [cause, _last_complaint(later), last]
    else:
        before, told = earlier[: 1 - LAST_LINES], [*earlier[1 - LAST_LINES :], last]
        if _last_complaint(told):
            before = list(filter(_is_error, before))  # Another mere complaint is no better.
        told[0] = error_before(before, told) or told[0]
    return BETWEEN.join(each_once(without_stamps(line) for line in told if line))


def kept_lines(output: Iterable[str], count: int) -> tuple[str, ...]:
    """The last lines, each once. An error before them takes the place of the oldest, unless they have one."""
    lines = each_once(output)
    kept = lines[-count:]
    if error := error_before(lines[:-count], kept):
        kept[0] = error
    return tuple(kept)


def error_before(earlier: Sequence[str], kept: Sequence[str]) -> str:
    """The one of the earlier lines that should not be dropped with the others; empty if there is none."""
    if any(map(_is_error, kept)):
        return ""
    lines = [line for line in earlier if not is_routine(line)]
    return next(filter(_is_error, reversed(lines)), "") or _last_complaint(lines)


def each_once(output: Iterable[str]) -> list[str]:
    """A repeated line stays in its first place, but the last line stays the last."""
    lines = list(output)
    return [line for line in dict.fromkeys(lines) if line != lines[-1]] + lines[-1:]


def is_routine(line: str) -> bool:
    """Does its level say that it is no error?"""
    return _ROUTINE.search(line) is not None


def _cause(output: Sequence[str]) -> str:
    """The last exception, or else the first line with a sign of an error: later ones tend to be its consequences."""
    lines = [line for line in output if not is_routine(line)]
    if exceptions := list(filter(_EXCEPTION.match, lines)):
        return exceptions[-1]
    return next(filter(_SYSTEM_ERROR.search, lines), "") or next(filter(_GRAVE.search, lines), "")


def _is_error(line: str) -> bool:
    return bool(_cause([line]) or _ERROR_LEVEL.search(line))


def _last_complaint(lines: Sequence[str]) -> str:
    return next((line for line in reversed(lines) if _COMPLAINT.search(line) or _is_error(line)), "")


def without_stamps(line: str) -> str:
    """The message of a line of a log."""
    while stamp := _STAMPS.match(line):
        line = line[stamp.end() :]
    return line
