"""Changing the members of a cluster of real daemons: adding and removing a node, votes, and a forced start."""

from __future__ import annotations

import json
import signal
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster, Ran
from tests.labs.waiting import stays, wait_until
from tests.labs.worlds import IPV6


pytestmark = [pytest.mark.slow, pytest.mark.world(IPV6)]

LIMIT_S = 30.0
STEP_S = 0.2
PAIR = ("node1", "node2")
TWO_NODE = "two_node = true\n"


def quorum(cluster: LoopbackCluster, name: str) -> dict:
    """A node's report about the votes; empty while it does not answer."""
    return data_of(cluster[name].shell("--json", "cluster", "quorum"))


def data_of(ran: Ran) -> dict:
    return json.loads(ran.out)["data"] if ran.code == 0 else {}


def await_voters(cluster: LoopbackCluster, *names: str) -> None:
    """Wait until each of these nodes reports that they, and no others, have votes."""
    wait_until(
        lambda: all(set(quorum(cluster, seer).get("voters", {})) == set(names) for seer in names),
        LIMIT_S,
        f"{names} vote",
        STEP_S,
    )


def await_done(act: Callable[[], Ran], what: str) -> Ran:
    """Repeat a command until it succeeds, because its preconditions may take a moment."""
    return wait_until(lambda: (ran := act()).code == 0 and ran, LIMIT_S, what, STEP_S)


def only(text: str, names: tuple[str, ...]) -> str:
    """A hashelld.toml with only these nodes."""
    head, *nodes = text.partition("[quorum]")[0].split("[[nodes]]")
    kept = [part for part in nodes if any(f'"{name}"' in part for name in names)]
    return "[[nodes]]".join([head, *kept]) + "[quorum]\n" + text.partition("[quorum]\n")[2]


def start_pair(cluster: LoopbackCluster) -> None:
    """Start a cluster of two nodes. The third one is not in their files."""
    for name in PAIR:
        config = cluster[name].config
        config.write_text(only(config.read_text(), PAIR) + TWO_NODE)
        cluster[name].start()
    cluster.await_online(*PAIR)
    cluster["node1"].shell("configure", "property", "stonith-enabled=false").ok()


def restart(cluster: LoopbackCluster, *names: str) -> None:
    """Restart daemons one after another in maintenance mode, so that resources keep running."""
    cluster["node1"].shell("maintenance", "on").ok()
    for name in names:
        assert cluster[name].end(signal.SIGTERM) == 0
        cluster[name].start()
        for seer in PAIR:
            cluster.await_online(*PAIR, seen_by=seer)
    await_done(lambda: cluster["node1"].shell("maintenance", "off"), "maintenance ends")


def grow(cluster: LoopbackCluster) -> None:
    """Add the third node, with the documented steps."""
    address = f"node3={cluster.addresses['node3']}"
    for name in PAIR:
        cluster[name].shell("cluster", "add", address, "--dir", str(cluster[name].folder)).ok()
    restart(cluster, *PAIR)
    cluster["node3"].start()
    await_done(lambda: cluster["node1"].shell("configure", "node", "node3"), "node3 is configured")
    await_voters(cluster, "node1", "node2", "node3")
    cluster.await_online("node1", "node2", "node3")


def test_a_pair_grows_to_three_and_shrinks_again(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path) as cluster:
        start_pair(cluster)
        cluster["node1"].shell("configure", "primitive", "one", "ocf:hashell:Dummy").ok()
        assert quorum(cluster, "node1")["modes"] == ["two_node"]
        grow(cluster)
        assert quorum(cluster, "node1")["modes"] == []
        refused = cluster["node1"].shell("cluster", "remove", "node3", "--yes", "--force")
        assert refused.code == 1
        assert "cluster stop node3" in refused.err
        assert cluster["node3"].end(signal.SIGTERM) == 0
        done = await_done(lambda: cluster["node1"].shell("cluster", "remove", "node3", "--yes"), "node3 is removed")
        assert "cluster quorum set two_node on" in done.out
        await_voters(cluster, *PAIR)
        cluster["node2"].shell("cluster", "quorum", "set", "two_node", "on").ok()
        assert quorum(cluster, "node1")["modes"] == ["two_node"]
        history = cluster["node1"].shell("history", "log").out + cluster["node1"].shell("history").out
        assert "node3 was deleted from the configuration" in history
        assert "two_node on" in history
        notices = cluster["node1"].status()["status"]["notices"]
        assert any("names node3, which is not in the cluster" in notice for notice in notices), notices
        cluster["node3"].start()
        stays(lambda: set(quorum(cluster, "node1").get("voters", {})) == set(PAIR), 3.0, "node3 does not vote")


def gives_two_votes(by: Daemon, node: str) -> Ran:
    """Give a node two votes. If that is refused, the message must say to try again, because a vote is not known yet."""
    ran = by.shell("cluster", "quorum", "votes", node, "2")
    assert ran.code == 0 or "try again" in ran.err, ran.err
    return ran


def test_votes_are_changed_and_refused(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path) as cluster:
        cluster.start()
        await_done(lambda: gives_two_votes(cluster["node2"], "node1"), "the votes of all nodes are known")
        wait_until(lambda: quorum(cluster, "node3").get("expected") == 4, LIMIT_S, "four votes", STEP_S)
        refused = cluster["node2"].shell("cluster", "quorum", "set", "two_node", "on")
        assert refused.code == 1
        assert "two nodes with one vote each" in refused.err
        refused = cluster["node2"].shell("cluster", "quorum", "force-start", "--yes")
        assert refused.code == 1
        assert "force-start is not needed" in refused.err


def asks_for_both(ran: Ran) -> Ran | None:
    """The question of force-start, once both other nodes are missing. They may not be lost at the same moment."""
    return ran if "node2 (newest" in ran.err and "node3 (newest" in ran.err else None


def test_one_of_three_nodes_is_forced_to_continue_and_the_others_return(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path) as cluster:
        cluster.start()
        cluster["node1"].shell("configure", "property", "stonith-enabled=false").ok()
        cluster["node1"].shell("configure", "primitive", "one", "ocf:hashell:Dummy").ok()
        for name in ("node2", "node3"):
            cluster[name].end(signal.SIGKILL)
        left = cluster["node1"]
        wait_until(lambda: quorum(cluster, "node1").get("has_quorum") is False, LIMIT_S, "no quorum", STEP_S)
        asked = wait_until(lambda: asks_for_both(left.shell("cluster", "quorum", "force-start")), LIMIT_S, "both lost")
        assert asked.code == 1
        assert "node1 would vote alone" in asked.err
        assert "Taken to be off: node2" in asked.err
        done = await_done(lambda: left.shell("cluster", "quorum", "force-start", "--yes"), "node1 continues")
        assert "node1 continues alone" in done.out
        await_voters(cluster, "node1")
        cluster.await_place("one", "node1")
        left.shell("configure", "primitive", "two", "ocf:hashell:Dummy").ok()
        for name in ("node2", "node3"):
            cluster[name].start()
        await_voters(cluster, "node1", "node2", "node3")
        cluster.await_online("node1", "node2", "node3")
        assert "primitive two" in cluster["node3"].shell("configure", "show").ok().out
