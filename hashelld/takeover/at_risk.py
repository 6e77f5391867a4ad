"""Whether a change could get any node fenced. This needs no plan, and in a healthy cluster the answer is no."""

from __future__ import annotations

from collections.abc import Sequence

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.view import NodeView
from hashelld.model.constraint import TicketConstraint
from hashelld.model.history import OpStatus
from hashelld.model.secrecy.values import texts_in


def is_any_at_risk(cib: Cib, nodes: Sequence[NodeView]) -> bool:
    """Might a plan for this configuration fence one of these nodes?"""
    if not properties(cib).has_fencing:
        return False
    if any(one.unclean or one.pending or one.is_leaving or (one.status.operations and not one.online) for one in nodes):
        return True
    results = [result for one in nodes for result in (*one.status.operations, *one.status.past_failures)]
    policies = {(one.loss_policy or "").lower() for one in cib.objects if isinstance(one, TicketConstraint)}
    # A node is also fenced if it cannot call the agent of what has lost its ticket.
    if "fence" in policies or (policies and any(result.status is OpStatus.CANCELLED for result in results)):
        return True
    failed = {result.operation for result in results if result.is_failed}
    return "stop" in failed or (
        bool(failed) and any(text.lower() == "fence" for _, text in texts_in(cib, (b"on-fail",)))
    )
