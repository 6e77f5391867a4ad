"""The end of the set-up of a machine for a running cluster: it becomes a member, and reports what it still lacks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

import msgspec

from hashell.cluster.config_files import Member
from hashell.cluster.crash_test.snapshot import is_member
from hashell.cluster.init.steps import InitPlan
from hashell.cluster.waiting import STEADY_S, Streak, await_status
from hashell.errors import TimedOut
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import SelfCheck


JOIN_S: Final = 180.0
REPORT_S: Final = 30.0
NOT_COPIED: Final = (
    "The programs, files and data of the services were not copied. Check them: hashell cluster readiness --deep"
)


def await_members(session: Session, plan: InitPlan, members: Sequence[Member], clock: Clock) -> None:
    """Wait until these nodes have joined, and have their votes; else raise `TimedOut`.

    A node with an empty store may join before the DC takes its old vote away and gives it a new one.
    """
    joined = Streak(clock)
    names = listed(member.name for member in members)

    def judge(status: StatusIs) -> NotYet | None:
        if reasons := [reason for member in members if (reason := why_no_member(status, member))]:
            joined.end()
            return NotYet("; ".join(reasons))
        return None if joined.go_on() >= STEADY_S else NotYet(f"{names} did not stay in the cluster")

    if members and (late := await_status(session, f"waiting until {names} can run services", judge, JOIN_S, clock)):
        raise TimedOut(
            f"{late.reason} after {JOIN_S:g} s. Does a firewall block port {members[0].port or plan.port}, "
            "TCP and UDP? See there: journalctl -u hashelld. You can run this command again."
        )


def reported_lacks(session: Session, node: str) -> tuple[list[dict[str, object]] | None, tuple[str, ...]]:
    """What a node that has joined lacks for the services: for JSON, and as warnings."""

    def judge(status: StatusIs) -> SelfCheck | NotYet:
        check = status.checks.get(NodeId(node))
        return check if check is not None and check.is_current else NotYet()

    found = await_status(session, f"asking {node} what it lacks", judge, REPORT_S, Clock())
    if isinstance(found, NotYet):
        return None, (f"{node} has not reported whether it can run the services",)
    return [msgspec.structs.asdict(one) for one in found.lacks], tuple(lack_texts(node, found))


def why_no_member(status: StatusIs, member: Member) -> str:
    """What the node lacks to be a member; empty if nothing."""
    quorum = status.quorum
    if not is_member(status, member.name):
        return f"{member.name} has not joined"
    if quorum.changing or member.name not in (*quorum.voters, *quorum.remotes):
        return f"{member.name} has not got its {'place' if member.is_remote else 'vote'}"
    return ""


def lack_texts(node: str, check: SelfCheck) -> Iterator[str]:
    """What a node lacks, as warnings."""
    for lack in check.lacks:
        users = f" for {listed(lack.resources)}" if lack.resources else ""
        why = f": {lack.why}" if lack.why else ""
        yield f"{node} still lacks the {lack.kind} {lack.name}{users}{why}"
    if check.unlisted:
        yield f"{node} lacks more than it can report: see cluster readiness when you have fixed these"
