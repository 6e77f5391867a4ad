"""Shared by all tests: their selection and order, reasons for skipping, and the option that rewrites golden files."""

from __future__ import annotations

import fcntl
import signal
from collections.abc import Generator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from hashell.start import collect_less_often
from tests import isolation
from tests.needs import missing
from tests.sizes import short_run


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--rewrite", action="store_true", help="write golden files anew instead of comparing with them")
    parser.addoption("--short", action="store_true", help="run only the short selection (tests/sizes.py)")


def pytest_configure(config: pytest.Config) -> None:
    """Restore SIGINT: a background run ignores it, and the programs that tests interrupt would inherit that."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    collect_less_often()  # With thousands of tests and syntax trees in memory, each search takes long.
    # How long an example takes says more about the machine's load than about the code.
    settings.register_profile("untimed", deadline=None, suppress_health_check=[HealthCheck.too_slow])
    settings.load_profile("untimed")
    config.pluginmanager.register(isolation)


def is_slow(item: pytest.Item) -> bool:
    return item.get_closest_marker("slow") is not None


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Select the tests, and put the slow ones last."""
    if config.getoption("--short"):
        selected = dict.fromkeys(short_run(items))
        config.hook.pytest_deselected(items=[item for item in items if item not in selected])
        items[:] = selected
    items.sort(key=is_slow)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Workers run slow tests one at a time, since clusters in real time share the machine."""
    with Path(__file__).open() as lock:
        if is_slow(item):
            fcntl.flock(lock, fcntl.LOCK_EX)
        return (yield)


def pytest_runtest_setup(item: pytest.Item) -> None:
    for marker in item.iter_markers("needs"):
        for thing in marker.args:
            reason = missing(thing)
            if reason:
                pytest.skip(reason)


@pytest.fixture
def rewrite(request: pytest.FixtureRequest) -> bool:
    """Are golden files rewritten (`--rewrite`, `python -m tests.check --fix`)?"""
    return bool(request.config.getoption("--rewrite"))
