"""Gives the hosts of a lab the logins of the table, and counts which command has met which kind of login."""

from __future__ import annotations

import json
import re
import shlex
import sys
import sysconfig
import tomllib
from collections import defaultdict
from typing import Any

from tests.e2e.logins.table import LOGINS, Kind, row_of
from tests.labs.hosts.netns import Host
from tests.labs.hosts.sudo_user import WAY_TO_THE_CODE
from tests.labs.loopback import ROOT, Ran
from tests.labs.stacks.servers import Lab
from tests.labs.stacks.stack import LIMIT_S


NEEDS = ("fish", "tcsh", "sudo", "useradd", "heartbeat:Dummy")
NAMES = tuple(LOGINS)
OTHERS = NAMES[1:]
USER, HOME = "ops", "/home/ops"
"""Root cannot log in to any node. Where the login has no sudo, this user is a second name of root."""
GREETING = "Authorized use only"
ENVIRONMENT = "/opt/hashell"
"""A virtual environment that has the code of this tree, and no links in /usr/local/bin."""
HASHELL = f"{ENVIRONMENT}/bin/hashell"
APP = "primitive app ocf:heartbeat:Dummy op monitor interval=60s timeout=120s\nrsc_defaults resource-stickiness=100\n"
_COUNTED = "/var/log/logins"
_CONNECTED = re.compile(r"sshd\S*: (?:Accepted publickey|.*\[preauth\]$)", re.MULTILINE)
_START_FILE = f"""\
echo >>{_COUNTED}
echo {GREETING}
echo {GREETING} >/dev/stderr
echo -n {GREETING}
"""
"""It means the same to bash, fish and csh. A line in `_COUNTED` shows that somebody has logged in."""
_SUDOERS = f"""\
Defaults env_keep += "PYTHONPYCACHEPREFIX"
{USER} ALL=(ALL) NOPASSWD: ALL
"""
_PROGRAM = "#!{folder}/bin/python\nimport sys\nfrom {module} import {function}\nsys.exit({function}())\n"


