"""The thread that carries out the operations of addresses, and watches addresses and links.

Rule: one thread takes all steps, in the order in which they are due. So a start that was given up cannot add its
address after the stop that follows it, however long the kernel has held it up.

A start does not wait for a link. If it has failed for that reason, the resource's failures on this node are cleared
when the link returns, provided that the start has the default `on-fail=restart`.
"""

from __future__ import annotations

import os
import select
import socket
from collections import deque
from collections.abc import Callable, Container
from contextlib import suppress
from heapq import heappop, heappush
from ipaddress import ip_address
from itertools import count
from typing import Final

from hashelld.agents.signs import AddressSign, Sign
from hashelld.core.events import LinkBack, SignGone
from hashelld.io.addresses import netlink
from hashelld.io.addresses.operations import Failed, Operation, Steps, place
from hashelld.io.addresses.own import OwnAddress, ahead_of_own
from hashelld.io.clock import Clock
from hashelld.model.addresses.floating import Floating
from hashelld.model.history import OCF_ERR_GENERIC, OCF_OK
from hashelld.model.ids import Millis, ResourceId


_SETTLE_MS: Final[Millis] = 200
"""After an interface has come up, its addresses and routes get so long to follow."""
_COMPARE_MS: Final[Millis] = 100
"""The order of the addresses is read at most so often. It only sets a pace."""
_WAIT_MAX_MS: Final[Millis] = 60_000
"""A longer wait is made in several steps, so that `poll` can take it."""


class Task:
    """Steps that are under way. Another thread may set `is_cancelled`; no further step is taken then."""

    __slots__ = ("is_cancelled", "operation", "run", "steps")

    def __init__(self, steps: Steps, operation: Operation | None = None, run: int = 0) -> None:
        self.steps = steps
        self.operation = operation
        self.run = run
        self.is_cancelled = False


Told = Task | SignGone | LinkBack
"""What the thread tells the loop. A task is told when its operation has ended."""


