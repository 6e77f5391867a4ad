"""Units of every type on a host, and the operations of their resources as the daemon calls them."""

from __future__ import annotations

import subprocess
import time
from typing import NamedTuple

import msgspec

from hashelld.agents import systemd_journal
from hashelld.agents.classes import interpret, invocation
from hashelld.agents.kinds import SYSTEM_PATH
from hashelld.core.lrm.results import local_result
from tests.agents.build import NODE, Around, action
from tests.labs.hosts.systemd import SystemdHost, entering
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
UNITS = "/etc/systemd/system"
PROGRAM = """\
#!/bin/sh
# The program of the unit $1 of the type $2. It behaves as /run/how/$1 says.
read -r how <"/run/how/$1"
case $2 in forking) "$0" "$1" child & echo $! >"/run/$1.pid"; exit ;; esac
case $how in exit*) $how ;; hang) exec sleep 100000 ;; deaf) trap '' TERM ;; esac
case $2 in notify) systemd-notify --ready ;; oneshot) exit ;; esac
exec sleep 100000
"""
SECTIONS = {
    "simple": "[Service]\nExecStart=/bin/program {name} simple",
    "exec": "[Service]\nType=exec\nExecStart=/bin/program {name} exec",
    "forking": "[Service]\nType=forking\nPIDFile=/run/{name}.pid\nExecStart=/bin/program {name} forking",
    "notify": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/program {name} notify",
    "oneshot": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/program {name} oneshot",
    "mount": "[Mount]\nWhat=tmpfs\nWhere=/{name}\nType=tmpfs",
    "socket": "[Socket]\nListenStream=/run/{name}.socket",
    "timer": "[Timer]\nOnActiveSec=1d",
    "path": "[Path]\nPathExists=/run/{name}.path",
    "target": "",
}
DAEMONS = ("simple", "exec", "forking", "notify")
SERVICES = (*DAEMONS, "oneshot")
TRIGGERS = ("socket", "timer", "path")


class Answer(NamedTuple):
    rc: int | None
    """None: the operation has timed out."""
    reason: str = ""


class Unit:
    """A unit of one of the `SECTIONS`, with more lines. A trigger gets a service of the same name."""

    def __init__(self, host: SystemdHost, name: str, kind: str, more: str = "", how: str = "") -> None:
        self.host, self.name = host, name
        self.unit = f"{name}.{'service' if kind in SERVICES else kind}"
        self.write(f"{UNITS}/{self.unit}", f"{SECTIONS[kind].format(name=name)}\n{more}\n")
        if kind in TRIGGERS:
            self.write(f"{UNITS}/{name}.service", SECTIONS["simple"].format(name=name))
        self.write(f"/run/how/{name}", how)

    def write(self, path: str, text: str) -> None:
        """Write a file of the host, without a process."""
        file = self.host.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def start(self, timeout_s: float = LIMIT_S) -> Answer:
        return self._call("start", timeout_s)

    def stop(self, timeout_s: float = LIMIT_S) -> Answer:
        return self._call("stop", timeout_s)

    def probe(self) -> Answer:
        return self._call("monitor", LIMIT_S, expected_rc=7)

    def monitor(self, expected_rc: int = 0) -> Answer:
        return self._call("monitor", LIMIT_S, interval_ms=1000, expected_rc=expected_rc)

    def lines(self) -> tuple[str, ...]:
        """What the journal says about the last operation."""
        read = self.host.run(*systemd_journal.invocation(self._last_run).argv)
        return systemd_journal.lines_of(self._last_run, read.ok().out)

    def show(self, name: str, unit: str = "") -> str:
        """A property of the unit, or of another one."""
        return self.host.run("systemctl", "show", "--value", "-p", name, unit or self.unit).ok().out.strip()

    def await_state(self, *states: str, unit: str = "") -> None:
        wait_until(lambda: self.show("ActiveState", unit) in states, LIMIT_S, f"{unit or self.unit} is {states}", 0.05)

    def processes(self) -> list[str]:
        """The processes of all units of this name, according to the kernel."""
        groups = self.host.path("/sys/fs/cgroup/system.slice")
        files = (file for one in (".", "@") for file in groups.glob(f"**/{self.name}{one}*/cgroup.procs"))
        return [pid for file in files for pid in file.read_text().split()]

    def assert_stops(self) -> None:
        """The stop succeeds and leaves nothing, and all monitors say so."""
        assert self.stop() == (0, "")
        assert self.processes() == []
        assert f" /{self.name} " not in self.host.path("/proc/1/mounts").read_text()
        assert not list(self.host.path("/run/systemd/system").glob(f"{self.unit}.d/*"))
        assert self.probe().rc in (5, 7)
        assert self.monitor(expected_rc=7).rc in (5, 7)

    def _call(self, operation: str, timeout_s: float, *, interval_ms: int = 0, expected_rc: int = 0) -> Answer:
        ordered = action(f"systemd:{self.unit}", operation, interval_ms=interval_ms, expected_rc=expected_rc)
        ordered = msgspec.structs.replace(ordered, timeout_ms=int(timeout_s * 1000))
        called = invocation(ordered, NODE, Around())
        begun = local_result(ordered, int(time.time() * 1000))
        done = subprocess.run(
            entering(self.host.pid, "timeout", str(timeout_s), *called.argv),
            env=called.environment | {"PATH": SYSTEM_PATH},
            capture_output=True,
            text=True,
            check=False,
        )
        result = msgspec.structs.replace(begun, ended_ms=int(time.time() * 1000))
        self._last_run = systemd_journal.failed_run(self.unit, ordered, result, done.stdout)
        if done.returncode == 124:
            return Answer(None)
        return Answer(*interpret(ordered, done.returncode, done.stdout, done.stderr))
