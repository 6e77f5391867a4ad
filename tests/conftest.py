"""Shared by all tests: their selection and order, reasons for skipping, golden files, and a bare Debian."""

from __future__ import annotations

import gc
import json
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from hashell.start import collect_less_often
from tests import isolation
from tests.install.debian import Debian, in_memory
from tests.needs import missing
from tests.searches import tries
from tests.sizes import Part, files_of_parts, group_of, part_of, rank_of, short_run


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--rewrite", action="store_true", help="write golden files anew instead of comparing with them")
    parser.addoption("--short", action="store_true", help="run only the short selection (tests/sizes.py)")
    parser.addoption("--part", choices=[part.value for part in Part], help="run only this part of all tests")
    parser.addoption("--list-parts", type=Path, metavar="FILE", help="write how many tests each part has in each file")


def pytest_configure(config: pytest.Config) -> None:
    """Restore SIGINT: a background run ignores it, and the programs that tests interrupt would inherit that."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    collect_less_often()  # With thousands of tests and syntax trees in memory, each search takes long.
    # How long an example takes says more about the machine's load than about the code.
    settings.register_profile(
        "untimed", max_examples=tries(100), deadline=None, suppress_health_check=[HealthCheck.too_slow]
    )
    settings.load_profile("untimed")
    config.pluginmanager.register(isolation)


def pytest_itemcollected(item: pytest.Item) -> None:
    if part_of(item).is_in_real_time and (group := group_of(item)):
        item.add_marker(pytest.mark.xdist_group(group))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Select the tests, and put them in order."""
    part = config.getoption("--part")
    sized = short_run(items) if config.getoption("--short") else items
    selected = {item for item in sized if part in (None, part_of(item))}
    config.hook.pytest_deselected(items=[item for item in items if item not in selected])
    items[:] = sorted((item for item in items if item in selected), key=rank_of)
    if config.getoption("--short"):  # Its real failover mostly waits, so the other tests run meanwhile.
        items.sort(key=lambda item: not part_of(item).is_in_real_time)
    if listing := config.getoption("--list-parts"):
        listing.write_text(json.dumps(files_of_parts(items)))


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
