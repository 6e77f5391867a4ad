"""Shared by all tests: their tiers, reasons for skipping, golden files, and a bare Debian."""

from __future__ import annotations

import gc
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from hashell.start import collect_less_often
from tests.install.debian import Debian, in_memory
from tests.needs import missing


pytest_plugins = ["tests.isolation", "tests.tiers"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--rewrite", action="store_true", help="write golden files anew instead of comparing with them")


def pytest_configure() -> None:
    """Restore the signals that a background run ignores: the programs that tests interrupt would inherit that."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:
        signal.signal(signal.SIGHUP, lambda *_: None)  # The run itself still outlasts its terminal.
    collect_less_often()  # With thousands of tests and syntax trees in memory, each search takes long.
    # How long an example takes says more about the machine's load than about the code.
    settings.register_profile("untimed", deadline=None, suppress_health_check=[HealthCheck.too_slow])
    settings.load_profile("untimed")


def pytest_collection_finish() -> None:
    """The collected tests stay until the end, so Python need not search them for garbage."""
    gc.freeze()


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


@pytest.fixture(scope="session")
def memory(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A folder in memory for the systems and the disks of machines."""
    with in_memory(tmp_path_factory.mktemp("install") / "memory") as folder:
        yield folder


@pytest.fixture(scope="session")
def debian(memory: Path) -> Debian:
    """A bare Debian 12, with new package lists. Copy it before you change it."""
    made = Debian(memory / "debian")
    made.build()
    return made
