"""Measures one fault on one stack, in a process with its own mount namespace, so that no mount outlives it."""

from __future__ import annotations

import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path

import msgspec

from tests.bench.sick.clusters import cluster_for
from tests.bench.sick.faults import FAULTS, Fault
from tests.bench.sick.outside import Census, Client, note
from tests.bench.sick.results import Result
from tests.bench.sick.steps import OFF_S, Scene, await_idle, configure, on_all
from tests.labs.hosts.frameswitch import NAMESPACES
from tests.labs.hosts.netns import command
from tests.labs.loopback import environment
from tests.labs.waiting import let_pass, wait_until


TIMELINE, RESULT = "timeline.txt", "result.json"
BEGINS = "the fault begins"
READY_LIMIT_S = 90.0
STEADY_S = 3.0
"""A service counts as running when it has served for this long."""
SETTLED_S = 15.0
"""A cell ends when the client is served, and nothing has changed for this long. Each monitor has run by then."""
LOOK_S = 0.5


class Cell:
    """The process that measures. Its folder gets a timeline, the hosts' logs, and the result."""

    def __init__(self, fault: str, stack: str, parent: Path) -> None:
        self.fault, self.stack = fault, stack
        self.folder = parent / f"{fault}.{stack.replace('/', '-')}"
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        words = ["unshare", "--mount", sys.executable, "-m", __name__, fault, stack, str(self.folder)]
        with (self.folder / TIMELINE).open("w") as log:
            self.process = subprocess.Popen(words, stdout=log, stderr=log, env=environment(), start_new_session=True)

    def timeline(self) -> str:
        """What it has seen so far, and its error."""
        return (self.folder / TIMELINE).read_text(errors="replace")

    def has_begun(self) -> bool:
        """Is the cluster set up?"""
        return BEGINS in self.timeline()

    def result(self) -> Result | None:
        """Wait for its end. None if it could not measure."""
        self.process.wait()
        file = self.folder / RESULT
        return msgspec.json.decode(file.read_bytes(), type=Result) if file.exists() else None

    def close(self) -> None:
        """End it, and wait until it has removed its hosts."""
        self.process.terminate()
        self.process.wait()


def _main(fault: Fault, stack: str, kept: Path) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    note("the hosts boot")
    with tempfile.TemporaryDirectory(prefix="hashell-sick-") as folder, ExitStack() as exits:
        for path in (folder, str(NAMESPACES)):
            command("mount", "--mkdir", "-t", "tmpfs", "-o", "size=1500m,mode=755", "cell", path)
            exits.callback(command, "umount", "--lazy", path)
        with cluster_for(fault, stack, Path(folder), kept) as lab:
            scene = Scene(lab, fault.service, lab[lab.dc()], exits)
            (kept / RESULT).write_bytes(msgspec.json.encode(_measure(fault, scene)))
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            _note_status(scene)


def _measure(fault: Fault, scene: Scene) -> Result:
    lab, service, sick = scene.lab, scene.service, scene.sick.name
    for step in (on_all(service.install), *fault.before_start, configure(service.configuration)):
        step(scene)
    with Client(lab, service) as client, Census(lab, service) as census:
        wait_until(lambda: client.was_served_for(STEADY_S), READY_LIMIT_S, "the client is served", LOOK_S)
        for step in (*fault.after_start, await_idle):
            step(scene)
        wait_until(lambda: scene.run(sick, service.ready).code == 0, READY_LIMIT_S, "the standbys are ready", STEADY_S)
        wait_until(lambda: client.was_served_for(STEADY_S), READY_LIMIT_S, "the client is still served", LOOK_S)
        assert not census.off
        assert all(hosts == [sick] for hosts in census.holders.values()), census.holders

        note(f"{BEGINS} on {sick}")
        earlier_s, began = client.outage_s, time.monotonic()
        for step in fault.steps:
            step(scene)
        note("its last step is done")
        _watch(fault, scene, client, census)
        return Result(
            copies=census.copies,
            fencings=len(census.off),
            outage_s=round(client.outage_s - earlier_s, 1) if client.was_served_for(STEADY_S) else None,
            watched_s=int(time.monotonic() - began),
        )


def _watch(fault: Fault, scene: Scene, client: Client, census: Census) -> None:
    began = time.monotonic()
    while (now := time.monotonic()) < began + fault.limit_s:
        is_quiet = now - max(began, census.changed_at) >= SETTLED_S
        if now >= began + fault.watch_s and is_quiet and client.was_served_for(SETTLED_S):
            return
        if fault.reboots and now - census.changed_at >= OFF_S:
            for name, boots in tuple(census.off):
                if scene.lab[name].boots == boots:
                    note(f"{name} boots")
                    scene.lab[name].boot()
        let_pass(LOOK_S)
    if client.is_served:  # It may have only just come back.
        let_pass(STEADY_S)


def _note_status(scene: Scene) -> None:
    with suppress(AssertionError, subprocess.TimeoutExpired):  # The host is off, or its cluster does not answer.
        note(f"the status at the end:\n{scene.lab.shell(scene.others[-1], 'status', limit_s=10).out}")


if __name__ == "__main__":
    _main(FAULTS[sys.argv[1]], sys.argv[2], Path(sys.argv[3]))
