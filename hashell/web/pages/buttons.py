"""Buttons that act. Each one carries a command of the shell, and says its verb and its thing."""

from __future__ import annotations

import re
import shlex
from typing import Final

from hashell.grammar.words import split
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.values import Viewer
from hashelld.model.secrecy.names import STARS
from hashelld.model.wording import listed


FORM: Final = "act"
"""The form that every button belongs to. It stands in the document, once, with the token of whoever looks at it."""

_ANY: Final = "Run this command"
_LITERAL: Final = re.compile(r"""(?:[\w@%+=:,./-]|'[^']*'|"[^"$`!\\]*")+""")
"""A word that a POSIX shell reads as hashell does."""
_BREAK: Final = "\n"
_CONFIGURE: Final = "configure "
_LABELS: Final = {
    "node standby": "Standby {}",
    "node online": "Online {}",
    "node online --all": "Online all nodes",
    "node online --failback": "Online {} and fail back",
    "node maintenance": "Maintain {}",
    "node ready": "End maintenance of {}",
    "node fence": "Fence {}",
    "node fence --confirm": "Confirm that {} is off",
    "resource start": "Start {}",
    "resource stop": "Stop {}",
    "resource restart": "Restart {}",
    "resource promote": "Promote {}",
    "resource demote": "Demote {}",
    "resource move": "Move {} to {}",
    "resource ban": "Ban {} from {}",
    "failback": "Fail back {}",
    "failback --node": "Fail back to {}",
    "resource clear": "Clear constraints of {}",
    "resource cleanup": "Clean up {}",
    "resource manage": "Manage {}",
    "resource unmanage": "Unmanage {}",
    "acknowledge": "Dismiss resolved problems",
    "acknowledge double": "Acknowledge that {} ran twice",
    "maintenance on": "Maintain the cluster",
    "maintenance off": "End maintenance of the cluster",
    "undo": "Undo version {}",
    "configure revert": "Undo version {}",
    "configure rollback": "Return to version {}",
    "cluster quorum force-start": "Force start without quorum",
}
_DANGEROUS: Final = frozenset({"node fence", "node fence --confirm", "cluster quorum force-start"})


def label_of(command: str) -> str:
    """The verb and the thing of a command: `Standby node1`. Several commands stand on a line each."""
    if _BREAK in command:
        return f"Make these {command.count(_BREAK) + 1} changes"
    form, names = _form_of(command)
    match [word.text for word in split(command) if not word.text.startswith("--")]:
        case ["configure", "delete" | "ungroup" as verb, first, *more]:
            return f"{verb.capitalize()} {listed((first, *more))}"
        case _:
            return _LABELS[form].format(*names) if form else _ANY


def undo_label(command: str, verb: str = "") -> str:
    """What the button says that takes a command back. `verb` is the button that has run it."""
    if verb:
        return f"Undo “{verb}”"
    if _BREAK in command:
        return f"Undo these {command.count(_BREAK) + 1} changes"
    return f"Undo “{command if label_of(command) == _ANY else label_of(command)}”"


def in_shell(command: str) -> str:
    """What does the same at a command line. Several changes are a draft there, which is committed as a whole."""
    lines = command.split(_BREAK)
    has_escapes = "$'" in command  # Only the configure language reads them.
    if (len(lines) == 1 and not has_escapes) or any(not line.startswith(_CONFIGURE) for line in lines):
        return "\n".join(f"hashell {_quoted(line)}" for line in lines)
    statements = (line.removeprefix(_CONFIGURE) for line in lines)
    return "\n".join(("hashell -f - <<'END'", "configure", *statements, "commit", "END"))


def _quoted(line: str) -> str:
    """A line with quotes around what a shell would expand or leave out, such as `$HOME` or `#uname`."""
    typed = ((line[word.start : word.end], word.text) for word in split(line))
    return " ".join(raw if _LITERAL.fullmatch(raw.replace(STARS, "x")) else shlex.quote(text) for raw, text in typed)


def button(viewer: Viewer, command: str, label: str = "") -> Html | None:
    """A button that asks whether to run a command; none for those who may not act."""
    if not viewer.may_act:
        return None
    look = "danger" if _form_of(command)[0] in _DANGEROUS else None
    return tag("button", label or label_of(command), form=FORM, name="command", value=command, class_=look)


def buttons(viewer: Viewer, *commands: str) -> Html | None:
    """Several buttons in a row; commands may be empty."""
    made = [button(viewer, command) for command in commands if command]
    return tag("p", made, class_="buttons") if viewer.may_act and made else None


def advice(viewer: Viewer, command: str) -> Html | None:
    """What helps: a button, a link to the page that a command shows, or the command itself."""
    words = [word.text for word in split(command)]
    if not words:
        return None
    if words[:2] == ["resource", "why"]:
        return tag("a", f"Why {words[2]}", href=path("resource", words[2], "why"))
    if words[0] == "history":
        return tag("a", "History", href=path("history"))
    if _form_of(command)[0]:
        return button(viewer, command)
    if words[0] == "failback":
        return button(viewer, command, "Fail back")
    return joined("Run: ", tag("code", f"hashell {command}"))


def _form_of(command: str) -> tuple[str, tuple[str, ...]]:
    """The words of a command that say what it does, and its names; empty if no button does that."""
    words = [word.text for word in split(command)]
    options = [word for word in words if word.startswith("--")]
    names = [word for word in words if not word.startswith("--")]
    for size in (3, 2, 1):
        form = " ".join((*names[:size], *options))
        if form in _LABELS and _LABELS[form].count("{}") == len(names[size:]):
            return form, tuple(names[size:])
    return "", ()
