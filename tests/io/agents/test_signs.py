"""Real processes as signs of life."""

from __future__ import annotations

import select
import subprocess
from collections.abc import Iterator
from contextlib import closing

import pytest

from hashelld.agents.signs import ProcessSign
from hashelld.core.effects import Watch
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.signs import Signs
from hashelld.io.clock import Clock
from hashelld.model.ids import ResourceId


WEB = ResourceId("web")


@pytest.fixture
def signs() -> Iterator[Signs]:
    with closing(Signs(OpenFiles())) as made:
        yield made


@pytest.fixture
def process() -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as made:
        yield made


def seen_now(process: subprocess.Popen[bytes]) -> Watch:
    return Watch(WEB, ProcessSign(process.pid), Clock().now())


def test_a_death_is_reported_once_even_if_nobody_reaps_the_process(signs: Signs, process: subprocess.Popen[bytes]):
    assert signs.watch(seen_now(process)) is None
    assert signs.on_ready() == []
    process.kill()
    assert select.select([signs], [], [], 120)[0]
    assert [(one.resource, one.sign) for one in signs.on_ready()] == [(WEB, ProcessSign(process.pid))]
    assert signs.on_ready() == []


def test_a_process_that_has_gone_already_is_reported_at_once(signs: Signs, process: subprocess.Popen[bytes]):
    effect = seen_now(process)
    process.communicate()
    assert signs.watch(effect) is not None


def test_a_process_that_is_younger_than_the_monitor_is_another_one(signs: Signs, process: subprocess.Popen[bytes]):
    assert signs.watch(Watch(WEB, ProcessSign(process.pid), seen_ms=1)) is not None
    process.communicate()
    assert signs.on_ready() == []


def test_a_watch_that_has_ended_reports_nothing(signs: Signs, process: subprocess.Popen[bytes]):
    signs.watch(seen_now(process))
    signs.watch(Watch(WEB, None))
    process.communicate()
    assert signs.on_ready() == []


def test_watches_leave_most_handles_to_agents(process: subprocess.Popen[bytes]):
    files = OpenFiles()
    files.limit = 8
    with closing(Signs(files)) as signs:
        signs.watch(seen_now(process))
        with pytest.raises(OSError, match="limit of open files"):
            signs.watch(Watch(ResourceId("other"), ProcessSign(process.pid)))
