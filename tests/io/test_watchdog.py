"""Watchdogs: the behaviour of both kinds, and which processes the parent process kills."""

from __future__ import annotations

import errno
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from hashelld.io.agents.journal import read_stat
from hashelld.io.supervisor import ENDED, PipeWatchdog, Vigil
from hashelld.io.watchdog import PETS_IN_TIMEOUT, DeviceWatchdog, Watchdog, has_nowayout
from tests.io.build import until


ROOT = Path(__file__).resolve().parents[2]
TIMEOUT_MS = 8_000
LIMIT_S = 60
STEP_MS = TIMEOUT_MS // PETS_IN_TIMEOUT


class Rig:
    """A watchdog and what it did: `pet`, `end` and `disarm`, in order."""

    def __init__(self, watchdog: Watchdog, seen: Callable[[], list[str]]) -> None:
        self.watchdog = watchdog
        self.seen = seen


class Timeouts:
    """Records the timeouts that are set for a device."""

    def __init__(self, shortest_s: int = 1) -> None:
        self.asked: list[int] = []
        self._shortest_s = shortest_s

    def __call__(self, handle: int, seconds: int) -> int:
        del handle
        self.asked.append(seconds)
        return max(seconds, self._shortest_s)


def device(folder: Path) -> Iterator[Rig]:
    path, timeouts = folder / "watchdog", Timeouts()
    path.touch()

    def seen() -> list[str]:
        words = ["disarm" if byte == ord("V") else "pet" for byte in path.read_bytes()]
        return [*words, *("end" for asked in timeouts.asked if asked == 1)]

    yield Rig(DeviceWatchdog(str(path), TIMEOUT_MS, timeouts), seen)


def pipe(folder: Path) -> Iterator[Rig]:
    del folder
    source, end = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    heard = bytearray()
    words = {ord("p"): "pet", ord("e"): "end", ord("V"): "disarm"}

    def seen() -> list[str]:
        with suppress(BlockingIOError):
            heard.extend(os.read(source, 4_096))
        return [words[byte] for byte in heard]

    yield Rig(PipeWatchdog(end, TIMEOUT_MS), seen)
    os.close(source)
    os.close(end)


@pytest.fixture(params=[device, pipe])
def rig(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Rig]:
    yield from request.param(tmp_path)


def test_nothing_happens_before_it_is_armed(rig: Rig) -> None:
    rig.watchdog.pet(0)
    rig.watchdog.disarm()
    assert rig.seen() == []


