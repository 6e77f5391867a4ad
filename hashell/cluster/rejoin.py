"""Wait until a node whose daemon was restarted counts again, so that the next one may leave."""

from __future__ import annotations

from hashell.cluster.crash_test.snapshot import is_member
from hashell.errors import HashellError
from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


def await_rejoin(session: Session, node: str, before: StatusIs, limit_s: float) -> str:
    """Returns what is still missing after `limit_s`; empty if nothing is. `before` is from before the restart.

    A node that was not in the cluster is not waited for: it may need the others to be started first.
    """

    def look() -> NotYet | None:
        session.forget()
        try:
            missing = missing_of(node, before, session.status())
        except HashellError:
            missing = "the daemon of this node does not answer"
        return NotYet(missing) if missing else None

    if not is_member(before, node):
        return ""
    with session.progress.waiting(f"waiting until {node} has joined again"):
        late = wait_until(look, limit_s, session.patience)
    return "" if late is None else f"{late.reason} after {limit_s:g} s"


def missing_of(node: str, before: StatusIs, now: StatusIs) -> str:
    """What a node lacks to be the member that it was; empty if nothing."""
    old, new = (next((one.incarnation for one in at.links if one.node == node), "") for at in (before, now))
    if (old and old == new) or not is_member(now, node):
        return "it has not joined again"
    if now.quorum.changing or (node in before.quorum.voters and node not in now.quorum.voters):
        return "it has not got its vote back"
    return ""
