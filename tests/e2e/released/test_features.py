"""A pair of the second release is upgraded node by node. Features that need every node work only afterwards."""

from __future__ import annotations

import json
import os
import signal
import sys
from pathlib import Path
from typing import Final

import pytest

from hashelld.wire.features import ARBITER_CHANGES, OF_ALL_NODES, REMOTE_NODES, SBD, TICKETS
from tests.e2e.sbd.lab import NEEDS, TIMERS, SbdLab, sbd_disk, start_sbd
from tests.labs.hosts.netns import Host, Network, file_of
from tests.labs.hosts.pair import Pair


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS, "git")]

PAIR: Final = ("node1", "node2")
PATIENT: Final = {**TIMERS, "warntime": "2s", "deadtime": "4s", "initdead": "60s", "restart_grace": "60s"}
FILE: Final = "/etc/hashell/hashelld.toml"
CONFIGURATION: Final = """\
primitive pill stonith:fence_sbd params devices={disk}
property stonith-timeout=60s
primitive svc ocf:heartbeat:Dummy
location home svc 100: node1
primitive db ocf:heartbeat:Dummy
rsc_ticket needs site: db
"""
ASKED: Final = {
    SBD: ("configure", "primitive", "plugin", "stonith:external/sbd"),
    ARBITER_CHANGES: ("cluster", "quorum", "set", "arbiter", "third"),
    REMOTE_NODES: ("configure", "node", "far:remote"),
    TICKETS: ("cluster", "ticket", "grant", "site"),
}


def write_files(lab: SbdLab, *, has_all: bool) -> None:
    """The files of the pair, or those that also name the arbiter and the remote node."""
    hosts = {host.name: host for host in lab.hosts if has_all or host.name in PAIR}
    for host in hosts.values():
        text = file_of(host, hosts, "" if has_all else "two_node = true", PATIENT, arbiter="third")
        address = f'["{lab.network["far"].address}"]'
        host.write(FILE, text.replace(address, f"{address}\nremote = true"))


def restart(lab: SbdLab, name: str) -> None:
    """Kill a daemon of the pair, and start today's. Its resources keep running."""
    host, before = lab.network[name], starts_of_daemon(lab.network[name])
    os.kill(Pair(lab.network).daemon_pid(name), signal.SIGKILL)
    host.start_daemon()
    lab.wait(lambda: starts_of_daemon(host) > before, f"the daemon of {name} has started")
    await_pair(lab)


def starts_of_daemon(host: Host) -> int:
    return host.path("/var/lib/hashell/log").read_text().count("event=node.started")


def await_pair(lab: SbdLab) -> None:
    for name in PAIR:
        lab.wait(lambda seer=lab.network[name]: {*PAIR} <= {*lab.online(seer)}, f"the pair is online for {name}")


def state_file(host: Host, resource: str) -> Path:
    return Path(f"/proc/{host.pid}/root/run/resource-agents/Dummy-{resource}.state")


def check_refusals(lab: SbdLab, older: tuple[str, ...]) -> None:
    """An older daemon does not say which other nodes are older."""
    first = lab.network["node1"]
    before = first.shell("configure", "show").ok().out
    for name in PAIR:
        named = name if name in older else " and ".join(older)
        for feature, words in ASKED.items():
            ran = lab.network[name].shell("--force", "--yes", *words)
            told = f"{OF_ALL_NODES[feature]} needs hashelld 0.2.0 or later on all nodes: upgrade hashelld on {named}"
            assert (ran.code, told in ran.err) == (1, True), (name, ran)
    assert first.shell("configure", "show").ok().out == before


def start_released_pair(lab: SbdLab, released: Path) -> None:
    first = lab.network["node1"]
    lab.install("off")
    write_files(lab, has_all=False)
    for host in (lab.network[name] for name in PAIR):
        start_sbd(host, lab.disks)
        line = 'PYTHONPATH="$1" setsid "$2" -m hashelld run </dev/null >>/var/lib/hashell/log 2>&1 &'
        host.run("sh", "-c", line, "sh", str(released), sys.executable).ok()
    await_pair(lab)
    first.shell("configure", "load", "update", "-", text=CONFIGURATION.format(disk=lab.disks[0])).ok()
    lab.wait(lambda: lab.serving() == ["node1"], "node1 runs the resource")


def use_all_features(lab: SbdLab) -> None:
    node1, node2, third, far = lab.hosts
    node2.shell("--yes", *ASKED[TICKETS]).ok()
    lab.wait(lambda: any(state_file(host, "db").exists() for host in (node1, node2)), "the ticket's resource runs")

    node2.shell(*ASKED[SBD]).ok()
    node2.shell("--force", "configure", "delete", "pill").ok()

    write_files(lab, has_all=True)
    for name in PAIR:
        restart(lab, name)
    third.start_daemon("arbiter")
    lab.wait(lambda: lab.status(third), "the arbiter has started")
    node2.shell("--yes", *ASKED[ARBITER_CHANGES]).ok()

    start_sbd(far, lab.disks)
    node2.shell(*ASKED[REMOTE_NODES]).ok()
    far.start_daemon()
    node2.shell("configure", "location", "out", "db", "inf:", "far").ok()
    lab.wait(state_file(far, "db").exists, "the remote node runs the ticket's resource")


def test_features_are_refused_until_the_last_node_is_upgraded(tmp_path: Path, second_release: Path) -> None:
    assert ASKED.keys() == OF_ALL_NODES.keys()
    with sbd_disk(tmp_path / "disk") as disk, Network(tmp_path, (*PAIR, "third", "far")) as network:
        lab, node2 = SbdLab(network, [disk]), network["node2"]
        start_released_pair(lab, second_release)
        started = state_file(network["node1"], "svc").stat().st_mtime_ns

        for at, name in enumerate(PAIR):
            check_refusals(lab, PAIR[at:])
            restart(lab, name)
        use_all_features(lab)
        assert state_file(network["node1"], "svc").stat().st_mtime_ns == started, "the service was restarted"

        node2.shell("--yes", "node", "fence", "node1").ok()
        lab.wait(lambda: lab.serving() not in ([], ["node1"]), "the service is taken over")
        assert lab.powered() == ["node2", "third", "far"]
        quorum = json.loads(node2.shell("--json", "cluster", "quorum").ok().out)["data"]
        assert (quorum["voters"], quorum["unsafe"]) == ({"node1": 1, "node2": 1, "third": 1}, [])
        assert state_file(network["far"], "db").exists()
