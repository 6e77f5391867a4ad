"""What a rolling run does on the machines of the nodes.

The command and the reboot run there as jobs, in a session of their own and with their output in a file. So neither
Ctrl-C nor a lost connection interrupts a package manager, and a later shell finds the job, on whichever node it runs.
"""

from __future__ import annotations

import base64
import binascii
import os
import shlex
from collections.abc import Sequence
from typing import Final, Protocol

import msgspec

from hashell.client.port import Ended
from hashell.cluster.machines import machines_of
from hashell.cluster.service import UNIT, programs_folder
from hashell.cluster.ssh import error_of
from hashell.session.session import Session
from hashelld.model.number import is_number


FOLDER: Final = "/var/lib/hashell/rolling"
AFTER_BOOT: Final = "hashell-rolling.service"
COMMAND: Final = "command"
REBOOT: Final = "reboot"
"""The kinds of jobs. A node keeps the last one of each."""
PIECE_BYTES: Final = 1 << 20
_PRELUDE: Final = """\
facts() {{ sed 's/.*) //' "/proc/$1/stat" 2>/dev/null; }}
born() {{ set -- $(facts "$1"); [ $# -ge 20 ] && [ "$1" != Z ] && echo "${{20}}"; }}
boot=$(cat /proc/sys/kernel/random/boot_id).$(born 1)
stamp() {{ at=$(born "$1") && echo "$1.$at.$boot"; }}
is_alive() {{ [ -n "$1" ] && [ "$(stamp "${{1%%.*}}")" = "$1" ]; }}
as_root() {{ if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }}
make_home() {{ mkdir -p "${{home%/*}}" && mkdir -p -m 700 "$home"; }}
if [ "$(id -u)" = 0 ] || [ -w {folder} ]; then home={folder}; else home=$HOME/.hashell-rolling; fi
"""
"""A boot is also named by the start of PID 1, because a container may have the boot id of its host. A process is named
by its id and start, because ids are used again.
"""
_LOOK: Final = """\
job=$home/{kind}
process=$(cat "$job/process" 2>/dev/null)
size() {{ wc -c 2>/dev/null <"$job/output" || echo 0; }}
looks={looks}
while [ $looks -gt 0 ] && [ "$(size)" -le {offset} ] && is_alive "$process"; do sleep 0.5; looks=$((looks - 1)); done
is_alive "$process" && echo "rolling pid ${{process%%.*}}"
for part in name code; do [ ! -e "$job/$part" ] || echo "rolling $part $(cat "$job/$part")"; done
echo "rolling began ${{process#*.*.}}"
echo "rolling path $job/output"
[ -z "{shows}" ] || echo "rolling output $(tail -c +$(({offset} + 1)) "$job/output" | head -c {most} | base64 -w 0)"
echo "rolling boot $boot"
"""
"""The process is looked at first: once it has ended, its exit code and all its output are there."""
_START: Final = """\
[ "$boot" = {boot} ] || exit 0
make_home && mkdir -p "$home/{kind}" && cd "$home/{kind}" || exit 1
! is_alive "$(cat process 2>/dev/null)" || {{ echo "an earlier command is still running" >&2; exit 1; }}
rm -f process code output && echo {name} >name || exit 1
setsid sh -c {wrapper} sh {line} </dev/null >output 2>&1 &
while [ ! -s process ] && born $! >/dev/null; do sleep 0.1; done
[ -s process ] || {{ cat output >&2; exit 1; }}
"""
_WRAPPER: Final = """\
stamp $$ >process || exit
(cd 2>/dev/null || cd /; exec sh -c "$1")
echo $? >code.new && mv code.new code
"""
_REBOOT: Final = """\
{delay}
as_root systemctl stop {service}
as_root systemctl reboot || as_root reboot || {{
    code=$?
    [ $code -gt 128 ] || {{ {undo}; as_root systemctl start {service}; }}
    exit $code
}}
"""
"""The node leaves the cluster first, so that the order in which the system stops its services does not matter."""
_DELAY: Final = "n=60; while [ $n -gt 0 ] && born {pid} >/dev/null; do sleep 0.5; n=$((n - 1)); done; sleep 2"
"""This shell gets time to end, and whoever has called it gets time to read its answer. A prompt does not end."""
_UNDO: Final = f"as_root systemctl -q disable {AFTER_BOOT} 2>/dev/null; as_root rm -f /etc/systemd/system/{AFTER_BOOT}"
_UNIT: Final = """\
[Unit]
Description=hashell, the rest of a rolling run
Documentation=man:hashelld-operation(7)
Wants=network-online.target
After=network-online.target

[Service]
User=$(id -u)
ExecStart=/bin/sh "$home/after-boot"

[Install]
WantedBy=multi-user.target
"""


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
    """The machines as ssh reaches them. They need only sh, setsid and the usual small programs."""

    __slots__ = ("_cluster", "_machines", "_own", "_prelude", "_read", "_service")

    def __init__(self, session: Session, folder: str = FOLDER) -> None:
        self._machines = machines_of(session)
        self._machines.require_system("cluster rolling")
        self._own, self._read = self._machines.own_node(), self._machines.reader()
        self._prelude = _PRELUDE.format(folder=shlex.quote(folder))
        is_pacemaker, socket = session.client.software == "Pacemaker", session.client.socket
        self._service = "pacemaker.service" if is_pacemaker else UNIT
        self._cluster = ("--cluster", "pacemaker") if is_pacemaker else ("--socket", os.path.realpath(socket))

    @property
    def own(self) -> str:
        """The node on which this shell runs."""
        return self._own

    def unfit(self, node: str, *, reboots: bool) -> str:
        """Why no job can run on a node."""
        script = 'for one in setsid base64; do command -v $one >/dev/null || { echo "it lacks $one"; exit 1; }; done\n'
        script += 'as_root true 2>/dev/null || { echo "$(id -un) may not reboot it with sudo -n"; exit 1; }\n' * reboots
        told = self._ask(node, f'{script}echo "rolling boot $boot"')
        return told.reason if isinstance(told, Silence) else ""

    def look(self, node: str, kind: str, offset: int | None = None) -> Job | Silence:
        """The machine and its last job of a kind."""
        shows = offset is not None
        script = _LOOK.format(kind=kind, offset=offset or 0, looks=30 * shows, shows="yes" * shows, most=PIECE_BYTES)
        told = self._ask(node, script)
        if isinstance(told, Silence):
            return told
        pid, code = (int(text) if is_number(text := told.get(part, "")) else None for part in ("pid", "code"))
        name, began, path = (told.get(part, "") for part in ("name", "began", "path"))
        output = _decoded(told.get("output", ""))
        return Job(boot=told["boot"], name=name, began=began, pid=pid, code=code, path=path, output=output)

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        """Start a command."""
        return self._start(node, COMMAND, name, line, boot)

    def reboot(self, node: str, name: str, boot: str) -> str:
        """Start the job that reboots a machine. This machine first waits for the end of the shell."""
        delay = _DELAY.format(pid=os.getpid()) * (node == self._own)
        line = _REBOOT.format(delay=delay, service=self._service, undo=_UNDO)
        return self._start(node, REBOOT, name, self._prelude + line, boot)

    def after_boot(self, words: Sequence[str]) -> str:
        """Install a service that deletes itself, starts the cluster's daemon, and runs the shell."""
        user = shlex.quote(os.environ.get("HASHELL_SSH_USER", ""))
        script = (
            f'{self._prelude}{_UNDO}; rm -f "$0"\nas_root systemctl start {self._service}\n'
            f'export PATH={programs_folder()}:"$PATH" HASHELL_SSH_USER={user}\n'
            f"exec hashell {shlex.join((*self._cluster, *words))}\n"
        )
        return self._do(
            self._own,
            f'make_home && printf %s {shlex.quote(script)} >"$home/after-boot" || exit 1\n'
            f"as_root tee /etc/systemd/system/{AFTER_BOOT} >/dev/null <<END || exit 1\n{_UNIT}END\n"
            f"as_root systemctl -q enable {AFTER_BOOT}",
        )

    def start_service(self, node: str) -> str:
        """Start the cluster's daemon."""
        return self._do(node, f"as_root systemctl start {self._service} </dev/null")

    def process(self) -> str:
        """The name of this shell's process."""
        told = self._ask(self._own, f'echo "rolling process $(stamp {os.getpid()})"; echo "rolling boot $boot"')
        return ("" if isinstance(told, Silence) else told.get("process")) or str(os.getpid())

    def is_alive(self, node: str, process: str) -> bool | Silence:
        """Does this process still run?"""
        told = self._ask(node, f'is_alive {shlex.quote(process)} && echo "rolling alive 1"; echo "rolling boot $boot"')
        return told if isinstance(told, Silence) else "alive" in told

    def keep(self, summary: bytes) -> str:
        """Store the summary of a run on this machine."""
        text = shlex.quote(summary.decode())
        return self._do(
            self._own, f'make_home && cd "$home" && printf %s {text} >summary.new && mv summary.new summary'
        )

    def kept(self, node: str) -> bytes | Silence:
        """The summary that a machine has."""
        script = 'echo "rolling summary $(base64 -w 0 "$home/summary" 2>/dev/null)"; echo "rolling boot $boot"'
        told = self._ask(node, script)
        return told if isinstance(told, Silence) else _decoded(told.get("summary", ""))

    def _start(self, node: str, kind: str, name: str, line: str, boot: str) -> str:
        words = {"name": name, "line": line, "boot": boot, "wrapper": self._prelude + _WRAPPER}
        return self._do(node, _START.format(kind=kind, **{part: shlex.quote(text) for part, text in words.items()}))

    def _do(self, node: str, script: str) -> str:
        """The script is the input of sh: the user's own shell may be another one."""
        ended = self._machines.run_at(None if node == self._own else node, "sh", f"{self._prelude}{script}\n")
        return "" if ended.code == 0 else _last_words(ended)

    def _ask(self, node: str, script: str) -> dict[str, str] | Silence:
        """The lines `rolling NAME VALUE` of a script that only reads, and ends with the boot. Others are ignored."""
        ended = self._read(node, f"{self._prelude}{script}\n")
        parts = (line.split(" ", 2) for line in ended.out.splitlines() if line.startswith("rolling "))
        told = {words[1]: words[2] for words in parts if len(words) == 3}
        if ended.code == 0 and told.get("boot"):
            return told
        return Silence(_last_words(ended) if ended.code != 0 else "its shell does not run the script that it is sent")


def _last_words(ended: Ended) -> str:
    """A banner may stand before them."""
    return error_of(ended).splitlines()[-1].strip().removesuffix(".")


def _decoded(text: str) -> bytes:
    try:
        return base64.b64decode(text)
    except binascii.Error:
        return b""
