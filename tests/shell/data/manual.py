"""The Python programs in hashell-api(7)."""

from __future__ import annotations

import re

from tests.tidy.sources import ROOT


def programs() -> list[str]:
    page = (ROOT / "man" / "hashell-api.7.md").read_text(encoding="utf-8")
    return re.findall(r"```python\n(.*?)```", page, re.DOTALL)


def check_printed(first: str, second: str) -> None:
    """What the two programs print, one after the other, on a cluster without `reports`."""
    assert re.search(r"^would: start reports on node\d$", first, re.MULTILINE), first
    assert re.search(r"^reports Started node\d$", first, re.MULTILINE), first
    problem, event = second.splitlines()
    assert problem == "1 reports unknown-parameter"
    assert "reports" in event
