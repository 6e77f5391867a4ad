"""What every page has to pass in a browser."""

from __future__ import annotations

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page


RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]
COLOURS = {"type": "rule", "values": ["color-contrast", "link-in-text-block"]}
BRIEF = {"resultTypes": ["violations"], "reporter": "no-passes"}
"""Otherwise axe describes each element that has passed each rule."""


def check_for_everybody(page: Page) -> None:
    """Screen readers, both colour schemes, and phones."""
    page.emulate_media(color_scheme="light")
    found = Axe().run(page, options={"runOnly": RULES, **BRIEF})
    assert found.violations_count == 0, found.generate_report()
    page.emulate_media(color_scheme="dark")
    assert page.evaluate("options => axe.run(options)", {"runOnly": COLOURS, **BRIEF})["violations"] == []
    page.set_viewport_size({"width": 390, "height": 844})
    width = page.evaluate("document.documentElement.scrollWidth")
    page.set_viewport_size({"width": 1440, "height": 900})
    assert width <= 390, "a phone would have to scroll sideways"
