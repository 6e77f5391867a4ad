"""What stops beneath a resource that cannot stop is what Pacemaker's scheduler stops (`crm_simulate`).

It makes a plan that never ends where something has to wait: what counts is how far the plan comes.
"""

from __future__ import annotations

import re
from itertools import product

import pytest

from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.properties.pacemaker import simulate


pytestmark = [pytest.mark.needs("crm_simulate"), pytest.mark.gate]

KINDS = {
    "primitive": ("a",),
    "group": ("a", "b"),
    "clone": ("a",),
    "clone interleave=true": ("a",),
    "clone of a group": ("a", "b"),
}
STOPPED = re.compile(r"Resource action: (\S+)\s+stop on (\S+)")


def unit(kind: str, number: int) -> tuple[list[str], str]:
    """The statements that configure it, and its name."""
    members = [f"{letter}{number}" for letter in KINDS[kind]]
    lines = [f"  primitive {member} ocf:pacemaker:Dummy" for member in members]
    name = members[0]
    if "group" in kind:
        name = f"g{number}"
        lines.append(f"  group {name} {' '.join(members)}")
    if "clone" in kind:
        lines.append(f"  clone c{number} {name} meta interleave={'true' if 'interleave' in kind else 'false'}")
        name = f"c{number}"
    return lines, name


@pytest.mark.parametrize("is_near", [False, True], ids=["ordered", "ordered and colocated"])
@pytest.mark.parametrize(("first", "then"), tuple(product(KINDS, KINDS)))
def test_what_is_around_a_stuck_resource(first: str, then: str, *, is_near: bool) -> None:
    (firsts, one), (thens, other) = unit(first, 1), unit(then, 2)
    near = [f"  colocation near inf: {other} {one}"] if is_near else []
    active = [f"active {letter}1 on n1" for letter in KINDS[first]] + [
        f"active {letter}2 on n1" for letter in KINDS[then]
    ]
    lines = [
        "cluster nodes=n1,n2 fencing=no",
        *firsts,
        *thens,
        f"  order after Mandatory: {one} {other}",
        *near,
        *active,
    ]
    for stuck in KINDS[then]:
        view = cluster("\n".join([*lines, "node n1 standby", f"failed {stuck}2 stop on n1 rc=1", ""]))
        done = simulate(text_of(written_view(view)))
        assert "Transition Summary" in done.stdout, done.stderr
        ours = [action.label for action in plan(view).actions if action.operation == "stop"]
        assert sorted(ours) == sorted(f"{name}_stop_0@{node}" for name, node in STOPPED.findall(done.stdout))
