"""A program for a host: mounts a file system that never answers over the folder that is its argument.

A process whose request a FUSE server has read cannot be killed: it waits in state D. The server ends with its host,
and that frees them all.
"""

from __future__ import annotations

import ctypes
import os
import stat
import struct
import sys


DEVICE, DEVICE_NUMBER = "/dev/fuse", os.makedev(10, 229)
PROTOCOL = (7, 22)
REQUEST_BYTES = 1 << 17


def main(folder: str) -> None:
    os.mknod(DEVICE, stat.S_IFCHR | 0o600, DEVICE_NUMBER)
    kernel = os.open(DEVICE, os.O_RDWR)
    options = f"fd={kernel},rootmode=40000,user_id=0,group_id=0,allow_other"
    if ctypes.CDLL(None, use_errno=True).mount(b"hung", os.fsencode(folder), b"fuse", 0, options.encode()):
        raise OSError(ctypes.get_errno(), "mount", folder)
    _, _, request = struct.unpack_from("IIQ", os.read(kernel, REQUEST_BYTES))
    greeting = struct.Struct("IiQII16x")  # fuse_out_header and fuse_init_out.
    os.write(kernel, greeting.pack(greeting.size, 0, request, *PROTOCOL))
    if os.fork() == 0:
        os.closerange(0, 3)
        while True:
            os.read(kernel, REQUEST_BYTES)


if __name__ == "__main__":
    main(sys.argv[1])
