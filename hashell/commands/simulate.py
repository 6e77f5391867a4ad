"""`simulate`: what this cluster, or a recorded one, would do."""

from __future__ import annotations

import os
from typing import Annotated

from msgspec.structs import replace

from hashell.errors import NoSuch
from hashell.grammar.completion.rules import moments
from hashell.grammar.kinds import BadWord, Kind, Use, choice, node_candidates, path, ticket_candidates
from hashell.grammar.offers import Offers
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.planning.assumptions import Assumptions
from hashell.planning.whatif import Ended, parse_ended
from hashell.session.session import Session
from hashelld.model.number import is_number
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed
from hashelld.policy.dates import parse_date


def _moment_ms(text: str) -> int:
    """A date, or (what logs and the XML of Pacemaker have) seconds since 1970."""
    found = int(text) * 1000 if is_number(text) and 8 < len(text) <= 11 else parse_date(text)
    if found is None:
        raise BadWord(
            "no time: write 2026-07-01 12:00, 2026-182T12:00, an offset such as +02:00, or seconds since 1970"
        )
    return found


def _ended(text: str) -> Ended:
    found = parse_ended(text)
    if found is None:
        raise BadWord("expected RESOURCE_OPERATION_INTERVAL@NODE=RC, such as vip_monitor_10000@node1=7")
    return found


def _endings(scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    """A failure of each monitor on each node, and of each start: what is asked for most."""
    found = []
    for resource in scope.cib().resources:
        if not isinstance(resource, Primitive):
            continue
        monitors = [f"monitor_{op.interval_ms}" for op in resource.operations if op.name == "monitor"]
        for node in scope.node_names():
            found += [Candidate(f"{resource.id}_{one}@{node}=7", "it is found not running") for one in monitors]
            found += [Candidate(f"{resource.id}_{one}_0@{node}=1", f"its {one} fails") for one in ("start", "stop")]
    return found


def _today(_scope: Scope, _before: tuple[str, ...]) -> Offers:
    return moments()


def _node_kind(help_: str) -> Kind:
    return Kind(name="node", help=help_, offer=node_candidates, is_repeatable=True)


def _end_kind(help_: str) -> Kind:
    return Kind(name="rsc_op_interval@node=rc", help=help_, parse=_ended, offer=_endings, is_repeatable=True)


def _ticket_kind(help_: str) -> Kind:
    return Kind(name="ticket", help=help_, offer=ticket_candidates, is_repeatable=True)


def _yes_no(help_: str) -> Kind:
    words = choice("yes", "no", help=help_)
    return replace(words, parse=lambda text: words.parse(text) == "yes")


CibFile = Annotated[str, path("CIB XML with its status section; - is standard input", Use.READ)]
Up = Annotated[tuple[str, ...], _node_kind("the node comes online without resources")]
Down = Annotated[tuple[str, ...], _node_kind("the node shuts down, and its resources are stopped")]
Failed = Annotated[tuple[str, ...], _node_kind("the node is lost with its resources")]
Injected = Annotated[tuple[Ended, ...], _end_kind("the operation ended with this result before the plan is made")]
ToFail = Annotated[tuple[Ended, ...], _end_kind("if the plan has this action, it ends with this result")]
YesNo = Annotated[bool, _yes_no("whether the partition has quorum")]
Granted = Annotated[tuple[str, ...], _ticket_kind("the ticket is granted")]
Revoked = Annotated[tuple[str, ...], _ticket_kind("the ticket is taken away")]
Standby = Annotated[tuple[str, ...], _ticket_kind("the ticket is in standby")]
Active = Annotated[tuple[str, ...], _ticket_kind("the ticket's standby ends")]
Moment = Annotated[
    int, Kind(name="date", help="the date and time to plan for", parse=_moment_ms, offer=_today, is_free=True)
]
Picture = Annotated[
    str,
    Kind(
        name="file",
        help="write the plan's graph to FILE.dot, .svg or .txt; - prints it as text",
        is_path=True,
        use=Use.WRITE,
    ),
]


@command(
    "simulate",
    examples=(
        "simulate --node-fail node1",
        "simulate --op-inject vip_monitor_10000@node1=7",
        "simulate --op-fail web_start_0@node2=1",
        "simulate --graph plan.svg",
        "simulate --json cib.xml",
        "simulate --date '2026-07-01 12:00' cib.xml",
    ),
    changes=True,
)
def simulate(
    session: Session,
    *file: CibFile,
    node_up: Up = (),
    node_down: Down = (),
    node_fail: Failed = (),
    op_inject: Injected = (),
    op_fail: ToFail = (),
    quorum: YesNo | None = None,
    ticket_grant: Granted = (),
    ticket_revoke: Revoked = (),
    ticket_standby: Standby = (),
    ticket_activate: Active = (),
    date: Moment | None = None,
    graph: Picture | None = None,
) -> Outcome:
    """Show what the cluster would do, now or after events.

    The options specify the events. Nothing is changed.

    Without files, the command simulates this cluster. Otherwise, it plans once for each saved CIB and runs the plan in
    memory. With --json, it prints one line per file: an object with the resulting placement, the actions and their
    dependencies.
    """
    from hashell.planning.simulation import run

    if len(file) > 1 and not session.options.json and not any(name == "-" or os.path.exists(name) for name in file):
        raise NoSuch(f"There is no file {listed(file, 'or')}. Events are options, as in: simulate --node-fail NODE")
    assumptions = Assumptions(
        up=node_up,
        down=node_down,
        failed=node_fail,
        injected=op_inject,
        to_fail=op_fail,
        has_quorum=quorum,
        granted=ticket_grant,
        revoked=ticket_revoke,
        standby=ticket_standby,
        active=ticket_activate,
        now_ms=date,
    )
    return run(session, file, assumptions, graph)
