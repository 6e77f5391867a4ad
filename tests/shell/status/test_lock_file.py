"""What `status` advises when the lock file of the agent pgsql keeps a former primary stopped."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.model.ids import NodeId
from hashelld.model.incident import FAILURE, Incident
from tests.build import cluster
from tests.shell.memory import Shell


CLONE = """\
cluster nodes=node1,node2,node3
  node node1 attributes db-data-status={}
  node node2 attributes db-data-status='{}'
  primitive db ocf:heartbeat:pgsql
  clone db-ha db meta promotable=true
{} db on node2
failed db start on node1 count=INFINITY reason=You_have_to_remove_/pg/PGSQL.lock_file_to_force_start.
did db stop on node1
"""
UNLOCK = "cluster run 'rm -f /pg/PGSQL.lock && hashell resource cleanup db node1' node1"


@pytest.mark.parametrize(
    ("states", "expected"),
    [
        (("DISCONNECT", "LATEST", "promoted"), ["resource rebuild db-ha node1"]),
        (("LATEST", "DISCONNECT", "active"), [UNLOCK]),
        (("LATEST", "STREAMING|SYNC", "active"), []),
        (("DISCONNECT", "LATEST", "active"), []),
        (("LATEST", "LATEST", "active"), []),
    ],
)
def test_only_the_last_primary_is_unlocked(states: tuple[str, ...], expected: list[str]) -> None:
    shell, view = Shell(), cluster(CLONE.format(*states))
    shell.client.by_somebody_else(view.cib)
    shell.client.views = view.nodes
    crash = Incident(id="1", kind=FAILURE, at_ms=1, resource="db", node=NodeId("node1"), operation="monitor", rc=7)
    shell.client.status = replace(shell.client.status, incidents=(crash,))
    findings = shell.run("status").findings
    assert [one.command for one in findings if one.node == "node1" and one.label in ("BEHIND", "BLOCKED")] == expected
    assert not expected or "resource cleanup db" not in [one.command for one in findings]
