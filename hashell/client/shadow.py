"""Shadow configurations, to try changes without touching the cluster: one file each, below XDG_STATE_HOME."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec

from hashell.client.draft_files import place_of
from hashell.client.offline_commit import Known, locked
from hashell.client.port import Client, SavedDraft
from hashell.errors import Refused
from hashell.files import install_file, make_folder
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.model.ids import NO_EPOCH, Version, is_id
from hashelld.wire import client as wire


class FileShadows:
    """The shadows of one cluster, in a folder that only their owner can read."""

    __slots__ = ("folder",)

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def names(self) -> tuple[str, ...]:
        """The names of all shadows, sorted."""
        try:
            return tuple(sorted(path.name for path in self.folder.iterdir() if is_id(path.name)))
        except FileNotFoundError:
            return ()
        except OSError as error:
            raise Refused(f"{self.folder}: {error.strerror}") from None

    def find(self, name: str) -> SavedDraft | None:
        """The shadow with this name."""
        path = self._path(name)
        try:
            return msgspec.msgpack.decode(path.read_bytes(), type=SavedDraft)
        except FileNotFoundError:
            return None
        except OSError as error:
            raise Refused(f"{path}: {error.strerror}") from None
        except msgspec.MsgspecError as error:
            raise Refused(f"The shadow {name} cannot be read ({error}): cib delete {name}") from None

    def put(self, name: str, saved: SavedDraft) -> None:
        """Write a shadow. The file is replaced atomically."""
        dated = msgspec.structs.replace(saved, at_ms=time.time_ns() // 1_000_000)
        make_folder(self.folder, 0o700)
        install_file(self._path(name), msgspec.msgpack.encode(dated))

    def remove(self, name: str) -> None:
        """Delete a shadow."""
        try:
            self._path(name).unlink(missing_ok=True)
        except OSError as error:
            raise Refused(f"{self._path(name)}: {error.strerror}") from None

    def client(self, name: str, live: Client) -> Client:
        """A client of the shadow: commits change the shadow, the status comes from the cluster."""
        return ShadowClient(self, name, live)

    def _path(self, name: str) -> Path:
        if not is_id(name):
            raise Refused(f"'{name}' is not a valid name for a shadow. Use a letter or _, then letters, digits, _ . -")
        return self.folder / name


class ShadowClient:
    """The client of a shadow."""

    __slots__ = ("_known", "_live", "_name", "_shadows")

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


def shadows_of(environment: Mapping[str, str], cluster: str) -> FileShadows | None:
    """The shadows of a cluster; None if the user has no home directory."""
    place = place_of(environment, "shadows", cluster)
    return None if place is None else FileShadows(place)
