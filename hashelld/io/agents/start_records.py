"""The records of what this node runs, one file for each instance.

They are written without fsync: they have to outlast the daemon, and after a reboot nothing runs.
"""

from __future__ import annotations

import shutil
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashelld.cib.digest import digest
from hashelld.config.reading import content_of
from hashelld.io.agents.state_folder import write_private
from hashelld.model.ids import ResourceId
from hashelld.wire.started import StartRecord
from hashelld.wire.undecodable import UNDECODABLE


_FOLDER: Final = "hashelld.started"
LAST_BOOT: Final = "last-boot"
_OWNER: Final = "owner"


def inherit_started(
    folder: Path, previous: int, counter: int, life: str, *, has_log: bool = True
) -> tuple[StartRecord, ...]:
    """The records of the daemon before, in this `life_of_machine`.

    If the store has counted a later daemon, that was of an older release, and has not kept them true. Without a log,
    all resources would look deleted, and be stopped before the configuration is restored.
    """
    place, records = folder / _FOLDER, []
    with suppress(OSError, *UNDECODABLE):
        noted, noted_life = msgspec.json.decode(content_of(place / _OWNER), type=tuple[int, str])
        if noted < previous or noted_life != life or not has_log:
            shutil.rmtree(place)
    with suppress(OSError):
        (place / _OWNER).unlink(missing_ok=True)  # On a full disk, an old counter must not stay.
        _write(place / _OWNER, (counter, life))
    for file in sorted(place.glob("*.json")):
        with suppress(OSError, *UNDECODABLE):
            records.append(msgspec.json.decode(content_of(file), type=StartRecord))
    return tuple(records)


def is_first_since_boot(state: Path, previous: int, counter: int, life: str) -> bool:
    """Is it certain that the daemon before ran in an earlier `life_of_machine`? Notes this one for the next."""
    file, is_first = state / LAST_BOOT, False
    with suppress(OSError, *UNDECODABLE):
        noted, noted_life = msgspec.json.decode(content_of(file), type=tuple[int, str])
        is_first = noted == previous and noted_life != life
    try:
        _write(file, (counter, life))
    except OSError:
        return False  # The store may not count this daemon either, so the next one would read the same.
    return is_first


def keep_started(folder: Path, resource: ResourceId, record: StartRecord | None) -> None:
    """Write or delete the record of an instance. `OSError` if that fails."""
    file = folder / _FOLDER / f"{digest(resource)}.json"  # An id may be longer than the name of a file.
    if record is None:
        file.unlink(missing_ok=True)
    else:
        _write(file, record)


def _write(file: Path, value: object) -> None:
    try:
        write_private(file, value)
    except FileNotFoundError:
        file.parent.mkdir(mode=0o700, exist_ok=True)
        write_private(file, value)
