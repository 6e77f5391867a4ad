"""The login shell of the stand-in switch. Port N is the loop device /dev/portN, one host's path to the shared disk.

A disabled port shrinks its device to one sector, so that the kernel refuses that host's reads and writes.
"""

from __future__ import annotations

import fcntl
import os
import struct
from pathlib import Path


PORTS = ("1", "2", "3")
LOG = "/var/log/ports"
"""Has a line for each change, with the ports through which the disk is mounted then."""
_SET_STATUS, _GET_STATUS, _STATUS_BYTES, _SIZE_LIMIT_AT = 0x4C04, 0x4C05, 232, 32


def main() -> None:
    while True:
        match input("switch:admin> ").split():
            case ["switchshow"]:
                print("Index Port Address Media Speed State Proto\n" + "=" * 42)
                for port in PORTS:
                    state = "No_Sync FC Disabled (Persistent)" if _is_disabled(port) else "Online FC F-Port"
                    print(f"  {port}  {port}  010{port}00  id  N8  {state}")
            case "portCfgPersistentDisable", port:
                _limit(port, 512)
                _note(f"off {port}")
            case "portCfgPersistentEnable", port:
                _note(f"on {port}")
                _limit(port, 0)
            case ["exit"]:
                return


def is_mounted(device: str) -> bool:
    """Has any host mounted this loop device?"""
    number = Path(device).stat().st_rdev
    name = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve().name
    return Path("/proc/fs/ext4", name).exists()


def _is_disabled(port: str) -> bool:
    with Path(f"/dev/port{port}").open("rb") as device:
        return device.seek(0, os.SEEK_END) <= 512


def _limit(port: str, size: int) -> None:
    with Path(f"/dev/port{port}").open("r+b") as device:
        status = bytearray(_STATUS_BYTES)
        fcntl.ioctl(device, _GET_STATUS, status)
        struct.pack_into("Q", status, _SIZE_LIMIT_AT, size)
        fcntl.ioctl(device, _SET_STATUS, status)


def _note(change: str) -> None:
    with Path(LOG).open("a") as log:
        print(f"{change}, mounted:", *(port for port in PORTS if is_mounted(f"/dev/port{port}")), file=log)


if __name__ == "__main__":
    main()
