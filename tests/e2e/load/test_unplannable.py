"""Real daemons whose plans fail or do not end: hashelld-safety(7), A plan that fails changes nothing."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.e2e.load.troubled_daemon import ENDLESS, RECURSES, SLOW
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

TIMERS = {"keepalive": "200ms", "warntime": "2s", "deadtime": "4s", "initdead": "120s", "restart_grace": "120s"}
LIMIT_S = 300
DUMMY = "ocf:hashell:Dummy op monitor interval=1s timeout=120s op start timeout=120s op stop timeout=120s"


def await_failure(daemon: Daemon) -> dict:
    def finding() -> dict | None:
        found = daemon.status().get("findings", ())
        return next((one for one in found if one["kind"] == "unplanned" and "has failed" in one["text"]), None)

    told = wait_until(finding, LIMIT_S, f"{daemon.name} tells of the failure", 0.5)
    assert told is not None
    return told


def logged(cluster: LoopbackCluster, text: str) -> int:
    return sum(daemon.log.read_text().count(text) for daemon in cluster.daemons.values())


@pytest.mark.parametrize(("trouble", "reason"), [(RECURSES, "RecursionError"), (ENDLESS, "did not end within 2s")])
def test_the_dc_stays_and_takes_a_rollback_also_after_a_restart(tmp_path: Path, trouble: str, reason: str) -> None:
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=TIMERS) as cluster:
        for daemon in cluster.daemons.values():
            daemon.module = "tests.e2e.load.troubled_daemon"
        cluster.start()
        one, two = cluster.daemons.values()
        one.shell("configure", "property", "stonith-enabled=false").ok()
        one.shell("--wait", "configure", "primitive", "web", *DUMMY.split()).ok()
        place, elections = cluster.places("web", "node1"), logged(cluster, "event=dc.elected")

        one.shell("configure", "primitive", trouble, *DUMMY.split()).ok()
        assert all(reason in await_failure(daemon)["text"] for daemon in (one, two))
        checked = two.shell("check")
        assert (checked.code, "planning has failed" in checked.out) == (2, True)
        assert 'kind="unplanned"' in two.shell("metrics").ok().out
        assert logged(cluster, "event=dc.elected") == elections
        assert logged(cluster, "event=plan.failed") == 1

        for daemon in (one, two):
            daemon.tell(signal.SIGSTOP)
        for daemon in (one, two):
            daemon.end(signal.SIGKILL)
        cluster.start()
        await_failure(two)
        two.shell("--wait", "configure", "rollback", "-2").ok()
        cluster.await_place("web", place[0], limit_s=LIMIT_S)
        assert logged(cluster, "web_stop_0") == logged(cluster, f"{trouble}_start_0") == 0


def test_a_plan_that_takes_longer_than_deadtime_costs_no_dc(tmp_path: Path) -> None:
    idle = "".join(f"primitive r{number} ocf:hashell:Dummy meta target-role=Stopped\n" for number in range(100))
    (tmp_path / "large").write_text(f"{idle}primitive {SLOW} {DUMMY}\nlocation home {SLOW} 100: node2\n")
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=TIMERS) as cluster:
        for daemon in cluster.daemons.values():
            daemon.module = "tests.e2e.load.troubled_daemon"
        cluster.start()
        one = cluster["node1"]
        one.shell("--wait", "configure", "property", "stonith-enabled=false", "enable-startup-probes=false").ok()
        events = ("event=dc.elected", "event=peer.lost", "event=node.gap")
        before = [logged(cluster, event) for event in events]
        one.shell("configure", "load", "update", str(tmp_path / "large")).ok()
        cluster.await_place(SLOW, "node2", limit_s=LIMIT_S)
        assert [logged(cluster, event) for event in events] == before


def test_the_shell_corrects_a_configuration_that_it_cannot_plan_either(tmp_path: Path) -> None:
    name, pattern = "a" * 38, r"/(.*)(.*)(.*)(.*)(.*)(.*)\1\2\3\4\5\6-/"
    with LoopbackCluster(tmp_path, ("node1",), timers=TIMERS) as cluster:
        node = cluster["node1"]
        node.module = "tests.e2e.load.lenient_daemon"
        cluster.start()
        node.shell("configure", "property", "stonith-enabled=false").ok()
        node.shell("--wait", "configure", "primitive", name, *DUMMY.split()).ok()
        waited = node.shell("--wait", "--force", "configure", "location", "ban", pattern, "-inf:", "node1")
        assert (waited.code, "planning has failed: the pattern" in waited.err) == (1, True), waited
        assert cluster.places(name, "node1") == ["node1"]
        assert "cannot plan with this configuration" in node.shell("resource", "why", name).err
        node.shell("--wait", "configure", "delete", "ban").ok()
        assert "NO PLAN" not in node.shell("status").ok().out
