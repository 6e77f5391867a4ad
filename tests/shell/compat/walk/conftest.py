"""The folder of the walk's scene."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.shell.compat.walk.scene import prepare


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    """A folder with the agents of the scene, in which the shadows are among its files. A test may set variables."""
    before = dict(os.environ)
    prepare(tmp_path)
    os.environ.update(OCF_ROOT=str(tmp_path), CIB_shadow_dir=str(tmp_path / "files"))
    yield tmp_path
    os.environ.clear()
    os.environ.update(before)
