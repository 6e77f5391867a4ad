"""`resource logs`: what a service has printed."""

from __future__ import annotations

from typing import Annotated

from hashell.grammar.kinds import NodeRef, ResourceRef, flag, number
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session


Follow = Annotated[bool, flag("-f: print new lines until Ctrl-C, also after a move")]
Lines = Annotated[int, number("-n: show this many of the last lines (default: 20)", 10, 50, 500)]


@command("resource", "logs", examples=("resource logs web", "resource logs web -f", "resource logs web node2 -n 100"))
def resource_logs(
    session: Session, resource: ResourceRef, node: NodeRef | None = None, *, follow: Follow = False, lines: Lines = 20
) -> Outcome:
    """Show what a service has printed."""
    return Message(text="")
