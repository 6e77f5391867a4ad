"""The forms in a real browser, on the cluster and the page of `hashell demo`."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page

from hashell.client.demo_control import order
from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster
from hashell.demo.page import page_of
from hashell.demo.run import STICKINESS, TAKEOVER_DELAY
from hashell.demo.supervisor import Supervisor
from hashell.language.format import format_cib
from hashell.run import run_line
from hashell.web.pages.record import fencings
from tests.web.browser.accessibility import check_for_everybody
from tests.web.browser.conftest import Window


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("chromium")]
PATIENCE_MS = 120_000


@pytest.fixture(scope="module")
def cluster() -> Iterator[DemoCluster]:
    with DemoCluster() as demo:
        demo.start(TAKEOVER_DELAY)
        with Supervisor(demo), Watcher(demo, demo.nodes[0]) as watcher:
            watcher.wait_founded()
            watcher.configure(configuration(demo.web_port, STICKINESS))
            watcher.wait_idle()
            yield demo


@pytest.fixture
def watcher(cluster: DemoCluster) -> Iterator[Watcher]:
    with Watcher(cluster, cluster.nodes[0]) as other:
        yield other


@pytest.fixture(scope="module")
def window(chromium: Browser, cluster: DemoCluster) -> Iterator[Window]:
    with page_of(cluster.nodes[0]) as link, chromium.new_context() as context:
        made = Window(context.new_page(), link)
        made.page.set_default_timeout(PATIENCE_MS)
        yield made


def follow(window: Window, *links: str) -> Page:
    for name in links:
        window.page.get_by_role("link", name=name, exact=True).first.click()
        window.page.wait_for_selector("html.live")
    return window.page


def fill(page: Page, answers: dict[str, str]) -> None:
    for label, value in answers.items():
        control = page.get_by_label(label, exact=True).first
        (control.select_option if control.evaluate("one => one.matches('select')") else control.fill)(value)


def confirm(window: Window, button: str, verb: str) -> str:
    """Agree to the question of a button that leads to another page. Returns the command that the question shows."""
    dialog = window.click(button).get_by_role("dialog")
    assert "The cluster would" in dialog.inner_text(), dialog.inner_text()
    command = dialog.locator(".command").inner_text()
    with window.page.expect_navigation():
        dialog.get_by_role("button", name=verb, exact=True).click()
    assert command in window.page.locator(".result.good").inner_text()
    return command


def save(window: Window, answers: dict[str, str], verb: str) -> str:
    fill(window.page, answers)
    return confirm(window, "Preview", verb)


def text_of(watcher: Watcher) -> str:
    watcher.session.forget()
    return format_cib(watcher.session.applied().cib)


@pytest.mark.parametrize(
    "address",
    [
        *("/add", "/add/resource?q=hashell", "/add/device", "/add/recipe/ipmi-fencing", "/add/clone"),
        *("/add/colocation", "/add/order", "/edit/web", "/edit/apps", "/edit/web-prefers-node1"),
        *("/settings/fencing-levels", "/settings/property"),
    ],
)
def test_every_form_is_for_everybody(window: Window, address: str) -> None:
    page = window.open(address)
    page.evaluate("document.querySelectorAll('details').forEach((one) => (one.open = true))")
    check_for_everybody(page)
    assert window.complaints == []


def test_the_keyboard_is_enough_and_fields_are_checked_while_one_types(window: Window) -> None:
    page = window.open("/add/resource/ocf:hashell:Address")
    page.get_by_label("Name", exact=True).focus()
    for _step in range(3):
        page.keyboard.press("Tab")
    page.keyboard.type("192.0.2.300")
    assert "192.0.2.300" in page.locator(".remark.wrong").inner_text()
    page.keyboard.press("Backspace")
    page.locator(".remark.wrong").wait_for(state="detached")
    page.keyboard.press("Enter")
    page.locator("#field-id[aria-invalid=true]:focus").wait_for()
    check_for_everybody(page)
    page.keyboard.type("typed")
    page.locator(
        "#same", has_text="hashell configure primitive typed ocf:hashell:Address params ip=192.0.2.30"
    ).wait_for()
    page.keyboard.press("Enter")
    page.wait_for_selector("dialog[open] h2")
    check_for_everybody(page)
    page.keyboard.press("Shift+Tab")
    page.keyboard.press("Enter")
    page.wait_for_url("**/resource/typed")
    confirm(window, "Delete typed", "Delete typed")


def test_rows_are_added_moved_and_removed(window: Window) -> None:
    page = window.open("/edit/apps")
    first, second, third, fourth = (page.get_by_role("group", name=f"member {number}") for number in (1, 2, 3, 4))
    third.get_by_label("resource").select_option("web")
    first.get_by_role("button", name="Remove").click()
    fourth.get_by_label("resource").select_option("cache")
    third.get_by_role("button", name="Move up").click()
    assert second.get_by_label("resource").input_value() == "web"
    page.locator("#same", has_text="hashell configure update group apps web queue cache").wait_for()


def test_an_open_form_keeps_its_values_and_does_not_overwrite_a_change(window: Window, watcher: Watcher) -> None:
    page = window.open("/edit/cache")
    assert "Nothing to change" in window.click("Preview").get_by_role("dialog").inner_text()
    page.keyboard.press("Escape")
    fill(page, {"Description": "mine"})
    window.click("Preview")
    run_line(watcher.session, "configure set cache.meta.priority 3")
    page.locator(".view", has_text=f"version {watcher.session.applied().version}").wait_for()
    assert "has changed cache since you opened this form" in window.agree("Save cache")
    assert page.get_by_label("Description", exact=True).input_value() == "mine"
    assert "mine" not in text_of(watcher)


def test_a_service_is_built_by_forms_fails_over_fails_back_and_is_deleted(
    window: Window, watcher: Watcher, cluster: DemoCluster
) -> None:
    before, page = text_of(watcher), window.open("/")
    follow(window, "Add", "Resource", "ocf:hashell:Address")
    save(window, {"Name": "vip", "ip": "192.0.2.50"}, "Add vip")
    follow(window, "Add", "service")
    command = save(window, {"id": "shop", "unit": "shop", "ip": "192.0.2.51"}, "Add shop")
    assert command == "hashell script run service id=shop unit=shop ip=192.0.2.51"
    follow(window, "Add location")
    save(window, {"Node": "node2", "Score": "inf"}, "Add shop-prefers-node2")
    follow(window, "Add", "Colocation")
    save(window, {"Resource": "vip", "With": "shop"}, "Add vip-with-shop")
    window.open("/resource/vip").get_by_text("vip runs on node2").first.wait_for()
    follow(window, "Configuration", "Edit shop-prefers-node2")
    save(window, {"Score": "100"}, "Save shop-prefers-node2")

    follow(window, "Add", "Fencing device", "stonith:fence_demo")
    save(window, {"Name": "power", "pcmk_host_list": "node1 node2 node3"}, "Add power")
    follow(window, "Add", "Fencing levels")
    save(window, {"target": "node2", "devices": "power"}, "Save the fencing levels")
    follow(window, "Add", "Cluster properties")
    save(window, {"stonith-enabled": "true"}, "Save the cluster properties")

    window.open("/resource/vip")
    order(str(cluster.folder), "off", "node2")
    state = page.locator("#piece-state .lead")
    state.filter(has_text="vip runs on node", has_not_text="runs on node2").wait_for()
    assert ("node2", "power") in [(one.node, one.device) for one in fencings(watcher.session)]
    window.open("/")  # The power switch lets node2 boot again.
    away = page.locator(".problems li", has_text="shop").get_by_role("button", name="Fail back")
    away.click()
    assert window.agree(page.locator("dialog[open] h2").inner_text().removesuffix("?")).startswith("Done")
    window.open("/resource/vip")
    state.filter(has_text="vip runs on node2").wait_for()

    confirm(window, "Delete vip", "Delete vip")
    follow(window, "Edit shop")
    confirm(window, "Delete shop and its resources", "Delete shop, shop-ip and shop-unit")
    follow(window, "Edit cib-bootstrap-options")
    save(window, {"stonith-enabled": "false"}, "Save the cluster properties")
    follow(window, "Edit power")
    confirm(window, "Delete power", "Delete power")
    assert text_of(watcher) == before
    window.open("/").locator("#piece-matrix", has_not_text="power").wait_for()
    assert window.complaints == []
