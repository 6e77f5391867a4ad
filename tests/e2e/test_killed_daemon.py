"""A daemon that is killed and back before its node is lost leaves a trace. One that is stopped leaves none."""

from __future__ import annotations

import signal

import pytest

from tests.labs.loopback import PATIENT, START_LIMIT_S, Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.gate


def killed(seer: Daemon) -> list[str]:
    incidents = seer.status().get("status", {}).get("incidents", ())
    return [one["node"] for one in incidents if one["kind"] == "daemon"]


def test_the_other_node_tells_of_it_and_check_does_not_mind(tmp_path):
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=PATIENT) as cluster:
        cluster.start()
        dc = cluster["node1"].status()["status"]["dc"]
        seer = next(one for one in cluster.daemons.values() if one.name != dc)
        code = seer.shell("check").code
        cluster.bring_back(dc, seer.name)
        wait_until(lambda: killed(seer) == [dc], START_LIMIT_S, "the other node knows of it")
        assert f"EARLIER  hashelld was killed or crashed on {dc} at " in seer.shell("status").out
        assert f"{dc} has restarted hashelld, which was killed" in seer.shell("events").out
        assert seer.shell("check").code == code
        assert "Acknowledged 1 killed daemon." in seer.shell("acknowledge").ok().out
        assert "EARLIER" not in seer.shell("status").out


def test_a_lone_node_keeps_the_record_and_adds_none_for_a_clean_restart(tmp_path):
    with LoopbackCluster(tmp_path, ("node1",)) as cluster:
        cluster.start()
        assert killed(cluster["node1"]) == []
        for number in (signal.SIGKILL, signal.SIGTERM):
            cluster["node1"].end(number)
            cluster.start()
            assert killed(cluster["node1"]) == ["node1"]


def test_an_uncaught_exception_is_recorded_too(tmp_path):
    with LoopbackCluster(tmp_path, ("node1",)) as cluster:
        cluster["node1"].module = "tests.e2e.crashing_daemon"
        cluster.start()
        assert cluster["node1"].end(signal.SIGUSR2) == 1
        cluster["node1"].log.unlink()  # It has the traceback.
        cluster.start()
        assert killed(cluster["node1"]) == ["node1"]
