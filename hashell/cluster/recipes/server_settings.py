"""Read the configuration files of PostgreSQL, MariaDB and Redis as the servers do: with includes, and the last wins."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from typing import Final

from hashell.cluster.recipes.facts import Facts, Unmet
from hashell.grammar.words import split


SERVERS_DEPTH: Final = 10
"""Levels of includes; PostgreSQL and MariaDB have the same limit."""

Pairs = Iterator[tuple[str, str]]

_POSTGRESQL: Final = re.compile(r"([\w.$]+)\s*=?\s*(?:'((?:[^'\\]|\\.|'')*)'|([^\s#'\"=]+))\s*(?:#.*)?")
_SERVER_GROUP: Final = re.compile(r"(?:mysqld|mariadbd?)(?:-[\d.]+)?|server|galera|client-server")
_MARIADB_VALUE: Final = re.compile(r"""\s*(?:"([^"]*)"|'([^']*)'|([^#]*))""")
_REDIS_ALIASES: Final = {"slaveof": "replicaof", "primaryauth": "masterauth"}
"""The second is Valkey's."""


def setting_name(name: str) -> str:
    """A name in the form in which `settings_of` has it."""
    return name.lower().replace("-", "_")


def settings_of(facts: Facts, server: str, path: str) -> dict[str, str]:
    """The settings that a server would start with, without its defaults."""
    return {setting_name(name): value for name, value in READERS[server](facts, path)}


def _postgresql(facts: Facts, path: str) -> Pairs:
    """What ALTER SYSTEM and `pg_basebackup -R` write goes before all other files."""
    pairs = list(_postgresql_file(facts, path, (path,)))
    yield from pairs
    written = posixpath.join(_beside(path, dict(pairs).get("data_directory", ".")), "postgresql.auto.conf")
    if facts.kind(written) != "missing":
        yield from _postgresql_file(facts, written, (written,))


def _postgresql_file(facts: Facts, path: str, way: tuple[str, ...]) -> Pairs:
    for number, line in _lines(facts, way):
        if not (found := _POSTGRESQL.fullmatch(line)):
            raise Unmet(f"{path}:{number} is not a setting that PostgreSQL can read")
        name, value = found[1].lower(), found[3] or re.sub(r"\\(.)|'(')", r"\1\2", found[2])
        if name not in ("include", "include_if_exists", "include_dir"):
            yield name, value
            continue
        named = _beside(path, value)
        for file in _files_in(facts, named, "*.conf") if name == "include_dir" else (named,):
            if name != "include_if_exists" or facts.kind(file) != "missing":
                yield from _postgresql_file(facts, file, (*way, file))


def _mariadb(facts: Facts, path: str, above: tuple[str, ...] = ()) -> Pairs:
    way, is_for_server = (*above, path), False
    for _number, line in _lines(facts, way):
        if found := re.fullmatch(r"!\s*include(dir)?\s+(.+)", line):
            named = _beside(path, found[2])
            for file in _files_in(facts, named, "*.cnf") if found[1] else (named,):
                if facts.kind(file) != "missing":
                    yield from _mariadb(facts, file, way)
        elif line.startswith("["):
            is_for_server = bool(_SERVER_GROUP.fullmatch(line[1:].partition("]")[0].rstrip().lower()))
        elif is_for_server and not line.startswith(";"):
            name, equals, rest = line.partition("=")
            value = _MARIADB_VALUE.match(rest) if equals and "#" not in name else None
            name = setting_name(name.partition("#")[0].strip()).removeprefix("loose_")
            yield name, "on" if value is None else "".join(value.groups("")).strip()


def _redis(facts: Facts, path: str, above: tuple[str, ...] = ()) -> Pairs:
    way = (*above, path)
    for _number, line in _lines(facts, way):
        name, *values = (word.text for word in split(line))
        if name.lower() == "user" and values:
            yield f"user-{values[0]}", " ".join(values[1:])
        if name.lower() != "include" or not values:
            yield _REDIS_ALIASES.get(name.lower(), name), " ".join(values)
            continue
        named = _beside(path, values[0])
        for file in _files_in(facts, *posixpath.split(named)) if re.search(r"[*?[]", named) else (named,):
            yield from _redis(facts, file, way)


def _lines(facts: Facts, way: tuple[str, ...]) -> Iterator[tuple[int, str]]:
    """The lines of the last of these files, each of which includes the next, without empty ones and comments."""
    if way[-1] in way[:-1] or len(way) > SERVERS_DEPTH:
        raise Unmet(f"the includes of {way[0]} form a loop, or have more than {SERVERS_DEPTH} levels")
    lines = enumerate((line.strip(" \t\r") for line in facts.text(way[-1]).split("\n")), start=1)
    return ((number, line) for number, line in lines if line.strip() and not line.lstrip().startswith("#"))


def _beside(path: str, name: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(path), name))


def _files_in(facts: Facts, folder: str, pattern: str) -> list[str]:
    return sorted(file for file in facts.lines("names", folder) if fnmatchcase(posixpath.basename(file), pattern))


READERS: Final[dict[str, Callable[[Facts, str], Pairs]]] = {
    "postgresql": _postgresql,
    "mariadb": _mariadb,
    "redis": _redis,
}
