"""Today's shell waits only for what a command affects, also with the daemons of the last release."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster


pytestmark = [pytest.mark.slow, pytest.mark.release]

AGENT = """#!/bin/sh
cd {folder} || exit 1
case $1 in
meta-data) echo '<resource-agent name="Slow"><parameters/><actions/></resource-agent>' ;;
start) while [ -e hold ]; do sleep 0.2; done; exit 1 ;;
monitor) exit 7 ;;
esac
"""
TEXT = """configure
property stonith-enabled=false
rsc_defaults resource-stickiness=1000
primitive web ocf:hashell:Dummy
primitive app ocf:hashell:Dummy params op_sleep=1
order later Mandatory: web app
colocation together inf: app web
location web-home web 100: node1
primitive slow ocf:test:Slow op start timeout=10min meta target-role=Stopped
location slow-away slow -inf: node1
commit --force --wait
resource start slow
"""
PLACES = {
    "resource restart web": "node1",
    "resource move web node2": "node2",
    "failback": "node1",
    "node standby node1": "node2",
}


def test_commands_end_beside_a_start_that_does_not(tmp_path: Path, released: Path):
    with LoopbackCluster(tmp_path, ("node1", "node2")) as cluster:
        agent, hold = cluster.folder / "resource.d" / "test" / "Slow", tmp_path / "hold"
        agent.parent.mkdir(parents=True, exist_ok=True)
        agent.write_text(AGENT.format(folder=tmp_path))
        agent.chmod(0o755)
        hold.touch()
        for daemon in cluster.daemons.values():
            daemon.root = released
            daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{cluster.folder}"\n')
        cluster.start()
        shell = cluster["node1"].shell
        try:
            shell("-f", "-", text=TEXT).ok()
            for line, node in PLACES.items():
                shell(*line.split(), "--wait", "30s").ok()
                report = json.loads(shell("--json", "status").ok().out)
                assert report["status"]["in_flight"] == ["slow_start_0@node2"]
                assert [one["nodes"] for one in report["instances"] if one["resource"] == "app"] == [[node]]
        finally:
            hold.unlink()
