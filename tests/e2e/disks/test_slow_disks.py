"""Real daemons whose syncs take just over a third of deadtime elect a DC, fail over and warn."""

from __future__ import annotations

import signal
import subprocess
from pathlib import Path

import pytest

from tests.e2e.tick import add_tick
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("gcc")]

TIMERS = {"deadtime": "3s", "initdead": "30s"}
LIMIT_S = 60.0


def test_disks_that_turn_slow_when_the_dc_dies_elect_another(tmp_path: Path) -> None:
    library, flag = tmp_path / "slow_sync.so", tmp_path / "slow"
    source = Path(__file__).with_name("slow_sync.c")
    subprocess.run(["gcc", "-shared", "-fPIC", "-Wall", "-o", library, source], check=True, timeout=LIMIT_S)
    with LoopbackCluster(tmp_path, timers=TIMERS) as cluster:
        for daemon in cluster.daemons.values():
            daemon.prefix = ("env", f"LD_PRELOAD={library}", f"SLOW_FLAG={flag}")
        cluster.start()
        dc = next(name for name, one in cluster.daemons.items() if "event=dc.elected" in one.log.read_text())
        add_tick(cluster, home=dc)
        others = [daemon for daemon in cluster.daemons.values() if daemon.name != dc]

        def logs() -> str:
            return "".join(daemon.log.read_text() for daemon in others)

        flag.touch()
        cluster[dc].end(signal.SIGKILL)
        wait_until(lambda: "event=dc.elected" in logs(), LIMIT_S, "another node is elected", 0.2)
        wait_until(lambda: set(cluster.places("tick", others[0].name)) - {dc}, LIMIT_S, "tick is taken over", 0.5)
        wait_until(lambda: "event=node.slow" in logs(), LIMIT_S, "the log warns", 0.2)
        assert "to write to its disk" in others[0].shell("status").out
        assert "event=quorum.lost" not in logs()
        flag.unlink()
