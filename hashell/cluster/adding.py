"""Adds full or remote nodes to a running cluster by ssh. Each step does only what is missing.

The new machines are examined and get the software before the cluster is touched. Their daemons start last, when all
files and the configuration name them.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from functools import partial, reduce
from pathlib import Path
from typing import Final

from hashell.cluster import config_files
from hashell.cluster.by_hand import RESTARTS, table_of
from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, RECORD_NAME, Member
from hashell.cluster.daemon_config import config_of
from hashell.cluster.host_names import reachable_address_of
from hashell.cluster.init.checks import has_own_files
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.joining import NOT_COPIED, await_members, reported_lacks
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.machines import InstanceMachines, OtherMachines, machines_of
from hashell.cluster.node_words import name_and_addresses
from hashell.cluster.overwriting import edit_config
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.reconfigure.nodes import Nodes, text_in
from hashell.cluster.reconfigure.plan import ReconfigureRequest
from hashell.cluster.reconfigure.record import digest_of
from hashell.cluster.reconfigure.run import reconfigure
from hashell.configuration.connections import as_nodes
from hashell.errors import Refused, Unreachable, Usage
from hashell.files import read_file
from hashell.outcomes import Message
from hashell.planning import whatif
from hashell.planning.heard import heard_nodes
from hashell.refusals import refuse
from hashell.session.retry import Clock
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld import __version__
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.cib.procedures import Procedure
from hashelld.cib.properties import properties
from hashelld.config.values import DaemonConfig
from hashelld.model.ids import NodeId
from hashelld.model.node import REMOTE, Node
from hashelld.model.text import TOML
from hashelld.model.wording import by_count, listed, stated
from hashelld.takeover.coverage import Coverage, Means
from hashelld.wire.client import StatusIs


FORM_S: Final = 60.0
_KINDS: Final = {False: "full", True: "remote"}


def add_nodes(session: Session, words: tuple[str, ...], folder: str | None, *, is_remote: bool) -> Message:
    """Add the nodes that are given as NAME or NAME=ADDRESS. In a folder of the user's, only that file is changed."""
    members, machines = _members(words, is_remote=is_remote), machines_of(session)
    doing = f"cluster add {'--remote' if is_remote else '--ssh'}"
    if not is_remote:
        machines.require_system(doing)
    path = machines.config_to_change(folder)
    if folder is not None or isinstance(machines, OtherMachines | InstanceMachines):
        before, after, _config = _new_file(session, members, path, needs_cluster=folder is None)
        edit_config(session, path, after)
        return _steps_by_hand(path, members, is_changed=not session.options.dry_run and after != before)
    names = [member.name for member in members]
    with recorded(session, Procedure.ADD, again=f"{doing} {_as_words(members)}", about=names) as run:
        _finish_restarts(session, members)
        _before, after, config = _new_file(session, members, path, needs_cluster=True)
        machines.require_system(doing)
        if os.geteuid() != 0:
            raise Refused("Only root can add a node: it writes files and restarts services on all nodes. Use sudo.")
        return _Addition(session, InitPlan.of_file(after, str(config.node)), members).carry_out(run)


def _new_file(
    session: Session, members: tuple[Member, ...], path: Path, *, needs_cluster: bool
) -> tuple[str, str, DaemonConfig]:
    """The text of a file, its text with these nodes, and what a daemon reads in that. `Refused` if it is no use."""
    try:
        _check_cluster(session, members, is_needed=needs_cluster)
    except Unreachable:
        if needs_cluster:
            raise
    before = read_file(str(path), TOML)
    after = reduce(config_files.with_node, members, before)
    own = config_files.own_name_in(after) or machines_of(session).own_node()
    return before, after, config_of(after, own, str(path))


def _as_words(members: tuple[Member, ...]) -> str:
    return " ".join(f"{member.name}={','.join(member.addresses)}" for member in members)


def _finish_restarts(session: Session, members: tuple[Member, ...]) -> None:
    """If an earlier run was killed while it changed the files, the daemons may be down. So that is finished first."""
    if os.geteuid() != 0 or session.options.dry_run or not Path(DEFAULT_DIR, RECORD_NAME).exists():
        return
    record = Nodes(machines_of(session).runner()).survey_here().record
    if record is None:
        return
    new = {
        node: reduce(config_files.with_node, members, text_in(old, node)).encode() for node, old in record.old.items()
    }
    if new != record.old and all(digest_of(content) in record.known for content in new.values()):
        session.progress.heading("Continue updating the other nodes")
        for warning in reconfigure(session, ReconfigureRequest(added=members), FORM_S).warnings:
            session.progress.warn(warning)
        session.forget()


