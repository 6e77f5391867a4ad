"""The XML around the answers of Pacemaker's programs with `--output-as=xml`."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from hashelld.agents.shims.options import Options, OptionsRefused
from hashelld.cib.xml.tree import Element, text_of, writable
from hashelld.model.score import INFINITY


class Reply(msgspec.Struct, frozen=True):
    """An answer in both forms, with its errors and its exit code."""

    text: str = ""
    elements: tuple[Element, ...] = ()
    err: str = ""
    code: int = 0


def item_list(name: str, items: list[tuple[str, str]]) -> Element:
    """A `<list>` of items, each with its name, which may be empty, and its text."""
    children = [Element("item", {"name": key} if key else {}, text=writable(text)) for key, text in items]
    return Element("list", {"name": name, "count": str(len(children))}, children=children)


def score_text(score: int) -> str:
    """A score as Pacemaker's programs print it."""
    return "INFINITY" if score >= INFINITY else "-INFINITY" if score <= -INFINITY else str(score)


def is_xml(options: Options) -> bool:
    """Is XML asked for, and not text? Raises `OptionsRefused` for other formats."""
    form = options.value("format") or "text"
    if form not in ("text", "xml"):
        raise OptionsRefused(f"cannot print {form}: choose text or xml")
    return form == "xml"


def result_of(program: str, content: Iterable[Element] = (), code: int = 0, errors: str = "") -> str:
    """A `<pacemaker-result>`: the content, the exit code and the lines of the errors."""
    lines = [Element("error", {}, text=writable(line)) for line in errors.splitlines() if code]
    status = Element("status", {"code": str(code), "message": "Error occurred" if code else "OK"})
    status.children = [Element("errors", {}, children=lines)] if lines else []
    return text_of(
        Element("pacemaker-result", {"api-version": "2.25", "request": program}, children=[*content, status])
    )
