"""Lines of pcs that scripts have always sent, and the JSON that they read."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.outcomes import Listing
from hashell.status.overview import active_nodes
from tests.shell.compat.pacemaker.scene import MIXED
from tests.shell.compat.pcs.shown import pcs, recorded
from tests.shell.memory import Shell


@pytest.mark.parametrize(
    ("line", "own"),
    [
        ("status nodes", "node show"),
        ("cluster status", "cluster status"),
        ("quorum status", "cluster quorum"),
        ("quorum config", "cluster quorum"),
        ("status xml", "status"),
        ("resource failcount show", "status failcounts"),
        ("resource failcount show web node=node1", "resource failcount web show node1"),
        ("resource agents ocf:test", "ra list ocf test"),
        ("resource list", "ra list ocf"),
    ],
)
def test_json_has_the_values_of_the_own_command(line: str, own: str):
    shell = Shell()
    found, wanted = shell.run(f"pcs {line} --json"), shell.run(f"{own} --json")
    assert not isinstance(found, Listing)
    assert type(found) is type(wanted)
    assert getattr(found, "rows", None) == getattr(wanted, "rows", None)


def test_json_does_not_drop_a_filter():
    assert isinstance(Shell().run("pcs resource failcount show operation=start --json"), Listing)


def test_a_node_may_follow_the_resource_of_a_fail_count(tmp_path: Path):
    file = recorded(tmp_path, MIXED)
    for node in ("n1", "n2"):
        wanted = pcs(file, f"resource failcount show vip node={node}").ok().out
        assert pcs(file, f"resource failcount show vip {node}").ok().out == wanted


@pytest.mark.parametrize("line", ["status nodes --all", "status nodes --wait", "cluster cib --full"])
def test_options_that_do_no_harm_pass(line: str, tmp_path: Path):
    file = recorded(tmp_path, MIXED)
    assert pcs(file, line).ok().out == pcs(file, line.rpartition(" ")[0]).ok().out


@pytest.mark.parametrize("name", ["web", "apps"])
def test_a_stopped_resource_is_moved_to_a_named_node_for_its_next_start(name: str):
    shell = Shell()
    for line in (f"disable {name}", f"move {name} node3", f"enable {name}"):
        shell.run(f"pcs resource {line}")
    assert active_nodes(shell.session, name) == ("node3",)
