"""`cluster sbd`: show fencing by poison pills on shared disks, or set it up."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Annotated, Final

import msgspec

from hashell.errors import Usage
from hashell.grammar.kinds import Use, choice, path, span
from hashell.grammar.registry import command
from hashell.outcomes import CRITICAL, Message, Outcome
from hashell.session.session import Session
from hashell.status.findings.find import in_order


if TYPE_CHECKING:
    from hashell.cluster.sbd.prepare import SbdRequest
    from hashell.cluster.sbd.survey import Machine


_LONGEST_S: Final = 600
SbdAction = Annotated[str, choice("setup:set SBD up on all nodes, or complete it")]
SbdDisk = Annotated[
    str, path("a block device with the same path on all nodes; give one or, preferably, three", Use.NODE)
]
SbdDisks = Annotated[
    tuple[str, ...],
    msgspec.structs.replace(path("fence with SBD through this shared disk; up to three", Use.NODE), is_repeatable=True),
]
SbdWatchdog = Annotated[
    str, path("the watchdog device of sbd (default: from sbd's settings, or /dev/watchdog)", Use.NODE)
]
SbdTimeout = Annotated[
    int,
    span("a node resets itself if it cannot read the disks for this long (default: 15s); fencing takes twice as long"),
]


@command(
    "cluster",
    "sbd",
    changes=True,
    examples=(
        "cluster sbd",
        "cluster sbd setup /dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
        "cluster sbd setup /dev/mapper/sbd1 /dev/mapper/sbd2 /dev/mapper/sbd3 --watchdog-timeout 60s",
        "cluster sbd setup",
    ),
)
def cluster_sbd(
    session: Session,
    action: SbdAction | None = None,
    *disks: SbdDisk,
    watchdog: SbdWatchdog | None = None,
    watchdog_timeout: SbdTimeout | None = None,
) -> Outcome:
    """Show or set up SBD: fencing by shared disks.

    Run the command as root on a node; it reaches the others over ssh. Without arguments, it shows the state of sbd and
    its disks, and exits with 1 if SBD would not fence safely.

    `setup` configures the disks, sbd and the fencing device while the resources keep running. Existing SBD headers are
    kept. A disk that contains other data, or slots of another cluster, is used only with --force. By default, it uses
    the disks of the fencing device or of sbd's configuration file. You can run it again to complete missing steps. See
    hashell-sbd(7).
    """
    if action is None:
        if watchdog is not None or watchdog_timeout is not None:
            raise Usage("--watchdog and --watchdog-timeout belong to cluster sbd setup.")
        return _shown(session)
    from hashell.cluster.sbd_setup import set_up_sbd

    return set_up_sbd(session, request_of(disks, watchdog, watchdog_timeout))


def request_of(disks: Sequence[str], watchdog: str | None, timeout_ms: int | None) -> SbdRequest:
    """What these words ask for; `Usage` if sbd cannot take them."""
    from hashell.cluster.sbd.checks import check_path, disks_in
    from hashell.cluster.sbd.prepare import SbdRequest

    if watchdog is not None:
        check_path(watchdog, "a watchdog device, such as /dev/watchdog (modprobe loads its driver)")
    # sbd gives a disk three seconds to answer, and asks every second.
    if timeout_ms is not None and (timeout_ms % 1000 or not 5 <= timeout_ms // 1000 <= _LONGEST_S):
        raise Usage(f"--watchdog-timeout takes whole seconds, from 5s to {_LONGEST_S}s.")
    return SbdRequest(disks=disks_in(disks), watchdog=watchdog or "", watchdog_s=timeout_ms and timeout_ms // 1000)


def request_for_init(
    disks: Sequence[str], watchdog: str | None, timeout_ms: int | None, *, reaches_all: bool
) -> SbdRequest | None:
    """The same for `cluster init`; None if it is to set up no SBD."""
    if not disks and (watchdog is not None or timeout_ms is not None):
        raise Usage("--watchdog and --watchdog-timeout belong to --sbd-device. Without disks, see hashell-sbd(7).")
    if disks and not reaches_all:
        raise Usage("--sbd-device checks all nodes first: add --ssh, or use cluster sbd setup when the cluster runs.")
    return request_of(disks, watchdog, timeout_ms) if disks else None


def _shown(session: Session) -> Message:
    from hashell.cluster.sbd.device import pill_devices
    from hashell.cluster.sbd.examine import examine, is_used

    session.status()
    devices = [one.id for one in pill_devices(session.applied().cib)]
    if not devices and not is_used(session):
        text = "This cluster does not use SBD. To set it up: cluster sbd setup DISK [DISK DISK]"
        return Message(text=text, data={"is_used": False, "devices": [], "nodes": {}, "findings": []})
    examined = examine(session)
    found = in_order(examined.findings)
    lines = [f"device  {', '.join(devices) or 'none'}", *_lines(examined.machines), ""]
    for one in found:
        advice = "; ".join(filter(None, (one.command, one.advice)))
        lines += [f"{one.severity}: {one.text}", f"  {advice}"]
    data = {
        "is_used": True,
        "devices": devices,
        "nodes": {node: _data(one) for node, one in examined.machines.items()},
        "findings": [
            {"severity": one.severity, "text": one.text, "command": one.command, "advice": one.advice} for one in found
        ],
    }
    text = "\n".join(lines if found else (*lines, "No problems found."))
    return Message(text=text, data=data, is_bad=any(one.state is CRITICAL for one in found))


def _lines(machines: dict[str, Machine]) -> Iterator[str]:
    """Each node; then each disk once, unless the nodes see different ones."""
    for node, one in machines.items():
        state = "runs" if one.is_running else "DOES NOT RUN" if one.is_installed else "IS NOT INSTALLED"
        yield f"node    {node}: sbd {state}, watchdog {one.settings.watchdog}"
    disks = {(path, disk.header): disk for one in machines.values() for path, disk in one.disks.items() if disk.header}
    for (name, header), disk in disks.items():
        assert header is not None
        uuid = f", UUID {header.uuid}" if header.uuid else ""
        yield f"disk    {name}: {header.timeouts.text}{uuid}"
        for slot in disk.slots:
            sender = f" from {slot.sender}" if slot.sender else ""
            yield f"          slot {slot.number}  {slot.name}  {slot.message}{sender}"


def _data(machine: Machine) -> dict[str, object]:
    disks = {
        name: {"flaw": disk.flaw, "header": msgspec.to_builtins(disk.header), "slots": msgspec.to_builtins(disk.slots)}
        for name, disk in machine.disks.items()
    }
    return {
        "is_installed": machine.is_installed,
        "is_running": machine.is_running,
        "starts_before": list(machine.before),
        "file": machine.file,
        "watchdog": machine.settings.watchdog,
        "disks": disks,
    }
