"""The XML around the answers of Pacemaker's programs with `--output-as=xml`."""

from __future__ import annotations

from collections.abc import Iterable

from hashelld.agents.shims.options import Options, OptionsRefused
from hashelld.cib.xml.tree import Element, text_of, writable


def is_xml(options: Options) -> bool:
    """Is XML asked for, and not text? Raises `OptionsRefused` for other formats."""
    form = options.value("format") or "text"
    if form not in ("text", "xml"):
        raise OptionsRefused(f"cannot print {form}: choose text or xml")
    return form == "xml"


def result_of(program: str, content: Iterable[Element] = (), code: int = 0, errors: str = "") -> str:
    """A `<pacemaker-result>`: the content, the exit code and the lines of the errors."""
    lines = [Element("error", {}, text=writable(line)) for line in errors.splitlines()]
    status = Element("status", {"code": str(code), "message": "Error occurred" if code else "OK"})
    status.children = [Element("errors", {}, children=lines)] if lines else []
    return text_of(
        Element("pacemaker-result", {"api-version": "2.25", "request": program}, children=[*content, status])
    )
