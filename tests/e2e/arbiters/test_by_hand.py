"""Daemons on loopback that no systemd runs and no ssh reaches: the user prepares the files, and the shell asks."""

from __future__ import annotations

import json
import signal
from pathlib import Path

import pytest

from hashell.cluster.config_files import Member, with_third_vote
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow
PAIR = ("node1", "node2")
TIMERS = {"warntime": "2s", "deadtime": "4s", "initdead": "30s", "restart_grace": "30s"}


def quorum(cluster: LoopbackCluster, *words: str) -> dict:
    return json.loads(cluster["node2"].shell("--json", "cluster", "quorum", *words).ok().out)["data"]


def restart(cluster: LoopbackCluster) -> None:
    for name, seer in (PAIR, PAIR[::-1]):
        cluster[name].end(signal.SIGKILL)
        cluster[name].start()
        cluster.await_online(*PAIR, seen_by=name)
        cluster.await_online(*PAIR, seen_by=seer)


def test_prepared_files_need_only_the_request(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, (*PAIR, "third"), timers=TIMERS) as cluster:
        third, disk = Member("third", (cluster.addresses["third"],), is_arbiter=True), tmp_path / "disk"
        for daemon in cluster.daemons.values():
            text = daemon.config.read_text().replace('takeover_delay = "0s"', "")
            marked = text.replace(f'["{third.addresses[0]}"]', f'["{third.addresses[0]}"]\narbiter = true')
            daemon.config.write_text(
                marked if daemon.name == "third" else f"{with_third_vote(marked)}two_node = true\n"
            )
        for name in PAIR:
            cluster[name].start()
        cluster.await_online(*PAIR)
        assert "cluster join TOKEN" in cluster["node1"].shell("cluster", "quorum", "set", "arbiter", "third").err

        for name in PAIR:
            cluster[name].shell("cluster", "add", "--arbiter", f"third={third.addresses[0]}").ok()
        restart(cluster)
        cluster["third"].start()
        wait_until(
            lambda: cluster["node2"].shell("cluster", "quorum", "set", "arbiter", "third").code == 0, 90, "a vote"
        )
        assert quorum(cluster)["voters"] == {"node1": 1, "node2": 1, "third": 1}
        assert quorum(cluster, "set", "arbiter", "third")["done"] == "third is the arbiter already"

        cluster["third"].end(signal.SIGKILL)
        assert "two_node on" in quorum(cluster, "set", "arbiter", "off")["done"]

        cluster["node1"].shell("cluster", "qdisk", "create", str(disk)).ok()
        for daemon in (cluster[name] for name in PAIR):
            daemon.config.write_text(with_third_vote(daemon.config.read_text(), disk={"path": str(disk)}))
        restart(cluster)
        assert quorum(cluster, "set", "disk", str(disk))["expected"] == 3

        disk.write_bytes(b"")
        assert cluster["node2"].shell("cluster", "quorum", "set", "disk", str(disk)).code == 1
        assert quorum(cluster)["expected"] == 3, "the old disk stays while there is no new one"
        cluster["node1"].shell("cluster", "qdisk", "create", str(disk)).ok()
        replaced = quorum(cluster, "set", "disk", str(disk))
        assert (replaced["expected"], replaced["disk"]) == (3, "")
        assert "is added" in replaced["done"]
