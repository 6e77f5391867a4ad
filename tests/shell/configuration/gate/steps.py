"""Steps that the tests of the gate share."""

from __future__ import annotations

import os
from pathlib import Path

from hashell.outcomes import Message, Outcome, Planned
from hashell.run import run_line
from hashell.session.intent import is_change
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.memory import Shell


def prepared(shell: Shell, lines: tuple[str, ...], folder: Path) -> str:
    """Run all lines but the last without questions, and return the last."""
    *first, last = (line.replace("{tmp}", str(folder)) for line in lines)
    shell.programs.filters["81"] = lambda text: text.replace("port=80", "port=81")
    shell.session.options.yes = True
    for line in first:
        found = run_line(shell.session, line).outcome
        if isinstance(found, Message) and "token" in found.data:
            (folder / "token").write_text(str(found.data["token"]))
    shell.session.options.yes = False
    return last


def state(shell: Shell, folder: Path) -> dict[str, object]:
    """Everything that a command could change."""
    client, session, programs = shell.client, shell.session, shell.programs
    return {
        "cluster": (client.cib, client.views, client.status, client.serial),
        "requests": [request for request in client.asked if is_change(request)],
        "files": {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")},
        "programs": ([words for words in programs.ran if not _only_reads(words)], [*programs.killed]),
        "secrets": dict(programs.kept),
        "environment": {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")},
        "session": (session.drafts.cib if session.is_dirty else None, session.shadow),
    }


def _only_reads(words: tuple[str, ...]) -> bool:
    """The script `facts` looks at the preconditions of a recipe."""
    return words[0] in ("ip", "81") or "sh -s facts" in " ".join(words)


def said(shell: Shell, line: str) -> Message:
    outcome = shell.run(line)
    assert isinstance(outcome, Message)
    return outcome


def foreseen(shell: Shell, line: str) -> Planned:
    outcome = shell.run(line)
    assert isinstance(outcome, Planned)
    return outcome


def shown(outcome: Outcome) -> str:
    """The outcome on a terminal of 80 columns."""
    return "\n".join(render(outcome, Theme()))
