"""`crm_mon`: the state of the cluster once, or again and again into a file while it runs in the background."""

from __future__ import annotations

import os
import sys
import time
from html import escape
from pathlib import Path
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster, LastChange
from hashell.compat.pacemaker.crm_mon_text import Display, as_text
from hashell.compat.pacemaker.crm_mon_xml import as_xml
from hashell.compat.run import ERROR, NOT_CONNECTED, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Known, Options
from hashelld.agents.shims.parse import RELEASE
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.duration import parse_duration
from hashelld.policy.active import observed
from hashelld.policy.state.situation import Situation


OPTIONS: Final = Known(
    flags={"1": "once", "one-shot": "once", "X": "xml", "as-xml": "xml", "r": "inactive", "inactive": "inactive"}
    | {"n": "by-node", "group-by-node": "by-node", "f": "failcounts", "failcounts": "failcounts"}
    | {"A": "attributes", "show-node-attributes": "attributes", "D": "hide-headers", "hide-headers": "hide-headers"}
    | {"d": "daemonize", "daemonize": "daemonize", "N": "plain", "disable-ncurses": "plain", "o": "operations"}
    | {"operations": "operations", "t": "timing", "timing-details": "timing", "c": "tickets", "tickets": "tickets"}
    | {"R": "detail", "show-detail": "detail", "b": "brief", "brief": "brief", "Q": "quiet", "quiet": "quiet"}
    | {"V": "verbose", "verbose": "verbose", "s": "simple", "simple-status": "simple"},
    valued={"output-as": "format", "output-to": "output", "h": "html", "as-html": "html", "i": "interval"}
    | {"interval": "interval", "p": "pid", "pid-file": "pid", "I": "include", "include": "include", "U": "exclude"}
    | {"exclude": "exclude", "node": "node", "resource": "resource"},
    maybe={"m": "fencing", "fence-history": "fencing", "L": "bans", "neg-locations": "bans"},
)
_ALL: Final = frozenset({"summary", "nodes", "resources", "attributes", "operations", "failcounts", "failures", "bans"})
_USUAL: Final = frozenset({"summary", "nodes", "resources", "failures"})
_ALSO_KNOWN: Final = frozenset({"dc", "stack", "times", "counts", "options", "tickets", "fencing",
                                "fencing-failed", "fencing-pending", "fencing-succeeded", "maint-mode"})  # fmt: skip
