"""The part of a restore that talks to the new cluster: its configuration, its votes, and the end of maintenance."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Final

from msgspec.structs import replace

from hashell.cluster.backup.contents import Backup
from hashell.cluster.backup.layout import Layout, tie_order_of
from hashell.cluster.backup.tickets import lacking_grants
from hashell.cluster.backup.words import about_agents, made_text
from hashell.cluster.procedures.recording import Recording
from hashell.cluster.waiting import await_status
from hashell.configuration.changes import with_agents_values
from hashell.editing.setting import unset_property
from hashell.errors import Failed, HashellError, Refused, TimedOut
from hashell.outcomes import Message
from hashell.planning.heard import heard_nodes
from hashell.planning.holds import holds_in
from hashell.planning.waiting.wait import settle_all
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashell.status.overview import instances
from hashell.status.unmet_changes import troubles
from hashelld.cib.agents_values import without_bans
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.holds import marks_of
from hashelld.cib.procedures import records_in, with_records_of, without_records
from hashelld.cib.properties import MAINTENANCE, NoQuorum, properties
from hashelld.model.node import Node
from hashelld.model.wording import counted, listed, stated
from hashelld.wire.client import ChangeQuorum, Done, StatusIs
from hashelld.wire.marks import RELEASE


START_S: Final = 120.0
MODE_S: Final = 60.0
"""How long the DC may take to switch `two_node` on by itself."""
CHANGE_MS: Final = 60_000


class NewCluster:
    """The cluster whose daemons a restore has started."""

    def __init__(self, session: Session, backup: Backup, layout: Layout, run: Recording) -> None:
        self._run = run
        self._session = session
        self._backup = backup
        self._layout = layout

    def load(self, configuration: Cib) -> None:
        """Give it the configuration and the quorum modes, and wait until it has looked for all resources."""
        session = self._session
        status = self._await_all()
        self._run.turn(holds_maintenance=True)
        session.progress.event(f"all nodes are online; the DC is {status.dc}")
        now = without_records(session.applied().cib)
        if all(one == Node(id=one.id, kind=one.kind) for one in now.nodes) and len(now.nodes) == len(now.objects):
            # Only with this flag does the DC accept marks from a shell.
            with session.marking.flagged(RELEASE) if marks_of(configuration) else nullcontext():
                self._commit(configuration)
        elif not self._is_loaded(now):
            raise Refused(
                "The cluster of an earlier restore runs, and its configuration was changed since. To restore anyway, "
                "stop it first: cluster stop --all --force."
            )
        session.progress.event(
            f"it has the configuration: {counted(len(self._backup.configuration.objects), 'object')}"
        )
        self._set_modes()
        session.running.touched = frozenset()  # Nothing is promoted in maintenance, so no score is waited for.
        settle_all(session, session.running.committed)
        self._await_all()

    def is_as_saved(self) -> bool:
        """Does a cluster run with the saved votes and configuration, but for maintenance and what agents write?"""
        session, saved = self._session, self._layout.configuration
        try:
            now, voters = session.applied().cib, session.status().quorum.voters
        except HashellError:
            return False
        forms = (saved, self._backup.configuration, apply(saved, unset_property(saved, MAINTENANCE)))
        is_same = any(not difference(now, with_agents_values(session, now, one)[0]) for one in forms)
        return is_same and not records_in(now) and voters == self._backup.electorate.votes

    def _is_loaded(self, now: Cib) -> bool:
        """Has an earlier run made the commit? Agents may have written attributes and properties since."""
        wanted = self._layout.configuration
        is_same = (now.resources, without_bans(now).constraints) == (wanted.resources, wanted.constraints)
        return is_same and (properties(now).is_in_maintenance or self._run.earlier is not None)

    def _await_all(self) -> StatusIs:
        """A node that starts after the others have founded the cluster is without its vote for a moment."""
        session, electorate = self._session, self._backup.electorate
        workers = {name for name in self._backup.members if name != electorate.network_arbiter}

        def judge(status: StatusIs) -> StatusIs | NotYet:
            if away := workers - {view.node for view in status.nodes if view.online}:
                return NotYet(stated(sorted(away), "is not online"))
            heard = heard_nodes(status)
            if not (status.dc and status.quorum.has_quorum and heard >= electorate.votes.keys()):
                return NotYet(f"not all nodes are heard, or there is no DC ({status.quorum.reason})")
            is_settled = status.quorum.voters == electorate.votes and not status.quorum.changing
            return status if is_settled else NotYet("the votes are not those of the backup")

        found = await_status(session, "waiting until all nodes are online and there is a DC", judge, START_S, Clock())
        if isinstance(found, NotYet):
            raise TimedOut(
                f"The cluster has not formed after {START_S:g} s: {found.reason}. See: journalctl -u hashelld"
            )
        return found

    def _commit(self, cib: Cib) -> None:
        """The old cluster had this configuration, so its objections were overruled before."""
        session = self._session
        options, applied = session.options, session.applied()
        session.options = replace(
            options, force=True, is_force_given=options.is_forced_by_user, tells_effects=False, wait=False
        )
        try:
            session.commit(difference(applied.cib, with_records_of(applied.cib, cib)), base=applied.version)
        finally:
            session.options = options

    def _set_modes(self) -> None:
        """What hashelld.toml cannot say, and what the commit has changed: `ignore` switches `two_node` on in a pair."""
        session, saved = self._session, self._backup.electorate
        order = tie_order_of(saved)
        if order != self._layout.nodes[self._backup.made_on].config.founding.tie_order:
            session.expect(ChangeQuorum(tie_order=order), Done, CHANGE_MS)
        is_ignoring = properties(self._layout.configuration).no_quorum is NoQuorum.IGNORE
        has_mode = saved.two_node or saved.tie_order or saved.arbiter or saved.network_arbiter
        if not is_ignoring or list(saved.votes.values()) != [1, 1] or has_mode or saved.last_man_standing_ms:
            return

        def look() -> NotYet | None:
            session.forget()
            quorum = session.status().quorum
            return None if quorum.two_node and not quorum.changing else NotYet()

        with session.progress.waiting("keeping two_node off"):
            wait_until(look, 0 if session.running.committed is None else MODE_S, Clock())
            if session.status().quorum.two_node:
                session.expect(ChangeQuorum(two_node=False), Done, CHANGE_MS)

    def in_maintenance(self) -> Message:
        """What was found running, and what to do next."""
        if not properties(self._session.applied().cib).is_in_maintenance:
            return self.end_maintenance()  # An earlier run has ended it.
        danger = lacking_grants(self._session)
        lines, data = self._running()
        text = (
            f"{self._restored()}, in maintenance: it starts, stops and monitors nothing.",
            *(("Found running:", *lines) if lines else ("No resource was found running.",)),
            "To see what it would start: hashell maintenance off --dry-run",
            f"{'Only after the grant:' if danger else 'To end the maintenance:':<28}hashell maintenance off --wait",
        )
        holds = tuple(holds_in(self._session.applied().cib))
        warnings = (*filter(None, (danger, about_agents(self._backup, holds))), *self._failures())
        return Message(text="\n".join(text), data={**data, "is_in_maintenance": True}, warnings=warnings)

    def end_maintenance(self) -> Message:
        """Let the cluster act, and wait until it is idle. Raises `Failed` if a resource does not run that should."""
        session, saved = self._session, without_bans(self._backup.configuration)
        if lacking_grants(session):
            held = self.in_maintenance()
            return replace(held, text=f"The maintenance was not ended, because of a ticket.\n{held.text}", is_bad=True)
        lines, before = self._running()
        session.progress.text(
            "\n".join(("", "Found running:", *lines)) if lines else "\nNo resource was found running."
        )
        session.progress.heading("End the maintenance")
        is_restored = "The cluster is restored, and the restore need not be repeated. See: hashell status"
        try:
            now = without_records(session.applied().cib)
            is_untouched = now == self._layout.configuration and not properties(saved).is_in_maintenance
            session.running.before = session.status()
            if properties(now).is_in_maintenance:
                self._commit(saved if is_untouched else apply(now, unset_property(now, MAINTENANCE)))
            session.running.touched = frozenset(one.id for one in saved.resources)
            settle_all(session, session.running.committed)
            wrong = troubles(session)
        except HashellError as error:
            self._run.undone()
            raise (TimedOut if isinstance(error, TimedOut) else Failed)(f"{error}\n{is_restored}") from None
        except KeyboardInterrupt:
            session.progress.warn("The cluster is restored. To wait for its resources, repeat the command.")
            raise
        finally:
            session.running.before = None
        if wrong:
            self._run.undone()
            raise Failed("\n".join(("The maintenance has ended, but:", *wrong, is_restored)))
        lines, data = self._running()
        text = (f"{self._restored()}.", *(("Running:", *lines) if lines else ("No resource runs.",)))
        return Message(text="\n".join(text), data={**data, "found": before["running"], "is_in_maintenance": False})

    def _restored(self) -> str:
        return f"Restored the cluster {self._backup.cluster} as it was at {made_text(self._backup)}"

    def _running(self) -> tuple[list[str], dict[str, object]]:
        """The resources that run, for people and for programs."""
        active = [one for one in instances(self._session) if one.nodes]
        width = max((len(one.resource) for one in active), default=0)
        lines = [f"  {one.resource:<{width}}  {one.role} on {listed(one.nodes)}" for one in active]
        running = [{"resource": one.resource, "role": one.role, "nodes": list(one.nodes)} for one in active]
        return lines, {"running": running, "found": running}

    def _failures(self) -> list[str]:
        return [f"{one.resource}: {failure}" for one in instances(self._session) for failure in one.failures]
