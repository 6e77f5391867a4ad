"""The nodes of the demo: a daemon for each, with its own configuration file, folder and port."""

from __future__ import annotations

import os
import signal
import socket
import subprocess  # noqa: TID251 - the demo is the supervisor of its daemons, as systemd is elsewhere
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from shutil import rmtree
from tempfile import gettempdir, mkdtemp
from typing import Final

from hashell.cluster.config_files import CONFIG_NAME, KEY_NAME, STATE_NAME, Member, config_text, new_key
from hashell.errors import Refused
from hashell.files import install_file, write_file
from hashelld.model.ids import NodeId


NAMES: Final = (NodeId("node1"), NodeId("node2"), NodeId("node3"))
ADDRESS: Final = "127.0.0.1"
MARK: Final = "HASHELL_DEMO_NODE"
"""Every process of a node has this environment variable, with the node's folder."""
PORTS: Final = range(20_000, 30_000)
"""Below the ports that the kernel uses for outgoing connections, so that none of those takes the web server's port."""
LEAVE_S: Final = 6.0
"""Daemons that have not stopped after this time are killed."""
LOG_LINES: Final = 12
PLACE_LENGTH_MAX: Final = 50
"""The path of a socket has a maximum length. If the folder for temporary files has a longer path, /tmp is used."""
_START: Final = (
    "import runpy, sys; sys.path.insert(0, sys.argv.pop(1)); "
    "runpy.run_module(sys.argv.pop(1), run_name='__main__', alter_sys=True)"
)


def program(module: str, *arguments: str) -> list[str]:
    """The command line of a program of this installation. It imports nothing from the current folder (-P)."""
    return [sys.executable, "-P", "-c", _START, str(Path(__file__).parents[2]), module, *arguments]


class DemoNode:
    """One node: the process of its daemon, and its files."""

    __slots__ = ("folder", "name", "port", "process")

    def __init__(self, name: NodeId, folder: Path, port: int) -> None:
        self.name = name
        self.folder = folder
        self.port = port
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def socket(self) -> str:
        """The path of the daemon's socket."""
        return str(self.folder / "hashelld.sock")

    @property
    def log(self) -> Path:
        """The file with the daemon's output."""
        return self.folder / "hashelld.log"

    def pids(self) -> list[int]:
        """All processes of the node: the daemon, agents, and what they started."""
        mark = f"{MARK}={self.folder}".encode()
        return [
            int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit() and _is_marked(entry, mark)
        ]


def _is_marked(process: Path, mark: bytes) -> bool:
    try:
        return mark in (process / "environ").read_bytes().split(b"\0")
    except OSError:
        return False  # The process has ended, or belongs to another user.


