"""`cluster rolling`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Final

from msgspec.structs import replace

from hashell.client.demo_client import DemoClient
from hashell.configuration.gate.sentences import actions
from hashell.grammar.kinds import DryRun, NodeRef, flag, program, span
from hashell.grammar.registry import command
from hashell.outcomes import Change, Message, Outcome, Planned
from hashell.session.retry import Clock
from hashell.session.session import Session
from hashell.start import load_all_code
from hashelld.model.resource import Group


if TYPE_CHECKING:
    from hashell.cluster.rolling.run import RollingPlan


WITHIN_MS: Final = 1_800_000

Patch = Annotated[str, program("a command for sh, in quotes", "command")]
Reboot = Annotated[bool, flag("reboot each node after the command")]
Failback = Annotated[bool, flag("at the end, move the resources back to their home nodes")]
Within = Annotated[int, span("how long a move, a reboot or the return of instances may take (default: 30min)")]
GoOn = Annotated[bool, flag("resume or follow the run; if it has ended, show its summary")]
Abort = Annotated[bool, flag("abandon the run; a node in standby remains in standby")]


@command(
    "cluster",
    "rolling",
    stops=True,
    examples=(
        "cluster rolling --reboot '{system.upgrade}'",
        "cluster rolling --reboot --failback true --dry-run",
        "cluster rolling 'systemctl restart hashelld' node2 node3",
        "cluster rolling --continue",
        "cluster rolling --abort",
    ),
)
def cluster_rolling(
    session: Session,
    line: Patch | None = None,
    *nodes: NodeRef,
    reboot: Reboot = False,
    failback: Failback = False,
    within: Within = WITHIN_MS,
    continue_: GoOn = False,
    abort: Abort = False,
    dry_run: DryRun = False,
) -> Outcome:
    """Patch or reboot the nodes one by one.

    Each node (by default, all nodes) is put into standby, runs your command over ssh, reboots if requested, and is
    brought back online. --dry-run shows the order and the resources that would move.

    The first failure stops the run and leaves that node in standby. To resume, repeat the command on any node,
    corrected if necessary. --force accepts existing failures, offline nodes, and services that cannot move. A service
    that keeps failing on all nodes needs no --force, and neither does an earlier crash.

    Before the local node reboots, the shell exits with code 0. The run resumes after the boot, and --continue shows the
    result. In the demo, your command is only simulated. See hashell-maintenance(7).
    """
    from hashell.cluster.rolling.hosts import SshHosts
    from hashell.cluster.rolling.run import LOOK_S, RollingRequest, Run, check_request
    from hashell.demo.hosts import PRETENDED, DemoHosts

    request = RollingRequest(
        line=line or "", nodes=nodes, reboots=reboot, fails_back=failback, only_goes_on=continue_, within_ms=within
    )
    check_request(request, aborts=abort)
    if not (abort or dry_run):
        load_all_code()  # The command may update hashell on this node.
    demo = DemoHosts(session.client, session.progress) if isinstance(session.client, DemoClient) else None
    run = Run(session, demo or SshHosts(session), request, Clock(LOOK_S))
    if abort:
        return run.abort()
    if demo and not dry_run:
        session.progress.paragraph(PRETENDED)
    said = foreseen(session, run.plan()) if dry_run else run.carry_out()
    return replace(said, text=f"{said.text}\n{PRETENDED}", data={**said.data, "pretended": True}) if demo else said


def foreseen(session: Session, plan: RollingPlan) -> Message:
    """The answer of a dry run."""
    from hashell.cluster.rolling.run import deed_of
    from hashell.cluster.rolling.summary import position_of

    record = plan.record
    groups = [one for one in session.applied().cib.resources if isinstance(one, Group)]
    lines = []
    if record.changed_ms:
        lines.append(f"A rolling run has begun. {position_of(record)}")
    lines.append(f"This would {deed_of(plan)}.")
    for number, turn in enumerate(plan.turns, start=len(record.done) + 1):
        back = "it stays in standby" if turn.stays_in_standby else actions(turn.after, groups) or "nothing moves"
        lines += [f"{number}. {turn.node}", f"   before: {actions(turn.before, groups) or 'nothing moves'}"]
        lines.append(f"   after:  {back}")
    home = _way_home(session, plan) if record.fails_back else ()
    if record.fails_back:
        lines.append(f"Back home: {actions(home, groups) or 'nothing moves'}")
    data: dict[str, object] = {
        "state": "planned",
        "changed": False,
        "done": record.done,
        "turns": plan.turns,
        "back_home": home,
        "rebooted": record.reboots,
    }
    return Message(text="\n".join(lines), data=data, warnings=plan.warnings)


def _way_home(session: Session, plan: RollingPlan) -> tuple[Change, ...]:
    """The failback at the end. The cluster will then also remember the moves of the run."""
    from hashell.cluster.rolling.outages import past_of, places_of
    from hashell.configuration.failback import foresee_failback
    from hashell.planning.failback.failovers import Past, read_past

    record = plan.record
    known = Past() if record.homes else read_past(session.client, plan.before.status, plan.before.cib)
    moved = past_of(replace(record, homes=record.homes or places_of(plan.before)), plan.after) or Past()
    past = replace(known, incidents=(*(known.incidents or ()), *(moved.incidents or ())))
    planned = foresee_failback(session, (), (), plan.after.view, past)
    return planned.changes if isinstance(planned, Planned) else ()
