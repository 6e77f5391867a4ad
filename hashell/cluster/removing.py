"""Removes a full or remote node from a running cluster. Each step does only what is missing.

The node leaves the cluster before its machine loses its files, and the files of the others name it until the end: they
have its address. Where this shell cannot work on the machines, it changes only the configuration and the votes.

On the node's machine, sbd is stopped, too. Its SBD slot stays allocated. The last node of a pair keeps two_node.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import nullcontext, suppress
from typing import Final

from hashell.cluster import config_files
from hashell.cluster.arbiters import votes
from hashell.cluster.arbiters.former import named_lately
from hashell.cluster.arbiters.host import retire_daemon
from hashell.cluster.config_files import CONFIG_NAME
from hashell.cluster.fitness import Snapshot
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording
from hashell.cluster.reconfigure.checks import members_of, unsettled
from hashell.cluster.reconfigure.nodes import Nodes, text_in
from hashell.cluster.reconfigure.plan import NothingToUndo, ReconfigureRequest
from hashell.cluster.reconfigure.run import reconfigure
from hashell.cluster.service import PLAIN
from hashell.cluster.ssh.answer import error_of
from hashell.cluster.waiting import await_status
from hashell.configuration.checks import attempt
from hashell.configuration.objects import carry_out
from hashell.editing.nodes import delete_node
from hashell.errors import Failed, Refused
from hashell.outcomes import Message
from hashell.planning.disturbance import keeps_failing
from hashell.planning.forecast.preview import left_running
from hashell.planning.membership import leaving
from hashell.session.retry import EventClock, NotYet
from hashell.session.session import Session
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.takeover.electorate import NotPossible, changed
from hashelld.wire.client import ChangeQuorum, StatusIs
from hashelld.wire.log import LOWEST


LEAVE_S: Final = 10.0
FORM_S: Final = 60.0
MOVE_S: Final = 600.0
"""For the node's resources to start elsewhere. The other daemons can only restart after that."""


def take_restarts_back(session: Session, node: NodeId) -> None:
    """A run that was killed while it changed the files may have left all daemons down."""
    if session.options.dry_run or _why_no_rights(session):
        return
    record = Nodes(machines_of(session).runner()).survey_here().record
    files = {} if record is None else record.old
    if node not in files and any(node in config_files.names_in(text_in(old, name)) for name, old in files.items()):
        with suppress(NothingToUndo):
            reconfigure(session, ReconfigureRequest(goes_back=True), FORM_S)
        session.forget()


def _why_no_rights(session: Session) -> str:
    machines = machines_of(session)
    with suppress(Refused):
        machines.require_system("cluster remove")
        if os.geteuid() == 0 and machines.toml():
            return ""
    return "that takes root on a node that runs hashelld.service"


