"""A check waits while the cluster works through many actions, but not for a slow agent."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.wire.client import GetStatus
from tests.build import cluster
from tests.shell.memory import Shell


@pytest.mark.parametrize(("pending", "ago_ms", "waits"), [(40, 100, True), (40, 5_000, False), (0, 100, False)])
def test_it_looks_again_only_in_a_rush(pending: int, ago_ms: int, *, waits: bool) -> None:
    lines = [*(f"  primitive r{n} Dummy" for n in range(8)), *(f"active r{n} on node1" for n in range(8))]
    shell, view = Shell(), cluster("\n".join(["cluster nodes=node1,node2,node3", *lines]))
    client, first = shell.client, view.nodes[0]
    client.by_somebody_else(view.cib)
    results = tuple(replace(one, ended_ms=client.status.wall_ms - ago_ms) for one in first.status.operations)
    client.views = (replace(first, status=replace(first.status, operations=results)), *view.nodes[1:])
    client.status = replace(client.status, pending=pending)
    assert shell.run("check").state.value != "unknown"
    assert (sum(isinstance(one, GetStatus) for one in client.asked) > 1) == waits
