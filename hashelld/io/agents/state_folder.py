"""The folder in which agents note what they run (HA_RSCTMP). Agents expect that it is empty after a reboot.

If it were not, a node would claim after a power failure that its resources run, and healthy ones would be stopped.
"""

from __future__ import annotations

import os
import shutil
from pathlib import Path
from typing import Final, TypeVar

import msgspec

from hashelld.config.reading import content_of, text_in
from hashelld.io.agents.journal import read_stat
from hashelld.model.ids import ResourceId
from hashelld.wire.attributes import KeptAttributes
from hashelld.wire.peer import Lease
from hashelld.wire.undecodable import UNDECODABLE


SYSTEM: Final = Path("/run/resource-agents")
"""/run is empty after a reboot."""
_MARK: Final = ".boot"
_DEVICES: Final = "hashelld.devices"
_ATTRIBUTES: Final = "hashelld.attributes"
_LEASES: Final = "hashelld.leases"
_CREATE: Final = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC
_BOOT_ID: Final = Path("/proc/sys/kernel/random/boot_id")
_OLD: Final = ("*.state", "*.pid", "iface-*", "pingd-*", "*_tomcatstate")
"""What agents left in the daemon's state directory, which earlier versions gave them as this folder."""

_Kept = TypeVar("_Kept")


def open_state_folder(state: Path, folder: Path, boot: str | None = None) -> None:
    """Create the folder. One that is on disk, in the daemon's state directory, is emptied after a reboot."""
    boot = text_in(_BOOT_ID).strip() if boot is None else boot
    if folder.is_relative_to(state):
        mark = folder / _MARK
        if not mark.is_file() or text_in(mark) != boot:  # Never rewritten: a full disk would empty it.
            if folder.exists():
                shutil.rmtree(folder)
            folder.mkdir(mode=0o755)
            mark.write_text(boot)
    else:
        folder.mkdir(mode=0o755, parents=True, exist_ok=True)
    _move_old_files(state, folder)


def started_devices(folder: Path) -> frozenset[ResourceId]:
    """The fencing devices that `keep_devices` noted last. If that cannot be read, they are just started again."""
    try:
        return frozenset(map(ResourceId, content_of(folder / _DEVICES).decode().splitlines()))
    except (OSError, UnicodeDecodeError):
        return frozenset()


def keep_devices(folder: Path, started: frozenset[ResourceId]) -> None:
    """Note which fencing devices are started, one on each line. `OSError` if that fails."""
    file = folder / _DEVICES
    file.unlink(missing_ok=True)
    if started:
        file.write_text("".join(f"{device}\n" for device in sorted(started)), encoding="utf-8")


def inherit_attributes(folder: Path, previous: int, counter: int) -> KeptAttributes | None:
    """The transient attributes that the daemon with the previous counter has kept."""
    return _inherit(folder / _ATTRIBUTES, previous, counter, tuple[int, KeptAttributes])


def keep_attributes(folder: Path, counter: int, kept: KeptAttributes | None) -> None:
    """Note the transient attributes, or that there are none. After an `OSError`, no older values are left."""
    _keep(folder / _ATTRIBUTES, counter, kept)


def inherit_leases(folder: Path, previous: int, counter: int, life: str) -> tuple[Lease, ...]:
    """The leases of tickets that the daemon with the previous counter has kept, in this `life_of_machine`."""
    kept = _inherit(folder / _LEASES, previous, counter, tuple[int, tuple[str, tuple[Lease, ...]]])
    return kept[1] if kept is not None and kept[0] == life else ()


def keep_leases(folder: Path, counter: int, leases: tuple[Lease, ...], life: str) -> None:
    """Note the leases of tickets. After an `OSError`, no older ones are left."""
    _keep(folder / _LEASES, counter, (life, leases) if leases else None)


def life_of_machine() -> str:
    """A text that changes with each boot, also that of a container: it keeps the kernel, and may keep its /run."""
    first = read_stat(1)  # /proc may hide the processes of other users.
    return f"{text_in(_BOOT_ID).strip()} {'' if first is None else first.start}"


def write_private(file: Path, value: object) -> None:
    """Replace a file by JSON that only its owner can read. Starts of resources wait for it, so it makes few calls."""
    fresh, data = file.with_name(f"{file.name}.new"), msgspec.json.encode(value)
    try:
        handle = os.open(fresh, _CREATE, 0o600)
    except FileExistsError:  # What is there may be a link, or readable for others.
        fresh.unlink()
        handle = os.open(fresh, _CREATE, 0o600)
    try:
        while data:
            data = data[os.write(handle, data) :]
    finally:
        os.close(handle)
    fresh.replace(file)


def _inherit(file: Path, previous: int, counter: int, kind: type[tuple[int, _Kept]]) -> _Kept | None:
    """What the daemon with the previous counter has kept. It becomes the new one's, even if its start fails.

    What an earlier one kept is out of date: a daemon of an older release has run since, or the store was replaced.
    """
    try:
        noted, kept = msgspec.json.decode(content_of(file), type=kind)
        if noted != previous:
            return None
        _keep(file, counter, kept)
    except (OSError, *UNDECODABLE):
        return None
    return kept


def _keep(file: Path, counter: int, kept: object) -> None:
    if kept is None:
        file.unlink(missing_ok=True)
        return
    try:
        write_private(file, (counter, kept))
    except OSError:
        file.unlink(missing_ok=True)
        raise


def _move_old_files(state: Path, folder: Path) -> None:
    """Keep what was noted since the last boot, and delete what is older."""
    booted = _booted_s()
    for found in [path for pattern in _OLD for path in state.glob(pattern)]:
        if found.lstat().st_mtime >= booted and not (folder / found.name).exists():
            shutil.move(found, folder / found.name)
        elif found.is_dir():
            shutil.rmtree(found)
        else:
            found.unlink()


def _booted_s() -> float:
    """The time of the last boot, in seconds since 1970."""
    lines = text_in("/proc/stat").splitlines()
    return float(next(line for line in lines if line.startswith("btime ")).split()[1])