class Walk:
    """Runs commands on node1 of a lab whose hosts are on. The laptop is the jump host."""

    def __init__(self, lab: Lab, rows: tuple[str, ...]) -> None:
        self.lab = lab
        self._rows = rows
        self._met: defaultdict[str, set[Kind]] = defaultdict(set)
        settings = "".join(_client_settings(lab[name], lab.laptop) for name in NAMES)
        for name in NAMES:
            self._set_login_up(name)
            lab[name].write("/root/.ssh/config", settings)

    def install(self, *names: str) -> None:
        """Give these hosts the virtual environment, for all users."""
        for name in names:
            self.sh(name, f"umask 022; {shlex.quote(sys.executable)} -m venv --without-pip {ENVIRONMENT}")
            libraries = sysconfig.get_path("purelib", "venv", {"base": ENVIRONMENT})
            self.lab[name].write(f"{libraries}/tree.pth", f"{ROOT}\n{sysconfig.get_path('purelib')}\n")
            for program, (module, function) in _entry_points().items():
                text = _PROGRAM.format(folder=ENVIRONMENT, module=module, function=function)
                self.lab[name].write(f"{ENVIRONMENT}/bin/{program}", text, 0o755)

    def attempt(self, *words: str, on: str = "node1") -> Ran:
        """Run `hashell --yes WORDS…`. It may print no greeting, and open one connection to each boot of a node."""
        before, earlier = self._logins(), self._connections()
        ran = self.lab.run(on, "env", f"HASHELL_SSH_USER={USER}", HASHELL, "--yes", *words, limit_s=2 * LIMIT_S)
        print("$ hashell", *words, f"\n{ran.out}{ran.err}")  # pytest shows this if the test fails.
        assert GREETING not in ran.out + ran.err
        opened = {name: count - earlier[name] for name, count in self._connections().items()}
        assert max(opened.values()) <= 1, opened
        for name, count in self._logins().items():
            if count > before[name]:
                assert opened[name] == 1, opened
                self._met[row_of(words, self._rows)] |= LOGINS[name]
        return ran

    def text(self, *words: str, on: str = "node1") -> str:
        """The output of a command that succeeds."""
        return self.attempt(*words, on=on).ok().out

    def json(self, *words: str, on: str = "node1") -> Any:
        """The JSON of a command that succeeds."""
        return json.loads(self.text("--json", *words, on=on))

    def sh(self, name: str, line: str) -> str:
        """Run a line as root on a host, without ssh."""
        return self.lab.run(name, "sh", "-ec", line).ok().out.strip()

    def on_others(self, line: str) -> list[str]:
        """What a line prints on node2 and on node3."""
        return [self.sh(name, line) for name in OTHERS]

    def members(self, *names: str) -> list[str]:
        """NAME=ADDRESS for each."""
        return [f"{name}={self.lab[name].address}" for name in names]

    def started(self) -> dict[str, str]:
        """The hosts on which `app` runs, each with the time of its start."""
        line = "stat -c %y /run/resource-agents/Dummy-app.state 2>/dev/null || true"
        return {name: at for name in NAMES if (at := self.sh(name, line))}

    def unmet(self) -> list[tuple[str, Kind]]:
        """The pairs of a command and a kind of login that have not met."""
        return [(row, kind) for row in self._rows for kind in Kind if kind not in self._met[row]]

    def _logins(self) -> dict[str, int]:
        return {name: self.lab[name].path(_COUNTED).stat().st_size for name in NAMES}

    def _connections(self) -> dict[str, int]:
        """How many connections the sshd of each node has logged, less one for each boot."""
        counts = {}
        for name in NAMES:
            host = self.lab[name]
            if host.is_up():
                host.run("journalctl", "--sync")
            counts[name] = len(_CONNECTED.findall(host.journal().read_text())) - host.boots
        return counts

    def _set_login_up(self, name: str) -> None:
        host, kinds = self.lab[name], LOGINS[name]
        shell, start_file = _shell_of(kinds)
        rights = "-G haclient" if Kind.SUDO in kinds else "-o -u 0 -g 0"
        host.write(_COUNTED, "", 0o666)
        host.write(f"{HOME}/{start_file}", _START_FILE)
        host.write(f"{HOME}/.ssh/authorized_keys", host.path("/root/.ssh/authorized_keys").read_text())
        if Kind.SUDO in kinds:
            host.write(f"/etc/sudoers.d/{USER}", _SUDOERS, 0o440)
        allowed = f"{USER}@{self.lab.laptop.address}" if Kind.JUMP in kinds else USER
        self.sh(
            name,
            f"""groupadd -f haclient; useradd -M -d {HOME} -p '*' -s "$(command -v {shell})" {rights} {USER}
            chown -R {USER}: {HOME}; chmod o+x {WAY_TO_THE_CODE}
            rm /usr/local/bin/hashell /usr/local/bin/hashelld
            echo 'AllowUsers {allowed}' >>/etc/ssh/sshd_config; systemctl restart ssh""",
        )


def _shell_of(kinds: frozenset[Kind]) -> tuple[str, str]:
    """The login shell, and the file that it reads before a command."""
    if Kind.FISH in kinds:
        return "fish", ".config/fish/config.fish"
    return ("tcsh", ".cshrc") if Kind.CSH in kinds else ("bash", ".bashrc")


def _client_settings(host: Host, jump_host: Host) -> str:
    """What ~/.ssh/config says about a host."""
    settings = {
        Kind.TERMINAL: "RequestTTY force",
        Kind.REMOTE_COMMAND: "RemoteCommand tmux new -A",
        Kind.JUMP: f"ProxyJump root@[{jump_host.address}]",
    }
    lines = "".join(f"    {line}\n" for kind, line in settings.items() if kind in LOGINS[host.name])
    return f"Host {host.name} {host.address}\n{lines}"


def _entry_points() -> dict[str, list[str]]:
    """The module and the function of each program."""
    scripts = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["scripts"]
    return {program: entry.split(":") for program, entry in scripts.items()}
