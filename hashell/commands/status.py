"""The command `status`: the cluster at a glance."""

from __future__ import annotations

from typing import Annotated

from hashell.grammar.kinds import Flag, choice
from hashell.grammar.registry import command
from hashell.outcomes import Listing, Message, Outcome
from hashell.session.session import Session
from hashell.status.overview import report


View = Annotated[
    str,
    choice(
        "bynode:resources under the nodes that run them",
        "full:all problems, links and fail counts",
        "inactive:also stopped resources (always shown)",
        "failcounts:how often resources failed, and where",
        "ops:the newest operations with their outcome",
        "timing:the newest operations with time and duration",
        "tickets:which tickets are granted; they are shown without this word, too",
        "noheaders:without the first line",
        "xml:as the XML of crm_mon",
    ),
]


@command(
    "status",
    aliases=("st",),
    examples=("status", "status bynode", "status full", "status ops failcounts", "status --watch"),
)
def status(session: Session, *words: View, watch: Flag = False) -> Outcome:
    """Show problems, nodes and resources.

    Each problem has a label, such as DOWN or EXPOSED; see hashell-findings(7). `check`, `cluster health` and the web UI
    show the same list. If many problems have the same label, only `status full` shows them all.

    A resource is Started if a node reports it as running, and Stopped if it is not running anywhere; in between, it is
    Starting or Stopping. Otherwise it is Unknown, for example while a lost node may still be running it. The status
    then shows which nodes are unreachable, and since when. Without a DC, a node knows only about its own resources.

    With --watch, the status is updated until you press Ctrl-C.
    """
    if watch:
        from hashell.terminal import repeat

        repeat.watch(session, " ".join(("status", *words)))
        return Message(text="")
    if "xml" in words:
        from hashell.compat.pacemaker.cluster import LiveCluster
        from hashell.compat.pacemaker.crm_mon import xml_of

        return Listing(text=xml_of(LiveCluster(session)).rstrip("\n"), language="xml")
    return report(session, words)
