"""The nodes of the demo: a daemon for each, with its own configuration file, folder and port."""

from __future__ import annotations

import os
import socket
import subprocess  # noqa: TID251 - the demo is the supervisor of its daemons, as systemd is elsewhere
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from shutil import rmtree
from tempfile import gettempdir, mkdtemp
from typing import Final

from hashell.client.demo_folder import AGENTS_STATE, MARK, PREFIX, SECRETS, SOCKET, STAND_IN
from hashell.cluster.config_files import CONFIG_NAME, KEY_NAME, STATE_NAME, Member, config_text, new_key
from hashell.demo.stand_in import write_stand_in
from hashell.demo.sweep import kill_marked, marked, sweep
from hashell.errors import Refused
from hashell.files import Writing, write_file
from hashelld.config.reading import end_of
from hashelld.model.ids import NodeId


NAMES: Final = (NodeId("node1"), NodeId("node2"), NodeId("node3"))
ADDRESS: Final = "127.0.0.1"
PORTS: Final = range(20_000, 30_000)
"""Below the ports that the kernel uses for outgoing connections, so that none of those takes the web server's port."""
LEAVE_S: Final = 6.0
"""Daemons that have not stopped after this time are killed."""
_LOG_BYTES: Final = 1 << 16
LOG_LINES: Final = 12
LONGEST_PLACE: Final = 50
"""The path of a socket has a maximum length. If the folder for temporary files has a longer path, /tmp is used."""
_START: Final = (
    "import runpy, sys; sys.path.insert(0, sys.argv.pop(1)); "
    "runpy.run_module(sys.argv.pop(1), run_name='__main__', alter_sys=True)"
)
_READY: Final = (
    "import os, sys; sys.path.insert(0, sys.argv[1]); import hashelld.cli, hashelld.io.daemon; "
    "os.write(0, b'.'); os.read(0, 1); "
)
"""Before `_START`: load the daemon's code, say so on the socket that is standard input, and wait for its end."""


def program(module: str, *arguments: str) -> list[str]:
    """The command line of a program of this installation. It imports nothing from the current folder (-P)."""
    return [sys.executable, "-P", "-X", "utf8", "-c", _START, str(Path(__file__).parents[2]), module, *arguments]


class DemoNode:
    """One node: the process of its daemon, and its files."""

    def __init__(self, name: NodeId, folder: Path, port: int) -> None:
        self.name = name
        self.folder = folder
        self.port = port
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def socket(self) -> str:
        """The path of the daemon's socket."""
        return str(self.folder / SOCKET)

    @property
    def log(self) -> Path:
        """The file with the daemon's output."""
        return self.folder / "hashelld.log"

    def pids(self) -> list[int]:
        """All processes of the node: the daemon, agents, and what they started."""
        return marked(self.folder)


