"""What becomes of the sbd of a Pacemaker cluster. With disks it runs on; without, hashelld feeds the watchdog."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Final

from hashell.cluster.sbd.settings import NO_WATCHDOG, WATCHDOG, Settings, settings_of
from hashell.files import read_file
from hashell.migration.account import Account
from hashell.migration.membership import Membership
from hashell.migration.timers import tolerating
from hashelld.config.sbd_file import SBD_FILES
from hashelld.model.text import LINES
from hashelld.model.wording import listed


_PID_FILE: Final = "run/sbd.pid"


def keep_sbd(membership: Membership, settings: Settings) -> Iterator[str]:
    """Give hashelld.toml the table [watchdog] for an sbd that is in use, and say what changes."""
    if settings.disks:
        membership.watchdog = {"mode": "sbd"}
        yield f'sbd continues with {listed(settings.disks)}, and starts before hashelld ([watchdog] mode = "sbd")'
        lost = (
            "its only disk" if len(settings.disks) == 1 else "both disks" if len(settings.disks) == 2 else "two disks"
        )
        yield f"sbd no longer asks Pacemaker: a node that loses {lost} resets itself, even if it has quorum"
    elif settings.watchdog != NO_WATCHDOG:
        deadtime_ms = tolerating(membership.pause_ms).deadtime_ms
        seconds = -(-max(settings.watchdog_timeout_ms, 2 * deadtime_ms) // 1000)
        device = None if settings.watchdog == WATCHDOG else settings.watchdog
        membership.watchdog = {"mode": "device", "device": device, "timeout": f"{seconds}s"}
        yield (
            f'sbd has no disks: it ends, and hashelld feeds {settings.watchdog} ([watchdog] mode = "device");'
            f" stonith-watchdog-timeout counts if it is -1, or at least {2 * seconds}s"
        )
        if settings.delays_start:
            yield "SBD_DELAY_START ends with sbd: hashelld starts without that delay"
        if {"off", "crashdump"} & set(settings.timeout_action.split(",")):
            yield "SBD_TIMEOUT_ACTION ends with sbd: the watchdog does what its driver is set to, usually a reset"


def read_beside(conf: Path, membership: Membership, account: Account) -> None:
    """Look for sbd's file in the same /etc as corosync.conf, which may be a copy.

    Every installation has the file, so without disks it counts only while sbd runs.
    """
    folders = conf.absolute().parents
    if len(folders) < 3 or (folders[1].name, folders[0].name) != ("etc", "corosync"):
        return
    for file in filter(Path.is_file, (folders[2] / name.removeprefix("/") for name in SBD_FILES)):
        settings = settings_of(read_file(str(file), LINES))
        if settings.disks or (folders[2] / _PID_FILE).exists():
            for text in keep_sbd(membership, settings):
                account.notice(str(file), text)
            return
