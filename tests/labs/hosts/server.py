"""A host on the switch that is a whole server: systemd is its PID 1, it runs sshd, and it can reboot. Needs root.

It sees this machine's files through an overlay, but nothing of its /etc/ssh and /root/.ssh.
"""

from __future__ import annotations

import os
import shutil
import signal
import sys
import threading
from pathlib import Path

from tests.labs.hosts.netns import SHARED_FOLDERS, Host, Network, command
from tests.labs.hosts.systemd import cgroups, entering, in_group, remove_group, systemd_line
from tests.labs.loopback import environment
from tests.labs.waiting import wait_until
from tests.labs.worlds import USUAL


UP_LIMIT_S = 240.0
UNITS = "/etc/systemd/system"
SSHD = """\
HostKey /etc/ssh/ssh_host_ecdsa_key
KexAlgorithms ecdh-sha2-nistp256
AuthenticationMethods publickey
UsePAM no
LoginGraceTime 0
MaxStartups 100
PrintMotd no
PrintLastLog no
AcceptEnv LANG LC_*
SetEnv {variables}
Subsystem sftp internal-sftp
"""
"""A login with OpenSSL's curve costs a third less than with OpenSSH's own code for 25519."""
MANAGER = "[Manager]\nDefaultEnvironment={variables}\nDefaultTimeoutStartSec=10min\n"
UNSET = ("OCF_ROOT", "CIB_shadow_dir", "SSH_AUTH_SOCK")
"""These variables of the tests name folders that the host does not have."""
AS_LOGIN = ("env", *(word for name in UNSET for word in ("-u", name)), "HOME=/root")
WRITE = 'umask 022 && mkdir -p "$(dirname "$1")" && cat >"$1" && chmod "$2" "$1"'


