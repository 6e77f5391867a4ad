"""Fencing with the real sbd and its two agents."""

from __future__ import annotations

import signal
import sys
from pathlib import Path

import pytest

from tests.e2e.sbd.lab import MSGWAIT_S, NEEDS, SBD_FILE, SbdLab, end_sbd, sbd_disk, sbd_lab, signal_sbd, start_sbd
from tests.labs.hosts.netns import Host
from tests.labs.loopback import status_of
from tests.labs.waiting import stays


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]

# Without a delay, each node of a split pair resets the other.
NODE2_WINS = 'pcmk_delay_base="node1:0s;node2:15s"'
UNSAFE_WITHIN_S = 5.0


def device(agent: str, parameters: str = "") -> str:
    return f"primitive pill stonith:{agent} params {NODE2_WINS} {parameters} op monitor interval=60s"


def unsafe(lab: SbdLab, host: Host) -> str:
    return "\n".join(status_of(host.shell("--json", "cluster", "quorum"))["data"]["unsafe"])


def await_readers(lab: SbdLab) -> None:
    def is_started() -> bool:
        return any(
            one["resource"] == "pill" and one["role"] == "Started" for one in lab.status(lab.hosts[0])["instances"]
        )

    lab.wait(is_started, "the device has started")
    lab.wait(lambda: all(lab.has_logged(host, "sbd.reads") for host in lab.hosts), "all nodes read pills")


@pytest.mark.parametrize(("agent", "disks"), [("fence_sbd", 1), ("external/sbd", 3)])
def test_a_split_leaves_one_node_and_the_resource_never_runs_twice(tmp_path: Path, agent: str, disks: int) -> None:
    with sbd_lab(tmp_path, disks=disks) as lab:
        lab.start(device(agent))  # Its disks are those of sbd's file.
        await_readers(lab)
        node2 = lab.network["node2"]
        assert node2.shell("check", "--ignore", "disk").code == 0
        assert ("sbd resets all nodes" in node2.shell("check").out) == (disks == 1)
        assert "working" in node2.shell("node", "power", "node1", "monitor").ok().out

        lab.network.cut()

        lab.wait(lambda: lab.serving() == ["node2"], "node2 has taken over")
        assert lab.powered() == ["node2"]


def test_without_sbd_the_status_is_unsafe_and_a_split_takes_nothing_over(tmp_path: Path) -> None:
    with sbd_lab(tmp_path, "off") as lab:
        node1, node2 = lab.hosts
        lab.start(f"primitive pill stonith:fence_sbd params devices={lab.disks[0]}")
        await_readers(lab)

        for host in lab.hosts:
            end_sbd(host)

        lab.wait(lambda: all(lab.has_logged(one, "sbd.unread") for one in lab.hosts), "both notice", UNSAFE_WITHIN_S)
        lab.wait(lambda: all("last reported" in unsafe(lab, one) for one in lab.hosts), "the next heartbeats arrive")
        assert "no device can fence node1: node1 last reported that it reads no poison pill" in unsafe(lab, node2)
        assert "node2 reads no poison pill (sbd does not run); start sbd there" in unsafe(lab, node2)
        assert "UNSAFE" in node1.shell("status").out
        assert node1.shell("check").code != 0
        assert "would not survive the loss of node1 or node2" in node1.shell("cluster", "health").out
        for words in (("node", "fence", "node2"), ("node", "power", "node2", "off")):
            refused = node1.shell("--yes", *words)
            assert (refused.code, "reads no poison pill" in refused.err) == (1, True), refused

        lab.network.cut()

        lab.wait(lambda: all(lab.has_logged(host, "claim.failed") for host in lab.hosts), "both claims fail")
        stays(lambda: lab.serving() == ["node1"], MSGWAIT_S + 1, "the resource stays where it is")
        assert not any(lab.has_logged(host, "fence.called") for host in lab.hosts)

        lab.network.heal()
        for host in lab.hosts:
            start_sbd(host, lab.disks)
        lab.wait(lambda: len(lab.online(node2)) == 2 and not unsafe(lab, node2), "the pair is safe again")
        assert lab.serving() == ["node1"]


