"""Plays days on one stack, in a process with its own mount namespace, so that no mount outlives it."""

from __future__ import annotations

import signal
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import msgspec

from tests.bench.ordinary.days import DAYS
from tests.bench.ordinary.links import add_private_link
from tests.bench.ordinary.results import Result, result_of
from tests.bench.ordinary.service import SERVERS, SERVICE, Watch
from tests.bench.pairs import ADDRESS, IPADDR2
from tests.bench.sick.clusters import cluster_for
from tests.bench.sick.faults import Fault
from tests.bench.sick.outside import Client, note
from tests.bench.sick.steps import Scene, await_idle, configure, on_all
from tests.labs.hosts.frameswitch import NAMESPACES
from tests.labs.hosts.netns import command
from tests.labs.loopback import environment
from tests.labs.stacks.servers import HashelldLab
from tests.labs.waiting import TookTooLong, let_pass, wait_until


TIMELINE = "timeline.txt"
CLUSTER = Fault("Nothing is broken", SERVICE, (), root_disk="ext4")
READY_LIMIT_S = 90.0
STEADY_S = 2.0
CALM_S = 12.0
"""Each monitor runs once more after a day, so that what it finds counts for that day."""
LOOK_S = 0.5


class Cell:
    """The process that plays. Its folder gets a timeline, each day's result, and the logs of each cluster."""

    def __init__(self, stack: str, days: Sequence[str], parent: Path) -> None:
        self.stack, self.folder = stack, folder_of(stack, parent)
        self.folder.mkdir(parents=True, exist_ok=True)
        for day in days:
            _file_of(day, self.folder).unlink(missing_ok=True)
        words = ["unshare", "--mount", sys.executable, "-m", __name__, stack, str(self.folder), *days]
        with (self.folder / TIMELINE).open("a") as log:
            self.process = subprocess.Popen(words, stdout=log, stderr=log, env=environment(), start_new_session=True)

    def close(self) -> None:
        """End it, and wait until it has removed its hosts."""
        self.process.terminate()
        self.process.wait()


def folder_of(stack: str, parent: Path) -> Path:
    """Where a stack leaves its results and logs."""
    return parent / stack.replace("/", "-")


def result_in(folder: Path, day: str) -> Result | None:
    """What a day has cost; None if that is not known."""
    with suppress(FileNotFoundError, msgspec.DecodeError):  # It may be being written.
        return msgspec.json.decode(_file_of(day, folder).read_bytes(), type=Result)
    return None


def _file_of(day: str, folder: Path) -> Path:
    return folder / f"{day}.json"


def _main(stack: str, kept: Path, days: list[str]) -> None:
    """A day that could not be measured gets a second try, on a new cluster."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    second_tries = set(days)
    while days:
        try:
            with _serving(stack, kept / f"logs-from-{days[0]}") as scene:
                while days:
                    result = _play(days[0], scene)
                    _file_of(days.pop(0), kept).write_bytes(msgspec.json.encode(result))
                    if result.is_disturbed:
                        break
        except (AssertionError, RuntimeError, OSError, subprocess.SubprocessError):
            traceback.print_exc()
            if days and days[0] in second_tries:
                second_tries.remove(days[0])
            else:
                del days[:1]


@contextmanager
def _serving(stack: str, logs: Path) -> Iterator[Scene]:
    """A new cluster, whose DC runs the service."""
    note("the hosts boot")
    logs.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="hashell-ordinary-") as folder, ExitStack() as exits:
        for path in (folder, str(NAMESPACES)):
            command("mount", "--mkdir", "-t", "tmpfs", "-o", "size=2g,mode=755", "cell", path)
            exits.callback(command, "umount", "--lazy", path)
        with cluster_for(CLUSTER, stack, Path(folder), logs) as lab:
            add_private_link(lab)
            scene = Scene(lab, SERVICE, lab[lab.dc()], exits)
            agent = ADDRESS if isinstance(lab, HashelldLab) else IPADDR2
            on_all(SERVICE.install)(scene)
            configure(SERVICE.configuration.replace("$ADDRESS_AGENT", agent))(scene)
            wait_until(lambda: Watch(lab).is_whole, READY_LIMIT_S, "the service runs", LOOK_S)
            await_idle(scene)
            yield scene


def _play(day: str, scene: Scene) -> Result:
    """A step that fails counts only if nothing was disturbed: it may have needed a service that has moved."""
    lab = scene.lab
    with ExitStack() as exits:
        clients = [exits.enter_context(Client(lab, server)) for server in SERVERS]

        def is_served() -> bool:
            return all(client.was_served_for(STEADY_S) for client in clients)

        wait_until(is_served, READY_LIMIT_S, "the clients are served", LOOK_S)
        watch = exits.enter_context(Watch(lab))
        assert all([copy.host for copy in copies] == [scene.sick.name] for copies in watch.copies.values())
        earlier = {client: client.outage_s for client in clients}

        note(f"{day} begins on {scene.sick.name}")
        has_played = False
        try:
            DAYS[day].play(scene)
            has_played = True
        except (AssertionError, RuntimeError, OSError, subprocess.SubprocessError):
            traceback.print_exc()
        note(f"{day} is over")
        let_pass(CALM_S)
        outage_s = None
        with suppress(TookTooLong):
            wait_until(lambda: watch.is_whole and is_served(), READY_LIMIT_S, "the clients are served again", LOOK_S)
            outage_s = round(max(client.outage_s - earlier[client] for client in clients), 1)
    result = result_of(watch.copies.values(), sum(not lab[name].pid for name in lab.names), outage_s)
    note(f"{day}: {result}")
    assert has_played or result.is_disturbed, f"{day} could not be played"
    return result


if __name__ == "__main__":
    _main(sys.argv[1], Path(sys.argv[2]), sys.argv[3:])
