"""What the commands share that set, delete or show named values, such as `resource param` and `node attribute`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Annotated

from hashell.errors import Incomplete, Refused, Usage
from hashell.grammar.kinds import flag
from hashell.outcomes import Outcome, Table, Verbatim
from hashell.session.session import Session
from hashelld.model.secrecy.texts import masked_value


OnlyValue = Annotated[bool, flag("show only the value, for scripts")]


def show_values(session: Session, pairs: Iterable[tuple[str, str]], *, is_bare: bool) -> Outcome:
    """A table of names and values, or only the values, one on each line."""
    if not is_bare:
        return Table(columns=("name", "value"), rows=tuple(pairs))
    values = [value if session.options.shows_secrets else masked_value(name, value) for name, value in pairs]
    return Verbatim(text="\n".join(values), data={"values": values})


def chosen(owner: str, what: str, given: Mapping[str, str], name: str | None) -> list[tuple[str, str]]:
    """The value with this name, or without a name all values."""
    if name is not None and name not in given:
        raise Refused(f"{owner} has no {what} '{name}'.")
    return [pair for pair in given.items() if name in (None, pair[0])]


def name_to_change(path: str, verb: str, name: str | None, value: str | None, *, is_bare: bool) -> str:
    """The name after `set` or `delete`. Raises `Usage` unless the other words fit."""
    if is_bare:
        raise Usage(f"--value works only with show, not with {verb}")
    if name is None or (verb == "set") != (value is not None):
        needed = "a name and a value to set" if verb == "set" else "a name to delete, and no value"
        raise Incomplete(path, needed, f"{path.split()[0].upper()} set NAME VALUE | delete NAME | show [NAME]")
    return name


def change_text(owner: str, name: str, value: str | None) -> str:
    """The message after `set` or `delete`."""
    return f"Deleted {name} of {owner}." if value is None else f"{name} of {owner} is {masked_value(name, value)}."
