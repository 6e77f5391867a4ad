"""What an administrator does in several stories."""

from __future__ import annotations

import json

from tests.labs.hosts.bmc import PASSWORD, USER
from tests.labs.waiting import let_pass, wait_until
from tests.machines.controller import address_of
from tests.machines.lab import LIMIT_S, Lab
from tests.machines.machine import Machine
from tests.machines.timeline import Power


TIMERS = "vm"
DEADTIME_S = 6.0
WATCH_S = 30.0
"""How long a story looks for what must not happen. It is more than twice any watchdog's timeout here."""
DAEMON = "$(systemctl show -P MainPID hashelld)"
CRASH = "echo c >/proc/sysrq-trigger"
SHARED = "/dev/disk/by-id/virtio-shared"
SERVICE = f"""
primitive data ocf:heartbeat:Filesystem params device={SHARED} directory=/srv/data fstype=ext4 options=_netdev \\
    op start timeout=60s op stop timeout=60s op monitor interval=60s timeout=60s
primitive vip ocf:hashell:Address params ip=10.0.0.100 op monitor interval=10s
primitive app systemd:app op start timeout=100s op stop timeout=100s op monitor interval=30s timeout=100s
group store data vip app meta resource-stickiness=100
"""
"""With `_netdev`, systemd takes the disk for one of iSCSI, and unmounts it early at a shutdown."""


def create_cluster(lab: Lab, options: str = "") -> None:
    nodes = " ".join(f"{machine.name}={machine.address}" for machine in lab.machines)
    lab.machines[0].run(f"hashell cluster init {nodes} --ssh --timers {TIMERS} {options}")


def ipmi(lab: Lab) -> str:
    """A device for each node. In a split, node1 is the quicker one."""
    return "\n".join(
        f"primitive fence-{machine.name} stonith:fence_ipmilan params ip={address_of(machine)} username={USER}"
        f" password={PASSWORD} lanplus=1 pcmk_host_list={machine.name}"
        f" pcmk_delay_base={15 if machine.number == 1 else 0}s"
        " op start timeout=60s op monitor interval=10min timeout=60s"
        for machine in lab.machines
    )


def configure(machine: Machine, statements: str) -> None:
    machine.run(f"hashell --wait configure <<'END'\n{statements.strip()}\ncommit\nEND")


def start_service(lab: Lab, fencing: str) -> None:
    """The service on the shared disk, with this fencing."""
    lab.machines[0].run(f"mkfs.ext4 -q {SHARED}")
    configure(lab.machines[0], fencing + SERVICE)
    lab.served()


def status(machine: Machine) -> dict:
    """Empty while the daemon does not answer."""
    ran = machine.ask("hashell --json status")
    return json.loads(ran.out) if ran.code == 0 else {}


def started_on(shown: dict) -> list[str]:
    """The nodes on which a status calls the service started."""
    rows = (one for one in shown.get("instances", []) if (one["agent"], one["role"]) == ("systemd:app", "Started"))
    return [node for row in rows for node in row["nodes"]]


def wait_until_whole(lab: Lab) -> Machine:
    """All machines have booted and the client is served, and `status` agrees. Returns the machine that serves."""
    lab.on_all(Machine.wait_for_boot)

    def is_whole() -> bool:
        server = lab.served()
        shown = status(lab.other_than(server))
        states = [node["state"] for node in shown.get("nodes", [])]
        return states == ["online"] * len(lab.machines) and started_on(shown) == [server.name]

    wait_until(is_whole, LIMIT_S, "status has all nodes online, and the service on the node that serves", 2.0)
    lab.served().run("hashell --wait cluster wait_for_startup; hashell status")
    return lab.served()


def wait_until_said(machine: Machine, command: str, text: str) -> None:
    """The command may fail, and may wrap its lines."""
    wait_until(lambda: text in " ".join(machine.ask(command).out.split()), LIMIT_S, f"{command} says '{text}'", 2.0)
    machine.attempt(command)


def write_rc_local(machine: Machine, command: str) -> None:
    """Have each boot run a command, which no guard of a unit can prevent."""
    machine.run(f"printf '#!/bin/sh\\n%s\\n' '{command}' >/etc/rc.local; chmod 755 /etc/rc.local; sync")


def assert_enabled(asked: Machine, starter: str, machine: Machine) -> None:
    """The deep check says at once that a boot of the machine would start a resource, and `check` warns of it."""
    deep = asked.attempt("hashell cluster readiness --deep")
    assert all(word in deep.out for word in (starter, machine.name, "boot")), deep.out
    wait_until_said(asked, "hashell status", "ENABLED")
    assert asked.attempt("hashell check").code


