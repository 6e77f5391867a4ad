"""`failback`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

from hashell.grammar.kinds import Kind, ResourceRef, node_candidates
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session
from hashelld.model.ids import NodeId


Home = Annotated[
    NodeId, Kind(name="node", help="only what is at home on this node", offer=node_candidates, is_known_only=True)
]
WaitLonger = Annotated[
    bool,
    Kind(
        name="flag",
        help="also wait for a busy cluster before the move, and until it is idle afterwards",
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
    *resources: ResourceRef,
    node: Home | None = None,
    wait: WaitLonger = False,
) -> Outcome:
    """Move resources back to their home nodes.

    By default it moves all of them. It tells how long they were interrupted.

    A resource's home is where its constraints would put it without stickiness. If they name no preference, it is where
    the resource ran before a fail-over or a standby. The promoted role of a clone has a home, too. What must run with a
    resource moves with it.

    The command shows what moves, always waits for the move, and leaves no constraint behind. If a home is offline, in
    standby, banned or has reached a failure limit, it says what to do; the exit code is then 1. If nothing is away, it
    is 0.

    Without --wait, the command gives a busy cluster 30s to become idle first. With --wait it gives it 10min, or TIME,
    which then also limits the move; and at the end it waits until the cluster is idle again.

    To let the cluster fail back by itself, see `resource failback`.
    """
    return bring_home(session, resources, node)


def bring_home(session: Session, resources: Sequence[str], node: NodeId | None) -> Outcome:
    """Carry out a failback, or tell what it would do."""
    from hashell.configuration.failback import fail_back, foresee_failback

    return (foresee_failback if session.options.dry_run else fail_back)(
        session, resources, () if node is None else (node,)
    )
