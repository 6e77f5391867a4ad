"""Hosts made of namespaces on one switch. Their power can be cut and their cables can be pulled. Needs root.

In the usual world, node1 has 10.211.55.45, node2 .46, and so on. The switch is the gateway .1. A client .100 uses the
floating address .24. The constants below are of that world; `tests/labs/worlds.py` has others.
"""

from __future__ import annotations

import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from hashell.settings import SOCKET_DEFAULT
from hashelld.io.peers import keys
from tests.labs.loopback import ROOT, SHELL_LIMIT_S, TIMERS, Ran, answer_at, environment, run_to_end
from tests.labs.waiting import wait_until
from tests.labs.worlds import USUAL, World


HERE = Path(__file__).resolve().parent
NET = USUAL.network.rpartition(".")[0]
GATEWAY, FLOATING, CLIENT = USUAL.gateway, USUAL.floating, USUAL.client
SWITCH_MAC = "02:00:0a:d3:37:01"
KEY = "/etc/hashell/cluster.key"
SHARED_FOLDERS = ("/etc/hashell", "/var/lib/hashell", "/etc/init.d")
SHARED_FILES = ("/etc/hosts",)
PID1_PROGRAMS = ("pid1.py", "systemd")
BOOT_LIMIT_S = 60.0
OFF_LIMIT_S = 60.0
_NETWORKS = itertools.count(1)


def command(*arguments: str, text: str | None = None, check: bool = True) -> str:
    """Run a system program and return its output."""
    done = subprocess.run(
        arguments, input=text, capture_output=True, text=True, check=False, timeout=60, env=environment()
    )
    if check and done.returncode:
        raise RuntimeError(f"{' '.join(arguments)}: exit {done.returncode}: {done.stderr}")
    return done.stdout


def ip(namespace: str, words: str, *, check: bool = True) -> str:
    """Run `ip WORDS…` in a network namespace and return its output."""
    return command("ip", "-n", namespace, *words.split(), check=check)


def ip_lines(namespace: str, *lines: str) -> None:
    """Run several commands with one start of `ip`."""
    command("ip", "-n", namespace, "-batch", "-", text="".join(f"{line}\n" for line in lines))


def file_of(
    host: Host, hosts: dict[str, Host], quorum: str, timers: Mapping[str, str] = TIMERS, arbiter: str = ""
) -> str:
    """The text of a host's hashelld.toml."""
    lines = ["[node]", f'name = "{host.name}"', "[cluster]", 'name = "web"', f'key = "{KEY}"']
    lines += [f'{timer} = "{span}"' for timer, span in timers.items()]
    for other in hosts.values():
        lines += ["[[nodes]]", f'name = "{other.name}"', f"addresses = {json.dumps(other.links)}"]
        if other.name == arbiter:
            lines.append("arbiter = true")
    return "\n".join([*lines, "[quorum]", quorum, ""])


