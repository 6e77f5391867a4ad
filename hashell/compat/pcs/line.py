"""The word order of pcs: options stand anywhere, values are NAME=VALUE, and keywords begin a new part of the line."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import Final

import msgspec

from hashell.compat.pcs.refusal import BadOption, PcsRefused
from hashelld.utf8 import as_path


_FLAGS: Final = frozenset(
    [
        "--all",
        "--agent-validation",
        "--autodelete",
        "--autocorrect",
        "--brief",
        "--clone",
        "--config",
        "--corosync",
        "--debug",
        "--defaults",
        "--disabled",
        "--enable",
        "--expired",
        "--force",
        "--full",
        "--fullhelp",
        "--future",
        "--groups",
        "--help",
        "--hide-inactive",
        "--interactive",
        "--local",
        "--master",
        "--monitor",
        "--no-cluster-uuid",
        "--no-default-ops",
        "--no-expire-check",
        "--no-keys-sync",
        "--no-stop",
        "--no-strict",
        "--no-watchdog-validation",
        "--nodesc",
        "--off",
        "--overwrite",
        "--pacemaker",
        "--promoted",
        "--quiet",
        "--safe",
        "--show-secrets",
        "--simulate",
        "--skip-offline",
        "--start",
        "--strict",
        "--version",
        "--wait",
        "--yes",
    ]
)
_VALUED: Final = frozenset(
    [
        "--addr0",
        "--addr1",
        "--after",
        "--before",
        "--booth-conf",
        "--booth-key",
        "--corosync_conf",
        "--from",
        "--group",
        "--name",
        "--node",
        "--output-format",
        "--request-timeout",
        "--to",
        "--token",
        "--transport",
    ]
)
_KEYWORDS: Final = ("--clone", "--master")
"""In `resource create`, pcs 0.9 reads these as keywords: what follows them belongs to the clone."""
_SHORT: Final = {"-h": "--help", "-f": "-f", "-u": "-u", "-p": "-p"}
_NUMBER: Final = re.compile(r"-(?:\d|INFINITY\Z)", re.IGNORECASE)
"""A negative score is a word, not an option."""
WAIT: Final = "--wait"


class Line(msgspec.Struct, frozen=True):
    """The words of a command line, and its options: flags have an empty value."""

    words: tuple[str, ...]
    options: Mapping[str, str]


def parse(argv: Iterable[str]) -> Line:
    """Take the options out of a command line, wherever they stand."""
    words: list[str] = []
    options: dict[str, str] = {}
    rest = list(argv)
    while rest:
        word = rest.pop(0)
        if word == "--":
            words += rest
            break
        if not word.startswith("-") or word == "-" or _NUMBER.match(word):
            words.append(word)
            continue
        name, equals, value = word.partition("=") if word.startswith("--") else (word[:2], word[2:], word[2:])
        name = _SHORT.get(name, "") if len(name) == 2 else _full(name)
        if name in _KEYWORDS and not equals and words[:2] == ["resource", "create"]:
            (words if words[3:] else rest).append(name.removeprefix("--"))
        elif name in _FLAGS and (not equals or name == WAIT):
            options[name] = value
        elif name in _VALUED or name in ("-f", "-u", "-p"):
            if not equals and not rest:
                raise BadOption(f"option {name} requires argument")
            value = value if equals else rest.pop(0)
            value = as_path(value) if name == "-f" else value
            if options.setdefault(name, value) != value:
                raise PcsRefused(f"{name} can only be used once")
        else:
            raise BadOption(f"option {word} not recognized" if not name else f"option {name} must not have an argument")
    return Line(tuple(words), options)


def in_todays_words(line: Line) -> Line:
    """`resource show` and `stonith show` of pcs 0.9 stood for several commands; `show` could be left out."""
    if line.words[:1] not in (("resource",), ("stonith",)) or line.words[1:] not in ((), ("show",)):
        return line
    family, options = line.words[0], line.options
    if line.words == ("resource", "show") and "--groups" in options:
        return Line((family, "group", "list"), {name: value for name, value in options.items() if name != "--groups"})
    is_full = "--full" in options and "--hide-inactive" not in options
    if is_full or (line.words[1:] and options.keys() & {"--output-format", "--show-secrets"}):
        return Line((family, "config"), options)
    return Line((family, "status"), options) if line.words[1:] else line


def _full(name: str) -> str:
    """The option with this name or abbreviation; empty if there is none."""
    known = _FLAGS | _VALUED
    if name in known:
        return name
    begun = [one for one in known if one.startswith(name)]
    return begun[0] if len(begun) == 1 else ""


def pairs(words: Iterable[str]) -> dict[str, str]:
    """NAME=VALUE words; a value may be empty, which removes the name."""
    found: dict[str, str] = {}
    for word in words:
        name, equals, value = word.partition("=")
        if not equals:
            raise PcsRefused(f"missing value of '{word}' option")
        if not name:
            raise PcsRefused(f"missing key in '{word}' option")
        if found.get(name, value) != value:
            raise PcsRefused(f"duplicate option '{name}' with different values '{found[name]}' and '{value}'")
        found[name] = value
    return found


def parts(words: Iterable[str], keywords: Collection[str], first: str = "") -> dict[str, list[tuple[str, ...]]]:
    """The words behind each keyword, for every time it occurs; those before all keywords stand under `first`."""
    found: dict[str, list[tuple[str, ...]]] = {}
    current, collected = first, list[str]()
    for word in words:
        if word in keywords:
            found.setdefault(current, []).append(tuple(collected))
            current, collected = word, []
        else:
            collected.append(word)
    found.setdefault(current, []).append(tuple(collected))
    return found


def joined(sections: Mapping[str, list[tuple[str, ...]]], keyword: str) -> tuple[str, ...]:
    """All words behind a keyword, from every time that it occurs."""
    return tuple(word for one in sections.get(keyword, ()) for word in one)
