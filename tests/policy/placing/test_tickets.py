"""Tickets: which resources may run or be promoted, and what happens when a ticket is lost."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.view import EXPIRED, TicketState
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.policy.situations import homes, placed, scored


DUMMY = "ocf:heartbeat:Dummy"


def described(constraint: str, *state: str, fencing: str = "no") -> str:
    return "\n".join(
        [
            f"cluster nodes=n1,n2 fencing={fencing}",
            f"  primitive a {DUMMY}",
            f"  primitive p {DUMMY}",
            "  clone k p meta promotable=true",
            f"  {constraint}",
            *state,
        ]
    )


@pytest.mark.parametrize(("ticket", "runs"), [("", False), ("granted", True), ("standby", False), ("revoked", False)])
def test_a_resource_that_needs_a_ticket_starts_only_with_it(ticket: str, runs: bool) -> None:
    found = placed(described("rsc_ticket r T: a", *([f"ticket T {ticket}"] if ticket else [])))
    assert ("a" in homes(found)) is runs
    assert bool(found.by_id["a"].why_stopped) is not runs


@pytest.mark.parametrize(
    ("policy", "fencing", "runs", "managed", "fenced"),
    [
        ("stop", "yes", False, True, False),
        ("demote", "yes", False, True, False),
        ("freeze", "yes", True, False, False),
        ("fence", "yes", False, True, True),
        ("fence", "no", False, True, False),
    ],
)
def test_loss_policies(policy: str, fencing: str, runs: bool, managed: bool, fenced: bool) -> None:
    text = described(f"rsc_ticket r T: a loss-policy={policy}", "active a on n2", "ticket T revoked", fencing=fencing)
    found = placed(text)
    assert (homes(found).get("a") == "n2") is runs
    assert found.by_id["a"].is_managed is managed
    assert found.nodes[1].is_unclean is fenced


def test_a_ticket_in_standby_stops_resources_with_any_loss_policy() -> None:
    found = placed(
        described("rsc_ticket r T: a loss-policy=fence", "active a on n2", "ticket T standby", fencing="yes")
    )
    assert "a" not in homes(found)
    assert not found.nodes[1].is_unclean
    assert found.by_id["a"].why_stopped == "ticket T is in standby"


ROLE = ("attribute n1 master-p=10", "promoted p on n1", "active p on n2")


@pytest.mark.parametrize(
    ("policy", "ticket", "expected"),
    [
        ("demote", "granted", {"p:0": "n1*", "p:1": "n2"}),
        ("demote", "revoked", {"p:0": "n1", "p:1": "n2"}),
        ("demote", "standby", {"p:0": "n1", "p:1": "n2"}),
        ("stop", "revoked", {}),
    ],
)
def test_a_ticket_for_the_promoted_role(policy: str, ticket: str, expected: dict[str, str]) -> None:
    found = homes(placed(described(f"rsc_ticket r T: k:Promoted loss-policy={policy}", *ROLE, f"ticket T {ticket}")))
    assert {name: home for name, home in found.items() if name != "a"} == expected


@pytest.mark.parametrize(
    ("subject", "banned"),
    [("k", {"p:0", "p:1"}), ("a k", {"a", "p:0", "p:1"}), ("t", {"a"}), ("nobody", set())],
)
def test_which_resources_need_the_ticket(subject: str, banned: set[str]) -> None:
    found = scored(described(f"tag t a\n  primitive nobody {DUMMY} meta priority=1\n  rsc_ticket r T: {subject}"))
    assert {item.id for item in found.primitives() if item.why_stopped} - {"nobody"} == banned


def test_all_tickets_are_needed() -> None:
    text = described("rsc_ticket r T: a\n  rsc_ticket r2 U: a", "ticket T granted")
    assert "a" not in homes(placed(text))
    assert "a" in homes(placed(f"{text}\nticket U granted"))


# -- while a new DC waits for a node, and nothing may start


def going_down(lines: str, ticket: TicketState, *, may_start: bool) -> set[str]:
    """The stops, demotes and fencings. `x` has no ticket, and waits for its move until it could start again."""
    text = "\n".join(
        [
            "cluster nodes=n1,n2,n3 fencing=yes",
            *(f"  primitive {name} {DUMMY}" for name in "abcpqx"),
            "  clone k p meta promotable=true notify=true",
            "  clone l q meta promotable=true interleave=true",
            "  rsc_defaults resource-stickiness=1000",
            "  location away x -inf: n1",
            *(f"  {line}" for line in lines.split("; ")),
            *(f"active {name} on n1" for name in "abcx"),
            *(state for name in "pq" for state in (f"attribute n1 master-{name}=10", f"promoted {name} on n1")),
            "active p on n2",
            "active q on n2",
            f"node n3 {'offline' if may_start else 'pending'}",
        ]
    )
    actions = plan(replace(cluster(text), tickets={"T": ticket}, may_start=may_start)).actions
    return {one.label for one in actions if one.node and one.operation in {"stop", "demote", "reboot"}}


@pytest.mark.parametrize("ticket", [TicketState(lapse=EXPIRED), TicketState(is_granted=True, is_standby=True)])
@pytest.mark.parametrize(
    "lines",
    [
        "rsc_ticket r T: a",
        "rsc_ticket r T: a loss-policy=demote",
        "group g a b; rsc_ticket r T: g",
        "group g a b c; rsc_ticket r T: b",
        "rsc_ticket r T: a; order o Mandatory: a b",
        "rsc_ticket r T: a; colocation w inf: b a; colocation v inf: c b",
        "group g b c; rsc_ticket r T: a; colocation w inf: g a",
        "group g a b; rsc_ticket r T: a; colocation w inf: c g",
        "rsc_ticket r T: a; colocation w 100: b a",
        "rsc_ticket r T: a; colocation w inf: k a",
        "rsc_ticket r T: a; colocation w inf: k:Promoted a",
        "rsc_ticket r T: a; order o Mandatory: a b; order n Mandatory: b c",
        "rsc_ticket r T: a; order o Mandatory: a k",
        "rsc_ticket r T: k; order o Mandatory: k l",
        "rsc_ticket r T: k",
        "rsc_ticket r T: k; colocation w inf: a k",
        "rsc_ticket r T: k; colocation w inf: l k",
        "rsc_ticket r T: k:Promoted loss-policy=stop",
        "rsc_ticket r T: k:Promoted loss-policy=demote",
        "rsc_ticket r T: k:Promoted loss-policy=demote; colocation w inf: a k:Promoted; colocation v inf: b k",
        "rsc_ticket r T: k:Promoted loss-policy=demote; colocation w inf: l:Promoted k:Promoted",
        "rsc_ticket r T: k:Promoted loss-policy=demote; order o Mandatory: k:promote a:start",
        "rsc_ticket r T: k:Promoted loss-policy=demote; colocation w inf: l:Promoted k:Promoted;"
        " colocation v inf: a l:Promoted",
    ],
)
def test_a_lost_ticket_does_not_wait_for_a_missing_node(lines: str, ticket: TicketState) -> None:
    at_once = going_down(lines, ticket, may_start=True)
    assert at_once > {"x_stop_0@n1"}
    assert going_down(lines, ticket, may_start=False) == at_once - {"x_stop_0@n1"}
