"""What a rolling run does on the machines of the nodes.

The command and the reboot run there as jobs, in a session of their own and with their output in a file. So neither
Ctrl-C nor a lost connection interrupts a package manager, and a later shell finds the job, on whichever node it runs.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Final, Protocol

import msgspec

from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.processes import STAMPS, is_running, own_process
from hashell.cluster.service import UNIT
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.frame import PROGRAMS_FOLDER, Rights, standalone
from hashell.cluster.ssh.script import Script
from hashell.session.session import Session


FOLDER: Final = "/var/lib/hashell/rolling"
AFTER_BOOT: Final = "hashell-rolling.service"
COMMAND: Final = "command"
REBOOT: Final = "reboot"
"""The kinds of jobs. A node keeps the last one of each."""
PIECE_BYTES: Final = 1 << 20
_COMMON: Final = Script.beside(__file__, "common.sh")
_CHECK: Final = Script.beside(__file__, "check.sh")
_LOOK: Final = Script.beside(__file__, "look.sh")
_START: Final = Script.beside(__file__, "start.sh")
_JOB: Final = Script.beside(__file__, "job.sh")
_REBOOT: Final = Script.beside(__file__, "reboot.sh")
_AFTER_BOOT: Final = Script.beside(__file__, "after_boot.sh")
_ENABLE: Final = Script.beside(__file__, "enable.sh")
_KEEP: Final = Script.beside(__file__, "keep.sh")
_SUMMARY: Final = Script.beside(__file__, "summary.sh")
_START_SERVICE: Final = Script.beside(__file__, "start_service.sh")


class Job(msgspec.Struct, frozen=True, kw_only=True):
    """A machine, and its last job of one kind."""

    boot: str
    """The boot in which the machine is now."""
    name: str = ""
    began: str = ""
    """The boot in which the job began."""
    pid: int | None = None
    """The process that leads the job, while it runs."""
    code: int | None = None
    """None while it runs, and if it was killed."""
    path: str = ""
    """The file with its output."""
    output: bytes = b""


class Silence(msgspec.Struct, frozen=True):
    """Why a machine could not be asked."""

    reason: str


class Hosts(Protocol):
    """The machines of the nodes. A method that returns a text returns why it failed, or an empty one."""

    @property
    def own(self) -> str:
        """The node on which this shell runs."""

    def unfit(self, node: str, *, reboots: bool) -> str:
        """Why no job can run on a node."""

    def look(self, node: str, kind: str, offset: int | None = None) -> Job | Silence:
        """With an `offset`, it waits some seconds for the end of the job or for output after that, and returns it."""

    def log_out(self, node: str) -> None:
        """Let the next look log in anew."""

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        """Start a command, unless the machine is in another boot by now."""

    def reboot(self, node: str, name: str, boot: str) -> str:
        """Start the job that reboots a machine, unless it is in another boot by now."""

    def after_boot(self, words: Sequence[str]) -> str:
        """Have this machine run a command of the shell once, after its next boot."""

    def start_service(self, node: str) -> str:
        """Start the cluster's daemon."""

    def process(self) -> str:
        """The name of this shell's process for `is_alive`."""

    def is_alive(self, node: str, process: str) -> bool | Silence:
        """Does this process still run?"""

    def keep(self, summary: bytes) -> str:
        """Store the summary of a run on this machine."""

    def kept(self, node: str) -> bytes | Silence:
        """The summary that a machine has; empty if it has none."""


