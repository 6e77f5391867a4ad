"""Who is missing from the quorum, and how to get it back."""

from __future__ import annotations

from typing import Final

from hashell.planning.heard import heard_nodes
from hashelld.model.wording import by_count, listed
from hashelld.wire.client import StatusIs


MAY_BE_AHEAD: Final = "may have newer data and a newer configuration"
"""Said of the missing nodes. A node cannot know what they did after it had lost them, or had gone down."""


def is_claiming(status: StatusIs) -> bool:
    """Has the answering node of a pair lost its peer while it was up to date? Only then does a confirmation count."""
    return status.phase == "claiming"


def missing_voters(status: StatusIs) -> list[str]:
    """The voters that the answering node does not hear."""
    heard = heard_nodes(status)
    return sorted(status.quorum.voters.keys() - heard)


def way_to_quorum(status: StatusIs) -> str:
    """What to do without quorum. The way that needs no other node comes last, with what to make sure of."""
    quorum, missing = status.quorum, missing_voters(status)
    if quorum.has_quorum or not status.node:
        return ""
    if not missing or quorum.decision == "quorum":
        return "if this lasts, check the network and see the log of the cluster's daemon"
    links = status.setup.links if status.setup else ()
    if links and all(link.is_missing for link in links):
        return f"{status.node} hears no other node without its address {links[0].address}, so mend that first"
    back = f"check the power and network of {listed(missing)}, then"
    if status.view is not None and not status.view.is_of_hashelld:
        return f"{back} run there: systemctl start pacemaker"
    back += f": cluster start {' '.join(missing)}"
    if status.node in (quorum.arbiter, *quorum.remotes):
        return back
    if is_claiming(status):
        alone = f"node fence {missing[0]} --confirm"
    else:
        back += f". {by_count(len(missing), 'It', 'They')} {MAY_BE_AHEAD}"
        alone = "cluster quorum force-start"
    they_are = by_count(len(missing), "it is", "they are")
    return f"{back}. If {they_are} gone for good, make sure that {they_are} powered off, then: {alone}"
