"""Which resources a procedure does not wait for, because they keep failing."""

from __future__ import annotations

import pytest

from hashell.planning.disturbance import keeps_failing
from tests.build import cluster


CRASHED = """
cluster nodes=n1,n2 pacemaker={pacemaker}
  primitive flaky Dummy op monitor interval=10s
  primitive web Dummy op monitor interval=10s
active web on n2
failed flaky monitor on n1 {failures}
active flaky on n1 ago=4s
"""


@pytest.mark.parametrize(
    ("pacemaker", "failures", "failing"),
    [
        ("yes", "count=3 ago=5s", {"flaky"}),
        ("yes", "count=2 ago=5s", set()),
        ("yes", "count=9 ago=60s", set()),
        ("no", "count=3 ago=5s", set()),
    ],
)
def test_several_crashes_and_a_fresh_one_are_a_loop_where_no_node_tells_of_loops(
    pacemaker: str, failures: str, failing: set[str]
) -> None:
    assert keeps_failing(cluster(CRASHED.format(pacemaker=pacemaker, failures=failures))) == failing
