"""What advice must say on each distribution: the names of packages, and the commands and paths that differ.

Only what a machine cannot be asked stands here, such as the name of a package that is not installed yet.
hashell-install(7) has the same names. Those of systems other than Debian were only read, and never installed.
"""

from __future__ import annotations

import enum
import re
from contextlib import suppress
from typing import Final, NamedTuple

from hashelld.config.reading import text_in
from hashelld.model.pattern import pattern


OS_RELEASE: Final = "/etc/os-release"
OF_MANUAL: Final = "ID=debian\nVERSION_ID=13"
"""The system for which the manual is written, as `OS_RELEASE` names it."""


class Distribution(enum.Enum):
    """Systems that name their packages alike. Later releases and derived systems count as the nearest of these."""

    DEBIAN_13 = "Debian 13"
    DEBIAN_12 = "Debian 12"
    UBUNTU = "Ubuntu"
    RED_HAT_9 = "Red Hat 9"
    RED_HAT_10 = "Red Hat 10"
    FEDORA = "Fedora"
    SUSE = "SUSE"


class Customs(NamedTuple):
    """How a family of systems does things. An empty command is not known."""

    install: str
    upgrade: str
    ca_file: str
    """Where the certificate of a fencing device's CA goes."""
    ca_update: str
    samba_unit: str


_RED_HAT: Final = (Distribution.RED_HAT_9, Distribution.RED_HAT_10)
_WITH_DNF: Final = (*_RED_HAT, Distribution.FEDORA)
_WITH_RPM: Final = (*_WITH_DNF, Distribution.SUSE)
_BASE_AGENT: Final = {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-base"}
_EXTRA_AGENT: Final = {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-extra"}
OTHER_NAMES: Final[dict[str, dict[Distribution, str]]] = {
    "fence-agents-ipmilan": _BASE_AGENT,
    "fence-agents-sbd": _BASE_AGENT,
    "fence-agents-virsh": _BASE_AGENT,
    "fence-agents-redfish": _EXTRA_AGENT,
    "fence-agents-vmware-rest": _EXTRA_AGENT,
    "fence-agents-pve": _EXTRA_AGENT | dict.fromkeys(_RED_HAT, ""),
    "resource-agents": {Distribution.UBUNTU: "resource-agents-base resource-agents-extra"},
    "booth-pacemaker": dict.fromkeys(_WITH_DNF, "booth-site") | {Distribution.SUSE: "booth"},
    "drbd-utils": dict.fromkeys(_RED_HAT, "drbd9x-utils") | {Distribution.FEDORA: "drbd-utils drbd-pacemaker"},
    "galera-4": dict.fromkeys(_WITH_DNF, "mariadb-server-galera") | {Distribution.SUSE: "galera-4-wsrep-provider"},
    "mariadb-server": {Distribution.SUSE: "mariadb"},
    "nfs-kernel-server": dict.fromkeys(_WITH_DNF, "nfs-utils"),
    "postgresql": dict.fromkeys(_WITH_RPM, "postgresql-server"),
    "redis-server": dict.fromkeys(_WITH_RPM, "valkey") | {Distribution.RED_HAT_9: "redis"},
    "valkey-server": dict.fromkeys(_WITH_RPM, "valkey"),
}
"""The packages of Debian 13 that have another name elsewhere; an empty one if that system has no such package."""

_APT: Final = Customs(
    install="apt-get install",
    upgrade="apt-get -y upgrade",
    ca_file="/usr/local/share/ca-certificates/fence.crt",
    ca_update="update-ca-certificates",
    samba_unit="smbd",
)
_DNF: Final = Customs(
    install="dnf install",
    upgrade="dnf -y upgrade",
    ca_file="/etc/pki/ca-trust/source/anchors/fence.crt",
    ca_update="update-ca-trust",
    samba_unit="smb",
)
_ZYPPER: Final = Customs(
    install="zypper install",
    upgrade="zypper update -y",
    ca_file="/etc/pki/trust/anchors/fence.crt",
    ca_update="update-ca-certificates",
    samba_unit="smb",
)
_UNKNOWN: Final = Customs(
    install="", upgrade="UPGRADE-COMMAND", ca_file="the system's trusted CAs", ca_update="", samba_unit="SAMBA-UNIT"
)
_PLACE: Final = pattern(r"\{(?:(install|package) ([a-z0-9][a-z0-9+.-]*)|system\.(\w+))\}")


def own_os_release() -> str:
    """The text that names this machine's system; empty if there is none."""
    for path in (OS_RELEASE, "/usr/lib/os-release"):
        with suppress(OSError):
            return text_in(path)
    return ""


def fitted(text: str, os_release: str) -> str:
    """Advice for a machine with this text in `OS_RELEASE`.

    {install PACKAGE} becomes a command, {package PACKAGE} a name, and {system.NAME} a field of `Customs`.
    """

    def word(place: re.Match[str]) -> str:
        if place[1] == "install":
            return how_to_install(os_release, place[2])
        return package_of(os_release, place[2]) if place[1] else getattr(customs_of(os_release), place[3], place[0])

    return _PLACE.sub(word, text)


def how_to_install(os_release: str, *packages: str) -> str:
    """The command that installs these packages of Debian 13 on such a machine, or else a sentence."""
    names = [package_of(os_release, name) for name in packages]
    if not (install := customs_of(os_release).install):
        return f"install what Debian calls {' and '.join(packages)}"
    if not all(names):
        return f"build {packages[names.index('')]} from its source, because this system has no such package"
    return f"{install} {' '.join(names)}"


def package_of(os_release: str, package: str) -> str:
    """What such a machine calls this package of Debian 13; empty if it has none."""
    distribution = _distribution_of(os_release)
    return OTHER_NAMES.get(package, {}).get(distribution, package) if distribution else package


def customs_of(os_release: str) -> Customs:
    """How such a machine does things."""
    distribution = _distribution_of(os_release)
    if distribution in _WITH_RPM:
        return _DNF if distribution in _WITH_DNF else _ZYPPER
    return _APT if distribution else _UNKNOWN


def _distribution_of(os_release: str) -> Distribution | None:
    lines = (line.partition("=") for line in os_release.splitlines())
    fields = {name: value.strip("\"' ") for name, _, value in lines}
    family = f"{fields.get('ID', '')} {fields.get('ID_LIKE', '')}".split()
    release = fields.get("VERSION_ID", "").partition(".")[0]
    if "ubuntu" in family:
        return Distribution.UBUNTU
    if "debian" in family:  # A derived system has its own numbers, but may name the release on which it builds.
        is_old = release in ("11", "12") or fields.get("DEBIAN_CODENAME") == "bookworm"
        return Distribution.DEBIAN_12 if is_old else Distribution.DEBIAN_13
    if "rhel" in family or fields.get("PLATFORM_ID", "").startswith("platform:el"):  # Oracle is only like Fedora.
        return Distribution.RED_HAT_9 if release in ("8", "9") else Distribution.RED_HAT_10
    if "fedora" in family:
        return Distribution.FEDORA
    return Distribution.SUSE if {"suse", "opensuse", "sles"}.intersection(family) else None
