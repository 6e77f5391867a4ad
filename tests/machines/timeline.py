"""What the lab has seen of the machines and of the service, on one clock. The stories judge by this."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from enum import StrEnum
from itertools import combinations
from typing import TextIO

import msgspec


RESET_S = 2.0
"""A kernel that reboots tries several ways, less than this apart, and qemu reports each."""


class Power(StrEnum):
    """What happens to a machine, as qemu or its controller tells it."""

    ON = "switched on"
    CUT = "lost its power"
    FENCED = "switched off by its controller"
    WATCHDOG = "watchdog fired"
    RESET = "reset"
    """By its watchdog, or by its kernel; also the end of a clean reboot."""
    HALTED = "switched itself off"


class Copy(msgspec.Struct):
    """One process of the service, from the first to the last time that it reported."""

    machine: str
    first_s: float
    last_s: float
    lacked: tuple[str, ...] | None = None
    """What it missed at its end; None if it has not stopped in order."""

    def __str__(self) -> str:
        return f"{self.machine} from {self.first_s:.1f} s to {self.last_s:.1f} s"


def overlaps(copies: Iterable[Copy]) -> list[tuple[Copy, Copy]]:
    """The copies that ran at the same time. One that is paused runs until its last word."""
    return [(a, b) for a, b in combinations(copies, 2) if a.first_s < b.last_s and b.first_s < a.last_s]


class Timeline:
    """All threads of a lab report here. The log has consoles, commands and events in one order."""

    def __init__(self, log: TextIO) -> None:
        self._log = log
        self._lock = threading.Lock()
        self._began = time.monotonic()
        self._power: list[tuple[float, tuple[str, Power]]] = []
        self._reset_s: dict[str, float] = {}
        self._copies: dict[str, Copy] = {}

    def now_s(self) -> float:
        return time.monotonic() - self._began

    def write(self, source: str, text: str) -> None:
        with self._lock:
            for line in text.splitlines():
                print(f"{self.now_s():7.1f} {source:6} {line}", file=self._log, flush=True)

    def happened(self, machine: str, what: Power) -> None:
        with self._lock:
            now_s = self.now_s()
            if what is Power.RESET:
                before_s, self._reset_s[machine] = self._reset_s.get(machine, -RESET_S), now_s
                if now_s - before_s < RESET_S:
                    return
            self._power.append((now_s, (machine, what)))
        self.write(machine, f"*** {what}")

    def reported(self, machine: str, line: str) -> None:
        """A line of the service. A reset may leave half a line before it."""
        match line.split():
            case [*_, name, "started" | "runs" as what]:
                lacked = None
            case [name, "stopped" as what, *rest]:
                lacked = tuple(rest)
            case _:
                return
        if what != "runs":
            self.write(machine, f"*** the service has {what}" + (f" without {lacked}" if lacked else ""))
        with self._lock:
            now_s = self.now_s()
            copy = self._copies.setdefault(f"{machine} {name[-8:]}", Copy(machine, now_s, now_s))
            copy.last_s, copy.lacked = now_s, lacked

    def power(self, since_s: float = 0.0) -> list[tuple[str, Power]]:
        with self._lock:
            return [event for at_s, event in self._power if at_s >= since_s]

    def copies(self, since_s: float = 0.0) -> list[Copy]:
        """Those that have reported since then, oldest first."""
        with self._lock:
            return [copy for copy in self._copies.values() if copy.last_s >= since_s]
