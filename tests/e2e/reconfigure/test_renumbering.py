"""Nodes have got other addresses before the cluster was told. The advised command brings them together again."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashelld.config.file import DEFAULT_PATH
from tests.labs.hosts.netns import NET
from tests.labs.stacks.servers import WEB, HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "nginx", "heartbeat:IPaddr2")]

PAIR = ("node1", "node2")
HOME = """\
location home web 10: node1
rsc_defaults resource-stickiness=1000
primitive power stonith:fence_dummy params pcmk_delay_base="node1:30s"
"""
"""node1 serves, and wins a race for the fencing."""


@contextmanager
def serving(folder: Path, names: tuple[str, ...]) -> Iterator[HashelldLab]:
    with HashelldLab(folder, Setup(names=names)) as lab:
        lab.configure(WEB + HOME)
        wait_until(lambda: servers(lab)["node1"], LIMIT_S, "node1 serves")
        lab.await_idle(*names)
        yield lab


def servers(lab: HashelldLab) -> dict[str, str]:
    return {name: lab.run(name, "pgrep", "nginx").out for name in lab.names}


def renumber(lab: HashelldLab, name: str, number: int) -> str:
    """Change the address of a running machine. Names and known_hosts keep the old one."""
    old, lab[name].address = lab[name].address, f"{NET}.{number}"
    lab.run(name, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries").ok()
    lab.run(name, "ip", "address", "add", f"{lab[name].address}/24", "dev", "eth0").ok()
    lab.run(name, "ip", "address", "delete", f"{old}/24", "dev", "eth0").ok()
    return f"{name}={lab[name].address}"


def come_back(lab: HashelldLab, name: str, since: int = 0) -> None:
    lab.await_fenced(name, since)
    lab.await_idle(*(one for one in lab.names if one != name))
    lab.boot(name, with_daemon=False)


def mend(lab: HashelldLab, *words: str, on: str = "node1") -> None:
    """The command leaves a whole cluster, touches no service, and fences nobody."""
    before = servers(lab), lab.fenced
    assert "outside the cluster" in lab.shell(on, *words, "--dry-run").ok().err
    lab.shell(on, "--yes", *words, limit_s=600).ok()
    lab.await_idle(*lab.names)
    assert (servers(lab), lab.fenced) == before
    assert "maintenance" not in lab.shell(on, "configure", "show").ok().out
    assert "already" in lab.shell(on, *words).ok().out


def test_a_pair(tmp_path: Path) -> None:
    with serving(tmp_path, PAIR) as lab:
        word = renumber(lab, "node1", 151)
        come_back(lab, "node2")
        wait_until(lambda: lab.status("node2"), LIMIT_S, "node2 answers")
        findings = json.loads(lab.shell("node1", "--json", "status").out)["findings"]
        (advised,) = (one["command"] for one in findings if one["kind"] == "link")
        assert advised == f"cluster reconfigure --address {word}"
        assert advised in lab.shell("node1", "cluster", "health").out
        assert "run the command there" in lab.shell("node2", *advised.split()).err
        mend(lab, *advised.split())

        # The other node, after somebody has edited both files.
        old = lab["node2"].address
        word = renumber(lab, "node2", 152)
        come_back(lab, "node2", since=1)
        assert "--address" in lab.shell("node1", "cluster", "reconfigure", "--timers", "vm").err
        for name in PAIR:
            lab.run(name, "sed", "-i", f's/"{old}"/"{NET}.152"/', DEFAULT_PATH).ok()
        lab.run("node2", "systemctl", "restart", "hashelld").ok()
        mend(lab, "cluster", "reconfigure", "--address", word)


def test_three_nodes(tmp_path: Path) -> None:
    with serving(tmp_path, (*PAIR, "node3")) as lab:
        word = renumber(lab, "node3", 153)
        come_back(lab, "node3")
        mend(lab, "cluster", "reconfigure", "--address", word, on="node2")

        lab.shell("node1", "maintenance", "on").ok()
        before = servers(lab), lab.fenced
        words = [part for at, name in enumerate(lab.names) for part in ("--address", renumber(lab, name, 161 + at))]
        wait_until(lambda: (told := lab.status("node1")) and told.dc is None, LIMIT_S, "node1 is alone")
        lab.shell("node1", "--yes", "cluster", "reconfigure", *words, limit_s=600).ok()
        assert "maintenance" in lab.shell("node1", "configure", "show").ok().out
        lab.shell("node1", "maintenance", "off").ok()
        lab.await_idle(*lab.names)
        assert (servers(lab), lab.fenced) == before


def test_all_nodes_boot_with_other_addresses(tmp_path: Path) -> None:
    with serving(tmp_path, PAIR) as lab:
        lab.stop(*PAIR)
        words = [part for at, name in enumerate(PAIR) for part in ("--address", renumber(lab, name, 151 + at))]
        for name in PAIR:
            lab.run(name, "systemctl", "start", "--no-block", "hashelld").ok()
        lab.shell("node2", "--yes", "cluster", "reconfigure", *words, limit_s=600).ok()
        lab.await_idle(*PAIR)
        assert (sum(map(bool, servers(lab).values())), lab.fenced) == (1, [])
