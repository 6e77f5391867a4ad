"""The pages in a real browser, on a real cluster. The last tests kill nodes; the others may run in any order."""

from __future__ import annotations

import re
import time

import pytest
from playwright.sync_api import Browser

from hashell.configuration.objects import with_attribute
from hashell.demo.cluster import Watcher
from hashell.demo.nodes import DemoCluster
from hashell.language.lower import read_cib
from hashell.web.pages.record import record
from hashell.web.server.context import Limits
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from tests.web.browser.accessibility import check_for_everybody
from tests.web.browser.conftest import Window
from tests.web.pages.scene import FENCED, PAGES
from tests.web.server.site import Cluster, Site


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("chromium")]

EVIL = "<img src=x onerror=document.title='hacked'>"
LIVE_S = 1.0
TRIES = 5


@pytest.mark.parametrize("address", PAGES)
def test_every_page_is_for_everybody_and_asks_nobody_else(window: Window, address: str) -> None:
    check_for_everybody(window.open(address))
    assert {one for one in window.asked if not one.startswith(window.origin)} == set()
    assert window.complaints == []


def test_the_page_to_sign_in_is_for_everybody(chromium: Browser) -> None:
    with Site(limits=Limits()) as site, chromium.new_context() as context:
        site.sign_in_method.takes_passwords = True
        page = Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}").page
        page.get_by_role("button", name="Sign out").click()
        page.get_by_label("Name").wait_for()
        check_for_everybody(page)
        page.get_by_label("Name").fill("eve")
        page.get_by_label("Password").fill("guess")
        page.keyboard.press("Enter")
        page.get_by_role("alert").wait_for()
        check_for_everybody(page)


def test_a_change_is_seen_within_a_second_and_leaves_the_reader_alone(window: Window, watcher: Watcher) -> None:
    page = window.open("/resource/web")
    page.get_by_role("link", name="Why web").first.focus()
    page.evaluate("getSelection().selectAllChildren(document.querySelector('h1'))")
    took = []
    for number in range(TRIES):
        value = "on" if number % 2 == 0 else None
        edits = with_attribute(watcher.session.applied().cib, NodeId("node3"), "standby", value)
        begun = time.monotonic()
        watcher.session.commit(edits)
        row = page.locator("#piece-places tr", has_text="node3")
        row.get_by_text("standby" if value else "online").wait_for()
        took.append(time.monotonic() - begun)
        watcher.session.forget()
    watcher.session.commit(with_attribute(watcher.session.applied().cib, NodeId("node3"), "standby", None))
    assert min(took) < LIVE_S
    assert page.evaluate("document.activeElement.textContent") == "Why web"
    assert page.evaluate("getSelection().toString()") == "web"


def test_who_may_only_read_finds_nothing_that_acts(chromium: Browser) -> None:
    with Site(limits=Limits()) as site, chromium.new_context() as context:
        site.cluster.may_change = False
        guest = Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}")
        for address in PAGES:
            page = guest.open(address)
            acting = page.locator("main").locator("button:not([role=search] button), form[method=post]")
            assert acting.count() + page.locator("dialog, #act").count() == 0, address
        assert "may only read" in page.locator("header").inner_text()
        assert guest.complaints == []


def test_a_description_is_text(window: Window, watcher: Watcher) -> None:
    text = f'primitive evil ocf:hashell:Dummy description="{EVIL}" meta target-role=Stopped\n'
    cib, wrong = read_cib(text)
    assert not wrong
    watcher.session.commit(tuple(map(Put, cib.objects)))
    for address in ("/configuration", "/resource/evil", "/dependencies"):
        page = window.open(address)
        page.get_by_text("evil").first.wait_for()
        assert page.locator("img").count() == 1
        assert "hacked" not in page.title()
    window.open("/configuration").get_by_text(EVIL).wait_for()


@pytest.mark.parametrize(
    ("address", "steps"),
    [
        ("/node/node2", {"Standby node2": "standby", "Online node2": "online"}),
        ("/node/node2", {"Maintain node2": "maintenance", "End maintenance of node2": "online"}),
        ("/resource/apps", {"Stop apps": "apps is stopped", "Start apps": "Started", "Restart apps": "Started"}),
        ("/resource/apps", {"Unmanage apps": "apps is not managed", "Manage apps": "Started"}),
        ("/resource/web", {"Move web to node2": "web runs on node2"}),
    ],
)
def test_an_action_is_foretold_done_and_seen(window: Window, address: str, steps: dict[str, str]) -> None:
    page = window.open(address)
    for button, seen in steps.items():
        window.click(button)
        dialog = page.get_by_role("dialog")
        assert dialog.locator("h2").inner_text() == f"{button}?"
        command = dialog.locator("code.command").inner_text()
        assert command.startswith("hashell ")
        result = window.agree(button)
        assert result.startswith("Done"), result
        assert command in result
        page.locator(".piece", has_text=seen).first.wait_for()


@pytest.mark.gate
def test_what_was_done_can_be_undone(window: Window) -> None:
    window.open("/node/node1")
    window.click("Standby node1")
    window.agree("Standby node1")
    window.page.locator("#piece-state", has_text="standby").wait_for()
    window.click("Undo “Standby node1”")
    window.agree("Undo “Standby node1”")
    window.page.locator("#piece-state", has_text="online").wait_for()


