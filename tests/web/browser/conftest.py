"""A cluster as `hashell demo` founds it, `hashell web` beside it, and Debian's Chromium."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from playwright.sync_api import Browser, Page, sync_playwright

from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster, program


PATIENCE_MS = 30_000


def calm(text: str) -> str:
    """The demo's configuration with fewer monitors of the web server, which fails in none of these tests."""
    return text.replace("monitor interval=2s", "monitor interval=30s")


@pytest.fixture(scope="package")
def cluster() -> Iterator[DemoCluster]:
    with DemoCluster() as founded:
        founded.start()
        with Watcher(founded, founded.nodes[0]) as watcher:
            watcher.wait_founded()
            watcher.configure(calm(configuration(founded.web_port)))
            watcher.wait_idle()
        yield founded


@pytest.fixture(scope="package")
def watcher(cluster: DemoCluster) -> Iterator[Watcher]:
    """Another administrator, at a shell."""
    with Watcher(cluster, cluster.nodes[1]) as other:
        yield other


@pytest.fixture(scope="package")
def link(cluster: DemoCluster) -> Iterator[str]:
    """What `hashell web` prints."""
    command = program("hashell", "--socket", cluster.nodes[0].socket, "web", "--listen", "127.0.0.1:0", "--json")
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as web:
        assert web.stdout is not None
        yield json.loads(web.stdout.readline())["link"]
        web.terminate()


@pytest.fixture(scope="package")
def chromium() -> Iterator[Browser]:
    """It ends with this package: Playwright keeps an event loop running, and `asyncio.run` refuses to run in one."""
    with running_chromium() as browser:
        yield browser


@contextmanager
def running_chromium() -> Iterator[Browser]:
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=shutil.which("chromium"))
        yield browser
        browser.close()


class Window:
    """A tab of somebody who is signed in. It remembers what browsers complain of, and every address that is asked."""

    def __init__(self, page: Page, link: str) -> None:
        self.page = page
        self.origin = link.partition("/sign-in")[0]
        self.complaints: list[str] = []
        self.asked: set[str] = set()
        page.set_default_timeout(PATIENCE_MS)
        page.on("console", lambda message: self.complaints.append(message.text))
        page.on("pageerror", lambda error: self.complaints.append(str(error)))
        page.on("request", lambda request: self.asked.add(request.url))
        page.goto(link)

    def open(self, address: str) -> Page:
        """Open a page, and wait until it follows the cluster."""
        self.page.goto(self.origin + address)
        self.page.wait_for_selector("html.live")
        return self.page

    def click(self, button: str) -> Page:
        """Press a button, and wait for the question."""
        self.page.get_by_role("button", name=button, exact=True).first.click()
        self.page.wait_for_selector("dialog[open] h2")
        return self.page

    def agree(self, button: str) -> str:
        """Say yes, and return the result."""
        self.page.get_by_role("dialog").get_by_role("button", name=button, exact=True).click()
        return self.page.locator(".result").inner_text()  # This fails if an earlier result is still there.


@pytest.fixture(scope="package")
def window(chromium: Browser, link: str) -> Iterator[Window]:
    context = chromium.new_context(viewport={"width": 1440, "height": 900})
    yield Window(context.new_page(), link)
    context.close()
