"""Pages of a cluster in memory, and what a reader of them finds."""

from __future__ import annotations

from html.parser import HTMLParser

from hashell.web.pages.document import document
from hashell.web.pages.routes import page
from hashell.web.values import Page, Viewer
from tests.shell.memory import WEB, Shell


ADMIN = Viewer(user="root", cluster="test", may_act=True, token="secret-token")
READER = Viewer(user="guest", cluster="test")
FENCED = WEB.replace("enabled=false", "enabled=true") + (
    'primitive power stonith:fence_test params pcmk_host_list="node1 node2 node3"\n'
)
PAGES = (
    "/",
    "/resource/web",
    "/resource/apps",
    "/resource/web/why",
    "/node/node1",
    "/history",
    "/dependencies",
    "/health",
    "/configuration",
)


class Reader(HTMLParser):
    """Collects the texts, the links and the commands of a page."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.words: list[str] = []
        self.links: list[str] = []
        self.commands: list[str] = []
        self.elements: list[str] = []
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        found = dict(attrs)
        self.elements.append(tag)
        if found.get("href"):
            self.links.append(found["href"] or "")
        if tag == "button" and found.get("name") == "command":
            self.commands.append(found.get("value") or "")

    def handle_data(self, data: str) -> None:
        self.words.append(data)

    @property
    def text(self) -> str:
        return " ".join(" ".join(self.words).split())


def opened(shell: Shell, address: str = "/", viewer: Viewer = ADMIN) -> Page:
    where, _mark, given = address.partition("?")
    return page(shell.session, where, dict(pair.split("=") for pair in given.split("&") if pair), viewer)


def read(shell: Shell, address: str = "/", viewer: Viewer = ADMIN) -> Reader:
    return Reader(document(opened(shell, address, viewer), viewer))
