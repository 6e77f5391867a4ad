"""Runs a line of pcs: finds its function, commits what it changes, and says what hashell's own command is."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from importlib import import_module
from typing import Final, cast

from msgspec.structs import replace

from hashell.client.offline import OfflineClient
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pcs.as_values import as_values
from hashell.compat.pcs.equivalents import commands
from hashell.compat.pcs.job import Asking, Changed, Function, Job, Own, Reply, Shown
from hashell.compat.pcs.line import WAIT, Line, in_todays_words, parse
from hashell.compat.pcs.new_file import existing
from hashell.compat.pcs.options import HARMLESS, admitted
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.table import Row, find, next_words, rows
from hashell.compat.pcs.version import version_text
from hashell.configuration.agents import meaning_of, perform
from hashell.configuration.changes import with_agents_values, with_left_behind
from hashell.configuration.checks import check_change, check_supported
from hashell.configuration.lifetimes import now_of
from hashell.configuration.objects import settle, with_meta
from hashell.errors import Failed, HashellError, Refused, TimedOut, Unreachable
from hashell.grammar.words import join
from hashell.outcomes import Listing, Message, Outcome
from hashell.run import Ran, run_line
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashell.status.overview import active_nodes, whereabouts
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import EditRefused, apply
from hashelld.cib.restarts import TARGET_ROLE
from hashelld.model.duration import parse_duration
from hashelld.model.ids import NO_VERSION
from hashelld.model.resource import Agent
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.secrecy.values import masked
from hashelld.wire.client import CibIs, StatusIs


OWN: Final = "hashell's own command: "
_HELP: Final = "help"
_CONFIGS: Final = "reading.configs:"
"""The functions that print a part of the configuration."""
_WITHOUT_DAEMON: Final = ("daemons:",)
"""The functions that also work while no daemon answers."""


def run(session: Session, words: tuple[str, ...]) -> Outcome:
    """Carry out a line of pcs. `-f FILE` works on a CIB file in place of the cluster."""
    line = parse(words)
    if "--version" in line.options:
        return Listing(text=version_text(is_full="--full" in line.options), language="text")
    if line.options.keys() & {"--help", "--fullhelp"} or _HELP in line.words[:2] or not line.words:
        return usage(tuple(word for word in line.words if word != _HELP))
    session.options.is_script = True  # pcs does not ask either.
    session.options.is_force_given = session.options.force or "--force" in line.options
    line = in_todays_words(line)
    found = find(line.words)
    if found is None:
        raise PcsRefused(f"there is no command 'pcs {' '.join(line.words[:2])}'\n{usage(line.words[:1]).text}")
    row, rest = found
    if not row.function:
        typed = " ".join(line.words[: len(line.words) - len(rest)])
        raise PcsRefused(f"hashell has no counterpart for 'pcs {typed}'. Instead: {row.own}")
    session.options.asks_for_secrets |= "--show-secrets" in line.options
    session.options.choose_secrecy("pcs config" if row.function.startswith(_CONFIGS) else f"pcs {row.path}")
    with _advised(row):
        return _carried_out(session, row, Line(rest, admitted(row, rest, line.options)))


def _carried_out(session: Session, row: Row, line: Line) -> Outcome:
    path = line.options.get("-f")
    if path is None:
        return _done(session, row, line)
    notes: list[str] = []
    with existing(path):
        outcome = _done(_on_file(session, path, notes), row, line)
    return replace(outcome, warnings=(*notes, *outcome.warnings)) if isinstance(outcome, Message) else outcome


def _on_file(session: Session, path: str, notes: list[str]) -> Session:
    """A session of the same user for a CIB file; `notes` gets what was changed to read it."""
    client = OfflineClient(path, notes.extend)

    def ask(question: str) -> bool:
        session.confirm(question)
        return True

    ask_user = ask if session.is_interactive else None
    made = Session(client, session.options, ask_user=ask_user, agents=session.agents, programs=session.probes)
    made.running.gate = session.running.gate
    return made


@contextmanager
def _advised(row: Row) -> Iterator[None]:
    """Put hashell's own command below a refusal."""
    try:
        yield
    except PcsUsage as wrong:
        if not str(wrong):
            raise PcsUsage(f"{row.synopsis}\n{_advice(row)}") from None
        raise PcsRefused(f"{wrong}\nUsage: {row.synopsis}\n{_advice(row)}") from None
    except PcsRefused as refusal:
        raise PcsRefused(f"{refusal}\n{_advice(row)}") from None
    except EditRefused as refusal:
        raise PcsRefused(f"Unable to update cib: {refusal}\n{_advice(row)}") from None