class Keys:
    """The keys for ssh: one for each host, and one for root on all of them."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def install(self, host: Host, everybody: list[Host]) -> None:
        """Let root log in from this host to all, and from all to this one."""
        known = "".join(f"{other.name},{other.address} {self._pair(other.name)[1]}" for other in everybody)
        host.write("/root/.ssh/known_hosts", known)
        host.write("/root/.ssh/authorized_keys", self._pair("root")[1], 0o600)
        for owner, path in (("root", "/root/.ssh/id_ecdsa"), (host.name, "/etc/ssh/ssh_host_ecdsa_key")):
            private, public = self._pair(owner)
            host.write(path, private, 0o600)
            host.write(f"{path}.pub", public)

    def _pair(self, owner: str) -> tuple[str, str]:
        key = self._folder / owner
        if not key.exists():
            self._folder.mkdir(parents=True, exist_ok=True)
            command("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-C", owner, "-f", str(key))
        return key.read_text(), Path(f"{key}.pub").read_text()


class Server(Host):
    """Somebody has to call `tend`, or it stays off after a reboot."""

    __slots__ = ("_power", "_shared", "boots", "comes_back")

    def __init__(self, network: Network, name: str, number: int, shared: tuple[Path, ...]) -> None:
        super().__init__(network, name, number)
        self.boots = 0
        self.comes_back = True
        """Whether it boots again after a reboot."""
        self._shared = shared
        self._power = threading.RLock()

    def format(self) -> None:
        """Create a new disk, with sshd, and with hashell of this tree on the PATH. `Keys` has the rest."""
        super().format()
        for folder in ("/etc/ssh", "/root/.ssh"):
            self.path(folder).mkdir(parents=True)
        self.own(*SHARED_FOLDERS, "/etc/ssh", "/root/.ssh")
        names = ("PYTHONPATH", "PYTHONSAFEPATH", "PYTHONPYCACHEPREFIX")
        world = self._network.world
        values = {name: environment()[name] for name in names} | ({} if world == USUAL else world.variables())
        variables = " ".join(f'"{name}={value}"' for name, value in values.items())
        self.write(f"{UNITS}/ssh.service.d/umask.conf", f"[Service]\nUMask={world.umask:04o}\n")
        self.write("/etc/ssh/sshd_config", SSHD.format(variables=variables))
        self.write("/etc/default/ssh", "SSHD_OPTS=-r\n")  # sshd forks for a login, and does not start anew.
        self.write("/etc/ssh/ssh_config", "IdentityAgent none\n")
        self.write("/etc/systemd/system.conf.d/tree.conf", MANAGER.format(variables=variables))
        self.write(f"{UNITS}/multi-user.target.d/ssh.conf", "[Unit]\nWants=ssh.service\n")
        for path in ("/root/.bashrc", "/root/.profile", "/root/.bash_profile", "/etc/resolv.conf"):
            self.write(path, "")
        self.write("/etc/tmpfiles.d/tmp.conf", "")  # Nothing clears /tmp, where shared folders may be.
        self.write("/etc/systemd/system-generators/systemd-fstab-generator", "")  # An empty file masks it.
        self.path("/usr/local/bin").mkdir(parents=True)
        for program in ("hashell", "hashelld"):
            self.path(f"/usr/local/bin/{program}").symlink_to(Path(sys.executable).with_name(program))

    def own(self, *paths: str) -> None:
        """Hide what the real machine has in these folders of the disk. A file of the disk does that by itself."""
        for path in filter(Path.is_dir, map(self.path, paths)):
            os.setxattr(path, "trusted.overlay.opaque", b"y")

    def path(self, path: str) -> Path:
        """Where a file is that the host or `write` has written. While the host is on, it is only for reading."""
        return self.disk / f"disk/upper{path}"

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Write a file on the host's disk. A running host would overlook what is not written through its overlay."""
        if self.pid:
            self.run("sh", "-c", WRITE, "sh", path, f"{mode:o}", text=text).ok()
        else:
            super().write(path, text, mode)

    def save_disk(self) -> None:
        """Keep a copy of the disk of a host that is off, for `restore_disk`."""
        command("cp", "-a", str(self.disk / "disk"), str(self.disk / "saved"))

    def restore_disk(self) -> None:
        """Switch the host off, and give it the disk that was saved."""
        self.cut_power()
        shutil.rmtree(self.disk / "disk")
        command("cp", "-a", str(self.disk / "saved"), str(self.disk / "disk"))

    def boot(self) -> None:
        """Switch the host on. `await_up` waits for its services."""
        with self._power:
            self.cut_power()
            super().boot()
            self.boots += 1

    def is_up(self) -> bool:
        """Has systemd started everything, and not begun to shut down? It is not asked before it has started sshd."""
        pid = self.pid
        if not os.path.lexists(f"/proc/{pid}/root/run/sshd.pid"):
            return False
        state = command(*entering(pid, "systemctl", "is-system-running"), check=False)
        return state.strip() in ("running", "degraded")

    def await_up(self) -> None:
        """Wait until the host is on, and systemd has started everything."""
        wait_until(self.is_up, UP_LIMIT_S, f"{self.name} is up", 0.1)

    def tend(self) -> None:
        """Do what the hardware does after a shutdown. The kernel reports the wish to reboot as SIGHUP."""
        with self._power:
            code = None if self._plug is None else self._plug.poll()
            if code == -signal.SIGHUP and self.comes_back:
                self.boot()
            elif code is not None:
                self.cut_power()

    def cut_power(self) -> float:
        with self._power:
            return super().cut_power()

    def kill(self) -> None:
        with self._power:
            super().kill()
            (self.disk / "booted").unlink(missing_ok=True)
            remove_group(self.group())

    def first_program(self) -> list[str]:
        return in_group(self.group(), *super().first_program())

    def pid1(self) -> list[str]:
        return systemd_line(self.host_name, self.disk, *self._shared)

    def inside(self, *arguments: str) -> list[str]:
        pid = self.pid
        assert pid, f"{self.name} is off"
        return entering(pid, *AS_LOGIN, *arguments)

    def journal(self) -> Path:
        """A file with the journal of all boots until now. Also works while the host is off."""
        folder, file = self.path("/var/log/journal"), self.disk / "journal.txt"
        file.write_text(command("journalctl", f"--directory={folder}", "-o", "short-precise", check=False))
        return file

    def group(self) -> Path:
        """The control group of all its processes."""
        found = cgroups()
        assert found is not None
        return found / f"hashell-{self.namespace}"
