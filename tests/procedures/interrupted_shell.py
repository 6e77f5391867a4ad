"""The shell, which gets a signal after the first step that it has not been interrupted after before.

    interrupted_shell.py SIGNAL FILE WORDS…

A step is whatever changes something: a script on a node, a request to the cluster, or a file that gets its name. So a
new step of a procedure is walked without anybody listing it. FILE has a line for each earlier interruption. Where a
script runs on all nodes at once, the signal comes when the first node is done.
"""

from __future__ import annotations

import os
import re
import signal
import sys
import threading
import traceback
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import Any


KEPT_FOLDERS = ("/etc/", "/var/lib/", "/var/backups/", "/srv/")
"""A file elsewhere is a cache."""


class Trap:
    def __init__(self, number: signal.Signals, file: Path) -> None:
        self._number = number
        self._file = file
        self._seen = file.read_text().splitlines()
        self._once = threading.Lock()

    def follow(self, owner: object, name: str, step_of: Callable[..., str]) -> None:
        """The function does its real work. `step_of` then names the step by the arguments; empty if it was none."""
        real = getattr(owner, name)

        def followed(*arguments: Any, **options: Any) -> Any:
            result = real(*arguments, **options)
            if step := step_of(*arguments):
                self._after(f"{step} {_place()}")
            return result

        setattr(owner, name, followed)

    def _after(self, step: str) -> None:
        if step not in self._seen and self._once.acquire(blocking=False):
            with self._file.open("a") as file:
                file.write(f"{step}\n")
            os.killpg(0, self._number)  # As a terminal does: ssh gets it, too.


def _place() -> str:
    """Where the procedure stands. A count would not do, because a repeated command leaves steps out."""
    stack = traceback.walk_stack(sys._current_frames()[threading.main_thread().ident])
    calls = [(frame.f_globals["__name__"], frame.f_code.co_name, line) for frame, line in stack]
    ours = [call for call in calls if re.search(r"\.(cluster|migration)\.", call[0]) and ".ssh." not in call[0]]
    return f"in {' < '.join(name for _, name, _ in ours[:3])} [{zlib.crc32(repr(ours).encode()):08x}]"


def _script(_runner: object, way: str | None, script: Any, *_: object) -> str:
    is_alone = threading.current_thread() is threading.main_thread()
    return f"{script.name}.sh on {(way or 'this node') if is_alone else 'the nodes'}"


def _request(_session: object, request: Any, *_: object) -> str:
    from hashell.session.intent import is_change

    nodes = re.findall(r"value='((?:node|extra)[^']{0,20})'", repr(getattr(request, "edits", "")))
    return f"{type(request).__name__}({', '.join(nodes)})" if is_change(request) else ""


def _file(_source: object, target: object) -> str:
    return f"write {target}" if str(target).startswith(KEPT_FOLDERS) and not str(target).endswith(".pyc") else ""


def main() -> None:
    os.setpgid(0, 0)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    trap = Trap(signal.Signals[sys.argv.pop(1)], Path(sys.argv.pop(1)))
    for name in ("replace", "link"):  # Before the shell's modules bind them.
        trap.follow(os, name, _file)

    from hashell.cluster.ssh.runner import Runner
    from hashell.entry import entry
    from hashell.session.session import Session

    trap.follow(Runner, "run", _script)
    trap.follow(Runner, "send", _script)
    trap.follow(Session, "ask", _request)
    entry()


if __name__ == "__main__":
    main()
