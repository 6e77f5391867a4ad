"""What browsers ask for: pages, their changes, questions and actions, signing in and out."""

from __future__ import annotations

import asyncio
from importlib.resources import files
from typing import Final

from msgspec.structs import replace
from tornado.iostream import StreamClosedError
from tornado.web import HTTPError, StaticFileHandler

from hashell.errors import HashellError, SignedOut
from hashell.web.actions import lines_in
from hashell.web.pages.dialogs import question, result
from hashell.web.pages.document import error_page
from hashell.web.pages.form import ONLY_READING
from hashell.web.pages.sign_in import sign_in_page
from hashell.web.server.context import ServerContext
from hashell.web.server.event_queue import EventQueue
from hashell.web.server.guards import GONE, USED, Guarded, status_of
from hashell.web.values import Page, Question, Result, Viewer
from hashelld.model.secrecy.texts import masked_command


COMMAND_LENGTH_MAX: Final = 10_000
AGAIN_S: Final = "2"
"""After this time, a browser loads a page again for which the cluster did not answer."""


class Pages(Guarded):
    """Whole pages."""

    async def get(self) -> None:
        """The page of an address."""
        session = self.session_here()
        user_client = self.context.user_client(session.person)
        query = {name: self.get_query_argument(name) for name in self.request.query_arguments}

        def look() -> tuple[Page, Viewer]:
            return user_client.page(self.request.path, query), user_client.viewer(session.token)

        try:
            page, viewer = await self.context.hub.wait_for(look)
        except SignedOut:
            self.context.sessions.close(self.get_cookie(self.context.server_address.cookie) or "")
            raise HTTPError(401, reason="The access token has ended") from None
        except HashellError as error:
            viewer = Viewer(user=session.person.user, cluster="", token=session.token)
            page = error_page("No answer", str(error), viewer, status_of(error))
            self.set_header("Refresh", AGAIN_S)  # The page of an error has no pieces that could be renewed.
        self.show(page, viewer)


class Live(Guarded):
    """The changes of an open page, as server-sent events."""

    async def get(self) -> None:
        """Send pieces until the browser leaves, stops reading, or the cluster does not answer."""
        user_client = self.context.user_client(self.session_here().person)
        hub = self.context.hub
        if not hub.is_there or not self.context.has_room_for_stream(user_client.person):
            raise HTTPError(503, reason="The cluster does not answer" if not hub.is_there else "Too many open pages")
        try:
            queue = await hub.join(user_client, self.get_query_argument("page", "/"))
        except HashellError as error:
            raise HTTPError(status_of(error), reason="The cluster does not answer") from error
        try:
            self.set_header("Content-Type", "text/event-stream")
            await deliver(self, queue)
        finally:
            hub.leave(user_client, queue)


async def deliver(handler: Guarded, queue: EventQueue) -> None:
    """Write what is in a queue until it is closed, or its reader signs out. Who does not read is dropped."""
    limits = handler.context.limits
    try:
        while not (queue.is_closed or handler.is_gone or handler.is_signed_out):
            handler.write(queue.take())
            async with asyncio.timeout(limits.slow_s):
                await handler.flush()
            await queue.wait(limits.beat_s)
    except (StreamClosedError, TimeoutError):
        handler.drop()


class Ask(Guarded):
    """What a command would do."""

    async def post(self) -> None:
        """The dialog that asks."""
        session = self.check_form()
        user_client = self.context.user_client(session.person)
        command = command_in(self)
        try:
            asked = await self.context.act(session.person, lambda: user_client.foretell(command.split("\n")))
            if taken := self.get_body_arguments("taken"):  # After the preview: its version covers later changes.
                await self.context.hub.wait_for(lambda: user_client.check_texts(taken))
            asked = replace(asked, command=command, verb=self.get_body_argument("verb", ""))
            viewer = await self.context.hub.wait_for(lambda: user_client.viewer(session.token))
        except SignedOut:
            raise HTTPError(401, reason="The access token has ended") from None
        except HashellError as error:
            viewer = Viewer(user=session.person.user, cluster="", may_act=True, token=session.token)
            asked = Question(command=command, refusal=str(error))
        if not viewer.may_act:
            asked = Question(command=command, refusal=ONLY_READING)
        self.answer(masked_command(asked.command), question(asked, viewer), viewer)


