"""A loop device that all hosts see, and who has it mounted."""

from __future__ import annotations

import subprocess
from abc import abstractmethod
from contextlib import suppress
from pathlib import Path
from typing import Self

from tests.e2e.background import Background
from tests.labs.stacks.stack import Stack


LOOK_S = 0.02


class Disk:
    """A context manager that gives a block device with an empty ext4."""

    def __init__(self, folder: Path, size: str = "32M") -> None:
        self._image, self._size = folder / "disk.img", size
        self.device = ""

    def __enter__(self) -> Self:
        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", self._image, self._size], check=True, capture_output=True)
        self.device = subprocess.check_output(["/usr/sbin/losetup", "--find", "--show", self._image], text=True).strip()
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run(["/usr/sbin/losetup", "--detach", self.device], check=True)


class Exclusive(Background):
    """Watches something that only one host may have."""

    def __init__(self, stack: Stack) -> None:
        super().__init__()
        self.twice: set[tuple[str, ...]] = set()
        """The hosts that had it at the same moment."""
        self._stack = stack

    def holders(self) -> tuple[str, ...]:
        """The hosts that have it."""
        found = tuple(filter(self._holds, self._stack.names))
        # They were read one after the other. The first had it in between only if it still has.
        if len(found) > 1 and self._holds(found[0]):
            self.twice.add(found)
        return found

    @abstractmethod
    def _holds(self, name: str) -> bool:
        """Does this host have it?"""


class Mounts(Exclusive):
    """Watches the mounts of all hosts; a context manager. They share a kernel, so a second mount would go unnoticed."""

    def __init__(self, stack: Stack, device: str) -> None:
        super().__init__(stack)
        self._device = device

    def _holds(self, name: str) -> bool:
        with suppress(OSError):
            mounts = Path(f"/proc/{self._stack[name].pid}/mounts").read_text()
            return any(line.startswith(f"{self._device} ") for line in mounts.splitlines())
        return False

    def _work(self) -> None:
        while not self._has_ended.wait(LOOK_S):
            self.holders()
