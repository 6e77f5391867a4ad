"""The command `cluster health`: all findings, each with advice."""

from __future__ import annotations

from typing import Annotated

from hashell.cluster.machines import machines_of
from hashell.commands.cluster.quorum import unresolved
from hashell.errors import Usage
from hashell.grammar.kinds import flag
from hashell.grammar.registry import command
from hashell.outcomes import Finding, Message, Outcome, Table
from hashell.session.session import Session
from hashell.status.overview import report


Fencing = Annotated[bool, flag("ask the fencing devices from all nodes instead; nothing is switched")]
Local = Annotated[bool, flag("with --fencing: ask only from this node, without ssh")]


@command("cluster", "health", examples=("cluster health", "cluster health --fencing"))
def cluster_health(session: Session, *, fencing: Fencing = False, local: Local = False) -> Outcome:
    """Check the cluster for risks, and give advice.

    It finds problems and risks such as lost nodes, missing fencing and possible ties.

    What is critical or a warning here is the same in check. Notes tell what may hurt later, or is over. With SBD,
    it also looks at sbd and its disks on all nodes, as cluster sbd does; check leaves that out.

    With --fencing, every node that is online asks each fencing device for the state of the other nodes, and the answer
    says when each node was last really fenced. The exit code is then 1 if a device fails, says that a running node is
    off, or could not be asked, or if nothing can fence a node. See hashell-fencing(7).
    """
    if fencing:
        from hashell.cluster.fence_check.run import check_fencing

        return check_fencing(session, is_local=local)
    if local:
        raise Usage("--local belongs to --fencing: cluster health --fencing --local")
    from hashell.cluster.sbd.examine import sbd_findings, with_sbd
    from hashell.status.findings.find import in_order
    from hashell.status.findings.risks import without_address

    shown = report(session, is_thorough=True)
    names = sorted({*shown.status.quorum.voters, *(one.node for one in shown.nodes)})
    of_sbd = sbd_findings(session)
    nameless = without_address(() if machines_of(session).demo else unresolved(names))
    found = in_order((*shown.findings, *of_sbd, *nameless))
    verdict = "" if shown.readiness is None else with_sbd(shown.readiness, of_sbd).verdict
    if not found:
        return Message(text=f"No problems found.\n{verdict}".strip(), data={"findings": [], "readiness": verdict})
    return Table(
        columns=("how bad", "what", "advice", "severity", "kind", "label"),
        headings=("severity", "what", "advice"),
        rows=tuple((_how_bad(one), one.text, _advice(one), one.severity, one.kind, one.label) for one in found),
        told=tuple((one.severity, one.text, _advice(one)) for one in found),
        note=verdict,
    )


def _how_bad(one: Finding) -> str:
    """The words that programs know: problem, something does not work now; doubt, it may hurt later; note."""
    if one.is_grave or one.label in ("BLOCKED", "SILENT"):
        return "problem"
    return "note" if one.severity == "note" and one.kind != "risk" else "doubt"


def _advice(one: Finding) -> str:
    return "; ".join(part for part in (one.command, one.advice) if part)
