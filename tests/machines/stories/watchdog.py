"""Three nodes that are fenced by their watchdog, an emulated Intel 6300ESB with the kernel's driver."""

from __future__ import annotations

from tests.labs.hosts.bmc import PASSWORD, USER
from tests.labs.waiting import let_pass
from tests.machines.controller import address_of, unplugged
from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.stories.setting import Setting
from tests.machines.stories.steps import (
    CRASH,
    DAEMON,
    WATCH_S,
    add_watchdogs,
    create_cluster,
    is_armed,
    pause_past_deadtime,
    reboot,
    start_service,
    status,
    wait_until_whole,
)
from tests.machines.timeline import Power


HOG = "tail /dev/zero"
SMALL_HOGS = """
cd /run; mkfifo never-read; exec 3<>never-read
for _ in $(seq 26); do dd if=/dev/zero bs=30M count=1 >&3 & sleep 0.5; done
sleep 2; kill $(jobs -p) || true; rm never-read
"""
"""They run as a unit of their own: systemd would stop sshd with them."""


def prepare(lab: Lab) -> None:
    create_cluster(lab)
    add_watchdogs(lab)
    start_service(lab, "property stonith-watchdog-timeout=-1")
    assert all(lab.on_all(is_armed))


def frozen(lab: Lab) -> None:
    """The daemon of the node that serves is frozen."""
    _is_reset_by(lab, f"kill -STOP {DAEMON}")


def killed(lab: Lab) -> None:
    """The daemon is killed, and systemd starts it again. The service runs on."""
    server = lab.served()
    server.run(f"kill -KILL {DAEMON}")
    let_pass(WATCH_S)
    wait_until_whole(lab)
    lab.assert_undisturbed()
    lab.assert_power()
    assert is_armed(server)


def killed_for_good(lab: Lab) -> None:
    """The daemon is killed, and cannot start again before the next boot."""
    _is_reset_by(lab, f"mount --bind /dev/null /etc/hashell/cluster.key; kill -KILL {DAEMON}")


def stopped(lab: Lab) -> None:
    """The daemon is stopped: the service moves, and the watchdog is disarmed."""
    server = lab.served()
    server.run("systemctl stop hashelld")
    lab.served(not_by=server)
    let_pass(WATCH_S)
    assert not is_armed(server)
    server.run("systemctl start hashelld")
    wait_until_whole(lab)
    assert is_armed(server)
    lab.assert_stopped_in_order()
    lab.assert_power()


def kernel_crash(lab: Lab) -> None:
    """The kernel of the node that serves panics, and does not reboot by itself."""
    _is_reset_by(lab, CRASH)


def memory_hogs(lab: Lab) -> None:
    """Many programs, each smaller than the daemon, take all memory. The kernel kills some, and not the daemon."""
    server = lab.served()
    daemon = server.run(f"echo {DAEMON}")
    server.run(f"systemd-run --wait --collect -p OOMPolicy=continue --pipe bash <<'END'{SMALL_HOGS}END")
    assert "Killed process" in server.run("dmesg | grep 'Out of memory'")
    let_pass(WATCH_S)
    wait_until_whole(lab)
    assert server.run(f"echo {DAEMON}") == daemon, "the daemon was killed"
    lab.assert_undisturbed()
    lab.assert_power()


def out_of_memory(lab: Lab) -> None:
    """A program takes all memory, and the kernel may only kill the others."""
    _is_reset_by(lab, f"choom -n -1000 -- {HOG}")


def paused(lab: Lab) -> None:
    """The node that serves is paused for more than `deadtime`, and resumed before the others take over."""
    pause_past_deadtime(lab, Power.WATCHDOG, Power.RESET)


def cable_pulled(lab: Lab) -> None:
    """The node that serves loses its network. It stops the service in time, and so is not reset."""
    server = lab.served()
    lab.plug(server, is_in=False)
    lab.served(not_by=server)
    lab.plug(server, is_in=True)
    wait_until_whole(lab)
    lab.assert_stopped_in_order()
    lab.assert_power()


def lost_with_device(lab: Lab) -> None:
    """Each node gets an IPMI device. Then the node that serves loses its power together with its controller."""
    for machine in lab.machines:
        login = f"ip={address_of(machine)} user={USER} password={PASSWORD}"
        lab.machines[0].run(f"hashell --wait script run ipmi-fencing node={machine.name} {login}")
    assert "its watchdog then counts" in lab.machines[0].run("hashell --json cluster readiness")
    server = lab.served()
    with unplugged(server):
        heir = lab.served(not_by=server)
        fenced = status(heir)["status"]["fenced"]
        assert [(one["device"], one["ok"]) for one in fenced[-2:]] == [
            (f"fence-{server.name}", False),
            ("watchdog", True),
        ]
    wait_until_whole(lab)
    assert {name for name, _ in lab.power()} == {server.name}


def _is_reset_by(lab: Lab, script: str) -> None:
    """After this script the watchdog resets the node that serves, and then the service runs again."""
    server = lab.served()
    server.begin(script)
    lab.wait_for(server, Power.RESET)
    wait_until_whole(lab)
    lab.assert_power((server, Power.WATCHDOG), (server, Power.RESET))


SETTING = Setting(
    "watchdog",
    Kind.INSTALLED,
    3,
    prepare,
    (
        frozen,
        killed,
        killed_for_good,
        stopped,
        reboot,
        kernel_crash,
        memory_hogs,
        out_of_memory,
        paused,
        cable_pulled,
        lost_with_device,
    ),
)