class Run(Guarded):
    """Runs a command that the user agreed to."""

    async def post(self) -> None:
        """What became of it, or a new question."""
        session = self.check_form()
        user_client = self.context.user_client(session.person)
        command = command_in(self)
        seen, confirmed = self.get_body_argument("version", ""), self.get_body_argument("confirm", "")
        viewer = Viewer(user=session.person.user, cluster="", may_act=True, token=session.token)
        lines, answers = command.split("\n"), self.fields()
        try:
            if again := await self.context.act(session.person, lambda: user_client.ask_again(lines, answers)):
                self.answer(masked_command(command), question(replace(again, command=command), viewer), viewer)
                return
            ran = await self.context.act(session.person, lambda: user_client.run(lines, seen=seen, confirmed=confirmed))
            if isinstance(ran.error, SignedOut):
                raise ran.error
            done = replace(ran.result, command=command)
        except SignedOut:
            raise HTTPError(401, reason="The access token has ended") from None
        except HashellError as error:
            done = Result(command=command, is_done=False, text=str(error))
        self.answer(masked_command(command), result(done, viewer), viewer)


def command_in(handler: Guarded) -> str:
    """The commands of a form, one a line."""
    command = "\n".join(lines_in(handler.get_body_argument("command", "")))
    if not 0 < len(command) <= COMMAND_LENGTH_MAX:
        raise HTTPError(400, reason=f"The form has no command, or more than {COMMAND_LENGTH_MAX} characters")
    return command


class Enter(Guarded):
    """Signs in with the key of a link, or with name and password."""

    async def post(self) -> None:
        """Check a name and a password."""
        user, password = self.get_body_argument("user", ""), self.get_body_argument("password", "", strip=False)
        try:
            cookie = await self.context.sign_in_with(user, password, self.request.remote_ip or "")
        except HashellError as error:
            self.show(sign_in_page(str(error)), Viewer(user="", cluster=""))
            return
        await self._begin(cookie)

    async def get(self) -> None:
        """Set the cookie, and go on to the overview, so that the key does not stay in the address."""
        key = self.get_query_argument("key", "")
        try:
            cookie = await self.context.sign_in(key, self.request.remote_ip or "") if key else ""
        except HashellError as error:
            raise HTTPError(503, reason="The cluster cannot check the link; try again") from error
        if cookie:
            await self._begin(cookie)
        elif self.signed_in is not None:
            self.redirect("/", status=303)  # The link was opened again.
        elif self.context.sign_in_method.takes_passwords:
            self.show(sign_in_page(USED if key else ""), Viewer(user="", cluster=""))
        else:
            viewer = Viewer(user="", cluster="")
            self.show(error_page("Not signed in", GONE, viewer, 401), viewer)

    async def _begin(self, cookie: str) -> None:
        """Replace the session of this browser: the new one may be somebody else's."""
        if self.signed_in is not None:
            await self.context.sign_out(self.get_cookie(self.context.server_address.cookie) or "")
        self.keep_cookie(cookie)
        self.redirect("/", status=303)


class Leave(Guarded):
    """Signs out."""

    async def post(self) -> None:
        """End the session."""
        self.check_form()
        await self.context.sign_out(self.get_cookie(self.context.server_address.cookie) or "")
        self.clear_cookie(self.context.server_address.cookie)
        self.redirect("/", status=303)


class Static(Guarded, StaticFileHandler):
    """Style, script and icon. They are the same for everybody, and need no session."""

    is_static = True

    def initialize(self, context: ServerContext, path: str) -> None:  # type: ignore[override]
        """Tornado calls this with what the route names."""
        Guarded.initialize(self, context)
        StaticFileHandler.initialize(self, path)

    def set_extra_headers(self, path: str) -> None:
        """Browsers ask each time whether a file has changed: it belongs to the version of this process."""
        self.set_header("Cache-Control", "no-cache")


def static_folder() -> str:
    """Where the files are."""
    return str(files("hashell.web").joinpath("static"))
