"""Machines with a sound SBD, from which the tests take something away."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.cluster.sbd.disks import Disk, Header, Slot, Timeouts
from hashell.cluster.sbd.survey import Machine, Watcher
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib


NODES = ("node1", "node2")
PATHS = ("/dev/a", "/dev/b", "/dev/c")
TIMEOUTS = Timeouts(watchdog=5, msgwait=10)
SLOTS = tuple(Slot(number=number, name=name, message="clear") for number, name in enumerate(NODES))
DEVICE = 'primitive pill stonith:fence_sbd params devices="/dev/a,/dev/b,/dev/c"'


def cib_of(text: str = DEVICE) -> Cib:
    return read_cib(text)[0]


def disk(path: str, timeouts: Timeouts = TIMEOUTS, **changes: object) -> Disk:
    header = Header(uuid=f"of-{path[-1]}", timeouts=timeouts)
    return replace(Disk(number=path, size=8 << 20, header=header, slots=SLOTS), **changes)


def machine(node: str, paths: tuple[str, ...] = PATHS, more: str = "", **changes: object) -> Machine:
    """`more` are further lines of its file."""
    sound = Machine(
        host=node,
        agents=("fence_sbd",),
        text=f'SBD_DEVICE="{";".join(paths)}"\nSBD_PACEMAKER=no\nSBD_DELAY_START=yes\n{more}',
        is_running=True,
        is_service=True,
        watchers=tuple(Watcher(path=path, slot=NODES.index(node), uuid=f"of-{path[-1]}") for path in paths),
        before=("hashelld.service",),
        has_watchdog=True,
        disks={path: disk(path) for path in PATHS},
    )
    return replace(sound, **changes)


def disks_with(**changed: Disk) -> dict[str, Disk]:
    """All three, with others in the place of a, b or c."""
    return {path: changed.get(path[-1], disk(path)) for path in PATHS}