def _members(words: tuple[str, ...], *, is_remote: bool) -> tuple[Member, ...]:
    members: dict[str, Member] = {}
    for word in words:
        name, addresses = name_and_addresses(word, needs_address=False)
        addresses = addresses or tuple(filter(None, [reachable_address_of(name)]))
        if not addresses:
            raise Usage(f"This machine knows no address of {name}: write {name}=ADDRESS")
        if name.casefold() in members:
            raise Usage(f"{name} is named twice")
        members[name.casefold()] = Member(name, addresses, is_remote=is_remote)
    return tuple(members.values())


def _check_cluster(session: Session, members: tuple[Member, ...], *, is_needed: bool) -> None:
    """Raise `Refused` if the running cluster cannot take these nodes. Unless `is_needed`, there need not be one."""
    if session.client.software != HASHELLD:
        if not is_needed:
            return
        session.status()
        if not members[0].is_remote:
            raise Refused(
                "cluster add is for hashelld. On Pacemaker, use its crm cluster join or pcs cluster node add."
            )
        raise Refused(
            "cluster add --remote is for hashelld. Pacemaker reaches a remote node through a resource: "
            f"resource create {members[0].name} ocf:pacemaker:remote server={members[0].addresses[0]}"
        )
    status, cib = session.status(), session.applied().cib
    known = config_files.addresses_in(machines_of(session).toml())
    for member in members:
        name, node = member.name, cib.node(NodeId(member.name))
        is_full = name in status.quorum.voters or (node is not None and not node.is_remote)
        is_remote = name in status.quorum.remotes or (node is not None and node.is_remote)
        kind = _KINDS[member.is_remote]
        if name == status.quorum.arbiter:
            raise Refused(f"{name} is the arbiter: it cannot be a {kind} node, too.")
        if is_full if member.is_remote else is_remote:
            other = _KINDS[not member.is_remote]
            raise Refused(f"{name} is a {other} node. To make it a {kind} node, first: cluster remove {name}")
        if _is_added(status, name) and known.get(name, member.addresses) != member.addresses:
            raise Refused(f"{name} is a {kind} node already, at {listed(known[name])}. See: cluster reconfigure --help")


def _is_added(status: StatusIs, name: str) -> bool:
    return name in (*status.quorum.voters, *status.quorum.remotes)


def _steps_by_hand(path: Path, members: tuple[Member, ...], *, is_changed: bool) -> Message:
    names = [member.name for member in members]
    steps = table_of(
        ("on every other node", f"hashell cluster add --remote {_as_words(members)} --dir DIR"),
        *RESTARTS,
        *(("once", f"hashell configure node {name}:{REMOTE}") for name in names),
        ("here, for the new node", "hashell cluster token"),
        *((f"on {name}", "hashell cluster join TOKEN, and start hashelld") for name in names),
    )
    text = f"{path} names {listed(names)} as remote. Then:\n\n{steps}"
    return Message(text=text, data={"config": str(path), "node": names[0], "nodes": names, "changed": is_changed})


