"""Machines with their controllers, switches and client; and what must hold for them after every story."""

from __future__ import annotations

import os
import shlex
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import TypeVar

from tests.labs.waiting import wait_until
from tests.machines.controller import controller
from tests.machines.images import Image
from tests.machines.machine import SHARED_DISKS, Machine, blank_disk
from tests.machines.network import Link, ip, port_of, private_network, separate
from tests.machines.timeline import Power, Timeline, overlaps
from tests.machines.writer import Writer


LIMIT_S = 400.0
"""For anything that the cluster does by itself, a boot included."""
T = TypeVar("T")


class Lab:
    """`since_s` is when the present story began: the questions are about the time after it."""

    def __init__(self, machines: list[Machine], timeline: Timeline, writer: Writer) -> None:
        self.machines = machines
        self.timeline = timeline
        self.writer = writer
        self.since_s = 0.0

    def __getitem__(self, name: str) -> Machine:
        return next(machine for machine in self.machines if machine.name == name)

    def on_all(self, work: Callable[[Machine], T]) -> list[T]:
        """Do something on all machines at the same time."""
        with ThreadPoolExecutor(len(self.machines)) as pool:
            return list(pool.map(work, self.machines))

    def other_than(self, machine: Machine) -> Machine:
        return next(other for other in self.machines if other is not machine)

    def cut(self, link: Link) -> None:
        self.timeline.write("lab", f"*** {link.name} is cut")
        separate([machine.name for machine in self.machines], link, is_cut=True)

    def heal(self, link: Link) -> None:
        self.timeline.write("lab", f"*** {link.name} works again")
        separate([machine.name for machine in self.machines], link, is_cut=False)

    def plug(self, machine: Machine, *, is_in: bool) -> None:
        """Pull the machine's cable out of the LAN's switch, or put it back."""
        self.timeline.write(machine.name, f"*** its cable is {'back' if is_in else 'pulled'}")
        ip(f"link set {port_of(machine.name, Link.LAN)} {'up' if is_in else 'down'}")

    def served(self, *, not_by: Machine | None = None) -> Machine:
        """Wait until the client gets a row acknowledged, and return the machine that did it."""
        now_s = self.timeline.now_s()
        wrong = ("", not_by.name) if not_by else ("",)
        what = "the client is served" + (f" by another machine than {not_by.name}" if not_by else "")
        wait_until(lambda: self.writer.served_by(now_s) not in wrong, LIMIT_S, what, 0.2)
        return self[self.writer.served_by(now_s)]

    def power(self) -> list[tuple[str, Power]]:
        """What has happened to the machines in this story."""
        return self.timeline.power(self.since_s)

    def wait_for(self, machine: Machine, what: Power) -> None:
        wait_until(lambda: (machine.name, what) in self.power(), LIMIT_S, f"{machine.name}: {what}", 0.2)

    def assert_power(self, *expected: tuple[Machine, Power]) -> None:
        """Just this has happened to the machines in this story; so nobody else was fenced or reset."""
        named = [(machine.name, what) for machine, what in expected]
        assert self.power() == named, f"expected {named}, but the machines saw {self.power()}"

    def assert_undisturbed(self) -> None:
        """One process of the service has run all through this story."""
        copies = self.timeline.copies(self.since_s)
        assert len(copies) == 1, f"the service was restarted: {', '.join(map(str, copies))}"
        assert copies[0].lacked is None, "the service was stopped"

    def assert_stopped_in_order(self) -> None:
        """Each process of the service that has ended in this story was asked to stop, and had the time for it."""
        *ended, _ = self.timeline.copies(self.since_s)
        assert ended, "the service has not stopped"
        assert all(copy.lacked is not None for copy in ended), "the service was killed"

    def judge(self) -> None:
        """The service never ran twice or without what it needs, and it has every acknowledged row."""
        twice = [f"{one} and {other}" for one, other in overlaps(self.timeline.copies())]
        assert not twice, f"the service ran twice: {'; '.join(twice)}"
        for copy in self.timeline.copies():
            assert not copy.lacked, f"the service on {copy} lost {', '.join(copy.lacked)} before it had stopped"
        if self.writer.acks and self.writer.is_writing:
            self.served()
            lost = self.writer.lost()
            assert not lost, f"{len(lost)} acknowledged rows are lost, from {lost[0]} to {lost[-1]}"


@contextmanager
def booted(image: Image, size: int, folder: Path, processors: int = 1) -> Iterator[Lab]:
    """So many machines, up and running. The folder gets their disks, the log, and a program that logs in to each."""
    with ExitStack() as stack:
        timeline = Timeline(stack.enter_context((folder / "log").open("w")))
        for name in SHARED_DISKS:
            blank_disk(folder / name)
        stack.enter_context(private_network([f"node{number}" for number in range(1, size + 1)]))
        machines = [Machine(number, image, folder, timeline, processors) for number in range(1, size + 1)]
        for machine in machines:
            stack.callback(machine.close)
            stack.enter_context(controller(machine, folder / f"{machine.name}.controller"))
            _write_login(machine, folder / machine.name)
            machine.switch_on()
        writer = Writer(timeline)
        writer.start()
        stack.callback(writer.close)
        lab = Lab(machines, timeline, writer)
        lab.on_all(Machine.wait_for_boot)
        yield lab


def _write_login(machine: Machine, program: Path) -> None:
    network = f"/proc/{os.getpid()}/task/{threading.get_native_id()}/ns/net"
    program.write_text(f'#!/bin/sh\nexec nsenter --net={network} {shlex.join(machine.login())} "$@"\n')
    program.chmod(0o755)
