"""A state is examined once, and a report from what was kept is always the one that new plans would give."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

import hashelld
from hashell.status.kept import Kept
from hashell.status.overview import report_of
from hashelld.cib.document import Cib
from hashelld.cib.view import TicketState
from hashelld.wire.client import StatusIs, view_of
from hashelld.wire.drops import Dropped
from hashelld.wire.self_check import AGENT, Lack, SelfCheck
from tests.sim.obstacles.site import Site
from tests.sim.snapshots import built_once


PRINT_KEY = """
import sys, msgspec
from hashell.status.kept import Kept, Past, StatusIs
from hashelld.cib.document import Cib
from hashelld.wire.client import view_of
status = msgspec.msgpack.decode(sys.stdin.buffer.read(), type=StatusIs)
print(Kept.key_of(view_of(status, Cib()), status, Past()))
"""


@built_once
def new_site() -> Site:
    return Site()


def state_of(site: Site) -> tuple[StatusIs, Cib]:
    session = site.session()
    return session.status(), session.applied().cib


def plans(cache: Path | Kept, status: StatusIs, cib: Cib, *, has_time: bool = True) -> bool:
    """Does a check after a status have to plan for losses? In any case both get the right answer."""
    asked = []

    def kept() -> Kept:
        return Kept(str(cache)) if isinstance(cache, Path) else cache

    def go_on() -> bool:
        asked.append(True)
        return has_time

    assert report_of(status, cib, kept=kept()) == report_of(status, cib)
    found = report_of(status, cib, kept=kept(), secret_flaw=str, has_time=go_on)
    assert found == report_of(status, cib, secret_flaw=str, has_time=lambda: has_time)
    return bool(asked)


def test_clocks_and_counters_are_always_read_anew(tmp_path: Path) -> None:
    status, cib = state_of(new_site())
    plans(tmp_path, status, cib)
    links = tuple(replace(link, clock_ahead_ms=5_000, silence_ms=7) for link in status.links)
    assert not plans(tmp_path, replace(status, links=links, drops=(Dropped("refused_requests", 3),)), cib)


@pytest.mark.gate
def test_each_state_is_examined_once(tmp_path: Path) -> None:
    site = new_site()
    for line in (
        "configure monitor lone 1s",
        "configure location racks lone rule -inf: rack eq 1",
        "node status-attr n1 set rack 1",
        "resource failcount lone set n3 INFINITY",
        "node standby n3",
        "resource cleanup",
        "node online n3",
        "resource stop disk",
        "resource demote dbs",
    ):
        site.do(line)
        site.world.run(2_000)
        assert plans(tmp_path, *state_of(site)), line
        site.world.run(3_000)
        assert not plans(tmp_path, *state_of(site)), line


def test_what_the_nodes_report_counts(tmp_path: Path) -> None:
    status, cib = state_of(new_site())
    lacking = SelfCheck(lacks=(Lack(kind=AGENT, name="ocf:test:Web", resources=("web",)),))
    for changes in (
        {},
        {"dc": status.links[0].node if status.dc == status.node else status.node},
        {"setup": replace(status.setup, checks={**status.checks, "n2": lacking})},
        {"view": replace(view_of(status, Cib()), tickets={"site": TicketState(is_granted=True)})},
        {"is_restricted": True},
    ):
        status = replace(status, **changes)
        assert plans(tmp_path, status, cib), changes


@pytest.mark.gate
@pytest.mark.parametrize(
    "lines",
    [
        ["configure location late lone rule -inf: '#uname' ne n2 and date gt {soon}"],
        ["resource meta lone set failure-timeout 60s", "resource failcount lone set n1 INFINITY"],
    ],
)
def test_the_time_counts_when_it_decides_something(tmp_path: Path, lines: list[str]) -> None:
    site = new_site()
    soon = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(state_of(site)[0].wall_ms / 1000 + 60))
    site.do(*(line.format(soon=soon) for line in lines))
    status, cib = state_of(site)
    later = (replace(status, wall_ms=status.wall_ms + seconds * 1000) for seconds in (0, 30, 70, 80, 30))
    assert [plans(tmp_path, one, cib) for one in later] == [True, False, True, False, True]


def test_what_was_kept_does_not_count_after_the_code_has_changed(tmp_path: Path) -> None:
    package, status = Path(hashelld.__file__).parent, msgspec.msgpack.encode(state_of(new_site())[0])
    (engine := tmp_path / "hashelld/policy").mkdir(parents=True)
    for source in (package.with_name("hashell"), *package.iterdir(), *(package / "policy").iterdir()):
        if (link := tmp_path / source.relative_to(package.parent)) != engine:
            link.symlink_to(source)

    def key() -> bytes:
        return subprocess.check_output([sys.executable, "-c", PRINT_KEY], input=status, cwd=tmp_path, timeout=120)

    before = key()
    assert key() == before
    (engine / "added_by_an_update.py").touch()
    assert key() != before


def test_an_answer_for_which_there_was_no_time_is_not_kept(tmp_path: Path) -> None:
    state = state_of(new_site())
    assert plans(tmp_path, *state, has_time=False)
    assert plans(tmp_path, *state)


@pytest.mark.parametrize(
    "spoil",
    [
        lambda file: file.write_bytes(file.read_bytes()[:100]),
        lambda file: file.write_bytes(file.read_bytes().replace(b"Started", b"Stopped")),
        lambda file: file.chmod(0o666),
        lambda file: file.symlink_to(file.rename(file.with_name("other"))),
        pytest.param(lambda file: os.chown(file, 1, 1), marks=pytest.mark.needs("root")),
    ],
)
def test_a_file_that_is_damaged_or_not_private_is_replaced(tmp_path: Path, spoil: Callable[[Path], object]) -> None:
    state = state_of(new_site())
    plans(tmp_path, *state)
    (file,) = tmp_path.glob("status-*")
    assert file.stat().st_mode & 0o777 == 0o600
    spoil(file)
    assert [plans(tmp_path, *state) for _ in range(2)] == [True, False]


@pytest.mark.needs("root")
def test_nothing_is_written_into_the_home_of_another_user(tmp_path: Path) -> None:
    (home := tmp_path / "anna").mkdir()
    os.chown(home, 1, 1)
    assert plans(home / ".cache/hashell", *state_of(new_site()))
    assert not [*home.iterdir()]


@pytest.mark.parametrize("folder", [None, "/dev/null/cache"])
def test_a_service_without_a_folder_keeps_the_answer_in_memory(folder: str | None) -> None:
    state, kept = state_of(new_site()), Kept(folder)
    assert [plans(kept, *state) for _ in range(2)] == [True, False]
