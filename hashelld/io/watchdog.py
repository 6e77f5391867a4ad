"""The watchdog that the loop pets: a kernel device or, in io.supervisor, a parent process."""

from __future__ import annotations

import errno
import fcntl
import os
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Final, Protocol

from hashelld.config.reading import content_of
from hashelld.core.settings import NOWAYOUT_S
from hashelld.model.ids import Millis


PETS_IN_TIMEOUT: Final = 8
"""The most pets within one timeout. The loop turns much more often."""
_WDIOC_SETTIMEOUT: Final = 0xC0045706
_MAGIC_CLOSE: Final = b"V"
_SHORTEST_S: Final = 1
"""The shortest timeout that a device takes, for a node that is to be reset now."""
_FIRST_DEVICE: Final = "10:130"
"""The numbers of /dev/watchdog, which is another name for watchdog0."""


class Watchdog(Protocol):
    """Does nothing until it is armed. After `end`, nothing can stop it."""

    def arm(self) -> None:
        """From now on the watchdog ends the node unless it is petted. `OSError` if it does not work."""

    def pet(self, now: Millis) -> None:
        """Tell the watchdog that the loop is running."""

    def end(self) -> None:
        """End the node as soon as possible."""

    def disarm(self) -> None:
        """Stop the watchdog, because the daemon exits and leaves nothing running."""


class NoWatchdog:
    """Used if no watchdog is configured."""

    def arm(self) -> None:
        """Do nothing."""

    def pet(self, now: Millis) -> None:
        """Do nothing."""

    def end(self) -> None:
        """Do nothing."""

    def disarm(self) -> None:
        """Do nothing."""


NO_WATCHDOG: Final = NoWatchdog()


def has_nowayout(path: str, sysfs: Path = Path("/sys")) -> bool:
    """Does the device's driver refuse to stop it? False if the kernel does not tell. The device is not opened."""
    try:
        number = Path(path).stat().st_rdev
        pair = f"{os.major(number)}:{os.minor(number)}"
        folder = sysfs / ("class/watchdog/watchdog0" if pair == _FIRST_DEVICE else f"dev/char/{pair}")
        return content_of(folder / "nowayout").strip() == b"1"
    except OSError:
        return False


def set_device_timeout(handle: int, seconds: int) -> int:
    """Set the timeout of a device. Returns the timeout that the device chose."""
    answer = fcntl.ioctl(handle, _WDIOC_SETTIMEOUT, struct.pack("i", seconds))
    return int(struct.unpack("i", answer)[0])


class DeviceWatchdog:
    """A device such as /dev/watchdog. `arm` opens it, which starts the device, or pets it if it is already running.

    It is still running if an earlier daemon was killed. Then it resets the machine unless this daemon joins in time.
    """

    def __init__(
        self,
        path: str,
        timeout_ms: Millis,
        set_timeout: Callable[[int, int], int] = set_device_timeout,
        *,
        has_nowayout: bool = False,
    ) -> None:
        self._has_nowayout = has_nowayout
        self._path = path
        self._timeout_ms = timeout_ms
        self._set_timeout = set_timeout
        self._handle: int | None = None
        self._petted_ms: Millis | None = None
        self._is_ending = False

    def arm(self) -> None:
        """Open the device and set its timeout."""
        if self._handle is not None:
            return
        handle = os.open(self._path, os.O_WRONLY | os.O_CLOEXEC | os.O_NONBLOCK)
        try:
            self._set(handle)
        except OSError:
            _close(handle)
            raise
        self._handle = handle

    def _set(self, handle: int) -> None:
        wanted_s = self._timeout_ms // 1_000
        taken_s = self._set_timeout(handle, wanted_s)
        if taken_s > wanted_s:
            why = f"its shortest timeout is {taken_s} s, but the configured one is {wanted_s} s"
            raise OSError(errno.EINVAL, why, self._path)

    def pet(self, now: Millis) -> None:
        """Write to the device. If that fails, the pet is simply missed."""
        if self._handle is None or self._is_ending:
            return
        if self._petted_ms is None or now - self._petted_ms >= self._timeout_ms // PETS_IN_TIMEOUT:
            self._petted_ms = now
            _write(self._handle, b"\0")

    def end(self) -> None:
        """Stop petting, and set a short timeout so that the device fires soon."""
        if self._is_ending:
            return
        self.arm()
        self._is_ending = True
        assert self._handle is not None
        try:
            self._set_timeout(self._handle, _SHORTEST_S)
        except OSError:
            return  # It fires after its usual timeout.

    def disarm(self) -> None:
        """Stop the device with the "magic close". One that cannot be stopped leaves time for a restart."""
        if self._handle is not None and not self._is_ending:
            if self._has_nowayout:
                self._postpone(self._handle)
            _close(self._handle)
            self._handle = None

    def _postpone(self, handle: int) -> None:
        """Nothing relies on the timeout until the next daemon arms the device, which sets it again."""
        seconds = NOWAYOUT_S
        while seconds > self._timeout_ms // 1_000:
            try:
                self._set_timeout(handle, seconds)
            except OSError:
                seconds //= 2  # It is too long for this device.
            else:
                return


def _close(handle: int) -> None:
    _write(handle, _MAGIC_CLOSE)
    os.close(handle)


def _write(handle: int, data: bytes) -> None:
    try:
        os.write(handle, data)
    except OSError:
        return
