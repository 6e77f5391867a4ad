"""A cluster that has just enough processor time at rest comes back after a cut of the network."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.quotas import parent_group
from tests.labs.starved import starved
from tests.labs.waiting import wait_until


pytestmark = [
    pytest.mark.slow,
    pytest.mark.timed,
    pytest.mark.needs("root"),
    pytest.mark.skipif(parent_group() is None, reason="needs the cpu controller of control groups"),
]
CASES = [("lan", 4, 3), ("vm", 4, 15), ("lan", 6, 15)]
"""With 4 %, the kernel pauses a node for nearly the `deadtime` of `lan` whenever many agents run, even the monitors of
a cluster at rest. So the cut after which all resources have to start needs more with these timers."""


@pytest.mark.parametrize(("timers", "percent", "cut_s"), CASES)
def test_all_resources_run_again(tmp_path: Path, timers: str, percent: int, cut_s: int) -> None:
    with starved(tmp_path, timers) as site:
        for quota in site.quotas.values():
            quota.limit(percent)
        site.cut(cut_s)
        wait_until(lambda: site.cluster.elections() > 1, 120, "a new DC is elected", 1)
        losses = site.cluster.losses()
        site.await_rest(420)
        # With short timers, the quota alone can delay heartbeats for a deadtime.
        assert timers == "lan" or site.cluster.losses() == losses
