"""The preview of random changes is what a Pacemaker with three nodes then does."""

from __future__ import annotations

import random
from pathlib import Path

import pytest

from tests.labs.pacemaker import PacemakerCluster
from tests.pacemaker.previews import NODES, Comparison, changes


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "corosync", "pacemakerd", "crm_mon", "pacemaker:Dummy", "fence_dummy"),
]
SEED, CHANGES = 2, 8


def test_random_changes_do_what_their_previews_say(tmp_path: Path):
    source = changes(random.Random(SEED))
    with PacemakerCluster(tmp_path / "hosts", NODES) as cluster:
        comparison = Comparison(cluster)
        comparison.begin()
        found = [comparison.carry_out(next(source)) for _ in range(CHANGES)]
    assert sum(sum(one.done.values()) for one in found) > CHANGES
    assert [str(one) for one in found if not one.is_right] == []
