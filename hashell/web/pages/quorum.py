"""Quorum as a sentence: how many votes there are, and how many nodes may still fail."""

from __future__ import annotations

from hashell.planning.readiness.voters import Voters
from hashell.views.theme import Style
from hashell.web.pages.buttons import buttons
from hashell.web.pages.markup import Html, joined, tag
from hashell.web.pages.parts import state
from hashell.web.values import Viewer
from hashelld.model.wording import counted
from hashelld.wire.client import StatusIs


FORCE_START = "cluster quorum force-start"


def quorum_sentence(status: StatusIs, viewer: Viewer) -> Html:
    """`● Quorum: 3 of 3 votes. 1 more node may fail.`"""
    quorum = status.quorum
    if not quorum.has_quorum:
        text = f": {quorum.reason}. {status.node} runs nothing until other nodes are back."
        force = buttons(viewer, FORCE_START) if quorum.needed else None
        return joined(tag("p", state("No quorum", Style.BAD), text, class_="quorum"), force)
    return tag("p", state("Quorum", Style.GOOD), f": {quorum.reason}. {_margin(status)}", class_="quorum")


def _margin(status: StatusIs) -> str:
    quorum = status.quorum
    if quorum.two_node:
        return "One of the two nodes may fail: the other one makes sure that it is off, and continues alone."
    if not quorum.needed:
        return ""
    spare = spare_nodes(status)
    if not spare:
        return "No further node may fail: the others would stop all resources."
    return f"{counted(spare, 'more node')} may fail."


def spare_nodes(status: StatusIs) -> int:
    """How many of the connected voters may be lost at once, those with the most votes first."""
    voters = Voters(status)
    votes, breaker = voters.electorate.votes, voters.electorate.tie_breaker
    order = sorted(voters.present & votes.keys(), key=lambda name: (votes[name], name == breaker, name), reverse=True)
    return sum(voters.goes_on_without(set(order[:count])) for count in range(1, len(order)))