class _Addition:
    """Adds nodes of one kind to the cluster of hashelld.service."""

    def __init__(self, session: Session, plan: InitPlan, members: tuple[Member, ...]) -> None:
        self._session = session
        self._plan = plan
        self._steps = Steps(session, plan)
        self._members = members
        self._is_remote = members[0].is_remote
        self._names = [member.name for member in members]

    def carry_out(self, run: Recording) -> Message:
        """All steps. A remote node that ssh does not reach joins with the token."""
        session, progress, names = self._session, self._session.progress, listed(self._names)
        status = session.status()
        online = {view.node for view in status.nodes if view.online and _is_added(status, view.node)}
        new = [member for member in self._members if member.name not in online]
        if not new:
            return self._answer(f"{stated(self._names, 'is')} in the cluster already.", is_changed=False)
        request = ReconfigureRequest(added=self._members)
        is_told = self._is_told()
        if session.options.dry_run and not is_told:
            reconfigure(session, request, FORM_S)  # Only for its refusals.
        session.intend(
            f"log in to {names} by ssh, check the {by_count(len(new), 'machine')}, and install hashell there",
            f"add {names} to {CONFIG_NAME} on all nodes, and restart their daemons while the resources keep running",
            f"give {names} that file, the cluster key and the secrets, and enable and start hashelld there",
            edits=self._edits()[0],
            events=tuple(partial(whatif.node_up, node=NodeId(member.name)) for member in new),
        )
        facts = self._examine(new)
        with run.first_turn(new[0].name):
            self._install(new, facts)
            progress.heading("Update the other nodes")
            warnings = () if is_told else reconfigure(session, request, FORM_S).warnings
        session.forget()
        edits, dropped = self._edits()
        session.commit(edits)
        progress.heading(f"Start {names}")
        for member in (member for member in new if member.name in facts):
            run.turn(member.name)
            self._start(member, facts[member.name])
        await_members(session, self._plan, [member for member in new if member.name in facts], Clock())
        by_hand = [member.name for member in new if member.name not in facts]
        return self._answer(self._result(list(facts), by_hand), by_hand=by_hand, warnings=(*warnings, *dropped))

    def _is_told(self) -> bool:
        """Has an earlier run given all daemons their new files? The configuration names the nodes only after that."""
        linked = {link.node for link in self._session.status().links}
        return (
            self._plan.toml == machines_of(self._session).toml() and linked >= {*self._names} and not self._edits()[0]
        )

    def _start(self, member: Member, facts: Facts) -> None:
        """A daemon that an earlier run has started keeps its files."""
        toml = machines_of(self._session).toml()
        if (facts.is_running or facts.is_unsettled) and has_own_files(member.name, facts, toml):
            self._steps.copy_secrets(member, toml, replaces=False)
        else:
            self._steps.give_files(member, toml, is_fresh=True)
        self._steps.start(member)

    def _examine(self, new: list[Member]) -> dict[str, Facts]:
        """Examine the machines that ssh reaches."""
        steps, progress = self._steps, self._session.progress
        progress.heading("Check the new nodes")
        reached = []
        for member in new:
            reason = steps.reach(member, may_ask=self._session.is_interactive)
            if not reason:
                reached.append(member)
            elif member.is_remote:
                progress.event(f"{member.name} cannot be reached by ssh ({reason}): it joins with a token")
            else:
                refuse(f"ssh does not reach {member.name}: {reason}", "Without --ssh, you get the steps by hand.")
        facts = steps.examine(reached, self._obstacles, heard_nodes(self._session.status()))
        for member in reached:
            steps.examine_sbd(member)
        return facts

    def _install(self, new: list[Member], facts: dict[str, Facts]) -> None:
        steps = self._steps
        for member in (member for member in new if member.name in facts):
            steps.install(member, facts[member.name])
        own = self._plan.own_member
        steps.install(own, steps.ask(own))

    def _obstacles(self, machines: Mapping[str, Facts]) -> Iterator[str]:
        for name, facts in machines.items():
            yield from self._other_clusters(name, facts)
            if name in self._session.status().quorum.voters and not facts.is_running:
                yield f"{name} is a node already. Use cluster start {name}; for a new machine, cluster replace {name}"

    def _other_clusters(self, name: str, facts: Facts) -> Iterator[str]:
        """Two cluster managers must never act on one machine; --force does not change that."""
        if facts.is_running and not has_own_files(name, facts, self._plan.toml):
            yield f"{name}: hashelld runs there with another {CONFIG_NAME}: stop it first"
        for unit in facts.rivals:
            yield f"{name}: {unit} runs there: take the machine out of that cluster first"

    def _edits(self) -> tuple[tuple[Edit, ...], tuple[str, ...]]:
        """The change of the configuration, and what it drops. A stored connection resource gives way to the node."""
        before = self._session.applied().cib
        cib, dropped = as_nodes(before, self._names) if self._is_remote else (before, ())
        missing = (name for name in map(NodeId, self._names) if cib.node(name) is None)
        nodes = (Node(id=name, kind=REMOTE) if self._is_remote else Node(id=name) for name in missing)
        return difference(before, Cib((*cib.objects, *nodes))), dropped

    def _answer(
        self, text: str, *, is_changed: bool = True, by_hand: list[str] | None = None, warnings: tuple[str, ...] = ()
    ) -> Message:
        self._session.forget()
        unfenced = dict(self._unfenced())
        data: dict[str, object] = {"node": self._names[0], "nodes": self._names, "changed": is_changed}
        data |= {"by_hand": by_hand or [], "unfenced": list(unfenced)}
        if not self._is_remote:
            data["lacks"], lacking = reported_lacks(self._session, self._names[0])
            warnings += lacking
        return Message(text=text, data=data, warnings=(*warnings, *unfenced.values()))

    def _unfenced(self) -> Iterator[tuple[str, str]]:
        """The new nodes that nothing can fence, each with what follows from that."""
        cib = self._session.applied().cib
        coverage = Coverage(cib, self._session.status())
        for name in self._names:
            if not properties(cib).has_fencing:
                yield name, f"fencing is off: if {name} only seems lost, its resources may run twice"
            elif (cover := coverage.of(NodeId(name))).means is Means.NONE:
                yield name, f"{cover.text}. If it is lost, nothing takes over: {cover.advice}"

    def _result(self, joined: list[str], by_hand: list[str]) -> str:
        if not self._is_remote:
            return f"{stated(joined, 'has')} joined, and votes.\n{NOT_COPIED}"
        kind = by_count(len(joined), "a remote node", "remote nodes")
        lines = [f"{stated(joined, 'has')} joined as {kind}."] if joined else []
        if by_hand:
            lines += (
                f"The cluster waits for {listed(by_hand)}. Install hashell {__version__} there. Then:\n",
                "  here    hashell cluster token",
                "  there   hashell cluster join TOKEN; hashell cluster enable; hashell cluster start",
            )
        return "\n".join(lines)
