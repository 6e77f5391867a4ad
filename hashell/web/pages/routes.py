"""Which page an address shows."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final
from urllib.parse import unquote

from hashell.errors import NoSuch
from hashell.session.session import Session
from hashell.web.pages.add import add_page, agents_page
from hashell.web.pages.change import change_page
from hashell.web.pages.configuration import configuration_page
from hashell.web.pages.dependencies import dependencies_page
from hashell.web.pages.document import error_page
from hashell.web.pages.form import ONLY_READING, form_page
from hashell.web.pages.health import health_page
from hashell.web.pages.history import history_page
from hashell.web.pages.node import node_page
from hashell.web.pages.overview import overview
from hashell.web.pages.parts import Query
from hashell.web.pages.resource import resource_page
from hashell.web.pages.why import why_page
from hashell.web.values import Page, Viewer


_ROUTES: Final[tuple[tuple[str, Callable[..., Page]], ...]] = (
    ("", overview),
    ("resource/*", resource_page),
    ("resource/*/why", why_page),
    ("node/*", node_page),
    ("history", history_page),
    ("history/*", change_page),
    ("dependencies", dependencies_page),
    ("health", health_page),
    ("configuration", configuration_page),
    ("add", add_page),
    ("add/resource", partial(agents_page, "resource")),
    ("add/device", partial(agents_page, "device")),
    ("add/*", partial(form_page, "add")),
    ("add/*/*", partial(form_page, "add")),
    ("edit/*", partial(form_page, "edit")),
    ("settings/*", partial(form_page, "settings")),
)
"""A star is a name; the function gets it after the session, the viewer and the query."""
_FOR_CHANGES: Final = frozenset({"add", "edit", "settings"})
"""A user who may only read gets no page whose address begins with one of these."""


def page(session: Session, path: str, query: Query, viewer: Viewer) -> Page:
    """The page of an address, as the cluster is now. What is not there is a page with status 404."""
    session.forget()
    words = [unquote(word) for word in path.strip("/").split("/")]
    for pattern, make in _ROUTES:
        names = _names(pattern.split("/"), words)
        if names is not None:
            if words[0] in _FOR_CHANGES and not viewer.may_act:
                return error_page("Not permitted", ONLY_READING, viewer, status=403)
            try:
                return make(session, viewer, query, *names)
            except NoSuch as error:
                return error_page("Not found", str(error), viewer, status=404)
    return error_page("Not found", f"There is no page {path}.", viewer, status=404)


def _names(pattern: list[str], words: list[str]) -> list[str] | None:
    """What stands in the place of the stars; None if the address is another one."""
    if len(pattern) != len(words) or any(one not in ("*", word) for one, word in zip(pattern, words, strict=True)):
        return None
    return [word for one, word in zip(pattern, words, strict=True) if one == "*"]
