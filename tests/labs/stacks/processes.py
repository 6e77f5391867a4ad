"""The processes of a host, from its own /proc. Waits ask often, and the real /proc has those of all hosts."""

from __future__ import annotations

import os
import signal
from contextlib import suppress

from tests.labs.hosts.netns import Host


def programs(host: Host) -> list[str]:
    """The name of each process. The kernel keeps 15 characters of it."""
    return [text.strip() for text in _files(host, "comm")]


def command_lines(host: Host) -> list[list[str]]:
    """The words of each process, with paths cut down to their last part."""
    return [[word.rpartition("/")[2] for word in text.split("\0")] for text in _files(host, "cmdline")]


def titles(host: Host) -> list[str]:
    """The whole command line of each process. Servers write their role there."""
    return _files(host, "cmdline")


def send_signal(host: Host, pid: int, number: int) -> None:
    """Send a signal to the process that has this pid on the host."""
    process = os.open(f"/proc/{host.pid}/root/proc/{pid}", os.O_RDONLY)
    try:
        signal.pidfd_send_signal(process, number)
    finally:
        os.close(process)


def _files(host: Host, name: str) -> list[str]:
    """This file of each process; none while the host is off. `Path` would double the time."""
    folder, texts = f"/proc/{host.pid}/root/proc", []
    with suppress(OSError):
        for pid in filter(str.isdigit, os.listdir(folder)):  # noqa: PTH208
            with suppress(OSError), open(f"{folder}/{pid}/{name}", "rb", buffering=0) as file:  # noqa: PTH123
                texts.append(os.fsdecode(file.read()))
    return texts
