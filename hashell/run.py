"""Run a line: find the command, apply the common options, call it, and commit the change of a single statement."""

from __future__ import annotations

from typing import cast

import msgspec

from hashell.configuration.gate.gate import Gate
from hashell.errors import Failed, HashellError, Refused, report_of
from hashell.grammar.bind import WAIT, Call, Target, call_of
from hashell.grammar.registry import EVERYWHERE, Command
from hashell.outcomes import Checked, FencingHealth, Listing, Message, Outcome, Planned, Readiness, Simulation, Table
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.session.source import note_shadow_of_error, with_source
from hashell.views.redaction.typed import without_secrets
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import secrets_of_command
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import StatusIs


CONFIGURE = "configure"
DRY_RUN = "dry_run"
PCS = "pcs"
EXIT_CHANGED = 5
_COPIES = frozenset(
    {"configure save", "configure graph", "cib export", "cib new", "cluster export", "report", "simulate"}
)
"""Commands that write what they read to another place. A CIB file that does not exist is an error for them, too."""
_OF_DRAFT = frozenset({"configure commit", "configure verify"})
"""Commands whose problems come from earlier lines."""
_DRAFTERS = frozenset({CONFIGURE, "resource create", "resource delete"})
"""These commands and levels change the draft. Outside the level `configure`, it is then committed."""
_EDITORS = _DRAFTERS.union(
    {"apply", "script run", "cib commit", PCS, "resource update", "stonith create", "stonith update", "constraint"}
)
"""Only the edits of these commands and levels tell what the user wants."""


class Ran(msgspec.Struct, frozen=True):
    """The result of a line: an outcome to show or None, and whether to print it as JSON."""

    outcome: Outcome | None = None
    as_json: bool = False
    tells_change: bool = False
    """The user has given --exit-code."""

    @property
    def exit_code(self) -> int:
        """1 if the command found a problem, or could only answer in part; else 0. `check` has its own codes."""
        if self.tells_change and _is_changed(self.outcome):
            return EXIT_CHANGED
        if isinstance(self.outcome, Checked):
            return self.outcome.state.exit_code
        if isinstance(self.outcome, Listing):
            return self.outcome.exit_code
        if isinstance(self.outcome, Readiness):
            return int(not self.outcome.is_ready)
        if isinstance(self.outcome, FencingHealth):
            return int(not self.outcome.is_working)
        if isinstance(self.outcome, Message | Table):
            return int(self.outcome.is_bad)
        return int(isinstance(self.outcome, Simulation) and any(one.error for one in self.outcome.files))


def _is_changed(outcome: Outcome | None) -> bool:
    return bool(
        outcome.diff if isinstance(outcome, Planned) else isinstance(outcome, Message) and outcome.data["changed"]
    )


def run_line(session: Session, line: str, status: StatusIs | None = None) -> Ran:
    """Run one line, with this status of the cluster if one is given. Raises the errors of `hashell.errors`."""
    caller = session.running
    session.begin(line.strip(), status)
    running = session.running
    running.needs_file = not session.is_dirty
    if running.needs_file:
        session.drafts.places.clear()
    try:
        return _run(session, call_of(line, session))
    except HashellError as error:
        mask_error(session, error)
        note_shadow_of_error(session)
        raise
    except Unplannable as failure:
        raise (Refused if running.committed is None and not running.has_waited else Failed)(
            report_of(failure)
        ) from failure
    finally:
        # A command may run other lines. It learns what they have committed, and which goals are still open.
        caller.committed, caller.goals = running.committed or caller.committed, running.goals
        session.running = caller
        for free in running.at_end:
            free()


def _run(session: Session, wanted: Call | Target | None) -> Ran:
    if wanted is None:
        return Ran()
    if isinstance(wanted, Target):
        session.running.needs_file = False
        session.enter(wanted.level)
        return Ran(_left_behind(session) if wanted.level == CONFIGURE and session.is_interactive else None)
    if "--help" in wanted.common:
        from hashell.grammar.helptext import command_help

        return Ran(command_help(wanted.command, session.options.width))
    if WAIT in wanted.common and not wanted.command.changes:
        session.progress.warn(f"{wanted.command.path} changes nothing, so {WAIT} has no effect")
    before = session.options
    session.options = _with(before, wanted.common)
    session.options.names_source = False  # Not for the lines that this command runs itself.
    session.options.wait_ms = wanted.wait_ms or before.wait_ms
    session.options.wait = session.options.wait or wanted.options.get("wait") is True
    session.options.dry_run = before.dry_run or wanted.options.get(DRY_RUN) is True
    session.options.asks_for_secrets |= wanted.options.get("show_secrets") is True
    if wanted.command.path != PCS:  # It knows which of its own commands is meant.
        session.options.choose_secrecy(wanted.command.path)
    try:
        with session.marking.command(wanted.command.path):
            outcome = _through_gate(session, wanted)
        session.running.goals = ()  # They are answered for. A command that has run this one must not do it again.
        if before.names_source:
            outcome = with_source(session, wanted.command, outcome)
        return Ran(shown(session, outcome), session.options.json, "exit_code" in wanted.options)
    finally:
        session.options = before


