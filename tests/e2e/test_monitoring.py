"""What real daemons tell Prometheus and alert agents."""

from __future__ import annotations

import signal
import tempfile
from collections import Counter
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until
from tests.labs.worlds import IPV6


pytestmark = [pytest.mark.slow, pytest.mark.world(IPV6)]
LIMIT_S = 120.0
SLOW = {"warntime": "2s", "deadtime": "4s", "initdead": "60s", "restart_grace": "4s"}
AGENTS = """#!/bin/sh
[ "$CRM_alert_kind" ] || exit 0
echo "$CRM_alert_kind $CRM_alert_node $CRM_alert_task $CRM_alert_rc" >>"$CRM_alert_recipient"
"""
"""Stands in for the fence agent and for the alert agent."""


def test_each_series_comes_once_although_instances_share_a_node(tmp_path: Path) -> None:
    text = """
        property stonith-enabled=false
        primitive worker ocf:hashell:Dummy
        clone workers worker meta globally-unique=true clone-max=4 clone-node-max=2
    """
    with LoopbackCluster(tmp_path, ("node1",), timers=SLOW) as cluster:
        daemon = cluster["node1"]
        daemon.start()
        wait_until(lambda: daemon.shell("cluster", "wait_for_startup").code == 0, LIMIT_S, "the cluster is up")
        daemon.shell("configure", "load", "update", "-", text=text).ok()
        wait_until(lambda: len(cluster.places("worker", "node1")) == 2, LIMIT_S, "two instances run", 0.2)
        lines = daemon.shell("metrics").ok().out.splitlines()
    series = Counter(line.rpartition(" ")[0] for line in lines if not line.startswith("#"))
    assert any('resource="worker"' in name and 'node="node1"' in name for name in series)
    assert [name for name, count in series.items() if count > 1] == []


def test_an_alert_agent_hears_of_a_fencing_as_from_pacemaker(tmp_path: Path) -> None:
    with tempfile.TemporaryDirectory(dir="/tmp") as made, LoopbackCluster(tmp_path, timers=SLOW) as cluster:
        agents, heard = Path(made) / "agents", Path(made) / "heard"
        agents.write_text(AGENTS)
        heard.touch()
        for path, mode in ((Path(made), 0o755), (agents, 0o755), (heard, 0o666)):  # Alert agents run as another user.
            path.chmod(mode)
        for daemon in cluster.daemons.values():
            daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nstand_in = "{agents}"\n')
        cluster.start()
        text = f"""
            primitive power stonith:fence_played params pcmk_host_list="node1 node2 node3"
            alert note {agents} select fencing to {heard}
        """
        cluster["node1"].shell("--force", "configure", "load", "update", "-", text=text).ok()
        for name in ("node1", "node2"):
            wait_until(lambda name=name: cluster.places("power", name), LIMIT_S, "the device is started", 0.2)
        cluster["node3"].end(signal.SIGKILL)
        wait_until(lambda: " node3 " in heard.read_text(), LIMIT_S, "the agent is called")
        assert "fencing node3 st_notify_fence 0" in heard.read_text().splitlines()
