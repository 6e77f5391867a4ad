"""A real service gets a new id, on nodes whose names begin with a digit."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster


pytestmark = [pytest.mark.slow, pytest.mark.needs("pacemaker:Dummy")]


def test_the_service_is_there_after_apply_has_renamed_it(tmp_path: Path):
    """The agent's state is a file that a parameter names. There is no monitor that would fix its loss."""
    nodes = ("1st-db", "192.0.2.2")
    with LoopbackCluster(tmp_path, nodes, '[agents]\nocf_root = "/usr/lib/ocf"') as cluster:
        cluster.start()
        node, file = cluster[nodes[0]], tmp_path / "wanted"
        states = {name: tmp_path / f"{name}.state" for name in nodes}
        by_node = " ".join(f"params rule #uname eq {name} state={state}" for name, state in states.items())
        for name, home in (("vip", nodes[0]), ("address", nodes[0]), ("floating", nodes[1])):
            file.write_text(
                "property stonith-enabled=false\n"
                f"primitive {name} ocf:pacemaker:Dummy {by_node}\nlocation home {name} 100: {home}\n"
            )
            ran = node.shell("--force", "apply", str(file), "--prune", "--wait").ok()
            assert [at for at, state in states.items() if state.exists()] == [home], ran.out
        assert "address becomes floating, and the service restarts" in ran.err
        node.shell("resource", "move", "floating", nodes[0], "--wait").ok()
        assert [at for at, state in states.items() if state.exists()] == [nodes[0]]
