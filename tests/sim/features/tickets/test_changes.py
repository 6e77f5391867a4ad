"""Grants, revocations and renewals: what is stored, told and carried out."""

from __future__ import annotations

import pytest

from hashelld.cib.view import EXPIRED
from hashelld.core.log import COMPACT_AT
from hashelld.model.incident import STOPPED
from hashelld.wire.client import AgentAsk, AgentTold, CibIs, Committed, Conflict, GetCib, Refused, SetTicket
from tests.sim.configuration import mark
from tests.sim.features.tickets.steps import (
    GUARDED,
    TICKET,
    ask,
    grant,
    owner,
    runs,
    shown,
    site,
    stops,
    told,
    wall_s,
    written,
)
from tests.sim.scenarios.steps import ids_of, other, say, shots, shown_by, starts, status_of, switch_off_all_but
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

REVOKE = SetTicket(ticket=TICKET, is_granted=False)


def test_a_resource_runs_from_the_grant_to_the_revocation() -> None:
    world = site()
    member = other(world, world.dc())
    assert status_of(world, member).view is None
    assert grant(world, 60, member) == "ticket site was granted"
    state = shown(world, member)
    assert state.is_granted
    assert abs(int(state.attributes["last-granted"]) - wall_s(world, member)) <= 1
    assert abs((state.ends_ms or 0) - 1000 * int(state.attributes["expires"])) < 100
    runs(world)
    assert ask(world, REVOKE, member) == "ticket site was revoked"
    assert (shown(world, member).is_granted, shown(world, member).lapse) == (False, "")
    stops(world)
    assert told(world) == ["ticket site was granted", "ticket site was revoked"]


def test_standby_stops_whatever_the_loss_policy_is() -> None:
    world = owner(policy="fence")
    ask(world, SetTicket(ticket=TICKET, is_standby=True))
    stops(world)
    ask(world, SetTicket(ticket=TICKET, is_standby=False))
    runs(world)
    assert not shots(world)


def test_loss_policy_fence_fences_the_node_of_the_resource() -> None:
    world = owner(policy="fence")
    node = runs(world)
    world.checkers.excused.add(world.host(node).name)
    ask(world, REVOKE)
    stops(world, within_ms=15_000)
    world.run(30_000)
    assert [target for _, target in shots(world)] == [node]
    assert not world.active_on(GUARDED)


def test_loss_policy_freeze_leaves_it_running_but_not_without_quorum() -> None:
    world = owner(policy="freeze")
    node = runs(world)
    ask(world, REVOKE)
    world.run(10_000)
    assert world.active_on(GUARDED) == [node]
    grant(world)
    for name in world.peers_of(world.host(node).name):
        world.host(name).power_cut()
    stops(world, within_ms=10_000)


def test_attributes_are_set_and_deleted_and_a_cleanup_revokes() -> None:
    world = owner()
    ask(world, SetTicket(ticket=TICKET, attributes={"a": "1", "b": "2"}))
    assert ask(world, SetTicket(ticket=TICKET, attributes={"a": None})) == "ticket site has a change of a"
    assert shown(world).is_granted
    assert shown(world).attributes.keys() == {"b", "last-granted"}
    ask(world, SetTicket(ticket=TICKET, is_cleanup=True))
    stops(world)
    assert status_of(world, world.dc()).view is None


@pytest.mark.parametrize(
    ("request_", "words"),
    [
        (SetTicket(ticket="", is_granted=True), "not a valid name"),
        (SetTicket(ticket="-a\x1b", is_granted=True), "not a valid name"),
        (SetTicket(ticket=TICKET, attributes={"granted": "true"}), "cannot be an attribute"),
        (SetTicket(ticket=TICKET, attributes={'a="b': "1"}), "not a valid name in XML"),
        (SetTicket(ticket=TICKET, attributes={"a": "\x1b[2J"}), "control character"),
        (SetTicket(ticket=TICKET, is_granted=True, attributes={"expires": "soon"}), "seconds since 1970"),
        (SetTicket(ticket=TICKET, is_granted=True, attributes={"expires": "9" * 18}), "seconds since 1970"),
        (SetTicket(ticket=TICKET, is_granted=True, is_cleanup=True), "in one step"),
    ],
)
def test_what_is_invalid_changes_nothing(request_: SetTicket, words: str) -> None:
    world = site()
    answer = world.answer(other(world, world.dc()), request_)
    assert isinstance(answer, Refused)
    assert (answer.code, words in answer.text) == ("invalid", True)
    assert told(world) == []


