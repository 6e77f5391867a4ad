"""Who changed the configuration and when, from the copies that Pacemaker keeps of earlier configurations."""

from __future__ import annotations

import time
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.pacemaker.snapshot import Snapshot, author_of, version_of
from hashell.errors import Refused
from hashelld.cib.agents_values import usual_agent
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.summary import Summaries
from hashelld.cib.xml.read import XmlRefused, read_configuration
from hashelld.cib.xml.tree import Element, read_tree
from hashelld.config.reading import end_of, text_in
from hashelld.model.ids import Version
from hashelld.wire import client as wire
from hashelld.wire.log import Author


FOLDER: Final = Path("/var/lib/pacemaker/cib")
NEWEST: Final = "cib.xml"
LOG_TAIL_BYTES: Final = 4 * 1024 * 1024
LOG: Final = Path("/var/log/pacemaker/pacemaker.log")
PACEMAKER_COPIES: Final = 101
"""Pacemaker keeps a hundred earlier configurations."""
_LOOKS_MAX: Final = 20
_AGAIN_S: Final = 0.01
_SETTINGS: Final = (Path("/etc/default/pacemaker"), Path("/etc/sysconfig/pacemaker"))


class Copy(msgspec.Struct, frozen=True):
    """An earlier configuration, and who made it."""

    version: Version
    cib: Cib
    at_ms: int
    author: Author


class Archive:
    """The copies on this node. A copy is read only once."""

    def __init__(self, folder: Path = FOLDER) -> None:
        self._folder = folder
        self._read: dict[tuple[str, int], Copy | None] = {}

    def entries(self, limit: int, present: Snapshot, *, with_agents: bool = False) -> wire.HistoryIs:
        """The newest commits, the newest last. Pacemaker writes its copy only after it has announced a change.

        It does not tell which commits are agents', but the names of the values do.
        """
        copies = [copy for copy in self._copies(limit + 1) if copy.version < present.version]
        copies.append(Copy(present.version, present.cib, _written_ms(present.root), author_of(present.root)))
        del copies[: -limit - 1]
        oldest = [] if len(copies) > limit else [_entry(None, copy) for copy in copies[:1]]
        found = (*oldest, *(_entry(*pair) for pair in pairwise(copies)))
        return wire.HistoryIs(tuple(entry for entry in found if with_agents or not entry.agent))

    def at(self, serial: int) -> Copy | None:
        """The copy of a version, if it is still there."""
        return next((copy for copy in self._copies(PACEMAKER_COPIES) if copy.version.serial == serial), None)

    def after(self, base: Version, limit: int) -> Cib | None:
        """The configuration that followed a version; None if it is not among the newest copies."""
        return next((copy.cib for copy in self._copies(limit) if copy.version.serial == base.serial + 1), None)

    def _copies(self, limit: int) -> list[Copy]:
        """The first copy of each version. Pacemaker 3 writes another, with a new time, when an attribute changes."""
        found: dict[Version, Copy] = {}
        for path, changed_ns in self._files():
            key = path.name, changed_ns
            if key not in self._read:
                self._read[key] = _copy(path)
            copy = self._read[key]
            if copy is not None and found.get(copy.version, copy).cib == copy.cib:
                found[copy.version] = copy
            if len(found) >= limit:
                break
        return [found[version] for version in sorted(found)]

    def _files(self) -> Iterator[tuple[Path, int]]:
        """The files, the newest first."""
        try:
            older = [(path, _changed_ns(path)) for path in self._folder.glob("cib-*.raw")]
            yield self._folder / NEWEST, self._newest_ns()
        except PermissionError:
            raise Refused(
                f"Only root and hacluster may read the history of Pacemaker ({self._folder}): use sudo."
            ) from None
        except OSError as error:
            raise Refused(f"{self._folder}: {error.strerror}") from None
        yield from sorted(((path, at) for path, at in older if at), key=lambda file: -file[1])

    def _newest_ns(self) -> int:
        """When the present configuration was written. While Pacemaker replaces the file, there is none for a moment."""
        path = self._folder / NEWEST
        for _ in range(_LOOKS_MAX):
            if changed_ns := _changed_ns(path):
                return changed_ns
            time.sleep(_AGAIN_S)
        return path.stat().st_mtime_ns


def _changed_ns(path: Path) -> int:
    """When a file was written; 0 if it has been deleted."""
    try:
        return path.stat().st_mtime_ns
    except FileNotFoundError:
        return 0


def _copy(path: Path) -> Copy | None:
    """A copy; None if it is empty, damaged, or was deleted meanwhile."""
    try:
        root = read_tree(text_in(path))
        cib = read_configuration(root, is_strict=False)
    except PermissionError:
        raise Refused(f"Only root and hacluster may read the history of Pacemaker ({path}): use sudo.") from None
    except (OSError, XmlRefused):
        return None
    return Copy(version_of(root), cib, _written_ms(root), author_of(root))


def _written_ms(root: Element) -> int:
    """`Mon Dec 21 07:55:14 2026`, in local time."""
    try:
        return int(time.mktime(time.strptime(root.get("cib-last-written") or "")) * 1000)
    except (ValueError, OverflowError):
        return 0


def _entry(before: Copy | None, after: Copy) -> wire.HistoryEntry:
    edits = () if before is None else difference(before.cib, after.cib)
    return wire.HistoryEntry(
        version=after.version,
        at_ms=after.at_ms,
        kind="commit",
        text="" if before is not None else "the oldest configuration that this node has kept",
        author=after.author,
        edits=edits,
        words="" if before is None else Summaries(before.cib).of(edits),
        agent=usual_agent(before.cib, edits) if before and after.author.command in ("crm_attribute", "") else "",
    )


def log_lines(limit: int) -> wire.LogIs:
    """The newest lines of Pacemaker's log on this node."""
    path = _log_file()
    try:
        lines = end_of(path, LOG_TAIL_BYTES).splitlines()
    except OSError as error:
        raise Refused(f"{path}: {error.strerror}") from None
    return wire.LogIs(tuple(lines[-limit:] if limit else ()))


def _log_file() -> Path:
    """The file that PCMK_logfile names, or the usual one."""
    for settings in _SETTINGS:
        try:
            lines = text_in(settings).splitlines()
        except OSError:
            continue
        for line in lines:
            name, _, value = line.partition("=")
            if name.strip() == "PCMK_logfile" and value.strip().strip("'\"").startswith("/"):
                return Path(value.strip().strip("'\""))
    return LOG
