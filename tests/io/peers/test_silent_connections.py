"""libzmq reports a connection by its handle, which may belong to another file by the time that the loop hears of it."""

from __future__ import annotations

import os
import socket
from pathlib import Path

from hashelld.io.clients.places import SilentConnections


def handles_of(handle: int) -> int:
    own = Path("/proc/self/fd")
    return sum(os.path.realpath(one) == os.path.realpath(own / str(handle)) for one in own.iterdir())


def test_a_file_that_has_taken_the_handle_is_neither_kept_open_nor_closed(tmp_path: Path) -> None:
    connections = SilentConnections(str(tmp_path / "socket"))
    with (tmp_path / "file").open("wb") as file, socket.socket(socket.AF_UNIX) as other:
        for handle in (file.fileno(), other.fileno()):
            connections.add(handle)
            os.fstat(handle)
            assert handles_of(handle) == 1
