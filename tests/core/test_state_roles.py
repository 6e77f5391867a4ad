"""Which nodes are voters, members, arbiters or remote, and what guards this one. `tests.core.log_rig` explains logs."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.quorum.ping_nodes import Reach
from hashelld.core.settings import PingSettings, Watchdog
from hashelld.wire.log import Departure
from tests.core.log_rig import LogRig, founded_by, reform
from tests.core.node_rig import CLUSTER, FIRST, A, B, C, E, NodeRig, commit, nodes, voters


@pytest.mark.parametrize(
    ("log", "stored", "is_voter"),
    [
        pytest.param("1|", {}, True, id="it votes with its log"),
        pytest.param("1|", {"may_vote": False, "voted": B}, False, id="not with a log that it has got anew"),
        pytest.param("", {}, False, id="not with an empty store"),
        pytest.param("", {"voted": B}, True, id="it votes if it remembers its vote for the creation"),
        pytest.param("", {"voted": B, "was_set_aside": True}, False, id="not if its store was set aside"),
    ],
)
def test_a_node_votes_only_if_its_store_has_lost_nothing(log: str, stored: dict[str, Any], is_voter: bool) -> None:
    assert LogRig(log, **stored).state.is_voter is is_voter


@pytest.mark.parametrize(
    ("log", "quorums"),
    [
        pytest.param("", ["bcd", "ade"], id="the file counts without a log"),
        pytest.param("1|", ["ab", "bcd"], id="the log counts instead of the file"),
        pytest.param("1|1", ["bcd"], id="both electorates count during a change"),
        pytest.param("11|", ["de", "bcd", "ade"], id="the new one counts alone once it is acknowledged"),
    ],
)
def test_a_quorum_is_one_of_each_electorate_that_counts(log: str, quorums: list[str]) -> None:
    state = LogRig(log, {2: reform("cde")}).state
    assert [names for names in ("a", "ab", "de", "bcd", "ade") if state.has_quorum(nodes(names))] == quorums


@pytest.mark.parametrize(
    ("log", "cluster", "members", "configured"),
    [
        ("", "", "abcde", "abcde"),
        ("1", "", "bc", "abc"),
        ("1|1", CLUSTER, "bc", "abcd"),
        ("11|", CLUSTER, "bcd", "abcd"),
    ],
)
def test_the_clusters_id_and_new_members_count_once_they_are_acknowledged(
    log: str, cluster: str, members: str, configured: str
) -> None:
    state = LogRig(log, {1: founded_by("bc"), 2: reform("bcd")}).state
    assert (state.cluster, state.members, sorted(state.configured)) == (cluster, nodes(members), list(configured))


@pytest.mark.parametrize(
    ("log", "marked", "arbiters", "spare"),
    [
        pytest.param("", "", "", "", id="there is none without a log or a mark"),
        pytest.param("1|", "c", "c", "", id="the log names it"),
        pytest.param("1|1", "", "c", "", id="it stays one while it is being removed"),
        pytest.param("11|", "c", "", "c", id="a peer that is only marked is a spare"),
        pytest.param("11|", "a", "a", "a", id="for this node the file is enough"),
    ],
)
def test_the_arbiter_is_known_by_the_log_and_the_files(log: str, marked: str, arbiters: str, spare: str) -> None:
    file = {"founding": voters("abcd", network_arbiter=A if marked == "a" else None)}
    node = LogRig(log, {1: founded_by("abc", network_arbiter=C), 2: reform("ab")}, heard="b", settings=file)
    node.hear("c", is_arbiter=marked == "c")
    assert set(filter(node.state.is_arbiter, nodes("abcd"))) == nodes(arbiters)
    assert set(filter(node.state.is_spare_arbiter, nodes("abcd"))) == nodes(spare)


@pytest.mark.parametrize(
    ("log", "statement", "remote"),
    [
        pytest.param("", "node d", "e", id="the file counts without a log"),
        pytest.param("11|", "node d", "", id="the log counts instead of the file"),
        pytest.param("1|1", "node d:remote", "d", id="a new node is one by its type"),
        pytest.param("11|", "node b:remote", "", id="a full member is none whatever its type"),
    ],
)
def test_remote_nodes_are_known_by_the_log(log: str, statement: str, remote: str) -> None:
    state = LogRig(log, {2: commit(statement)}, settings={"founding": voters("abc"), "remotes": (E,)}).state
    assert set(filter(state.is_remote, nodes("abcde"))) == nodes(remote)
    assert state.remotes == (() if log else (E,))


@pytest.mark.parametrize(("two_node", "delay_ms", "expected_ms"), [(True, 0, 6_000), (True, 50, 50), (False, 0, 0)])
def test_a_remote_node_of_a_pair_gets_time_to_stop_by_default(two_node: bool, delay_ms: int, expected_ms: int) -> None:
    state = NodeRig(voters("ab", two_node=two_node), settings={"takeover_delay_ms": delay_ms}).state
    assert state.remote_takeover_ms == expected_ms


@pytest.mark.parametrize(("names", "reach"), [("ab", Reach.YES), ("a", Reach.WAIT)])
def test_half_of_the_nodes_need_their_ping_nodes_to_take_over(names: str, reach: Reach) -> None:
    state = NodeRig("ab", settings={"ping": PingSettings(targets={"router": ("192.0.2.1",)})}).state
    assert (state.qualification(nodes(names)), state.is_qualified(nodes(names))) == (reach, reach is Reach.YES)


@pytest.mark.parametrize(
    ("start", "told", "may_get"),
    [
        pytest.param({}, None, True, id="it may while no DC has told it"),
        pytest.param({}, False, False, id="not if the DC expects none"),
        pytest.param({"cib": ""}, True, True, id="it may if the DC expects one"),
        pytest.param({"cib": ""}, None, False, id="not if no resource can migrate"),
        pytest.param({"is_empty": True}, None, False, id="not without a log"),
        pytest.param({"log": [Departure(A, FIRST)]}, None, False, id="not after it has left"),
        pytest.param({"electorate": "bc"}, None, False, id="not if it is no member"),
        pytest.param({"electorate": voters("abc", network_arbiter=A)}, None, False, id="not if it is the arbiter"),
    ],
)
def test_in_doubt_a_node_may_get_a_live_migration(start: dict[str, Any], told: bool | None, may_get: bool) -> None:
    state = NodeRig(**{"cib": "primitive vm Dummy meta allow-migrate=true"} | start).state
    state.expects_migration = told
    assert state.may_get_migration is may_get


@pytest.mark.parametrize(
    ("watchdog", "is_armed", "is_unguarded"),
    [(Watchdog(), False, True), (Watchdog(), True, False), (None, False, False)],
)
def test_a_node_is_unguarded_until_its_watchdog_is_armed(
    watchdog: Watchdog | None, is_armed: bool, is_unguarded: bool
) -> None:
    state = NodeRig(settings={"watchdog": watchdog}).state
    state.is_armed = is_armed
    assert state.is_unguarded is is_unguarded


@pytest.mark.parametrize(
    ("settings", "cpu_ms"),
    [
        ({}, 2_050),
        ({"deadtime_ms": 6_000, "restart_grace_ms": 6_000}, 3_050),
        ({"watchdog": Watchdog(timeout_ms=4_000)}, 1_050),
    ],
)
def test_the_time_for_work_follows_deadtime_and_the_watchdog(settings: dict[str, Any], cpu_ms: int) -> None:
    assert NodeRig(settings=settings).state.work_cpu_ms(10) == cpu_ms
