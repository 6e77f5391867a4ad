"""What browsers do with a form: check it, ask what it would do, and run it.

Each request brings all fields, and the commands are made from them anew. So no secret ever goes back to the browser.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgspec
from msgspec.structs import replace
from tornado.web import HTTPError

from hashell.errors import HashellError, Refused, SignedOut
from hashell.web.forms.checking import Remark
from hashell.web.forms.submission import Submission
from hashell.web.pages.buttons import in_shell
from hashell.web.pages.dialogs import question, result
from hashell.web.pages.markup import path
from hashell.web.server.guards import Guarded
from hashell.web.server.user_client import UserClient
from hashell.web.values import Question, Result, Viewer


class Forms(Guarded):
    """The three steps of a form."""

    async def post(self, step: str) -> None:
        """Answer `check` with JSON, and `question` and `run` with HTML."""
        session = self.check_form()
        user_client = self.context.user_client(session.person)
        viewer = Viewer(user=session.person.user, cluster="", may_act=True, token=session.token)
        answers = self.fields()
        take = {"check": _check, "question": _ask, "run": _run}[step]
        try:
            text = await self.context.act(session.person, lambda: take(user_client, answers, viewer))
        except SignedOut:
            raise HTTPError(401, reason="The access token has ended") from None
        except HashellError as error:
            text = _refusal(step, str(error), viewer)
        self.set_header("Content-Type", "application/json" if step == "check" else "text/html; charset=utf-8")
        self.finish(text)


def _check(user_client: UserClient, answers: Mapping[str, str], _viewer: Viewer) -> str:
    found = user_client.submitted(answers)
    return _checked(found.remarks, "" if found.refusal else in_shell(found.command))


def _checked(remarks: tuple[Remark, ...], command: str = "") -> str:
    return msgspec.json.encode({"remarks": remarks, "command": command}).decode()


def _ask(user_client: UserClient, answers: Mapping[str, str], viewer: Viewer) -> str:
    found = _valid(user_client, answers)
    asked = user_client.foretell(found.change.lines)
    return question(replace(asked, command=found.command, version=found.version), viewer, form_verb=found.change.verb)


def _run(user_client: UserClient, answers: Mapping[str, str], viewer: Viewer) -> str:
    """A change that lands between the comparison of the stamp and the commit is caught by the version."""
    found = _valid(user_client, answers)
    if again := user_client.ask_again(found.change.lines, answers):
        return question(replace(again, command=found.command), viewer, form_verb=found.change.verb)
    ran = user_client.run(found.change.lines, seen=answers.get("version") or found.version, confirmed="")
    if isinstance(ran.error, SignedOut):
        raise ran.error
    then = path("resource", found.change.resource) if found.change.resource else path("configuration")
    return result(replace(ran.result, command=found.command), viewer, form_verb=found.change.verb, then=then)


def _valid(user_client: UserClient, answers: Mapping[str, str]) -> Submission:
    found = user_client.submitted(answers)
    if found.refusal:
        raise Refused(found.refusal)
    return found


def _refusal(step: str, text: str, viewer: Viewer) -> str:
    if step == "check":
        return _checked((Remark("", text),))
    if step == "question":
        return question(Question(command="", refusal=text), viewer, form_verb="Save")
    return result(Result(command="", is_done=False, text=text), viewer)
