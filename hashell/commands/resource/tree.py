"""`resource tree`: what a resource needs, and what needs it."""

from __future__ import annotations

from collections.abc import Sequence

from hashell.configuration.objects import resource_of
from hashell.grammar.kinds import ResourceRef
from hashell.grammar.registry import command
from hashell.outcomes import Branch, Dependencies, Outcome
from hashell.outcomes.status import Instance
from hashell.session.session import Session
from hashell.status.overview import instances
from hashell.views.graphs.dependencies import forest_of, tree_of
from hashelld.cib.document import Cib
from hashelld.cib.resources import members_of
from hashelld.model.resource import Bundle, Clone, Group
from hashelld.model.wording import listed
from hashelld.policy.state.links import Links


NAMED_MAX = 4
"""Of a larger group, only the number of members is told."""


@command("resource", "tree", examples=("resource tree", "resource tree web"))
def resource_tree(session: Session, resource: ResourceRef | None = None) -> Outcome:
    """Show what a resource needs and what needs it.

    The tree follows colocations, orders, tickets and group membership, and shows where each resource is running.
    Without a name, it shows all resources, each with its dependents below it.
    """
    cib = session.cib()
    known: dict[str, list[Instance]] = {}
    for one in instances(session, None if resource is None else cib.derived(Links).reached([resource])):
        known.setdefault(one.resource, []).append(one)

    def describe(name: str) -> Branch:
        parts = [one for part in (name, *members_of(cib, name)) for one in known.get(part, ())]
        nodes = tuple(dict.fromkeys(node for one in parts for node in one.nodes))
        return Branch(name=name, container=_container(cib, name), state=_state(parts), nodes=nodes)

    if resource is None:
        return Dependencies(trees=forest_of(cib, describe))
    resource_of(cib, resource)
    return Dependencies(resource=resource, trees=(tree_of(cib, resource, describe),))


def _container(cib: Cib, name: str) -> str:
    match cib.find(name):
        case Group(members=members):
            return f"group of {listed(members) if len(members) <= NAMED_MAX else len(members)}"
        case Clone(child=child):
            return f"clone of {child}"
        case Bundle():
            return "bundle"
        case _:
            return ""


def _state(parts: Sequence[Instance]) -> str:
    """`Started on node1`, `Promoted on node1, Unpromoted on node2`, `Started on node1, partly Stopped`."""
    places: dict[str, dict[str, None]] = {}
    for one in sorted(parts, key=lambda one: not one.nodes):
        places.setdefault(one.role, {}).update(dict.fromkeys(one.nodes))
    return ", ".join(
        f"{role} on {' '.join(nodes)}" if nodes else f"partly {role}" if at else role
        for at, (role, nodes) in enumerate(places.items())
    )
