"""Finds and reads the files that resources name, on this machine."""

from __future__ import annotations

import glob
import grp
import hashlib
import hmac
import os
import pwd
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashell.client.secret_files import read_secret
from hashell.cluster.deep_check.messages import FileState, Named, Origin
from hashell.cluster.deep_check.paths import folders_above, named_by_unit
from hashelld.config.reading import text_in
from hashelld.model.agents.units import unit_files
from hashelld.model.secrecy.references import SecretRefused


_ELF: Final = b"\x7fELF"
_LEFT_OVER: Final = ("~", ".swp", ".dpkg-old", ".dpkg-dist", ".ucf-old", ".ucf-dist", ".rpmnew", ".rpmsave", ".pyc")
"""What editors, package managers and Python leave in a folder."""


class LocalFiles:
    """Collects the states of files. Each is read once, however many resources name it."""

    def __init__(self, key: bytes) -> None:
        self._key = key
        self.states: dict[str, FileState] = {}
        self.real_paths: dict[str, str] = {}

    def look_at(self, named: Named) -> Named:
        """Note what a path stands for here, and return it with that."""
        paths = list(_tree(named.path)) if named.is_tree else [named.path]
        ways = (named.path, *paths, *map(os.path.realpath, paths))
        for folder in {folder for path in ways for folder in folders_above(path)}:
            self._note(folder, named)
        states = {_as_text(path): self._note(path, named) for path in paths}
        found = (path for path, state in states.items() if state and (named.is_tree or not state.is_folder))
        return replace(named, found=tuple(found))

    def _note(self, path: str, named: Named) -> FileState | None:
        name = _as_text(path)
        if (known := self.states.get(name)) and (known.digest or known.is_folder):
            return known
        if (real := os.path.realpath(path)) != path:
            self.real_paths[name] = _as_text(real)
        try:
            state = self._state(Path(path), named)
        except (OSError, SecretRefused) as error:
            why = error.strerror if isinstance(error, OSError) else str(error).removeprefix(f"{path}: ")
            state = FileState(error=str(why)) if os.path.exists(path) else None
        if state is not None:
            self.states[name] = state
        return state

    def _state(self, path: Path, named: Named) -> FileState | None:
        """Devices, pipes and sockets are never opened. A link to /dev/null masks a unit, and is an empty file."""
        found = path.stat()
        if not (stat.S_ISREG(found.st_mode) or stat.S_ISDIR(found.st_mode) or path.samefile(os.devnull)):
            return None
        state = FileState(
            is_folder=stat.S_ISDIR(found.st_mode),
            mode=found.st_mode & 0o777,
            owner=_owner(found),
            changed_s=int(found.st_mtime),
            link=_as_text(str(path.readlink())) if path.is_symlink() else "",
        )
        if state.is_folder or (named.may_be_data and not state.mode & 0o111):
            return state
        if named.origin is Origin.SECRET:  # Its line end is no part of it.
            return replace(state, digest=self._keyed(read_secret(path.name, str(path.parent)).encode()))
        with path.open("rb") as file:
            is_compiled = file.peek(len(_ELF)).startswith(_ELF)
            digest = hashlib.file_digest(file, "sha256").digest()
        return replace(state, digest=self._keyed(digest), is_compiled=is_compiled)

    def _keyed(self, content: bytes) -> str:
        return hmac.digest(self._key, content, "sha256").hex()


def files_of_unit(unit: str, folders: Sequence[Path]) -> Iterator[Named]:
    """A unit's files and drop-ins, and what these name. Those in /run are generated, also by the cluster."""
    kept = list(dict.fromkeys(folder.resolve() for folder in folders if not folder.is_relative_to("/run")))
    names = unit_files(unit)
    files = [folder / name for name in names for folder in kept]
    main = [file.resolve() for file in files if file.is_file()][:1]
    with_alias = dict.fromkeys((*names, *(file.name for file in main)))
    drop_in_folders = [folder / f"{name}.d" for folder in kept for name in with_alias]
    yield from (Named(origin=Origin.UNIT, path=str(file)) for file in files)
    yield from (Named(origin=Origin.UNIT, path=f"{folder}/*.conf", is_tree=True) for folder in drop_in_folders)
    drop_ins = {file.name: file for folder in reversed(drop_in_folders) for file in folder.glob("*.conf")}
    texts = []
    for file in (*main, *(drop_ins[name] for name in sorted(drop_ins))):
        with suppress(OSError):  # The comparison of this file tells the error.
            texts.append(text_in(file))
    yield from named_by_unit(texts)


def _tree(pattern: str) -> Iterator[str]:
    for top in [pattern] if os.path.lexists(pattern) else sorted(glob.glob(pattern)):  # noqa: PTH207 - it is absolute
        yield top
        for folder, folders, files in os.walk(top):
            folders[:] = sorted(name for name in folders if name not in (".git", "__pycache__"))
            yield from (f"{folder}/{name}" for name in (*folders, *sorted(files)) if not name.endswith(_LEFT_OVER))


def _owner(found: os.stat_result) -> str:
    user, group = str(found.st_uid), str(found.st_gid)
    with suppress(KeyError):
        user = pwd.getpwuid(found.st_uid).pw_name
    with suppress(KeyError):
        group = grp.getgrgid(found.st_gid).gr_name
    return f"{user}:{group}"


def _as_text(path: str) -> str:
    """JSON cannot carry a name that is not UTF-8."""
    return os.fsencode(path).decode(errors="backslashreplace")
