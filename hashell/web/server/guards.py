"""What every request has to pass: the name of the server, who sends it, and from which site."""

from __future__ import annotations

import os
from typing import Any, Final
from urllib.parse import urlsplit

from tornado.web import HTTPError, RequestHandler

from hashell.client.demo_folder import MARK
from hashell.errors import HashellError, SignedOut, TimedOut, Unreachable, Usage
from hashell.web.pages.document import document, error_page
from hashell.web.pages.sign_in import sign_in_page
from hashell.web.redaction import on_the_wire
from hashell.web.server.context import ServerContext
from hashell.web.server.sessions import SignedIn
from hashell.web.values import Page, Viewer


HEADERS: Final = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
    "Referrer-Policy": "same-origin",  # With no-referrer, browsers do not tell the origin of our own forms either.
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Cache-Control": "no-store",
    "Server": "hashell",
}
SAFE: Final = ("GET", "HEAD")
_NEW_LINK: Final = (
    "For a new one, type web at the demo's prompt." if MARK in os.environ else "Its terminal shows a new one."
)
SIGNED_OUT: Final = f"You are not signed in. Each link of hashell web works once. {_NEW_LINK}"
USED: Final = "This link was used already, or is older than ten minutes. hashell web link makes a new one."
GONE: Final = f"This link was used already, or hashell web was started again. {_NEW_LINK}"


class Guarded(RequestHandler):
    """The base of all handlers."""

    context: ServerContext
    signed_in: SignedIn | None = None
    is_static = False
    is_gone = False
    """Has the browser closed the connection?"""

    def initialize(self, context: ServerContext) -> None:
        """Tornado calls this with what the route names."""
        self.context = context

    def set_default_headers(self) -> None:
        """Every answer has these headers, errors too."""
        for name, value in HEADERS.items():
            self.set_header(name, value)

    async def prepare(self) -> None:
        """Refuse what does not come from a page of this server."""
        host = (self.request.headers.get("Host") or "").lower()
        name = host.rpartition(":")[0] if host.rpartition(":")[2].isdigit() else host
        address = self.context.server_address
        if not address.is_named(name):
            advice = "; the administrator adds a name with --server-name" if address.is_service else ""
            raise HTTPError(421, reason=f"Unknown server name{advice}")
        self.signed_in = self.context.find(self.get_cookie(self.context.server_address.cookie) or "")
        if self.request.method not in SAFE:
            self.check_origin(host)

    def check_origin(self, host: str) -> None:
        """Browsers name the site that sends a form. It has to be this one."""
        origin = urlsplit(self.request.headers.get("Origin") or "")
        scheme = "https" if self.context.server_address.is_tls else "http"
        if (origin.scheme, origin.netloc.lower()) != (scheme, host):
            raise HTTPError(403, reason="The request comes from another site")

    def session_here(self) -> SignedIn:
        """The session of this browser; an error with status 401 if there is none."""
        if self.signed_in is None:
            raise HTTPError(401, reason="Not signed in")
        return self.signed_in

    @property
    def is_signed_out(self) -> bool:
        """Has the session ended with which this request began?"""
        cookie = self.get_cookie(self.context.server_address.cookie) or ""
        return self.signed_in is not None and self.context.find(cookie) is None

    def fields(self) -> dict[str, str]:
        """The fields of a form. Tornado's own reader would change a password with blanks or control characters."""
        return {name: self.decode_argument(values[-1]) for name, values in self.request.body_arguments.items()}

    def check_form(self) -> SignedIn:
        """The session, if the form was made for it."""
        session = self.session_here()
        if not session.is_own(self.get_body_argument("_xsrf", "")):
            raise HTTPError(403, reason="The form is out of date: load the page again")
        return session

    def keep_cookie(self, cookie: str) -> None:
        """Give the browser the id of its session."""
        is_tls = self.context.server_address.is_tls
        self.set_cookie(self.context.server_address.cookie, cookie, httponly=True, samesite="Lax", secure=is_tls)

    def write(self, chunk: str | bytes | dict[str, Any]) -> None:
        """Every body comes through here. Only the static files are sent as they are."""
        assert not isinstance(chunk, dict), "encode JSON with msgspec"
        if not self.is_static:
            text = chunk if isinstance(chunk, str) else chunk.decode()
            chunk = on_the_wire(text, self._headers.get("Content-Type", ""))
        super().write(chunk)

    def on_connection_close(self) -> None:
        """Tornado calls this when the browser has gone."""
        self.is_gone = True
        super().on_connection_close()

    def drop(self) -> None:
        """Close the connection at once, whatever was not read yet."""
        if not self.is_gone:
            self.detach().close()

    def answer(self, title: str, html: str, viewer: Viewer) -> None:
        """Send a part of a page to its script, or a whole page to a browser without scripts."""
        if self.request.headers.get("Sec-Fetch-Mode") == "navigate":
            self.show(Page(title=title, pieces={"answer": html}), viewer)
        else:
            self.set_header("Content-Type", "text/html; charset=utf-8")
            self.finish(html)

    def show(self, page: Page, viewer: Viewer) -> None:
        """Send a whole page."""
        self.set_status(page.status)
        self.set_header("Content-Type", "text/html; charset=utf-8")
        self.finish(document(page, viewer))

    def write_error(self, status_code: int, **kwargs: Any) -> None:  # noqa: ANN401 - as in the base
        """An error as a page. It contains nothing of what was sent, and no traceback."""
        if status_code == 401 and self.context.sign_in_method.takes_passwords:
            self.show(sign_in_page(), Viewer(user="", cluster=""))
            return
        reason = "An internal error; see the log of hashell web." if status_code == 500 else f"{self._reason}."
        text = SIGNED_OUT if status_code == 401 else reason
        user = "" if self.signed_in is None else self.signed_in.person.user
        viewer = Viewer(user=user, cluster="")
        self.show(error_page("Not possible", text, viewer, status_code), viewer)


def status_of(error: HashellError, code: str = "") -> int:
    """The status of HTTP for an error of the shell; `code` is what the daemon refused with."""
    if isinstance(error, SignedOut):
        return 401
    if code == "permission":
        return 403
    if isinstance(error, Unreachable) or code in ("no-quorum", "no-dc", "busy"):
        return 503
    if isinstance(error, TimedOut):
        return 504
    return 400 if isinstance(error, Usage) or error.exit_code == Usage.exit_code else 409
