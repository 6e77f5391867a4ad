"""One machine: a process of qemu while it has power, and root's login by ssh."""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import socket
import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path

from tests.labs.loopback import Ran
from tests.labs.waiting import wait_until
from tests.machines.images import Image
from tests.machines.network import Link, port_of
from tests.machines.timeline import Power, Timeline


SHARED_DISKS = ("shared", "sbd")
"""All machines see these, as /dev/disk/by-id/virtio-NAME. /dev/vdb is a machine's own."""
DISK_SIZE = 256 << 20
BOARD = "-machine q35,sata=off,i8042=off -m 768 -nodefaults -display none -device i6300esb -device virtio-rng-pci"
KERNEL = (
    "console=ttyS0 quiet loglevel=5 net.ifnames=0 systemd.show_status=0 systemd.journald.forward_to_console=1"
    " systemd.getty_auto=0"
)
EMULATED = (
    "norandmaps nokaslr mitigations=off init_on_alloc=0 audit=0 lsm=capability cryptomgr.notests tsc=reliable"
    " no_timer_check initcall_blacklist=tracer_init_tracefs,trace_eval_init"
)
"""Work that costs much under emulation, and changes nothing here. At fixed addresses, qemu translates code once."""
SSH = (
    *("BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"),
    *("LogLevel=ERROR", "ConnectTimeout=20", "ServerAliveInterval=5", "ServerAliveCountMax=12"),
)
DIES_WITH_US = ("setpriv", "--pdeathsig", "KILL")
BOOT_LIMIT_S = 900.0
"""Without KVM and beside the other tests, a boot can take more than five minutes."""
RUN_LIMIT_S = 3600.0
"""Without KVM, the guide's installation of the agents can take a quarter of an hour on each node."""
_EVENTS = {"WATCHDOG": Power.WATCHDOG, "RESET": Power.RESET, "SHUTDOWN": Power.HALTED}