class Host:
    """A machine: a network namespace, a folder as its disk, and (while it is on) a PID 1."""

    __slots__ = ("_mac", "_network", "_plug", "address", "disk", "host_name", "name", "namespace", "port")

    def __init__(self, network: Network, name: str, number: int) -> None:
        self._network = network
        self.name = name
        self.host_name = name + network.world.domain
        self.address = network.world.address(network.world.hosts_at + number - 1)
        self.namespace = f"{network.prefix}-{name}"
        self.port = f"port{number}"
        self.disk = network.folder / name
        self._mac = f"02:68:73:00:00:{number:02x}"
        self._plug: subprocess.Popen[bytes] | None = None

    @property
    def links(self) -> tuple[str, ...]:
        """The host's address in each link of the cluster."""
        return (self.address,)

    def format(self) -> None:
        """Create a new disk with the host's own folders, the init scripts, and the names of all hosts."""
        for folder in SHARED_FOLDERS:
            self.path(folder).mkdir(parents=True)
        shutil.copy2(HERE / "httpd", self.path("/etc/init.d/httpd"))
        names = [f"{host.address} {host.name}\n" for host in self._network.hosts.values()]
        self.write("/etc/hosts", f"127.0.0.1 localhost\n{''.join(names)}")
        (self.disk / "binds").write_text("\n".join((*SHARED_FOLDERS, *SHARED_FILES)))

    def own(self, *paths: str) -> None:
        """From its next boot, the host has these files and folders of its disk in place of the real machine's."""
        with (self.disk / "binds").open("a") as binds:
            binds.write("".join(f"\n{path}" for path in paths))

    def path(self, path: str) -> Path:
        """The path on the real machine for a path of this host. Also works while the host is off."""
        return self.disk / f"root{path}"

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Write a file on the host's disk."""
        target = self.path(path)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text)
        target.chmod(mode)

    @property
    def pid(self) -> int:
        """The real pid of the host's PID 1; 0 while the host is off."""
        with suppress(OSError, ValueError):
            pid = int((self.disk / "booted").read_text())
            if any(program in Path(f"/proc/{pid}/cmdline").read_text() for program in PID1_PROGRAMS):
                return pid
        return 0

    def boot(self) -> None:
        """Switch the host on and wait for its PID 1. Does not start hashelld."""
        assert not self.pid, f"{self.name} is already on"
        if self._plug is not None:  # Its controller has switched it off.
            self._plug.wait(OFF_LIMIT_S)
        (self.disk / "booted").unlink(missing_ok=True)
        self._network.plug(self)
        self.configure_interface()
        with (self.disk / "console").open("ab") as console:
            self._plug = subprocess.Popen(
                self.first_program(),
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                env=environment(),
                start_new_session=True,
            )
        wait_until(lambda: self.pid, BOOT_LIMIT_S, f"{self.name} has booted")

    def configure_interface(self) -> None:
        """Give the interface of a booting host its address and its route."""
        world = self._network.world
        ip_lines(
            self.namespace,
            f"link set {world.interface} address {self._mac} up",
            world.adding(self.address, world.interface),
            f"route add default via {world.gateway}",
        )

    def first_program(self) -> list[str]:
        """The command line that runs for as long as the host is on."""
        return ["ip", "netns", "exec", self.namespace, *self.pid1()]

    def pid1(self) -> list[str]:
        """The command line that starts the host's PID 1 in namespaces of its own."""
        alone = ["unshare", "--mount", "--uts", "--ipc", "--pid", "--kill-child"]
        return [*alone, sys.executable, "-IS", str(HERE / "pid1.py"), self.host_name, str(self.disk)]

    @property
    def wire(self) -> tuple[str, str]:
        """The namespace and name of the device that connects this host. Deleting it cuts the host off."""
        return self._network.wire_of(self)

    def cut_power(self) -> float:
        """Switch the host off and return the time. The port goes first, because the kernel alone still answers ARP."""
        at = time.monotonic()
        namespace, port = self.wire
        ip(namespace, f"link set {port} down", check=False)
        self.kill()
        ip(namespace, f"link delete {port}", check=False)
        return at

    def kill(self) -> None:
        """Kill all processes of the host, and wait until they have gone."""
        pid = self.pid
        if pid:
            with suppress(ProcessLookupError):  # It has just shut down.
                os.kill(pid, signal.SIGKILL)
        elif self._plug is not None:
            self._plug.kill()
        if self._plug is not None:
            self._plug.wait(OFF_LIMIT_S)
            self._plug = None

    def inside(self, *arguments: str) -> list[str]:
        """The command line that runs a program on this host."""
        pid = self.pid
        assert pid, f"{self.name} is off"
        return ["nsenter", f"--target={pid}", "--mount", "--uts", "--ipc", "--net", "--pid", "--wdns=/", *arguments]

    def run(self, *arguments: str, text: str = "", limit_s: float = SHELL_LIMIT_S) -> Ran:
        """Run a program on this host and wait for its end."""
        words, world = self.inside(*arguments), self._network.world
        login = {"env": environment(**world.variables()), "umask": world.umask, "errors": "backslashreplace"}
        # A session of its own, as after a login. Otherwise a `kill 0` on the host would end the tests.
        return run_to_end(words, text=text, limit_s=limit_s, start_new_session=True, **login)

    def shell(self, *words: str, text: str = "") -> Ran:
        """Run `hashell WORDS…` on this host."""
        return self.run(sys.executable, "-m", "hashell", *words, text=text)

    def status(self) -> dict:
        """The status according to this host's daemon; empty while it does not answer."""
        return self.answer("status")

    def answer(self, line: str) -> dict:
        """The same for any command that only asks the daemon. It is much cheaper than `shell`."""
        return answer_at(Path(f"/proc/{self.pid}/root{SOCKET_DEFAULT}"), line)

    def start_daemon(self, command: str = "run", root: Path = ROOT) -> None:
        """Start `hashelld run` (or `arbiter`) as a child of PID 1. It logs to the host's disk."""
        words = self.inside("setsid", "--fork", sys.executable, "-m", "hashelld", *command.split())
        try:
            log = Path(f"/proc/{self.pid}/root/var/lib/hashell/log").open("ab")  # noqa: SIM115
        except OSError as failure:
            raise AssertionError(f"{self.name} has just been switched off") from failure
        world = self._network.world
        login = {"env": environment(root, **world.variables()), "umask": world.umask}
        with log:
            starter = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **login)
        assert starter.wait(SHELL_LIMIT_S) == 0

    def has(self, address: str) -> bool:
        """Does the host have this address now?"""
        return f" {address}/" in ip(self.namespace, "-o address show", check=False)

    def pids_of(self, name: str) -> list[int]:
        """The real pids of this host's processes with that name."""
        found = []
        for folder in self.processes():
            with suppress(OSError):
                if (folder / "comm").read_text().strip() == name:
                    found.append(int(folder.name))
        return found

    def processes(self) -> list[Path]:
        """The folders of this host's processes in the real /proc. Waits ask often, and `Path` would double the time."""
        own, found = os.readlink(f"/proc/{self.pid}/ns/pid"), []  # noqa: PTH115
        for pid in filter(str.isdigit, os.listdir("/proc")):  # noqa: PTH208
            with suppress(OSError):
                if os.readlink(f"/proc/{pid}/ns/pid") == own:  # noqa: PTH115
                    found.append(Path("/proc", pid))
        return found


