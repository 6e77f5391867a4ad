"""Findings on the pages: each with its label, what is wrong, and what helps."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.outcomes import Finding, Summary
from hashell.views.faults import faults_in
from hashell.views.findings import style_of
from hashell.web.pages.buttons import advice
from hashell.web.pages.markup import Html, tag
from hashell.web.pages.parts import state
from hashell.web.values import Viewer


def problem_list(findings: Iterable[Finding], viewer: Viewer, *, has_advice: bool = False) -> Html | None:
    """A list of the faults; None if there are none. With `has_advice`, every finding, with what to do in words."""
    if has_advice:
        items = [_item(one, Summary(one.text, (), one.advice, one.command), "", viewer) for one in findings]
    else:
        items = [_item(one.finding, one.summary, one.effects, viewer) for one in faults_in(findings)]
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