class SshHosts:
    """The machines as ssh reaches them. Scripts get root only if the shell has it, as the user's command has to."""

    def __init__(self, session: Session, folder: str = FOLDER) -> None:
        machines = machines_of(session)
        machines.require_system("cluster rolling")
        self._runner = machines.runner()
        self._common = STAMPS + _COMMON.given(system_folder=folder, after_boot_unit=AFTER_BOOT)
        is_pacemaker, socket = session.client.software == "Pacemaker", session.client.socket
        self._service = "pacemaker.service" if is_pacemaker else UNIT
        self._cluster = ("--cluster", "pacemaker") if is_pacemaker else ("--socket", os.path.realpath(socket))

    @property
    def own(self) -> str:
        """The node on which this shell runs."""
        return self._runner.own

    def unfit(self, node: str, *, reboots: bool) -> str:
        """Why no job can run on a node."""
        return _failure(self._read(node, _CHECK.given(reboots=reboots)))

    def look(self, node: str, kind: str, offset: int | None = None) -> Job | Silence:
        """The machine and its last job of a kind."""
        told = self._read(node, _LOOK.given(kind=kind, shows=offset is not None, offset=offset or 0, most=PIECE_BYTES))
        if why := _failure(told):
            return Silence(why)
        return Job(
            boot=told.text("boot"),
            name=told.text("name"),
            began=told.text("began"),
            pid=told.number("pid"),
            code=told.number("code"),
            path=told.text("path"),
            output=told.data("output"),
        )

    def log_out(self, node: str) -> None:
        """End the connection to a node."""
        self._runner.logins.peer(node, self._runner.addresses()).log_out()

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        """Start a command."""
        return self._start(node, COMMAND, name, line, boot)

    def reboot(self, node: str, name: str, boot: str) -> str:
        """Start the job that reboots a machine. This machine first waits for the end of the shell."""
        script = _REBOOT.given(service=self._service, caller=os.getpid() if node == self.own else "")
        return self._start(node, REBOOT, name, standalone(self._common + script), boot)

    def after_boot(self, words: Sequence[str]) -> str:
        """Install a service that deletes itself, starts the cluster's daemon, and runs the shell."""
        script = _AFTER_BOOT.given(
            service=self._service,
            program=f"{PROGRAMS_FOLDER}/hashell",
            words=(*self._cluster, *words),
            ssh_user=os.environ.get("HASHELL_SSH_USER", ""),
            sudo_user=os.environ.get("SUDO_USER", ""),
        )
        kept = self._keep("after-boot", os.fsencode(standalone(self._common + script)), "600")
        if why := _failure(kept):
            return why
        enable = _ENABLE.given(after_boot_unit=AFTER_BOOT, stored=kept.text("path"), uid=kept.text("uid"))
        return _failure(self._runner.run(self.own, enable, rights=Rights.ROOT))

    def start_service(self, node: str) -> str:
        """Start the cluster's daemon."""
        return _failure(self._run(node, _START_SERVICE.given(service=self._service)))

    def process(self) -> str:
        """The name of this shell's process."""
        return own_process(self._runner)

    def is_alive(self, node: str, process: str) -> bool | Silence:
        """Does this process still run?"""
        found = is_running(self._runner, node, process)
        return Silence(found) if isinstance(found, str) else found

    def keep(self, summary: bytes) -> str:
        """Store the summary of a run on this machine."""
        return _failure(self._keep("summary", summary, "644"))

    def kept(self, node: str) -> bytes | Silence:
        """The summary that a machine has."""
        told = self._read(node, _SUMMARY)
        return Silence(why) if (why := _failure(told)) else told.data("summary")

    def _start(self, node: str, kind: str, name: str, line: str, boot: str) -> str:
        job = standalone(self._common + _JOB.given(job_line=line))
        return _failure(self._run(node, _START.given(kind=kind, job_name=name, job_script=job, seen_boot=boot)))

    def _keep(self, file: str, content: bytes, mode: str) -> Answer:
        return self._run(self.own, _KEEP.given(file=file, content=content, mode=mode))

    def _run(self, node: str, script: Script) -> Answer:
        return self._runner.run(node, self._common + script, rights=Rights.LOGIN)

    def _read(self, node: str, script: Script) -> Answer:
        return self._runner.read(node, self._common + script, rights=Rights.LOGIN)


def _failure(answer: Answer) -> str:
    """Why a script has failed, as a part of a sentence; empty if it has not."""
    return answer.error.removesuffix(".")
