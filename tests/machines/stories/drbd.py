"""The classic pair: an address, a file system and a service on DRBD, set up as hashell-drbd(7) prints it."""

from __future__ import annotations

import re

from tests.install.guide import blocks_of, script
from tests.labs.loopback import ROOT
from tests.labs.waiting import wait_until
from tests.machines.images import Kind
from tests.machines.lab import LIMIT_S, Lab
from tests.machines.machine import Machine
from tests.machines.network import Link
from tests.machines.stories import steps
from tests.machines.stories.setting import Setting
from tests.machines.timeline import Power


MANUAL = (ROOT / "man" / "hashell-drbd.7.md").read_text(encoding="utf-8")
BLOCKS = blocks_of(re.split(r"^## ", MANUAL.partition("\n## SETUP\n")[2], flags=re.MULTILINE)[0])
CONSTRAINT = "drbd-fence-by-handler"


def prepare(lab: Lab) -> None:
    steps.create_cluster(lab)
    steps.configure(lab.machines[0], steps.ipmi(lab))
    for block in BLOCKS:
        lab.machines[0].run(script(block, {}))
    lab.machines[0].run("head -1 /proc/drbd; drbdadm --version | grep ADM_VERSION=")
    _wait_until_whole(lab)


def power_cut(lab: Lab) -> None:
    """The primary loses its power, and returns. Then `failback` brings the service home."""
    home = lab.served()
    home.switch_off()
    lab.served(not_by=home)
    assert _wait_until_whole(lab) is not home
    lab.judge()
    home.run("hashell failback")
    assert _wait_until_whole(lab) is home
    lab.assert_power((home, Power.CUT), (home, Power.ON))


def secondary_lost(lab: Lab) -> None:
    """The other node loses its power. The writes go on when it is fenced."""
    other = lab.other_than(lab.served())
    other.switch_off()
    lab.wait_for(other, Power.ON)
    _wait_until_whole(lab)
    lab.assert_undisturbed()
    lab.assert_power((other, Power.CUT), (other, Power.ON))


def link_cut(lab: Lab) -> None:
    """The replication link is cut, and repaired. Meanwhile the service runs on, and the other node is not ready."""
    server = _write_alone(lab)
    _assert_not_ready(lab, server)
    lab.heal(Link.REPLICATION)
    _wait_until_whole(lab)
    lab.assert_undisturbed()
    lab.assert_power()


def good_copy_lost(lab: Lab) -> None:
    """The primary loses its power while the link is cut. The service waits for it, and never uses the old copy."""
    server = _write_alone(lab)
    server.switch_off()
    lab.wait_for(server, Power.ON)
    lab.heal(Link.REPLICATION)
    _wait_until_whole(lab)
    lab.assert_power((server, Power.CUT), (server, Power.ON))


def resync(lab: Lab) -> None:
    """The other node gets a whole new copy. It is not ready before that is complete."""
    server = lab.served()
    other = lab.other_than(server)
    other.run("drbdadm pause-sync r0; drbdadm invalidate r0")
    _assert_not_ready(lab, server)
    other.run("drbdadm resume-sync r0")
    _wait_until_whole(lab)
    lab.assert_undisturbed()


def split(lab: Lab) -> None:
    """Both links are cut. One node is fenced, and the other one serves."""
    loser = lab.machines[1]
    steps.move(lab, "data", loser)
    for link in Link:
        lab.cut(link)
    lab.wait_for(loser, Power.FENCED)
    lab.served(not_by=loser)
    for link in Link:
        lab.heal(link)
    _wait_until_whole(lab)
    lab.assert_power((loser, Power.FENCED), (loser, Power.ON))


def both_lose_power(lab: Lab) -> None:
    """Both nodes lose their power. The service returns by itself."""
    lab.on_all(Machine.switch_off)
    lab.on_all(Machine.switch_on)
    _wait_until_whole(lab)
    assert [what for _, what in lab.power()] == [Power.CUT] * 2 + [Power.ON] * 2, lab.power()


def rolling_reboot(lab: Lab) -> None:
    """`cluster rolling --reboot`, which has to wait for the resync between the nodes."""
    steps.rolling_reboot(lab)
    _wait_until_whole(lab)


def _write_alone(lab: Lab) -> Machine:
    """Cut the replication link, and wait until rows are acknowledged that only the primary has."""
    server = lab.served()
    lab.cut(Link.REPLICATION)
    wait_until(lambda: "cs:Connected" not in server.ask("cat /proc/drbd").out, LIMIT_S, "DRBD notices the cut", 1.0)
    assert lab.served() is server
    assert CONSTRAINT in server.run("hashell configure show type:location")
    return server


def _assert_not_ready(lab: Lab, server: Machine) -> None:
    """Both nodes say that the other copy cannot take over, and the service is not moved there."""
    other = lab.other_than(server)
    wait_until(lambda: server.ask("hashell cluster readiness").code == 1, 60.0, "readiness objects", 2.0)
    for machine in lab.machines:
        assert "Not ready" in machine.attempt("hashell cluster readiness").out
        assert "not up to date" in " ".join(machine.run("hashell status").split())
    assert server.attempt(f"hashell --wait resource move data {other.name}").code == 1
    server.run("hashell resource clear data")
    assert lab.served() is server


def _wait_until_whole(lab: Lab) -> Machine:
    """Both copies are up to date by DRBD's own word, and then the cluster calls itself ready."""
    server = steps.wait_until_whole(lab)

    def is_in_sync() -> bool:
        return re.search(r"cs:Connected \S+ ds:UpToDate/UpToDate", server.ask("cat /proc/drbd").out) is not None

    wait_until(is_in_sync, LIMIT_S, "both copies are up to date", 2.0)
    wait_until(lambda: server.ask("hashell cluster readiness").code == 0, LIMIT_S, "the cluster is ready", 2.0)
    assert CONSTRAINT not in server.run("hashell configure show type:location")
    return lab.served()


SETTING = Setting(
    "drbd",
    Kind.INSTALLED,
    2,
    prepare,
    (power_cut, secondary_lost, link_cut, good_copy_lost, resync, split, both_lose_power, rolling_reboot),
)
