"""`crm_shadow`: makes, shows, commits and deletes shadows."""

from __future__ import annotations

import os
import shlex
from collections.abc import Callable
from typing import Final

from hashell.client.variables import SHADOW, shadow_named
from hashell.compat.pacemaker import shadows
from hashell.compat.pacemaker.documents import document_here
from hashell.compat.run import ERROR, NOT_FOUND, USAGE, Answer, ToolFailed
from hashell.files import read_file
from hashell.outcomes import Listing, Message
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.redaction.streams import say
from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.options import Command, Known, Options
from hashelld.cib.xml.tree import text_of


CANNOT_CREATE: Final = 73
OPTIONS: Final = Known(
    flags=COMMON
    | {"which": "--which -w", "display": "--display -p", "diff": "--diff -d", "file": "--file -F"}
    | {"force": "--force -f", "batch": "--batch -b"},
    valued={"create": "--create -c", "empty": "--create-empty -e", "commit": "--commit -C", "delete": "--delete -D"}
    | {"reset": "--reset -r", "switch": "--switch -s", "schema": "--validate-with -v"},
    commands={
        **dict.fromkeys(("create", "reset"), Command(("force", "batch"))),
        "empty": Command(("force", "batch", "schema")),
        "switch": Command(("batch",)),
        **dict.fromkeys(("commit", "delete"), Command(("force",))),
        **dict.fromkeys(("which", "display", "diff", "file"), Command()),
    },
    harmless=VERBOSE | {"batch": "the command starts no shell", "force": "the command destroys nothing"},
    not_offered={
        "--edit -E": "use hashell --shadow NAME configure edit",
        "--all -a": "the state of the cluster cannot be replaced; leave it out",
    },
)


def answer(session: Session, options: Options) -> Answer:
    """Carry out a command on the named shadow, or answer a query about the one that CIB_shadow names."""
    command = options.command
    name = shadow_named(os.environ) if command in _QUERIES else options.value(command) or ""
    if not name and command in _QUERIES:
        raise ToolFailed(NOT_FOUND, "No active shadow configuration defined")
    if command not in ("create", "empty", "delete", "which") and not shadows.exists(session, name):
        raise ToolFailed(NOT_FOUND, f"Could not access shadow instance '{name}': No such file or directory")
    if command in _QUERIES:
        return _QUERIES[command](session, name)
    if "force" not in options:
        _demand_no_loss(session, command, name)
    if command == "commit":
        told = shadows.commit(session, name).outcome
        lines = (*told.warnings, *told.notes) if isinstance(told, Message) else ()
        return Answer(err="".join(f"crm_shadow: {line}\n" for line in lines))
    if command == "delete":
        shadows.shadows_in(session).remove(name)
        return Answer()
    if command == "empty":
        shadows.make_empty(session, name, options.value("schema"))
    elif command != "switch":
        shadows.copy_cluster(session, name)
    return _enter(name, is_batch="batch" in options)


def _demand_no_loss(session: Session, command: str, name: str) -> None:
    active = shadow_named(os.environ)
    if command in ("commit", "delete"):
        raise ToolFailed(USAGE, f"--{command} cannot be undone, so it needs --force")
    if command in ("create", "empty") and shadows.exists(session, name):
        raise ToolFailed(CANNOT_CREATE, f"A shadow instance '{name}' already exists. To replace it, add --force.")
    if command == "reset" and active and active != name:
        raise ToolFailed(USAGE, f"The active shadow is {active}, not {name}. To reset {name}, add --force.")


def _enter(name: str, *, is_batch: bool) -> Answer:
    """Become a shell in which all tools work on the shadow, or say how to get there."""
    shell = os.environ.get("SHELL")
    if is_batch or not shell:
        return Answer(f"To work on the shadow, run:\n  {SHADOW}={shlex.quote(name)} ; export {SHADOW}\n")
    say(f"This shell works on the shadow {name}. Leave it with Ctrl-D.\n")
    words = [shell, "--norc", "--noprofile"] if shell.endswith("bash") else [shell]  # These would replace the prompt.
    try:
        os.execve(shell, words, {**os.environ, SHADOW: name, "PS1": f"shadow[{name}] # "})  # noqa: S606 - the user's
    except OSError as failure:
        raise ToolFailed(ERROR, f"{shell}: {failure.strerror}") from None


def _file(session: Session, name: str) -> Answer:
    file = shadows.shadows_in(session).file_of(name)
    if not file:
        raise ToolFailed(ERROR, f"hashell has made {name}, so it is not a CIB file: use hashell cib export FILE {name}")
    return Answer(f"{file}\n")


def _display(session: Session, name: str) -> Answer:
    if file := shadows.shadows_in(session).file_of(name):
        return Answer(read_file(file))
    session.use_shadow(name)
    return Answer(text_of(document_here(session)))


def _diff(session: Session, name: str) -> Answer:
    """Exit code 1 says that the shadow differs from the cluster."""
    session.use_shadow(name)
    found = run_line(session, "cib diff").outcome
    return Answer(found.text, code=1) if isinstance(found, Listing) else Answer()


_QUERIES: Final[dict[str, Callable[[Session, str], Answer]]] = {
    "which": lambda _session, name: Answer(f"{name}\n"),
    "file": _file,
    "display": _display,
    "diff": _diff,
}