"""Sections that Pacemaker has, and for which nothing is printed."""
INTERVAL_MS: Final = 5_000


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the state, write it into a file, or begin to do so in the background."""
    if "daemonize" in options:
        return _in_background(cluster, options)
    text = _rendered(cluster, options)
    path = _path(options)
    if path is None:
        return Answer(text)
    _write(path, text)
    return Answer()


def _path(options: Options) -> Path | None:
    given = options.value("html") or options.value("output")
    return None if given in (None, "-") else Path(given or "")


def _write(path: Path, text: str) -> None:
    """Readers find a whole page at any time."""
    from hashell.files import NotWritten, replace_file

    try:
        replace_file(path, text, new_mode=0o666)
    except NotWritten as failure:
        raise ToolFailed(USAGE, f"{path}: {failure.reason}") from None


def xml_of(cluster: Cluster) -> str:
    """What `crm_mon --as-xml` prints."""
    situation = observed(cluster.view())
    children = as_xml(situation, _ALL, None, cluster.last_change())
    return text_of(Element("crm_mon", {"version": RELEASE}, children=children))


def _rendered(cluster: Cluster, options: Options) -> str:
    situation = observed(cluster.view())
    if "simple" in options:
        return _simple(situation)
    form = "xml" if "xml" in options else "html" if "html" in options else options.value("format") or "text"
    node = options.value("node")
    nodes = None if node is None else frozenset(situation.tags.get(node, (node,)))
    if form == "xml":
        children = as_xml(situation, _sections(_ALL, options), nodes, cluster.last_change())
        if "xml" in options:
            return text_of(Element("crm_mon", {"version": RELEASE}, children=children))
        status = Element("status", {"code": "0", "message": "OK"})
        attributes = {"api-version": "2.25", "request": "crm_mon"}
        return text_of(Element("pacemaker-result", attributes, children=[*children, status]))
    sections = _sections(_USUAL, options)
    display = Display(
        sections=sections,
        nodes=nodes,
        shows_stopped="inactive" in options,
        is_by_node="by-node" in options,
        has_times="timing" in options,
        change=cluster.last_change() if "summary" in sections else LastChange(),
    )
    text = as_text(situation, display)
    return _page(text, options) if form == "html" else text


def _sections(usual: frozenset[str], options: Options) -> frozenset[str]:
    """The usual sections and those that the options add, without those that they remove."""
    found = set(usual) | {name for name in ("attributes", "failcounts", "operations") if name in options}
    if "timing" in options:
        found.add("operations")
    if "hide-headers" in options:
        found.discard("summary")
    for word in (options.value("include") or "").split(","):
        match word:
            case "none":
                found.clear()
            case "all":
                found |= _ALL
            case "" | "default":
                pass
            case _:
                found.add(_known(word))
    for word in (options.value("exclude") or "").split(","):
        if word == "all":
            found.clear()
        elif word:
            found.discard(_known(word))
    return frozenset(found)


def _known(section: str) -> str:
    if section not in _ALL | _ALSO_KNOWN:
        raise ToolFailed(USAGE, f"unknown section '{section}': use {', '.join(sorted(_ALL))}")
    return section


def _simple(situation: Situation) -> str:
    """One line, as monitoring systems want it."""
    lost = [node.id for node in situation.nodes if not node.is_online]
    if lost:
        return f"CLUSTER WARN: offline node: {', '.join(lost)}\n"
    count = sum(1 for _ in situation.primitives())
    return f"CLUSTER OK: {len(situation.nodes)} nodes online, {count} resource instances configured\n"


def _page(text: str, options: Options) -> str:
    seconds = max(_interval_ms(options) // 1000, 1)
    head = f'<meta charset="utf-8"><meta http-equiv="refresh" content="{seconds}"><title>Cluster Status</title>'
    return f"<!DOCTYPE html>\n<html><head>{head}</head><body><pre>\n{escape(text)}</pre></body></html>\n"


def _interval_ms(options: Options) -> int:
    text = options.value("interval")
    interval_ms = INTERVAL_MS if text is None else parse_duration(text)
    if not interval_ms:
        raise ToolFailed(USAGE, f"'{text}' is not an interval")
    return interval_ms


def _in_background(cluster: Cluster, options: Options) -> Answer:
    """Write the file again and again, in a process of its own that ends with SIGTERM."""
    path, interval_ms = _path(options), _interval_ms(options)
    if path is None:
        raise ToolFailed(USAGE, "--daemonize requires --output-to or --as-html")
    child = os.fork()
    if child:
        if pid := options.value("pid"):
            _write_pid(pid, child)
        return Answer()
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for handle in (0, 1, 2):
        os.dup2(null, handle)
    while True:
        try:
            _write(path, _rendered(cluster, options))
        except ToolFailed as failure:
            if failure.code != NOT_CONNECTED:
                sys.exit(failure.code)
            _write(path, _page(f"Not connected: {failure}", options))
        cluster.forget()
        time.sleep(interval_ms / 1000)


def _write_pid(path: str, child: int) -> None:
    """Without this file nobody would find the process, so a failure ends it."""
    import signal

    from hashell.files import NotWritten, write_file

    try:
        write_file(path, f"{child}\n")
    except NotWritten as failure:
        os.kill(child, signal.SIGTERM)
        raise ToolFailed(ERROR, f"{path}: {failure.reason}") from None