def move(lab: Lab, group: str, target: Machine) -> None:
    if lab.served() is not target:
        target.run(f"hashell --wait resource move {group} {target.name}; hashell resource clear {group}")
    assert lab.served() is target


def pause(machine: Machine, span_s: float, *, clocks_stop: bool) -> None:
    resume = machine.pause(clocks_stop=clocks_stop)
    let_pass(span_s)
    resume()


def pause_past_deadtime(lab: Lab, *allowed: Power) -> None:
    """Pause the node that serves, with clocks that stand and that jump. It sees just these events, or none."""
    for clocks_stop in (True, False):
        server, before = lab.served(), len(lab.power())
        pause(server, DEADTIME_S + 2, clocks_stop=clocks_stop)
        let_pass(WATCH_S)
        wait_until_whole(lab)
        assert lab.power()[before:] in ([], [(server.name, what) for what in allowed]), lab.power()


def reboot(lab: Lab) -> None:
    """`reboot` on the node that serves: the service stops in order, and nobody is fenced."""
    server = lab.served()
    server.begin("reboot")
    lab.served(not_by=server)
    lab.wait_for(server, Power.RESET)
    wait_until_whole(lab)
    lab.assert_stopped_in_order()
    lab.assert_power((server, Power.RESET))


def rolling_reboot(lab: Lab) -> None:
    """`cluster rolling --reboot`: each node runs the command and reboots once, the caller's last."""
    caller, other = lab.machines
    caller.run("hashell cluster rolling --reboot 'echo patched >>/root/patches'")
    lab.wait_for(caller, Power.RESET)
    caller.wait_for_boot()
    caller.run("hashell cluster rolling --continue")
    wait_until_whole(lab)
    lab.assert_power((other, Power.RESET), (caller, Power.RESET))
    lab.assert_stopped_in_order()
    assert lab.on_all(lambda machine: machine.run("cat /root/patches; rm /root/patches")) == ["patched\n"] * 2


def add_watchdogs(lab: Lab) -> None:
    lab.machines[0].run(
        """
        { cat /etc/hashell/hashelld.toml; printf '[watchdog]\\nmode = "device"\\n'; } >new.toml
        hashell cluster reconfigure new.toml"""
    )


def is_armed(machine: Machine) -> bool:
    """Does the machine's watchdog run?"""
    return machine.run("cat /sys/class/watchdog/watchdog0/state").strip() == "active"


def removal(lab: Lab) -> None:
    """The package is removed from one node after the other: nothing stays running or armed, also after a reboot.

    Debian enables sbd when it installs it. Where the cluster uses sbd, nothing may start it any more. Elsewhere sbd is
    not hashell's, and stays as it is.
    """
    server = lab.served()
    last = lab.other_than(server)
    assert all(lab.on_all(is_armed))
    uses_sbd = server.run("systemctl is-active sbd || true").strip() == "active"
    kept_links = [[] for _ in lab.machines] if uses_sbd else lab.on_all(_sbd_links)
    server.run("apt-get remove -y hashell")
    lab.served(not_by=server)
    lab.assert_stopped_in_order()
    lab.judge()
    lab.writer.close()
    last.run("apt-get purge -y hashell")
    let_pass(WATCH_S)
    lab.on_all(_assert_bare)
    assert lab.on_all(_sbd_links) == kept_links
    assert not last.run("find /etc /var/lib -name '*hashell*'; grep -rl hashell /etc/systemd || true")
    lab.assert_power()
    lab.on_all(lambda machine: machine.begin("reboot"))
    for machine in lab.machines:
        lab.wait_for(machine, Power.RESET)
    lab.on_all(Machine.wait_for_boot)
    lab.on_all(_assert_bare)
    assert lab.on_all(_sbd_links) == kept_links


def _sbd_links(machine: Machine) -> list[str]:
    """The links by which other services start sbd."""
    return sorted(machine.run("find /etc/systemd -type l -name 'sbd*'").split())


def _assert_bare(machine: Machine) -> None:
    left = machine.run(
        """
        ps -eo args | grep -E '[h]ashell[d ]|^[s]bd|[a]pp[.]py' | grep -v '^bash -ec' || true
        ip -o address | grep 10.0.0.100/ || true
        findmnt -n /srv/data || true
        find /run/systemd/system /usr/lib/systemd /usr/lib/hashell -name '*hashell*' 2>/dev/null || true
        find /etc/systemd -type l -name '*hashell*'
        systemctl --failed --no-legend"""
    )
    assert not left, f"{machine.name} still has:\n{left}"
    assert not is_armed(machine), f"the watchdog of {machine.name} still runs"
