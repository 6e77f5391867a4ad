"""The circumstances that clusters run in: network, host names, umask, language and time zone.

Tests run in `USUAL` unless they choose another world. A lab with hosts takes its world as an argument. Any other test
has the marker `world`, which gives it and the programs that it starts the umask, the language and the time zone.
"""

from __future__ import annotations

import os
import subprocess
from contextlib import suppress
from ipaddress import ip_network
from pathlib import Path

import msgspec


LOCALES = Path(__file__).resolve().parents[2] / ".pytest_cache" / "locales"
BUILT_IN_LOCALE = "C.UTF-8"


class World(msgspec.Struct, frozen=True, kw_only=True):
    """The places of addresses count from the beginning of the network, whose first address is the gateway."""

    network: str = "10.211.55.0/24"
    hosts_at: int = 45
    floating_at: int = 24
    client_at: int = 100
    controllers_at: int = 201
    interface: str = "eth0"
    has_networkd: bool = False
    """Whether systemd-networkd configures the interface. Only the machines of `tests/install/` have it."""
    names: tuple[str, ...] = ("node1", "node2", "node3")
    """The names of the nodes, for tests that take them from here."""
    domain: str = ""
    """What `uname -n` prints after the name of the node."""
    umask: int = 0o022
    locale: str = BUILT_IN_LOCALE
    zone: str = "UTC"

    @property
    def prefix(self) -> int:
        return ip_network(self.network).prefixlen

    @property
    def is_ipv6(self) -> bool:
        return ip_network(self.network).version == 6

    @property
    def gateway(self) -> str:
        return self.address(1)

    @property
    def floating(self) -> str:
        return self.address(self.floating_at)

    @property
    def client(self) -> str:
        return self.address(self.client_at)

    def address(self, place: int) -> str:
        return str(ip_network(self.network)[place])

    def adding(self, address: str, device: str) -> str:
        """The words for `ip` that add an address of this network, which can be used at once."""
        return f"address add {address}/{self.prefix} dev {device} {'nodad' if self.is_ipv6 else 'broadcast +'}"

    def moved(self, configuration: str) -> str:
        """A configuration for the usual world, with the floating address of this one."""
        usual = f"ip={USUAL.floating} cidr_netmask={USUAL.prefix}"
        return configuration.replace(usual, f"ip={self.floating} cidr_netmask={self.prefix}")

    def variables(self) -> dict[str, str]:
        """What gives a program the language and the time zone. The services and the package choose UTF-8 in any."""
        if self.locale == BUILT_IN_LOCALE:
            return {"TZ": self.zone, "LANG": self.locale}
        _compile(self.locale)
        return {"TZ": self.zone, "LANG": self.locale, "LOCPATH": str(LOCALES), "PYTHONUTF8": "1"}


def _compile(locale: str) -> None:
    """Once for all runs. Without the package locales, LANG names a missing locale, as after many logins by ssh."""
    if (LOCALES / locale).exists():
        return
    language, _, charset = locale.partition(".")
    fresh = LOCALES / f"{locale}.{os.getpid()}"
    with suppress(OSError, subprocess.CalledProcessError):  # Also if another worker was quicker.
        LOCALES.mkdir(parents=True, exist_ok=True)
        subprocess.run(["localedef", "-i", language, "-f", charset, fresh], capture_output=True, check=True)
        fresh.rename(LOCALES / locale)


USUAL = World()
SMALL = World(
    network="10.211.55.96/27",
    hosts_at=2,
    floating_at=20,
    client_at=30,
    controllers_at=21,
    interface="enp0s31f6",
    has_networkd=True,
    domain=".rack-12.frankfurt-am-main.datacenter.internal.example.org",
    umask=0o077,
    locale="de_DE.UTF-8",
    zone="Asia/Kathmandu",
)
"""A /27 of hardened servers, whose full host names have 63 characters."""
IPV6 = World(
    network="fd00:211:55::/64",
    interface="bond0.211",
    names=("Web-A", "Web-B", "Web-C"),
    umask=0o027,
    zone="America/St_Johns",
)
"""No interface but loopback has an IPv4 address. The hosts are in a VLAN, and their names have capitals."""
WIDE = World(
    network="10.211.52.0/22",
    floating_at=768,
    client_at=511,
    interface="enx02687300aa01",
    names=tuple(f"{'accounting-and-payroll-' * 2}production-node{number:02}" for number in (1, 2, 3)),
    locale="de_DE.ISO-8859-1",
    zone="Pacific/Kiritimati",
)
"""A /22, in which the floating address ends in .0 and is in another /24 than the hosts. All names are the longest."""