def shown(session: Session, outcome: Outcome | None) -> Outcome | None:
    """An outcome as it may leave: without secrets, unless this command prints them."""
    return outcome if session.options.shows_secrets else without_secrets(outcome, session.known_secrets())


def mask_error(session: Session, error: HashellError) -> None:
    """Take the secrets out of an error's text. It often ends in a log, so that holds for every command."""
    if not session.options.asks_for_secrets:
        typed = Known(secrets_of_command(session.command_line))  # An error may repeat the line.
        known = session.known_secrets()
        error.rewrite(lambda text: typed.masked_free(known.masked(text)))


def _through_gate(session: Session, call: Call) -> Outcome | None:
    """Carry out a command so that all its changes pass the gate."""
    is_dry = session.options.dry_run
    if _takes_absent_file(session, call.command):
        session.running.needs_file = False
    gate = Gate(implies_goals=not _EDITORS.isdisjoint((call.command.level, call.command.path)))
    session.running.gate = gate.admit
    if not is_dry:
        outcome = _carry_out(session, call)
        if session.options.wait and session.running.stages:  # `cib commit` changes the cluster from inside a shadow.
            with session.on_cluster():
                return _with_effect(session, gate, outcome)
        return _with_effect(session, gate, outcome)
    from hashell.configuration.gate.dry_run import rehearse

    session.options.wait = False
    options = {name: value for name, value in call.options.items() if name not in (DRY_RUN, "wait")}
    if call.command.has_own_dry_run:
        options[DRY_RUN] = True
    tried = msgspec.structs.replace(call, options=options)
    outcome = rehearse(session, lambda: _carry_out(session, tried), has_own_preview=call.command.has_own_dry_run)
    return outcome if call.command.has_own_dry_run else gate.told(session, outcome)


def _with_effect(session: Session, gate: Gate, outcome: Outcome | None) -> Outcome | None:
    _wait(session, gate)
    if session.running.has_waited and session.running.touched and isinstance(outcome, Message):
        from hashell.status.unmet_changes import awaited_tickets, fencings_since

        before = session.running.before
        fenced = () if before is None else fencings_since(session, before).values()
        outcome = msgspec.structs.replace(outcome, warnings=(*outcome.warnings, *fenced, *awaited_tickets(session)))
    return gate.told(session, outcome)


def _takes_absent_file(session: Session, command: Command) -> bool:
    """Is a CIB file that does not exist an empty one? It is for `configure`, but it is not verified or copied."""
    if command.path in _COPIES or command.name == "verify":
        return False
    return command.changes or command.path == "configure show" or session.level == command.level == CONFIGURE


def _wait(session: Session, gate: Gate) -> None:
    """With --wait, wait until a change has taken effect. Raise `Failed` if the cluster could not do it."""
    running = session.running
    is_open = running.committed is not None or ((gate.settings or running.goals) and not running.has_waited)
    if session.options.wait and is_open and session.client.has_cluster:
        from hashell.planning.waiting.wait import settle, showing

        settle(session, running.committed, shows_change=showing(gate.settings))
    if running.before is not None or (running.goals and running.has_waited):
        from hashell.status.unmet_changes import complain

        complain(session)


def _left_behind(session: Session) -> Message | None:
    """A message about an uncommitted draft that the user could resume."""
    text = session.drafts.left_behind()
    return Message(text=text) if text else None


def _carry_out(session: Session, call: Call) -> Outcome | None:
    level, command = session.level, call.command
    if refusal := session.client.refusal(command.level, command.name):
        raise Refused(refusal)
    is_visit = not _DRAFTERS.isdisjoint((command.level, command.path)) and level != CONFIGURE
    if command.level == EVERYWHERE and call.level:
        return _from(session, call)
    try:
        outcome = cast("Outcome | None", command.function(session, *call.arguments, **call.options))
        if not is_visit or not session.is_dirty:
            return outcome
        settled = session.commit_draft()
    except Refused as error:
        if is_visit or command.path in _OF_DRAFT:
            error.place(session.drafts.places.get)
        raise
    finally:
        if is_visit:
            session.discard()
    message = outcome if isinstance(outcome, Message) else Message(text="")
    warnings = (*message.warnings, settled.warning) if settled.warning else message.warnings
    data = {**message.data, "version": str(settled.version)}
    return Message(text=message.text, data=data, warnings=warnings, notes=message.notes)


def _from(session: Session, call: Call) -> Outcome | None:
    """Run a command that exists at every level (`help`) as if at the level before it: `configure help commit`."""
    before, session.level = session.level, call.level
    try:
        return cast("Outcome | None", call.command.function(session, *call.arguments, **call.options))
    finally:
        if session.level == call.level:
            session.level = before


def _with(options: Options, common: frozenset[str]) -> Options:
    """The session's options plus those of the command."""
    names = {name.removeprefix("--") for name in common}
    return msgspec.structs.replace(options, **dict.fromkeys(names & set(options.__struct_fields__), True))
