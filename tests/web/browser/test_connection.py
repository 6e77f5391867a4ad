"""The script of the pages, when answers are late or lost, and when the subject of a page goes away."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Route

from hashell.language.format import format_cib
from hashell.web import actions
from hashell.web.server.context import Limits
from tests.web.browser.conftest import Window
from tests.web.server.site import Site


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("chromium")]


@pytest.fixture
def site() -> Iterator[Site]:
    with Site(limits=Limits()) as made:
        yield made


@pytest.fixture
def window(chromium: Browser, site: Site) -> Iterator[Window]:
    with chromium.new_context() as context:
        yield Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}")


def test_the_page_of_a_deleted_resource_says_so_until_it_is_back(window: Window, site: Site) -> None:
    page = window.open("/resource/web")
    undo = actions.run(site.cluster, ["configure delete web --cascade"], agents=site.agents).result.undo
    page.get_by_text("It no longer exists.").wait_for()
    assert page.locator("main button").count() == 0
    assert actions.run(site.cluster, [undo], agents=site.agents).result.is_done
    page.get_by_role("button", name="Stop web").wait_for()
    assert "It no longer exists." not in page.inner_text("main")


def test_the_late_answer_to_a_closed_question_is_dropped(window: Window) -> None:
    page = window.open("/node/node2")
    held: list[Route] = []
    page.route("**/question", lambda route: held.append(route), times=1)
    page.get_by_role("button", name="Standby node2").click()
    page.keyboard.press("Escape")
    window.click("Maintain node2")
    with page.expect_request_finished(lambda request: request.url.endswith("/question")):
        held[0].continue_()
    page.evaluate("fetch('/static/icon.svg').then((answer) => answer.text())")  # The script has had its turn.
    assert page.locator("dialog h2").inner_text() == "Maintain node2?"


def test_a_command_whose_answer_is_lost_has_an_unknown_outcome(window: Window, site: Site) -> None:
    def break_after_sending(route: Route) -> None:
        route.fetch(headers={**route.request.headers, "Origin": window.origin})
        route.abort()

    page = window.open("/resource/web")
    page.route("**/run", break_after_sending)
    window.click("Stop web").get_by_role("dialog").get_by_role("button", name="Stop web").click()
    assert "The outcome is unknown" in page.locator("#results .error").inner_text()
    assert "target-role=Stopped" in format_cib(site.cluster.cib)
