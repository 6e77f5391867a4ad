"""What tests can need on a machine, and the Debian packages that provide it."""

from __future__ import annotations

import fnmatch
import grp
import os
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

from tests.install.pythons import python
from tests.labs.hosts.systemd import cgroups


OCF_ROOT = Path("/usr/lib/ocf/resource.d")
AGENT_FOLDERS = (OCF_ROOT.parent, Path("/usr/lib/stonith"))
FIREWALLS = "/usr/local/share/hashell-firewalls"
"""firewalld and ufw are only unpacked: an installation would enable them on this machine."""
PACKAGES = {
    "root": "",
    "cgroup2": "",
    "ip": "iproute2",
    "nginx": "nginx-light",
    "nft": "nftables",
    "ping": "iputils-ping",
    "ps": "procps",
    "mandoc": "mandoc",
    "git": "git",
    "debootstrap": "debootstrap",
    "qemu-system-x86_64": "qemu-system-x86",
    "qemu-img": "qemu-utils",
    "systemctl": "systemd",
    "sshd": "openssh-server",
    "ssh": "openssh-client",
    "tmux": "tmux",
    "script": "bsdutils",
    "zsh": "zsh",
    "fish": "fish",
    "bash": "bash",
    "sudo": "sudo",
    "useradd": "passwd",
    "tcsh": "tcsh",
    "shellcheck": "shellcheck",
    "fence_*": "fence-agents",
    "ifconfig": "net-tools",
    "sbd": "sbd",
    "ipmitool": "ipmitool",
    "ipmi_sim": "openipmi",
    "crm": "crmsh",
    "pcs": "pcs",
    "group:haclient": "pacemaker-common",
    "heartbeat:pgsqlms": "resource-agents-paf",
    "heartbeat:*": "resource-agents",
    "linbit:*": "drbd-utils",
    "pacemaker:*": "pacemaker-resource-agents",
    "crm_simulate": "pacemaker-cli-utils",
    "cibadmin": "pacemaker-cli-utils",
    "crm_mon": "pacemaker-cli-utils",
    "pacemakerd": "pacemaker",
    "pacemaker-remoted": "pacemaker-remote",
    "corosync": "corosync",
    "boothd": "booth",
    "pacemaker:booth-site": "booth-pacemaker",
    "gcc": "gcc",
    "strace": "strace",
    "/usr/lib/cargo/bin/coreutils/*": "rust-coreutils",
    "spin": "spin",
    "keepalived": "keepalived",
    "cl_status": "heartbeat",
    "setpriv": "util-linux",
    "unshare": "util-linux",
    "killall": "psmisc",
    "ha_cluster_exporter": "prometheus-hacluster-exporter",
    "crm_verify": "pacemaker-cli-utils",
    "promtool": "prometheus",
    "prometheus": "prometheus",
    "openssl": "openssl",
    "update-ca-certificates": "ca-certificates",
    "chromium": "chromium",
    "/usr/share/pacemaker/*": "pacemaker-common",
    "/usr/lib/stonith/*": "cluster-glue",
    "stonith": "cluster-glue",
    "pg_createcluster": "postgresql",
    "patroni": "patroni",
    "etcd": "etcd-server",
    "/usr/lib/python3/dist-packages/etcd/*": "python3-etcd",
    "/usr/libexec/heartbeat/*": "resource-agents",
    "mariadbd": "mariadb-server",
    "/usr/lib/galera/*": "galera-4",
    "rsync": "rsync",
    "curl": "curl",
    "ldconfig": "libc-bin",
    "redis-server": "redis-server",
    "haproxy": "haproxy",
    "apache2": "apache2",
    "mkfs.xfs": "xfsprogs",
    "mkfs.ext4": "e2fsprogs",
    "losetup": "mount",
    "modprobe": "kmod",
    "exportfs": "nfs-kernel-server",
    "iptables": "iptables",
    f"{FIREWALLS}/*/firewalld": "firewalld",
    f"{FIREWALLS}/*/ufw": "ufw",
    "/usr/lib/python3/dist-packages/firewall/*": "python3-firewall",
    "/usr/lib/python3/dist-packages/nftables/*": "python3-nftables",
    "python:*": "tests.install.pythons",
    "ansible-playbook": "'.[test,ansible]'",
}
"""What a test may need (`needs`), and the Debian package that provides it, or the extra of this project."""
EXTRA_PROGRAMS = Path(sys.executable).parent
"""Where the programs of extras are. Debian's Ansible does not count: it is too old to have modules for pcs."""
SYSTEM_PATH = os.pathsep.join([os.environ.get("PATH", ""), "/usr/local/sbin", "/usr/sbin", "/sbin"])


def missing(thing: str) -> str:
    """Why a test that needs this cannot run here; empty if it can."""
    if thing == "root":
        return "" if os.geteuid() == 0 else "needs root"
    if thing == "cgroup2":
        return "" if cgroups() else "needs a cgroup2 file system that can be changed"
    if thing.startswith("python:"):
        is_made = python(thing.removeprefix("python:")).exists()
        return "" if is_made else f"needs {thing}: python -m {package_of(thing)}"
    if is_known(thing) and package_of(thing).startswith("'.["):
        return "" if (EXTRA_PROGRAMS / thing).is_file() else f"needs {thing}: pip install {package_of(thing)}"
    if thing == "pacemaker-remoted" and not is_here(thing):  # Its package would remove pacemaker.
        return f"needs {thing}: apt-get download {package_of(thing)}, and copy the program to /usr/local/sbin"
    if thing.startswith(FIREWALLS) and not is_here(thing):
        return f"needs {thing}: apt-get download {package_of(thing)}, and dpkg-deb -x it to {FIREWALLS}"
    return "" if is_here(thing) else f"needs {thing}: apt-get install {package_of(thing)}"


def is_here(thing: str) -> bool:
    """Does this machine have the group, the OCF agent (PROVIDER:NAME), the file or the program?"""
    kind, _, name = thing.rpartition(":")
    if kind == "group":
        return any(group.gr_name == name for group in grp.getgrall())
    if kind:
        return (OCF_ROOT / kind / name).is_file()
    return shutil.which(name, path=SYSTEM_PATH) is not None or (name.startswith("/") and Path(name).is_file())


def is_known(thing: str) -> bool:
    """Does a row of `PACKAGES` name it?"""
    return any(fnmatch.fnmatchcase(thing, pattern) for pattern in PACKAGES)


def package_of(thing: str) -> str:
    """The package that provides it. A name that is missing in `PACKAGES` is a mistake in the test."""
    return next(package for pattern, package in PACKAGES.items() if fnmatch.fnmatchcase(thing, pattern))


def agent_files(*things: str) -> list[Path]:
    """The agents, plug-ins and their libraries in the packages that provide these things.

    Other packages put their agents into the same folders, so the folders' listings do not tell.
    """
    named = {OCF_ROOT / thing.replace(":", "/") for thing in things}
    files = named.union(*(_files_of(package_of(thing)) for thing in things))
    return sorted(file for file in files if any(map(file.is_relative_to, AGENT_FOLDERS)) and file.is_file())


@cache
def _files_of(package: str) -> frozenset[Path]:
    """The files of an installed Debian package; none on other systems."""
    if not shutil.which("dpkg-query"):
        return frozenset()
    listed = subprocess.run(["dpkg-query", "--listfiles", package], capture_output=True, text=True, check=False)
    return frozenset(map(Path, listed.stdout.splitlines()))
