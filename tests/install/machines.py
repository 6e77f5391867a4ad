"""Machines with systemd and a Debian of their own, on the network of the end-to-end tests."""

from __future__ import annotations

import subprocess
from contextlib import suppress
from pathlib import Path

from tests.install.debian import PLAIN, Debian
from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.netns import Host, Network
from tests.labs.loopback import Ran
from tests.labs.waiting import wait_until
from tests.labs.worlds import USUAL, World


HERE = Path(__file__).resolve().parent
UNWANTED = ("e2scrub_reap.service", "apt-daily.timer", "apt-daily-upgrade.timer", "systemd-sysctl.service")
"""Services that look for disks and updates, or would change the real kernel."""
UP_LIMIT_S = 60.0
RUN_LIMIT_S = 600.0
CHOOSE_CIPHER = r"""
dpkg-divert --local --rename /usr/bin/ipmitool
printf '#!/bin/sh\nexec /usr/bin/ipmitool.distrib -C 3 "$@"\n' >/usr/bin/ipmitool
chmod 755 /usr/bin/ipmitool
"""
"""Unlike a real controller, ipmi_sim does not list its ciphers, and ipmitool would wait ten seconds for the list."""
NETWORK = """\
[Match]
Name={world.interface}
[Link]
MACAddress={mac}
[Network]
Address={address}/{world.prefix}
Gateway={world.gateway}
"""
SETTINGS = """\
localedef -i {language} -f {charset} {world.locale}
echo LANG={world.locale} >/etc/default/locale
ln -sf /usr/share/zoneinfo/{world.zone} /etc/localtime
echo session optional pam_umask.so umask={world.umask:04o} >>/etc/pam.d/common-session
echo session optional pam_umask.so umask={world.umask:04o} >>/etc/pam.d/common-session-noninteractive
"""


class Machine(Host):
    """A machine: namespaces, systemd as PID 1, and a disk over a shared Debian."""

    __slots__ = ("_cgroup", "_system")

    def __init__(self, network: Network, name: str, number: int, system: Debian) -> None:
        super().__init__(network, name, number)
        self._system = system
        groups = subprocess.run(["findmnt", "-n", "-o", "TARGET", "-t", "cgroup2"], capture_output=True, text=True)
        self._cgroup = Path(groups.stdout.split()[0]) / self.namespace

    def format(self) -> None:
        """Create an empty disk. The machine has no name server: nothing outside its network is ever asked."""
        for folder in ("upper", "work"):
            (self.disk / folder).mkdir(parents=True)
        self.write("/etc/resolv.conf", "")
        self.write("/etc/hosts", "127.0.0.1 localhost\n")
        units = self.path("/etc/systemd/system")
        units.mkdir(parents=True)
        for unit in UNWANTED:
            (units / unit).symlink_to("/dev/null")
        world = self._network.world
        if world.has_networkd:
            settings = NETWORK.format(world=world, mac=self._mac, address=self.address)
            self.write("/etc/systemd/network/10-lan.network", settings)
            wanted = "[Unit]\nWants=systemd-networkd.service\n"
            self.write("/etc/systemd/system/multi-user.target.d/network.conf", wanted)

    def configure_interface(self) -> None:
        if not self._network.world.has_networkd:
            super().configure_interface()

    def path(self, path: str) -> Path:
        """The path on the real machine for a file that this machine has changed."""
        return self.disk / f"upper{path}"

    def pid1(self) -> list[str]:
        return [str(HERE / "boot"), self.host_name, str(self.disk), str(self._system.folder), self._cgroup.name]

    def boot(self) -> None:
        """Switch the machine on, and wait until its services run."""
        super().boot()
        wait_until(self._is_up, UP_LIMIT_S, f"the services of {self.name} run", 0.1)
        wait_until(lambda: self.has(self.address), UP_LIMIT_S, f"{self.name} has its address", 0.1)

    def _is_up(self) -> bool:
        with suppress(AssertionError):  # While its first process turns into systemd, the machine looks off.
            return self.run("systemctl", "is-system-running").out.strip() in ("running", "degraded")
        return False

    def kill(self) -> None:
        super().kill()
        if self._cgroup.exists():
            for group in sorted(self._cgroup.rglob("*"), reverse=True):
                if group.is_dir():
                    with suppress(OSError):
                        group.rmdir()
        with suppress(OSError):
            self._cgroup.rmdir()

    def run(self, *arguments: str, text: str = "", limit_s: float = RUN_LIMIT_S) -> Ran:
        """Run a program on this machine, as root after a login."""
        done = subprocess.run(
            self.inside(*arguments),
            input=text,
            capture_output=True,
            text=True,
            check=False,
            timeout=limit_s,
            env=PLAIN | {"LC_ALL": "", "LANG": self._network.world.locale},
            umask=self._network.world.umask,
        )
        return Ran(done.returncode, done.stdout, done.stderr)

    def shell(self, *words: str, text: str = "") -> Ran:
        return self.run("hashell", *words, text=text)


class Lan(Network):
    """Machines that begin with the same Debian, except those that are named in `others`."""

    shared_folders = ()

    def __init__(
        self, folder: Path, names: tuple[str, ...], system: Debian, world: World = USUAL, **others: Debian
    ) -> None:
        self._systems = dict.fromkeys(names, system) | others
        super().__init__(folder, names, world)

    def make_host(self, name: str, number: int) -> Host:
        return Machine(self, name, number, self._systems[name])

    def logs(self, lines: int = 60) -> str:
        """The end of every machine's journal."""
        return "\n".join(
            f"--- {name}\n{host.run('journalctl', '-n', str(lines), '--no-pager').out}"
            for name, host in self.hosts.items()
            if host.pid
        )


def addresses_of(lan: Lan, bmcs: Bmcs) -> dict[str, str]:
    """The name or address in the test for each one in the guide."""
    controllers = [bmc.address for (bmc,) in bmcs.of.values()][:2]
    written = ("10.0.0.1", "10.0.0.2", "10.0.0.100", "10.0.0.201", "10.0.0.202")
    nodes = [host.address for host in lan.hosts.values()][:2]
    names = dict(zip(("node1", "node2"), lan.hosts, strict=False))
    in_url = {"//10.0.0.100": f"//[{lan.world.floating}]"} if lan.world.is_ipv6 else {}
    return names | in_url | dict(zip(written, (*nodes, lan.world.floating, *controllers), strict=True))


def set_world_up(host: Host, world: World) -> None:
    """Give each login, also by ssh or sudo, the language, the time zone and the umask of a world."""
    language, _, charset = world.locale.partition(".")
    host.run("sh", "-ec", SETTINGS.format(world=world, language=language, charset=charset)).ok()


def trust(one: Host, other: Host) -> None:
    """Let root of one machine log in to the other with a key, as administrators set it up."""
    one.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/root/.ssh/id_ed25519")
    key = one.run("cat", "/root/.ssh/id_ed25519.pub").ok().out
    other.run("sh", "-c", "mkdir -p -m 700 /root/.ssh && cat >>/root/.ssh/authorized_keys", text=key).ok()
    known = other.run("sh", "-c", "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub").ok().out
    one.run("sh", "-c", "cat >>/root/.ssh/known_hosts", text=f"{other.address} {known}").ok()