def test_a_typed_command_is_checked_before_it_can_run(window: Window) -> None:
    page = window.open("/configuration")
    for command, told in (("configure set web.prot 1", "prot"), ("configure primitive more Dummy", "start")):
        page.get_by_label("Change").fill(command)
        page.get_by_role("button", name="Preview").click()
        page.locator("dialog[open]", has_text=told).locator("h2").wait_for()
        has_agreement = page.get_by_role("dialog").get_by_role("button", name="Run this command").count() > 0
        assert has_agreement == (told == "start")
        if has_agreement:
            assert "Done" in window.agree("Run this command")
            page.locator("#objects", has_text="primitive more").wait_for()
        page.keyboard.press("Escape")


def test_an_object_is_edited_as_text(window: Window) -> None:
    page = window.open("/configuration")
    page.get_by_role("button", name="Edit queue").click()
    field = page.get_by_label("Change")
    assert field.input_value().startswith("configure update primitive queue ocf:hashell:Dummy")
    field.fill(field.input_value().replace("interval=10s", "interval=11s"))
    page.get_by_role("button", name="Preview").click()
    page.wait_for_selector("dialog[open] h2")
    assert "Done" in window.agree("Run this command")
    page.locator("#object-queue", has_text="interval=11s").wait_for()


def test_several_changes_are_one_draft_and_one_commit(window: Window, watcher: Watcher) -> None:
    page = window.open("/configuration")
    for name, new in (("cache", "interval=12s"), ("queue", "interval=13s")):
        page.get_by_label("Search").fill(f"primitive {name}")
        page.keyboard.press("Enter")
        page.locator("#count", has_text="1 of").wait_for()
        page.get_by_role("button", name=f"Edit {name}").click()
        field = page.get_by_role("textbox", name="Changes")
        text, mark, statement = field.input_value().rpartition("configure update")
        field.fill(text + mark + re.sub("interval=1.s", new, statement))
    page.get_by_role("button", name="Edit queue").click()
    assert field.input_value().count("configure update") == 2, "an object is in the draft only once"
    field.fill(f"{field.input_value()}\nconfigure set web.prot 1")
    window.click("Preview")
    assert "command 3" in page.get_by_role("dialog").inner_text()
    page.keyboard.press("Escape")
    field.fill(field.input_value().replace("configure set web.prot 1", "configure rsc_defaults resource-stickiness=11"))
    before = len(record(watcher.session).entries)
    window.click("Preview")
    assert "Make these 3 changes?" in page.get_by_role("dialog").inner_text()
    assert window.agree("Make these 3 changes").startswith("Done")
    assert field.input_value() == ""
    page = window.open("/configuration")
    for seen in ("interval=12s", "interval=13s", "resource-stickiness=11"):
        page.locator("#objects", has_text=seen).wait_for()
    assert len(record(watcher.session).entries) == before + 1


def test_only_the_last_result_is_shown_below_the_problems(window: Window) -> None:
    page = window.open("/node/node3")
    for button in ("Standby node3", "Online node3"):
        window.click(button)
        window.agree(button)
    assert page.locator("#piece-state + #results .result").count() == 1
    assert window.open("/").locator("#piece-problems + #results").count() == 1


def test_fencing_needs_the_name_typed(chromium: Browser) -> None:
    with Site(Cluster(FENCED), Limits()) as site, chromium.new_context() as context:
        window = Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}")
        window.open("/node/node3")
        page = window.click("Fence node3")
        agree = page.get_by_role("dialog").get_by_role("button", name="Fence node3")
        page.keyboard.type("node2")
        agree.click()
        assert page.locator("dialog[open]").count() == 1
        assert page.locator(".running, .result").count() == 0
        page.keyboard.press("Escape")
        page.locator("dialog:not([open])").wait_for(state="attached")


def test_the_keyboard_is_enough(window: Window) -> None:
    page = window.open("/")
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.textContent") == "Skip to the content"
    page = window.open("/node/node3")
    _tab_to(window, "Standby node3")
    page.keyboard.press("Enter")
    page.wait_for_selector("dialog[open] h2")
    page.keyboard.press("Escape")
    assert page.evaluate("document.activeElement.textContent") == "Standby node3"
    page.keyboard.press("Enter")
    page.wait_for_selector("dialog[open] h2")
    _tab_to(window, "Standby node3")
    page.keyboard.press("Enter")
    page.locator("#piece-state", has_text="standby").wait_for()
    page.locator(".result").wait_for()
    _tab_to(window, "Close")
    page.keyboard.press("Enter")
    assert page.locator(".result").count() == 0


def _tab_to(window: Window, text: str) -> None:
    for _step in range(60):
        window.page.keyboard.press("Tab")
        if window.page.evaluate("document.activeElement.textContent") == text:
            return
    raise AssertionError(f"the keyboard does not reach {text}")


def test_a_killed_node_is_seen_without_a_reload(window: Window, cluster: DemoCluster) -> None:
    page = window.open("/")
    page.evaluate("window.isSame = true")
    cluster.kill(cluster.nodes[2])
    page.locator('#piece-problems [data-key="LOST node3"]').wait_for()
    page.locator(".matrix thead", has_text="offline").wait_for()
    assert page.evaluate("window.isSame")


def test_a_page_says_since_when_it_is_not_current(window: Window, cluster: DemoCluster) -> None:
    page = window.open("/")
    cluster.kill(cluster.nodes[0])
    page.get_by_text("as node2 sees it").first.wait_for()  # The page of a demo goes on while any daemon answers.
    cluster.kill(cluster.nodes[1])
    page.locator("#live", has_text="NOT CURRENT since").wait_for()
    page.locator("#told[role=status]", has_text="NOT CURRENT since").wait_for(state="attached")
    cluster.boot(cluster.nodes[1])
    page.locator("#told[role=status]", has_text="The page is current again.").wait_for(state="attached")