class Removal:
    """The removal of one node."""

    def __init__(self, session: Session, node: NodeId) -> None:
        self._session, self._node, self._machines = session, node, machines_of(session)
        self._status = status = session.status()
        self._is_online = any(view.node == node and view.online for view in status.nodes)
        self._member = named_lately(node)
        self._toml = self._machines.toml()
        self._others = [name for name in members_of(status) if name != node]
        self._why_stays = self._why_files_stay = _why_no_rights(session)
        """Why the node's machine, and why the files of the others are left as they are; empty if they are not."""
        self._way = ""
        """How ssh reaches the machine, if that has this node's files."""
        self._own_toml = ""
        if node == status.node:
            self._why_stays = "it is this node, so run the command on another one"
        elif not self._why_stays:
            with session.progress.waiting("looking for the nodes"):
                self._why_stays, self._why_files_stay = self._find_machine(), self._check_others()

    def carry_out(self, run: Recording, *, cascade: bool) -> Message:
        """All steps."""
        session, node, quorum = self._session, self._node, self._status.quorum
        if self._is_online:
            self._check_stop()
        edits = attempt(lambda: delete_node(session.applied().cib, node, cascade=cascade))
        is_member = bool(edits) or node in (*quorum.voters, *quorum.remotes)
        is_named = not self._why_files_stay and node in config_files.names_in(self._toml)
        if not (is_member or is_named or self._way):
            text = f"{node} is not a member of the cluster. Nothing was changed."
            return self._answer(Message(text=text, data={"changed": False}), [])
        wish = self._modes() if is_named else ChangeQuorum()
        deeds = {
            f"stop hashelld on {node}, which hands its resources over": self._is_online,
            f"remove {node} from the configuration, from fencing and from the voters": is_member,
            f"disable hashelld on {node}, and set its store and its {CONFIG_NAME} aside": self._way,
            "set two_node to on": wish.two_node,
            f"take {node} out of auto_tie_breaker": wish.tie_order,
            f"give {listed(self._others)} the {CONFIG_NAME} of this node without {node}, and restart their daemons "
            "while the resources keep running": is_named,
        }
        stop = f"{node} is online, and is stopped first. " if self._is_online else ""
        session.intend(
            *(deed for deed, is_due in deeds.items() if is_due),
            edits=edits,
            stops=(node,) if self._is_online else (),
            events=leaving(self._status, (node,)) if self._is_online else (),
            question=f"{stop}Remove {node} and its whole configuration?",
            warnings=tuple(self._left_out()),
        )
        with run.first_turn(node) if is_named or self._way else nullcontext():
            if self._is_online:
                self._stop()
            edits = attempt(lambda: delete_node(session.applied().cib, node, cascade=cascade))
            said = carry_out(session, edits, f"Removed {node} from the configuration.")
        await_status(session, f"waiting until {node} has no vote", self._is_out, LEAVE_S, EventClock(session.client))
        if self._way:
            try:
                retire_daemon(session, self._way, node, PLAIN, self._own_toml)
            except Refused as refusal:
                self._why_stays = str(refusal)
        warnings = self._tell_others(wish) if is_named else ()
        text = said.text if edits else f"{node} is no longer in the configuration."
        done = Message(text=text, data={**said.data, "changed": True}, warnings=(*said.warnings, *warnings))
        return self._answer(done, self._rest())

    def _find_machine(self) -> str:
        """Another machine may have the node's address by now, so its file has to name it."""
        try:
            way, host = self._machines.look_at(*(self._member.addresses[:1] if self._member else ()), self._node)
        except Refused as refusal:
            return f"ssh does not reach it: {str(refusal).rstrip('.')}"
        if host.service_of(self._toml) == PLAIN and host.node_of(PLAIN).casefold() == self._node.casefold():
            self._way, self._own_toml = way, host.files[PLAIN]
        return f"{way} does not have its {CONFIG_NAME}" if self._is_online and not self._way else ""

    def _check_others(self) -> str:
        addresses = config_files.addresses_in(self._toml)
        for name in self._others:
            if any(view.node == name and not view.online for view in self._status.nodes):
                return f"{name} is not online"
            if (answer := self._machines.runner().read_first((name, *addresses.get(name, ())))[1]).code != 0:
                return f"ssh does not reach {name}: {answer.error.rstrip('.')}"
        full = [one.name for one in config_files.members_in(self._toml) if not one.is_remote]
        if config_files.disk_in(self._toml) and self._node in full[:-1]:
            return "other nodes would get other places on the quorum disk, so first use cluster quorum set disk off"
        return ""

    def _check_stop(self) -> None:
        node, view = self._node, self._session.applied_view()
        why = self._why_stays
        if may_leave_running(view.cib, node, has_watchdog=False) or left_running(view, node):
            why = why or "it would leave resources running that are in maintenance or not managed"
        if not Snapshot(self._status, view.cib).has_quorum_without(node):
            why = why or "the other nodes would have no quorum"
        if why:
            raise Refused(f"{node} is online, and this command cannot stop it: {why}. See also: cluster stop {node}")

    def _modes(self) -> ChangeQuorum:
        """A pair gets two_node, as from `cluster init`. Without fencing, both nodes could then run a resource."""
        before, cib = votes.electorate_of(self._session), self._session.applied().cib
        after = before.with_votes({name: count for name, count in before.votes.items() if name != self._node})
        if self._node in before.tie_order:
            return ChangeQuorum(tie_order=tuple(name for name in before.tie_order if name != self._node) or (LOWEST,))
        is_pair = len({one.id for one in cib.nodes if not one.is_remote} - {self._node}) == 2
        was_full = self._node not in config_files.remotes_in(self._toml)
        if is_pair and was_full and properties(cib).has_fencing and not before.two_node:
            with suppress(NotPossible):  # Something else decides between the two.
                changed(after, ChangeQuorum(two_node=True), after.votes.keys())
                return ChangeQuorum(two_node=True)
        return ChangeQuorum()

    def _stop(self) -> None:
        def judge(status: StatusIs) -> NotYet | None:
            is_there = any(view.node == node and (view.online or view.unclean) for view in status.nodes)
            return NotYet() if is_there or status.dc is None else None

        session, node = self._session, self._node
        with session.progress.waiting(f"stopping hashelld on {node}"):
            if (ended := self._machines.service("stop", node)).code != 0:
                raise Failed(f"{node}: {error_of(ended)}\nTo continue, run the same command again.")
        await_status(session, f"waiting until {node} has left", judge, FORM_S, EventClock(session.client))

    def _is_out(self, status: StatusIs) -> NotYet | None:
        return NotYet() if self._node in (*status.quorum.voters, *status.quorum.remotes) else None

    def _tell_others(self, wish: ChangeQuorum) -> tuple[str, ...]:
        """Make the files of the other nodes say what the cluster is now. Returns warnings."""
        session = self._session

        def judge(status: StatusIs) -> NotYet | None:
            is_busy = status.quorum.changing or unsettled(status, keeps_failing(session.applied_view()))
            return NotYet() if is_busy else None

        try:
            if wish != ChangeQuorum():
                votes.send(session, wish, "waiting until the nodes have stored the quorum mode", FORM_S)
            await_status(session, "waiting until the cluster is idle", judge, MOVE_S, EventClock(session.client))
            kept = [one.id for one in session.applied().cib.nodes]
            electorate = votes.electorate_of(session)
            toml = config_files.with_electorate(self._toml, electorate, {*kept} - {*electorate.votes})
            session.progress.heading("Update the other nodes")
            return reconfigure(session, ReconfigureRequest(text=toml, called=PLAIN.config), FORM_S).warnings
        except Refused as refusal:
            self._why_files_stay = str(refusal).rstrip(".")
            return ()

    def _left_out(self) -> Iterator[str]:
        node, watchdog = self._node, self._status.watchdog
        if self._why_files_stay:
            yield (
                f"{CONFIG_NAME} on the other nodes stays as it is: {self._why_files_stay}.\n"
                f"  Run this command again when that is possible, or delete {node} from the files by hand."
            )
        if self._why_stays:
            stop_sbd = "; systemctl stop sbd" if watchdog and watchdog.mode == "sbd" else ""
            yield (
                f"The machine of {node} stays as it is: {self._why_stays}.\n"
                f"  If it is used again, repeat this command, or run there: hashell cluster disable{stop_sbd}"
            )

    def _rest(self) -> Iterator[str]:
        yield from self._left_out()
        yield f"{self._node} still holds the cluster's key and secrets. Its boot starts none of the services."
        yield "  Take the shared disks away from it, and then purge hashell there."
        quorum = self._session.status().quorum
        if not quorum.two_node and list(quorum.voters.values()) == [1, 1]:
            yield "Two votes are left. To let one node fence the other and go on: cluster quorum set two_node on"

    def _answer(self, said: Message, rest: Iterable[str]) -> Message:
        voters = dict(self._session.status().quorum.voters)
        vote = "Its vote is being taken out: see cluster quorum." if self._node in voters else "It no longer votes."
        data = {**said.data, "node": self._node, "votes": self._node in voters, "voters": voters}
        data |= {"remote": True} if self._node in self._status.quorum.remotes else {}
        first = f"{said.text} {vote}" if data["changed"] and "remote" not in data else said.text
        return Message(text="\n".join((first, *rest)), data=data, warnings=said.warnings)
