"""After ordinary work on three real daemons, nothing warns: no command, no log and no page."""

from __future__ import annotations

import json
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing

import pytest

from hashell.client.zmq import ZmqClient
from hashell.session.session import Session
from hashell.web.pages.health import health_page
from hashell.web.pages.overview import overview
from tests.labs.loopback import START_LIMIT_S, Daemon, LoopbackCluster, environment
from tests.labs.waiting import wait_until
from tests.labs.worlds import WIDE
from tests.web.pages.scene import ADMIN


pytestmark = [pytest.mark.slow, pytest.mark.needs("fence_dummy"), pytest.mark.world(WIDE)]
TIMERS = {"warntime": "6s", "deadtime": "9s", "initdead": "60s", "restart_grace": "30s"}
MEMBERS = ("shop-ip", "shop-unit", "disk", "db")
SERVICES = """
group shop shop-ip shop-unit
group data disk db
location shop-home shop 100: node1
location data-home data 100: node1
rsc_defaults resource-stickiness=1000
"""
OF_THE_MACHINE = ("io.no-announce", "io.few-files")
"""These depend on the rights and limits with which the tests run."""


@pytest.fixture
def cluster(tmp_path) -> Iterator[LoopbackCluster]:
    text = "".join(f"primitive {name} ocf:hashell:Dummy op monitor interval=10s\n" for name in MEMBERS) + SERVICES
    (tmp_path / "power").write_text("on")
    text += (
        f'primitive power stonith:fence_dummy params status_file={tmp_path}/power pcmk_host_list="node1 node2 node3"'
    )
    with LoopbackCluster(tmp_path, timers=TIMERS) as made:
        made.start()
        made["node1"].shell("configure", "load", "update", "-", text=text + " op monitor interval=60s\n").ok()
        made.await_place("shop-unit", "node1")
        yield made


def run(daemon: Daemon, line: str) -> str:
    ran = daemon.shell(*line.split()).ok()
    assert "warning" not in ran.err, line
    return ran.out


def end_a_follower(daemon: Daemon, number: signal.Signals) -> None:
    words = (sys.executable, "-m", "hashell", "--socket", str(daemon.socket), "events", "--follow", "--announce")
    with subprocess.Popen(words, stdout=subprocess.PIPE, env=environment()) as shell:
        assert shell.stdout is not None
        shell.stdout.readline()
        shell.send_signal(number)


def restart_the_dc(cluster: LoopbackCluster) -> None:
    dc = cluster["node1"].status()["status"]["dc"]
    assert cluster[dc].end(signal.SIGTERM, START_LIMIT_S) == 0
    cluster.start_again(dc, next(name for name in cluster.daemons if name != dc))


def work(cluster: LoopbackCluster) -> None:
    node = cluster["node1"]
    restart_the_dc(cluster)
    run(node, "failback --wait")
    run(node, "maintenance on --wait")
    restart_the_dc(cluster)
    for number in (signal.SIGINT, signal.SIGKILL):
        end_a_follower(node, number)
    for line in (
        "maintenance off",
        "resource stop shop",
        "resource start shop",
        "resource move shop node3",
        "undo --yes",
        "resource meta db set priority 5",
        "node standby node1",
        "node online node1",
    ):
        run(node, f"{line} --wait")
    told = run(node, "failback --wait")
    assert re.findall(r"(\S+) +move ", told) == ["shop", "data"]
    assert "This interrupts shop and data." in told


def test_nothing_warns_after_ordinary_work(cluster: LoopbackCluster) -> None:
    work(cluster)
    node = cluster["node1"]
    outages = run(node, "history outages")
    assert "failback by " in outages
    assert "move by " in outages
    assert "undo by " in outages
    assert run(node, "resource locate shop --nodes") == "node1\n"
    run(node, "check")
    assert "no errors, no warnings" in run(node, "verify")
    for daemon in cluster.daemons.values():
        assert daemon.status()["findings"] == []
        rows = json.loads(run(daemon, "cluster health --json"))["rows"]
        assert [row for row in rows if "/etc/hosts" not in row["advice"]] == []  # The nodes' names are made up.
    with closing(ZmqClient(str(node.socket))) as client:
        shown = "".join(overview(Session(client), ADMIN, {}).pieces.values())
        assert "Nothing is wrong" in shown
        assert not re.search(r'class="[^"]*\b(warn|bad)\b', shown)
        assert "No problems found" in health_page(Session(client), ADMIN, {}).pieces["findings"]
    for daemon in cluster.daemons.values():
        daemon.tell(signal.SIGTERM)
    wait_until(lambda: not any(one.is_running() for one in cluster.daemons.values()), START_LIMIT_S, "all end")
    logs = "".join(daemon.log.read_text() for daemon in cluster.daemons.values())
    assert "level=info" in logs
    warnings = re.findall(r"level=(?:warning|error) .*", logs)
    assert [line for line in warnings if not any(event in line for event in OF_THE_MACHINE)] == []
