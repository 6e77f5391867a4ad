"""The command `describe`: all about one resource or node."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Refused, Usage, message_of
from hashell.grammar.kinds import Kind, node_candidates, object_candidates, resource_candidates
from hashell.grammar.offers import Hint
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome, StatusReport
from hashell.problems import Problem
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.description import NODE, OBJECT, RESOURCE, commands_for, described
from hashelld.cib.diagnostic import suggest
from hashelld.model.ids import without_number
from hashelld.wire.client import StatusIs


def _names(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    if not before:
        kinds = (Candidate(kind, f"the name of a {kind} follows") for kind in ("node", "resource"))
        return [*resource_candidates(scope), *node_candidates(scope), *kinds, *object_candidates(scope)]
    offer = {"node": node_candidates, "resource": resource_candidates}.get(before[0])
    return [Hint("", "the command is complete")] if offer is None else offer(scope)


Subject = Annotated[str, Kind(name="resource", help="a resource, a node or another object", offer=_names)]
Name = Annotated[str, Kind(name="name", help="only after the word node or resource: its name", offer=_names)]


@command("describe", examples=("describe web", "describe node1", "describe node node1", "describe web --json"))
def describe(session: Session, subject: Subject, name: Name | None = None) -> Outcome:
    """Show the details of a resource or node.

    For a resource, it shows the state, the reasons for its placement, failures with the agent's output, dependencies,
    operations and configuration. For a node, it shows resources, attributes, failures, events, and the effect of losing
    the node. For any other object, it shows the statement, related statements and changes. Enter in `mon` shows the
    same.

    The command describes the cluster, not the draft. If a node and a resource have the same name, put `node` or
    `resource` before the name.
    """
    if name is not None and subject not in (NODE, RESOURCE):
        raise Usage("describe takes one name, as in: describe web, or describe node node1")
    status = session.status()
    # In a session of their own, the commands are read at the top, and neither see nor commit the draft.
    own = Session(
        session.client, session.options, agents=session.agents, programs=session.probes, patience=session.patience
    )
    own.window = session.window
    report = run_line(own, "status", status).outcome
    assert isinstance(report, StatusReport), "status has one kind of outcome"
    kind, found = _find(session, own, report, *(("", subject) if name is None else (subject, name)))
    return described(kind, found, report, [_result(own, line, status) for line in commands_for(kind, found)])


def _find(session: Session, own: Session, report: StatusReport, wanted: str, name: str) -> tuple[str, str]:
    """The kind and name of what is meant; `wanted` may choose the kind. An instance stands for its resource."""
    known = {
        RESOURCE: [*(one.text for one in resource_candidates(own)), *(one.resource for one in report.instances)],
        NODE: [*own.node_names()],
        OBJECT: [one.text for one in object_candidates(own)],
    }
    known = {kind: names for kind, names in known.items() if wanted in ("", kind)}
    for kind, names in known.items():
        if (meant := without_number(name) if kind == RESOURCE else name) in names:
            return kind, meant
    if name in session.uncommitted_ids():
        raise Refused(f"{name} is only in the draft. Commit it first, or see: configure show {name}")
    hint = suggest(name, (one for names in known.values() for one in names)) or "see: status"
    text = f"no {wanted or 'resource, node or other object'} '{name}'; {hint}"
    raise Usage(text, problems=[Problem(code="not-found", object=name, text=text)])


def _result(session: Session, line: str, status: StatusIs) -> tuple[Outcome | None, str]:
    """A part that is refused, as by an ACL, does not hide the others."""
    try:
        return run_line(session, line, status).outcome, ""
    except (Refused, Usage) as error:
        return None, message_of(error)
