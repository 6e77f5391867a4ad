"""Sets a fresh machine up as a node that the cluster has lost. The order keeps the services safe:

- The machine is examined before anything is changed.
- Its daemon is disabled first and started last, so it never joins without its secrets or its sbd, also not at a boot.
- It starts with an empty store, so it votes only when the DC has given it the log.

Until the daemon runs, the same command does all steps again. After that, it only waits.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster import config_files
from hashell.cluster.arbiters.disk import NewDisk
from hashell.cluster.backup import scripts
from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, Member
from hashell.cluster.crash_test.snapshot import is_member
from hashell.cluster.host_keys import with_host_key_advice
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.keys import key_of_cluster
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.replace import checks
from hashell.cluster.sbd.one_node import NewNode, like_this_node
from hashell.cluster.secrets import secrets_folder, secrets_in
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.cluster.waiting import await_status
from hashell.configuration.secret_references import references
from hashell.errors import Refused, TimedOut
from hashell.outcomes import Message
from hashell.refusals import refuse
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld import __version__
from hashelld.cib.procedures import Procedure
from hashelld.config.tables import SYSTEM_STATE
from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import SelfCheck


JOIN_S: Final = 180.0
STEADY_S: Final = 2.0
"""A node with an empty store may join before the DC takes its old vote away and gives it a new one."""
REPORT_S: Final = 30.0
_MARK: Final = "/run/hashell-replaced"
"""On the new machine, once it has all that it needs. A daemon that runs there is then the new one."""
_LOOK: Final = Script.beside(__file__, "look.sh").given(mark=_MARK)
_SET_MARK: Final = Script.beside(__file__, "mark.sh").given(mark=_MARK)


def replace_node(session: Session, node: str) -> Message:
    """Check the cluster and the machine, set the machine up, and wait until it is a member."""
    machines = machines_of(session)
    machines.require_system("cluster replace")
    status, toml = session.status(), machines.toml()
    if session.client.software != HASHELLD:
        raise Refused(
            "cluster replace is for hashelld. On Pacemaker, use its crm cluster join or pcs cluster node add."
        )
    if os.geteuid() != 0 or not toml:
        raise Refused("cluster replace has to run on a node, as root: it copies the cluster key and the secrets.")
    member = checks.member_to_replace(status, toml, node)
    with recorded(session, Procedure.REPLACE, again=f"cluster replace {node}", about=(node,), is_repair=True) as run:
        return _Replacement(session, toml, member).carry_out(run)


class _Replacement:
    def __init__(self, session: Session, toml: str, member: Member) -> None:
        self._session, self._toml, self._member = session, toml, member
        self._node, self._way = member.name, member.addresses[0]
        self._runner = machines_of(session).runner()
        self._plan = InitPlan(
            name=session.status().cluster,
            members=config_files.members_in(toml),
            own=self._runner.own,
            port=config_files.port_in(toml),
            folder=Path(DEFAULT_DIR),
            text=toml,
        )
        self._steps = Steps(session, self._plan, checks_files=False)
        self._kept: list[str] = []
        """The folders into which old stores were moved."""

    def carry_out(self, run: Recording) -> Message:
        session, node = self._session, self._node
        seen = self._look()
        is_started, has_joined = seen.has("replaced") and seen.has("daemon"), is_member(session.status(), node)
        # A boot removes the mark, and the end of the command removes the record.
        if (is_started or has_joined) if run.earlier else (is_started and has_joined):
            session.intend(f"wait until {node}, which is set up already, is a member")
            self._await()
            return self._answer(is_changed=False)
        self._check_cluster()
        facts = self._check_machine(seen if seen.code == 0 else self._after_login(seen))
        sbd = like_this_node(session, self._toml, node, self._way)
        session.intend(
            f"install hashell on the machine at {self._way}, and set aside any store that it has",
            f"give it {CONFIG_NAME}, the cluster key and the secrets of {self._plan.own}",
            *([sbd.deed] if sbd else ()),
            f"enable and start hashelld there, and wait until it has joined as {node}",
            question=f"Make the machine at {self._way} the new {node}? The old one has to stay off.",
        )
        run.turn(node)
        self._set_up(facts, sbd)
        self._await()
        return self._answer(is_changed=True)

    def _look(self) -> Answer:
        script = scripts.looking((SYSTEM_STATE,)) + _LOOK.given(secrets=secrets_folder(self._toml))
        with self._session.progress.waiting(f"{self._node}: logging in by ssh"):
            return self._runner.read(self._way, script)

    def _after_login(self, failed: Answer) -> Answer:
        """A fresh machine may not accept this node's key yet."""
        may_ask = self._session.is_interactive and not self._session.options.dry_run
        seen = self._look() if may_ask and not self._steps.try_login(self._member, may_ask=True) else failed
        if seen.code != 0:
            what = f"{self._node} cannot be examined" if seen.has_run else f"ssh does not reach {self._node}"
            raise Refused(
                f"Nothing was changed: {what} at {self._way}: {with_host_key_advice(seen.error, self._member)}"
            )
        return seen

    def _check_cluster(self) -> None:
        self._session.forget()
        checks.refuse_online(self._session.status(), self._node)
        checks.refuse_unfenced(self._session.status(), self._node)

    def _check_machine(self, seen: Answer) -> Facts:
        facts, defects = self._steps.ask(self._member)
        obstacles = [*checks.of_machine(self._member, facts, seen.text("host"), self._toml)]
        if seen.has("daemon") and not obstacles:
            obstacles.append(
                f"hashelld runs on {self._node}, but is not heard: see cluster links. To set up that machine again, "
                "first run there: systemctl stop hashelld"
            )
        obstacles += (f"{one.node}: {one.text}" for one in defects if one.is_blocking)
        if not self._session.options.force:
            obstacles += (f"{risk} (--force continues anyway)" for risk in self._risks(seen))
        refuse(*obstacles)
        for one in defects:
            self._session.progress.event(f"{one.node}: {one.text}. To fix it on that node: {one.mend}")
        return facts

    def _risks(self, seen: Answer) -> Iterator[str]:
        """What the node needs, and this command cannot give it."""
        folder = secrets_folder(self._toml)
        known = {*secrets_in(folder), *seen.texts("secret")}
        for one in references(self._session.applied().cib.objects):
            if one.name not in known:
                yield f"{one.object} needs {folder}/{one.name}, which this node lacks, too: put it on either"
        if (path := config_files.disk_in(self._toml)) and not self._member.is_remote:
            try:
                NewDisk(self._session, path).refuse_unshared({self._node: (self._way, path)}, is_formatted=False)
            except Refused as refusal:
                yield str(refusal)

    def _set_up(self, facts: Facts, sbd: NewNode | None) -> None:
        steps, member, progress = self._steps, self._member, self._session.progress
        token = config_files.make_token(self._toml, key_of_cluster(self._toml, self._plan.own))
        progress.heading(f"Set up {self._node}")
        steps.know_host(member)
        steps.add_names(member, facts)
        steps.install(member, facts, f"hashell {__version__}")
        aside = scripts.setting_aside((SYSTEM_STATE,), f"replaced-{time.strftime('%Y%m%d-%H%M%S')}-{os.getpid()}")
        self._kept = steps.run(member, "looking for an old store", aside).texts("kept")
        for folder in self._kept:
            progress.event(f"{self._node}: its old store is kept in {folder}")
        steps.copy_secrets(member, self._toml, replaces=True)
        steps.join(member, token)
        self._check_cluster()  # The question and the installation may have taken long.
        if sbd is not None:
            sbd.carry_out(clears_pill=True)
            progress.event(f"{self._node}: sbd is set up, and has its slot")
        steps.run(member, "noting that it is set up", _SET_MARK)
        steps.start(member)

    def _await(self) -> None:
        since: list[float] = []

        def judge(status: StatusIs) -> NotYet | None:
            if reason := checks.why_not_back(status, self._member):
                since.clear()
                return NotYet(reason)
            since[:] = since or [time.monotonic()]
            return None if time.monotonic() - since[0] >= STEADY_S else NotYet(f"{self._node} does not stay a member")

        if late := await_status(self._session, f"waiting until {self._node} is a member", judge, JOIN_S, Clock()):
            raise TimedOut(
                f"{late.reason} after {JOIN_S:g} s. Does a firewall block port {self._member.port or self._plan.port}, "
                "TCP and UDP? See there: journalctl -u hashelld. You can run this command again."
            )

    def _answer(self, *, is_changed: bool) -> Message:
        node, votes = self._node, not self._member.is_remote

        def judge(status: StatusIs) -> SelfCheck | NotYet:
            check = status.checks.get(NodeId(node))
            return check if check is not None and check.is_current else NotYet()

        found = await_status(self._session, f"asking {node} what it lacks", judge, REPORT_S, Clock())
        lacks = None if isinstance(found, NotYet) else found.lacks
        unknown = (f"{node} has not reported whether it can run the services",)
        text = (
            f"{node} {'is replaced' if is_changed else 'was replaced already'}: it has joined{', and votes' * votes}.\n"
            "The programs, files and data of the services were not copied. Check them: hashell cluster readiness --deep"
        )
        data = {"node": node, "changed": is_changed, "votes": votes, "kept": self._kept}
        return Message(
            text=text,
            data={**data, "lacks": None if lacks is None else [msgspec.structs.asdict(one) for one in lacks]},
            warnings=unknown if isinstance(found, NotYet) else tuple(checks.lack_texts(node, found)),
        )
