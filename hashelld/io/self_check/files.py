"""Looks for agents, units and secrets. It starts no program: units are found where systemd would find them."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from hashelld.agents.needs import Need
from hashelld.io.agents.secrets import Secrets
from hashelld.model.agents.units import UNIT_PATH, unit_files
from hashelld.model.secrecy.references import SecretRefused, path_of
from hashelld.wire.self_check import AGENT, SECRET, UNIT


RUN_FOLDER: Final = "/run/systemd/units"
"""systemd keeps a link `invocation:UNIT` here from a unit's first process until the unit is inactive or has failed."""
_WITHOUT_FILE: Final = (".device", ".slice")

_Listings = dict[str, frozenset[str]]


class _Flaw(NamedTuple):
    paths: Sequence[str]
    """Where the file is, or could be."""
    why: str = ""


class Files:
    """The files of this machine. Any call may hang with a file system."""

    def __init__(self, secrets: str, unit_folders: Sequence[str] = UNIT_PATH) -> None:
        self._secrets, self._unit_folders = secrets, unit_folders
        self._usable: dict[str, tuple[int, ...]] = {}
        """How each secret's file looked when it was last found usable. It is read again only when that changes."""

    def flaws(self, needs: Sequence[Need]) -> dict[Need, str]:
        """The needs for files that are not met, each with `Lack.why`."""
        has_units = any(need.kind == UNIT for need in needs)
        folders = dict(_listings(self._unit_folders if has_units else ()))
        found = ((need, self._flaw(need, folders)) for need in needs)
        return {need: flaw.why for need, flaw in found if flaw and not _is_provided(flaw.paths, need.provided)}

    def unmounted(self, needs: Sequence[Need]) -> tuple[Need, ...]:
        """The agents and secrets that are away because another resource has not mounted or linked their place."""
        found = ((need, self._flaw(need, {})) for need in needs if need.provided and need.kind in (AGENT, SECRET))
        return tuple(one for one, flaw in found if flaw and _is_provided(flaw.paths, _vacant(one.provided)))

    def running(self, needs: Sequence[Need], run_folder: str = RUN_FOLDER) -> tuple[Need, ...]:
        """Those of the needed units that run."""
        units = [need for need in needs if need.kind == UNIT]
        folders = dict(_listings(self._unit_folders if units else ()))
        return tuple(
            one for one in units if os.path.lexists(f"{run_folder}/invocation:{_real_name(one.name, folders)}")
        )

    def _flaw(self, need: Need, folders: _Listings) -> _Flaw | None:
        if need.kind == SECRET:
            return self._secret_flaw(need.name)
        for path in need.programs:
            if (status := _status(path)) is not None:
                is_usable = stat.S_ISREG(status.st_mode) and os.access(path, os.X_OK if need.is_executed else os.R_OK)
                return None if is_usable else _Flaw((path,), f"{path} is not executable")
        if need.kind == UNIT:
            return _unit_flaw(need, folders)
        return _Flaw(need.programs) if need.kind == AGENT else None

    def _secret_flaw(self, name: str) -> _Flaw | None:
        path = self._secrets
        try:
            path = path_of(self._secrets, name)
            status = os.lstat(path)
            looks = (status.st_ino, status.st_ctime_ns, status.st_size, status.st_mode, status.st_uid)
            if self._usable.get(name) != looks:
                Secrets(self._secrets).check(name)
                self._usable[name] = looks
        except FileNotFoundError:
            return _Flaw((path,))
        except OSError as failure:
            return _Flaw((path,), f"{path}: {failure.strerror}")
        except SecretRefused as refusal:
            return _Flaw((), str(refusal).removeprefix("secret "))
        return None


def _listings(folders: Iterable[str]) -> Iterator[tuple[str, frozenset[str]]]:
    for folder in folders:
        with suppress(FileNotFoundError, NotADirectoryError, PermissionError):
            yield folder, frozenset(os.listdir(folder))  # noqa: PTH208 - names, not paths


def _real_name(unit: str, folders: _Listings) -> str:
    """The unit that an alias stands for; otherwise the unit itself."""
    paths = (f"{folder}/{unit}" for folder, listed in folders.items() if unit in listed)
    return unit if "@" in unit else next((Path(os.path.realpath(path)).name for path in paths), unit)


def _unit_flaw(need: Need, folders: _Listings) -> _Flaw | None:
    """The first file with the unit's name counts. One that is empty, or a link to /dev/null, masks the unit."""
    names = unit_files(need.name)
    for path in (f"{folder}/{name}" for name in names for folder, listed in folders.items() if name in listed):
        status = _status(path)
        target = Path(os.path.realpath(path)) if status is None else None
        if target is not None and str(target.parent) in map(os.path.realpath, folders):
            # An alias counts by its name, in whichever folder that unit is.
            status = next(filter(None, (_status(f"{folder}/{target.name}") for folder in folders)), None)
        if status is None:
            return _Flaw((path,), f"{path} is a link to a missing file")
        return None if status.st_size else _Flaw((), "it is masked")
    paths = (f"{folder}/{name}" for name in names for folder in folders)
    return None if need.name.endswith(_WITHOUT_FILE) else _Flaw((*need.programs, *paths))


def _status(path: str) -> os.stat_result | None:
    try:
        return os.stat(path)  # noqa: PTH116 - a Path costs more than the call
    except OSError:
        return None


def _vacant(paths: Iterable[str]) -> list[str]:
    """Those at which nothing is mounted or linked. One that gives an error may be a mount whose disk has failed."""
    found = []
    for path in paths:
        try:
            if not (stat.S_ISLNK(os.lstat(path).st_mode) or os.path.ismount(path)):
                found.append(path)
        except FileNotFoundError:
            found.append(path)
        except (OSError, ValueError):
            continue
    return found


def _is_provided(paths: Iterable[str], provided: Sequence[str]) -> bool:
    """Does one of the paths lead to something that another resource mounts or links?"""
    folders = tuple(f"{os.path.realpath(one)}/" for one in provided if "\0" not in one)
    return bool(folders) and any(f"{os.path.realpath(path)}/".startswith(folders) for path in paths)
