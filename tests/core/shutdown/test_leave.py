"""A daemon stops its resources itself and ends if its disk has failed, its node is deleted, or it hears no DC."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.edit import Delete
from hashelld.core.effects import Exit, SetBeat
from hashelld.core.events import StoreFailed, Terminate
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.wire.log import Barrier, Confirmation, ElectorateChange
from hashelld.wire.peer import Append, JoinRequest
from tests.core.member_rig import MemberRig, agents, order
from tests.core.node_rig import FIRST, A, B, commit, next_entry, voters


FAILED = StoreFailed(reason="no space left")


def one_more_entry(rig: MemberRig) -> Append:
    """The other nodes have acknowledged it."""
    entry = next_entry(rig.state.log, Barrier())
    return Append(rig.state.log.version, entry.previous, (entry,), entry.version)


def test_a_daemon_whose_disk_failed_stops_its_resources_and_ends_although_it_hears_a_dc() -> None:
    rig = MemberRig()
    stopping = rig.step(FAILED)
    assert (agents(stopping), stopping.of(Exit)) == (["stop"], [])
    assert [end.code for end in rig.end_agent(stopping).of(Exit)] == [1]


def test_a_daemon_that_has_ended_does_not_ask_to_be_woken() -> None:
    rig = MemberRig()
    assert rig.end_agent(rig.step(FAILED)).of(Exit)
    assert rig.node.deadline() is None


def test_after_a_failed_write_heartbeats_name_the_last_entry_that_was_stored() -> None:
    rig = MemberRig()
    stored = rig.state.log.version
    assert rig.tell(one_more_entry(rig)).writes
    assert [beat.content.stored for beat in rig.step(FAILED).of(SetBeat)] == [stored]


def test_a_daemon_whose_disk_failed_applies_no_more_entries() -> None:
    """It would show a version that its next daemon does not have."""
    rig = MemberRig()
    stored = rig.state.log.version
    rig.step(FAILED)
    rig.tell(one_more_entry(rig))
    assert rig.state.log.acknowledged == stored


def test_a_member_that_leaves_waits_for_its_dc_to_stop_its_resources() -> None:
    assert agents(MemberRig().step(Terminate())) == []


def test_a_deleted_node_that_leaves_stops_its_resources_itself() -> None:
    """It was only assumed to be off, and no DC plans for it any more."""
    rig = MemberRig()
    rig.add(
        Confirmation(node=A, incarnation=FIRST, by=TAKEOVER_DELAY),
        replace(commit(""), edits=(Delete(A),)),
        ElectorateChange(voters("bc"), "a was deleted"),
    )
    assert agents(rig.step(Terminate())) == ["stop"]


def test_a_node_that_leaves_waits_for_the_heartbeat_of_a_dc_that_it_has_just_joined() -> None:
    rig = MemberRig()
    rig.step(Terminate())
    rig.run(3 * rig.settings.deadtime_ms)
    rig.hear(B, is_quorate_dc=False)
    assert agents(rig.tell(JoinRequest(void=1))) == []


def test_a_node_that_has_begun_to_leave_without_a_dc_takes_no_more_orders() -> None:
    rig = MemberRig()
    rig.step(Terminate())
    rig.run(3 * rig.settings.deadtime_ms)
    rig.hear(B, is_quorate_dc=False)
    stopping = rig.run(rig.settings.keepalive_ms)
    assert agents(stopping) == ["stop"]
    rig.tell(order(2, "start"))
    assert agents(rig.end_agent(stopping)) == []
