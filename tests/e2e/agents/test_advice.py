"""A real daemon gives an agent the time that its generated metadata recommends."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

AGENT = """#!/bin/sh
case $1 in
meta-data)
    echo '<resource-agent name="Slow"><actions>'
    for one in start stop monitor; do printf '<action name="%s" timeout="%ss"/>' $one {advice_s}; done
    echo '</actions></resource-agent>'; exit ;;
monitor) test -e {folder}/runs || exit 7; exit ;;
start) touch {folder}/runs ;;
stop) sleep {stop_s}; rm {folder}/runs ;;
esac
echo "$1 $OCF_RESKEY_CRM_meta_timeout" >>{folder}/calls
"""


def install(folder: Path, advice_s: int, stop_s: int = 0) -> None:
    agent = folder / "ocf/resource.d/test/Slow"
    agent.parent.mkdir(parents=True, exist_ok=True)
    agent.write_text(AGENT.format(folder=folder, advice_s=advice_s, stop_s=stop_s))
    agent.chmod(0o755)


def calls(folder: Path, count: int) -> list[str]:
    file = folder / "calls"
    wait_until(lambda: file.exists() and file.read_text().count("\n") >= count, 90, f"{count} calls", 0.1)
    return file.read_text().splitlines()


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[LoopbackCluster]:
    with LoopbackCluster(tmp_path, ("node1",), f'[agents]\nocf_root = "{tmp_path / "ocf"}"') as made:
        made.start()
        install(tmp_path, 90)
        text = "property stonith-enabled=false\nprimitive app ocf:test:Slow\n"
        made["node1"].shell("--force", "configure", "load", "update", "-", text=text).ok()
        made.await_place("app", "node1")
        yield made


def test_the_advice_holds_from_the_first_start_to_the_shutdown(cluster: LoopbackCluster, tmp_path: Path):
    node = cluster["node1"]
    assert calls(tmp_path, 1) == ["start 90000"]
    assert "timeout" not in node.shell("configure", "show", "app").ok().out
    install(tmp_path, 120)
    node.shell("resource", "restart", "app").ok()
    assert calls(tmp_path, 3)[1:] == ["stop 120000", "start 120000"]
    node.end(signal.SIGKILL)
    node.start()
    cluster.await_place("app", "node1")
    node.end(signal.SIGTERM)
    assert calls(tmp_path, 4)[3:] == ["stop 120000"]


@pytest.mark.release
def test_a_slow_stop_succeeds_and_is_not_overdue(cluster: LoopbackCluster, tmp_path: Path):
    node = cluster["node1"]
    install(tmp_path, 90, stop_s=55)
    node.shell("resource", "stop", "app").ok()
    assert calls(tmp_path, 2)[1:] == ["stop 90000"]
    assert "overdue" not in node.log.read_text()