def _advice(row: Row) -> str:
    return f"{OWN}{row.own}"


def _done(session: Session, row: Row, line: Line) -> Outcome:
    _set_wait(session, line)
    function: Function | None = function_of(row)
    outcome: Outcome = Message(text="")
    while function is not None:
        job = job_of(session, row, line)
        reply, function = _reply(session, row, function, job), None
        match reply:
            case Shown():
                outcome = _listing(reply)
            case Asking(answer=answer):
                outcome = _listing(answer(session))
            case Own():
                outcome, function = _run_own(session, reply), reply.then
            case Changed():
                outcome = _committed(session, job, reply)
                _await(session, job, reply)
    return outcome


def _reply(session: Session, row: Row, function: Function, job: Job) -> Reply:
    """Some commands print or change, depending on their words. Only printing may see stars in place of secrets."""

    def reply_to(job: Job) -> Reply:
        return (as_values(row.function, job) if session.options.json else None) or function(job)

    reply = reply_to(job)
    if isinstance(reply, Shown) and row.function.startswith(_CONFIGS) and not session.options.shows_secrets:
        return reply_to(replace(job, cib=masked(job.cib)))
    return reply


def job_of(session: Session, row: Row, line: Line) -> Job:
    """What the function of a row gets for a line."""
    try:
        applied = session.applied()
    except Unreachable:
        if not row.function.startswith(_WITHOUT_DAEMON):
            raise
        applied = CibIs(NO_VERSION, "", Cib())
    return Job(
        words=line.words,
        given=line.options,
        declared=row.carried_out,
        cib=applied.cib,
        agents=session.agents,
        is_file=not session.client.has_cluster and not session.shadow,
        view=lambda: replace(session.view(), now_ms=now_of(session)),
        software=session.client.software,
        serial=applied.version.serial,
        as_shown=session.as_tools_show,
        last_change=LiveCluster(session).last_change,
        is_live=session.client.has_cluster and not session.options.dry_run,
        status=partial(_status, session),
        validate=partial(_objection, session),
    )


def _status(session: Session) -> StatusIs | None:
    try:
        return session.status()
    except Unreachable:
        return None


def _objection(session: Session, agent: Agent, resource: str, parameters: dict[str, str]) -> str:
    code, said = perform(session, agent, "validate-all", resource, parameters)
    return "" if code == 0 else said or meaning_of(code)


def _listing(shown: Shown) -> Listing:
    return Listing(text=shown.text, language=shown.language, told=shown.told, exit_code=shown.code)


def function_of(row: Row) -> Function:
    """The function of a row: `module:name`, or `module:TABLE.name`."""
    module, _, names = row.function.partition(":")
    found: object = import_module(f"hashell.compat.pcs.{module}")
    for name in names.split("."):
        found = getattr(found, name)
    return cast("Function", found)


def _committed(session: Session, job: Job, changed: Changed) -> Message:
    """Commit what the line changes. What hashell objects to, but pcs does not, is a warning.

    The exceptions are risky settings, and what hashelld refuses to run: they need --force.
    """
    if changed.is_copy:
        cib, notes = with_agents_values(session, job.cib, changed.cib)
        changed = Changed(cib, (*changed.notes, *notes))
    if not job.is_file:
        cib, notes = with_left_behind(session, job.cib, changed.cib)
        changed = replace(changed, cib=cib, notes=(*changed.notes, *notes))
    edits = difference(job.cib, changed.cib)
    if not edits:
        return Message(text="", data={"changed": False}, notes=changed.notes)
    try:
        check_supported(session, job.cib, changed.cib, is_forced="--force" in job.given)
        warnings = check_change(session, job.cib, changed.cib).settle(is_forced=True)
    except Refused as refusal:
        raise PcsRefused(f"Unable to update cib\n{refusal}", problems=refusal.problems) from None
    own = commands(job.cib, changed.cib, job.agents)
    session.options = replace(session.options, force=True)
    if changed.stops_first and session.client.has_cluster:
        stop = tuple(edit for name in changed.stops_first for edit in with_meta(job.cib, name, TARGET_ROLE, "Stopped"))
        stopped = apply(job.cib, stop)
        session.intend(
            edits=edits, events=(lambda view: replace(view, cib=stopped), lambda view: replace(view, cib=changed.cib))
        )
    settled = session.commit(edits)
    more = (settled.warning,) if settled.warning else ()
    return Message(
        text="",
        data={"changed": True, "version": str(settled.version), "own": own},
        warnings=(*warnings, *more),
        notes=(*changed.notes, *(f"{OWN if at == 0 else ' ' * len(OWN)}{one}" for at, one in enumerate(own))),
    )


