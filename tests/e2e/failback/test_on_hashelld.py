"""Failbacks on three real daemons."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.e2e.failback.steps import NAMES, STEPS, Site
from tests.labs.loopback import LoopbackCluster, Ran, environment


pytestmark = [pytest.mark.slow, pytest.mark.needs("heartbeat:Delay")]
TIMERS = {"warntime": "1s", "deadtime": "2s", "initdead": "10s"}


class Daemons(Site):
    agents = "ocf:hashell"

    def __init__(self, cluster: LoopbackCluster) -> None:
        self.cluster = cluster

    def shell_on(self, node: str, *words: str, text: str = "") -> Ran:
        return self.cluster[node].shell(*words, text=text)

    def report(self) -> dict:
        return self.cluster[self.seer].status()

    def begin(self, *words: str) -> subprocess.Popen[str]:
        program = (sys.executable, "-m", "hashell", "--socket", str(self.cluster[self.seer].socket))
        return subprocess.Popen((*program, *words), stdout=subprocess.PIPE, text=True, env=environment())

    def tell(self, shell: subprocess.Popen[str], number: signal.Signals) -> None:
        shell.send_signal(number)

    def crash(self, node: str) -> None:
        self.cluster[node].end(signal.SIGKILL)
        for state in self.cluster[node].folder.rglob("*.state"):
            state.unlink()

    def state_of(self, node: str, resource: str) -> Path:
        return next(self.cluster[node].folder.rglob(f"Dummy-{resource}.state"))

    def boot(self, node: str) -> None:
        self.cluster[node].start()
        self.cluster.await_online(*NAMES, seen_by=self.seer)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with LoopbackCluster(tmp_path_factory.mktemp("failback"), timers=TIMERS) as cluster:
        cluster.start()
        cluster["node1"].shell("configure", "property", "stonith-enabled=false").ok()
        made = Daemons(cluster)
        made.set_up()
        yield made


@pytest.mark.release
@pytest.mark.parametrize("step", STEPS)
def test_a_failback(site: Site, step: Callable[[Site], None]):
    step(site)
