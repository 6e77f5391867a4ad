"""Asks the web service and the exporter for everything that their tables have."""

from __future__ import annotations

import json
import re
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import takewhile
from typing import Final
from urllib.parse import quote

from hashell.grammar.registry import all_commands
from hashell.web.forms.addresses import address_of
from hashell.web.pages import routes
from hashell.web.pages.markup import path
from hashell.web.server.context import ServerContext
from hashell.web.server.openapi import API
from hashell.web.server.reads import READS
from hashell.web.server.serve import application
from hashelld.wire.access_tokens import MakeToken, TokenIs
from tests.e2e.leaks.commands import ONLY_DRY, lines_of
from tests.e2e.leaks.judge import Judge
from tests.e2e.leaks.scene import LIMIT_S
from tests.labs.loopback import environment
from tests.labs.waiting import wait_until
from tests.web.forms.filling import Filling
from tests.web.server.site import Answer, Browser


ROUTES: Final = frozenset(
    {
        "/sign-in",
        "/sign-out",
        "/live",
        "/question",
        "/run",
        "/form/(check|question|run)",
        r"/static/([a-z]+\.[a-z]+)",
        "/.*",
    }
    | {f"{API}/{name}" for name in ("openapi.json", "events", "preview", "run", "(.*)")}
)
"""The routes of the server that are asked here."""
_NAMES: Final = {
    "resource": ("web", "failing", "power", "x-plain", "x-group", "x-clone", "x-model"),
    "node": ("node1", "node2", "x-node"),
    "add": ("group", "clone", "location", "colocation", "order"),
    "settings": ("property", "rsc_defaults", "op_defaults", "fencing-levels"),
}
_QUERIES: Final = {"format": "format=xml", "limit": "limit=200"}
_PAGE_QUERIES: Final = {"configuration": ("q=x-", "q=password"), "history": ("since=90d",)}
_OWN_COMMAND: Final = re.compile(r'<input type="hidden" name="command" value="[^"]*">')
"""The form of a question sends back what this user has just typed."""


def routes_of_server() -> set[str]:
    rules = application(ServerContext.__new__(ServerContext)).wildcard_router.rules
    return {rule.matcher.regex.pattern.removesuffix("$") for rule in rules}


@contextmanager
def server(judge: Judge, *words: str) -> Iterator[Browser]:
    """`hashell WORDS --listen …`. Its own output is searched at the end."""
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))  # While it is bound, the system gives the port to nobody else.
        browser, log = Browser(reserved.getsockname()[1]), judge.scene.folder / "server.log"
        command = [sys.executable, "-m", "hashell", *words, "--listen", f"127.0.0.1:{browser.port}"]
        variables = environment(**judge.scene.variables)
        with log.open("w") as file, subprocess.Popen(command, env=variables, stdout=file, stderr=file) as process:
            try:
                wait_until(lambda: _answers(browser), LIMIT_S, f"{words[0]} listens", 0.05)
                yield browser
            finally:
                for stream in browser.streams:
                    stream.close()
                process.terminate()
    judge.search("the server's log", f"the log of {' '.join(words)}", log.read_text())
    assert "Traceback" not in log.read_text(), log.read_text()


def _answers(browser: Browser) -> bool:
    with suppress(ConnectionError):
        return bool(browser.get("/").status)
    return False


