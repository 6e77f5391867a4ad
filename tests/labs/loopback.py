"""Real daemons on loopback addresses, and the shell run against them as a user would."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from types import MappingProxyType, TracebackType
from typing import Any

import msgspec

import hashell
from hashell.errors import HashellError
from hashelld.io.peers import keys
from tests.labs.waiting import wait_until


ROOT = Path(__file__).resolve().parents[2]
COMPILED = ROOT / ".pytest_cache" / "compiled"
"""The compiled modules of programs that tests start. Only the first program compiles, and the source stays clean."""
TIMERS = {"keepalive": "100ms", "warntime": "300ms", "deadtime": "600ms", "initdead": "3s", "restart_grace": "3s"}
"""The product's `deadtime`. It is for daemons with real-time priority, and for tests with the marker `timed`."""
CALM = {**TIMERS, "keepalive": "250ms", "warntime": "1s", "deadtime": "2s", "initdead": "6s"}
"""Daemons on loopback have no priority, and must not lose each other on a busy machine."""
PATIENT = {"restart_grace": "30s"}
"""For tests that restart a killed daemon: it is back in time even on a slow machine."""
CALM_UPGRADE = {**PATIENT, "keepalive": "500ms", "warntime": "3s", "deadtime": "5s", "initdead": "10s"}
"""No node should be lost while daemons are replaced, even on a slow machine."""
START_LIMIT_S = 30.0
STOP_LIMIT_S = 30.0
SHELL_LIMIT_S = 60.0


class Ran(msgspec.Struct, frozen=True):
    """The result of a command."""

    code: int
    out: str
    err: str

    def ok(self) -> Ran:
        """Assert that the command succeeded."""
        assert self.code == 0, f"exit {self.code}\n{self.out}{self.err}"
        return self


def environment(root: Path = ROOT, **more: str) -> dict[str, str]:
    """The environment for our programs: they import from this tree, print no colours, and find system programs."""
    path = os.pathsep.join([os.environ.get("PATH", ""), "/usr/local/sbin", "/usr/sbin", "/sbin"])
    # By name first: while another thread is here, pytest may delete its variable.
    kept = {name: os.environ[name] for name in os.environ if not name.startswith(("HASHELL", "PYTEST", "COV"))}
    ours = {"PYTHONPATH": str(root), "PYTHONSAFEPATH": "1"}
    compiled = {"PYTHONPYCACHEPREFIX": str(COMPILED), "PYTHONDONTWRITEBYTECODE": ""}
    return {**kept, "PATH": path, **ours, **compiled, "NO_COLOR": "1", **more}


def run_to_end(words: list[str], *, text: str = "", limit_s: float = SHELL_LIMIT_S, **options: Any) -> Ran:
    """Run a program with this text as its input."""
    done = subprocess.run(words, input=text, capture_output=True, text=True, check=False, timeout=limit_s, **options)
    return Ran(done.returncode, done.stdout, done.stderr)


def run_program(*arguments: str, text: str = "", more: Mapping[str, str] | None = None, root: Path = ROOT) -> Ran:
    """Run `python -m ARGUMENTS…` from this tree and wait for its end."""
    variables = environment(root, **(more or {}))
    return run_to_end([sys.executable, "-m", *arguments], text=text, env=variables)


