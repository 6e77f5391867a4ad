"""The record of a wrong fencing device passes through the stores of the last release."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from hashelld.wire.client import GetStatus, StatusIs
from tests.e2e.released.releases import LIMIT_S, Mixed
from tests.labs.loopback import CALM_UPGRADE, ROOT, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.release, pytest.mark.needs("fence_dummy")]
NAMES = ("node1", "node2", "node3")


def distrusting(mixed: Mixed) -> list[str]:
    return [name for name in NAMES if "distrusted" in str(mixed.ask(name, GetStatus(), StatusIs).quorum.unsafe)]


def test_a_distrust_outlasts_a_downgrade_and_an_upgrade_of_all_nodes(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, NAMES, timers=CALM_UPGRADE) as cluster:
        mixed = Mixed(cluster, released)
        cluster.start()
        device = f"primitive wrong stonith:fence_dummy status_file={tmp_path}/power pcmk_host_list={','.join(NAMES)}"
        mixed.shell("node1", "--wait", "configure", *device.split())
        dc = mixed.dc()
        target = mixed.others(dc)[0]
        mixed.shell(dc, "--yes", "node", "fence", target)
        wait_until(lambda: not cluster[target].is_running(), LIMIT_S, "the survivor has left")
        cluster[target].end(signal.SIGTERM)
        cluster[target].start()
        mixed.await_rest()
        for root in (released, ROOT):
            for name in NAMES:
                mixed.replace(name, root)
            mixed.old_shell("node1", "history", "events")
        assert distrusting(mixed) == list(NAMES)
        assert "distrusted" in cluster[dc].shell("status", root=released).out
        mixed.shell(dc, "acknowledge", "wrong")
        wait_until(lambda: not distrusting(mixed), LIMIT_S, "all nodes trust it again")
