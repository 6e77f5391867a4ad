"""Writes the programs into a folder and removes them again, without touching the files of others."""

from __future__ import annotations

import os
from collections.abc import Mapping
from enum import Enum
from pathlib import Path
from typing import Final

from hashell.errors import Refused
from hashell.files import Writing, make_folder, usual_umask, write_file
from hashelld.agents.shims.scripts import MARK
from hashelld.config.reading import content_of


_MODE: Final = 0o755
_SHOWN_MAX: Final = 3


class Place(Enum):
    """What is in a folder under the name of a program."""

    FREE = "free"
    CURRENT = "installed"
    OLD = "of another version"
    FOREIGN = "not ours"


def place_of(path: Path, script: str) -> Place:
    """What is at this path. Only a script that `install` wrote is ours; a link never is."""
    if path.is_symlink():
        return Place.FOREIGN
    try:
        found = content_of(path)
    except (FileNotFoundError, NotADirectoryError):
        return Place.FREE
    except OSError:
        return Place.FOREIGN
    if found == script.encode():
        return Place.CURRENT
    return Place.OLD if found.split(b"\n")[1:2] == [MARK.encode()] else Place.FOREIGN


def write(folder: Path, scripts: Mapping[str, str]) -> None:
    """Write the scripts; whoever calls one at the same time gets the old or the new one."""
    with usual_umask():
        make_folder(folder)
    for name, script in scripts.items():
        write_file(folder / name, script, Writing.INSTALL, mode=_MODE)


def remove(folder: Path, names: tuple[str, ...]) -> None:
    """Remove these programs."""
    try:
        for name in names:
            (folder / name).unlink(missing_ok=True)
    except OSError as failure:
        raise Refused(f"{failure.filename}: {failure.strerror}") from None


def path_advice(folder: Path, names: tuple[str, ...], search: str) -> str:
    """What the variable PATH needs so that these programs are found; empty if nothing."""
    folders = [Path(one) for one in search.split(os.pathsep) if one]
    folders = [one for one in folders if one == folder or not one.is_symlink()]  # /sbin is /usr/sbin.
    before = folders[: folders.index(folder)] if folder in folders else folders
    hidden = {one: [name for name in names if os.access(one / name, os.X_OK)] for one in dict.fromkeys(before)}
    first = [f"{one} has its own {_some(found)}" for one, found in hidden.items() if found]
    if folder in folders and not first:
        return ""
    reason = f"{'; '.join(first)}. " if first else ""
    return f'{reason}Put the directory first in PATH: export PATH="{folder}:$PATH"'


def _some(names: list[str]) -> str:
    """The first names, and how many others there are."""
    more = len(names) - _SHOWN_MAX
    return f"{', '.join(names[:_SHOWN_MAX])} and {more} more" if more > 0 else ", ".join(names)
