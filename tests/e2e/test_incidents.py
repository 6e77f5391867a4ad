"""Three real daemons tell the same history of a failure and a killed node, also after all of them were restarted."""

from __future__ import annotations

import json
import signal
from pathlib import Path

import pytest

from tests.e2e.tick import add_tick, signatures
from tests.labs.loopback import Daemon, LoopbackCluster, end_agents
from tests.labs.waiting import wait_until
from tests.labs.worlds import SMALL


pytestmark = [pytest.mark.slow, pytest.mark.world(SMALL)]

LIMIT_S = 60.0
COMMANDS = ("failures", "outages", "fencings", "splits")


def history(daemon: Daemon, command: str) -> list[dict]:
    return json.loads(daemon.shell("--json", "history", command).ok().out)["incidents"]


def everything(daemon: Daemon) -> dict[str, list[dict]]:
    return {command: history(daemon, command) for command in COMMANDS}


def repaired(daemon: Daemon) -> list[dict]:
    return [one for one in history(daemon, "failures") if one["outcome"]]


def test_all_nodes_tell_the_same_history_also_after_a_restart(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path) as cluster:
        cluster.start()
        file = add_tick(cluster, home="node1")
        end_agents(tmp_path)
        wait_until(lambda: repaired(cluster["node2"]), LIMIT_S, "tick was restarted", 0.1)
        cluster["node1"].end(signal.SIGKILL)
        end_agents(tmp_path)
        wait_until(lambda: len(signatures(file)) == 3, LIMIT_S, "another node took over", 0.1)
        cluster.start_again("node1", seer="node2")

        def agreed() -> dict[str, list[dict]] | None:
            first, *others = map(everything, cluster.daemons.values())
            is_over = all(one["ended_ms"] for found in first.values() for one in found)
            return first if is_over and first["splits"] and others == [first, first] else None

        told = wait_until(agreed, LIMIT_S, "all nodes tell the same", 0.2)
        failure = told["failures"][0]
        assert (failure["resource"], failure["node"], failure["operation"]) == ("tick", "node1", "monitor")
        assert failure["outcome"] == "restarted"
        outage = told["outages"][0]
        assert (outage["node"], outage["to"]) == ("node1", "node1")
        assert ("lost", "node1") in {(one["kind"], one["node"]) for one in told["splits"]}

        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)
        for daemon in cluster.daemons.values():
            daemon.start()
        cluster.await_online(*cluster.daemons)
        for daemon in cluster.daemons.values():
            after = everything(daemon)
            assert all(one in after[command] for command in COMMANDS for one in told[command]), daemon.name


def test_a_stop_of_all_daemons_at_once_is_a_planned_outage(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path) as cluster:
        cluster.start()
        add_tick(cluster, home="node1")
        daemons = cluster.daemons.values()
        for daemon in daemons:
            daemon.tell(signal.SIGTERM)
        wait_until(lambda: not any(daemon.is_running() for daemon in daemons), LIMIT_S, "all have ended")
        assert [daemon.end(signal.SIGTERM) for daemon in daemons] == [0, 0, 0]
        for daemon in daemons:
            daemon.start()
        cluster.await_online(*cluster.daemons)

        def ended() -> list[dict]:
            outages = history(cluster["node2"], "outages")
            return outages if all(one["ended_ms"] for one in outages) else []

        outages = wait_until(ended, LIMIT_S, "the outage is over", 0.2)
        assert {(one["resource"], one["is_planned"]) for one in outages} == {("tick", True)}
