"""Fills in a form as a browser does: it reads the fields of the page, and sends all of them back."""

from __future__ import annotations

import re
from collections.abc import Mapping

from lxml import etree

from tests.web.pages.scene import Reader
from tests.web.server.site import Answer, Browser


class Filling:
    """An open form. `seen` has all that the server has sent for it."""

    def __init__(self, browser: Browser, address: str, answers: Mapping[str, str] | None = None) -> None:
        self.browser = browser
        self.fields: dict[str, str] = {}
        self.options: dict[str, list[str]] = {}
        self.required: list[str] = []
        page = browser.get(address)
        assert page.status == 200, (address, Reader(page.text).text)
        self.seen = page.text
        for element in etree.HTML(page.text).iterfind(".//form[@id='editor']//*"):
            self._take(element.tag, element.attrib)
        self.fields |= answers or {}

    def _take(self, tag: str, found: Mapping[str, str]) -> None:
        name, value = found.get("name") or "", found.get("value") or ""
        if tag in ("input", "select"):
            self._select = name if tag == "select" else ""
            self.required += [name] if "required" in found else []
        if tag == "input" and found.get("type") != "checkbox" and "disabled" not in found:
            self.fields[name] = value
        elif tag == "option" and self._select:
            self.options.setdefault(self._select, []).append(value)
            if "selected" in found or self._select not in self.fields:
                self.fields[self._select] = value

    def send(self, step: str) -> Answer:
        answer = self.browser.post(f"/form/{step}", **self.fields)
        assert answer.status == 200, answer.text
        self.seen += answer.text
        return answer

    def errors(self) -> dict[str, str]:
        """By the key of the field."""
        return {one["field"]: one["text"] for one in self.send("check").json["remarks"] if one["is_error"]}

    def command(self) -> str:
        return self.send("check").json["command"]

    def preview(self) -> str:
        html = self.send("question").text
        self.fields |= re.findall(r'name="(version|stakes)" value="([^"]*)"', html)
        return Reader(html).text

    def run(self) -> str:
        return Reader(self.send("run").text).text

    def save(self) -> None:
        asked = self.preview()
        assert "The cluster would" in asked, asked
        done = self.run()
        assert done.startswith("Done"), done
