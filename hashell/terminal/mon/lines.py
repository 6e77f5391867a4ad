"""Run a command line for `mon`, which owns the terminal: what would need it is refused."""

from __future__ import annotations

from typing import Final

from hashell.errors import message_of
from hashell.grammar.bind import Call, Target, call_of
from hashell.grammar.lines import first_sign
from hashell.grammar.mistake import BadLine
from hashell.outcomes import Listing
from hashell.run import run_line
from hashell.session.session import Session
from hashell.terminal.mon.jobs import Result
from hashell.views.render import written
from hashell.views.theme import Theme
from hashelld.wire.client import StatusIs


_LEAVE: Final = "Leave mon with q, and run it there."
_NO_LEVELS: Final = "mon has no levels. Put the level before the command, as in: resource stop web"
_NO_DRAFT: Final = "mon keeps no draft: it commits each statement at once. To see the effect first, add --dry-run."
REFUSED: Final = {
    "mon": "You are in mon already.",
    "configure edit": f"configure edit needs the terminal for the editor. {_LEAVE}",
    "cluster init": f"cluster init needs the terminal for its questions. {_LEAVE}",
    "web": f"web needs the terminal for as long as it runs. {_LEAVE}",
    **dict.fromkeys(("up", "cd"), _NO_LEVELS),
    **{f"configure {name}": _NO_DRAFT for name in ("commit", "undo", "redo", "refresh", "resume", "merge")},
}
"""Commands that cannot run here, with the reason."""


def result_of(session: Session, line: str, status: StatusIs | None = None) -> Result:
    """Run a line, with this status of the cluster if one is given."""
    try:
        if sign := first_sign(line, "")[1]:
            return Result(error=f"mon runs one command at a time; {sign} works at the prompt. {_LEAVE}")
        if refusal := _refusal(call_of(line, session)):
            return Result(error=refusal)
        ran = run_line(session, line, status)
    except Exception as error:  # noqa: BLE001 - the next key must work, even if this one failed
        if isinstance(error, BadLine):
            from hashell.compat.corrections import explain

            explain(error, line, "", session)
        return Result(error=message_of(error))
    if ran.outcome is None or not ran.as_json:
        return Result(ran.outcome)
    return Result(Listing(text=written(ran.outcome, Theme(), as_json=True), language="text"))


def _refusal(call: Call | Target | None) -> str:
    if isinstance(call, Target):
        return _NO_LEVELS
    if call is None or "--help" in call.common:
        return ""
    path = call.command.path
    if path in REFUSED:
        return REFUSED[path]
    if path == "demo" and not call.arguments:
        return f"demo needs the terminal for as long as it runs. {_LEAVE}"
    if call.command.level == "cib":
        return f"Shadows are chosen and changed at the prompt. {_LEAVE}"
    if call.endless_option:
        return f"{path} {call.endless_option} needs the terminal for as long as it runs. {_LEAVE}"
    if path in ("cluster import", "cluster export") and "pacemaker" in call.arguments[:1]:
        return "" if call.options.get("dry_run") else f"{path} pacemaker needs the terminal for ssh. {_LEAVE}"
    if "-" in (*call.arguments, *call.options.values()) and path != "configure save":
        return "mon has no standard input to read. Name a file instead of -."
    return ""