def test_it_is_petted_often_enough_but_not_in_every_turn(rig: Rig) -> None:
    rig.watchdog.arm()
    before = len(rig.seen())
    for now in range(0, TIMEOUT_MS, STEP_MS // 10):
        rig.watchdog.pet(now)
    assert rig.seen()[before:] == ["pet"] * PETS_IN_TIMEOUT


def test_it_is_armed_once(rig: Rig) -> None:
    rig.watchdog.arm()
    first = rig.seen()
    rig.watchdog.arm()
    assert rig.seen() == first


def test_a_daemon_that_exits_cleanly_disarms_it(rig: Rig) -> None:
    rig.watchdog.arm()
    rig.watchdog.pet(0)
    rig.watchdog.disarm()
    rig.watchdog.pet(TIMEOUT_MS)
    assert rig.seen()[-1] == "disarm"


@pytest.mark.parametrize(("longest_s", "last_s"), [(600, 120), (39, 30), (8, 8)])
def test_a_device_that_cannot_be_stopped_leaves_time_for_a_restart(tmp_path: Path, longest_s: int, last_s: int) -> None:
    taken = []

    def set_timeout(_handle: int, seconds: int) -> int:
        if seconds > longest_s:
            raise OSError(errno.EINVAL, "too long")
        taken.append(seconds)
        return seconds

    (tmp_path / "watchdog").touch()
    watchdog = DeviceWatchdog(str(tmp_path / "watchdog"), TIMEOUT_MS, set_timeout, has_nowayout=True)
    watchdog.arm()
    watchdog.disarm()
    assert taken[-1] == last_s
    watchdog.arm()
    watchdog.end()
    watchdog.disarm()
    assert taken[-2:] == [TIMEOUT_MS // 1_000, 1]


def test_nowayout_is_read_from_sysfs_by_the_numbers_of_the_device(tmp_path: Path) -> None:
    file = tmp_path / "dev/char/1:3/nowayout"
    file.parent.mkdir(parents=True)
    assert not has_nowayout(os.devnull, tmp_path)
    for text in "01":
        file.write_text(f"{text}\n")
        assert has_nowayout(os.devnull, tmp_path) == (text == "1")
    assert not has_nowayout("/no/such", tmp_path)


def test_after_end_it_is_neither_petted_nor_disarmed(rig: Rig) -> None:
    rig.watchdog.arm()
    rig.watchdog.end()
    told = rig.seen()
    assert told[-1] == "end"
    rig.watchdog.pet(TIMEOUT_MS)
    rig.watchdog.disarm()
    assert rig.seen() == told


def test_a_device_is_not_opened_before_it_is_armed(tmp_path: Path) -> None:
    """Opening it would pet a device that an earlier daemon left running."""
    watchdog = DeviceWatchdog(str(tmp_path / "absent"), TIMEOUT_MS, Timeouts())
    with pytest.raises(FileNotFoundError):
        watchdog.arm()


def test_a_file_that_is_not_a_watchdog_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.touch()
    with pytest.raises(OSError, match="ioctl"):
        DeviceWatchdog(str(path), TIMEOUT_MS).arm()


def test_a_device_with_a_longer_timeout_is_refused_and_closed(tmp_path: Path) -> None:
    """The other nodes rely on the configured timeout."""
    path = tmp_path / "watchdog"
    path.touch()
    with pytest.raises(OSError, match="its shortest timeout is 60 s, but the configured one is 8 s"):
        DeviceWatchdog(str(path), TIMEOUT_MS, Timeouts(shortest_s=60)).arm()
    assert path.read_bytes() == b"V"


def test_when_the_parent_has_to_kill_everything() -> None:
    vigil = Vigil(1_000)
    assert (vigil.is_armed, vigil.deadline(), vigil.is_due(99_999)) == (False, None, False)
    vigil.on_read(5, b"")
    assert not vigil.is_armed
    vigil.on_read(10, b"pp")
    assert (vigil.is_armed, vigil.deadline()) == (True, 1_010)
    vigil.on_read(900, b"p")
    assert not vigil.is_due(1_899)
    assert vigil.is_due(1_900)
    vigil.on_read(950, b"pV")
    assert (vigil.is_armed, vigil.is_due(99_999)) == (False, False)
    vigil.on_read(960, b"p")
    vigil.on_read(970, b"pe")
    assert vigil.is_due(971)


PROGRAM = """
import os, subprocess, sys
from threading import Event
from hashelld.io.clock import Clock
from hashelld.io.supervisor import supervised

def body(watchdog):
    script = "setsid sh -c 'sleep 600 >/dev/null 2>&1 & echo $! $$; exec sleep 600 >/dev/null 2>&1' & exit 0"
    agent = subprocess.Popen(["sh", "-c", script], stdout=subprocess.PIPE, start_new_session=True, text=True)
    words = agent.stdout.readline().split()
    if sys.argv[1] not in ("unarmed", "idle"):
        watchdog.arm()
    print(os.getpid(), *words, flush=True)
    if sys.argv[1] == "disarm":
        watchdog.disarm()
    if sys.argv[1] == "end":
        watchdog.end()
    if sys.argv[1] in ("hang", "end", "idle"):
        Event().wait()
    return 7

os.register_at_fork(after_in_parent=sys.stdin.readline)
sys.exit(supervised(1_000, Clock(), "/a/state/of/nobody", body, realtime=False))
"""


class Family:
    """A parent, its child, and two processes that detached themselves from an agent of the child."""

    def __init__(self, what: str, early_signal: int = 0) -> None:
        """The parent stands still right after its fork until the child runs. It gets `early_signal` at that point."""
        self._parent = subprocess.Popen(
            [sys.executable, "-c", PROGRAM, what],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env={**os.environ, "PYTHONPATH": str(ROOT)},
        )
        assert self._parent.stdout is not None
        self.child, *self.detached = (int(word) for word in self._parent.stdout.readline().split())
        assert len(self.detached) == 2
        self.kill(early_signal)
        print(file=self._parent.stdin, flush=True)

    def end(self) -> tuple[int, str]:
        """Wait for the parent's end. Returns its exit code and messages."""
        code = self._parent.wait(LIMIT_S)
        assert self._parent.stderr is not None
        return code, self._parent.stderr.read()

    def living(self) -> list[int]:
        return [pid for pid in self.detached if is_alive(pid)]

    def end_all(self) -> None:
        """Clean up."""
        self._parent.kill()
        self._parent.communicate()
        for pid in self.living():
            os.kill(pid, signal.SIGKILL)

    def kill(self, number: int) -> None:
        os.kill(self._parent.pid, number)


def is_alive(pid: int) -> bool:
    found = read_stat(pid)
    return found is not None and found.state not in "ZX"


@pytest.fixture
def family() -> Iterator[Callable[..., Family]]:
    made: list[Family] = []

    def make(what: str, early_signal: int = 0) -> Family:
        made.append(Family(what, early_signal))
        return made[-1]

    yield make
    for one in made:
        one.end_all()


@pytest.mark.parametrize("what", ["hang", "end"])
def test_a_daemon_that_hangs_or_asks_for_it_is_killed_with_all_its_processes(
    family: Callable[[str], Family], what: str
) -> None:
    found = family(what)
    code, messages = found.end()
    assert code == ENDED
    assert "all its processes were killed" in messages
    assert found.living() == []
    assert not is_alive(found.child)


def test_a_suspended_daemon_is_killed(family: Callable[[str], Family]) -> None:
    found = family("hang")
    os.kill(found.child, signal.SIGSTOP)
    assert found.end()[0] == ENDED
    assert found.living() == []


def test_if_the_daemon_is_killed_its_resources_are_killed_too(family: Callable[[str], Family]) -> None:
    found = family("hang")
    os.kill(found.child, signal.SIGKILL)
    assert found.end()[0] == ENDED
    assert found.living() == []


@pytest.mark.parametrize("what", ["disarm", "unarmed"])
def test_resources_keep_running_after_the_daemon_exits_cleanly(family: Callable[[str], Family], what: str) -> None:
    found = family(what)
    assert found.end()[0] == 7
    assert len(found.living()) == 2


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGUSR1])
def test_signals_reach_the_daemon_and_its_parent_ends_with_it(
    family: Callable[[str], Family], number: signal.Signals
) -> None:
    found = family("hang")
    found.kill(number)
    assert found.end()[0] == ENDED  # This body has no signal handler, so the signal ended it.
    assert not is_alive(found.child)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGUSR1])
def test_a_signal_right_after_the_fork_reaches_the_daemon(
    family: Callable[[str, int], Family], number: signal.Signals
) -> None:
    found = family("idle", number)  # The watchdog is not armed, so only the signal can end the daemon.
    assert found.end()[0] == 128 + number


def test_a_daemon_does_not_outlive_its_parent(family: Callable[[str], Family]) -> None:
    found = family("hang")
    found.kill(signal.SIGKILL)
    until(lambda: not is_alive(found.child))
