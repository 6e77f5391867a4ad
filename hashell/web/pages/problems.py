"""Findings on the pages: each with its label, what is wrong, and what helps."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.outcomes import Finding
from hashell.views.findings import style_of
from hashell.web.pages.buttons import advice
from hashell.web.pages.markup import Html, tag
from hashell.web.pages.parts import state
from hashell.web.values import Viewer


def problem_list(findings: Iterable[Finding], viewer: Viewer, *, has_advice: bool = False) -> Html | None:
    """A list of findings; None if there are none. With `has_advice`, also what to do in words."""
    items = [_item(one, viewer, one.advice if has_advice else "") for one in findings]
    return tag("ul", items, class_="problems") if items else None


def _item(one: Finding, viewer: Viewer, words: str) -> Html:
    helps = [part for part in (words and f"{words} ", advice(viewer, one.command)) if part]
    return tag(
        "li",
        tag("strong", state(one.label, style_of(one))),
        tag("span", one.text, class_="text"),
        tag("span", helps, class_="help") if helps else None,
        class_=style_of(one).value,
        data_key=f"{one.label} {one.resource or one.node}",
        data_severity=one.severity,
    )
