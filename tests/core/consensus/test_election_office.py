"""How a whole node goes from its last vote to being DC."""

from __future__ import annotations

import pytest

from hashelld.core.effects import Reply
from hashelld.core.events import ClientAsked, Event, Persisted, Woken
from hashelld.core.node import Node
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch
from hashelld.wire.client import ForceStart, Refused
from hashelld.wire.peer import PreVoteAnswer, VoteAnswer
from tests.core.node_rig import ADMIN, A, B, C, Effects, NodeRig


FORCE = ClientAsked(b"shell", 1, ADMIN, ForceStart())


class Rig(NodeRig):
    """A node whose writes end at once."""

    def make_state(self) -> NodeState:
        self.node = Node(self.now, self.settings, self.stored, lambda low, _: low)
        return self.node.state

    def step(self, event: Event) -> Effects:
        effects = Effects(self.node.step(self.now, event))
        for write in effects.writes:
            effects += self.step(Persisted(write.token))
        return effects


def forced_while_standing() -> Rig:
    rig = Rig(heard="bc")
    rig.step(Woken())
    rig.step(rig.message(B, PreVoteAnswer(2, True, 1)))
    assert not rig.step(FORCE).of(Reply)
    return rig


def test_a_successor_that_wins_when_its_repeat_is_due_keeps_the_number_that_won() -> None:
    rig = Rig(heard="bc")
    rig.node.machines.election.stand_by_handover(rig.now, B)
    rig.step(rig.message(C, VoteAnswer(2, False, 1)))
    rig.wait(rig.settings.again_ms)
    rig.step(rig.message(B, VoteAnswer(2, True, 2)))
    assert rig.node.role.dc is not None
    assert rig.state.epoch == Epoch(2, A)


@pytest.mark.parametrize("after_ms", [0, 600], ids=["at once", "when the repeat is due"])
def test_a_force_start_ends_when_the_node_wins_an_ordinary_election(after_ms: int) -> None:
    rig = forced_while_standing()
    rig.wait(after_ms)
    effects = rig.step(rig.message(B, VoteAnswer(2, True, 2)))
    assert rig.state.epoch == Epoch(2, A)
    assert [reply.answer for reply in effects.of(Reply)] == [Refused("invalid", "a has a quorum; nothing was changed")]


def test_a_late_vote_of_an_ordinary_election_does_not_win_a_force_start() -> None:
    rig = Rig(heard="bc")
    election = rig.node.machines.election
    election.stand_by_handover(rig.now, B)
    rig.step(Woken())
    election.on_vote_answer(B, VoteAnswer(2, True, 2))
    election.stand_forced(rig.now, frozenset({A, B, C}), 1)
    assert not election.is_elected
