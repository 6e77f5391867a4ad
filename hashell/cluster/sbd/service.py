"""The scripts that tie sbd.service to hashelld.service on a node, and that write sbd's file.

hashelld requires sbd, but sbd is no part of hashelld: it goes on reading its slot while the daemon restarts, or is
stopped in maintenance and leaves its resources running. A start of sbd clears the slot, so a restart could lose a pill.

The packaged sbd.service is a part of corosync.service, even while corosync does not run: a stop or restart of that, as
by its package's removal or update, would reach sbd and then hashelld. So a copy without that line takes its place.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Final

from hashell.cluster.config_files import command_of, tables_in, with_values
from hashell.cluster.service import UNIT
from hashell.cluster.ssh.runner import NOTHING
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused


MODE: Final = "sbd"
SBD_UNIT: Final = "sbd.service"
REQUIREMENT: Final = f"/etc/systemd/system/{UNIT}.d/hashell-sbd.conf"
_ADAPTATION: Final = f"/etc/systemd/system/{SBD_UNIT}.d/hashell.conf"
UNIT_COPY: Final = f"/etc/systemd/system/{SBD_UNIT}"
_COPY_MARK: Final = "# Written by hashell: the packaged unit without PartOf. Put your own changes into a drop-in."
"""The first line of the copy. The Debian package's postrm knows it, too."""
_THIS_BOOT: Final = "/run/hashell-sbd.env"
OUTDATED: Final = "/run/hashell-sbd.outdated"
"""While this file is there, the running sbd has other settings than its file."""
_REQUIREMENT_TEXT: Final = f"""\
# Written by hashell for [watchdog] mode = "sbd": sbd starts before hashelld, and ends after it.
[Unit]
Requires={SBD_UNIT}
After={SBD_UNIT}
"""
_ADAPTATION_TEXT: Final = f"""\
# Written by hashell for [watchdog] mode = "sbd".
[Unit]
After=multipathd.service
# There is no corosync with which sbd would end. A stop of sbd stops hashelld first.
RefuseManualStop=no

[Service]
# sbd waits up to two minutes for its disks, and then for SBD_DELAY_START.
TimeoutStartSec=15min
# The delay is for a node that was just reset. This file turns it off for the boot in which hashell has set sbd up.
EnvironmentFile=-{_THIS_BOOT}
"""
_WRITE_FILE: Final = Script.beside(__file__, "write_file.sh")
_TIE: Final = Script.beside(__file__, "tie.sh").given(
    this_boot=_THIS_BOOT, outdated=OUTDATED, sbd_unit=SBD_UNIT, copy=UNIT_COPY, copy_mark=_COPY_MARK
)


def writing(path: str, text: str) -> Script:
    """Replace a file. It keeps its owner and mode, and a link to it stays."""
    content = text.encode(errors="surrogateescape")
    return _WRITE_FILE.given(sbd_path=path, sbd_content=content, sbd_size=len(content))


_DROP_INS: Final = writing(_ADAPTATION, _ADAPTATION_TEXT) + writing(REQUIREMENT, _REQUIREMENT_TEXT)
MARK_OUTDATED: Final = Script.beside(__file__, "mark_outdated.sh").given(outdated=OUTDATED)
TIE: Final = _DROP_INS + _TIE.given(renews=False)
"""From now on, each start of hashelld starts sbd first, and nothing else starts or stops it. A running sbd runs on."""
RENEW: Final = _DROP_INS + _TIE.given(renews=True)
"""The same, and an outdated sbd is stopped. For a node whose daemon is stopped, in a cluster that fences nobody."""
UNTIE: Final = Script.beside(__file__, "untie.sh").given(
    requirement=REQUIREMENT,
    adaptation=_ADAPTATION,
    this_boot=_THIS_BOOT,
    outdated=OUTDATED,
    sbd_unit=SBD_UNIT,
    copy=UNIT_COPY,
    copy_mark=_COPY_MARK,
)
"""Stops sbd, and takes `TIE` back. It leaves an sbd alone that hashell has not set up."""
FOR_PACEMAKER: Final = (
    f"sbd continues with Pacemaker. On every node, after hashelld has stopped: systemctl stop sbd; rm {REQUIREMENT}"
    f" {_ADAPTATION}; rm {UNIT_COPY} if its first line says that hashell wrote it; set SBD_PACEMAKER=yes and"
    " SBD_SYNC_RESOURCE_STARTUP=yes in sbd's file; systemctl enable sbd"
)
"""The same by hand, for an export."""


def has_mode(toml: str) -> bool:
    """Does this hashelld.toml leave the watchdog to sbd?"""
    with suppress(Refused):
        table = tables_in(toml).get("watchdog")
        return isinstance(table, dict) and table.get("mode") == MODE
    return False


def with_mode(toml: str) -> str:
    """The text of a hashelld.toml that does."""
    return toml if has_mode(toml) else with_values(toml, {("watchdog", "mode"): MODE, ("watchdog", "device"): None})


def needs_sbd(toml: str, node: str) -> bool:
    """Does this node run sbd with this file? An arbiter runs no resources, and so is never fenced."""
    return has_mode(toml) and command_of(toml, node) != "arbiter"


def following(toml: str, node: str) -> Script:
    """The script that makes the services of a node follow its hashelld.toml, before its daemon starts.

    The machine of an arbiter is left alone: it may be a node of another cluster.
    """
    return NOTHING if command_of(toml, node) == "arbiter" else RENEW if has_mode(toml) else UNTIE
