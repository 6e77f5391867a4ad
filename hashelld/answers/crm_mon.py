"""`crm_mon`: its options, and the state of the cluster in the form that they ask for."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.options import (
    NO_LOG,
    NOT_READ,
    Command,
    Known,
    Options,
    OptionsRefused,
)
from hashelld.agents.shims.parse import RELEASE
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.answers.crm_mon_xml import as_xml
from hashelld.answers.times import LastChange
from hashelld.cib.xml.tree import Element, text_of
from hashelld.policy.state.situation import Situation


_DISPLAY: Final = (
    *("format", "xml", "html", "output", "include", "exclude", "node", "resource", "by-node", "inactive", "failcounts"),
    *("operations", "timing", "tickets", "fencing", "bans", "attributes", "hide-headers", "detail", "brief"),
)
MON: Final = Known(
    flags=COMMON
    | {"once": "--one-shot -1", "xml": "--as-xml -X", "inactive": "--inactive -r", "by-node": "--group-by-node -n"}
    | {"failcounts": "--failcounts -f", "attributes": "--show-node-attributes -A", "hide-headers": "--hide-headers -D"}
    | {"daemonize": "--daemonize -d", "plain": "--disable-ncurses -N", "operations": "--operations -o"}
    | {"timing": "--timing-details -t", "tickets": "--tickets -c", "detail": "--show-detail -R", "brief": "--brief -b"}
    | {"quiet": "--quiet -Q", "simple": "--simple-status -s"},
    valued={"format": "--output-as", "output": "--output-to", "html": "--as-html -h", "interval": "--interval -i"}
    | {"pid": "--pid-file -p", "include": "--include -I", "exclude": "--exclude -U", "node": "--node"}
    | {"resource": "--resource"},
    maybe={"fencing": "--fence-history -m", "bans": "--neg-locations -L"},
    commands={
        "once": Command(_DISPLAY, {"interval": "the state is printed once"}),
        "daemonize": Command((*_DISPLAY, "interval", "pid")),
        "simple": Command(("output",), dict.fromkeys(("once", *_DISPLAY), NOT_READ)),
    },
    usual="once",
    harmless=VERBOSE | {"quiet": NO_LOG, "plain": "there is no full screen"},
    forgives_agents=True,
)
_ALL: Final = frozenset({"summary", "nodes", "resources", "attributes", "operations", "failcounts", "failures", "bans"})
_USUAL: Final = frozenset({"summary", "nodes", "resources", "failures"})
_ALSO_KNOWN: Final = frozenset({"dc", "stack", "times", "counts", "options", "tickets", "fencing",
                                "fencing-failed", "fencing-pending", "fencing-succeeded", "maint-mode"})  # fmt: skip
"""Sections that Pacemaker has, and for which nothing is printed."""


def form_of(options: Options) -> str:
    """`text`, `xml` or `html`."""
    return "xml" if "xml" in options else "html" if "html" in options else options.value("format") or "text"


def rendered(situation: Situation, options: Options, change: Callable[[], LastChange], updated: str = "") -> str:
    """The state as XML, or else as text. `updated` is printed in place of the time of the situation.

    Raises `OptionsRefused`. The XML applies the locations to the situation, to find the bans.
    """
    if "simple" in options:
        return _simple(situation)
    is_xml = form_of(options) == "xml"
    sections = _sections(_ALL if is_xml else _USUAL, options)
    last = change() if "summary" in sections else LastChange()
    node = options.value("node")
    nodes = None if node is None else frozenset(situation.tags.get(node, (node,)))
    if is_xml:
        return _document(as_xml(situation, sections, nodes, last, updated), is_legacy="xml" in options)
    display = Display(
        sections=sections,
        nodes=nodes,
        shows_stopped="inactive" in options,
        is_by_node="by-node" in options,
        has_times="timing" in options,
        change=last,
        updated=updated,
    )
    return as_text(situation, display)


def _document(sections: list[Element], *, is_legacy: bool) -> str:
    if is_legacy:
        return text_of(Element("crm_mon", {"version": RELEASE}, children=sections))
    status = Element("status", {"code": "0", "message": "OK"})
    attributes = {"api-version": "2.25", "request": "crm_mon"}
    return text_of(Element("pacemaker-result", attributes, children=[*sections, status]))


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
        raise OptionsRefused(f"unknown section '{section}': use {', '.join(sorted(_ALL))}")
    return section


def _simple(situation: Situation) -> str:
    """One line, as monitoring systems want it."""
    lost = [node.id for node in situation.nodes if not node.is_online]
    if lost:
        return f"CLUSTER WARN: offline node: {', '.join(lost)}\n"
    count = sum(1 for _ in situation.primitives())
    return f"CLUSTER OK: {len(situation.nodes)} nodes online, {count} resource instances configured\n"
