"""A database of two sites, whose agent decides with what the cluster tells it, is promoted and taken over."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 60.0
AGENT = Path(__file__).with_name("replicated")
CONFIGURATION = """\
configure
property stonith-enabled=false
primitive db ocf:test:replicated params machines={machines} \
    op monitor interval=1s role=Promoted timeout=60s op monitor interval=2s role=Unpromoted timeout=60s
clone dbs db meta promotable=true clone-max=2 interleave=true
location sites dbs -inf: node3
commit
"""


def test_the_primary_is_promoted_and_its_replica_takes_over(tmp_path: Path):
    machines = tmp_path / "machines"
    for node, site, mode in (("node1", "north", "secondary"), ("node2", "south", "primary")):
        (machines / node).mkdir(parents=True)
        (machines / node / "site").write_text(site)
        (machines / node / "mode").write_text(mode)
    agent = tmp_path / "ocf" / "resource.d" / "test" / "replicated"
    agent.parent.mkdir(parents=True)
    agent.symlink_to(AGENT)
    with LoopbackCluster(tmp_path, quorum=f'[agents]\nocf_root = "{tmp_path / "ocf"}"') as cluster:
        cluster.start()
        seer = cluster["node3"]
        seer.shell("--force", "-f", "-", text=CONFIGURATION.format(machines=machines)).ok()

        def roles() -> dict[str, str]:
            found = seer.status().get("instances", [])
            return {node: one["role"] for one in found for node in one.get("nodes", [])}

        wait_until(lambda: roles() == {"node1": "Unpromoted", "node2": "Promoted"}, LIMIT_S, "node2 is promoted", 0.2)
        score = ("node", "status-attr", "node1", "show", "master-db")
        wait_until(lambda: "100" in seer.shell(*score).out.split(), LIMIT_S, "the replica may be promoted", 0.2)
        (machines / "node2" / "up").unlink()
        wait_until(lambda: roles() == {"node1": "Promoted", "node2": "Unpromoted"}, LIMIT_S, "node1 takes over", 0.2)
        assert [(machines / node / "mode").read_text() for node in ("node1", "node2")] == ["primary\n", "secondary\n"]
