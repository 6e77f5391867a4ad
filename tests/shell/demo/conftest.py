"""A demo with real daemons, as `hashell demo` has it before its prompt."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster
from hashell.demo.run import STICKINESS
from hashell.demo.supervisor import Supervisor


@pytest.fixture
def demo() -> Iterator[DemoCluster]:
    """The takeover delay leaves a node that is cut off time to stop, also on a busy machine."""
    with DemoCluster() as cluster:
        cluster.start("3s")
        with Supervisor(cluster), Watcher(cluster, cluster.nodes[0]) as watcher:
            watcher.wait_founded()
            watcher.configure(configuration(cluster.web_port, STICKINESS))
            watcher.wait_idle()
            yield cluster