class Daemon:
    """One node: its folder, its hashelld.toml, and its process while it is running."""

    __slots__ = ("_process", "folder", "module", "name", "prefix", "root")

    def __init__(self, name: str, folder: Path) -> None:
        self.name = name
        self.folder = folder
        self.root = ROOT
        """The source tree of the daemon."""
        self.prefix: tuple[str, ...] = ()
        """A command that the daemon is started through."""
        self.module = "hashelld"
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def config(self) -> Path:
        return self.folder / "hashelld.toml"

    @property
    def socket(self) -> Path:
        return self.folder / "s"

    @property
    def log(self) -> Path:
        return self.folder / "log"

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    def start(self) -> None:
        assert self._process is None, f"{self.name} is already running"
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                [*self.prefix, sys.executable, "-m", self.module, "run", "--config", str(self.config)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=environment(self.root),
                start_new_session=True,
            )

    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def tell(self, number: signal.Signals) -> None:
        """Send a signal, and do not wait for its effect."""
        assert self._process is not None
        self._process.send_signal(number)

    def supervise(self) -> None:
        """Start the daemon again if it has ended by itself, as a service manager does."""
        assert self._process is not None
        self._process.wait(STOP_LIMIT_S)
        self._process = None
        self.start()

    def end(self, number: signal.Signals, limit_s: float = STOP_LIMIT_S) -> int:
        """Send a signal and wait for the end. Returns the exit code (negative if a signal killed it)."""
        assert self._process is not None
        if self._process.poll() is None:
            self._process.send_signal(number)
        try:
            code = self._process.wait(limit_s)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
            raise AssertionError(f"{self.name} did not end on {number.name}\n{self.tail()}") from None
        self._process = None
        return code

    def tail(self, lines: int = 40) -> str:
        """The end of its log."""
        if not self.log.exists():
            return f"{self.name} has no log"
        return "\n".join([f"--- {self.name}", *self.log.read_text(errors="replace").splitlines()[-lines:]])

    def shell(self, *words: str, text: str = "", root: Path = ROOT) -> Ran:
        """Run `hashell --socket … WORDS…` from this tree."""
        return run_program("hashell", "--socket", str(self.socket), *words, text=text, root=root)

    def status(self) -> dict:
        """The status according to this node; empty while it does not answer."""
        return answer_at(self.socket, "status")


