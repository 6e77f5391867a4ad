"""Two nodes with IPMI and a shared disk: reboots, power cuts, pauses and clocks."""

from __future__ import annotations

from tests.labs.waiting import let_pass
from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.machine import Machine
from tests.machines.stories.setting import Setting
from tests.machines.stories.steps import (
    DEADTIME_S,
    SHARED,
    configure,
    create_cluster,
    ipmi,
    pause,
    pause_past_deadtime,
    reboot,
    rolling_reboot,
    start_service,
    wait_until_said,
    wait_until_whole,
    write_rc_local,
)
from tests.machines.timeline import Power


SECOND = "10.0.0.99"
COPIES = f"""
ip link add dummy0 up type dummy; ip address add {SECOND}/32 dev dummy0
ip link add blue up type vrf table 10; ip address add {SECOND}/32 dev blue
"""
HOLDERS = f"ip -o address show to {SECOND} | cut -d ' ' -f 2"


def prepare(lab: Lab) -> None:
    create_cluster(lab)
    start_service(lab, ipmi(lab))


def shutdown(lab: Lab) -> None:
    """`poweroff` on one node after the other. The service returns when they are switched on."""
    first = lab.served()
    second = lab.other_than(first)
    first.begin("poweroff")
    lab.served(not_by=first)
    lab.wait_for(first, Power.HALTED)
    second.begin("poweroff")
    lab.wait_for(second, Power.HALTED)
    lab.assert_power((first, Power.HALTED), (second, Power.HALTED))
    _switch_all_on(lab)
    lab.assert_stopped_in_order()


def shutdown_together(lab: Lab) -> None:
    """`poweroff` on both nodes at once, as by a UPS."""
    lab.on_all(lambda machine: machine.begin("poweroff"))
    for machine in lab.machines:
        lab.wait_for(machine, Power.HALTED)
    assert [what for _, what in lab.power()] == [Power.HALTED] * 2
    _switch_all_on(lab)
    lab.assert_stopped_in_order()


def power_cut(lab: Lab) -> None:
    """Both nodes lose their power right after a commit. It is there, and the service returns by itself."""
    lab.machines[1].run("hashell node attribute node1 set rack 7")
    lab.on_all(Machine.switch_off)
    _switch_all_on(lab)
    for machine in lab.machines:
        assert "rack=7" in machine.run("hashell configure show node1")


def _switch_all_on(lab: Lab) -> None:
    before = len(lab.power())
    lab.on_all(Machine.wait_until_off)
    lab.on_all(Machine.switch_on)
    wait_until_whole(lab)
    assert [what for _, what in lab.power()[before:]] == [Power.ON] * 2, lab.power()


def short_pauses(lab: Lab) -> None:
    """Each node is paused for less than `deadtime`, with clocks that stand or jump. Nothing happens."""
    for machine in lab.machines:
        for clocks_stop in (True, False):
            pause(machine, DEADTIME_S * 2 / 3, clocks_stop=clocks_stop)
            let_pass(DEADTIME_S)
    wait_until_whole(lab)
    lab.assert_undisturbed()
    lab.assert_power()


def long_pause(lab: Lab) -> None:
    """The node that serves stays paused. It is fenced before the service moves."""
    server = lab.served()
    resume = server.pause(clocks_stop=True)
    lab.served(not_by=server)
    resume()
    wait_until_whole(lab)
    lab.assert_power((server, Power.FENCED), (server, Power.ON))


def resumed_when_lost(lab: Lab) -> None:
    """The node that serves is resumed soon after `deadtime`. It may be fenced; its healthy peer is not."""
    pause_past_deadtime(lab, Power.FENCED, Power.ON)


def copies_of_an_address(lab: Lab) -> None:
    """The nodes have an address on a dummy and in a VRF, which a test in namespaces may not be able to create."""
    first = lab.machines[0]

    def holders() -> list[list[str]]:
        return sorted(lab.on_all(lambda machine: sorted(machine.run(HOLDERS).split())))

    lab.on_all(lambda machine: machine.run(COPIES))
    configure(first, f"primitive second ocf:hashell:Address params ip={SECOND} cidr_netmask=32 op monitor interval=10s")
    assert holders() == [["blue", "dummy0"], ["blue", "dummy0", "eth0"]]
    first.run("hashell --wait resource stop second; hashell configure delete second")
    assert holders() == [["blue", "dummy0"]] * 2
    lab.on_all(lambda machine: machine.run("ip link delete dummy0; ip link delete blue"))
    lab.assert_undisturbed()


def mounted_by_rc_local(lab: Lab) -> None:
    """The standby reboots, and its rc.local mounts the shared disk. The second mount is reported.

    It is read-only, and skips the journal: a second writer would destroy the rows by which the stories are judged.
    """
    server = lab.served()
    standby = lab.other_than(server)
    write_rc_local(standby, f"mount --mkdir -o ro,noload {SHARED} /srv/data")
    standby.begin("reboot")
    lab.wait_for(standby, Power.RESET)
    wait_until_said(server, "hashell history splits", "data was found running on node1 and node2")
    wait_until_said(server, "hashell status", "at the same time for an unknown time")
    standby.run("rm /etc/rc.local")
    wait_until_whole(lab).run("hashell acknowledge double")
    assert not lab.other_than(lab.served()).ask("findmnt /srv/data").out
    lab.assert_power((standby, Power.RESET))


def stepped_clocks(lab: Lab) -> None:
    """The clocks are set a day ahead and a day back. Nothing happens, and a failover still works."""
    server = lab.served()
    for machine, step in ((server, "1 day"), (lab.other_than(server), "1 day ago"), (server, "2 days ago")):
        machine.run(f"date -s '{step}'")
        let_pass(2 * DEADTIME_S)
    wait_until_whole(lab)
    lab.assert_undisturbed()
    server.switch_off()
    lab.served(not_by=server)
    wait_until_whole(lab)
    lab.other_than(server).run("date -s '1 day'")
    lab.assert_power((server, Power.CUT), (server, Power.ON))


SETTING = Setting(
    "pair",
    Kind.INSTALLED,
    2,
    prepare,
    (
        *(reboot, shutdown, shutdown_together, power_cut, rolling_reboot),
        *(short_pauses, long_pause, resumed_when_lost, copies_of_an_address, mounted_by_rc_local, stepped_clocks),
    ),
)
