"""Fixtures for the end-to-end tests: the source trees of releases. Tests are skipped if git does not have them."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.released.releases import RELEASES, cases_of, unpack


@pytest.fixture(scope="session", params=cases_of(RELEASES))
def released(request: pytest.FixtureRequest, pytestconfig: pytest.Config) -> Path:
    """Each release in turn."""
    return unpack(request.param, pytestconfig.cache.mkdir("released"))


@pytest.fixture(scope="session")
def first_release(pytestconfig: pytest.Config) -> Path:
    return unpack(RELEASES[0], pytestconfig.cache.mkdir("released"))


@pytest.fixture(scope="session")
def second_release(pytestconfig: pytest.Config) -> Path:
    return unpack(RELEASES[1], pytestconfig.cache.mkdir("released"))