class LoopbackCluster:
    """Daemons on loopback addresses that no other run uses; a context manager that cleans up everything."""

    def __init__(
        self,
        folder: Path,
        names: tuple[str, ...] = ("node1", "node2", "node3"),
        quorum: str = "",
        timers: Mapping[str, str] = MappingProxyType({}),
        first_address: int = 1,
    ) -> None:
        self.folder = folder
        self._quorum = quorum
        self._timers = {**CALM, **timers}
        pid = os.getpid()
        net = f"127.{64 + pid % 128}.{pid // 128 % 256}"
        self.addresses = {name: f"{net}.{at}" for at, name in enumerate(names, start=first_address)}
        self.daemons = {name: Daemon(name, folder / name) for name in names}
        self.key = folder / "cluster.key"

    def __enter__(self) -> LoopbackCluster:
        keys.generate(str(self.key))
        for daemon in self.daemons.values():
            daemon.folder.mkdir(parents=True)
            daemon.config.write_text(self.file_of(daemon.name, self.key))
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        stuck = []
        for daemon in self.daemons.values():
            if daemon.is_running():
                try:
                    daemon.end(signal.SIGTERM if error is None else signal.SIGKILL)
                except AssertionError as failure:
                    stuck.append(str(failure))
        end_agents(self.folder)
        print(*(daemon.tail() for daemon in self.daemons.values()), sep="\n")  # pytest shows this if the test fails.
        assert error is not None or not stuck, "\n".join(stuck)

    def file_of(self, name: str, key: Path) -> str:
        """The text of a node's hashelld.toml."""
        lines = ["[node]", f'name = "{name}"', f'state = "{self.daemons[name].folder / "state"}"']
        lines += [f'socket = "{self.daemons[name].socket}"', "realtime = false"]
        lines += ["[cluster]", 'name = "test"', f'key = "{key}"']
        lines += [f'{timer} = "{span}"' for timer, span in self._timers.items()]
        for node, address in self.addresses.items():
            lines += ["[[nodes]]", f'name = "{node}"', f'addresses = ["{address}"]']
        lines += ["[quorum]", 'takeover_delay = "0s"', self._quorum]  # Nodes die in these tests, but are never cut off.
        return "\n".join([*lines, ""])

    def __getitem__(self, name: str) -> Daemon:
        return self.daemons[name]

    def start(self) -> None:
        """Start every daemon and wait for a DC that all of them follow."""
        for daemon in self.daemons.values():
            daemon.start()
        seer = next(iter(self.daemons.values()))
        # Do not waste time on shells before that.
        wait_until(seer.socket.exists, START_LIMIT_S, f"{seer.name} listens")
        self.await_online(*self.daemons)

    def bring_back(self, name: str, seer: str) -> None:
        """Kill a daemon and start it at once."""
        self.daemons[name].end(signal.SIGKILL)
        self.start_again(name, seer)

    def start_again(self, name: str, seer: str) -> None:
        """Start a daemon that has ended. Wait until another node has noticed the restart and all nodes are online.

        The seer may notice the restart before the DC does, and still show the old daemon as online. So the new one is
        asked first: it is online only when it has joined.
        """
        event = f"event=peer.restarted peer={name}"
        before = self.daemons[seer].log.read_text().count(event)
        self.daemons[name].start()
        wait_until(
            lambda: self.daemons[seer].log.read_text().count(event) > before, START_LIMIT_S, f"{name} restarted", 0.1
        )
        self.await_online(*self.daemons, seen_by=name)
        self.await_online(*self.daemons, seen_by=seer)

    def await_online(self, *names: str, seen_by: str | None = None) -> None:
        """Wait until these nodes, and no others, are online."""
        seer = self.daemons[seen_by or names[0]]
        wait_until(
            lambda: self.online(seer) == set(names),
            START_LIMIT_S,
            f"{sorted(names)} online according to {seer.name}",
            0.1,
        )

    def online(self, seer: Daemon) -> set[str]:
        return {node["node"] for node in seer.status().get("nodes", []) if is_online(node)}

    def places(self, resource: str, seer: str) -> list[str]:
        """Where the resource runs, according to that node."""
        return places_of(self.daemons[seer].status(), resource)

    def await_place(self, resource: str, node: str, seer: str | None = None, limit_s: float = START_LIMIT_S) -> None:
        """Wait until the resource runs there. A start that is under way is not enough."""
        teller = self.daemons[seer or node]

        def is_there() -> bool:
            report = teller.status()
            return places_of(report, resource) == [node] and not is_starting(report, resource)

        wait_until(is_there, limit_s, f"{resource} on {node}", 0.1)


def end_agents(folder: Path) -> None:
    """Kill the processes that agents left running: those with this folder in their OCF environment."""
    mark = f"{folder}/".encode()
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            variables = (process / "environ").read_bytes()
            if mark in variables and b"OCF_RESOURCE_INSTANCE=" in variables:
                os.kill(int(process.name), signal.SIGKILL)


def answer_at(socket: Path, line: str) -> dict:
    """What `hashell --json LINE` prints; empty while the daemon does not answer.

    It is asked in this process: a new shell for each look would keep a processor busy for as long as a test waits.
    """
    try:
        with hashell.connect(socket=socket) as cluster:
            return cluster.run(line)
    except HashellError:
        return {}


def status_of(ran: Ran) -> dict:
    """The status report as JSON; empty while the daemon does not answer."""
    return json.loads(ran.out) if ran.code == 0 else {}


def is_online(node: Mapping[str, object]) -> bool:
    return node["state"] in ("online", "standby", "maintenance")


def places_of(report: Mapping, resource: str) -> list[str]:
    """The nodes where instances of a resource are active."""
    return sorted(
        node
        for instance in report.get("instances", [])
        if instance["resource"] == resource
        for node in instance.get("nodes", [])
    )


def is_starting(report: Mapping, resource: str) -> bool:
    """Is the resource being started? It already counts as active then, because it may be."""
    found = [instance for instance in report.get("instances", []) if instance["resource"] == resource]
    return any(instance.get("note") == "start is under way" for instance in found)