class Network:
    """The switch, the hosts and the client; a context manager that removes all of them."""

    shared_folders: tuple[str, ...] = SHARED_FOLDERS
    """Folders of the real machine that hosts mount their own ones over."""

    def __init__(self, folder: Path, names: tuple[str, ...] = ("node1", "node2"), world: World = USUAL) -> None:
        self.folder = folder
        self.world = world
        self.prefix = f"hs{os.getpid()}-{next(_NETWORKS)}"
        self.switch = f"{self.prefix}-switch"
        self.client = f"{self.prefix}-client"
        self.hosts: dict[str, Host] = {}
        for number, name in enumerate(names, start=1):
            self.hosts[name] = self.make_host(name, number)
        self.power_world, self.power_bridge = world, "br0"
        self._is_cut = False
        self._made: list[Path] = []

    def share_key(self, *names: str) -> None:
        """Write a new cluster key on the disks of these hosts; by default, of all."""
        first, *others = (self.hosts[name] for name in names or self.hosts)
        first.path(KEY).parent.mkdir(parents=True, exist_ok=True)
        keys.generate(str(first.path(KEY)))
        for host in others:
            host.write(KEY, first.path(KEY).read_text(), 0o600)

    def __enter__(self) -> Network:
        try:
            self._build()
        except BaseException:
            self._remove()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        print(self.logs())  # pytest shows this if the test fails.
        self._remove()

    def __getitem__(self, name: str) -> Host:
        return self.hosts[name]

    def make_host(self, name: str, number: int) -> Host:
        """Make a host, which is off."""
        return Host(self, name, number)

    def _build(self) -> None:
        for folder in map(Path, self.shared_folders):
            if not folder.exists():
                folder.mkdir(parents=True, exist_ok=True)  # Another network may be quicker.
                self._made.append(folder)
            self._keeper(folder).touch()
        for namespace in self._namespaces():
            command("ip", "netns", "add", namespace)
            ip(namespace, "link set lo up")
        # Without its own MAC address, a bridge uses that of a port, and changes it when the port disappears. Hosts that
        # know the old one could not reach the gateway and the controllers for half a minute.
        ip_lines(
            self.switch,
            f"link add br0 address {SWITCH_MAC} type bridge forward_delay 0 mcast_snooping 0",
            "link set br0 up",
            self.world.adding(self.world.gateway, "br0"),
            f"link add client type veth peer eth0 netns {self.client}",
            "link set client master br0 up",
        )
        ip_lines(self.client, "link set eth0 up", self.world.adding(self.world.client, "eth0"))
        for host in self.hosts.values():
            host.format()

    def _keeper(self, folder: Path) -> Path:
        """A file that keeps others from removing a mount point, which would unmount it on every host."""
        return folder / f".kept-for-{self.prefix}"

    def _namespaces(self) -> list[str]:
        return [self.switch, self.client, *(host.namespace for host in self.hosts.values())]

    def _remove(self) -> None:
        for host in self.hosts.values():
            host.kill()
        for namespace in self._namespaces():
            command("ip", "netns", "delete", namespace, check=False)
        for folder in map(Path, self.shared_folders):
            self._keeper(folder).unlink(missing_ok=True)
        for folder in self._made:
            with suppress(OSError):
                folder.rmdir()

    def plug(self, host: Host) -> None:
        """Create the interface of a booting host."""
        ip(self.switch, f"link add {host.port} type veth peer {self.world.interface} netns {host.namespace}")
        ip(self.switch, f"link set {host.port} master br0 up")
        self.apply_cut(host)

    def wire_of(self, host: Host) -> tuple[str, str]:
        """The namespace and name of the device that connects a host. Deleting it cuts the host off."""
        return self.switch, host.port

    def cut(self) -> float:
        """Cut the hosts off from each other, but not from client and gateway. Returns the time."""
        return self._set_cut(is_cut=True)

    def heal(self) -> float:
        """Connect the hosts again. Returns the time."""
        return self._set_cut(is_cut=False)

    def _set_cut(self, *, is_cut: bool) -> float:
        self._is_cut = is_cut
        at = time.monotonic()
        for host in self.hosts.values():
            if host.pid:
                self.apply_cut(host)
        return at

    def apply_cut(self, host: Host) -> None:
        """Isolate the host's port. Isolated ports of a bridge cannot reach each other."""
        state = "on" if self._is_cut else "off"
        ip(self.switch, f"link set {host.port} type bridge_slave isolated {state}")

    def holders(self) -> list[str]:
        """The hosts that have the floating address now."""
        return [name for name, host in self.hosts.items() if host.pid and host.has(self.world.floating)]

    def logs(self, lines: int = 60) -> str:
        """The end of every daemon's log."""
        parts = []
        for host in self.hosts.values():
            log = host.path("/var/lib/hashell/log")
            text = log.read_text(errors="replace") if log.exists() else "no log"
            parts += [f"--- {host.name}", *text.splitlines()[-lines:]]
        return "\n".join(parts)
