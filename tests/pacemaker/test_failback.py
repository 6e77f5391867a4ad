"""Failbacks on a running Pacemaker with three nodes and fencing."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.e2e.failback.steps import LIMIT_S, NAMES, STEPS, Site
from tests.labs.loopback import Ran
from tests.labs.pacemaker import PacemakerCluster
from tests.labs.waiting import wait_until


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "corosync", "pacemakerd", "crm_mon", "pacemaker:Dummy", "fence_dummy"),
    pytest.mark.needs("heartbeat:Delay"),
]
PID = "/run/failback.pid"


class Hosts(Site):
    agents = "ocf:pacemaker"

    def __init__(self, cluster: PacemakerCluster) -> None:
        self.cluster = cluster

    def shell_on(self, node: str, *words: str, text: str = "") -> Ran:
        return self.cluster.shell(node, *words, text=text)

    def begin(self, *words: str) -> subprocess.Popen[str]:
        program = ("sh", "-c", f'echo $$ >{PID}; exec "$@"', "sh", sys.executable, "-m", "hashell")
        return self.cluster.begin(self.seer, *program, *words)

    def tell(self, shell: subprocess.Popen[str], number: signal.Signals) -> None:
        self.cluster.run(self.seer, "sh", "-c", f"kill -{number.value} $(cat {PID})").ok()

    def crash(self, node: str) -> None:
        self.cluster.cut_power(node)
        self.cluster.await_ready(*(other for other in NAMES if other != node))

    def state_of(self, node: str, resource: str) -> Path:
        return Path(f"/proc/{self.cluster[node].pid}/root/run/Dummy-{resource}.state")

    def boot(self, node: str) -> None:
        self.cluster.boot(node)
        self.cluster.await_ready()


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with PacemakerCluster(tmp_path_factory.mktemp("pcmk"), NAMES) as cluster:
        made = Hosts(cluster)
        made.set_up()
        yield made


@pytest.mark.parametrize("step", STEPS)
def test_a_failback(site: Site, step: Callable[[Site], None]):
    step(site)


def test_a_command_waits_for_a_slow_start_only_if_its_own_actions_have_to(site: Site):
    """Pacemaker begins a new transition only when the actions of the last one have ended."""
    delays = "params startdelay=45 stopdelay=0 mondelay=0 op start timeout=120s"
    site.run(f"configure primitive tardy ocf:heartbeat:Delay {delays} --force").ok()

    def is_starting() -> bool:
        return any(label.startswith("tardy_start") for label in site.report()["status"]["in_flight"])

    wait_until(is_starting, LIMIT_S, "the slow start has begun")
    site.run("resource start web --wait").ok()
    assert is_starting()
    ran = site.run("resource restart web").ok()
    assert f"The cluster did: restart web on {site.home}." in ran.out + ran.err
    assert not is_starting()
