"""The whole HTML document around the pieces of a page, and the page of an error."""

from __future__ import annotations

from typing import Final

from hashell.web.pages.buttons import FORM
from hashell.web.pages.markup import Html, joined, path, ready, tag
from hashell.web.values import Page, Viewer


PAGES: Final = {
    "Overview": path(),
    "History": path("history"),
    "Dependencies": path("dependencies"),
    "Health": path("health"),
    "Configuration": path("configuration"),
}
"""The pages that the head of every page leads to."""
_WITH_PROBLEMS: Final = ("problems", "findings", "state")
"""The pieces that say what is wrong. The result of an action stands below them."""


def document(page: Page, viewer: Viewer) -> str:
    """The document. Pieces are replaced by their ids while the page is open."""
    pieces = [tag("div", ready(text), id=f"piece-{name}", class_="piece") for name, text in page.pieces.items()]
    below = max((at for at, name in enumerate(page.pieces, 1) if name in _WITH_PROBLEMS), default=0)
    pieces.insert(below, tag("section", id="results", aria_label="Results"))
    main = tag("main", tag("h1", page.title), pieces, id="main", tabindex=-1, data_follows=page.follows or None)
    told = tag("p", id="told", class_="unseen", role="status")
    skip = tag("a", "Skip to the content", class_="skip", href="#main")
    body = tag("body", skip, _head(page, viewer), main, told, _acting(viewer))
    return f"<!DOCTYPE html>\n{tag('html', _about(page, viewer), body, lang='en')}\n"


def error_page(title: str, text: str, viewer: Viewer, status: int = 500) -> Page:
    """What is wrong, and what to do, in place of a page."""
    return Page(title=title, pieces={"error": str(tag("p", text, class_="error"))}, status=status)


def _about(page: Page, viewer: Viewer) -> Html:
    return tag(
        "head",
        tag("meta", charset="utf-8"),
        tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
        tag("title", f"{page.title} · {viewer.cluster or 'hashell'}"),
        tag("link", rel="icon", href="/static/icon.svg", type="image/svg+xml"),
        tag("link", rel="stylesheet", href="/static/style.css"),
        tag("link", rel="stylesheet", href="/static/form.css"),
        tag("script", src="/static/page.js", defer=True),
        tag("script", src="/static/form.js", defer=True) if viewer.may_act else None,
    )


def _head(page: Page, viewer: Viewer) -> Html:
    if not viewer.user:
        return tag("header", tag("span", _icon(), "hashell", class_="name"))
    links = [
        tag("li", tag("a", title, href=address, aria_current="page" if title == page.title else None))
        for title, address in (PAGES | ({"Add": path("add")} if viewer.may_act else {})).items()
    ]
    rights = "" if viewer.may_act else ", may only read"
    return tag(
        "header",
        tag("a", _icon(), viewer.cluster, href="/", class_="name"),
        tag("nav", tag("ul", links), aria_label="Pages"),
        tag("p", tag("span", id="live"), tag("span", viewer.user, rights, class_="who"), class_="side"),
        _leaving(viewer),
    )


def _icon() -> Html:
    return tag("img", src="/static/icon.svg", alt="", width=24, height=24)


def _leaving(viewer: Viewer) -> Html | None:
    if not viewer.token:
        return None
    token = tag("input", type="hidden", name="_xsrf", value=viewer.token)
    return tag("form", token, tag("button", "Sign out"), method="post", action=path("sign-out"), class_="leave")


def _acting(viewer: Viewer) -> Html | None:
    """The form of all buttons, and the dialog that asks before anything is done."""
    if not viewer.may_act:
        return None
    token = tag("input", type="hidden", name="_xsrf", value=viewer.token)
    form = tag("form", token, id=FORM, method="post", action=path("question"))
    return joined(form, tag("dialog", id="question", aria_labelledby="question-title"))
