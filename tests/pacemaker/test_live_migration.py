"""A running cluster moves from Pacemaker to hashelld and back, with its ticket, while a client uses its web server."""

from __future__ import annotations

import json
import sys
import threading
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any, Self
from xml.etree import ElementTree as ET

import pytest

from hashell.cluster.config_files import timer_set_in
from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import FLOATING, NET
from tests.labs.loopback import Ran
from tests.labs.stacks.processes import command_lines
from tests.labs.stacks.servers import PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.stacks.troubles import FAILING, SLOW_START, Trouble
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerLab.needs, "nginx", "heartbeat:IPaddr2")]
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
LOOK_S, ASK_S = 0.05, 0.025
OUT_OF_ORDER = "/etc/systemd/system/hashelld.service.d/out-of-order.conf"


class Guard:
    """Looks all the time whether both cluster managers run; a context manager."""

    def __init__(self, lab: PacemakerLab) -> None:
        self._lab = lab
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
            found = managers(self._lab)
            now = "pacemakerd" in found, "hashelld" in found
            if now not in self.seen[-1:]:
                self.seen.append(now)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PacemakerLab]:
    with PacemakerLab(tmp_path_factory.mktemp("move"), Setup(names=NAMES)) as made:
        made.shell("node1", "--wait", "configure", "load", "update", "-", text=WEB).ok()
        made.shell("node1", "--yes", "cluster", "ticket", "grant", "site-a").ok()
        wait_until(lambda: place(made, "httpd") == ["node2"] and made.is_idle(), LIMIT_S, "httpd runs on node2", 0.25)
        yield made


def managers(lab: PacemakerLab) -> set[str]:
    """Which of the two cluster managers run on any host."""
    found = set()
    for words in (words for name in NAMES for words in command_lines(lab[name])):
        found |= {"pacemakerd"} & {words[0]}
        found |= {"hashelld"} if ("hashelld", "run") in pairwise(words) else set()
    return found


def move(lab: PacemakerLab, direction: str, *options: str) -> Ran:
    """Run the import or the export. Its errors are in the output, too."""
    ran = lab.shell("node1", "--yes", "cluster", direction, "pacemaker", *options, limit_s=2 * LIMIT_S)
    return Ran(ran.code, ran.out + ran.err, "")


def answer(lab: PacemakerLab, command: str) -> Any:
    return json.loads(lab.shell("node1", "--json", command).ok().out)


def place(lab: PacemakerLab, resource: str) -> list[str]:
    """Where a resource runs, as Pacemaker sees it."""
    return lab.run("node1", "crm_resource", "--locate", "--quiet", "--resource", resource).out.split()


def web_server(lab: PacemakerLab) -> tuple[list[str], list[int]]:
    """Where the web server runs, as hashell sees it, and its processes."""
    status = answer(lab, "status")
    assert all(one["is_managed"] for one in status["instances"])
    nodes = next(one["nodes"] for one in status["instances"] if one["resource"] == "httpd")
    return nodes, sorted(lab["node2"].pids_of("nginx"))


def configuration(lab: PacemakerLab, file: Path) -> str:
    """Pacemaker's configuration in a file."""
    file.write_text(lab.run("node1", "cibadmin", "--query", "--scope", "configuration").ok().out)
    return str(file)


def longest_outage(client: Probe) -> float:
    """The longest time without an answer, all of which came from the same node."""
    assert {name for _, name in client.answers} == {"node2"}
    longest = max((gap.length for gap in client.gaps), default=0.0)
    print(f"longest outage: {longest:.3f} s")
    return longest


