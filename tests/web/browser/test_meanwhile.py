"""What happens while a page, a draft or a question is open: in a real browser, on the cluster of `hashell demo`."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser

from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster
from hashell.demo.page import page_of
from hashell.demo.run import STICKINESS
from hashell.language.format import format_cib
from hashell.outcomes import Planned
from hashell.run import run_line
from hashell.status.overview import active_nodes
from tests.labs.waiting import let_pass
from tests.web.browser.accessibility import check_for_everybody
from tests.web.browser.conftest import Window, calm


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("chromium")]
AGAIN = "Nothing was done: the cluster has changed since the preview."


@pytest.fixture(scope="module")
def cluster() -> Iterator[DemoCluster]:
    with DemoCluster() as demo:
        demo.start()
        with Watcher(demo, demo.nodes[1]) as watcher:
            watcher.wait_founded()
            watcher.configure(calm(configuration(demo.web_port, STICKINESS)))
            watcher.wait_idle()
        yield demo


@pytest.fixture
def watcher(cluster: DemoCluster) -> Iterator[Watcher]:
    with Watcher(cluster, cluster.nodes[1]) as other:
        yield other
        shell(other, "node online --all")


@pytest.fixture
def window(chromium: Browser, cluster: DemoCluster) -> Iterator[Window]:
    with page_of(cluster.nodes[0]) as link, chromium.new_context() as context:
        yield Window(context.new_page(), link)


def shell(watcher: Watcher, *lines: str) -> None:
    for line in lines:
        run_line(watcher.session, line)
        watcher.wait_idle()


def text_of(watcher: Watcher) -> str:
    watcher.session.forget()
    return format_cib(watcher.session.applied().cib)


def answer(window: Window, button: str) -> str:
    """Say yes, and return what follows: the result, or another question."""
    window.page.get_by_role("dialog").get_by_role("button", name=button, exact=True).click()
    return window.page.locator(".result, dialog[open]:has(h2)").inner_text()


@pytest.mark.gate
def test_a_plan_that_has_become_worse_is_asked_about_again(window: Window, watcher: Watcher) -> None:
    window.open("/node/node3")
    assert "nowhere" not in window.click("Standby node3").get_by_role("dialog").inner_text()
    shell(watcher, "node standby node1 node2")
    again = answer(window, "Standby node3")
    assert AGAIN in again
    assert "These would run nowhere" in again
    assert list(active_nodes(watcher.session, "web")) == ["node3"]
    check_for_everybody(window.page)
    assert answer(window, "Standby node3").startswith("Done")
    watcher.wait_idle()
    assert not active_nodes(watcher.session, "web")


def test_a_plan_that_has_become_better_is_carried_out(window: Window, watcher: Watcher) -> None:
    shell(watcher, "node standby node1 node2")
    window.open("/node/node3")
    assert "nowhere" in window.click("Standby node3").get_by_role("dialog").inner_text()
    shell(watcher, "node online node1")
    assert answer(window, "Standby node3").startswith("Done")


def test_a_form_and_its_undo_ask_again(window: Window, watcher: Watcher) -> None:
    shell(watcher, "node standby node2 node3")
    page = window.open("/add/location/web")
    page.get_by_label("Node", exact=True).select_option("node2")
    page.get_by_label("Score", exact=True).fill("inf")
    window.click("Preview")
    shell(watcher, "node online node2")
    assert AGAIN in answer(window, "Add web-prefers-node2")
    assert "web-prefers-node2" not in text_of(watcher)
    with page.expect_navigation():
        page.get_by_role("dialog").get_by_role("button", name="Add web-prefers-node2").click()
    assert page.url.endswith("/resource/web")
    shell(watcher, "node standby node1")
    undo = "Undo “Add web-prefers-node2”"
    dialog = window.click(undo).get_by_role("dialog")
    assert dialog.locator("h2").inner_text() == f"{undo}?"
    assert dialog.locator(".diff").is_visible()
    shell(watcher, "node online node1")
    dialog.get_by_role("button", name=undo).click()
    dialog.get_by_text(AGAIN).wait_for()
    assert window.agree(undo).startswith("Done")
    assert "web-prefers-node2" not in text_of(watcher)


def test_a_text_does_not_overwrite_what_was_changed_since_it_was_taken(window: Window, watcher: Watcher) -> None:
    page = window.open("/configuration")
    field = page.get_by_role("textbox", name="Changes")

    def preview() -> str:
        field.fill(field.input_value().replace("interval=10s", "interval=11s"))
        return window.click("Preview").get_by_role("dialog").inner_text()

    page.get_by_role("button", name="Edit queue as text").click()
    shell(watcher, "configure set queue.meta.migration-threshold 3")
    window.open("/configuration").get_by_role("button", name="Edit queue as text").click()
    assert "has changed queue since" in preview()
    assert page.get_by_role("dialog").get_by_role("button").all_inner_texts() == ["Close"]
    page.keyboard.press("Escape")
    field.fill("")
    page.get_by_role("button", name="Edit queue as text").click()
    shell(watcher, "configure set cache.meta.migration-threshold 4")
    preview()
    assert window.agree("Run this command").startswith("Done")
    assert all(word in text_of(watcher) for word in ("interval=11s", "migration-threshold=3"))


def test_the_question_of_a_restart_is_its_dry_run(window: Window, watcher: Watcher) -> None:
    planned = run_line(watcher.session, "resource restart web --dry-run").outcome
    assert isinstance(planned, Planned)
    window.open("/resource/web")
    dialog = window.click("Restart web").get_by_role("dialog")
    assert dialog.locator("tbody b").all_inner_texts() == [one.verb for one in planned.changes]
    assert planned.deeds[0] in dialog.inner_text()
    assert "nowhere" not in dialog.inner_text()
    assert window.agree("Restart web").startswith("Done")


def test_signing_out_ends_the_other_tabs(window: Window, watcher: Watcher) -> None:
    page = window.open("/")
    second = Window(page.context.new_page(), window.origin).open("/node/node3")
    page.get_by_role("button", name="Sign out").click()
    page.get_by_text("You are not signed in").wait_for()
    shell(watcher, "node standby node3")
    second.get_by_text("You are not signed in").wait_for()
    page.goto(f"{window.origin}/sign-in?key=used")
    assert "type web at the demo's prompt" in page.inner_text("main")


def test_the_page_of_the_demo_stays_live_without_its_first_node(window: Window, cluster: DemoCluster) -> None:
    """It is the last one: the node stays off."""
    page = window.open("/")
    cluster.kill(cluster.nodes[0])
    page.locator('#piece-problems [data-key="LOST node1"]').wait_for()
    page.wait_for_selector("html.live")
    page.evaluate("new MutationObserver(() => (window.flips = true)).observe(live, { childList: true })")
    let_pass(5.0)
    assert not page.evaluate("window.flips")
    assert page.inner_text("#live") == "live"
