"""What a user of the page or of the HTTP API does: lines of the shell's language, foretold and run.

Only commands that are registered with `in_web` are possible: they change the cluster, and touch no file and start no
program of the machine on which this process runs. The only files that they read are the installed recipes.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from io import StringIO
from typing import Final

import msgspec

from hashell.client.port import Client
from hashell.configuration.checks import check_preview
from hashell.configuration.gate import dry_run
from hashell.configuration.gate.gate import Gate
from hashell.errors import HashellError, Refused, TimedOut, Usage
from hashell.grammar.bind import Call, call_of
from hashell.grammar.registry import LEVELS
from hashell.grammar.scope import AgentSource
from hashell.language.parse import KEYWORDS
from hashell.outcomes import Message, Outcome, Planned
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.implied import implied_goals
from hashell.planning.obstacles.words import in_message
from hashell.run import run_line
from hashell.session.intent import Intent
from hashell.session.marking import keeps_commands
from hashell.session.session import Session
from hashell.status.entries import read_version
from hashell.views.render import show
from hashell.web.proxy_clients import ChangingClient, CollectingClient, ReadOnlyClient, Stopped, word_to_type
from hashell.web.user_session import session_for
from hashell.web.values import Question, Result
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put
from hashelld.model.wording import listed
from hashelld.wire import client as wire


_CONTINUED: Final = re.compile(r"\s*\\[ \t]*\n\s*|\n[ \t]+")
"""A statement goes on after a backslash, and on an indented line."""
_NODE_STATEMENT: Final = re.compile(r"node\s+(\S+:\s+)?\S+\s+(attributes|utilization)\s.*=")
_RECIPE: Final = "script run"


class ShellOnly(Refused):
    """The command exists, but not for users of the page."""


class Ran(msgspec.Struct, frozen=True, kw_only=True):
    """What became of lines: for people the result, for programs also the outcome or error."""

    result: Result
    outcome: Outcome | None = None
    error: HashellError | None = None
    code: str = ""
    """The code with which the daemon refused, such as `permission`."""
    version: str = ""
    """The version that was committed; empty if none was."""


def lines_in(text: str) -> tuple[str, ...]:
    """The commands in a text, one a line. Comments are left out, and a bare statement gets its `configure`."""
    joined = _CONTINUED.sub(" ", text.replace("\r\n", "\n"))
    lines = (line.strip() for line in joined.split("\n"))
    return tuple(_as_command(line) for line in lines if line and not line.startswith("#"))


def _as_command(line: str) -> str:
    """`node` and `resource` are also levels: a mistyped command of theirs must not define an object."""
    word = line.split()[0]
    is_statement = _NODE_STATEMENT.match(line) or (word in KEYWORDS and word not in LEVELS)
    return f"configure {line}" if is_statement else line


def foretell(client: Client, lines: Sequence[str], agents: AgentSource | None = None) -> Question:
    """What the lines would do, without doing it. What is wrong with them is part of the question."""
    try:
        return preview(client, lines, agents)
    except HashellError as error:
        if error.problems and all(one.code == "no-fencing-device" for one in error.problems):
            refusal = "Fencing would be enabled without a fencing device, and resources would not start."
            return Question(command=told(lines), refusal=refusal, needs_fencing_off=True)
        return Question(command=told(lines), refusal=str(error), is_for_shell=isinstance(error, ShellOnly))


def preview(client: Client, lines: Sequence[str], agents: AgentSource | None = None) -> Question:
    """What the lines would do, without doing it. Raises the errors of `hashell.errors`."""
    command = told(lines)
    questions: list[str] = []

    def agree(question: str) -> bool:
        questions.append(question)
        return True

    session = session_for(ReadOnlyClient(client), agents, agree)
    if len(lines) != 1:
        return _of_several(session, command, *_collected(client, lines, agents))
    call = _admit(session, lines[0])
    applied, word = session.applied(), ""
    notes: tuple[str, ...] = ()
    # A dry run asks nothing, so the command first runs up to its first change. These tell all in their preview.
    has_own_preview = call.command.path in (_RECIPE, "undo") or "failback" in (call.command.name, *call.options)
    if "dry_run" in call.options or not has_own_preview:
        try:
            outcome = run_line(session, lines[0]).outcome
        except Stopped as stopped:
            word, notes = word_to_type(stopped.request, session.status().node), _cascade(call, stopped.request)
        else:
            return _without_change(command, outcome)
    session.options.dry_run = True
    planned = run_line(session, lines[0]).outcome
    if not isinstance(planned, Planned) and has_own_preview:
        return _without_change(command, planned)
    if not isinstance(planned, Planned):  # It makes a change, and its dry run tells that in words.
        return Question(command=command, warnings=(_text(planned),), version=str(applied.version))
    warnings = (one for one in planned.warnings if not any(one in question for question in questions))
    return Question(
        command=command,
        changes=planned,
        questions=tuple(questions),
        warnings=tuple(dict.fromkeys((*questions, *notes, *warnings))),
        type_to_confirm=word,
        version=str(applied.version),
    )


def run(
    client: Client,
    lines: Sequence[str],
    *,
    seen: str = "",
    confirmed: str | None = None,
    key: str = "",
    agents: AgentSource | None = None,
) -> Ran:
    """Run the lines, as a whole or not at all.

    `seen` is the version on which the user decided: if somebody else changed the same since, nothing is done.
    `confirmed` is what the user typed in answer to a `Question`; with None, the lines themselves agree by --yes.
    """
    command = told(lines)
    messenger = ChangingClient(client, seen=read_version(seen), confirmed=confirmed, key=key)
    session = session_for(messenger, agents)
    session.options.yes = confirmed is not None
    try:
        if seen and read_version(seen) is None:
            raise Usage(f"'{seen}' is not a version, such as 3.node1:17")
        if (
            key
            and len(lines) == 1
            and (call := _admit(session, lines[0])).command.path == "undo"
            and not call.arguments
        ):
            raise Usage("With a key, undo needs a version: repeated, it would take back one more command.")
        outcome = _run_one(session, lines[0]) if len(lines) == 1 else _run_all(session, lines, agents)
    except HashellError as error:
        code = "" if messenger.refused is None else messenger.refused.code
        failed = Result(command=command, is_done=False, is_unknown=isinstance(error, TimedOut), text=str(error))
        return Ran(result=failed, error=error, code=code, version=_newest(messenger))
    undo = _undo_line(messenger, lines, is_asked=confirmed is not None)
    is_done = not isinstance(outcome, Planned)
    text = _text(outcome) if is_done else "Nothing was changed: --dry-run only shows what would happen."
    done = Result(command=command, is_done=is_done, text=text, undo=undo)
    return Ran(result=done, outcome=outcome, version=_newest(messenger))


def told(lines: Sequence[str]) -> str:
    """Several lines in one, as the log has them."""
    return "; ".join(line.strip() for line in lines)


def _undo_line(messenger: ChangingClient, lines: Sequence[str], *, is_asked: bool) -> str:
    """The line that takes back all that was committed; empty if there is none, as after a restart."""
    if not messenger.committed or not messenger.has_cluster or "restart" in lines[0].split()[1:2]:
        return ""
    if keeps_commands(messenger.client):
        return f"undo {messenger.committed[0]}{'' if is_asked else ' --yes'}"
    return f"configure revert {messenger.committed[0]}" if len(messenger.committed) == 1 else ""


def _newest(messenger: ChangingClient) -> str:
    return str(messenger.committed[-1]) if messenger.committed else ""


def _admit(session: Session, line: str) -> Call:
    """The command of a line; raises an error unless it is possible here."""
    session.begin(line.strip())
    call = call_of(line, session)
    if not isinstance(call, Call):
        raise Usage(f"'{line.strip()}' is not a command")
    if not call.command.in_web:
        raise ShellOnly(f"{call.command.path} is possible only in the shell, on a node.")
    return call


def _run_one(session: Session, line: str) -> Outcome | None:
    _admit(session, line)
    return run_line(session, line).outcome


def _run_all(session: Session, lines: Sequence[str], agents: AgentSource | None) -> Outcome:
    """Run several lines in memory, and commit the result at once."""
    original, cib, of_recipes = _collected(session.client, lines, agents)
    edits = difference(original.cib, cib)
    session.begin(told(lines))
    if not edits:
        return Message(text="Nothing to change.", data={"changed": False})
    warnings = check_preview(session, original.cib, cib).settle(is_forced=session.options.force)
    session.options.yes |= any(not {"--yes", "--force"}.isdisjoint(line.split()) for line in lines)
    session.options.tells_effects, session.running.gate = False, Gate().admit
    settled = session.commit(edits, base=original.version)
    warnings = tuple(dict.fromkeys(filter(None, (*of_recipes, *warnings, settled.warning))))
    said = Message(text="Done.", data={"changed": True, "version": str(settled.version)}, warnings=warnings)
    return in_message(said, missed_goals(session, implied_goals(original.cib, edits)))


def _collected(
    client: Client, lines: Sequence[str], agents: AgentSource | None
) -> tuple[wire.CibIs, Cib, tuple[str, ...]]:
    """The configuration before and after several lines, and the warnings of recipes. An error names its line."""
    if not lines:
        raise Usage("There is no command.")
    notepad = CollectingClient(client, session_for(client).applied())
    warnings: list[str] = []
    for number, line in enumerate(lines, 1):
        session = session_for(notepad, agents)
        try:
            call = _admit(session, line)
            outcome = run_line(session, line).outcome
        except (Refused, Usage) as error:
            kind = Usage if isinstance(error, Usage) else Refused
            raise kind(f"command {number}, {line.strip()}: {error}") from error
        if call.command.path == _RECIPE and isinstance(outcome, Message):
            warnings += outcome.warnings
    return notepad.original, notepad.cib, tuple(warnings)


def _without_change(command: str, outcome: Outcome | None) -> Question:
    if isinstance(outcome, Planned):
        return Question(command=command, changes=outcome, refusal="With --dry-run nothing is changed.")
    return Question(command=command, refusal=_text(outcome) or "This changes nothing.")


def _cascade(call: Call, change: wire.Request) -> tuple[str, ...]:
    """What a deletion does to objects that it does not name."""
    if call.command.name not in ("delete", "ungroup") or not isinstance(change, wire.MakeCommit):
        return ()
    deleted = [one.id for one in change.edits if isinstance(one, Delete) and one.id not in call.arguments]
    changed = [one.object.id for one in change.edits if isinstance(one, Put) and one.object.id not in call.arguments]
    parts = [f"{verb} {listed(names)}" for verb, names in (("deletes", deleted), ("changes", changed)) if names]
    return (f"This also {', and '.join(parts)}.",) if parts else ()


def _of_several(session: Session, command: str, original: wire.CibIs, after: Cib, notes: tuple[str, ...]) -> Question:
    session.begin(command)
    found = check_preview(session, original.cib, after).settle(is_forced=session.options.force)
    edits = difference(original.cib, after)
    session.running.goals = implied_goals(original.cib, edits)
    planned = dry_run.preview(session, Intent(edits=edits))
    warnings = tuple(dict.fromkeys((*notes, *found, *planned.warnings)))
    return Question(command=command, changes=planned, warnings=warnings, version=str(original.version))


def _text(outcome: Outcome | None) -> str:
    """An outcome as text for people, with its warnings."""
    if outcome is None:
        return ""
    if isinstance(outcome, Message):
        return "\n".join(part for part in (outcome.text, outcome.effect, *outcome.notes, *outcome.warnings) if part)
    page = StringIO()
    show(outcome, page, as_json=False, is_tty=False)
    return page.getvalue().rstrip()
