"""The pages on a laptop's screen, for a cluster with long names and an eventful history."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser

from hashell.language.lower import read_cib
from hashell.web.server.context import Limits
from hashelld.model.ids import NodeId
from hashelld.model.incident import DONE, FAILED, FENCING, OUTAGE, Incident
from tests.shell.memory import NODES, NOON_MS, WEB
from tests.web.browser.conftest import Window
from tests.web.pages.scene import PAGES
from tests.web.server.site import Site


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("chromium")]

DEVICES = "".join(
    f"primitive management-board-{node} stonith:fence_ipmilan pcmk_host_list={node}\n"
    f"location management-board-{node}-elsewhere management-board-{node} -inf: {node}\n"
    for node in NODES
)
SERVICES = """
primitive customer-database-primary ocf:test:Dummy
order customer-database-before-the-web-server Mandatory: customer-database-primary web
colocation web-server-with-the-customer-database 50: web customer-database-primary
location database-not-on-node3 customer-database-primary -inf: node3
colocation apps-apart -10: apps web
"""
CUT_OFF = """() => [...document.querySelectorAll("table")]
    .filter(table => table.offsetWidth > table.parentElement.clientWidth + 1).map(table => table.innerText)"""
LOOK = "link => [getComputedStyle(link).color, getComputedStyle(link).textDecorationLine]"


@pytest.fixture(scope="module")
def laptop(chromium: Browser) -> Iterator[Window]:
    with Site(limits=Limits()) as site, chromium.new_context(viewport={"width": 1280, "height": 800}) as context:
        site.cluster.cib = read_cib(WEB.replace("enabled=false", "enabled=true") + DEVICES + SERVICES)[0]
        site.cluster.settle()
        site.cluster.incidents = tuple(
            Incident(
                id=f"{kind}-{outcome}",
                kind=kind,
                at_ms=NOON_MS - 90_000,
                ended_ms=NOON_MS - 77_500,
                resource="customer-database-primary" if kind == OUTAGE else "",
                node=NodeId("node1"),
                operation="reboot",
                device="management-board-node1",
                by="node2",
                outcome=outcome,
                reason="node1 was lost while customer-database-primary was running there",
                error="Unable to obtain correct plug status or plug is not available, and the connection timed out",
            )
            for kind, outcome in ((FENCING, FAILED), (FENCING, DONE), (OUTAGE, ""))
        )
        yield Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}")


@pytest.mark.parametrize("address", PAGES)
def test_every_table_fits(laptop: Window, address: str) -> None:
    page = laptop.open(address)
    assert page.evaluate(CUT_OFF) == []
    assert page.evaluate("document.documentElement.scrollWidth") <= 1280


def test_the_names_of_nodes_look_like_those_of_resources(laptop: Window) -> None:
    table = laptop.open("/").locator(".matrix")
    node, resource = (table.get_by_role("link", name=name, exact=True).evaluate(LOOK) for name in ("node1", "web"))
    assert node == resource
    assert "underline" in node


@pytest.mark.parametrize("width", [1280, 390])
def test_the_overview_of_many_resources_is_short_and_can_be_searched(chromium: Browser, width: int) -> None:
    with Site(limits=Limits()) as site, chromium.new_context(viewport={"width": width, "height": 800}) as context:
        site.cluster.cib = read_cib(WEB + "".join(f"primitive shop-{at:03} ocf:test:Dummy\n" for at in range(200)))[0]
        site.cluster.settle()
        page = Window(context.new_page(), f"http://127.0.0.1:{site.port}/sign-in?key={site.key()}").open("/")
        shops = page.locator("#piece-matrix").get_by_role("link", name="shop-")
        assert page.evaluate("document.documentElement.scrollHeight") < 2400
        assert shops.count() == 200
        page.get_by_role("searchbox").fill("shop-19")
        page.keyboard.press("Enter")
        page.get_by_text("10 of 203 resources").wait_for()
        assert shops.count() == 10
