"""The demo as supervisor of its nodes: it does what shells and the power switch order, and notices daemons that end."""

from __future__ import annotations

import threading
import time
from contextlib import closing, suppress
from socket import AF_UNIX, SOCK_STREAM, socket
from typing import Final

import msgspec

from hashell.client.daemon import DaemonSocket
from hashell.client.demo_control import LINE_BUFFER_BYTES, Order, Report, State
from hashell.client.demo_folder import BOOT, CONTROL
from hashell.client.zmq import ZmqClient
from hashell.cluster.crash_test.snapshot import is_member
from hashell.demo.nodes import DemoCluster, DemoNode
from hashell.errors import HashellError, Refused
from hashell.files import Writing, write_file
from hashell.session.retry import Clock, NotYet, wait_until
from hashelld.wire.client import ISOLATION_MAX_MS, ISOLATION_MIN_MS, Done, GetStatus, Isolate, StatusIs
from hashelld.wire.undecodable import UNDECODABLE


LOOK_S: Final = 0.05
START_S: Final = 60.0
JOIN_S: Final = 10.0
"""How long a start waits until the node has joined, so that the next command counts its vote."""
BOOT_S: Final = 5.0
"""How long a node boots after the power switch has switched it on: long enough to see it fenced."""
RENEW_S: Final = ISOLATION_MAX_MS / 1000 * 0.75
"""A daemon ends a cut by itself, so the cut is ordered again before that."""


class Supervisor:
    """Listens at the demo's control socket, in threads. Use it as a context manager, once the daemons are started."""

    def __init__(self, cluster: DemoCluster) -> None:
        self._cluster = cluster
        self._states: dict[str, State] = {node.name: "running" for node in cluster.nodes}
        self._due: dict[str, float] = {}
        """When a node that boots starts its daemon, or when the cut of a node is renewed."""
        self._lock = threading.RLock()
        self._is_ending = False
        self._listener = socket(AF_UNIX, SOCK_STREAM)
        self._thread = threading.Thread(target=self._run, name="demo-supervisor", daemon=True)

    def __enter__(self) -> Supervisor:
        self._listener.bind(str(self._cluster.folder / CONTROL))
        self._listener.listen()
        self._listener.settimeout(LOOK_S)
        self._thread.start()
        return self

    def __exit__(self, *_failure: object) -> None:
        with self._lock:  # From here on, no daemon is started.
            self._is_ending = True
        self._thread.join()
        self._listener.close()

    def _run(self) -> None:
        while not self._is_ending:
            with suppress(OSError):
                connection, _ = self._listener.accept()
                threading.Thread(target=self._answer, args=(connection,), name="demo-order", daemon=True).start()
            for node in self._cluster.nodes:
                with self._lock, suppress(HashellError, OSError):
                    self._tend(node)

    def _tend(self, node: DemoNode) -> None:
        """A daemon that dies takes its node with it, as with a watchdog: the others take over without waiting."""
        state, is_due = self._states[node.name], time.monotonic() >= self._due.get(node.name, 0)
        code = None if node.process is None else node.process.poll()
        if state in ("running", "cut off") and code == 0:
            self._states[node.name] = "stopped"
        elif state in ("running", "cut off") and code is not None:
            self._off(node)
        elif state == "booting" and is_due:
            self._boot(node)
        elif state == "cut off" and is_due:
            self._cut(node)

    def _answer(self, connection: socket) -> None:
        with connection, suppress(OSError, *UNDECODABLE), connection.makefile("rb") as lines:
            order = msgspec.json.decode(lines.readline(LINE_BUFFER_BYTES), type=Order)
            error = ""
            try:
                self._carry_out(order)
            except (HashellError, OSError) as failure:
                error = str(failure)
            connection.sendall(msgspec.json.encode(Report(dict(self._states), error)) + b"\n")

    def _carry_out(self, order: Order) -> None:
        if order.verb == "look":
            return
        node = next((node for node in self._cluster.nodes if node.name == order.node), None)
        if node is None:
            raise Refused(f"The demo has no node '{order.node}'. Its nodes are {', '.join(self._states)}.")
        if order.verb in ("stop", "reboot"):
            self._stop(node)
        with self._lock:
            self._switch(node, order)
        if order.verb in ("start", "revive", "crash"):
            self._await_daemon(node)
        if order.verb == "start" and 2 * list(self._states.values()).count("running") > len(self._states):
            wait_until(lambda: None if _has_joined(node) else NotYet(), JOIN_S, Clock(LOOK_S))

    def _switch(self, node: DemoNode, order: Order) -> None:
        self._tend(node)
        match order.verb, self._states[node.name]:
            case "off", _:
                self._off(node, order.pid)
            case "reboot", "stopped":
                self._off(node)
                self._switch(node, Order("on"))
            case "on", "off":
                self._states[node.name], self._due[node.name] = "booting", time.monotonic() + BOOT_S
            case "start" | "revive", "off" | "booting" | "stopped":
                self._boot(node)
            case "revive", "cut off":
                _isolate(node, ISOLATION_MIN_MS)
                self._states[node.name] = "running"
            case "cut", "running":
                self._cut(node)
            case "crash", "running" if not self._is_ending:
                self._cluster.replace_daemon(node)
            case "cut" | "crash", state:
                raise Refused(f"{node.name} is {state}. Bring it back first: demo revive {node.name}")
            case _:
                return  # It is so already.

    def _off(self, node: DemoNode, spared: int = 0) -> None:
        self._cluster.kill(node, spared)
        self._states[node.name] = "off"
        write_file(node.folder / BOOT, str(time.monotonic()), Writing.INSTALL, is_cache=True)

    def _boot(self, node: DemoNode) -> None:
        if self._is_ending:
            raise Refused("The demo is ending.")
        self._cluster.boot(node)
        self._states[node.name] = "running"

    def _cut(self, node: DemoNode) -> None:
        _isolate(node, ISOLATION_MAX_MS)
        self._states[node.name], self._due[node.name] = "cut off", time.monotonic() + RENEW_S

    def _stop(self, node: DemoNode) -> None:
        """The lock is not held while the daemon leaves: the power switch may be needed meanwhile."""
        with self._lock:
            process = node.process
            if process is None or process.poll() is not None:
                return
            process.terminate()
        process.wait()
        with self._lock:
            self._tend(node)

    def _await_daemon(self, node: DemoNode) -> None:
        def look() -> NotYet | None:
            self._cluster.check_alive([node])
            return None if DaemonSocket(node.socket).pid() else NotYet()

        if isinstance(wait_until(look, START_S, Clock(LOOK_S)), NotYet):
            raise Refused(f"hashelld of {node.name} did not start within {START_S:g} s. Its log is {node.log}.")


def _has_joined(node: DemoNode) -> bool:
    with closing(ZmqClient(node.socket)) as client:
        status = client.ask(GetStatus())
    return isinstance(status, StatusIs) and is_member(status, node.name)


def _isolate(node: DemoNode, for_ms: int) -> None:
    with closing(ZmqClient(node.socket)) as client:
        answer = client.ask(Isolate(for_ms))
    if not isinstance(answer, Done):
        raise Refused(f"{node.name} was not cut off: {getattr(answer, 'text', type(answer).__name__)}")
