"""A FUSE file system that takes requests and never answers, so that whoever uses it cannot be killed. It needs root.

Its server has a mount namespace of its own, and ends with the test's process at the latest. That frees all who wait.
"""

from __future__ import annotations

import ctypes
import os
import struct
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO, NamedTuple

import pytest


_REQUEST_BYTES = 1 << 20


class MuteDisk(NamedTuple):
    outside: Path
    requests: IO[bytes]

    def await_request(self) -> None:
        assert self.requests.readline()


@contextmanager
def mute_disk(path: Path) -> Iterator[MuteDisk]:
    path.mkdir()
    prefix = ("setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--propagation", "private")
    command = [*prefix, sys.executable, "-I", "-u", __file__, str(path)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        if not server.stdout.readline():
            pytest.skip("needs FUSE")
        try:
            yield MuteDisk(Path(f"/proc/{server.pid}/root{path}"), server.stdout)
        finally:
            server.kill()


def _serve(path: str) -> None:
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other"
    assert ctypes.CDLL(None).mount(b"mute", path.encode(), b"fuse", 0, options.encode()) == 0
    _, _, number = struct.unpack_from("IIQ", os.read(device, _REQUEST_BYTES))
    os.write(device, struct.pack("IiQII16x", 40, 0, number, 7, 22))  # The answer to INIT: protocol 7.22.
    sys.stdout.write("mounted\n")
    while os.read(device, _REQUEST_BYTES):
        sys.stdout.write("asked\n")


if __name__ == "__main__":
    _serve(sys.argv[1])
