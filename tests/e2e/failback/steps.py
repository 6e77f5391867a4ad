"""The same failbacks on a real cluster of either kind. Each step begins and ends with everything at home."""

from __future__ import annotations

import json
import re
import signal
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from typing import Final

from tests.labs.loopback import Ran
from tests.labs.waiting import wait_until


NAMES: Final = ("node1", "node2", "node3")
LIMIT_S: Final = 120.0
LOOK_S: Final = 0.5
CONFIGURATION: Final = """\
configure
rsc_defaults resource-stickiness=1000
primitive web {agents}:Dummy
location web-home web 100: {home}
primitive cache {agents}:Dummy
primitive queue {agents}:Dummy op monitor interval=1s timeout=60s
group apps cache queue
primitive db {agents}:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
clone dbs db meta promotable=true
primitive vip {agents}:Dummy
colocation writable inf: vip dbs:Promoted
commit --force --wait
"""
"""web has a location. The group, the promoted role and its address only have their past."""
SERVICES: Final = ("web", "cache", "queue", "db", "vip")


class Site(ABC):
    """A cluster of three nodes. The shell runs on `seer`; `home` is the first DC."""

    agents: str
    home = seer = ""

    @abstractmethod
    def shell_on(self, node: str, *words: str, text: str = "") -> Ran:
        """Run the shell on a node."""

    @abstractmethod
    def begin(self, *words: str) -> subprocess.Popen[str]:
        """Start the shell on `seer`, and do not wait for it."""

    @abstractmethod
    def tell(self, shell: subprocess.Popen[str], number: signal.Signals) -> None:
        """Send a signal to a shell that `begin` has started."""

    @abstractmethod
    def crash(self, node: str) -> None:
        """End a node with all that it runs."""

    @abstractmethod
    def state_of(self, node: str, resource: str) -> Path:
        """The file of a Dummy that runs on this node. Without it, the Dummy has stopped or fails."""

    @abstractmethod
    def boot(self, node: str) -> None:
        """Start a node, and wait until it has joined."""

    def set_up(self) -> None:
        """Configure the cluster so that everything starts on the DC."""
        self.home = json.loads(self.shell_on(NAMES[0], "--json", "status").ok().out)["status"]["dc"]
        self.seer, other = (name for name in NAMES if name != self.home)
        self.run(f"node standby {self.seer} {other} --wait").ok()
        self.shell_on(self.seer, text=CONFIGURATION.format(agents=self.agents, home=self.home)).ok()
        self.await_home()
        self.run("node online --all --wait").ok()

    def run(self, line: str) -> Ran:
        ran = self.shell_on(self.seer, *line.split())
        print(f"$ {line}\n{ran.out}{ran.err}")  # pytest shows this if the test fails.
        return ran

    def report(self) -> dict:
        ran = self.shell_on(self.seer, "--json", "status")
        return json.loads(ran.out) if ran.code == 0 else {}

    def places(self) -> dict[str, str]:
        """Where each service works."""
        working = (one for one in self.report().get("instances", ()) if one["role"] in ("Started", "Promoted"))
        return {one["resource"]: " ".join(one["nodes"]) for one in working if one["resource"] in SERVICES}

    def away(self) -> set[str]:
        """The commands that the status advises for what is away."""
        return {one["command"] for one in self.report().get("findings", ()) if one["label"] == "AWAY"}

    def constraints(self) -> list[str]:
        return re.findall(r"^location (\S+)", self.shell_on(self.seer, "configure", "show").ok().out, re.MULTILINE)

    def await_home(self) -> None:
        wait_until(lambda: self.places() == dict.fromkeys(SERVICES, self.home), LIMIT_S, "all is at home", LOOK_S)

    def await_elsewhere(self) -> None:
        def is_elsewhere() -> bool:
            places = self.places()
            return len(places) == len(SERVICES) and self.home not in places.values()

        wait_until(is_elsewhere, LIMIT_S, "all works elsewhere", LOOK_S)

    def await_away(self, *names: str) -> None:
        wanted = {f"failback {name}" for name in names}
        wait_until(lambda: self.away() == wanted, LIMIT_S, f"the status names {names}", LOOK_S)

    def assert_home(self) -> None:
        assert self.places() == dict.fromkeys(SERVICES, self.home)
        assert self.constraints() == ["web-home"]
        assert self.away() == set()