def test_to_hashelld_and_on_after_a_failure(lab: PacemakerLab):
    configuration(lab, lab.folder / "before.xml")
    before = web_server(lab)
    assert before[0] == ["node2"]
    with Probe(lab.network, ASK_S) as client, Guard(lab) as guard:
        # One node cannot start hashelld: the move stops in the middle, and everything runs on.
        lab["node2"].write(OUT_OF_ORDER, "[Unit]\nAssertPathExists=/nowhere\n")
        ran = move(lab, "import")
        assert ran.code == 1
        assert "Assertion failed on job for hashelld.service" in ran.out.partition("error: node2: ")[2], ran.out
        assert "run this again on node1: hashell cluster import pacemaker" in ran.out
        lab.run("node2", "sh", "-ec", f"rm {OUT_OF_ORDER}; systemctl daemon-reload").ok()
        ran = move(lab, "import")
        assert ran.code == 0, ran.out
        assert "Without effect here:" not in ran.out
        assert "hashell cluster import /etc/corosync/corosync.conf --dry-run" in ran.out
        assert "hashell cluster reconfigure --timers standard" in ran.out
        toml = lab.run("node2", "cat", "/etc/hashell/hashelld.toml").ok().out
        assert timer_set_in(toml).pause_ms == 2_200 * lab.setup.deadtime_s, "token and consensus"
        assert answer(lab, "version")["data"]["cluster"] == "hashelld"
        assert web_server(lab) == before
    assert guard.seen == [(True, False), (False, False), (False, True)]
    assert longest_outage(client) < OUTAGE_MAX_S
    log = lab.run("node2", "journalctl", "--unit=hashelld", "--output=cat").ok().out
    assert "action=vip_monitor_0@node2" in log
    assert "action=vip_st" not in log, "it was found, and neither started nor stopped"


def test_back_to_pacemaker(lab: PacemakerLab):
    before = web_server(lab)
    own = f"primitive own ocf:hashell:Address params ip={NET}.25 op monitor interval=5s"
    lab.shell("node1", "--wait", "configure", *own.split()).ok()
    with Probe(lab.network, ASK_S) as client, Guard(lab) as guard:
        ran = move(lab, "export")
        assert ran.code == 0, ran.out
        assert web_server(lab) == before
        assert place(lab, "httpd") == ["node2"]
    assert guard.seen == [(False, True), (False, False), (True, False)]
    assert longest_outage(client) < OUTAGE_MAX_S
    cib = ET.fromstring(lab.run("node1", "cibadmin", "--query").ok().out)
    for resource in ("[@id='vip']", "[@id='own'][@type='IPaddr2']"):
        history = cib.iterfind(f".//lrm_resource{resource}/lrm_rsc_op")
        assert {one.get("operation") for one in history} == {"monitor"}
    lab.run("node1", "crm_resource", "--delete", "--resource", "own", "--resource-type", "primitive").ok()
    old, new = lab.folder / "before.xml", configuration(lab, lab.folder / "after.xml")
    assert lab.run("node1", "crm_diff", "-o", str(old), "-n", new).out == "", "the configuration is the same"


@pytest.mark.parametrize("direction", ["import", "export"])
def test_a_move_names_a_trouble_and_goes_on_after_a_hang_up(lab: PacemakerLab, direction: str):
    """The other software cannot take a start over. It would forget failures, so those need --force."""
    before, slow = web_server(lab), Trouble(lab, "node1", SLOW_START)
    with slow.lasting():
        ran = move(lab, direction)
        assert (ran.code, slow.named in ran.out) == (1, True), ran.out
    with Trouble(lab, "node1", FAILING).lasting():
        ran = move(lab, direction)
        assert (ran.code, "(--force ignores it):\nother: " in ran.out) == (1, True), ran.out
        line = f"env --default-signal=HUP {sys.executable} -m hashell --yes cluster {direction} pacemaker --force"
        until_frozen = "while kill -0 $! && ! grep -q 'leaves everything as it is' /run/said; do sleep 0.05; done"
        said = lab.run(
            "node1", "sh", "-c", f"{line} >/run/said 2>&1 & {until_frozen}; kill -HUP $!; wait; cat /run/said"
        )
        assert "manages the resources" in said.out, said.out
    assert web_server(lab) == before
