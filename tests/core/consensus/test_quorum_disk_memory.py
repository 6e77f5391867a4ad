"""A node and its earlier sector on the quorum disk, and disks and places that belong to others."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from hashelld.core.consensus.quorum_disk import NOTICE, QuorumDiskVote
from hashelld.core.effects import Persist, Stored
from hashelld.core.settings import DiskSettings, Settings
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Incarnation, Version
from hashelld.wire.log import DISK, Barrier, Electorate
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import (
    HEADER,
    INTERVAL_MS,
    LAPSE_MS,
    NEWER,
    PAIR,
    STORED,
    VOTER,
    A,
    B,
    Rig,
    checkpoint,
    elected_dc,
    started,
)
from tests.core.node_rig import NodeRig, next_entry, voters


@pytest.mark.parametrize(
    "own",
    [
        Sector(node=A, counter=9, incarnation=Incarnation(6, "later")),
        Sector(node=A, counter=9, incarnation=Incarnation(5, "twin")),
        Sector(node=A, counter=9, incarnation=Incarnation(4, "x"), stored=NEWER),
        Sector(node=A, counter=9, incarnation=Incarnation(4, "x"), vouched=NEWER),
        Sector(node=A, counter=9, incarnation=Incarnation(4, "x"), promised=Epoch(4, A)),
    ],
)
def test_a_node_with_a_store_older_than_its_sector_does_not_vote(own: Sector) -> None:
    rig = Rig()
    rig.sectors[0] = own
    asked = rig.begun()
    assert asked is not None
    rig.answer(asked)
    assert not rig.state.may_vote
    writes = [effect for effect in rig.state.take() if isinstance(effect, Persist)]
    assert [write.may_vote for write in writes] == [False]
    rig.state.on_persisted(writes[0].token)
    rig.later()
    kept = rig.written[-1]
    assert (kept.promised, kept.vouched, kept.stored) == (own.promised, own.vouched, max(own.stored, STORED))


def test_a_node_votes_after_an_ordinary_restart() -> None:
    rig = Rig()
    rig.sectors[0] = Sector(
        node=A, counter=9, incarnation=Incarnation(4, "x"), promised=Epoch(3, A), vouched=STORED, stored=STORED
    )
    rig.round()
    assert rig.state.may_vote
    rig.later()
    assert (rig.written[-1].counter, rig.written[-1].vouched) == (10, STORED)


def test_a_voter_rewrites_its_unreadable_sector_from_its_store() -> None:
    """The sector never held more than the store."""
    rig = Rig()
    rig.sectors[0] = None
    rig.round()
    rig.later()
    assert (rig.written[-1].vouched, rig.written[-1].promised) == (STORED, Epoch(3, A))
    assert rig.notice == ""


def test_a_node_without_a_vote_does_not_rewrite_its_unreadable_sector() -> None:
    rig = Rig()
    rig.state.may_vote = False
    rig.sectors[0] = None
    rig.round()
    rig.later()
    assert rig.written == []
    assert "what it confirmed before is unknown" in rig.notice


def test_a_node_that_has_lost_its_vote_does_not_store_that_again() -> None:
    rig = Rig()
    rig.state.may_vote = False
    rig.sectors[0] = Sector(node=A, stored=NEWER)
    rig.round()
    assert (rig.notes(), rig.state.is_writing) == (["disk.forgetful"], False)


def test_a_sector_of_the_running_daemon_is_no_sign_of_lost_data() -> None:
    rig = Rig()
    rig.sectors[0] = Sector(node=A, counter=9, incarnation=rig.state.incarnation)
    rig.round()
    assert rig.state.may_vote


def test_a_node_that_drops_an_unacknowledged_entry_has_not_lost_data() -> None:
    rig = started()
    rig.state.log.append(next_entry(rig.state.log, Barrier()))
    rig.later()
    rig.state.log.truncate_after(STORED.serial)
    rig.later()
    assert rig.state.may_vote


def test_a_version_goes_into_the_sector_only_when_it_is_stored() -> None:
    rig = started()
    rig.state.append(next_entry(rig.state.log, Barrier()))
    [write] = [effect for effect in rig.state.take() if isinstance(effect, Persist)]
    rig.later()
    rig.state.on_persisted(write.token)
    rig.later()
    assert [sector.stored for sector in rig.written[-2:]] == [STORED, NEWER]


# -- disks that do not belong to the cluster


def refusal(rig: Rig) -> str:
    """Check that this disk is never written and has no vote; return the notice about it."""
    rig.round()
    rig.later(2)
    rig.disk.bid(9)
    rig.later()
    assert rig.written == []
    assert rig.disk.name == rig.disk.likely == rig.disk.held == frozenset()
    return rig.notice


def test_a_disk_with_another_uuid_is_refused() -> None:
    rig = Rig()
    rig.header = msgspec.structs.replace(HEADER, uuid="u2")
    assert "it is another disk: its uuid is u2, the electorate's is u1" in refusal(rig)


def test_a_disk_outside_the_electorate_is_tried_and_gives_no_quorum() -> None:
    rig = Rig(electorate=msgspec.structs.replace(PAIR, arbiter=None))
    rig.round()
    assert not rig.disk.trial
    rig.later()
    assert rig.written
    assert rig.disk.trial == (INTERVAL_MS, HEADER.tko)
    assert not rig.state.has_quorum(rig.disk.name | {A})
    assert "which has no vote: remove [quorum.disk], or run: cluster quorum set disk" in rig.notice


def test_a_disk_outside_the_electorate_is_not_written_if_another_cluster_has_used_it() -> None:
    rig = Rig(electorate=msgspec.structs.replace(PAIR, arbiter=None))
    rig.sectors[0] = Sector(node=A, cluster="another", counter=9, stored=NEWER)
    assert "another cluster has written to it" in refusal(rig)
    assert rig.state.may_vote


def test_a_disk_of_another_cluster_is_refused() -> None:
    rig = Rig()
    rig.header = msgspec.structs.replace(HEADER, cluster="db")
    assert "created for the cluster 'db'" in refusal(rig)


def test_a_disk_created_with_other_timings_is_accepted_with_a_notice() -> None:
    """The timings in hashelld.toml count."""
    rig = Rig()
    rig.header = msgspec.structs.replace(HEADER, tko=20)
    rig.round()
    rig.later()
    assert "was created with interval 1s and tko 20" in rig.notice
    assert rig.disk.likely == VOTER


def test_a_place_of_another_node_is_refused() -> None:
    rig = Rig()
    rig.sectors[0] = Sector(node=B, counter=3)
    assert "place 1 belongs to b" in refusal(rig)


def test_a_disk_that_is_replaced_while_in_use_has_no_vote() -> None:
    """Promises and confirmations of the first disk do not count for the second."""
    rig = elected_dc()
    rig.disk.vouch(Version(Epoch(4, A), 21))
    rig.round()
    count = len(rig.written)
    rig.now += INTERVAL_MS
    asked = rig.begun()
    assert asked is not None
    rig.header = msgspec.structs.replace(HEADER, uuid="u2")
    rig.answer(asked)
    assert rig.disk.held == frozenset()
    assert not VOTER & rig.disk.vouches(Epoch(4, A), 21)
    rig.later(3)
    assert len(rig.written) == count


def test_two_daemons_with_one_name_lose_the_vote() -> None:
    """Each finds in its place what the other wrote."""
    rig = elected_dc()
    rig.now += INTERVAL_MS
    asked = rig.begun()
    assert asked is not None
    rig.complete_write(asked)
    rig.sectors[0] = Sector(node=A, counter=77, incarnation=Incarnation(5, "twin"))
    rig.answer(asked)
    assert "does not hold what this node wrote" in rig.notice
    rig.now += LAPSE_MS
    rig.disk.on_time(rig.now)
    assert rig.disk.held == frozenset()


def test_a_disk_of_the_electorate_that_is_missing_in_the_file_is_reported() -> None:
    settings = Settings(node=A, cluster_name="c", file_digest="f", founding=msgspec.structs.replace(PAIR, arbiter=None))
    stored = Stored(incarnation=Incarnation(5, "now"), checkpoint=checkpoint(PAIR))
    state = NodeState(0, settings, stored, lambda low, _: low)
    disk = QuorumDiskVote(state)
    disk.on_time(0)
    disk.go_on(0)
    assert "the quorum disk u1 has a vote, but hashelld.toml on this node names none" in state.notices[NOTICE]
    assert state.take() == []
    assert disk.deadline() is None


@pytest.mark.parametrize(
    "cluster",
    [
        pytest.param({}, id="the cluster has no disk"),
        pytest.param({"electorate": voters("ab", arbiter="other")}, id="its arbiter is no disk"),
        pytest.param(
            {"electorate": voters("bc", arbiter=DISK + "u1"), "settings": {"remotes": (A,), "disk": DiskSettings()}},
            id="it is a remote node, whatever its file says",
        ),
    ],
)
def test_a_node_that_needs_no_disk_uses_none_and_waits_for_none(cluster: dict[str, Any]) -> None:
    rig = NodeRig(**cluster)
    disk = QuorumDiskVote(rig.state)
    disk.on_time(rig.now)
    disk.go_on(rig.now)
    assert (rig.take(), rig.state.notices, disk.trial, disk.why_unused) == ([], {}, (), "its hashelld.toml names none")
    assert (disk.allows_founding, disk.is_undecided(rig.now), disk.vote_due_ms(rig.now)) == (True, False, None)


def test_a_disk_without_a_place_for_this_node_is_refused() -> None:
    rig = Rig(place=2)
    assert refusal(rig) == "the quorum disk /dev/q has no vote here: it has places for 2 nodes only"


def test_a_node_at_the_second_place_heeds_the_promise_at_the_first() -> None:
    rig = Rig(place=1)
    rig.sectors = [Sector(node=B, promised=Epoch(7, B)), Sector()]
    rig.round()
    assert (rig.state.highest, rig.begin_next().place) == (7, 1)


def test_a_write_names_the_disk_that_it_is_meant_for_and_a_mere_read_names_none() -> None:
    rig = started()
    rig.header = msgspec.structs.replace(HEADER, uuid="u2")
    asked = rig.begin_next()
    rig.sectors[0] = Sector(node=B)
    rig.answer(asked)
    assert "it is another disk" in rig.notice
    assert (asked.uuid, rig.begin_next().uuid) == ("u1", "")


def test_the_uuid_alone_makes_a_disk_that_of_the_electorate() -> None:
    rig = Rig()
    rig.header = msgspec.structs.replace(HEADER, cluster="")
    rig.b_writes(cluster="an earlier founding")
    rig.round()
    assert rig.disk.name == VOTER


def test_a_cluster_is_not_created_with_a_blank_disk_that_has_stopped_answering() -> None:
    rig = started(is_empty=True)
    rig.fail_next()
    assert not rig.disk.allows_founding


# -- a disk without a vote


def test_a_disk_that_was_never_read_has_no_name_and_no_trial() -> None:
    disk = Rig(electorate=voters("ab")).disk
    assert (disk.name, disk.trial, disk.why_unused) == (frozenset(), (), "it was not written yet")


def test_a_node_stops_writing_to_a_disk_on_trial_when_another_cluster_writes_there() -> None:
    rig = started(electorate=voters("ab"))
    rig.b_writes(cluster="another")
    rig.later()
    assert (rig.disk.trial, rig.begin_next().sector) == ((), None)


def test_an_unreadable_sector_ends_a_trial() -> None:
    rig = started(electorate=voters("ab"))
    rig.sectors[1] = None
    rig.later(b_moves=False)
    assert rig.disk.trial == ()
    assert "place 2 is unreadable" in rig.disk.why_unused


def test_a_node_stops_writing_as_soon_as_another_disk_has_the_vote() -> None:
    rig = started()
    rig.change_electorate(voters("ab", arbiter=DISK + "u2"), is_acknowledged=True)
    assert rig.begin_next().sector is None


@pytest.mark.parametrize(
    ("before", "after", "is_acknowledged", "has_vote"),
    [
        pytest.param(voters("ab"), PAIR, False, True, id="it counts as soon as it is being added"),
        pytest.param(PAIR, voters("ab"), False, True, id="it counts while it is being removed"),
        pytest.param(PAIR, voters("ab"), True, False, id="not once its removal is acknowledged"),
        pytest.param(voters("ab"), voters("abc"), False, False, id="not during another change"),
        pytest.param(PAIR, voters("ab", arbiter="other"), True, False, id="not beside an arbiter that is no disk"),
    ],
)
def test_only_a_disk_with_a_vote_deposes_a_dc_and_raises_the_election_number(
    before: Electorate, after: Electorate, *, is_acknowledged: bool, has_vote: bool
) -> None:
    rig = started(electorate=before)
    rig.disk.on_office(Epoch(3, A))
    rig.change_electorate(after, is_acknowledged=is_acknowledged)
    rig.b_writes(promised=Epoch(9, B))
    rig.round()
    assert (rig.disk.is_deposed, rig.state.highest == 9, not rig.disk.trial) == (has_vote, has_vote, has_vote)
