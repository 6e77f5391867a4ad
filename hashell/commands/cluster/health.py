"""The command `cluster health`: all findings, each with advice."""

from __future__ import annotations

from typing import Annotated

from hashell.cluster.machines import machines_of
from hashell.errors import Usage
from hashell.grammar.kinds import flag
from hashell.grammar.registry import command
from hashell.outcomes import Finding, Message, Outcome, Table
from hashell.session.session import Session
from hashell.status.findings.find import in_order
from hashell.status.findings.risks import without_address
from hashell.status.overview import report


Fencing = Annotated[bool, flag("ask the fencing devices from all nodes instead; nothing is switched")]
Local = Annotated[bool, flag("with --fencing: ask only from this node, without ssh")]


@command("cluster", "health", examples=("cluster health", "cluster health --fencing"))
def cluster_health(session: Session, *, fencing: Fencing = False, local: Local = False) -> Outcome:
    """Check the cluster for risks, and give advice.

    The command finds problems such as lost nodes, missing fencing and possible ties. Critical findings and warnings are
    the same as in `check`; notes cover future risks and resolved problems. Unlike `check`, it also examines sbd and its
    disks on all nodes.

    With --fencing, every online node queries each fencing device for the state of the other nodes, and the output shows
    when each node was last fenced. The exit code is then 1 if a device fails, cannot be queried or reports a running
    node as off, or if a node cannot be fenced. See hashell-fencing(7).
    """
    if fencing:
        from hashell.cluster.fence_check.run import check_fencing

        return check_fencing(session, is_local=local)
    if local:
        raise Usage("--local belongs to --fencing: cluster health --fencing --local")
    from hashell.cluster.sbd.examine import sbd_findings, with_sbd

    shown = report(session, is_thorough=True)
    names = sorted({*shown.status.quorum.voters, *(one.node for one in shown.nodes)})
    of_sbd = sbd_findings(session)
    nameless = without_address(() if machines_of(session).demo else session.programs.unresolved(names))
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
