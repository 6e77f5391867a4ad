"""HTML that is built from elements, so that escaping cannot be forgotten: only `tag` makes HTML, and it escapes texts.

Nothing inline can run: `tag` refuses scripts with a text, styles, handlers, and links that leave this server.
"""

from __future__ import annotations

from collections.abc import Iterable
from html import escape
from typing import Final
from urllib.parse import quote, urlencode

from hashelld.model.controls import clean


_VOID: Final = frozenset({"br", "hr", "img", "input", "link", "meta"})
_ADDRESSES: Final = frozenset({"href", "src", "action", "formaction"})


class Html:
    """Finished HTML. Texts become HTML by `tag` alone."""

    __slots__ = ("_text",)

    def __init__(self, text: str = "") -> None:
        assert not text, "make HTML with tag()"
        self._text = ""

    def __str__(self) -> str:
        return self._text


Inside = Html | str | int | None | Iterable["Inside"]
"""What can be inside an element. Texts are escaped; None is nothing."""


def tag(name: str, /, *inside: Inside, **attributes: str | int | bool | None) -> Html:
    """An element. `class_="x"` becomes class="x", and `aria_label` aria-label.

    An attribute that is True has no value; one that is False or None is left out.
    """
    assert name != "style", "styles are in style.css"
    assert name != "script" or not inside, "scripts are in page.js"
    written = "".join(
        _attribute(_spelled(key), value)
        for key, value in attributes.items()
        if value is not None and value is not False
    )
    if name in _VOID:
        assert not inside, f"{name} contains nothing"
        return _finished(f"<{name}{written}>")
    return _finished(f"<{name}{written}>{_all(inside)}</{name}>")


def joined(*inside: Inside) -> Html:
    """Elements and texts in a row, without an element around them."""
    return _finished(_all(inside))


def ready(piece: str) -> Html:
    """A piece of a page, which was made by `tag` and travelled as text since then."""
    return _finished(piece)


def path(*parts: str, **query: str) -> str:
    """The address of a page of this server."""
    address = "/" + "/".join(quote(part, safe="") for part in parts)
    return f"{address}?{urlencode(query)}" if query else address


def _finished(text: str) -> Html:
    made = Html()
    made._text = text  # noqa: SLF001 - this is the only place that fills it
    return made


def _all(inside: Iterable[Inside]) -> str:
    return "".join(map(_one, inside))


def _one(inside: Inside) -> str:
    match inside:
        case None:
            return ""
        case Html():
            return str(inside)
        case str():
            return escape(clean(inside), quote=False)
        case int():
            return str(inside)
        case _:
            return _all(inside)


def _spelled(key: str) -> str:
    return key.rstrip("_").replace("_", "-")


def _attribute(name: str, value: str | int) -> str:
    assert name != "style", "styles are in style.css"
    assert not name.startswith("on"), "handlers are in page.js"
    if value is True:
        return f" {name}"
    text = clean(str(value))
    is_ours = text.startswith(("/", "#", "?")) and not text.startswith(("//", "/\\"))
    assert name not in _ADDRESSES or is_ours, f"{text} leads elsewhere"
    return f' {name}="{escape(text)}"'
