"""A running cluster moves from Pacemaker to hashelld and back, with its ticket, while a client uses its web server."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Self

import pytest

from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import FLOATING, NET
from tests.pacemaker.machines import Machines


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "nginx", "corosync", "pacemakerd", "heartbeat:IPaddr2")]
NAMES = ("node1", "node2")
WEB = f"""
primitive vip ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24 nic=eth0 op monitor interval=5s
primitive httpd lsb:httpd op monitor interval=5s
group web vip httpd
location home web 100: node2
rsc_ticket here site-a: web
"""
OUTAGE_MAX_S = 5.0
"""The resources run on, so there is none; but a busy machine does not answer for a moment."""
LOOK_S = 0.05


class Guard:
    """Looks all the time whether both cluster managers run; a context manager."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._has_ended = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self.seen: list[tuple[bool, bool]] = []
        """Whether Pacemaker and hashelld ran on any node, at each change."""

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._has_ended.set()
        self._thread.join()

    def _watch(self) -> None:
        while not self._has_ended.wait(LOOK_S):
            found = self._machines.programs()
            now = "pacemakerd" in found, "hashelld" in found
            if now not in self.seen[-1:]:
                self.seen.append(now)


@pytest.fixture(scope="module")
def machines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machines]:
    with Machines(tmp_path_factory.mktemp("move"), NAMES) as made:
        made.shell("node1", "--wait", "configure", "load", "update", "-", text=WEB).ok()
        made.shell("node1", "--yes", "cluster", "ticket", "grant", "site-a").ok()
        made.await_place("httpd", "node2")
        yield made


def web_server(machines: Machines) -> tuple[list[str], list[int]]:
    """Where the web server runs, as hashell sees it, and its processes."""
    status = machines.json("node1", "status")
    assert all(one["is_managed"] for one in status["instances"])
    nodes = next(one["nodes"] for one in status["instances"] if one["resource"] == "httpd")
    return nodes, sorted(machines["node2"].pids_of("nginx"))


def configuration(machines: Machines, file: Path) -> str:
    """Pacemaker's configuration in a file."""
    file.write_text(machines.run("node1", "cibadmin", "--query", "--scope", "configuration").ok().out)
    return str(file)


def longest_outage(client: Probe) -> float:
    """The longest time without an answer, all of which came from the same node."""
    assert {name for _, name in client.answers} == {"node2"}
    longest = max((gap.length for gap in client.gaps), default=0.0)
    print(f"longest outage: {longest:.3f} s")
    return longest


def test_to_hashelld_and_on_after_a_failure(machines: Machines):
    configuration(machines, machines.folder / "before.xml")
    before = web_server(machines)
    assert before[0] == ["node2"]
    with Probe(machines.network) as client, Guard(machines) as guard:
        # One node cannot start hashelld: the move stops in the middle, and everything runs on.
        machines.break_start("node2", is_broken=True)
        ran = machines.move("import", "pacemaker")
        assert ran.code == 1
        assert "node2: hashelld.service: out of order" in ran.out
        assert "run this again on node1: hashell cluster import pacemaker" in ran.out
        machines.break_start("node2", is_broken=False)
        ran = machines.move("import", "pacemaker")
        assert ran.code == 0, ran.out
        assert "Without effect here:" in ran.out
        assert "token: a node counts as lost after" in ran.out
        assert machines.json("node1", "version")["data"]["cluster"] == "hashelld"
        assert web_server(machines) == before
    assert guard.seen == [(True, False), (False, False), (False, True)]
    assert longest_outage(client) < OUTAGE_MAX_S
    log = machines["node2"].path("/var/lib/hashell/log").read_text()
    assert "action=vip_monitor_0@node2" in log
    assert "action=vip_st" not in log, "it was found, and neither started nor stopped"


def test_back_to_pacemaker(machines: Machines):
    before = web_server(machines)
    own = f"primitive own ocf:hashell:Address params ip={NET}.25 op monitor interval=5s"
    machines.shell("node1", "--wait", "configure", *own.split()).ok()
    with Probe(machines.network) as client, Guard(machines) as guard:
        ran = machines.move("export", "pacemaker")
        assert ran.code == 0, ran.out
        assert web_server(machines) == before
        assert machines.places("httpd") == ["node2"]
    assert guard.seen == [(False, True), (False, False), (True, False)]
    assert longest_outage(client) < OUTAGE_MAX_S
    for resource in ("[@id='vip']", "[@id='own'][@type='IPaddr2']"):
        history = machines.cib().iterfind(f".//lrm_resource{resource}/lrm_rsc_op")
        assert {one.get("operation") for one in history} == {"monitor"}
    machines.run("node1", "crm_resource", "--delete", "--resource", "own", "--resource-type", "primitive").ok()
    old, new = machines.folder / "before.xml", configuration(machines, machines.folder / "after.xml")
    assert machines.run("node1", "crm_diff", "-o", str(old), "-n", new).out == "", "the configuration is the same"
