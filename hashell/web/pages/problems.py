"""Findings on the pages: each with its label, what is wrong, and what helps."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.outcomes import Finding, Summary
from hashell.views.faults import Fault, faults_in
from hashell.views.findings import style_of
from hashell.web.pages.buttons import advice
from hashell.web.pages.markup import Html, tag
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


def _item(one: Finding, summary: Summary, effects: str, viewer: Viewer) -> Html:
    words = [tag("samp", line) for line in summary.words]
    more = f"{summary.outlook} {effects}".strip()
    helps = [part for part in (summary.advice and f"{summary.advice} ", advice(viewer, summary.command)) if part]
    return tag(
        "li",
        tag("strong", state(one.label, style_of(one))),
        tag("div", tag("span", summary.headline, class_="text"), words, tag("small", more) if more else None),
        tag("span", helps, class_="help") if helps else None,
        class_=style_of(one).value,
        data_key=f"{one.label} {one.resource or one.node}",
        data_severity=one.severity,
    )
