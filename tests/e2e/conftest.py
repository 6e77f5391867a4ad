"""A fixture for the end-to-end tests: the source tree of the last release."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.released.releases import LAST_RELEASE, unpack


@pytest.fixture(scope="session")
def released(pytestconfig: pytest.Config) -> Path:
    """The last release. A test is skipped if git does not have it."""
    return unpack(LAST_RELEASE, pytestconfig.cache.mkdir("released"))
