"""Names for processes, by which another node can ask whether the shell of a procedure still runs."""

from __future__ import annotations

import os
from typing import Final

from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script


STAMPS: Final = Script.beside(__file__, "stamps.sh")
_PROCESS: Final = Script.beside(__file__, "process.sh")


def own_process(runner: Runner) -> str:
    """The name of this shell's process."""
    return _ask(runner, runner.own, str(os.getpid())).text("process") or str(os.getpid())


def is_running(runner: Runner, node: str, process: str) -> bool | str:
    """Does this process still run? A text says why the machine could not be asked."""
    told = _ask(runner, node, pid_of(process))
    return told.error.removesuffix(".") or process in told.texts("process")


def pid_of(process: str) -> str:
    """The id in the name of a process."""
    return process.partition(".")[0]


def _ask(runner: Runner, node: str, pid: str) -> Answer:
    return runner.read(node, STAMPS + _PROCESS.given(pid=pid), rights=Rights.LOGIN)