class DemoCluster:
    """Nodes in a temporary folder. Use it as a context manager: at its end, all is stopped and deleted."""

    __slots__ = ("folder", "nodes", "web_port")

    def __init__(self, names: tuple[NodeId, ...] = NAMES) -> None:
        ports = free_ports(len(names) + 1)
        self.web_port = ports[-1]
        place = gettempdir() if len(gettempdir()) <= PLACE_LENGTH_MAX else "/tmp"  # noqa: S108 - mkdtemp makes it safe
        self.folder = Path(mkdtemp(prefix="hashell-demo-", dir=place))
        self.nodes = [DemoNode(name, self.folder / name, port) for name, port in zip(names, ports, strict=False)]

    def __enter__(self) -> DemoCluster:
        return self

    def __exit__(self, *_failure: object) -> None:
        self.stop()
        rmtree(self.folder, ignore_errors=True)

    @property
    def url(self) -> str:
        """The address of the demo's web server; it is the same on all nodes."""
        return f"http://{ADDRESS}:{self.web_port}/"

    def start(self) -> None:
        """Write the configuration files, and start the daemons."""
        install_file(self.folder / KEY_NAME, new_key())
        for node in self.nodes:
            node.folder.mkdir()
            write_file(node.folder / CONFIG_NAME, self._toml(node))
            self.boot(node)

    def boot(self, node: DemoNode) -> None:
        """Start the daemon of a node, also after `kill`."""
        with node.log.open("ab") as log:
            node.process = subprocess.Popen(  # noqa: S603 - our own interpreter and our own file
                program("hashelld", "run", "--config", str(node.folder / CONFIG_NAME)),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=_environment(node),
                start_new_session=True,  # Ctrl-C at the demo's terminal is not for the daemons.
            )

    def check_alive(self, nodes: Iterable[DemoNode]) -> None:
        """Raise `Refused`, with the end of the log, if the daemon of one of these nodes has ended."""
        for node in nodes:
            if node.process is not None and node.process.poll() is not None:
                raise Refused(f"hashelld of {node.name} ended with code {node.process.returncode}:\n{tail(node)}")

    def kill(self, node: DemoNode) -> int:
        """Kill all processes of a node, like a power failure. Returns their number."""
        count = 0
        while pids := node.pids():
            for pid in pids:
                _signal(pid, signal.SIGKILL)
            count += len(pids)
            if node.process is not None:
                node.process.wait()
        return count

    def stop(self) -> None:
        """Stop the daemons, and kill those that have not stopped after `LEAVE_S`."""
        running = [node for node in self.nodes if node.process is not None and node.process.poll() is None]
        for node in running:
            assert node.process is not None
            _signal(node.process.pid, signal.SIGTERM)
        deadline = time.monotonic() + LEAVE_S
        for node in running:
            assert node.process is not None
            try:
                node.process.wait(max(deadline - time.monotonic(), 0))
            except subprocess.TimeoutExpired:
                continue
        for node in self.nodes:
            self.kill(node)

    def _toml(self, own: DemoNode) -> str:
        return config_text(
            cluster="demo",
            members=tuple(Member(node.name, (ADDRESS,), port=node.port) for node in self.nodes),
            port=own.port,
            folder=self.folder,
            own=own.name,
            settings={
                "node": {"state": str(own.folder / STATE_NAME), "socket": own.socket, "realtime": False},
                # No supervisor restarts a killed daemon here, so the others need not wait for it.
                "cluster": {"restart_grace": "600ms"},
                # All processes of a node are killed together, so the others need not wait until they stop.
                "quorum": {"takeover_delay": "0s"},
                "agents": {"environment": {MARK: str(own.folder)}},
            },
        )


def tails(cluster: DemoCluster) -> str:
    """The last lines of all logs."""
    return "\n".join(f"{node.log}:\n{tail(node)}" for node in cluster.nodes if node.log.exists())


def _environment(node: DemoNode) -> dict[str, str]:
    """The environment for a daemon: ours, with `MARK` and the path of this package."""
    package = str(Path(__file__).resolve().parents[2])
    paths = [package, *filter(None, [os.environ.get("PYTHONPATH")])]
    return {**os.environ, MARK: str(node.folder), "PYTHONPATH": os.pathsep.join(paths)}


def _signal(pid: int, number: signal.Signals) -> None:
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        return


def tail(node: DemoNode) -> str:
    """The last lines of a node's log."""
    lines = node.log.read_text(encoding="utf-8", errors="replace").splitlines()
    return "\n".join(f"  {line}" for line in lines[-LOG_LINES:])


def free_ports(count: int) -> list[int]:
    """Free ports, for both TCP and UDP."""
    found: list[int] = []
    start = int.from_bytes(os.urandom(2), "big")
    for at in range(len(PORTS)):
        port = PORTS[(start + at) % len(PORTS)]
        if _is_free(port, socket.SOCK_STREAM) and _is_free(port, socket.SOCK_DGRAM):
            found.append(port)
            if len(found) == count:
                return found
    raise Refused(f"There are no {count} free ports on {ADDRESS}.")


def _is_free(port: int, kind: socket.SocketKind) -> bool:
    with socket.socket(socket.AF_INET, kind) as probe:
        try:
            probe.bind((ADDRESS, port))
        except OSError:
            return False
        return True
