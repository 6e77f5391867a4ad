"""The page that asks who is there: name and password, or how to get a link."""

from __future__ import annotations

from hashell.web.pages.markup import joined, path, tag
from hashell.web.values import Page


def sign_in_page(refusal: str = "") -> Page:
    """The form. `refusal` says why the last try failed."""
    name = tag("input", id="user", name="user", required=True, autocomplete="username", spellcheck="false")
    password = tag(
        "input", id="password", name="password", type="password", required=True, autocomplete="current-password"
    )
    form = tag(
        "form",
        tag("p", tag("label", "Name", for_="user"), name),
        tag("p", tag("label", "Password", for_="password"), password),
        tag("p", tag("button", "Sign in", class_="main"), class_="buttons"),
        method="post",
        action=path("sign-in"),
        class_="sign-in",
    )
    link = tag("p", "Without a password: run ", tag("code", "hashell web link"), " on this node, and open the link.")
    error = tag("p", refusal, class_="error", role="alert") if refusal else None
    return Page(title="Sign in", pieces={"sign-in": str(joined(error, form, link))}, status=401)
