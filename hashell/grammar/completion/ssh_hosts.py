"""The names of the hosts in ~/.ssh/config, for the completion of --host."""

from __future__ import annotations

import glob
import os
import re
import shlex
from collections.abc import Iterator
from typing import Final

from hashell.outcomes import Candidate
from hashelld.config.reading import content_of
from hashelld.model.names import DESTINATION


_FOLDER: Final = "~/.ssh"
_FILES_TRIED_MAX: Final = 200
_FILE_BYTES: Final = 1 << 20
_SETTING: Final = re.compile(r"(host|hostname|include|match)[\s=]", re.IGNORECASE)


def hosts_after(partial: str) -> list[Candidate]:
    """The words that go on from `partial`, which may have other hosts with their commas, and a user with an @."""
    begun = partial[: max(partial.rfind(","), partial.rfind("@")) + 1]
    given = {name.rpartition("@")[2] for name in begun.split(",")}
    return [Candidate(begun + name, address) for name, address in _hosts().items() if name not in given]


def _hosts() -> dict[str, str]:
    """Each name with its HostName. Patterns are no names."""
    found: dict[str, str] = {}
    current: list[str] = []
    for keyword, words in _settings(os.path.expanduser(f"{_FOLDER}/config"), set()):
        if keyword != "hostname":
            current = [word for word in words if keyword == "host" and DESTINATION.accepts(word)]
        for name in current:
            found[name] = found.get(name) or ("".join(words[:1]) if keyword == "hostname" else "")
    return found


def _settings(path: str, seen: set[str]) -> Iterator[tuple[str, list[str]]]:
    """The keywords that matter with their words, from a file and those that it includes."""
    real = os.path.realpath(path)
    if real in seen or len(seen) >= _FILES_TRIED_MAX:
        return
    seen.add(real)
    for line in map(str.strip, _text(path).splitlines()):
        if not (setting := _SETTING.match(line)):
            continue
        keyword, words = setting[1].lower(), _words(line[setting.end() :].lstrip(" \t="))
        if keyword != "include":
            yield keyword, words
            continue
        for pattern in words:
            whole = pattern if pattern.startswith(("/", "~")) else f"{_FOLDER}/{pattern}"
            for included in sorted(glob.glob(os.path.expanduser(whole))):  # noqa: PTH207 - it is absolute
                yield from _settings(included, seen)


def _text(path: str) -> str:
    try:
        return content_of(path, _FILE_BYTES).decode("utf-8-sig", "replace").replace("\0", "")
    except OSError:
        return ""


def _words(text: str) -> list[str]:
    try:
        return shlex.split(text, comments=True)
    except ValueError:
        return []