class Visit:
    """A browser and a program that are signed in."""

    def __init__(self, judge: Judge, browser: Browser) -> None:
        self._judge, self._browser = judge, browser
        link, token = (judge.scene.ask(MakeToken(is_link=is_link)) for is_link in (True, False))
        assert isinstance(link, TokenIs)
        assert isinstance(token, TokenIs)
        self._headers = {"Authorization": f"Bearer {token.token}", "Content-Type": "application/json"}
        self._search("/sign-in", browser.sign_in(link.token))
        wait_until(browser.can_follow, LIMIT_S, "the server finds the cluster")

    def _search(self, channel: str, answer: Answer, detail: str = "") -> int:
        self._judge.search(channel, f"{channel} {detail}", f"{answer.headers}\n{_OWN_COMMAND.sub('', answer.text)}")
        if answer.status == 500:
            self._judge.faults.append(f"{channel} {detail}: crashed")
        return answer.status

    def _get(self, pattern: str, addresses: list[str], **headers: str) -> None:
        found = {self._search(pattern, self._browser.get(address, **headers), address) for address in addresses}
        if 200 not in found:
            self._judge.faults.append(f"{pattern} did not work: {found}")

    def read_pages(self) -> None:
        serials = tuple(map(str, range(1, self._judge.scene.applied().version.serial + 1)))
        for pattern, _make in routes._ROUTES:
            names = (
                {**_NAMES, "history": serials[:8], "edit": _NAMES["resource"]}[pattern.partition("/")[0]]
                if "*" in pattern
                else ("",)
            )
            addresses = [f"/{pattern.replace('*', name)}" for name in names]
            if pattern == "add/*/*":
                addresses = ["/add/resource/ocf:hashell:Dummy", "/add/recipe/ipmi-fencing", "/add/location/web"]
            self._get(f"/{pattern}", [*addresses, *(f"/{pattern}?{one}" for one in _PAGE_QUERIES.get(pattern, ()))])
            stream = self._browser.live(addresses[0])
            pieces = (data for _, _, data in takewhile(lambda event: event[1] != "beat", stream))
            self._judge.search("/live", f"/live of {addresses[0]}", "\n".join(pieces))
            stream.close()
        self._search(
            "/.*", self._browser.get(f"/resource/{quote(self._judge.scene.marks.text('an address'), safe='')}")
        )
        self._get("/static", ["/static/style.css"])

    def read_api(self) -> None:
        for read in READS:
            addresses = [f"{API}/{read.path.replace('*', name)}" for name in _NAMES["resource"]]
            addresses += [f"{addresses[0]}?{_QUERIES[name]}" for name in read.query]
            self._get(f"{API}/{read.path}", list(dict.fromkeys(addresses)), **self._headers)
        self._get(f"{API}/openapi.json", [f"{API}/openapi.json"])

    def read_events(self) -> None:
        """All since the first commit, up to one that is made here."""
        scene = self._judge.scene
        first = f"{scene.first.epoch}:0"
        stream = self._browser.events({**self._headers, "Last-Event-ID": first})
        self._post("run", ["resource meta alone set last-event 1"])
        events, seen = iter(stream), list[str]()
        wait_until(lambda: seen.append(next(events)[2]) or "last-event" in seen[-1], LIMIT_S, "the last event", 0)
        self._judge.search(f"{API}/events", f"{API}/events", "\n".join(seen))
        scene.restore()

    def _post(self, verb: str, lines: list[str]) -> int:
        answer = self._browser.ask("POST", f"{API}/{verb}", json.dumps({"commands": lines}), self._headers)
        return self._search(f"{API}/{verb}", answer, repr(lines))

    def fill_forms(self) -> None:
        """Open the form of each object and preview a change. Then save a secret that the user types."""
        scene = self._judge.scene
        for address in {path(*found) for one in scene.applied().cib.objects if (found := address_of(one))}:
            form = Filling(self._browser, address, {"description": "other", "score": "7", "option.priority": "7"})
            form.errors()
            form.preview()
            self._judge.search("/form", f"the form {address}", form.seen)
        typed = {"params.password": scene.marks.secret("a field of a form"), "force": "yes"}
        form = Filling(self._browser, "/edit/web", typed)
        form.errors()
        form.save()
        self._judge.search("/form", "a form with a new secret", form.seen)
        scene.restore()

    def act(self) -> None:
        """Ask about each command that the service takes, and run those that name a secret."""
        secret = self._judge.scene.marks.secret("a line for the web service")
        lines = [
            [steps[-1]] for one in all_commands() if one.in_web and one.path not in ONLY_DRY for steps in lines_of(one)
        ]
        lines += [["configure set web.password {secret}", f"configure set {name}.port 2"] for name in ("web", "none")]
        found = set()
        self._browser.get("/")
        for templates in lines:
            filled = [line.replace("{secret}", secret) for line in templates]
            form = {"command": "\n".join(filled), "confirm": ""}
            found.add(("preview", self._post("preview", filled)))
            if filled != templates:
                asked = self._browser.post("/question", **form)
                found.add(("question", self._search("/question", asked, repr(filled))))
                found.add(("run", self._post("run", filled)))
                self._judge.scene.restore()
                found.add(("form", self._search("/run", self._browser.post("/run", **form), repr(filled))))
                self._judge.scene.restore()
        assert found >= {(name, 200) for name in ("preview", "question", "run", "form")}
        assert self._search("/sign-out", self._browser.post("/sign-out")) == 303
