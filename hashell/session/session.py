"""The session of one user: client, level, draft and options. It does not depend on a terminal.

Modules that only commits or agents need are imported when they are used, so that simple commands start fast.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import chain
from typing import TYPE_CHECKING, Final, NoReturn, TypeVar

import msgspec

from hashell.errors import HashellError, NoSuch, Refused, TimedOut, Usage
from hashell.grammar.scope import AgentSource
from hashell.session import retry
from hashell.session.draft import Conflicted, Draft, Drafts, Settled, Stayed, edited, refuse_stars
from hashell.session.intent import Intent, intent_of, is_change
from hashell.session.marking import Marking
from hashell.session.names import refuse_new_options, refuse_option
from hashell.session.options import Options, Window
from hashell.session.running import Running, Stage
from hashell.views.redaction.free_text import heard
from hashelld.cib.document import Cib, Object, Properties
from hashelld.cib.edit import Edit, Put, touched
from hashelld.cib.reasons import known_in
from hashelld.cib.view import ClusterView, Event
from hashelld.model.ids import Version
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.names import is_secret
from hashelld.model.secrecy.texts import masked_command, secrets_of_command
from hashelld.wire import client as wire
from hashelld.wire.client import view_of


if TYPE_CHECKING:
    from hashell.client.port import Client, DraftStore, Programs, Shadows
    from hashell.views.progress import Progress
    from hashelld.policy.plan import Planner


COMMIT_TIMEOUT_MS: Final = 30_000
COMMIT_ATTEMPTS_MAX: Final = 5

A = TypeVar("A", bound=wire.Answer)


class Session:
    """The session of one user. Commands get it as their first argument."""

    def __init__(
        self,
        client: Client,
        options: Options | None = None,
        *,
        ask_user: Callable[[str], bool] | None = None,
        agents: AgentSource | None = None,
        draft_store: DraftStore | None = None,
        shadows: Shadows | None = None,
        programs: Programs | None = None,
        patience: retry.Patience | None = None,
        shows_waits: bool = False,
        make_progress: Callable[[], Progress] | None = None,
    ) -> None:
        self.client = self._live = client
        self.shadow = ""
        self.shadows = shadows
        self.options = self.lasting_options = options or Options()
        """`options` are those of the current command; `lasting_options` hold for all commands."""
        self.patience = patience or retry.Patience()
        self.shows_waits = shows_waits
        """May a command draw on standard error while it waits? Not where something else owns the screen."""
        self._make_progress = make_progress
        self._progress: Progress | None = None
        self._planner: Planner | None = None
        self.level = self.command_line = ""
        self.marking = Marking()
        self.running: Running[Session] = Running()
        self.file = ""
        """The CIB file that stands for the cluster, if the user named one."""
        self.is_finished = self.is_in_procedure = False
        self.window = Window()
        self.on_leave: Callable[[], bool] | None = None
        self._ask_user = ask_user
        self._agents = agents
        self._programs = programs
        self.draft_store = draft_store
        self._applied: wire.CibIs | None = None
        self._status: wire.StatusIs | None = None
        self._seen = Cib()
        """The configuration that was read last. Its secrets are masked also after `forget`."""
        self.drafts = Drafts(self.applied, self._store_in_use)

    # Configuration and status of the cluster.

    def begin(self, command_line: str, status: wire.StatusIs | None = None) -> None:
        """Start a new command, and drop the data that the last one cached. With a `status`, that one counts."""
        self.command_line = command_line
        self.marking.begin()
        self._progress = self._planner = None
        self.running = Running()
        self.forget()
        self._status = status

    def forget(self) -> None:
        """Drop cached data, so that the next command asks the cluster again."""
        self._applied = self._status = None

    @contextmanager
    def afresh(self) -> Iterator[None]:
        """See the cluster as it is now, for a while. The command keeps what it has read: its edits build on that."""
        before = self._applied, self._status
        self.forget()
        try:
            yield
        finally:
            self._applied, self._status = before

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Send a request to the cluster. A change is repeated while there is no DC for a short time.

        Raises `Refused` if the cluster refuses, and `TimedOut` if the result is unknown.
        """
        return self._heard(self._answer(request, timeout_ms), lambda: self._applied or self._fresh_cib())

    def _answer(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if self.file and self.running.needs_file and not os.path.exists(self.file):
            raise NoSuch(f"{self.file}: No such file or directory", file=self.file)
        if isinstance(request, wire.SetAttribute) and request.value is not None:
            refuse_option(request.name)
        if is_change(request):
            self._admit(intent_of(request))
            self._begin_stage()
        answer = retry.ask(self.client, request, timeout_ms, self.patience, lambda: self.progress)
        if isinstance(answer, wire.Refused):
            from hashell.refusals import error_of

            raise error_of(answer, request, self._seen)
        if is_change(request) and not isinstance(request, wire.MakeCommit):
            self.marking.record(self.client, self.command_line)
            if (stage := self.running.open_stage) is not None:
                stage.requests += (request,)
        return answer

    def _begin_stage(self) -> None:
        """Note the cluster as it is before a change. A command that waits without --wait has read the status."""
        running = self.running
        may_wait = self.options.wait or self._status is not None or running.stages
        if may_wait and self.client.has_cluster and running.open_stage is None:
            running.stages += (Stage(self.status(), self.applied().cib),)

    def _heard(self, answer: wire.Answer, applied: Callable[[], wire.CibIs]) -> wire.Answer:
        """The answer without secrets in what agents said and users typed."""

        def readable() -> Cib:
            try:
                return applied().cib
            except HashellError:
                return Cib()

        return answer if self.options.asks_for_secrets else heard(answer, readable)

    def _fresh_cib(self) -> wire.CibIs:
        answer = self.expect(wire.GetCib(), wire.CibIs)
        if answer.cib != self._seen:  # An equal one keeps the values that were derived from it.
            self._seen = answer.cib
        return msgspec.structs.replace(answer, cib=self._seen)

    def known_secrets(self) -> Known:
        """The secrets that the current command has seen: in the configuration, the draft, the status and its line."""
        nodes = () if self._status is None else self._status.nodes
        attributes = (text for view in nodes for name, text in view.status.attributes.items() if is_secret(name))
        more = (*secrets_of_command(self.command_line), *attributes, *self.drafts.secrets)
        drafted = (one.id for one in (self.drafts.cib or Cib()).objects)
        return known_in(self._seen, more=more, names=chain((view.node for view in nodes), drafted))

    def expect(self, request: wire.Request, kind: type[A], timeout_ms: int = 10_000) -> A:
        """Send a request that needs an answer of this type."""
        return _expected(request, self.ask(request, timeout_ms), kind)

    def applied(self) -> wire.CibIs:
        """The applied configuration with its version."""
        if self._applied is None:
            self._applied = self._fresh_cib()
        return self._applied

    def applied_with_records(self) -> Cib:
        """The applied configuration. If it is still empty, this machine may know of a restore that is to fill it."""
        from hashell.settings import SOCKET_DEFAULT

        cib = self.applied().cib
        if len(cib.objects) > len(cib.nodes) or not self.client.has_cluster or self.client.socket != SOCKET_DEFAULT:
            return cib
        from hashell.session.restore_mark import with_marked_restore

        return with_marked_restore(cib)

    def status(self) -> wire.StatusIs:
        """The status of the cluster."""
        if self._status is None:
            request = wire.GetStatus()
            self._status = _expected(request, self._heard(self._answer(request), self.applied), wire.StatusIs)
        return self._status

    @property
    def is_script(self) -> bool:
        """Do the lines come from a file or a program?"""
        return self.options.is_script

    def cib(self) -> Cib:
        """The draft if there is one, else the applied configuration."""
        drafted = self.drafts.cib
        return self.applied().cib if drafted is None else drafted

    def view(self) -> ClusterView:
        """The input for planning: the draft or applied configuration, with the latest status."""
        return view_of(self.status(), self.cib())

    def applied_view(self) -> ClusterView:
        """The same without the draft."""
        return msgspec.structs.replace(self.view(), cib=self.applied().cib)

    def as_tools_show(self, cib: Cib) -> Cib:
        """A configuration of this cluster with the properties that Pacemaker would set itself, such as `dc-version`."""
        from hashelld.answers.own_properties import with_own

        if self.client.software != "hashelld":
            return cib
        status = self.status()
        return with_own(
            cib, status.cluster, has_dc=bool(status.dc), has_watchdog=bool(view_of(status, cib).has_watchdog)
        )

    def node_names(self) -> tuple[str, ...]:
        """The configured nodes, then others that the cluster reports."""
        names = (*(node.id for node in self.cib().nodes), *(node.node for node in self.status().nodes))
        return tuple(dict.fromkeys(map(str, names)))

    def uncommitted_ids(self) -> frozenset[str]:
        """The objects that the draft adds."""
        return self.drafts.new_ids

    def recent_entries(self) -> tuple[wire.HistoryEntry, ...]:
        """The latest entries of the cluster's log, the newest last."""
        return self.expect(wire.GetHistory(), wire.HistoryIs).entries

    def shadow_names(self) -> tuple[str, ...]:
        """The names of the shadow configurations."""
        return () if self.shadows is None else self.shadows.names()

    @property
    def agents(self) -> AgentSource:
        """The agents installed on this machine; their module is imported at first use."""
        if self._agents is None:
            from hashell.client.agents import InstalledAgents

            self._agents = InstalledAgents()
        return self._agents

    @property
    def programs(self) -> Programs:
        """Runs other programs. In a dry run, the command ends where it would start one."""
        if not self.options.dry_run:
            return self.probes
        from hashell.client.held_programs import HeldPrograms

        return HeldPrograms(self.probes, self._stop_before)

    @property
    def probes(self) -> Programs:
        """Runs programs that change nothing, also in a dry run; its module is imported at first use."""
        if self._programs is None:
            from hashell.client.connect import programs_for

            self._programs = programs_for(self._live)
        return self._programs

    @property
    def planner(self) -> Planner:
        """Makes the plans of the current command; its module is imported at first use."""
        if self._planner is None:
            from hashelld.policy.plan import Planner

            self._planner = Planner()
        return self._planner

    @property
    def has_planned(self) -> bool:
        """Has the current command made a plan?"""
        return self._planner is not None and self._planner.last is not None

    @property
    def progress(self) -> Progress:
        """Shows the progress of the current command; its module is imported at first use."""
        if self._progress is None and self._make_progress is not None:
            self._progress = self._make_progress()
        if self._progress is None:
            from hashell.views.progress import progress_here

            self._progress = progress_here(
                as_json=self.options.json, shows_waits=self.shows_waits, logs_steps=self.options.wait
            )
        return self._progress

    @progress.setter
    def progress(self, progress: Progress) -> None:
        self._progress = progress

    def check_shadow(self, name: str) -> None:
        """Raise `Refused` if the session cannot switch to this shadow: there is none, or a draft has changes."""
        if self.is_dirty:
            raise Refused("The draft has uncommitted changes: commit or discard them.")
        if name and (self.shadows is None or self.shadows.find(name) is None):
            raise NoSuch(f"There is no shadow '{name}'. List them with cib list, or create one with cib new.")

    def use_shadow(self, name: str) -> None:
        """Switch to a shadow, or back to the cluster (empty name)."""
        self.check_shadow(name)
        self.discard()
        self.shadow = name
        self.client = self.shadows.client(name, self._live) if name and self.shadows is not None else self._live

    @contextmanager
    def on_cluster(self) -> Iterator[None]:
        """Talk to the cluster for a while, even if a shadow is in use."""
        before = self.shadow, self.client
        if not self.shadow:
            yield
            return
        self.shadow, self.client = "", self._live
        self.forget()
        try:
            yield
        finally:
            self.shadow, self.client = before
            self.forget()

    def talk_to(self, client: Client) -> None:
        """Go on with another cluster."""
        self._live.close()
        self.client = self._live = client
        self.shadow = ""
        self.forget()

    @property
    def live_client(self) -> Client:
        """The client of the cluster, even while a shadow is in use."""
        return self._live

    @property
    def live(self) -> wire.CibIs:
        """The cluster's configuration, even while a shadow is in use."""
        answer = self._live.ask(wire.GetCib())
        if not isinstance(answer, wire.CibIs):
            raise Refused(f"hashelld answered {type(answer).__name__}: is it another version?")
        return answer

    # Changes and questions.

    def intend(
        self,
        *deeds: str,
        edits: tuple[Edit, ...] = (),
        requests: tuple[wire.Request, ...] = (),
        events: tuple[Event, ...] = (),
        stops: tuple[str, ...] = (),
        question: str = "",
        warnings: tuple[str, ...] = (),
    ) -> None:
        """Tell all that the command is about to do (see `Intent`), after its checks. A dry run ends here.

        This is needed for a change of several steps, and for one that is not a request, a file or the draft.
        """
        intent = Intent(deeds=deeds, edits=edits, requests=requests, events=events, question=question, is_whole=True)
        self._admit(msgspec.structs.replace(intent, stops=stops, warnings=warnings))
        if not (edits or requests):  # Now, because the command may stop the daemon.
            self.marking.record(self.client, self.command_line)

    @contextmanager
    def in_procedure(self) -> Iterator[None]:
        """The changes are the steps of a procedure, which has itself made sure that it crosses no other one."""
        before, self.is_in_procedure = self.is_in_procedure, True
        try:
            yield
        finally:
            self.is_in_procedure = before

    def _admit(self, intent: Intent) -> None:
        if self.client.has_cluster and not (self.is_in_procedure or self.options.is_forced_by_user):
            from hashell.session.crossing import refuse_crossing

            refuse_crossing(intent, self.applied_with_records, has_force=self.options.is_force_given is None)
        if self.running.gate is not None:
            self.running.gate(self, intent)
        elif self.options.dry_run:
            raise Refused("This is not possible with --dry-run. Nothing was done.")
        elif intent.question:
            self.confirm(intent.question)

    def _stop_before(self, deed: str) -> NoReturn:
        self.intend(deed)
        raise AssertionError("a dry run ends at the gate")

    @property
    def is_interactive(self) -> bool:
        """Can the user be asked questions?"""
        return self._ask_user is not None

    def confirm(self, question: str) -> None:
        """Ask the user to confirm, and raise `Refused` if not. Without a terminal, `--yes` is required."""
        if self.options.yes or self.options.dry_run:
            return
        if self._ask_user is None:
            raise Refused(f"{question} Nothing was done. To confirm, add --yes.", code="not-confirmed")
        if not self._ask_user(question):
            raise Refused("Nothing was done.")
        self.running.is_answered = True

    # The draft.

    @property
    def draft(self) -> Draft:
        """The draft; a new one starts from the applied configuration."""
        return self.drafts.current

    @property
    def is_dirty(self) -> bool:
        """Is there a draft with uncommitted changes?"""
        return self.drafts.is_dirty

    def edit(self, edits: tuple[Edit, ...]) -> Draft:
        """Apply edits to the draft, as one step for `undo`."""
        before, ids = self.draft.cib, touched(edits)
        after = edited(before, edits)
        refuse_stars(before, _put(edits))
        self.refuse_unstashing(before, _put(edits))
        refuse_new_options(_among(before, ids), _among(after, ids))
        if self.drafts.script_line is not None:
            self.drafts.places |= dict.fromkeys(ids, self.drafts.script_line)
        return self.drafts.change(after, self.command_line, _put(edits))

    def refuse_unstashing(self, before: Cib, objects: tuple[Object, ...]) -> None:
        """Raise `Refused` if a change would put a stashed value into the cluster's configuration."""
        if self.client.has_cluster and not self.running.may_unstash:
            from hashell.session.stashed import refuse_unstashing

            refuse_unstashing(before, objects)

    def discard(self) -> None:
        """Delete the draft and its saved copy; the next one starts from what the cluster has then."""
        self.drafts.discard()
        self.forget()

    def merge(self, *, prefers_ours: bool | None = None) -> tuple[str, ...]:
        """Ask the cluster for its configuration again, and merge the draft with it as `Drafts.merge` does."""
        self.forget()
        return self.drafts.merge(prefers_ours=prefers_ours)

    def _store_in_use(self) -> DraftStore | None:
        """Only a draft at the prompt is saved: a single command commits or fails at once, and a shadow is a file."""
        return self.draft_store if self.level == "configure" and not self.shadow else None

    def commit_draft(self) -> Settled:
        """Commit the changes of the draft, and start a new one. If the commit is refused, the draft stays.

        If others changed the configuration in the meantime, the draft is merged with their changes. If they changed the
        same objects, `Conflicted` is raised.
        """
        from hashelld.cib.diff import difference

        if self.options.dry_run and (names := self.merge()):
            raise Refused(f"Changed by others and in the draft: {' '.join(names)}. Use merge --mine or merge --theirs.")
        self.running.may_unstash = True  # Each change of the draft was looked at when it was made.
        for _attempt in range(COMMIT_ATTEMPTS_MAX):
            draft = self.draft
            try:
                settled = self.commit(difference(draft.original, draft.cib), base=draft.base)
            except Conflicted:
                if self.merge():
                    raise
                continue
            self.discard()
            return settled
        raise Refused("Others keep changing the configuration; nothing was committed. Try again.")

    # Commits.

    def commit(self, edits: tuple[Edit, ...], *, base: Version | None = None) -> Settled:
        """Change the applied configuration at once, without the draft.

        Raises `Refused` if the cluster refuses or somebody else changed the same objects, and `TimedOut` if the result
        is unknown.
        """
        since = self.applied().version if base is None else base
        edits = self._to_store(edits)
        if not edits:
            return Settled(since)
        ids = touched(edits)
        if base is None:  # Edits with a base come from a draft or a shadow, and were looked at when they were made.
            refuse_new_options(_among(self.applied().cib, ids), _put(edits))
            refuse_stars(self.applied().cib, _put(edits))
        self.refuse_unstashing(self.applied().cib, _put(edits))
        self.running.touched |= ids
        if self.options.wait and self.client.has_cluster:
            self.running.before = self.running.before or self.status()
        request = wire.MakeCommit(
            id=f"{os.urandom(16).hex()}{self.marking.mark}",
            base=since,
            edits=edits,
            command=masked_command(self.command_line),
            force=self.options.force,
        )
        try:
            answer = self.ask(request, COMMIT_TIMEOUT_MS)
        except TimedOut as lost:
            answer = retry.outcome_of(self.client, request.id, lost, self.patience, self.progress)
        finally:
            self.forget()
        if isinstance(answer, wire.Conflict):
            raise Conflicted(answer, edits)
        if not isinstance(answer, wire.Committed):
            raise Refused(f"hashelld answered {type(answer).__name__} to a commit: is it another version?")
        self.running.committed = answer.version
        if (stage := self.running.open_stage) is not None:
            stage.edits += edits
        self.marking.on_committed()
        return Settled(answer.version, answer.warning, edits)

    def _to_store(self, edits: tuple[Edit, ...]) -> tuple[Edit, ...]:
        """The edits without what Pacemaker's tools only show, and without marks for its new names."""
        if not self.client.has_cluster or not any(isinstance(one, Properties) for one in _put(edits)):
            return edits
        from hashelld.answers.own_properties import was_shown, without_own

        is_marked = any(isinstance(one, Properties) and one.new_names for one in _put(edits))
        is_marked = is_marked and self.client.software == "hashelld"
        if not is_marked and not any(map(was_shown, _put(edits))):
            return edits
        from hashell.editing.new_names import to_store
        from hashelld.cib.diff import difference

        stored = self.applied().cib
        after = without_own(stored, edited(stored, edits), self.status().cluster)
        return difference(stored, to_store(stored, after) if is_marked else after)

    def enter(self, level: str) -> None:
        """Go to a level. To leave `configure` with uncommitted changes, `on_leave` must commit or discard them."""
        if self.level == "configure" and level != "configure":
            if self.is_dirty and self.on_leave is not None and not self.on_leave():
                raise Stayed
            if self.is_dirty:
                raise Usage("The draft has uncommitted changes: commit or discard them.")
            self.discard()
        self.level = level


def _expected(request: wire.Request, answer: wire.Answer, kind: type[A]) -> A:
    if isinstance(answer, kind):
        return answer
    raise Refused(f"hashelld answered {type(answer).__name__} to {type(request).__name__}: is it another version?")


def _among(cib: Cib, ids: frozenset[str]) -> Iterator[Object]:
    return (one for one in cib.objects if one.id in ids)


def _put(edits: tuple[Edit, ...]) -> tuple[Object, ...]:
    return tuple(edit.object for edit in edits if isinstance(edit, Put))
