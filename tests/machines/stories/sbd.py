"""Two nodes that fence each other by poison pills on a shared disk, with the real sbd and its watchdog."""

from __future__ import annotations

from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.network import Link
from tests.machines.stories.setting import Setting
from tests.machines.stories.steps import (
    CRASH,
    DAEMON,
    create_cluster,
    move,
    reboot,
    removal,
    start_service,
    wait_until_whole,
)
from tests.machines.timeline import Power


def prepare(lab: Lab) -> None:
    create_cluster(lab, "--sbd-device /dev/disk/by-id/virtio-sbd")
    start_service(lab, "")
    lab.machines[0].run("hashell cluster sbd")


def split(lab: Lab) -> None:
    """The nodes lose contact. node2 gets the pill, although it serves, and node1 takes over."""
    loser = lab.machines[1]
    move(lab, "store", loser)
    lab.cut(Link.LAN)
    lab.served(not_by=loser)
    lab.heal(Link.LAN)
    wait_until_whole(lab)
    lab.assert_power((loser, Power.RESET))


def frozen(lab: Lab) -> None:
    """The daemon of the node that serves is frozen. Its sbd reads the pill."""
    server = lab.served()
    server.run(f"kill -STOP {DAEMON}")
    lab.served(not_by=server)
    wait_until_whole(lab)
    lab.assert_power((server, Power.RESET))


def kernel_crash(lab: Lab) -> None:
    """The kernel of the node that serves panics. Nobody reads the pill, and the watchdog resets the machine."""
    server = lab.served()
    server.begin(CRASH)
    lab.served(not_by=server)
    wait_until_whole(lab)
    lab.assert_power((server, Power.WATCHDOG), (server, Power.RESET))


SETTING = Setting("sbd", Kind.INSTALLED, 2, prepare, (split, frozen, kernel_crash, reboot, removal))
