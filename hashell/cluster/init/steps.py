"""The one sequence that makes a machine a node: for a new cluster, and for a node, an arbiter or a replacement.

`reach` and `examine` change nothing of a cluster. Then come `install`, `give_files` and `start`, so a daemon never
joins without its secrets or its sbd. Each step can be repeated. A caller only adds its work on the cluster.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.cluster.daemon_config import key_of_cluster
from hashell.cluster.firewall.check import check_ports
from hashell.cluster.firewall.flows import Flow, entries_of, flows_of
from hashell.cluster.firewall.verdict import PortFlaw, PortVerdict
from hashell.cluster.host_keys import with_host_key_advice
from hashell.cluster.init.checks import ALLOW_SUDO, Defect, Wanted, defects, has_own_files, is_same_cluster, original_of
from hashell.cluster.init.facts import Facts, facts_of, facts_script
from hashell.cluster.init.packages import can_install, install, reason_of
from hashell.cluster.init.timers import timer_settings
from hashell.cluster.instances import cluster_of
from hashell.cluster.machines import machines_of
from hashell.cluster.overwriting import key_to_keep, write_node_files
from hashell.cluster.sbd.one_node import NewNode, like_this_node, shared_disks
from hashell.cluster.sbd.prepare import SbdRequest
from hashell.cluster.secrets import secrets_folder, secrets_in, secrets_of_devices, send_secrets
from hashell.cluster.service import PLAIN, Service, service_script
from hashell.cluster.ssh.answer import OF_SSH, Answer, time_ms_in
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.routes import destination
from hashell.cluster.ssh.runner import COMMAND_S, NOTHING, READ_S
from hashell.cluster.ssh.script import Script
from hashell.cluster.stores import setting_aside
from hashell.errors import HashellError, Refused
from hashell.files import read_file
from hashell.refusals import refuse
from hashell.session.session import Session
from hashelld import __version__
from hashelld.model.text import LINES
from hashelld.model.wording import by_count, listed


_ADD_NAMES: Final = Script.beside(__file__, "add_names.sh")
INSTALLED_VERSION: Final = Script.beside(__file__, "version.sh")
_JOIN: Final = Script.beside(__file__, "join.sh")
_LISTENS: Final = Script.beside(__file__, "listens.sh").given(python=sys.executable)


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

    @classmethod
    def of_file(cls, toml: str, own: str) -> InitPlan:
        """The cluster that this text of hashelld.toml describes, as the service runs it."""
        return cls(
            name=cluster_of(toml),
            members=config_files.members_in(toml),
            own=own,
            port=config_files.port_in(toml),
            folder=Path(config_files.DEFAULT_DIR),
            text=toml,
        )

    @property
    def own_member(self) -> Member:
        """This node."""
        return next(member for member in self.members if member.name == self.own)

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
            settings=timer_settings(self.timers),
        )


class Steps:
    """The steps for one plan."""

    def __init__(self, session: Session, plan: InitPlan, *, checks_files: bool = True) -> None:
        """Without `checks_files`, the caller judges the hashelld.toml that a machine has."""
        self._session = session
        self._runner = machines_of(session).runner(plan.own, plan.members)
        self._plan = plan
        self._progress = session.progress
        self._wanted = Wanted(
            toml=plan.toml,
            port=plan.port,
            addresses={member.name: member.addresses[0] for member in plan.members},
            replaces=session.options.force,
            checks_files=checks_files,
        )
        self._sbd: dict[str, NewNode] = {}
        self._new: tuple[str, ...] = ()
        self._tried: tuple[str, ...] = ()
        """The machines that were examined, and all that took part in the trial of their ports."""
        self._without_python: set[str] = set()
        self._told: tuple[PortFlaw, ...] = ()

    def reach(self, member: Member, *, may_ask: bool) -> str:
        """Log in with a key. If that fails and the user is there, copy a key. Returns why it is not possible.

        A login that lacks the rights of root is `Refused`: the user has meant it to be used.
        """
        address = member.addresses[0]
        tried = self._log_in(member)
        if tried.code == OF_SSH and may_ask and not self._session.options.dry_run:
            self._progress.event(f"{member.name} does not accept a key yet: ssh-copy-id {destination(address)}")
            self._runner.copy_key(address)
            tried = self._log_in(member)
        if tried.no_root:
            refuse(f"{member.name}: {tried.no_root}. {ALLOW_SUDO}")
        if tried.code != 0:
            return with_host_key_advice(tried.error, member)
        self._progress.event(f"{member.name}: ssh {destination(address)} works")
        return ""

    def listens(self, member: Member) -> bool:
        """Does a program listen on the port of a node? This needs no ssh."""
        script = _LISTENS.given(address=member.addresses[0], port=member.port or self._plan.port)
        with self._progress.waiting(f"{member.name}: looking for a daemon"):
            return self._runner.read(None, script, rights=Rights.LOGIN).has("listens")

    def _log_in(self, member: Member) -> Answer:
        with self._progress.waiting(f"{member.name}: logging in by ssh"):
            return self._runner.read(member.addresses[0], NOTHING, rights=Rights.LOGIN)

    def examine(
        self,
        members: Iterable[Member],
        judge: Callable[[Mapping[str, Facts]], Iterable[str]] = lambda _facts: (),
        peers: Iterable[str] = (),
    ) -> dict[str, Facts]:
        """Ask these machines, and raise `Refused` if one cannot be a node. `judge` adds the caller's own obstacles.

        They try their ports with each other, and with the `peers`: the nodes of a running cluster that are online.
        """
        asked = {member.name: member for member in members}
        if not asked:
            return {}
        self._new = tuple(asked)
        self._tried = tuple(one.name for one in self._plan.members if one.name in {*asked, *peers})
        spans_ms: dict[str, tuple[int, int]] = {}

        def read(node: str, script: Script) -> Answer:
            before_ms, answer = self._now_ms(), self._read(node, script)
            spans_ms.setdefault(node, (before_ms, self._now_ms()))
            return answer

        with self._progress.waiting(f"{listed(asked)}: checking clock, port and service"):
            check = check_ports(self._flows(), self._tried, read, {name: self._script(asked[name]) for name in asked})
        self._without_python = {name for name in asked if check.reports[name].lacks_python}
        facts: dict[str, Facts] = {}
        wrong: list[Defect] = []
        for name, member in asked.items():
            if (answer := check.answers[name]).code != 0:
                raise Refused(f"{name}: {answer.error}")
            facts[name], (before_ms, after_ms) = facts_of(answer), spans_ms[name]
            wanted = msgspec.structs.replace(
                self._wanted, port=member.port or self._plan.port, service=self._plan.service_of(member).name
            )
            found = list(defects(name, facts[name], wanted, (before_ms + check.reports[name].lasted_ms, after_ms)))
            wrong += found
            if not found:
                port = "" if name in check.verdict.doubted else ", port"
                self._progress.event(f"{name}: clock{port} and service are fine")
        obstacles = list(judge(facts))
        for defect in wrong:
            self._progress.event(f"{defect.node}: {defect.text}. To fix it on that node: {defect.mend}")
        blocking = (f"{defect.node}: {defect.text}" for defect in wrong if defect.is_blocking)
        refuse(*obstacles, *blocking, *self._tell(check.verdict))
        return facts

    def _flows(self) -> tuple[Flow, ...]:
        return flows_of(entries_of(self._plan.members, self._plan.port), self._new)

    def _read(self, node: str, script: Script) -> Answer:
        way = None if node == self._plan.own else self._wanted.addresses[node]
        return self._runner.read(way, script, limit_s=COMMAND_S if node in self._new else READ_S)

    def _tell(self, verdict: PortVerdict) -> tuple[str, ...]:
        """Show the flaws, and return why the command ends."""
        for flaw in verdict.flaws:
            if flaw not in self._told:
                self._progress.event(str(flaw))
        self._told = verdict.flaws
        return verdict.objections(is_forced=self._session.options.force)

    def _try_ports_with_python(self, installed: str) -> None:
        """Make up for the trial once all machines have Python, which comes with hashell."""
        if self._without_python == {installed}:
            with self._progress.waiting("trying the ports"):
                verdict = check_ports(self._flows(), self._tried, self._read).verdict
            if refusals := self._tell(verdict):
                raise Refused("\n  ".join(("hashell is installed, but not started:", *refusals)))
        self._without_python.discard(installed)

    def examine_sbd(self, member: Member) -> tuple[str, ...]:
        """If the cluster runs with SBD, check that a machine can, too. Returns what `give_files` will do for that."""
        sbd = like_this_node(self._session, self._plan.toml, member.name, member.addresses[0])
        if sbd is None:
            return ()
        self._sbd[member.name] = sbd
        return (sbd.deed,)

    def ask(self, member: Member) -> Facts:
        """What a machine is like."""
        return facts_of(self.run(member, "checking clock, port and service", self._script(member), only_reads=True))

    def _script(self, member: Member) -> Script:
        service, port = self._plan.service_of(member), member.port or self._plan.port
        config = Path(os.devnull) if service.instance else self._plan.folder / config_files.CONFIG_NAME
        return facts_script(self._wanted.addresses, port, config, service.unit, service.instance)

    def _now_ms(self) -> int:
        return time_ms_in(self._session.probes.run(("date", "+%s.%N")).out)

    def run(self, member: Member, doing: str, script: Script, advice: str = "", *, only_reads: bool = False) -> Answer:
        """Run a script by the first address of a node, whose name may be unknown yet. `Refused` if it fails."""
        with self._progress.waiting(f"{member.name}: {doing}"):
            call = self._runner.read if only_reads else self._runner.run
            answer = call(None if member.name == self._plan.own else member.addresses[0], script, limit_s=COMMAND_S)
        if answer.code != 0:
            raise Refused(f"{member.name}: {answer.error}\n{advice}".strip())
        return answer

    def add_names(self, member: Member, facts: Facts) -> None:
        """Add the names of nodes that a machine does not know to its /etc/hosts."""
        if not facts.unknown or (member.is_arbiter and self._plan.shares_host):  # Other clusters have these names, too.
            return
        lines = [f"{self._wanted.addresses[name]} {name}" for name in facts.unknown]
        self.run(member, "adding names to /etc/hosts", _ADD_NAMES.given(file="/etc/hosts", lines=lines))
        self._progress.event(f"{member.name}: added {', '.join(facts.unknown)} to /etc/hosts")

    def install(self, member: Member, facts: Facts) -> None:
        """Give a machine the names of the nodes, and the hashell of this one unless it has the same version."""
        if member.name in self._new:
            self._undo_copy(member, facts)
        self.add_names(member, facts)
        if member.name != self._plan.own:
            self._runner.know_host(member.name, member.addresses[0])  # Later commands log in by name.
            self._install_software(member, facts, f"hashell {__version__}")
        self._try_ports_with_python(member.name)

    def _undo_copy(self, member: Member, facts: Facts) -> None:
        """Stop a daemon that keeps failing with files that are to be replaced, and take away another node's store."""
        service = self._plan.service_of(member)
        if facts.is_unsettled and not has_own_files(member.name, facts, self._plan.toml):
            self.run(member, f"stopping {service.name}", service_script("stop", service))
            self._progress.event(f"{member.name}: stopped {service.name}, which did not come up with its old files")
        if original_of(member.name, facts):
            self.set_store_aside(member)

    def _install_software(self, member: Member, facts: Facts, version: str) -> None:
        if facts.version == version or (facts.version and member.is_arbiter and self._plan.shares_host):
            self._progress.event(f"{member.name}: {facts.version} is installed")
            return
        advice = f"Install {version} there as you did here, and run this command again."
        if not can_install():
            raise Refused(f"{member.name} has {facts.version or 'no hashell'}. {advice}")
        self._progress.event(f"{member.name}: installing {version} from here")
        with self._progress.waiting(f"{member.name}: installing {version}"):
            answer = install(self._runner, member.addresses[0])
        if answer.code != 0:
            raise Refused(f"{member.name}: {reason_of(answer)}\n{advice}")
        if (found := self.run(member, "checking the version", INSTALLED_VERSION, advice).out.strip()) != version:
            raise Refused(f"{member.name} still has {found}.\n{advice}")
        self._progress.event(f"{member.name}: {version} is installed")

    def write_own(self, facts: Facts) -> str:
        """Write this node's files, unless they are there. Returns the token for the others."""
        key_path = self._plan.folder / config_files.KEY_NAME
        if is_same_cluster(facts.config, self._wanted.toml) and key_path.exists():
            key = read_file(str(key_path), LINES)
            self._progress.event(f"{self._plan.own}: the files are there")
            is_move = bool(self._plan.text)  # It leaves sbd to Pacemaker until that has ended.
            sbd = None if is_move else shared_disks(self._session, facts.config, self._plan.folder)
            return config_files.make_token(facts.config, key, sbd, self._secrets(facts.config))
        config, toml = self._plan.folder / config_files.CONFIG_NAME, self._wanted.toml
        key = key_to_keep(config, toml) or config_files.new_key()
        for note in (*write_node_files(self._session, config, toml, key), f"wrote {config} and {key_path}"):
            self._progress.event(f"{self._plan.own}: {note}")
        return config_files.make_token(toml, key, None, self._secrets(toml))

    def give_files(self, member: Member, toml: str, *, is_fresh: bool, token: str = "") -> list[str]:
        """Give a machine the secrets, this node's file `toml`, the key and sbd. Returns where old stores are now.

        A node that `is_fresh` joins a cluster that runs. It loses its own secrets, and starts with an empty store, so
        it votes only when the DC has given it the log.
        """
        kept = self.set_store_aside(member) if is_fresh else []
        self.copy_secrets(member, toml, replaces=is_fresh)
        self.join(member, token or config_files.make_token(toml, key_of_cluster(toml, self._plan.own)))
        if (sbd := self._sbd.get(member.name)) is not None:
            sbd.carry_out(clears_pill=True)
            self._progress.event(f"{member.name}: sbd is set up, and has its slot")
        return kept

    def set_store_aside(self, member: Member, name: str = "") -> list[str]:
        """Disable a daemon that does not run, and move its store away. Returns where that is now.

        With a `name` for the folder, the store replaces the one that is kept there.
        """
        service = self._plan.service_of(member)
        aside = name or f"replaced-{time.strftime('%Y%m%d-%H%M%S')}-{os.getpid()}"
        script = setting_aside((service.state,), aside, service, replaces=bool(name))
        kept = self.run(member, "looking for an old store", script).texts("kept")
        for folder in kept:
            self._progress.event(f"{member.name}: its old store is kept in {folder}")
        return kept

    def _secrets(self, toml: str) -> dict[str, str]:
        return secrets_in(secrets_folder(toml, self._plan.folder))

    def copy_secrets(self, member: Member, toml: str, *, replaces: bool, kept_toml: str = "") -> None:
        """Give a node the secrets of this one, whose file is `toml`. An arbiter gets only those of fencing devices.

        Without `replaces`, it keeps those that it has. `kept_toml` is its own file, if it keeps that.
        """
        secrets, service = self._secrets(toml), self._plan.service_of(member)
        if secrets and member.is_arbiter:
            needed: frozenset[str] = frozenset()
            with suppress(HashellError):  # A cluster that does not run yet.
                needed = secrets_of_devices(self._session.applied().cib)
            secrets = {name: value for name, value in secrets.items() if name in needed}
        if not secrets:
            return
        folder = (
            service.own_file("secrets") if service.instance else secrets_folder(kept_toml or toml, self._plan.folder)
        )
        try:
            with self._progress.waiting(f"{member.name}: copying the secrets"):
                written = send_secrets(self._runner, member.addresses[0], folder, secrets, replaces=replaces)
        except Refused as refusal:
            raise Refused(f"{member.name}: the secrets cannot be copied: {refusal}") from None
        if written:
            self._progress.event(f"{member.name}: copied the {by_count(len(written), 'secret')} {listed(written)}")

    def join(self, member: Member, token: str) -> None:
        """Write a node's files from the token. The node keeps copies of others, and refuses if its daemon uses them."""
        instance = self._plan.service_of(member).instance
        self.run(member, "joining", _JOIN.given(token=token, node=member.name, instance=instance))
        self._progress.event(f"{member.name}: joined (hashell cluster join)")

    def start(self, member: Member) -> None:
        """Start the service, now and at every boot."""
        service = self._plan.service_of(member)
        advice = f"Its log: journalctl -u {service.name}"
        self.run(member, "starting hashelld", service_script("enable --now", service), advice)
        how = (
            f"port {member.port or self._plan.port}"
            if service.instance
            else "hashell cluster enable; hashell cluster start"
        )
        self._progress.event(f"{member.name}: {service.name} runs ({how})")
