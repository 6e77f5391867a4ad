"""Sets a fresh machine up as a node that the cluster has lost. The order keeps the services safe:

- The machine is examined before anything is changed.
- Its daemon is disabled first and started last, so it never joins without its secrets or its sbd, also not at a boot.
- It starts with an empty store, so it votes only when the DC has given it the log.

Until the daemon runs, the same command does all steps again. After that, it only waits.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from typing import Final

from hashell.cluster import config_files
from hashell.cluster.arbiters.disk import NewDisk
from hashell.cluster.backup import scripts
from hashell.cluster.config_files import CONFIG_NAME, Member
from hashell.cluster.crash_test.snapshot import is_member
from hashell.cluster.host_keys import with_host_key_advice
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.joining import NOT_COPIED, await_members, reported_lacks
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.replace import checks
from hashell.cluster.secrets import secrets_folder, secrets_in
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.configuration.secret_references import references
from hashell.errors import Refused
from hashell.outcomes import Message
from hashell.planning import whatif
from hashell.planning.heard import heard_nodes
from hashell.session.retry import Clock
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.procedures import Procedure
from hashelld.config.tables import SYSTEM_STATE
from hashelld.model.ids import NodeId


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
        self._plan = InitPlan.of_file(toml, self._runner.own)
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
            await_members(session, self._plan, (self._member,), Clock())
            return self._answer(is_changed=False)
        self._check_cluster()
        facts = self._check_machine(seen if seen.code == 0 else self._after_login(seen))
        session.intend(
            f"install hashell on the machine at {self._way}, and set aside any store that it has",
            f"give it {CONFIG_NAME}, the cluster key and the secrets of {self._plan.own}",
            *self._steps.examine_sbd(self._member),
            f"enable and start hashelld there, and wait until it has joined as {node}",
            events=(lambda view: whatif.node_up(view, NodeId(node)),),
            question=f"Make the machine at {self._way} the new {node}? The old one has to stay off.",
        )
        run.turn(node)
        self._set_up(facts)
        await_members(session, self._plan, (self._member,), Clock())
        return self._answer(is_changed=True)

    def _look(self) -> Answer:
        script = scripts.looking((SYSTEM_STATE,)) + _LOOK.given(secrets=secrets_folder(self._toml))
        with self._session.progress.waiting(f"{self._node}: logging in by ssh"):
            return self._runner.read(self._way, script)

    def _after_login(self, failed: Answer) -> Answer:
        """A fresh machine may not accept this node's key yet."""
        may_ask = self._session.is_interactive
        is_reached = (may_ask or failed.no_root) and not self._steps.reach(self._member, may_ask=may_ask)
        seen = self._look() if is_reached else failed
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
        def obstacles(facts: Mapping[str, Facts]) -> list[str]:
            found = [*checks.of_machine(self._member, facts[self._node], seen.text("host"), self._toml)]
            if seen.has("daemon") and not found:
                found.append(
                    f"hashelld runs on {self._node}, but is not heard: see cluster links. To set up that machine "
                    "again, first run there: systemctl stop hashelld"
                )
            if not self._session.options.force:
                found += (f"{risk} (--force continues anyway)" for risk in self._risks(seen))
            return found

        return self._steps.examine((self._member,), obstacles, heard_nodes(self._session.status()))[self._node]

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

    def _set_up(self, facts: Facts) -> None:
        steps, member = self._steps, self._member
        self._session.progress.heading(f"Set up {self._node}")
        steps.install(member, facts)
        self._check_cluster()  # The question and the installation may have taken long.
        self._kept = steps.give_files(member, self._toml, is_fresh=True)
        steps.run(member, "noting that it is set up", _SET_MARK)
        steps.start(member)

    def _answer(self, *, is_changed: bool) -> Message:
        node, votes = self._node, not self._member.is_remote
        lacks, warnings = reported_lacks(self._session, node)
        replaced = "is replaced" if is_changed else "was replaced already"
        joined = "it has joined, and votes" if votes else "it has joined"
        text = f"{node} {replaced}: {joined}."
        data = {"node": node, "changed": is_changed, "votes": votes, "kept": self._kept, "lacks": lacks}
        return Message(text=f"{text}\n{NOT_COPIED}", data=data, warnings=warnings)
