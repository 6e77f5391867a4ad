"""A plug-in for pytest that prints what the marker `option` of each collected test says."""

from __future__ import annotations

import sys
from typing import Final

import pytest


PREFIX: Final = "option: "


def pytest_collection_finish(session: pytest.Session) -> None:
    names = {name for item in session.items for marker in item.iter_markers("option") for name in marker.args}
    sys.stdout.writelines(f"\n{PREFIX}{name}\n" for name in sorted(names))
