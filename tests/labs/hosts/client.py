"""The client's host: programs that request the service, and the gaps that they see."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import threading
import time
from abc import ABC, abstractmethod
from typing import Self

import msgspec

from tests.labs.hosts.netns import HERE, Network, ip
from tests.labs.loopback import environment


class Gap(msgspec.Struct, frozen=True):
    """A time without answers (seconds of CLOCK_MONOTONIC), and the nodes that answered before and after it."""

    began: float
    ended: float
    before: str
    after: str

    @property
    def length(self) -> float:
        return self.ended - self.began


class ClientProgram(ABC):
    """One of our programs on the client's host. It prints what it sees, one list per line; a context manager."""

    def __init__(self, network: Network, program: str, *words: str) -> None:
        self._process = subprocess.Popen(
            ["ip", "netns", "exec", network.client, sys.executable, str(HERE / program), *words],
            stdout=subprocess.PIPE,
            text=True,
            env=environment(),
        )
        self.pid = self._process.pid
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._process.terminate()
        self._process.wait()
        self._thread.join()

    def _read(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as lines:
            for line in lines:
                kind, *words = json.loads(line)
                self.on_line(kind, words)

    @abstractmethod
    def on_line(self, kind: str, words: list) -> None:
        """Handle a line of the program. Called from a thread."""


class Probe(ClientProgram):
    """The client: notes which node answers, and the gaps."""

    def __init__(self, network: Network, period_s: float = 0.005) -> None:
        self.gaps: list[Gap] = []
        self.switches: list[Gap] = []
        """The time without answers at every change of the answering node, however short."""
        self.answers: list[tuple[float, str]] = []
        """The time and the new node for every change of the answering node."""
        super().__init__(network, "probe.py", network.world.floating, str(period_s))

    def on_line(self, kind: str, words: list) -> None:
        if kind == "gap":
            self.gaps.append(Gap(*words))
        elif kind == "node":
            at, node, last_at = words
            self.switches.append(Gap(last_at, at, self.node, node))
            self.answers.append((at, node))

    @property
    def node(self) -> str:
        """The node that answered last."""
        return self.answers[-1][1] if self.answers else ""

    def outage(self, since: float) -> float:
        """The longest gap that ended after this moment; 0 if there was none."""
        return max((gap.length for gap in self.gaps if gap.ended > since), default=0.0)


class Watch:
    """Notes every change of the hosts that have the floating address, as reported by the kernel.

    One socket hears all hosts, so the reports come in their true order. A reader for each host would see two holders
    whenever a move is quicker than the reader of the old host.
    """

    def __init__(self, network: Network) -> None:
        self._floating = network.world.floating
        self.held = set(network.holders())
        self.changes: list[tuple[float, frozenset[str]]] = []
        """The time and the new holders for every change."""
        for host in network.hosts.values():
            ip(network.switch, f"netns set {host.namespace} auto", check=False)  # It may have a number already.
        numbers = dict(re.findall(r"(\S+) \(id: (\d+)\)", ip(network.switch, "netns list", check=False)))
        self._names = {f"[nsid {numbers[host.namespace]}]": name for name, host in network.hosts.items()}
        self._process = subprocess.Popen(
            ["ip", "-n", network.switch, "-o", "monitor", "address", "all-nsid"],
            stdout=subprocess.PIPE,
            text=True,
            env=environment(),
        )
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self._process.terminate()
        self._process.wait()
        self._thread.join()

    def _read(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as lines:
            for line in lines:
                name = self._names.get(line[: line.find("]") + 1])
                if name is not None and f" {self._floating}/" in line:
                    self.held = self.held - {name} if "Deleted" in line else self.held | {name}
                    self.changes.append((time.monotonic(), frozenset(self.held)))

    def most_at_once(self, since: float = 0.0) -> int:
        """The largest number of holders at any moment after this one."""
        return max((len(held) for at, held in self.changes if at > since), default=len(self.held))
