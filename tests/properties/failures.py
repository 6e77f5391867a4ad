"""Generates a cluster at rest in which stops then fail. What excuses an outage is known from how it was made."""

from __future__ import annotations

from dataclasses import dataclass, field
from itertools import combinations

from hypothesis import strategies as st

from hashelld.model.history import Role
from hashelld.policy.graph import Placed
from hashelld.policy.plan import plan
from tests.build import cluster


_WATCHED = "op monitor interval=10s"
_ROLES = "op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted"


@dataclass
class Failure:
    """The description of such a cluster."""

    head: str
    configuration: list[str] = field(default_factory=list)
    state: list[str] = field(default_factory=list)
    members: dict[str, list[str]] = field(default_factory=dict)
    """The primitives of each service."""
    needs: set[tuple[str, str]] = field(default_factory=set)
    """Primitives, each with one that it cannot run without."""
    beside: set[tuple[str, str]] = field(default_factory=set)
    """Those of them that have to share a node."""
    bad: set[tuple[str, str]] = field(default_factory=set)
    """Primitives, each with a node on which it serves nobody."""
    excused: set[str] = field(default_factory=set)
    """The primitives that may stay down."""
    running: set[str] = field(default_factory=set)
    """Those that ran before the faults."""

    @property
    def text(self) -> str:
        """For `tests.build.cluster`."""
        return "\n".join([self.head, *(f"  {line}" for line in self.configuration), *self.state])


@st.composite
def failures(draw: st.DrawFn) -> Failure:
    """Up to four linked services on two to four nodes; one or two stops fail, and other faults may come with that."""
    nodes = [f"n{number}" for number in range(1, draw(st.integers(2, 4)) + 1)]
    made = Failure(
        f"cluster nodes={','.join(nodes)} fencing=yes",
        [f"rsc_defaults resource-stickiness={draw(st.sampled_from([0, 100]))}"],
    )
    made.state += [f"attribute {node} pingd=1" for node in nodes]
    for number in range(draw(st.integers(1, 4))):
        _add_service(draw, made, f"s{number}", nodes)
    _add_links(draw, made)
    placed = [one for one in plan(cluster(made.text)).placement if one.resource != "fencer"]
    made.state += [
        f"{'promoted' if one.role is Role.PROMOTED else 'active'} {one.resource} on {one.node}" for one in placed
    ]
    made.running = {one.resource for one in placed}
    if placed:
        _add_faults(draw, made, placed, nodes)
    return made


def _add_service(draw: st.DrawFn, made: Failure, name: str, nodes: list[str]) -> None:
    kind = draw(st.sampled_from(["primitive", "group", "clone", "promotable", "cloned group"]))
    count = draw(st.integers(2, 3)) if "group" in kind else 1
    members = made.members[name] = [name] if kind == "primitive" else [f"{name}p{at}" for at in range(count)]
    made.configuration += [f"primitive {one} Dummy {_ROLES if kind == 'promotable' else _WATCHED}" for one in members]
    chain = {(later, earlier) for earlier, later in combinations(members, 2)}
    made.needs |= chain | {pair[::-1] for pair in chain if kind == "cloned group"}  # An instance is placed as a whole.
    made.beside |= chain
    if "group" in kind:
        made.configuration.append(f"group {name if kind == 'group' else f'{name}g'} {' '.join(members)}")
    if kind not in ("primitive", "group"):
        options = draw(st.sampled_from(["interleave=false", "interleave=true", "clone-max=2"]))
        child = f"{name}g" if kind == "cloned group" else members[0]
        made.configuration.append(f"clone {name} {child} meta {options} promotable={kind == 'promotable'}")
    if kind == "promotable":
        made.state += [f"attribute {node} master-{members[0]}={draw(st.integers(1, 3))}" for node in nodes]
    if draw(st.booleans()):
        score = draw(st.sampled_from(["50", "500", "-inf"]))
        made.configuration.append(f"location {name}-at {name} {score}: {draw(st.sampled_from(nodes))}")


def _add_links(draw: st.DrawFn, made: Failure) -> None:
    """Colocations and orders follow two random sequences, so neither forms a loop."""
    for verb in ("colocation", "order"):
        for first, then in combinations(draw(st.permutations(sorted(made.members))), 2):
            if not draw(st.booleans()):
                continue
            is_promotable = any(
                line.startswith(f"clone {first} ") and line.endswith("True") for line in made.configuration
            )
            has_role = is_promotable and draw(st.booleans())
            pairs = {(later, earlier) for later in made.members[then] for earlier in made.members[first]}
            made.needs |= pairs
            if verb == "order":
                made.configuration.append(
                    f"order {first}-{then} Mandatory: {first}:{'promote' if has_role else 'start'} {then}:start"
                )
            else:
                made.beside |= pairs
                made.configuration.append(
                    f"colocation {then}-with-{first} inf: {then} {first}{':Promoted' if has_role else ''}"
                )


def _add_faults(draw: st.DrawFn, made: Failure, placed: list[Placed], nodes: list[str]) -> None:
    stuck = draw(st.lists(st.sampled_from(placed), min_size=1, max_size=2, unique=True))
    dead = draw(st.lists(st.sampled_from(placed), max_size=2, unique=True))
    for one in dead:
        role = (
            "expected=8" if one.role is Role.PROMOTED else f"interval={11 if _has_roles(made, one.resource) else 10}s"
        )
        made.state.append(f"failed {one.resource} monitor on {one.node} rc=1 {role}")
    for one in stuck:
        made.state.append(f"failed {one.resource} stop on {one.node} count=inf")
    name, node = stuck[0].resource, stuck[0].node
    match draw(st.sampled_from(["", "", "stopped", "stopped", "new", "failed everywhere"])):
        case "stopped":
            made.configuration = [
                f"{line} meta target-role=Stopped" if line.startswith(f"primitive {name} ") else line
                for line in made.configuration
            ]
        case "new":
            made.state.append(f"dc new {name}")
            made.excused.add(name)
        case "failed everywhere":
            made.state += [f"fenced {name} on {other} ago=1s" for other in nodes if other != node]
            made.excused |= _dependents(made, name)
    for one in stuck:
        if f"dc new {one.resource}" not in made.state:  # Nothing has ever had the use of a new one.
            made.bad |= {(later, one.node) for later, needed in made.beside if needed == one.resource}
    if draw(st.booleans()):
        service = draw(st.sampled_from(sorted(made.members)))
        made.configuration.append(f"location connected {service} rule -inf: pingd lte 0")
        made.state.append(f"attribute {node} pingd=0")
        made.bad |= {(one, node) for one in made.members[service]}


def _has_roles(made: Failure, name: str) -> bool:
    return f"primitive {name} Dummy {_ROLES}" in made.configuration


def _dependents(made: Failure, name: str) -> set[str]:
    found = {name}
    while more := {later for later, earlier in made.needs if earlier in found} - found:
        found |= more
    return found
