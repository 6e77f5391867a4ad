"""Servers as most images come: root has no key and may not log in, and the user `ops` has a key and sudo."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path

from tests.labs.hosts.netns import Host
from tests.labs.loopback import ROOT, Ran


NEEDS = ("sudo", "useradd", "setpriv")
USER, HOME = "ops", "/home/ops"
SUDOERS = f"/etc/sudoers.d/{USER}"
WAY_TO_THE_CODE = shlex.join(
    {str(folder) for path in (ROOT, sys.prefix, sys.base_prefix) for folder in Path(path).resolve().parents}
)
"""Python or this tree may be below /root. These folders are on the host's own disk."""
_RULES = f"""\
Defaults env_keep += "PYTHONPATH PYTHONSAFEPATH PYTHONPYCACHEPREFIX"
{USER} ALL=(ALL) NOPASSWD: ALL
"""
_HAND_OVER = f"""\
umask 022
useradd -M -d {HOME} -p '*' -s /bin/bash {USER}
mkdir -p {HOME} /root/.ssh
cp -a /root/.ssh {HOME}/ && find /root/.ssh -mindepth 1 -delete
chown -R {USER}: {HOME}
chmod o+x {WAY_TO_THE_CODE} 2>/dev/null || true
sed -i '1i PermitRootLogin no' /etc/ssh/sshd_config
systemctl restart ssh
"""


def hand_over(host: Host) -> None:
    """Give the keys of root on a running host to the user."""
    host.run("sh", "-ec", f"umask 337; cat >{SUDOERS}", text=_RULES).ok()
    host.run("sh", "-ec", _HAND_OVER).ok()


def as_user(host: Host, line: str, limit_s: float = 600.0) -> Ran:
    """Type a line as the user. What it prints is shown if the test fails."""
    ran = host.run("runuser", "-u", USER, "--", "bash", "-c", f"cd; {line}", limit_s=limit_s)
    print(f"{USER}@{host.name}$ {line}\n{ran.out}{ran.err}")
    return ran


def ask_for_password(host: Host, *, is_asked: bool) -> None:
    """Let sudo want a password on this host, or not."""
    rules = _RULES.replace("NOPASSWD: ", "") if is_asked else _RULES
    host.run("sh", "-ec", f"cat >{SUDOERS}", text=rules).ok()
