"""What a command of pcs takes. Whatever its row of the table does not declare is refused before anything changes."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import Final

from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.table import Row
from hashelld.model.wording import by_count


HARMLESS: Final = {
    "--all": "Nothing is left out without it.",
    "--autocorrect": "A resource in a clone is refused, where pcs 0.9 would take the clone.",
    "--autodelete": "The constraint of a move is deleted without it.",
    "--config": "There is only the configuration to edit.",
    "--debug": "It only adds the calls of other programs to the output.",
    "--force": "It only allows a change that gets a node fenced, or that crosses a procedure.",
    "--from": "A report has the whole history, and the newest part of the log.",
    "--full": "It only adds details to the output.",
    "--future": "The command has only one meaning.",
    "--no-default-ops": "A device gets only its monitor without it, too.",
    "--nodesc": "It only shortens the output.",
    "--request-timeout": "It limits requests to pcsd, and there is no pcsd.",
    "--show-secrets": "A pipe gets the secrets anyway, and with this option a terminal does, too.",
    "--skip-offline": "It is about files that pcsd copies, and there is no pcsd.",
    "--to": "A report has the whole history, and the newest part of the log.",
    "--wait": "The command waits by itself, or changes nothing.",
    "--yes": "The command does not ask.",
}
"""Why an option may be ignored. A row names it in parentheses; those of `EVERYWHERE` need not be named."""
EVERYWHERE: Final = frozenset({"--debug", "--force", "--full", "--request-timeout", "--skip-offline", "--yes"})
"""Harmless in each command that does not carry them out. Scripts add them to many lines."""
WHEN_PRINTING: Final = frozenset({"--all", "--wait"})
"""Also harmless in the lists and states of `only_prints`."""
_SETTING: Final = re.compile(r"([A-Za-z][\w-]*)=")
_ANY_SETTING: Final = ("NAME=", "EXPRESSION", "[=SCORE]")
"""With one of these in its arguments, the command itself tells which NAME=VALUE words it takes."""


def harmless(row: Row) -> frozenset[str]:
    """The options that the command ignores."""
    also = WHEN_PRINTING if only_prints(row) else frozenset()
    return ((EVERYWHERE | also) - row.carried_out) | row.ignored


def only_prints(row: Row) -> bool:
    """Does the command neither change anything nor answer a question that waiting could decide?"""
    is_asking = row.path.startswith(("status wait", "status query"))
    return row.function.startswith("reading.") and "--wait" not in row.carried_out and not is_asking


def admitted(row: Row, words: tuple[str, ...], options: Mapping[str, str]) -> dict[str, str]:
    """The options that the command has to carry out. Refuses other options, and words for which it has no place."""
    _refuse_options(sorted(options.keys() - row.carried_out - harmless(row)))
    _refuse_words(row.arguments, words)
    return {name: value for name, value in options.items() if name in row.carried_out}


def _refuse_options(names: Collection[str]) -> None:
    if names:
        listed = ", ".join(f"'{name}'" for name in names)
        noun, verb = by_count(len(names), "option"), by_count(len(names), "is", "are")
        raise PcsRefused(f"Specified {noun} {listed} {verb} not supported in this command")


def _refuse_words(arguments: str, words: tuple[str, ...]) -> None:
    if any(mark in arguments for mark in _ANY_SETTING):
        return
    known = sorted(set(_SETTING.findall(arguments)))
    settings = [(found[1], word) for word in words if (found := _SETTING.match(word))]
    for name, word in settings:
        if name not in known:
            allowed = f", allowed options are: {', '.join(map(repr, known))}" if known else ""
            raise PcsUsage(f"invalid option '{name}'{allowed}")
        if any(other == name and said != word for other, said in settings) and "…" not in arguments:
            raise PcsUsage(f"duplicate option '{name}' with different values")
    plain = [word for word in words if not _SETTING.match(word)]
    places = max(sum("=" not in slot for slot in form.split()) for form in arguments.split(" | "))
    if len(plain) > places and "…" not in arguments:
        raise PcsUsage(f"unexpected word '{plain[places]}'")
