"""`failback`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

from hashell.grammar.kinds import Kind, node_candidates, resource_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire.client import view_of


def _away_first(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.planning.failback.away import away_from_home
    from hashell.planning.failback.failovers import past_in

    status = scope.status()
    away = {one.resource for one in away_from_home(view_of(status, scope.applied().cib), past_in(status))}
    return sorted(resource_candidates(scope, before), key=lambda one: one.text not in away)


Returning = Annotated[
    ResourceId,
    Kind(name="resource", help="a resource's id", offer=_away_first, is_known_only=True, takes_patterns=True),
]
Home = Annotated[
    NodeId, Kind(name="node", help="only resources whose home is this node", offer=node_candidates, is_known_only=True)
]
WaitLonger = Annotated[
    bool,
    Kind(
        name="flag",
        help="wait longer for busy resources before the move, and also wait afterwards",
        is_flag=True,
        may_take="TIME",
    ),
]


@command(
    "failback",
    stops=True,
    examples=("failback", "failback web --dry-run", "failback --node node1"),
    in_web=True,
)
def failback(
    session: Session,
    *resources: Returning,
    node: Home | None = None,
    wait: WaitLonger = False,
) -> Outcome:
    """Move resources back to their home nodes.

    By default, all resources that are away from home move back. The command waits for the moves, reports how long each
    service was interrupted, and leaves no constraint behind. The exit code is 1 if a home node cannot take its
    resources, and 0 if nothing needs to move.

    A resource's home is the node that its constraints prefer or, without a preference, the node where it ran before a
    failover or standby. Promoted roles move back too. See hashell-concepts(7), and `resource failback` for automatic
    failback.

    If these resources are busy, the command first waits up to 30s for them. --wait raises this to 10min or TIME, and
    applies the same limit to the move.
    """
    return bring_home(session, resources, node)


def bring_home(session: Session, resources: Sequence[str], node: NodeId | None) -> Outcome:
    """Carry out a failback, or tell what it would do."""
    from hashell.configuration.failback import fail_back, foresee_failback

    nodes = () if node is None else (node,)
    if session.options.dry_run:
        return foresee_failback(session, resources, nodes)
    return fail_back(session, resources, nodes, may_ask=not resources)
