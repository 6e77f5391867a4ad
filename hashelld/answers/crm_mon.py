"""`crm_mon`: its options, and the state of the cluster in the form that they ask for."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.options import NO_LOG, NOT_READ, Command, Known, Options, OptionsRefused
from hashelld.agents.shims.parse import RELEASE
from hashelld.answers.crm_mon_display import FENCING, SUMMARY, Display
from hashelld.answers.crm_mon_text import as_text
from hashelld.answers.crm_mon_xml import as_xml
from hashelld.answers.fence_history import FenceHistory
from hashelld.answers.results import result_of
from hashelld.answers.times import LastChange
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.wording import listed
from hashelld.policy.state.situation import Situation


_DISPLAY: Final = (
    *("include", "exclude", "node", "resource", "by-node", "inactive", "failcounts", "operations", "timing", "tickets"),
    *("fencing", "bans", "attributes", "hide-headers", "detail", "brief"),
)
_FORM: Final = ("format", "xml", "html", "output", "title", "stylesheet")
MON: Final = Known(
    flags=COMMON
    | {"once": "--one-shot -1", "xml": "--as-xml -X", "inactive": "--inactive -r", "by-node": "--group-by-node -n"}
    | {"failcounts": "--failcounts -f", "attributes": "--show-node-attributes -A", "hide-headers": "--hide-headers -D"}
    | {"daemonize": "--daemonize -d", "plain": "--disable-ncurses -N", "operations": "--operations -o"}
    | {"timing": "--timing-details -t", "tickets": "--tickets -c", "detail": "--show-detail -R", "brief": "--brief -b"}
    | {"quiet": "--quiet -Q", "simple": "--simple-status -s", "fancy": "--text-fancy"},
    valued={"format": "--output-as", "output": "--output-to", "html": "--as-html -h", "interval": "--interval -i"}
    | {"pid": "--pid-file -p", "include": "--include -I", "exclude": "--exclude -U", "node": "--node"}
    | {"resource": "--resource", "title": "--html-title", "stylesheet": "--html-stylesheet"},
    maybe={"fencing": "--fence-history -m", "bans": "--neg-locations -L"},
    commands={
        "once": Command(
            (*_FORM, *_DISPLAY), {"interval": "the state is printed once; hashell mon follows it", "pid": NOT_READ}
        ),
        "daemonize": Command((*_FORM, *_DISPLAY, "interval", "pid")),
        "simple": Command(("output",), dict.fromkeys(("once", "interval", "pid", *_DISPLAY), NOT_READ)),
    },
    usual="once",
    harmless=VERBOSE | {"quiet": NO_LOG, "plain": "there is no full screen", "fancy": "the text always has this form"},
    not_offered={
        "--external-agent -E --external-recipient -e --watch-fencing -W": "use hashell configure alert",
        "--html-cgi --web-cgi -w": "use hashell web, or serve the file of --daemonize --as-html",
    },
    forgives_agents=True,
)
_USUAL: Final = SUMMARY | {"nodes", "resources", "failures"}
_ALL: Final = _USUAL | {"options", "attributes", "operations", "failcounts", "tickets", "bans"}
_GROUPS: Final = {"summary": SUMMARY, "fencing": FENCING, "all": _ALL | FENCING}
_LEVELS: Final = {"0": frozenset[str](), "1": FENCING - {"fencing-succeeded"}, "2": FENCING, "3": FENCING}
"""The sections of `--fence-history`."""


def form_of(options: Options) -> str:
    """`text`, `xml` or `html`. Raises `OptionsRefused`."""
    named = ["text" if form == "console" else form for form in options.values("format")[-1:]]
    forms = {*named, *(form for form in ("xml", "html") if form in options)} or {"text"}
    if len(forms) > 1 or not forms <= {"text", "xml", "html"}:
        raise OptionsRefused(f"cannot print {listed(sorted(forms))}: choose text, xml or html")
    if forms != {"html"} and ("title" in options or "stylesheet" in options):
        raise OptionsRefused("a title and a style sheet need --output-as=html")
    return forms.pop()


def shows_fencing(options: Options) -> bool:
    """Is the history of fencing asked for? It is no part of a situation."""
    return not FENCING.isdisjoint(_sections(_USUAL, options))


def rendered(
    situation: Situation,
    options: Options,
    change: Callable[[], LastChange],
    updated: str = "",
    *,
    fencing: FenceHistory | None = None,
) -> str:
    """The state as XML, or else as text. `updated` is printed in place of the time of the situation.

    Raises `OptionsRefused`. To find the bans, this applies the locations to the situation.
    """
    if "simple" in options:
        return _simple(situation)
    is_xml = form_of(options) == "xml"
    sections = _sections(_ALL if is_xml else _USUAL, options)
    prefixes = [word.partition(":")[2] for word in _words(options, "include") if word.startswith("bans:")]
    display = Display(
        sections=sections,
        nodes=_named(situation, options.value("node")),
        resources=_named(situation, options.value("resource")),
        shows_stopped="inactive" in options,
        is_by_node="by-node" in options,
        is_brief="brief" in options,
        has_details="detail" in options,
        has_times="timing" in options,
        ban_prefix=options.value("bans") or "".join(prefixes[-1:]),
        change=change() if "times" in sections else LastChange(),
        fencing=_fencing(fencing or FenceHistory(), sections, is_full=options.value("fencing") == "3"),
        updated=updated,
    )
    if not is_xml:
        return as_text(situation, display)
    if "xml" in options:
        return text_of(Element("crm_mon", {"version": RELEASE}, children=as_xml(situation, display)))
    return result_of("crm_mon", as_xml(situation, display))


def _named(situation: Situation, name: str | None) -> frozenset[str] | None:
    """A node or a resource, or those of a tag; None for all."""
    return None if name is None or name == "*" else frozenset(situation.tags.get(name, (name,)))


def _fencing(history: FenceHistory, sections: frozenset[str], *, is_full: bool) -> FenceHistory:
    known = history if is_full else history.newest()
    ended = (one for one in known.ended if ("fencing-succeeded" if one.ok else "fencing-failed") in sections)
    return FenceHistory(tuple(ended), known.pending if "fencing-pending" in sections else ())


def _words(options: Options, name: str) -> list[str]:
    return [word for value in options.values(name) for word in value.split(",") if word]


def _sections(usual: frozenset[str], options: Options) -> frozenset[str]:
    """The usual sections, changed by each option in turn."""
    found = usual
    for name, value in options.given:
        if name in ("include", "exclude"):
            for word in filter(None, (value or "").split(",")):
                found = _changed(found, usual, word, is_added=name == "include")
        elif name in ("attributes", "failcounts", "operations", "tickets", "bans", "timing"):
            found |= {"operations" if name == "timing" else name}
        elif name == "hide-headers":
            found -= SUMMARY
        elif name == "fencing":
            if (value or "2") not in _LEVELS:
                raise OptionsRefused("Fence history must be 0-3")
            found = (found - FENCING) | _LEVELS[value or "2"]
    return found


def _changed(found: frozenset[str], usual: frozenset[str], word: str, *, is_added: bool) -> frozenset[str]:
    if word == "none":
        return frozenset() if is_added else _GROUPS["all"]
    if word == "default" and is_added:
        return found | usual
    name = "bans" if word.startswith("bans:") else word
    if name not in _GROUPS and name not in _GROUPS["all"]:
        raise OptionsRefused(f"unknown section '{word}': use {', '.join(sorted({*_GROUPS, *_GROUPS['all']}))}")
    meant = _GROUPS.get(name, {name})
    return found | meant if is_added else found - meant


def _simple(situation: Situation) -> str:
    """One line, as monitoring systems want it."""
    lost = [node.id for node in situation.nodes if not node.is_online]
    if lost:
        return f"CLUSTER WARN: offline node: {', '.join(lost)}\n"
    count = sum(1 for _ in situation.primitives())
    return f"CLUSTER OK: {len(situation.nodes)} nodes online, {count} resource instances configured\n"
