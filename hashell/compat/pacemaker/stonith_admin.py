"""`stonith_admin`: fence a node and wait until it is off, and the history of fencing."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, USAGE, Answer, ToolFailed
from hashell.retry import Clock, NotYet, wait_until
from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.options import (
    NO_LOG,
    Command,
    Known,
    Options,
)
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.duration import parse_duration
from hashelld.model.ids import NodeId
from hashelld.wire.client import NODE_LEVEL, Fenced, FenceNode, StatusIs


OPTIONS: Final = Known(
    flags=COMMON | {"quiet": "--quiet -q", "broadcast": "--broadcast -b"},
    valued={"reboot": "--reboot -B", "fence": "--fence -F", "confirm": "--confirm -C", "history": "--history -H"}
    | {"last": "--last -h", "timeout": "--timeout -t", "tag": "--tag -T", "tolerance": "--tolerance"}
    | {"format": "--output-as"},
    commands={
        **dict.fromkeys(("reboot", "fence"), Command(("timeout", "tolerance"))),
        "confirm": Command(),
        **dict.fromkeys(("history", "last"), Command(("format",))),
    },
    harmless=VERBOSE
    | {
        "quiet": NO_LOG,
        "tag": "it only labels lines of the log",
        "timeout": "the daemon answers at once",
        "broadcast": "all nodes have the same history",
    },
)
LIMIT_MS: Final = 120_000


def answer(cluster: Cluster, options: Options) -> Answer:
    """Fence a node, or print who was fenced."""
    for name in ("reboot", "fence", "confirm"):
        if target := options.value(name):
            return _fence(cluster, NodeId(target), options, is_confirmed=name == "confirm")
    target = options.value("history") or options.value("last")
    if target is None:
        raise ToolFailed(USAGE, "hashell supports only --reboot, --fence, --confirm, --history and --last")
    events = [found for found in _past(cluster.status()) if target in ("*", found.target)]
    if "last" in options:
        events = events[-1:]
    under_way = [node for node in _under_way(cluster.status()) if target in ("*", node)]
    if options.value("format") == "xml":
        return Answer(_as_xml(under_way, events))
    lines = [f"{node} is being fenced" for node in under_way]
    lines += [
        f"{found.by} was {'' if found.ok else 'un'}able to {found.operation} node {found.target} at {_time(found)}"
        for found in events
    ]
    return Answer("".join(f"{line}\n" for line in lines))


def _past(status: StatusIs | None) -> list[Fenced]:
    return [] if status is None else [found for found in status.fenced if found.level == NODE_LEVEL]


def _under_way(status: StatusIs | None) -> list[str]:
    """The nodes that are being fenced: `node3 off: fence-ipmi` names one."""
    return [] if status is None else [text.partition(" ")[0] for text in status.fencing]


def _time(fenced: Fenced) -> str:
    return datetime.fromtimestamp(fenced.ended_ms / 1000, UTC).strftime("%Y-%m-%d %H:%M:%SZ")


def _as_xml(under_way: list[str], events: list[Fenced]) -> str:
    children = [
        Element("fence_event", {"action": "reboot", "target": node, "status": "pending", "extended-status": "pending"})
        for node in under_way
    ]
    for found in events:
        outcome = "success" if found.ok else "failed"
        attributes = {"action": found.operation, "target": found.target, "client": "hashelld", "origin": found.by}
        attributes |= {"status": outcome, "extended-status": outcome, "delegate": found.by, "completed": _time(found)}
        children.append(Element("fence_event", attributes))
    history = Element("fence_history", {}, children=children)
    status = Element("status", {"code": "0", "message": "OK"})
    root = Element("pacemaker-result", {"api-version": "2.25", "request": "stonith_admin"}, children=[history, status])
    return text_of(root)


def _fence(cluster: Cluster, target: NodeId, options: Options, *, is_confirmed: bool) -> Answer:
    """Ask for the fencing and wait for its result, as scripts expect when the exit code is 0."""
    tolerance_ms = parse_duration(options.value("tolerance") or "0") or 0
    before = cluster.status()
    since_ms = 0 if before is None else before.wall_ms - tolerance_ms
    known = len(_past(before))
    if tolerance_ms and any(f.ok and f.target == target and f.ended_ms >= since_ms for f in _past(before)):
        return Answer()
    cluster.ask(FenceNode(target, confirm=is_confirmed))
    if is_confirmed:
        return Answer()

    def look() -> Answer | NotYet:
        cluster.forget()
        new = [f for f in _past(cluster.status()) if f.target == target and f.ended_ms >= since_ms]
        if new and (new[-1].ok or len(_past(cluster.status())) > known):
            return Answer() if new[-1].ok else Answer(err=f"{target} was not fenced: {new[-1].reason}\n", code=ERROR)
        return NotYet()

    answer = wait_until(look, (parse_duration(options.value("timeout") or "") or LIMIT_MS) / 1000, Clock())
    if isinstance(answer, NotYet):
        raise ToolFailed(ERROR, f"{target} is not known to be off yet")
    return answer
