"""Reads the history of Pacemaker's fencer."""

from __future__ import annotations

from typing import Final

from hashell.client.port import Ended
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree
from hashelld.model.ids import NodeId
from hashelld.model.moment import read_moment
from hashelld.wire.client import Fenced


COMMAND: Final = ("stonith_admin", "--history", "*", "--output-as=xml", "--verbose")
"""Without `--verbose`, Pacemaker 2.1.5 leaves out newer actions if several nodes were fenced."""
SHOWN_MAX: Final = 50


def events_in(ended: Ended) -> tuple[tuple[Fenced, ...], tuple[str, ...]]:
    """The fencing actions that have ended, oldest first, and in words those that have not."""
    try:
        root = read_tree(ended.out)
    except XmlRefused:
        return (), ()  # Without rights, or from a version without XML, there is no history.
    found = [event for events in root.all("list") for event in _below(events)]
    done = [_fenced(event) for event in found if event.get("status") != "pending"]
    done.sort(key=lambda one: one.ended_ms)
    begun = tuple(f"{_target(e)} is being fenced ({e.get('action')})" for e in found if e.get("status") == "pending")
    return tuple(done[-SHOWN_MAX:]), begun


def _below(element: Element) -> list[Element]:
    """Newer versions put the events of each node into a list of their own."""
    return [*element.all("fence_event"), *(event for inner in element.all("list") for event in _below(inner))]


def _target(event: Element) -> NodeId:
    return NodeId(event.get("target") or "")


def _fenced(event: Element) -> Fenced:
    is_done = event.get("status") == "success"
    return Fenced(
        target=_target(event),
        operation=event.get("action") or "",
        by=NodeId(event.get("delegate") or event.get("origin") or ""),
        device="",
        ok=is_done,
        reason=""
        if is_done
        else event.get("exit-reason") or event.get("extended-status") or "see the log of Pacemaker",
        ended_ms=(read_moment(event.get("completed") or "") or 0) * 1000,
    )
