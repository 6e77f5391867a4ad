"""Makes the two pictures from a running demo: the shell for the README, and the web UI for hashell-web(7).

Run `python -m tests.manual.picture`; it needs Debian's chromium and fonts-dejavu-core.
"""

from __future__ import annotations

from contextlib import closing
from html import escape
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from playwright.sync_api import Page
from pyte.screens import Char

from hashell.client.demo_client import DemoClient
from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import ADDRESS, DemoCluster
from hashell.demo.page import page_of
from hashell.demo.run import STICKINESS, TAKEOVER_DELAY
from hashell.demo.supervisor import Supervisor
from hashell.run import run_line
from hashell.session.session import Session
from tests.shell.terminal.screen import Terminal
from tests.tidy.sources import ROOT
from tests.web.browser.conftest import Window, running_chromium


SHELL: Final = ROOT / "man" / "hashell-shell.png"
WEB: Final = ROOT / "man" / "hashell-web.png"
COLUMNS, ROWS = 100, 30
TEXT, BACKGROUND = "#d8dee9", "#1b1f27"
PALETTE: Final = {
    "black": BACKGROUND,
    "red": "#f47067",
    "green": "#6bc46d",
    "brown": "#e3b341",
    "blue": "#6cb6ff",
    "magenta": "#dcbdfb",
    "cyan": "#56d4dd",
    "white": TEXT,
    "brightblack": "#768390",
}
"""The terminal's colours, by pyte's names. It gives all others as hexadecimal numbers."""


def main() -> None:
    """The browser starts first, so that it does not slow down the failover whose duration a picture shows."""
    with running_chromium() as browser:
        _shell(browser.new_page(device_scale_factor=2))
        _web(browser.new_page(viewport={"width": 1200, "height": 810}))


def _shell(tab: Page) -> None:
    """`status` and the Tab menu, after a second web server was given the port of the first."""
    terminal = Terminal(None, (COLUMNS, ROWS), "xterm-256color")
    with DemoCluster() as cluster, TemporaryDirectory() as home, closing(terminal):
        cluster.start(TAKEOVER_DELAY)
        node = cluster.nodes[0]
        with Supervisor(cluster), Watcher(cluster, node) as watcher, closing(DemoClient(node.socket)) as client:
            watcher.wait_founded()
            watcher.configure(configuration(cluster.web_port, STICKINESS))
            run_line(Session(client), "demo fencing on")
            watcher.wait_idle()
            watcher.configure(
                f"primitive shop ocf:hashell:WebServer params address={ADDRESS} port={cluster.web_port} "
                "meta keep-trying=false op monitor interval=10s"
            )
            watcher.wait_idle()
            terminal.start(Path(home), "--socket", node.socket)
            terminal.await_text("DOWN")
            for keys in ("status\r", "resource cleanup \t", "\t"):
                terminal.send(keys)
                terminal.await_rest()
            terminal.await_text("Address already in use", "# resource cleanup shop")
            rows = ["".join(map(_html, terminal.cells(row))) for row in range(ROWS)]
    style = f"display: inline-block; padding: 16px; background: {BACKGROUND}; font: 15px/19px 'DejaVu Sans Mono'"
    tab.set_content(f'<pre style="{style}">{"<br>".join(rows)}</pre>')
    tab.locator("pre").screenshot(path=SHELL)


def _html(cell: Char) -> str:
    text, background = _colour(cell.fg, TEXT), _colour(cell.bg, BACKGROUND)
    if cell.reverse:
        text, background = background, text
    style = f"display: inline-block; width: 9px; color: {text}; background: {background}"
    if cell.bold:
        style += "; font-weight: bold"
    if cell.underscore:
        style += "; text-decoration: underline"
    return f'<span style="{style}">{escape(cell.data)}</span>'


def _colour(name: str, default: str) -> str:
    return default if name == "default" else PALETTE.get(name) or PALETTE.get(name.removeprefix("bright"), f"#{name}")


def _web(tab: Page) -> None:
    """The overview after `demo kill node1`."""
    with DemoCluster() as cluster:
        cluster.start(TAKEOVER_DELAY)
        survivor = cluster.nodes[1]
        with Supervisor(cluster), page_of(survivor) as link, Watcher(cluster, survivor) as watcher:
            watcher.wait_founded()
            watcher.configure(configuration(cluster.web_port, STICKINESS))
            watcher.wait_idle()
            with closing(DemoClient(survivor.socket)) as client:
                run_line(Session(client), "demo kill node1")
            page = Window(tab, link).open("/")
            page.get_by_text("outage", exact=True).first.wait_for()
            page.screenshot(path=WEB)


if __name__ == "__main__":
    main()
