"""The steps that make a machine a node: key for ssh, software, files, service. Each does only what is missing."""

from __future__ import annotations

import os
from pathlib import Path
from shlex import quote
from typing import Final

import msgspec

from hashell.client.port import Ended
from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.cluster.init.checks import Finding, Wanted, findings, is_same_cluster
from hashell.cluster.init.facts import Facts, probe, read_facts
from hashell.cluster.init.packages import install_line
from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.one_node import shared_disks
from hashell.cluster.sbd.prepare import SbdRequest
from hashell.cluster.service import PLAIN, Service, service_line
from hashell.cluster.ssh import error_of, login, ssh_to
from hashell.errors import Refused
from hashell.files import read_file
from hashell.session.session import Session
from hashelld.model.text import LINES


LOGIN_S: Final = 120.0
"""A user may have to type a password."""
INSTALL_S: Final = 900.0
_KNOW_KEY: Final = """\
ssh-keygen -F {name} >/dev/null ||
    ssh-keygen -F {address} | awk -v name={name} '!/^#/ {{ print name, $2, $3 }}' >>~/.ssh/known_hosts
"""


class InitPlan(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster to be."""

    name: str
    members: tuple[Member, ...]
    own: str
    port: int
    folder: Path
    """Where hashelld.toml and the key are, on every node."""
    timers: str | None = None
    """The name of a set of timers."""
    sbd: SbdRequest | None = None
    text: str = ""
    """hashelld.toml, if it has more than the nodes."""
    arbiter_service: Service = PLAIN
    shares_host: bool = False
    """The machine of the arbiter runs daemons of other clusters, so its software is left as it is."""

    def service_of(self, member: Member) -> Service:
        """The service of a node."""
        return self.arbiter_service if member.is_arbiter else PLAIN

    @property
    def others(self) -> tuple[Member, ...]:
        """All nodes except this one."""
        return tuple(member for member in self.members if member.name != self.own)

    @property
    def toml(self) -> str:
        """This node's hashelld.toml."""
        return self.text or config_files.config_text(
            cluster=self.name,
            members=self.members,
            port=self.port,
            folder=self.folder,
            own=self.own,
            timers=self.timers,
        )


class Steps:
    """The steps for one plan."""

    __slots__ = ("_machines", "_plan", "_progress", "_session", "_wanted")

    def __init__(self, session: Session, plan: InitPlan) -> None:
        self._session = session
        self._machines = machines_of(session)
        self._plan = plan
        self._progress = session.progress
        self._wanted = Wanted(
            toml=plan.toml,
            port=plan.port,
            addresses={member.name: member.addresses[0] for member in plan.members},
            replaces=session.options.force,
        )

    def reach(self, member: Member, *, may_ask: bool) -> str:
        """Log in with a key. If that fails and the user is there, copy a key. Returns why it is not possible."""
        address = member.addresses[0]
        tried = self._log_in(member)
        if tried.code != 0 and may_ask:
            self._progress.event(f"{member.name} does not accept a key yet: ssh-copy-id {login(address)}")
            self._copy_key(address)
            tried = self._log_in(member)
        if tried.code != 0:
            return _last_line(tried)
        # Later commands, such as `cluster start --all`, log in by name: ssh knows the same key under it from now on.
        self._machines.run_at(None, _KNOW_KEY.format(name=quote(member.name), address=quote(address)))
        self._progress.event(f"{member.name}: ssh {login(address)} works")
        return ""

    def _log_in(self, member: Member) -> Ended:
        with self._progress.waiting(f"{member.name}: logging in by ssh"):
            return self._machines.run_at(member.addresses[0], "true")

    def _copy_key(self, address: str) -> None:
        key = Path("~/.ssh/id_ed25519").expanduser()
        if not list(key.parent.glob("id_*.pub")):
            key.parent.mkdir(mode=0o700, exist_ok=True)
            self._session.programs.run(("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(key)))
        # It asks for the password, and to confirm the host's key, on the terminal itself: no spinner may run.
        self._session.programs.run(("ssh-copy-id", "-o", "ConnectTimeout=5", login(address)), timeout_s=LOGIN_S)

    def ask(self, member: Member) -> tuple[Facts, tuple[Finding, ...]]:
        """What a machine is like, and its problems."""
        service, port = self._plan.service_of(member), member.port or self._plan.port
        config = Path(os.devnull) if service.instance else self._plan.folder / config_files.CONFIG_NAME
        line = probe(self._wanted.addresses, port, config, service.unit)
        before_ms = self._now_ms()
        ended = self._run(member, "checking clock, port and service", line)
        if ended.code != 0:
            raise Refused(f"{member.name}: {_last_line(ended)}")
        facts = read_facts(ended.out)
        wanted = msgspec.structs.replace(self._wanted, port=port)
        return facts, tuple(findings(member.name, facts, wanted, (before_ms, self._now_ms())))

    def _now_ms(self) -> int:
        printed = self._session.programs.run(("date", "+%s%3N")).out.strip()
        return int(printed) if printed.isdecimal() else 0

    def _run(self, member: Member, doing: str, line: str, text: str = "") -> Ended:
        with self._progress.waiting(f"{member.name}: {doing}"):
            return self._machines.run_on_member(member, line, text, own=self._plan.own)

    def add_names(self, member: Member, facts: Facts) -> None:
        """Add the names of nodes that a machine does not know to its /etc/hosts."""
        if not facts.unknown or (member.is_arbiter and self._plan.shares_host):  # Other clusters have these names, too.
            return
        lines = "".join(f"{self._wanted.addresses[name]} {name}\n" for name in facts.unknown)
        ended = self._run(member, "adding names to /etc/hosts", "cat >>/etc/hosts", lines)
        if ended.code != 0:
            raise Refused(f"{member.name}: {_last_line(ended)}")
        self._progress.event(f"{member.name}: added {', '.join(facts.unknown)} to /etc/hosts")

    def install(self, member: Member, facts: Facts, version: str) -> None:
        """Install the hashell of this machine, unless the node has the same version."""
        if facts.version == version or (facts.version and member.is_arbiter and self._plan.shares_host):
            self._progress.event(f"{member.name}: {facts.version} is installed")
            return
        line = install_line(ssh_to(member.addresses[0]))
        advice = f"Install {version} there as you did here, and run this command again."
        if not line:
            raise Refused(f"{member.name} has {facts.version or 'no hashell'}. {advice}")
        self._progress.event(f"{member.name}: installing {version} from here")
        with self._progress.waiting(f"{member.name}: installing {version}"):
            ended = self._session.programs.run(("sh", "-c", line), timeout_s=INSTALL_S)
        installed = self._run(member, "checking the version", 'PATH="$PATH":/usr/local/bin hashell --version')
        if installed.out.strip() != version:
            raise Refused(f"{member.name}: {_last_line(ended if ended.code else installed)}\n{advice}")
        self._progress.event(f"{member.name}: {version} is installed")

    def write_own(self, facts: Facts) -> str:
        """Write this node's files, unless they are there. Returns the token for the others."""
        key_path = self._plan.folder / config_files.KEY_NAME
        if is_same_cluster(facts.config, self._wanted.toml) and key_path.exists():
            key = read_file(str(key_path), LINES)
            self._progress.event(f"{self._plan.own}: the files are there")
            is_move = bool(self._plan.text)  # It leaves sbd to Pacemaker until that has ended.
            sbd = None if is_move else shared_disks(self._session, facts.config, self._plan.folder)
            return config_files.make_token(facts.config, key, sbd)
        key = config_files.new_key()
        config_files.write_files(self._plan.folder, self._wanted.toml, key, replaces=self._session.options.force)
        self._progress.event(f"{self._plan.own}: wrote {self._plan.folder / config_files.CONFIG_NAME} and {key_path}")
        return config_files.make_token(self._wanted.toml, key)

    def join(self, member: Member, token: str) -> None:
        """Write a node's files from the token, which goes through standard input: others could see an argument."""
        line = f'PATH="$PATH":/usr/local/bin hashell cluster join --file - --own {quote(member.name)} --force'
        instance = self._plan.service_of(member).instance
        ended = self._run(member, "joining", f"{line} --instance {instance}" if instance else line, token)
        if ended.code != 0:
            raise Refused(f"{member.name}: {_last_line(ended)}")
        self._progress.event(f"{member.name}: joined (hashell cluster join)")

    def start(self, member: Member) -> None:
        """Start the service, now and at every boot."""
        service = self._plan.service_of(member)
        ended = self._run(member, "starting hashelld", service_line("enable --now", service))
        if ended.code != 0:
            raise Refused(f"{member.name}: {_last_line(ended)}\nIts log: journalctl -u {service.name}")
        how = (
            f"port {member.port or self._plan.port}"
            if service.instance
            else "hashell cluster enable; hashell cluster start"
        )
        self._progress.event(f"{member.name}: {service.name} runs ({how})")


def _last_line(ended: Ended) -> str:
    """The end of a command's error: installers and systemctl say much before it."""
    return error_of(ended).splitlines()[-1]
