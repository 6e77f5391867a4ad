"""Changes that reach a resource which seems to rest. Only the conditions of the shortcut keep their plans right."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest
from msgspec.structs import replace

from hashell.planning import whatif
from hashelld.cib.view import ClusterView
from hashelld.model.history import ActionResult
from hashelld.policy.plan import make_plan, plan
from hashelld.policy.simulate import carry_out
from tests.build import cluster


DUMMY = "ocf:hashell:Dummy"
A, B, C = (f"primitive {name} {DUMMY}" for name in "abc")
STOPPED = "meta target-role=Stopped"
AT_HOME = f"{A}; location la a 100: n1"
NO_B = "location ban b rule -inf: defined #uname"
FENCING = "property stonith-enabled=true"
DEVICE = "primitive one stonith:fence_dummy; location lo one 100: n1"


def on_n1(**fields: object) -> Callable[[ClusterView], ClusterView]:
    """A change of the status of the first node."""

    def change(view: ClusterView) -> ClusterView:
        first, *others = view.nodes
        return replace(view, nodes=(replace(first, status=replace(first.status, **fields)), *others))

    return change


def two_hours_later(view: ClusterView) -> ClusterView:
    return whatif.moment(view, view.now_ms + 7_200_000)


@dataclass(frozen=True)
class Case:
    """Lines are divided by semicolons. The cluster comes to rest before the change."""

    lines: str
    """The configuration that stays."""
    old: str = ""
    new: str = ""
    """The lines that a commit replaces, and those that it brings."""
    state: str = ""
    change: Callable[[ClusterView], ClusterView] = lambda view: view
    rounds: int = 3
    """The plans that are carried out before the change."""

    def views(self) -> tuple[ClusterView, ClusterView]:
        before = self._view(self.old, self.state)
        for _ in range(self.rounds):
            before = carry_out(before, plan(before))
        return before, self.change(replace(before, cib=self._view(self.new).cib))

    def _view(self, more: str, state: str = "") -> ClusterView:
        lines = [f"  {line}" for line in f"{self.lines};{more}".split(";")]
        return cluster("\n".join(["cluster nodes=n1,n2", *lines, *state.split("; ")]))


CASES = {
    "a definition": Case("location la a 100: n1", A, f"{A} {STOPPED}"),
    "a new constraint": Case(AT_HOME, new="location ban a -inf: n1"),
    "a deleted constraint": Case(AT_HOME, old="location ban a -inf: n1"),
    "a pattern": Case(AT_HOME, new="location ban /a/ -inf: n1"),
    "a default": Case(AT_HOME, new="rsc_defaults target-role=Stopped"),
    "a group": Case(f"{A}; group g b a; location l g 100: n1", B, f"{B} {STOPPED}"),
    "a colocation": Case(f"{AT_HOME}; colocation k inf: a b", B, f"{B} {STOPPED}"),
    "a chain of orders": Case(
        f"{AT_HOME}; {B}; location l {{ b c }} 9: n1; order o c b; order p b a", C, f"{C} {STOPPED}"
    ),
    "a tag": Case(f"{AT_HOME}; tag t a", new="location ban t -inf: n1"),
    "a template": Case(f"rsc_template t {DUMMY}; primitive a @t; location la a 100: n1", new="location ban t -inf: n1"),
    "the order of resources": Case(
        "location la a 100: n1; colocation k inf: c a", f"{C}; {B}; {A}; {NO_B}", f"{A}; {B}; {C}"
    ),
    "the load of what rests": Case(f"{AT_HOME}; {B}", old=NO_B),
    "a load that has changed": Case(f"{B} meta priority=9; {A}", "location l b 100: n1", "location l b 100: n2"),
    "a linked resource that does not rest": Case(f"{A} {STOPPED}; {B}; order o a b"),
    "an action that was not carried out": Case(
        f"{A} op monitor interval=10s; location la a 100: n1", state="active a on n1 watched=no", rounds=0
    ),
    "a placement strategy": Case(f"property placement-strategy=utilization; {B}; {AT_HOME}", old=NO_B),
    "capacity": Case(
        "node n1 utilization cpu=1; node n2 utilization cpu=1; property placement-strategy=utilization;"
        f"{A} utilization cpu=1; location la a 100: n1",
        new=f"{B} meta priority=9 utilization cpu=1; location lb b 100: n1",
    ),
    "a date": Case(f"{AT_HOME}; location ban a rule -inf: date gt 1970-01-12T15:00:00Z", change=two_hours_later),
    "a reference": Case(
        f"{A} params $id-ref=p; location l {{ a b }} 100: n1", f"{B} params $id=p state=1", f"{B} params $id=p state=2"
    ),
    "a container": Case(f"{A} meta container=b; location l {{ a b }} 100: n1", B, f"{B} {STOPPED}"),
    "the last fencing device": Case(f"{FENCING}; {AT_HOME}", old=DEVICE),
    "a fencing-device that comes later": Case(
        f"{FENCING}; {DEVICE}; {A} meta fencing-device=switch; location la a 100: n1",
        new="primitive switch stonith:fence_dummy",
    ),
    "the end of on-fail=standby": Case(
        AT_HOME, f"{B} op start interval=0 on-fail=standby", B, state="failed b start on n1"
    ),
    "a failure that now needs fencing": Case(
        f"{FENCING}; {DEVICE}; {AT_HOME}", B, f"{B} op start interval=0 on-fail=fence", state="failed b start on n1"
    ),
    "a fail count that expires": Case(
        f"{A} meta failure-timeout=1h migration-threshold=1; location la a 100: n1",
        state="failures a monitor on n1 count=1",
        change=two_hours_later,
    ),
    "a failed probe that expires": Case(
        f"{A} meta failure-timeout=1h; location la a 100: n1",
        state="failed a monitor on n1 interval=0 rc=5 count=0",
        change=two_hours_later,
    ),
    "a reason that status shows": Case(f"{A}; location ban a rule -inf: defined #uname"),
    "a ticket": Case(f"{AT_HOME}; rsc_ticket k T: a", change=lambda view: whatif.ticket(view, "T", is_granted=True)),
    "quorum": Case(AT_HOME, change=lambda view: whatif.quorum(view, is_there=False)),
    "an attribute": Case(AT_HOME, change=on_n1(attributes={"standby": "on"})),
    "a history": Case(AT_HOME, change=on_n1(operations=())),
    "a past failure": Case(
        f"{A} op monitor interval=10s; location la a 100: n1",
        change=on_n1(
            past_failures=(ActionResult(resource="a", operation="monitor", interval_ms=10_000, rc=5, call=99),)
        ),
    ),
    "a restart of an earlier plan": Case(AT_HOME, change=lambda view: replace(view, restarting=(("a", "n1"),))),
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_the_plan_after_a_change_equals_the_whole_plan(case: Case) -> None:
    before, view = case.views()
    assert make_plan(view, (before, make_plan(before))) == make_plan(view)
