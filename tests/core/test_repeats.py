"""Messages that get no answer are repeated less and less often, and soon again when a link has healed."""

from __future__ import annotations

from hashelld.core.dc.orders import Ordered
from hashelld.wire.peer import Append, JoinRequest, OrderResult, PreVote, Pulse, Report
from tests.core.consensus.election_rig import ElectionRig
from tests.core.consensus.replication_rig import Dc
from tests.core.dc.dc_rig import DcRig
from tests.core.lrm.lrm_rig import act
from tests.core.member_rig import MemberRig
from tests.core.node_rig import FIRST, B, Effects


AGAIN_MS = 600


def has(effects: Effects, kind: type) -> bool:
    return any(isinstance(body, kind) for body in effects.sent_to(B))


def test_results_and_reports_slow_down_while_the_dc_is_busy_and_hurry_after_a_silence() -> None:
    rig = MemberRig()
    turns = [Effects(rig.tell(Pulse()) + rig.run(AGAIN_MS)) for _ in range(8)]
    for kind in (OrderResult, Report):
        assert [at for at, effects in enumerate(turns, 1) if has(effects, kind)] == [1, 3, 7]
    assert not has(rig.run(2 * AGAIN_MS), OrderResult)
    assert has(rig.tell(Pulse()), OrderResult)


def test_an_order_slows_down_to_a_limit() -> None:
    orders = DcRig().nodes.orders
    orders.add(Ordered(0, 1, act("start", node=B), FIRST, 0), is_sent=True)
    assert [at for at in range(64) if orders.take_repeats(at * AGAIN_MS)] == [1, 3, 7, 15, 31, 47, 63]


def test_requests_to_join_slow_down_until_the_node_has_joined() -> None:
    rig = DcRig(heard="b")

    def is_asked() -> bool:
        rig.wait(AGAIN_MS // 2)
        rig.nodes.ask_joins(rig.now, 0)
        return has(rig.take(), JoinRequest)

    for _ in range(2):
        assert [at for at in range(9) if is_asked()] == [0, 1, 3, 7]
        rig.join(B)
        rig.nodes.on_not_joined(B)


def test_entries_slow_down_but_the_member_keeps_getting_messages() -> None:
    dc = Dc(heard="b")
    dc.order()
    dc.report("b", "1")
    for _ in range(7):
        dc.wait(AGAIN_MS)
        dc.replication.repeat(dc.now, B)
    assert list(map(type, dc.take().sent_to(B))) == [Append, Pulse, Append, Pulse, Pulse, Pulse, Append]


def test_pre_votes_slow_down_unless_a_voter_keeps_up() -> None:
    rig = ElectionRig()
    assert [at for at in range(28) if has(rig.turn(50), PreVote)] == [0, 1, 3, 7, 15, 27]
    rig = ElectionRig()
    for _ in range(5):
        assert has(rig.turn(50), PreVote)
        rig.prevotes("c", granted=False)
