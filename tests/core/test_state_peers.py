"""What a node knows and remembers of its peers: stores, features and clocks. `tests.core.log_rig` explains logs."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import Remembered
from hashelld.core.settings import Watchdog
from hashelld.core.state import BEAT_UNREAD_MS
from hashelld.model.ids import NO_INCARNATION, Incarnation, NodeId
from hashelld.wire.features import FEATURES
from hashelld.wire.log import Departure
from hashelld.wire.peer import WatchdogPromise
from tests.core.log_rig import LogRig, reform, version
from tests.core.node_rig import FIRST, SECOND, START_MS, A, B, C, D, E, NodeRig, nodes


THIRD = Incarnation(3, "third")
KNOWN = Remembered(SECOND, version("13"))


def remembering(known: Remembered = KNOWN, **settings: Any) -> LogRig:
    return LogRig("13|", heard="", settings=settings, remembered={B: known})


def written_memory(node: NodeRig) -> dict[NodeId, Remembered] | None:
    node.state.await_disk()
    return node.take().writes[-1].remember


@pytest.mark.parametrize(
    ("incarnation", "stored", "is_forgetful"),
    [
        pytest.param(SECOND, "13", False, id="the same daemon has lost nothing"),
        pytest.param(THIRD, "13", False, id="nor has a later one with the same log"),
        pytest.param(THIRD, "1", True, id="its log is shorter"),
        pytest.param(THIRD, "111", True, id="its log ends in an older epoch"),
        pytest.param(FIRST, "13", True, id="its count of starts has gone back"),
        pytest.param(Incarnation(2, "other"), "13", True, id="it has used a count twice"),
    ],
)
def test_a_peer_whose_store_is_older_than_remembered_does_not_count_until_it_is_added_again(
    incarnation: Incarnation, stored: str, is_forgetful: bool
) -> None:
    node = remembering()
    node.hear("b", incarnation=incarnation, stored=version(stored))
    node.hear("b", stored=version("133"))
    assert node.state.reliable == nodes("a" if is_forgetful else "ab")
    assert node.take().notes == (["peer.forgetful"] if is_forgetful else [])
    node.state.readmitted(B)
    assert (node.state.reliable, node.state.remembered) == ({A, B}, {})


def test_the_peers_are_the_other_nodes_of_the_file() -> None:
    assert NodeRig(settings={"remotes": (E,)}).state.membership.peers == (B, C, E)


def test_a_peer_that_was_not_heard_has_lost_nothing() -> None:
    state = remembering().state
    state.on_new_incarnation(B)
    assert not state.is_forgetful(B)


@pytest.mark.parametrize(
    ("start", "content", "is_forgetful"),
    [
        pytest.param({}, {"is_voter": False}, True, id="it says that it has no vote"),
        pytest.param({"is_empty": True}, {"is_voter": False}, False, id="nobody has one before the creation"),
        pytest.param({}, {"features": ("tickets",)}, True, id="it is too old"),
        pytest.param({}, {"features": (*FEATURES, "of a later release")}, False, id="more features do not matter"),
    ],
)
def test_a_peers_beat_can_show_that_its_copies_do_not_count(
    start: dict[str, Any], content: dict[str, Any], is_forgetful: bool
) -> None:
    node = NodeRig(**start)
    node.hear("b", **content)
    assert node.state.is_forgetful(B) is is_forgetful


def test_the_store_of_a_remote_node_does_not_matter_but_its_features_do() -> None:
    node = NodeRig(settings={"remotes": (E,)}, stored={"remembered": {E: KNOWN}})
    node.hear("e", is_voter=False)
    assert (node.state.is_forgetful(E), node.take().notes) == (False, [])
    node.hear("e", features=())
    assert node.state.is_forgetful(E)


def test_a_restarted_peer_is_waited_for_unless_it_has_lost_data() -> None:
    node = NodeRig(heard="bc")
    for peer in "bc":
        node.deliver(replace(node.beat(peer, SECOND, is_voter=peer == "b"), echoed_ms=None))
    assert node.state.returning(node.now) == {B}


@pytest.mark.parametrize(
    ("incarnation", "content", "written"),
    [
        pytest.param(SECOND, {}, None, id="nothing if nothing is new"),
        pytest.param(SECOND, {"stored": version("133")}, Remembered(SECOND, version("133")), id="a newer version"),
        pytest.param(SECOND, {"stored": version("1")}, None, id="never an older version"),
        pytest.param(THIRD, {}, Remembered(THIRD, version("13")), id="a new incarnation"),
        pytest.param(THIRD, {"stored": version("1")}, None, id="nothing of a peer that has lost data"),
    ],
)
def test_a_write_stores_what_is_new_of_a_peer(
    incarnation: Incarnation, content: dict[str, Any], written: Remembered | None
) -> None:
    node = LogRig("13|", heard="")
    node.hear("b", incarnation=SECOND)
    assert written_memory(node) == {B: KNOWN}
    node.hear("b", incarnation=incarnation, **content)
    assert written_memory(node) == (written and {B: written})


@pytest.mark.parametrize(
    ("was_unread", "reads_pill", "is_unread"), [(False, False, True), (True, None, True), (True, True, False)]
)
def test_that_a_peer_reads_no_poison_pills_is_remembered_until_it_says_otherwise(
    was_unread: bool, reads_pill: bool | None, is_unread: bool
) -> None:
    node = remembering(replace(KNOWN, is_unread=was_unread))
    node.hear("b", incarnation=THIRD, reads_pill=reads_pill)
    assert written_memory(node) == {B: Remembered(THIRD, KNOWN.stored, is_unread)}


def test_a_node_without_a_watchdog_leaves_the_stored_promise_of_a_peer_that_is_away() -> None:
    assert written_memory(remembering(replace(KNOWN, watchdog_promise=WatchdogPromise(SECOND, KNOWN.stored)))) is None


def test_the_watchdog_promise_of_a_peer_that_is_away_is_stored() -> None:
    node, promise = remembering(watchdog=Watchdog()), WatchdogPromise(SECOND, version("13"))
    node.state.watchdog_promises.merge({B: promise})
    assert written_memory(node) == {B: replace(KNOWN, watchdog_promise=promise)}


@pytest.mark.parametrize(("heard", "newest"), [(FIRST, SECOND), (THIRD, THIRD)])
def test_the_incarnation_of_a_node_is_the_newest_heard_or_remembered(heard: Incarnation, newest: Incarnation) -> None:
    node = remembering()
    node.hear("b", "c", incarnation=heard)
    assert [node.state.incarnation_of(name) for name in (A, B, C, D)] == [FIRST, newest, heard, NO_INCARNATION]


def test_a_peer_is_blank_while_it_is_heard_with_an_empty_store_and_its_incarnation_has_shown_no_log() -> None:
    node = NodeRig("abcde", heard="e")
    node.hear("b", "c", "d", cluster="")
    node.state.has_log(C)
    node.lose("d")
    assert set(filter(node.state.is_blank, nodes("bcde"))) == {B}
    node.hear("c", incarnation=SECOND)
    assert node.state.is_blank(C)


def test_voters_are_unseen_until_first_heard_and_full_members_are_unheard_even_if_they_are_off() -> None:
    node = NodeRig("abcdf", log=[reform("abcd"), Departure(C, FIRST)], heard="bc", settings={"remotes": (E,)})
    node.lose("c")
    assert (node.state.unseen, node.state.unheard) == ({D}, nodes("cdf"))


def test_other_timings_are_known_from_a_peers_beat() -> None:
    node = NodeRig("abcd", heard="b")
    node.hear("c", timings="other")
    assert set(filter(node.state.has_other_timings, nodes("bcd"))) == {C}


def test_the_nodes_of_a_starting_cluster_have_met_when_the_last_one_was_heard() -> None:
    node = NodeRig(heard="b")
    node.wait(100)
    node.hear("c")
    node.wait(100)
    assert node.state.met_ms(node.now) == START_MS + 100
    node.hear("b", is_quorate_dc=True)
    assert node.state.met_ms(node.now) == node.now


@pytest.mark.parametrize(("behind_ms", "added_ms"), [(5_000, 5_000), (-50, -50), (BEAT_UNREAD_MS, 0)])
def test_times_are_converted_only_for_a_peer_whose_clock_is_known_to_differ(behind_ms: int, added_ms: int) -> None:
    node = NodeRig()
    node.deliver(replace(node.beat("b"), wall_ms=node.now - behind_ms))
    assert [node.state.own_wall_ms(name, 900) for name in (A, B, C, E)] == [900, 900 + added_ms, 900, 900]
