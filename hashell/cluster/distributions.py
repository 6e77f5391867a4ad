"""The names of packages on each distribution, for messages that say what to install. Pure.

hashell-install(7) has the same table. The names for Ubuntu and Red Hat were only read, and never installed.
"""

from __future__ import annotations

import enum
from typing import Final


OS_RELEASE: Final = "/etc/os-release"


class Distribution(enum.Enum):
    """Systems that name their packages alike. Later releases and derived systems count as the nearest of these."""

    DEBIAN_13 = "Debian 13"
    DEBIAN_12 = "Debian 12"
    UBUNTU = "Ubuntu 24.04"
    RED_HAT = "Red Hat 9"


OTHER_NAMES: Final = {
    "fence-agents-ipmilan": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-base"},
    "fence-agents-sbd": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-base"},
    "fence-agents-pve": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-extra"},
    "fence-agents-redfish": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-extra"},
    "fence-agents-virsh": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-base"},
    "fence-agents-vmware-rest": {Distribution.DEBIAN_12: "fence-agents", Distribution.UBUNTU: "fence-agents-extra"},
    "resource-agents": {Distribution.UBUNTU: "resource-agents-base resource-agents-extra"},
    "booth-pacemaker": {Distribution.RED_HAT: "booth-site"},
    "drbd-utils": {Distribution.RED_HAT: "drbd9x-utils"},
    "galera-4": {Distribution.RED_HAT: "mariadb-server-galera"},
    "nfs-kernel-server": {Distribution.RED_HAT: "nfs-utils"},
    "redis-server": {Distribution.RED_HAT: "redis"},
}
"""The packages of Debian 13 that have another name elsewhere."""


def how_to_install(os_release: str, *packages: str) -> str:
    """The command that installs these packages of Debian 13 on a machine with this text in `OS_RELEASE`."""
    distribution = _distribution_of(os_release)
    if distribution is None:
        return f"install {' and '.join(packages)}"
    names = " ".join(OTHER_NAMES.get(name, {}).get(distribution, name) for name in packages)
    return f"{'dnf' if distribution is Distribution.RED_HAT else 'apt-get'} install {names}"


def _distribution_of(os_release: str) -> Distribution | None:
    lines = (line.partition("=") for line in os_release.splitlines())
    fields = {name: value.strip("\"' ") for name, _, value in lines}
    family = f"{fields.get('ID', '')} {fields.get('ID_LIKE', '')}".split()
    if "ubuntu" in family:
        return Distribution.UBUNTU
    if "debian" in family:
        return Distribution.DEBIAN_12 if fields.get("VERSION_ID") in ("11", "12") else Distribution.DEBIAN_13
    return Distribution.RED_HAT if "rhel" in family or "fedora" in family else None
