"""A switch in user space between namespaces, and the class that drives it.

Each port is a TAP device in its own namespace. The program reads one JSON object per line from standard input, answers
each with one line, and exits at the end of the input.
"""

from __future__ import annotations

import ctypes
import fcntl
import gc
import json
import os
import select
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

import msgspec

from tests.labs.hosts.frames import CLEAR, Counts, Fabric, Way
from tests.labs.loopback import ROOT, environment


TUNSETIFF: Final = 0x400454CA
TUNSETCARRIER: Final = 0x400454E2
IFF_TAP_NO_PI: Final = 0x0002 | 0x1000
CLONE_NEWNET: Final = 0x40000000
FRAME_BYTES: Final = 65_536
FRAMES_PER_TURN_MAX: Final = 64
"""How many are read from one port at a time, so that a flood does not block the others."""
NAMESPACES: Final = Path("/run/netns")
PRIORITY: Final = 1
END_LIMIT_S: Final = 10.0


def open_tap(namespace: str, device: str) -> int:
    """Create a TAP device in a network namespace. It disappears when the returned handle is closed."""
    with in_network(namespace):
        opened = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
        try:
            fcntl.ioctl(opened, TUNSETIFF, struct.pack("16sH14x", device.encode(), IFF_TAP_NO_PI))
        except OSError:
            os.close(opened)
            raise
    return opened


@contextmanager
def in_network(namespace: str) -> Iterator[None]:
    """This thread is in a network namespace for the time, with the programs that it starts."""
    libc = ctypes.CDLL(None, use_errno=True)
    with Path("/proc/thread-self/ns/net").open("rb") as own, (NAMESPACES / namespace).open("rb") as other:
        _enter(libc, other.fileno())
        try:
            yield
        finally:
            _enter(libc, own.fileno())


def _enter(libc: ctypes.CDLL, namespace: int) -> None:
    if libc.setns(namespace, CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "setns")


class Switch:
    """The program: moves frames between devices, and follows the orders on its standard input."""

    def __init__(self, seed: int) -> None:
        self._fabric = Fabric(seed)
        self._devices: dict[str, int] = {}
        self._names: dict[int, str] = {}
        self._poll = select.epoll()
        self._said = b""
        os.set_blocking(0, False)
        self._poll.register(0, select.EPOLLIN | select.EPOLLHUP)

    def run(self) -> None:
        """Run until the standard input ends."""
        while True:
            due = self._fabric.deadline()
            wait_s = -1 if due is None else max(0.0, due - time.monotonic())
            for handle, _ in self._poll.poll(wait_s):
                if handle == 0:
                    if not self._listen():
                        return
                elif handle in self._names:
                    self._read(handle)
            for port, frame in self._fabric.due(time.monotonic()):
                with suppress(OSError):  # The device's queue is full, or the host has just removed it.
                    os.write(self._devices[port], frame)

    def _read(self, handle: int) -> None:
        port = self._names[handle]
        for _ in range(FRAMES_PER_TURN_MAX):
            try:
                frame = os.read(handle, FRAME_BYTES)
            except BlockingIOError:
                return
            except OSError as failure:
                # A device that is down gives EIO until it is up again. A deleted one gives EBADFD for ever.
                if failure.errno != 5:
                    self._unplug(port)
                return
            self._fabric.take(time.monotonic(), port, frame)

    def _listen(self) -> bool:
        """Follow the orders that have arrived. Returns False at the end of the input."""
        said = os.read(0, FRAME_BYTES)
        *lines, self._said = (self._said + said).split(b"\n")
        for line in lines:
            try:
                answer = self._obey(json.loads(line))
            except OSError as failure:
                answer = {"error": str(failure)}
            print(json.dumps(answer), flush=True)
        return bool(said)

    def _obey(self, order: dict) -> dict:
        match order:
            case {"plug": port, "namespace": namespace, "device": device}:
                self._unplug(port)
                self._plug(port, open_tap(namespace, device))
            case {"unplug": port}:
                self._unplug(port)
            case {"carrier": port, "is_on": is_on}:
                self._set_carrier(port, is_on=is_on)
            case {"ways": ways}:
                for source, target, way in ways:
                    self._fabric.set_way(source, target, msgspec.convert(way, Way))
            case _:
                return msgspec.to_builtins(self._fabric.counts)
        return {}

    def _plug(self, port: str, handle: int) -> None:
        self._devices[port], self._names[handle] = handle, port
        self._fabric.plug(port)
        self._poll.register(handle, select.EPOLLIN)

    def _set_carrier(self, port: str, *, is_on: bool) -> None:
        """Set the link's state for the host. The switch also drops the port's frames, until the host notices."""
        if port in self._devices:
            fcntl.ioctl(self._devices[port], TUNSETCARRIER, struct.pack("i", is_on))
            (self._fabric.plug if is_on else self._fabric.unplug)(port)

    def _unplug(self, port: str) -> None:
        handle = self._devices.pop(port, None)
        if handle is not None:
            del self._names[handle]
            self._fabric.unplug(port)
            with suppress(OSError):
                self._poll.unregister(handle)
            os.close(handle)


class FrameSwitch:
    """Starts a switch program and controls it; a context manager. The program also ends if this process dies."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._process: subprocess.Popen[str] | None = None

    def __enter__(self) -> FrameSwitch:
        self._process = subprocess.Popen(
            [sys.executable, "-m", "tests.labs.hosts.frameswitch", str(self._seed)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=ROOT,
            env=environment(),
        )
        self.counts()  # Wait until it answers.
        return self

    def __exit__(self, *_: object) -> None:
        process, self._process = self._process, None
        assert process is not None
        assert process.stdin is not None
        assert process.stdout is not None
        with process.stdout, suppress(BrokenPipeError):
            process.stdin.close()
        try:
            process.wait(END_LIMIT_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    def plug(self, port: str, namespace: str, device: str) -> None:
        """Create a device in a namespace and plug it into a port. Replaces the port's earlier device."""
        self._send(plug=port, namespace=namespace, device=device)

    def unplug(self, port: str) -> None:
        """Remove the port's device."""
        self._send(unplug=port)

    def set_carrier(self, port: str, *, is_on: bool) -> None:
        """Pull the port's cable or plug it in. The device stays."""
        self._send(carrier=port, is_on=is_on)

    def set_ways(self, ways: dict[tuple[str, str], Way]) -> None:
        """Set what happens to frames between these ports, for all of them at once."""
        orders = [[source, target, msgspec.to_builtins(way)] for (source, target), way in ways.items()]
        self._send(ways=orders)

    def clear(self, *ports: str) -> None:
        """End all disturbances between these ports."""
        self.set_ways({(one, other): CLEAR for one in ports for other in ports if one != other})

    def counts(self) -> Counts:
        """How many frames were delivered, lost and so on until now."""
        return msgspec.convert(self._send(), Counts)

    def _send(self, **order: object) -> dict:
        process = self._process
        assert process is not None
        assert process.stdin is not None
        assert process.stdout is not None
        process.stdin.write(json.dumps(order) + "\n")
        process.stdin.flush()
        line = process.stdout.readline()
        assert line, "the switch has ended"
        answer = json.loads(line)
        if "error" in answer:
            raise OSError(f"{order}: {answer['error']}")
        return answer


def main(seed: int) -> None:
    """Run the switch with a higher priority than the hosts, because a slow switch would mean a slow network."""
    with suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(PRIORITY))
    gc.disable()
    Switch(seed).run()


if __name__ == "__main__":
    main(int(sys.argv[1]))
