"""A program that tells what it finds at its start. With the word `wait`, it then waits for a signal."""

from __future__ import annotations

import gc
import json
import os
import select
import socket
import sys
import tempfile
import time
from pathlib import Path


def findings() -> dict[str, object]:
    own = Path("/proc/self")
    status = ("Name", "Umask", "Uid", "Threads", "SigBlk", "SigIgn", "SigCgt", "Cap")
    streams = (sys.stdin, sys.stdout, sys.stderr)
    return {
        "python": [sys.argv, sys.orig_argv, sys.path, sys.flags, gc.isenabled(), gc.get_threshold()],
        "variables": dict(os.environ),
        "files": [(own / name).read_text() for name in ("cmdline", "environ", "limits", "cgroup")],
        "links": [str(link.readlink()) for link in (own / "cwd", own / "exe", *sorted(own.glob("ns/*")))],
        "status": [line for line in (own / "status").read_text().splitlines() if line.startswith(status)],
        "descriptors": sorted(entry.name for entry in (own / "fd").iterdir()),
        "streams": [(one.encoding, one.errors, one.line_buffering, one.seekable()) for one in streams],
        "surroundings": [time.tzname, tempfile.gettempdir(), socket.gethostname()],
        "leads": os.getsid(0) == os.getpid(),
        "input": sys.stdin.read(),
    }


if __name__ == "__main__":
    print(json.dumps(findings()), flush=True)
    while "wait" in sys.argv:
        select.select([], [], [], 0.1)
    sys.exit("the end")
