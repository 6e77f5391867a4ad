"""The requests of a change, and the check that the new arbiter or disk votes."""

from __future__ import annotations

from typing import Final

from hashell.cluster.arbiters.request import removal
from hashell.cluster.waiting import await_status
from hashell.errors import Refused, TimedOut
from hashell.session.retry import NOT_DONE, Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import ChangeQuorum, Done, StatusIs
from hashelld.wire.log import Electorate


ANSWER_MS: Final = 90_000
"""The DC waits some seconds for an arbiter to store the log, or for all nodes to write to a disk."""
HEARD_S: Final = 30.0
NOTICE_S: Final = 10.0
"""A daemon says that its disk has no vote until it has read it once more."""


def electorate_of(session: Session) -> Electorate:
    """The votes and modes now."""
    session.forget()
    setup = session.status().setup
    if setup is None:
        raise Refused("the daemon does not report its votes yet; nothing was changed, try again", code="no-dc")
    return setup.electorate


def send(session: Session, request: ChangeQuorum, doing: str, patience_s: float) -> str:
    """Send a request, and again while the cluster is not ready for it. Returns what the DC says."""
    refusals: list[Refused] = []

    def look() -> Done | NotYet:
        try:
            return session.expect(request, Done, ANSWER_MS)
        except Refused as refusal:
            if refusal.problems[0].code not in NOT_DONE:
                raise
            refusals[:] = [refusal]
            return NotYet()

    with session.progress.waiting(doing):
        done = wait_until(look, patience_s, session.patience)
    session.forget()
    if isinstance(done, NotYet):
        raise refusals[0]
    return done.text


def await_vote(session: Session, called: str) -> None:
    """Wait until this node counts the new vote; `TimedOut` if it does not."""

    def judge(status: StatusIs) -> NotYet | None:
        if status.setup is None or status.quorum.changing or removal(status.setup.electorate) is None:
            return NotYet("the change is not complete")
        return None if status.setup.is_arbiter_heard else NotYet(status.quorum.disk or "it is not heard")

    doing = f"checking that {called} votes"
    if (lacking := await_status(session, doing, judge, HEARD_S, Clock())) is not None:
        raise TimedOut(f"The cluster has {called}, but cannot count on it: {lacking.reason}. See: cluster quorum")
    await_status(session, doing, lambda status: NotYet() if status.quorum.disk else None, NOTICE_S, Clock())