def has_kvm() -> bool:
    """Some virtual machines have a /dev/kvm that boots only kernels of its own; their processor has neither flag."""
    flags = re.search(r"\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text())
    return flags is not None and os.access("/dev/kvm", os.R_OK | os.W_OK)


def blank_disk(path: Path) -> None:
    with path.open("wb") as disk:
        disk.truncate(DISK_SIZE)


class Machine:
    """Its disks are in the lab's folder. What its kernel has not written to them is lost with the power."""

    def __init__(self, number: int, image: Image, folder: Path, timeline: Timeline, processors: int) -> None:
        self.number = number
        self.name = f"node{number}"
        self.address = f"10.0.0.{number}"
        self.has_mains = True
        """Without them, its controller is dead, too."""
        self._image = image
        self._processors = processors
        self._folder = folder
        self._timeline = timeline
        self._process: subprocess.Popen[bytes] | None = None
        self._control: socket.socket | None = None
        self._readers: list[threading.Thread] = []
        self._supply = ThreadPoolExecutor(1)
        """qemu is killed when the thread ends that started it, so all switching is done by one."""
        blank_disk(folder / f"{self.name}.own")
        over = ("-F", "raw", "-b", str(image.disk), str(folder / f"{self.name}.qcow2"))
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", *over], check=True)

    @property
    def is_on(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def switch_on(self) -> None:
        self._supply.submit(self._start).result()

    def switch_off(self, how: Power = Power.CUT) -> None:
        self._supply.submit(self._kill, how).result()

    def close(self) -> None:
        self.switch_off()
        self._supply.shutdown()

    def pause(self, *, clocks_stop: bool) -> Callable[[], None]:
        """Stop the processor, and return what resumes it. The machine's clocks stand still, or jump at the end."""
        assert self._process is not None
        process = self._process

        def resume() -> None:
            self._timeline.write(self.name, "*** resumed")
            if process.poll() is None:
                self._order("cont") if clocks_stop else process.send_signal(signal.SIGCONT)

        self._timeline.write(self.name, "*** paused")
        self._order("stop") if clocks_stop else process.send_signal(signal.SIGSTOP)
        return resume

    def login(self) -> list[str]:
        options = [f"-o{option}" for option in SSH]
        return ["ssh", "-F", "/dev/null", "-i", str(self._image.key), *options, f"root@{self.address}"]

    def ask(self, script: str, limit_s: float = RUN_LIMIT_S) -> Ran:
        """Run a script as root, without a word in the log."""
        done = subprocess.run(
            [*self.login(), f"bash -ec {shlex.quote(script)}"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
            timeout=limit_s,
        )
        return Ran(done.returncode, done.stdout, done.stderr)

    def attempt(self, script: str) -> Ran:
        """Run a script as root. It may fail."""
        self._timeline.write(self.name, "\n".join(f"$ {line}" for line in script.strip().splitlines()))
        ran = self.ask(script)
        said = [*ran.out.splitlines(), *ran.err.splitlines(), f"(exit {ran.code})"]
        self._timeline.write(self.name, "\n".join(f"> {line}" for line in said))
        return ran

    def run(self, script: str) -> str:
        """Run a script that must succeed, and return its output."""
        return self.attempt(script).ok().out

    def begin(self, script: str) -> None:
        """Run a script after the login has ended, because the machine may not survive it."""
        self.run(f"setsid sh -c {shlex.quote(f'sleep 1; {script}')} </dev/null >/dev/null 2>&1 &")

    def wait_until_off(self) -> None:
        wait_until(lambda: not self.is_on, BOOT_LIMIT_S, f"{self.name} is off")

    def wait_for_boot(self) -> None:
        def has_booted() -> bool:
            return self.ask("systemctl is-system-running --wait").out.strip() in ("running", "degraded")

        wait_until(has_booted, BOOT_LIMIT_S, f"{self.name} has booted", 1.0)

    def _start(self) -> None:
        if self.is_on:
            return
        self._kill(Power.CUT)
        pairs = [socket.socketpair() for _ in range(3)]
        theirs = [pair[1].fileno() for pair in pairs]
        self._timeline.happened(self.name, Power.ON)
        with (self._folder / f"{self.name}.qemu").open("ab") as log:
            self._process = subprocess.Popen(
                [*DIES_WITH_US, *self._command(*theirs)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                pass_fds=theirs,
                process_group=0,
            )
        takers = (
            self._take_event,
            *(partial(take, self.name) for take in (self._timeline.write, self._timeline.reported)),
        )
        for (ours, other), take in zip(pairs, takers, strict=True):
            other.close()
            self._readers.append(threading.Thread(target=_read, args=(ours, take), daemon=True))
            self._readers[-1].start()
        self._control = pairs[0][0]
        self._order("qmp_capabilities")

    def _kill(self, how: Power) -> None:
        if self._process is not None and self.is_on:
            self._process.kill()
            self._process.wait()
            self._timeline.happened(self.name, how)
        while self._readers:
            self._readers.pop().join()

    def _command(self, control: int, console: int, service: int) -> list[str]:
        words = ["qemu-system-x86_64", *BOARD.split(), "-smp", str(self._processors)]
        words += ["-accel", "kvm", "-cpu", "host"] if has_kvm() else ["-accel", "tcg"]
        arguments = f"{KERNEL} {'' if has_kvm() else _for_emulation()} systemd.hostname={self.name}"
        words += ["-kernel", str(self._image.kernel), "-initrd", str(self._image.initrd), "-append", arguments]
        for name, descriptor in (("control", control), ("console", console), ("service", service)):
            words += ["-chardev", f"socket,id={name},fd={descriptor}"]
        words += ["-mon", "control,mode=control", "-serial", "chardev:console", "-serial", "chardev:service"]
        disks = {"root": f"{self.name}.qcow2", "own": f"{self.name}.own", **{name: name for name in SHARED_DISKS}}
        for name, file in disks.items():
            how = f"format={'qcow2' if name == 'root' else 'raw'},file.locking=off,cache=unsafe"
            words += ["-drive", f"if=none,id={name},file={self._folder / file},{how}"]
            words += ["-device", f"virtio-blk-pci,drive={name},serial={name}"]
        for number, link in enumerate(Link):
            words += ["-netdev", f"tap,id={link},ifname={port_of(self.name, link)},script=no,downscript=no"]
            words += ["-device", f"virtio-net-pci,netdev={link},romfile=,mac=52:54:00:00:0{number}:0{self.number}"]
        return words

    def _order(self, command: str) -> None:
        assert self._control is not None
        self._control.sendall(json.dumps({"execute": command}).encode())

    def _take_event(self, line: str) -> None:
        if what := _EVENTS.get(json.loads(line).get("event")):
            self._timeline.happened(self.name, what)


def _for_emulation() -> str:
    """The machine gets this computer's time stamp counter. A busy computer would spoil its own measurement of that."""
    bogomips = re.findall(r"bogomips\s*: ([\d.]+)", Path("/proc/cpuinfo").read_text())[0]
    return f"{EMULATED} tsc_early_khz={round(float(bogomips) * 500)}"


def _read(source: socket.socket, take: Callable[[str], None]) -> None:
    with source, source.makefile(errors="replace") as lines, suppress(ConnectionError):
        for line in lines:
            if line.endswith("\n"):
                take(line)
