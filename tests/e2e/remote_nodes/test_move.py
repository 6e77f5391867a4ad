"""A cluster with a real Pacemaker Remote moves to hashelld and back, while a resource runs on the remote node."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.e2e.remote_nodes.labs import APP, FAR, NAMES, REMOTED, PacemakerPairLab, Witness, await_app
from tests.labs.stacks.stack import LIMIT_S, Setup


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerPairLab.needs, "heartbeat:Dummy", "pacemaker:remote")]
REMOTE = f"""\
node {FAR}:remote attributes rack=7
primitive {FAR} ocf:pacemaker:remote params server={FAR} reconnect_interval=60 op monitor interval=60s
location near {FAR} 50: node2
location outside app 100: {FAR}
"""


def move(lab: PacemakerPairLab, direction: str) -> str:
    ran = lab.shell("node1", "--yes", "cluster", direction, "pacemaker", limit_s=2 * LIMIT_S).ok()
    return " ".join((ran.out + ran.err).split())


def test_the_resource_on_the_remote_node_runs_on(tmp_path: Path):
    with PacemakerPairLab(tmp_path, Setup(names=NAMES, deadtime_s=8)) as lab:
        lab.configure(APP + REMOTE, "node1")
        await_app(lab, FAR)
        lab.await_idle(*NAMES)
        with Witness(lab) as witness:
            told = move(lab, "import")
            assert "dropped with the connection: location near" in told
            assert "its settings reconnect_interval and op monitor" in told
            assert not lab[FAR].pids_of(REMOTED[:15])
            assert lab.run(FAR, "systemctl", "is-enabled", "pacemaker_remote").out == "disabled\n"
            quorum = json.loads(lab.shell(FAR, "--json", "cluster", "quorum").ok().out)["data"]
            assert (quorum["remote_nodes"], "two_node" in quorum["modes"]) == ([FAR], True)
            shown = " ".join(lab.shell("node2", "configure", "show").ok().out.replace("\\", "").split())
            assert f"node {FAR}:remote attributes rack=7" in shown
            assert f"location outside app 100: {FAR}" in shown
            assert "ocf:pacemaker:remote" not in shown

            move(lab, "export")
            assert lab.run("node2", "crm_resource", "--locate", "--quiet", "-r", "app").ok().out == f"{FAR}\n"
            assert "maintenance=true" not in lab.shell("node2", "configure", "show").ok().out
            nodes = json.loads(lab.shell("node2", "--json", "status").ok().out)["nodes"]
            assert [(one["node"], one["state"]) for one in nodes if one.get("is_remote")] == [(FAR, "online")]
        assert (witness.places, lab.fenced) == ([[FAR]], [])