class DemoCluster:
    """Nodes in a temporary folder. Use it as a context manager: at its end, all is stopped and deleted."""

    def __init__(self, names: tuple[NodeId, ...] = NAMES) -> None:
        ports = free_ports(len(names) + 1)
        self.web_port = ports[-1]
        place = gettempdir() if len(gettempdir()) <= LONGEST_PLACE else "/tmp"  # noqa: S108 - mkdtemp makes it safe
        self.folder = Path(mkdtemp(prefix=PREFIX, dir=place)).resolve()
        self._sweeper: subprocess.Popen[bytes] | None = None
        self.nodes = [DemoNode(name, self.folder / name, port) for name, port in zip(names, ports, strict=False)]

    def __enter__(self) -> DemoCluster:
        # Its input ends when this process does, also by SIGKILL.
        self._sweeper = subprocess.Popen(  # noqa: S603 - our own program
            ["/bin/sh", "-c", 'read -r _; exec "$@"', "sweep", *program("hashell.demo.sweep", str(self.folder))],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        return self

    def __exit__(self, *_failure: object) -> None:
        try:
            self.stop()
        finally:  # Another Ctrl-C only shortens the wait.
            sweep(self.folder)
        assert self._sweeper is not None
        with self._sweeper:
            self._sweeper.kill()

    @property
    def url(self) -> str:
        """The address of the demo's web server; it is the same on all nodes."""
        return f"http://{ADDRESS}:{self.web_port}/"

    def start(self, takeover_delay: str = "0s") -> None:
        """Write the configuration files, and start the daemons."""
        write_file(self.folder / KEY_NAME, new_key(), Writing.INSTALL)
        write_stand_in(self.folder, program("hashell.demo.switch", str(self.folder)))
        for node in self.nodes:
            node.folder.mkdir()
            write_file(node.folder / CONFIG_NAME, self._toml(node, takeover_delay))
            self.boot(node)

    def boot(self, node: DemoNode) -> None:
        """Start the daemon of a node, also after `kill`."""
        node.process = _daemon(node, subprocess.DEVNULL)

    def replace_daemon(self, node: DemoNode) -> None:
        """Kill only the daemon, and start another. That one is loaded before, to be back within `restart_grace`."""
        assert node.process is not None
        ours, theirs = socket.socketpair()
        with ours:
            with theirs:
                new = _daemon(node, theirs.fileno(), _READY)
            ours.recv(1)
            node.process.kill()
            node.process.wait()
            node.process = new

    def check_alive(self, nodes: Iterable[DemoNode]) -> None:
        """Raise `Refused`, with the end of the log, if the daemon of one of these nodes has ended."""
        for node in nodes:
            if node.process is not None and node.process.poll() is not None:
                raise Refused(f"hashelld of {node.name} ended with code {node.process.returncode}:\n{tail(node)}")

    def kill(self, node: DemoNode, spared: int = 0) -> int:
        """Kill all processes of a node, like a power failure. Returns their number."""
        count = kill_marked(node.folder, spared)
        if node.process is not None:
            node.process.kill()  # One that has only just been started may not show its mark yet.
            node.process.wait()
        rmtree(node.folder / AGENTS_STATE, ignore_errors=True)  # Like /run, it is empty after a boot.
        return count

    def stop(self) -> None:
        """Stop the daemons, and kill those that have not stopped after `LEAVE_S`."""
        running = [node for node in self.nodes if node.process is not None and node.process.poll() is None]
        for node in running:
            assert node.process is not None
            node.process.terminate()
        deadline = time.monotonic() + LEAVE_S
        for node in running:
            assert node.process is not None
            try:
                node.process.wait(max(deadline - time.monotonic(), 0))
            except subprocess.TimeoutExpired:
                continue
        for node in self.nodes:
            self.kill(node)

    def _toml(self, own: DemoNode, takeover_delay: str = "0s") -> str:
        return config_text(
            cluster="demo",
            members=tuple(Member(node.name, (ADDRESS,), port=node.port) for node in self.nodes),
            port=own.port,
            folder=self.folder,
            own=own.name,
            settings={
                "node": {"state": str(own.folder / STATE_NAME), "socket": own.socket, "realtime": False},
                # A daemon that dies takes its node with it, so the others need not wait for a new one.
                "cluster": {"restart_grace": "600ms"},
                # All processes of a node are killed together, so the others need not wait until they stop.
                "quorum": {"takeover_delay": takeover_delay},
                "agents": {
                    "environment": {MARK: str(own.folder)},
                    "secrets": str(self.folder / SECRETS),
                    "stand_in": str(self.folder / STAND_IN),
                },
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


def _daemon(node: DemoNode, stdin: int, first: str = "") -> subprocess.Popen[bytes]:
    command = program("hashelld", "run", "--config", str(node.folder / CONFIG_NAME))
    command[command.index(_START)] = first + _START
    with node.log.open("ab") as log:
        return subprocess.Popen(  # noqa: S603 - our own interpreter and our own file
            command,
            stdin=stdin,
            stdout=log,
            stderr=log,
            env=_environment(node),
            start_new_session=True,  # Ctrl-C at the demo's terminal is not for the daemons.
        )


def tail(node: DemoNode) -> str:
    """The last lines of a node's log."""
    lines = end_of(node.log, _LOG_BYTES).splitlines()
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
