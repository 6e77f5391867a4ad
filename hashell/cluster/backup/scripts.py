"""The scripts that read and change a node, and the reading of their answers.

They need no hashell on the node, so its release does not matter.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Final

import msgspec

from hashell.cluster.backup.contents import File
from hashell.cluster.config_files import RECORD_NAME
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.cluster.stores import IS_BUSY
from hashell.errors import Refused
from hashell.session.restore_mark import MARK_NAME
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.wire.sector import PLACES_MAX, image_bytes


ASIDE: Final = "before-restore-"
"""Begins the name of the folder with what a restore has replaced. The time follows."""
_READ_FILES: Final = Script.beside(__file__, "read_files.sh").given(bytes_max=CONFIG_BYTES_MAX)
_LOOK_AT_STORES: Final = Script.beside(__file__, "look_at_stores.sh").given(mark_name=MARK_NAME)
_READ_STORE: Final = Script.beside(__file__, "read_store.sh").given(prefix=ASIDE)
_WRITE_FILES: Final = Script.beside(__file__, "write_files.sh")
_MARK: Final = Script.beside(__file__, "mark.sh")
_READ_DISK: Final = Script.beside(__file__, "read_disk.sh").given(size=image_bytes(PLACES_MAX))

Read = Callable[[str, Script], Answer]
"""Runs a script that only reads, on the machine of this name or address."""


def succeeded(answer: Answer) -> Answer:
    """The answer of a script that has succeeded; else `Refused`."""
    if answer.code != 0:
        raise Refused(answer.error)
    return answer


def reading(
    files: Mapping[str, str], optional: Mapping[str, str], folders: Mapping[str, str], service: Service = PLAIN
) -> Script:
    """Tell files, files that need not exist, and all files of folders. Each is given as its name and its path."""
    return _READ_FILES.given(files=_pairs(files), optional=_pairs(optional), folders=_pairs(folders), unit=service.unit)


def _pairs(paths: Mapping[str, str]) -> list[str]:
    return [word for pair in paths.items() for word in pair]


def files_in(answer: Answer) -> dict[str, File]:
    """The files that `reading` has told, by their names. `Refused` if one is not whole."""
    found = {}
    try:
        for name, rights, size, content in answer.rows("file"):
            mode, *owners = rights.decode(errors="replace").split(" ")
            if int(size) != len(content):
                raise Refused(f"{name.decode(errors='replace')} was not read completely")
            found[name.decode(errors="replace")] = _owned(File(content=content, mode=int(mode, 8) & 0o777), owners)
    except ValueError:
        raise Refused("its answer is damaged") from None
    return found


def _owned(file: File, owners: list[str]) -> File:
    """The file with its user and group. It stays root's if they have no names, or a backup cannot hold these."""
    try:
        user, group = ("root" if name == "UNKNOWN" else name for name in owners)
        return msgspec.convert({**msgspec.structs.asdict(file), "user": user, "group": group}, File)
    except (ValueError, msgspec.ValidationError):
        return file


def looking(states: Iterable[str], service: Service = PLAIN) -> Script:
    """Tell whether a daemon runs, and what these state directories hold. The first is that of the new cluster."""
    return IS_BUSY.given(unit=service.unit) + _LOOK_AT_STORES.given(states=list(states))


def reading_store(state: str, number: int) -> Script:
    """Tell a store of this state directory, if it has so many. The latest has the number 1."""
    return _READ_STORE.given(state=state, number=number)


def writing(state: str, aside: str, private: str, files: Mapping[str, File], service: Service = PLAIN) -> Script:
    """Write files by their paths. `private` is a folder for root alone.

    What they replace, and the record of an unfinished `cluster reconfigure`, go to the folder `aside` in `state`.
    """
    return _WRITE_FILES.given(
        state=state,
        aside=f"{state}/{aside}",
        private=private,
        record=service.own_file(RECORD_NAME),
        files=[
            (path, f"{file.mode:o}", file.user, file.group, len(file.content), file.content)
            for path, file in files.items()
        ],
    )


def marking(state: str, mark: str) -> Script:
    """Write the mark of a restore."""
    return _MARK.given(path=f"{state}/{MARK_NAME}", text=mark)


def reading_disk(path: str) -> Script:
    """Tell what a quorum disk holds."""
    return _READ_DISK.given(path=path)