class Worker:
    """Only `ask` and `close` are for other threads. `OSError` if the kernel's reports are not available."""

    def __init__(self, clock: Clock, tell: Callable[[Told], None], floating: Container[netlink.Ip]) -> None:
        self._floating = floating
        self._clock = clock
        self._tell = tell
        self._reports: socket.socket = netlink.subscribe()
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        self._asked: deque[Task | tuple[ResourceId, Sign | None] | None] = deque()
        self._due: list[tuple[Millis, int, Task]] = []
        self._serials = count()
        self._announcing: dict[str, Task] = {}
        self._watched: dict[ResourceId, tuple[AddressSign, netlink.Ip]] = {}
        self._stranded: dict[str, tuple[Floating, OwnAddress | None]] = {}
        """The addresses whose last start has failed for lack of a link."""
        self._is_settling = self._is_comparing = False
        self._unchanged: set[str] = set()
        """The resources that were monitored since the last change of an address."""
        self._ahead: set[ResourceId] = set()
        """Those whose monitors were called for standing before the node's own address. Each is called once for it."""

    def ask(self, wish: Task | tuple[ResourceId, Sign | None] | None) -> None:
        """Begin a task, replace the watch of a resource, or (None) end the thread."""
        self._asked.append(wish)
        os.eventfd_write(self._bell, 1)

    def close(self) -> None:
        """Free the handles, when the thread does not run."""
        self._reports.close()
        os.close(self._bell)

    def run(self) -> None:
        """The body of the thread."""
        poller = select.poll()
        for handle in (self._bell, self._reports):
            poller.register(handle, select.POLLIN)
        while True:
            wait_ms = min(max(0, self._due[0][0] - self._clock.now()), _WAIT_MAX_MS) if self._due else None
            ready = dict(poller.poll(wait_ms))
            if self._reports.fileno() in ready:
                self._on_changes(netlink.changes(self._reports))
            if self._bell in ready:
                os.eventfd_read(self._bell)
            for _ in range(len(self._asked)):
                if (wish := self._asked.popleft()) is None:
                    return
                self._take(wish)
            now = self._clock.now()
            while self._due and self._due[0][0] <= now:
                self._step(heappop(self._due)[2])

    def _take(self, wish: Task | tuple[ResourceId, Sign | None]) -> None:
        if isinstance(wish, Task):
            if (operation := wish.operation) is not None and operation.name == "monitor":
                operation.is_routine = operation.resource in self._unchanged
                self._unchanged.add(operation.resource)
            self._step(wish)
            return
        resource, sign = wish
        self._watched.pop(resource, None)
        if isinstance(sign, AddressSign):
            self._watched[resource] = (sign, ip_address(sign.ip))
            self._look_at(resource)  # It may have gone since the monitor saw it.
            self._compare_soon()

    def _step(self, task: Task) -> None:
        if task.is_cancelled:
            task.steps.close()
            return
        try:
            wait_ms = next(task.steps, None)
        except Exception as failure:  # noqa: BLE001 - all other addresses depend on this thread
            wait_ms = None
            if task.operation is not None:
                task.operation.fail(OCF_ERR_GENERIC, f"internal error: {failure!r}")
        if wait_ms is not None:
            heappush(self._due, (self._clock.now() + wait_ms, next(self._serials), task))
        elif task.operation is not None:
            self._tell(task)
            self._follow(task.operation)

    def _follow(self, operation: Operation) -> None:
        """Do what is left after an operation."""
        resource = operation.resource
        if (operation.name == "stop" or operation.rest is not None) and resource in self._announcing:
            self._announcing.pop(resource).is_cancelled = True
        if operation.rest is not None:
            self._announcing[resource] = Task(operation.rest)
            self._step(self._announcing[resource])
        if operation.stranded is not None:
            self._stranded[resource] = operation.stranded, operation.awaited
        elif operation.name == "start" or (operation.name == "stop" and operation.rc != OCF_OK):
            self._stranded.pop(resource, None)

    def _on_changes(self, changes: netlink.Changes) -> None:
        if changes.removed or changes.broken or changes.is_incomplete:
            for resource, (sign, ip) in list(self._watched.items()):
                if changes.is_incomplete or ip in changes.removed or sign.index in changes.broken:
                    self._look_at(resource)
        if any(ip not in self._floating for ip in changes.removed):  # The next own address is a new reason.
            self._ahead.clear()
        if changes.removed or changes.has_gains or changes.is_incomplete:
            self._unchanged.clear()
            self._compare_soon()
        if self._stranded and not self._is_settling and (changes.has_gains or changes.is_incomplete):
            self._is_settling = True
            self._step(Task(self._rescue()))

    def _look_at(self, resource: ResourceId) -> None:
        sign, ip = self._watched[resource]
        try:
            link = netlink.link(sign.index)
            flaw = "its interface has gone" if link is None else link.flaw if sign.needs_link else ""
            places = {(one.index, one.prefix) for one in netlink.addresses(ip.version, ip)}
            reason = flaw or ("" if (sign.index, sign.prefix) in places else f"{ip} was removed")
        except OSError as failure:
            reason = f"cannot look at {ip}: {failure.strerror}"
        if reason:
            del self._watched[resource]
            self._tell(SignGone(resource, sign, reason))

    def _compare_soon(self) -> None:
        if self._watched and not self._is_comparing:
            self._is_comparing = True
            self._step(Task(self._compare()))

    def _compare(self) -> Steps:
        """Call the monitors of the addresses that stand before the node's own. One look serves many changes."""
        yield _COMPARE_MS
        self._is_comparing = False
        ahead = ahead_of_own(self._floating)
        for resource, (sign, ip) in list(self._watched.items()):
            if (ip, sign.index) not in ahead:
                self._ahead.discard(resource)
            elif resource not in self._ahead:
                self._ahead.add(resource)
                self._unchanged.discard(resource)
                del self._watched[resource]
                self._tell(SignGone(resource, sign, f"{ip} stands before this node's own address"))

    def _rescue(self) -> Steps:
        """Tell which addresses can be started here again."""
        yield _SETTLE_MS
        self._is_settling = False
        for resource, (wanted, own) in list(self._stranded.items()):
            with suppress(Failed, OSError):
                if own is not None and not own.is_there():
                    continue
                _, link = place(wanted, needs_link=wanted.watches_link)
                del self._stranded[resource]
                self._tell(LinkBack(ResourceId(resource), link.name))