def test_a_node_in_the_mode_sbd_joins_only_when_sbd_runs(tmp_path: Path) -> None:
    with sbd_lab(tmp_path) as lab:
        node1, node2 = lab.hosts
        file = node1.path("/etc/hashell/hashelld.toml")
        file.write_text(file.read_text().replace('"sbd"', '"off"'))
        node2.run("sh", "-c", "echo 1 >/run/sbd.pid").ok()  # A process lives there, but it is not sbd.
        for host in lab.hosts:
            host.start_daemon()

        lab.wait(lambda: lab.status(node1) and lab.has_logged(node2, "sbd.awaited"), "node2 waits")
        assert "sbd does not run on this node" in node2.shell("status").out
        assert "it does not run now" in node2.run(sys.executable, "-m", "hashelld", "check").ok().out
        stays(lambda: not lab.has_logged(node1, "peer.alive"), 2, "node1 does not hear node2")

        node2.run("rm", "/run/sbd.pid").ok()
        start_sbd(node2, lab.disks)

        lab.wait(lambda: lab.online(node1) == ["node1", "node2"], "node2 has joined")


def test_only_an_sbd_that_reads_the_right_slot_on_the_right_disks_counts(tmp_path: Path) -> None:
    with sbd_disk(tmp_path / "other") as other, sbd_lab(tmp_path) as lab:
        node1, node2 = lab.hosts
        for host in lab.hosts:
            host.run("ln", "-s", lab.disks[0], "/run/by-id").ok()
        node2.write(SBD_FILE, "")
        lab.start("primitive pill stonith:fence_sbd params devices=/run/by-id")
        await_readers(lab)
        assert not unsafe(lab, node2)

        end_sbd(node2)
        start_sbd(node2, [other])
        lab.wait(lambda: "sbd does not watch /run/by-id, to which pill writes" in unsafe(lab, node2), "another disk")

        end_sbd(node2)
        start_sbd(node2, lab.disks, "-n", "web2")
        lab.wait(lambda: "sbd reads the slot of web2, but pill writes to" in unsafe(lab, node2), "another slot")

        signal_sbd(node1, "sbd: ", signal.SIGSTOP)
        lab.wait(lambda: "node1 last reported that it reads no poison pill" in unsafe(lab, node2), "it is stopped")


def test_a_node_whose_disk_hangs_is_reset_by_its_sbd_and_counts_as_fenced(tmp_path: Path) -> None:
    with sbd_lab(tmp_path) as lab:
        lab.start(device("fence_sbd"))
        await_readers(lab)

        signal_sbd(lab.network["node1"], "watcher", signal.SIGSTOP)

        lab.wait(lambda: lab.serving() == ["node2"], "node2 has taken over")
        assert lab.powered() == ["node2"]


def test_a_pill_never_counts_before_msgwait_has_passed(tmp_path: Path) -> None:
    """The first `off` times out and leaves its pill, which fence_sbd then takes for a node that is off."""
    with sbd_lab(tmp_path, msgwait_s=40) as lab:
        node1, node2 = lab.hosts
        lab.start(f"{device('fence_sbd', 'pcmk_off_timeout=4s')}\nproperty stonith-action=off")
        await_readers(lab)

        node1.cut_power()

        lab.wait(lambda: lab.has_logged(node2, "claim.failed"), "the claim fails")
        slots = ("/usr/sbin/sbd", "-d", lab.disks[0], "list")
        lab.wait(lambda: "reset" in node2.run(*slots).ok().out, "the next attempt sends a new pill")
        calls = set(node2.run("pgrep", "fence_sbd").out.split())
        lab.wait(lambda: calls.isdisjoint(node2.run("pgrep", "fence_sbd").out.split()), "that attempt has timed out")
        assert not lab.has_logged(node2, "claim.confirmed")
        assert lab.serving() == []
