"""Is there a quorum without this node? All commands that ask it give the answer of `cluster readiness`."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.outcomes import Readiness
from hashelld.model.ids import NodeId
from hashelld.takeover.votes import judge, quorum_status
from hashelld.wire.log import DISK, Electorate
from hashelld.wire.setup import Setup, Timers
from tests.shell.memory import NODES, Shell


N1, N2, N3 = map(NodeId, NODES)
PAIR = Electorate(votes={N1: 1, N2: 1})
WITH_DISK = replace(PAIR, arbiter=f"{DISK}1234")
WITH_ARBITER = Electorate(votes={N1: 1, N2: 1, N3: 1}, network_arbiter=N3)
CLUSTERS = {
    # The electorate, whether its arbiter answers, and the nodes without which the others go on.
    "plain pair": (PAIR, False, ()),
    "quorum disk": (WITH_DISK, True, (N1, N2)),
    "silent quorum disk": (WITH_DISK, False, ()),
    "tie-breaker": (replace(PAIR, tie_breaker=N2), False, (N1,)),
    "network arbiter": (WITH_ARBITER, True, (N1, N2)),
    "silent network arbiter": (WITH_ARBITER, False, ()),
    "unequal votes": (Electorate(votes={N1: 3, N2: 1, N3: 1}), False, (N2, N3)),
    "unequal votes that tie": (Electorate(votes={N1: 2, N2: 1, N3: 1}, tie_breaker=N2), False, (N1, N2, N3)),
    "two_node": (replace(PAIR, two_node=True), False, (N1, N2)),
    "last_man_standing": (replace(PAIR, last_man_standing_ms=10_000), False, ()),
    "last_man_standing, tie-breaker": (replace(PAIR, last_man_standing_ms=10_000, tie_breaker=N1), False, (N2,)),
}


def shell_of(electorate: Electorate, *, is_arbiter_heard: bool) -> Shell:
    """All nodes of the electorate are online, and node1 answers."""
    nodes = [name for name in electorate.votes if name != electorate.network_arbiter]
    shell = Shell(
        "".join(f"node {name}\n" for name in nodes)
        + f'primitive web ocf:test:Web\nprimitive power stonith:fence_x params pcmk_host_list="{" ".join(nodes)}"\n'
    )
    client = shell.client
    arbiter = electorate.network_arbiter or electorate.arbiter
    present = {*nodes, *([NodeId(arbiter)] if arbiter and is_arbiter_heard else [])}
    client.views = tuple(view for view in client.views if view.node in nodes)
    client.status = replace(
        client.status,
        links=tuple(link for link in client.status.links if link.node in present),
        quorum=quorum_status(electorate, judge(electorate, present), has_quorum=True, unsafe=()),
        setup=Setup(electorate=electorate, timers=Timers(deadtime_ms=600), is_arbiter_heard=is_arbiter_heard),
    )
    return shell


def refusal(shell: Shell, line: str) -> str:
    try:
        shell.run(line)
    except Refused as refused:
        return str(refused)
    return ""


@pytest.mark.parametrize("name", CLUSTERS)
def test_a_crash_test_and_readiness_agree(name: str) -> None:
    electorate, is_arbiter_heard, spared = CLUSTERS[name]
    shell = shell_of(electorate, is_arbiter_heard=is_arbiter_heard)
    for node in (view.node for view in shell.client.views):
        readiness = shell.run(f"cluster readiness {node}")
        assert isinstance(readiness, Readiness)
        assert (readiness.losses[0].cause != "quorum") == (node in spared)
        refused = refusal(shell, f"cluster crash-test {'split' if node == N1 else f'fence {node}'} --dry-run")
        assert refused == "" if node in spared else "the other nodes have no quorum" in refused
