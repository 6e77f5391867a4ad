"""Shadow configurations, to try changes without touching the cluster: one file each.

hashell's own are below XDG_STATE_HOME, and remember the configuration that they started from. Those of `crm` and
`crm_shadow` are CIB files, because their callers read and copy them. Every program finds both kinds.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.draft_files import place_of
from hashell.client.offline import OfflineClient
from hashell.client.offline_commit import Known, locked
from hashell.client.port import Client, SavedDraft
from hashell.client.variables import SHADOW, shadow_folder
from hashell.errors import Refused
from hashell.files import Writing, make_folder, write_file
from hashell.settings import DEMO_FOLDER
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.config.reading import content_of
from hashelld.model.ids import NO_EPOCH, Version, is_id
from hashelld.wire import client as wire
from hashelld.wire.undecodable import UNDECODABLE


_PREFIX: Final = "shadow."


class FileShadows:
    """The shadows of one cluster: its own in a folder that only their owner can read, and CIB files in another."""

    def __init__(self, folder: Path | None, files: Path | None = None) -> None:
        self.folder = folder
        self._files = files

    def names(self) -> tuple[str, ...]:
        """The names of all shadows, sorted."""
        own = (name for name in _listed(self.folder) if is_id(name))
        files = (name.removeprefix(_PREFIX) for name in _listed(self._files) if name.startswith(_PREFIX))
        return tuple(sorted({*own, *files}))

    def file_of(self, name: str) -> str:
        """The path of a shadow that is a CIB file; empty for all other names."""
        own, file = self._own(name), self._file(name)
        return str(file) if _exists(file) and not _exists(own) else ""

    def find(self, name: str) -> SavedDraft | None:
        """The shadow with this name."""
        if file := self.file_of(name):
            found = OfflineClient(file, is_shadow=True).ask(wire.GetCib())
            assert isinstance(found, wire.CibIs)
            at_ms = Path(file).stat().st_mtime_ns // 1_000_000
            return SavedDraft(base=found.version, original=found.cib, cib=found.cib, at_ms=at_ms)
        path = self._own(name)
        try:
            return None if path is None else msgspec.msgpack.decode(content_of(path), type=SavedDraft)
        except FileNotFoundError:
            return None
        except OSError as error:
            raise Refused(f"{path}: {error.strerror}") from None
        except UNDECODABLE as error:
            raise Refused(f"The shadow {name} cannot be read ({error}): cib delete {name}") from None

    def put(self, name: str, saved: SavedDraft) -> None:
        """Write a shadow of hashell's own kind. The file is replaced atomically."""
        if self.folder is None:
            raise Refused("Shadows cannot be stored: neither XDG_STATE_HOME nor HOME is set.")
        if not is_id(name):
            raise Refused(f"'{name}' is not a valid name for a shadow. Use a letter or _, then letters, digits, _ . -")
        dated = msgspec.structs.replace(saved, at_ms=time.time_ns() // 1_000_000)
        replaced = self.file_of(name)
        make_folder(self.folder, 0o700)
        write_file(self.folder / name, msgspec.msgpack.encode(dated), Writing.INSTALL)
        _remove(Path(replaced) if replaced else None)

    def put_file(self, name: str, text: str) -> None:
        """Write a shadow that is a CIB file."""
        file = self._file(name)
        if self._files is None:
            raise Refused("Shadows cannot be stored: neither CIB_shadow_dir nor HOME is set.")
        if file is None:
            raise Refused(f"'{name}' is not a valid name for a shadow: it must not be empty, or contain a /")
        make_folder(self._files, 0o750)
        write_file(file, text, Writing.INSTALL)
        _remove(self._own(name))

    def remove(self, name: str) -> None:
        """Delete a shadow."""
        _remove(self._file(name) if self.file_of(name) else self._own(name))

    def client(self, name: str, live: Client) -> Client:
        """A client that changes the shadow. A CIB file has its own status; other shadows the cluster's."""
        file = self.file_of(name)
        return OfflineClient(file, is_shadow=True) if file else ShadowClient(self, name, live)

    def _own(self, name: str) -> Path | None:
        return self.folder / name if self.folder is not None and is_id(name) else None

    def _file(self, name: str) -> Path | None:
        return self._files / f"{_PREFIX}{name}" if self._files is not None and name and "/" not in name else None


def _listed(folder: Path | None) -> list[str]:
    try:
        return [] if folder is None else [path.name for path in folder.iterdir()]
    except FileNotFoundError:
        return []
    except OSError as error:
        raise Refused(f"{folder}: {error.strerror}") from None


def _exists(path: Path | None) -> bool:
    try:
        return path is not None and path.exists()
    except OSError as error:
        raise Refused(f"{path}: {error.strerror}") from None


def _remove(path: Path | None) -> None:
    try:
        if path is not None:
            path.unlink(missing_ok=True)
    except OSError as error:
        raise Refused(f"{path}: {error.strerror}") from None


class ShadowClient:
    """The client of a shadow."""

    def __init__(self, shadows: FileShadows, name: str, live: Client) -> None:
        self._shadows = shadows
        self._name = name
        self._live = live
        self._known = Known()

    @property
    def name(self) -> str:
        """The name for the prompt."""
        return self._name

    @property
    def has_cluster(self) -> bool:
        """Does a cluster carry out what is committed?"""
        return False

    @property
    def software(self) -> str:
        """What answers."""
        return self._live.software

    @property
    def socket(self) -> str:
        """That of the cluster's daemon."""
        return self._live.socket

    def refusal(self, level: str, command: str) -> str:
        """What the cluster refuses, its shadow refuses too."""
        return self._live.refusal(level, command)

    def daemon_pid(self) -> int | None:
        """None: a shadow has no daemon."""
        return None

    def another(self) -> ShadowClient:
        """A second client of the same shadow, for another thread."""
        return ShadowClient(self._shadows, self._name, self._live.another())

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Answer from the shadow; status and history come from the cluster."""
        match request:
            case wire.GetCib(serial=None):
                version, saved = self._read()
                return wire.CibIs(version, digest(saved.cib), saved.cib)
            case wire.MakeCommit():
                return self._commit(request)
            case wire.GetStatus():
                status = self._live.ask(request, timeout_ms)
                version, _kept = self._read()
                is_status = isinstance(status, wire.StatusIs)
                return msgspec.structs.replace(status, version=version) if is_status else status
            case wire.GetCib() | wire.GetHistory() | wire.AskCommit() | wire.Subscribe():
                return self._live.ask(request, timeout_ms)
            case _:
                text = f"{self._name} is a shadow, so nothing is carried out. To return to the cluster: cib use"
                return wire.Refused("shadow", text)

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        """The changes in the cluster."""
        return self._live.events(timeout_ms)

    def close(self) -> None:
        """Does nothing: the caller closes the cluster's client."""

    def _commit(self, request: wire.MakeCommit) -> wire.Answer:
        with locked(str(self._shadows.folder)):
            version, saved = self._read()
            after = self._known.result(request, version, saved.cib, f"the shadow {self._name}")
            if not isinstance(after, Cib):
                return after
            changed = msgspec.structs.replace(saved, cib=after, serial=saved.serial + 1)
            self._shadows.put(self._name, changed)
        self._known.add(_version(changed), after)
        return wire.Committed(_version(changed))

    def _read(self) -> tuple[Version, SavedDraft]:
        saved = self._shadows.find(self._name)
        if saved is None:
            raise Refused(f"The shadow '{self._name}' no longer exists. To return to the cluster: cib use")
        self._known.add(_version(saved), saved.cib)
        return _version(saved), saved


def _version(saved: SavedDraft) -> Version:
    return Version(NO_EPOCH, saved.serial)


def shadows_of(environment: Mapping[str, str], cluster: str) -> FileShadows:
    """The shadows of a cluster. A demo does not see the CIB files of the machine, unless a variable names one."""
    files = "" if environment.get(DEMO_FOLDER) and not environment.get(SHADOW) else shadow_folder(environment)
    return FileShadows(place_of(environment, "shadows", cluster), Path(files) if files else None)
