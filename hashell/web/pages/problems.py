"""Findings on the pages: each with its label, what is wrong, and what helps."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.outcomes import Finding, Summary
from hashell.views.faults import Fault, faults_in
from hashell.views.findings import style_of
from hashell.web.pages.buttons import advice
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.pages.parts import state
from hashell.web.values import Viewer


def problem_list(findings: Iterable[Finding], viewer: Viewer, *, has_advice: bool = False) -> Html | None:
    """A list of the faults; None if there are none. With `has_advice`, every finding, with what to do in words."""
    if not has_advice:
        return fault_list(faults_in(findings), viewer)
    return _list([_item(one, Summary(one.text, (), one.advice, one.command), "", viewer) for one in findings])


def fault_list(faults: Iterable[Fault], viewer: Viewer) -> Html | None:
    """The same for findings that are folded already."""
    return _list([_item(one.finding, one.summary, one.effects, viewer) for one in faults])


def _list(items: list[Html]) -> Html | None:
    return tag("ul", items, class_="problems") if items else None


def _linked(text: str, viewer: Viewer) -> Html:
    """A text in which a command of the shell leads to the page that does its job."""
    pages = {"history events": path("history", since="24h")}
    if viewer.may_act:
        pages["help fencing"] = path("add", "device")
    for command, address in pages.items():
        before, found, after = text.partition(command)
        if found:
            return joined(before, tag("a", command, href=address), after)
    return joined(text)


def _item(one: Finding, summary: Summary, effects: str, viewer: Viewer) -> Html:
    words = [tag("samp", line) for line in summary.words]
    more = f"{summary.outlook} {effects}".strip()
    helps = [
        part
        for part in (summary.advice and _linked(f"{summary.advice} ", viewer), advice(viewer, summary.command))
        if part
    ]
    return tag(
        "li",
        tag("strong", state(one.label, style_of(one))),
        tag(
            "div",
            tag("span", _linked(summary.headline, viewer), class_="text"),
            words,
            tag("small", more) if more else None,
        ),
        tag("span", helps, class_="help") if helps else None,
        class_=style_of(one).value,
        data_key=f"{one.label} {one.resource or one.node}",
        data_severity=one.severity,
    )