def after_a_crash_of_the_dc(site: Site) -> None:
    site.crash(site.home)
    site.await_elsewhere()
    refused = site.run("failback --wait")
    assert refused.code == 1
    for name in ("web", "apps", "dbs"):
        assert re.search(rf"{name} .* cannot go home to {site.home}", refused.err)
    assert refused.err.count(f"{site.home} is offline.") == 1
    site.boot(site.home)
    site.await_away("web", "apps", "dbs")
    told = site.run("failback --wait").ok().out
    assert re.search(r"This interrupts .*apps", told)
    assert re.search(rf"apps is back on {site.home}, after an outage of (about )?\d", told)
    assert f"dbs is promoted on {site.home} again" in told
    site.assert_home()
    assert site.run("failback").ok().out == "Nothing to do: no resource is away from home.\n"


def after_a_standby(site: Site) -> None:
    site.run(f"node standby {site.home} --wait").ok()
    site.await_elsewhere()
    assert f"Next: node online {site.home} --failback" in site.run("resource failback web").err
    site.run(f"node online {site.home} --failback").ok()
    site.assert_home()


def a_banned_home_and_a_deliberate_move(site: Site) -> None:
    site.run(f"resource ban web {site.home} --wait").ok()
    refused = site.run("failback web")
    assert refused.code == 1
    site.run(refused.err.partition("Next: ")[2]).ok()
    site.run(f"resource move apps {site.seer}").ok()
    site.await_away("web")
    site.run("resource meta web set resource-stickiness INFINITY").ok()
    assert "apps" not in site.run("failback").ok().out
    site.run("resource meta web delete resource-stickiness").ok()
    site.run(f"resource move apps {site.home}").ok()
    site.assert_home()


def after_a_failure_limit(site: Site) -> None:
    site.run("resource meta queue set migration-threshold 1").ok()
    site.state_of(site.home, "queue").unlink()
    wait_until(lambda: site.places().get("queue") not in (None, site.home), LIMIT_S, "apps has moved", LOOK_S)
    refused = site.run("failback apps")
    assert "queue has reached its failure limit" in refused.err
    site.run(refused.err.partition("Next: ")[2]).ok()
    site.await_away("apps")
    site.run("failback apps").ok()
    site.run("resource meta queue delete migration-threshold").ok()
    site.assert_home()


def a_shell_that_is_ended_during_the_move(site: Site) -> None:
    site.run(f"resource move web {site.seer}").ok()
    site.shell_on(site.seer, text=SLOW.format(agents=site.agents)).ok()
    shell = site.begin("failback", "web")
    wait_until(lambda: len(site.constraints()) > 1, LIMIT_S, "the failback has begun")
    site.tell(shell, signal.SIGTERM)
    shell.communicate(timeout=LIMIT_S)
    assert shell.returncode
    assert site.constraints() == ["web-home"]
    site.run("configure delete after-web slow --force").ok()
    site.run("failback --wait").ok()
    site.assert_home()


SLOW: Final = """\
configure
primitive slow ocf:heartbeat:Delay params startdelay=0 stopdelay=8 mondelay=0 op stop timeout=60s
order after-web Mandatory: web slow
commit --force --wait
"""


def a_window(site: Site) -> None:
    """The window begins with a minute that is at least 5 s away."""
    site.run(f"resource move web {site.seer}").ok()
    state = site.state_of(site.seer, "web")
    begin_s = (int(time.time()) + 5) // 60 * 60 + 60
    times = " ".join(time.strftime("%H:%M", time.localtime(begin_s + later_s)) for later_s in (0, 60))
    before = site.run("configure show").ok().out
    site.run(f"resource failback web auto --between {times}").ok()
    wait_until(lambda: not state.exists(), 2 * LIMIT_S, "web leaves", LOOK_S)
    assert time.time() >= begin_s
    site.await_home()
    site.run("resource failback web manual").ok()
    assert site.run("configure show").ok().out == before


STEPS: Final[tuple[Callable[[Site], None], ...]] = (
    after_a_crash_of_the_dc,
    after_a_standby,
    after_a_failure_limit,
    a_banned_home_and_a_deliberate_move,
    a_shell_that_is_ended_during_the_move,
    a_window,
)
