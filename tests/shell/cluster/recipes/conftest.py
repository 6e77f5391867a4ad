"""Nodes whose files lie in a folder of the test."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.shell.cluster.recipes.nodes import Nodes


@pytest.fixture
def nodes(tmp_path: Path) -> Nodes:
    return Nodes(tmp_path)
