"""Where pages and the API's answers leave: each passes the shell's gate once, whichever handler sends it.

`shown` masks the values that a user's client returns. `on_the_wire` takes control characters out of the finished text.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from html import escape, unescape
from typing import Final, TypeVar, cast

from msgspec.structs import replace

from hashell.errors import HashellError
from hashell.session.session import Session
from hashell.views.redaction.typed import without_secrets
from hashell.web.actions import Ran
from hashell.web.values import Page
from hashelld.model.controls import clean, clean_json
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.secrecy.values import rewritten


T = TypeVar("T")
_TEXTS: Final = re.compile(r'(?<=>)[^<]+|(?<==")[^"]+')
"""The texts of elements and the values of attributes, in the HTML that `tag` writes."""


def known_to(session: Session) -> Known:
    """The secrets that the user of a session may read, whether the answer was made of them or not."""
    with suppress(HashellError):
        session.applied()
        session.status()
    return session.known_secrets()


def shown(value: T, known: Known, lines: Sequence[str] = ()) -> T:
    """A page, an outcome, events or an error without secrets. It may quote the `lines` that the user has sent."""
    typed = {line.strip(): masked for line in lines if (masked := masked_command(line.strip())) != line.strip()}

    def unquoted(_name: str, text: str) -> str:
        for line, masked in typed.items():
            text = text.replace(line, masked)
        return text

    if isinstance(value, HashellError):
        value.args = (known.masked(unquoted("", str(value))),)
        return value
    if isinstance(value, Page):
        pieces = {name: _in_html(html, known) for name, html in value.pieces.items()}
        return cast("T", replace(value, title=known.masked(value.title), pieces=pieces))
    if isinstance(value, Ran):
        shown(value.error, known, lines)
    return without_secrets(rewritten(value, unquoted) if typed else value, known)


def _in_html(html: str, known: Known) -> str:
    def masked(found: re.Match[str]) -> str:
        plain = unescape(found[0])
        hidden = known.masked(plain)
        return found[0] if hidden == plain else escape(hidden)

    whole = unescape(html)
    return html if known.masked(whole) == whole else _TEXTS.sub(masked, html)


def on_the_wire(body: str, content_type: str) -> str:
    """The body of an answer without control characters. JSON, also that of events, has a way to write them."""
    return clean_json(body) if "json" in content_type or "event-stream" in content_type else clean(body)