def test_nothing_changes_without_quorum() -> None:
    world = owner()
    dc = world.dc()
    switch_off_all_but(world, dc)
    early = world.ask(dc, REVOKE)
    world.run(3_000)
    late = world.ask(dc, REVOKE)
    assert [one.answer.code for one in (early, late) if isinstance(one.answer, Refused)] == ["lost", "no-quorum"]


def renew(world: SimWorld, times: int, *, is_granted: bool = True) -> None:
    for term in range(times):
        ask(world, written(wall_s(world, "n1") + 20 + term, term, is_granted=is_granted), "n1")


@pytest.mark.release
@pytest.mark.parametrize("is_granted", [True, False])
def test_renewals_leave_no_trace_and_push_nothing_out(*, is_granted: bool) -> None:
    world = site()
    version = world.committed(world.dc(), mark("first"))
    world.committed(world.dc(), mark("second"))
    renew(world, 1, is_granted=is_granted)
    world.run(5_000)
    dc = world.daemon(world.dc()).node.role.dc
    assert dc is not None
    plans, lines, since_ms = dc.controller.transition_number, told(world), world.timeline.now
    renew(world, 2 * COMPACT_AT, is_granted=is_granted)
    assert (dc.controller.transition_number, told(world)) == (plans, lines)
    assert not starts(world, GUARDED, since_ms)
    assert "note ticket" not in world.timeline.tail(200)
    earlier = world.answer("n2", GetCib(version.serial))
    assert isinstance(earlier, CibIs)
    assert ids_of(earlier) & {"first", "second"} == {"first"}
    drafts = [world.commit("n2", mark(name), base=version) for name in ("second", "third")]
    world.run(1_000)
    assert [type(one.answer) for one in drafts] == [Conflict, Committed]


def test_a_node_that_gets_a_checkpoint_has_the_ticket() -> None:
    world = owner(for_s=20)
    away = other(world, "n1", world.dc())
    world.host(away).is_wanted = False
    world.host(away).power_cut()
    renew(world, COMPACT_AT + 10)
    world.host(away).is_wanted = True
    world.boot(away)
    world.run(10_000)
    assert shown(world, away).is_granted


def test_a_rollback_changes_no_ticket() -> None:
    world = site()
    before = world.committed(world.dc(), mark("first"))
    grant(world)
    world.committed(world.dc(), mark("second"))
    say(world, f"configure rollback {before.serial} --yes")
    assert "second" not in ids_of(shown_by(world, world.dc()))
    assert shown(world).is_granted


def test_agents_see_tickets() -> None:
    world = owner(for_s=100)

    def printed(*words: str) -> str:
        answer = world.answer(other(world, world.dc()), AgentAsk(words))
        assert isinstance(answer, AgentTold)
        return answer.out

    assert '<ticket id="site" status="granted" standby="false" last-granted="' in printed("crm_mon", "--as-xml")
    assert '* site: granted last-granted="' in printed("crm_mon", "-1", "--tickets")
    assert '<ticket_state id="site" granted="true" ' in printed("cibadmin", "-Q")
    world.run(100_000)
    assert 'status="revoked"' in printed("crm_mon", "--as-xml")


def test_an_expiry_is_an_outage_until_booth_says_that_the_ticket_is_elsewhere() -> None:
    world = owner(for_s=10)
    stops(world, within_ms=12_000)
    world.run(2_000)
    (outage,) = (one for one in status_of(world, "n1").incidents if one.resource == GUARDED)
    assert (outage.reason, outage.is_planned, outage.is_over) == ("ticket site has expired", False, False)
    assert shown(world).lapse == EXPIRED
    renew(world, 1, is_granted=False)
    world.run(2_000)
    assert [one.outcome for one in status_of(world, "n1").incidents if one.resource == GUARDED] == [STOPPED]


def test_the_time_at_the_other_site_is_no_outage() -> None:
    world = owner()
    ask(world, REVOKE)
    world.run(20_000)
    grant(world)
    runs(world)
    assert not [one for one in status_of(world, "n1").incidents if one.resource == GUARDED]
