"""`cluster rolling`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Final

from msgspec.structs import replace

from hashell.grammar.kinds import DryRun, NodeRef, flag, program, span
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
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
GoOn = Annotated[bool, flag("go on with the run, or follow it; if it has ended, show its summary")]
Abort = Annotated[bool, flag("give up the run; a node that is in standby stays so")]


@command(
    "cluster",
    "rolling",
    stops=True,
    examples=(
        "cluster rolling --reboot 'apt-get -y upgrade'",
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

    For each node (by default all): standby, a command by ssh, a reboot if asked, and online again.

    A node has its turn only if the cluster is healthy and idle, keeps its quorum, and has a place for every service
    without it. The next turn begins when all instances are back. Nodes with a promoted instance come late, and this
    node last. At the end you see how long each service was interrupted. --dry-run shows the order, and what moves.

    The first failure stops the run, and leaves that node in standby. Give the command again, on any node, to go on from
    there; you may correct it. --force accepts failures and offline nodes that are there already, and services that
    cannot move.

    Before this node reboots, the shell ends with exit code 0. The run goes on after the boot, and --continue shows how
    it has ended. See hashelld-operation(7). In the demo you can practise it: the command is only pretended there.
    """
    from hashell.client.demo_client import DemoClient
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
    from hashell.configuration.gate.sentences import actions

    record = plan.record
    groups = [one for one in session.applied().cib.resources if isinstance(one, Group)]
    lines = [f"A rolling run has begun. {position_of(record)}"] * bool(record.changed_ms)
    lines.append(f"This would {deed_of(plan)}.")
    for number, turn in enumerate(plan.turns, start=len(record.done) + 1):
        back = "it stays in standby" if turn.stays_in_standby else actions(turn.after, groups) or "nothing moves"
        lines += [f"{number}. {turn.node}", f"   before: {actions(turn.before, groups) or 'nothing moves'}"]
        lines.append(f"   after:  {back}")
    lines += ["Then the resources would go back to their home nodes."] * record.fails_back
    data: dict[str, object] = {
        "state": "planned",
        "changed": False,
        "done": record.done,
        "turns": plan.turns,
        "rebooted": record.reboots,
    }
    return Message(text="\n".join(lines), data=data, warnings=plan.warnings)
