"""Fixtures of the tests that run commands on a simulated cluster."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest


@pytest.fixture
def recipes(tmp_path: Path) -> Iterator[Path]:
    """The user's folder of recipes. The one in it is also a file for `apply`."""
    before = dict(os.environ)
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path)
    folder = tmp_path / "hashell" / "scripts"
    folder.mkdir(parents=True)
    (folder / "new.crm").write_text("#: A new resource\nprimitive new ocf:test:Dummy\n")
    yield folder
    os.environ.clear()  # The level `options` sets variables.
    os.environ.update(before)