def _run_own(session: Session, own: Own) -> Outcome:
    """Run commands of hashell; the last one's answer is the answer."""
    lines = [join(list(command)) for command in own.commands]
    ran = Ran()
    if own.requests and session.options.dry_run:
        session.intend(requests=own.requests)
    for line in lines:
        try:
            ran = run_line(session, line)
        except HashellError as error:
            if own.otherwise and isinstance(error, Failed | TimedOut):
                raise type(error)(f"{error}\n{own.otherwise}") from None
            if type(error) is not Refused:
                raise
            raise Refused(f"{error}\n{OWN}{masked_command(line)}", problems=error.problems) from None
    outcome = ran.outcome or Message(text="")
    if isinstance(outcome, Message):
        return replace(outcome, notes=tuple(f"{OWN}{masked_command(line)}" for line in lines))
    return outcome


def _set_wait(session: Session, line: Line) -> None:
    """`--wait[=SECONDS]`: after the change, wait until it has taken effect."""
    if WAIT in line.options:
        limit_ms = parse_duration(line.options[WAIT] or "0")
        if limit_ms is None:
            raise PcsRefused(f"'{line.options[WAIT]}' is not a valid number of seconds to wait")
        session.options = replace(session.options, wait=True, wait_ms=limit_ms or session.options.wait_ms)


def _await(session: Session, job: Job, changed: Changed) -> None:
    """With --wait, fail unless the cluster has done what the line says, even if an earlier line made the change."""
    if not (session.options.wait and job.is_live) or (changed.cib is job.cib and not changed.expected):
        return
    from hashell.status.unmet_changes import complain

    session.running.before = session.running.before or session.status()
    session.running.touched |= changed.expected.keys()
    disabled = [name for name, is_wanted in changed.expected.items() if not is_wanted and job.cib.find(name)]
    session.running.goals += tuple(Goal(Want.STOPPED, name) for name in disabled)
    settle(session, session.running.committed)
    unmet = [name for name, is_wanted in changed.expected.items() if bool(active_nodes(session, name)) != is_wanted]
    session.running.goals += tuple(
        Goal(Want.RUNNING if changed.expected[name] else Want.STOPPED, name) for name in unmet if name not in disabled
    )
    complain(session, *(f"resource '{name}' is running {whereabouts(session, name)}" for name in unmet))


def usage(words: tuple[str, ...]) -> Listing:
    """The commands of pcs, or of one family, with hashell's own for each; or one command with its options."""
    family, found = words[:1], find(words)
    if words[1:] and found is not None and found[0].function:
        row = found[0]
        ignored = (f"{name} is ignored. {HARMLESS[name]}" for name in sorted(row.ignored))
        return Listing(text="\n".join((f"Usage: {row.synopsis}", *ignored, _advice(row))), language="text")
    chosen = [row for row in rows() if not family or row.path.split()[:1] == list(family)]
    if not chosen or not family:
        names = " ".join(next_words(()))
        return Listing(
            text=f"Usage: pcs [-f FILE] COMMAND …\nCommands: {names}\nMore: pcs COMMAND help", language="text"
        )
    width = 46
    lines = [f"{row.usage:<{width}}  {row.own}" if len(row.usage) <= width else f"{row.usage}\n{'':<{width}}  {row.own}"
             for row in chosen]  # fmt: skip
    return Listing(text="\n".join((f"{'pcs':<{width}}  hashell", *lines)), language="text")
