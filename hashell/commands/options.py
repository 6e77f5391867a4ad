"""The commands of the level `options`: preferences in a file; environment variables override them."""

from __future__ import annotations

import os
from typing import Annotated

from hashell.errors import NoSuch, Refused, Usage
from hashell.grammar import machine
from hashell.grammar.kinds import Kind, OnOff, choice, program, user
from hashell.grammar.offers import FILES, Hint
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome, Table
from hashell.session.session import Session
from hashell.settings import KNOWN, read_settings, settings_path, unused_settings, write_settings
from hashelld.cib.diagnostic import suggest


LEVEL = "options"


def _names(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(name, one.help) for name, one in KNOWN.items() if name not in before]


def _values(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    known = KNOWN.get(before[0]) if before else None
    if known is None:
        return []
    if known.values:
        return [Candidate(value) for value in known.values]
    usual = {"editor": machine.programs, "pager": machine.programs, "user": machine.users}.get(before[0])
    return [*(usual() if usual else (FILES,)), Hint("VALUE", known.help)]


OptionName = Annotated[str, Kind(name="option", help="a preference's name", offer=_names)]
OptionValue = Annotated[str, Kind(name="value", help="the new value", offer=_values, is_value=True)]
Program = Annotated[str, program("a command, with its options in quotes")]
UserName = Annotated[str, user("a user on the other nodes", "word")]
Output = Annotated[str, choice("color:colours where the terminal has them", "plain:never any colours")]


@command(LEVEL, "show", aliases=("list",), examples=("options show", "options show editor"))
def options_show(session: Session, *names: OptionName) -> Outcome:
    """Show preferences, and where their values come from."""
    kept = read_settings(settings_path(os.environ))
    rows = []
    for name in names or KNOWN:
        known = KNOWN.get(name)
        if known is None:
            raise NoSuch(f"There is no option '{name}'. {suggest(name, KNOWN)}".strip())
        value = os.environ.get(known.variable)
        origin = "default" if value is None else "file" if kept.get(name) == known.read(value) else "environment"
        rows.append((name, known.default if value is None else known.read(value), origin, known.help))
    unused = "\n".join(unused_settings(settings_path(os.environ)))
    return Table(columns=("option", "value", "from", "what"), rows=tuple(rows), note=unused)


@command(LEVEL, "set", examples=("options set editing vi", "options set editor nano"), changes=True)
def options_set(session: Session, name: OptionName, value: OptionValue) -> Outcome:
    """Change a preference.

    At the prompt it applies until the shell ends, unless you `save` it.
    """
    return _set(session, name, value)


@command(LEVEL, "save", examples=("options save",), changes=True)
def options_save(session: Session) -> Outcome:
    """Save the preferences of this shell for future shells."""
    given = {name: os.environ.get(one.variable) for name, one in KNOWN.items()}
    values = {name: KNOWN[name].read(value) for name, value in given.items() if value is not None}
    path = _path()
    write_settings(path, values)
    return Message(text=f"Wrote {path}.", data={"path": path})


@command(LEVEL, "reset", examples=("options reset", "options reset editor"), changes=True)
def options_reset(session: Session, *names: OptionName) -> Outcome:
    """Delete saved preferences, by default all.

    The defaults apply again.
    """
    path = _path()
    kept = read_settings(path)
    if unknown := next((name for name in names if name not in KNOWN), None):
        raise NoSuch(f"There is no option '{unknown}'. {suggest(unknown, KNOWN)}".strip())
    session.intend(f"delete {' '.join(names) or 'all preferences'} from {path}")
    for name in names or tuple(KNOWN):
        if name in kept:
            del kept[name]
            os.environ.pop(KNOWN[name].variable, None)
    write_settings(path, kept)
    return Message(text=f"Deleted: {' '.join(names) or 'all preferences'}.")


@command(LEVEL, "editor", examples=("options editor nano",), changes=True)
def options_editor(session: Session, program: Program) -> Outcome:
    """Choose the editor for the configuration.

    `configure edit` starts it.
    """
    return _set(session, "editor", program)


@command(LEVEL, "pager", examples=("options pager 'less -R'",), changes=True)
def options_pager(session: Session, program: Program) -> Outcome:
    """Choose the pager for long output.

    An empty name means none.
    """
    return _set(session, "pager", program)


@command(LEVEL, "output", examples=("options output plain",), changes=True)
def options_output(session: Session, colours: Output) -> Outcome:
    """Choose whether output is coloured."""
    return _set(session, "output", colours)


@command(LEVEL, "wait", examples=("options wait on",), changes=True)
def options_wait(session: Session, state: OnOff) -> Outcome:
    """Choose whether every change waits, as with --wait."""
    return _set(session, "wait", "on" if state else "off")


@command(LEVEL, "sort-elements", aliases=("sort_elements",), examples=("options sort-elements on",), changes=True)
def options_sort_elements(session: Session, state: OnOff) -> Outcome:
    """Choose whether the configuration is shown sorted.

    `configure show` sorts objects by kind and id, or keeps their order.
    """
    return _set(session, "sort-elements", "on" if state else "off")


@command(LEVEL, "user", examples=("options user admin",), changes=True)
def options_user(session: Session, name: UserName) -> Outcome:
    """Choose the ssh user for other nodes.

    `cluster run`, `copy` and `diff` log in as this user. An empty name means your own.
    """
    return _set(session, "user", name)


def _set(session: Session, name: str, value: str) -> Message:
    known = KNOWN.get(name)
    if known is None:
        raise NoSuch(f"There is no option '{name}'. {suggest(name, KNOWN)}".strip())
    if known.values and value not in known.values:
        raise Usage(f"{name} is {' or '.join(known.values)}, not '{value}'")
    where = "until this shell ends" if session.level == LEVEL else f"in {_path()}"
    session.intend(f"set {name} to {value or 'nothing'} {where}")
    os.environ[known.variable] = known.written(value)
    if name == "wait":
        session.lasting_options.wait = value == "on"
    if session.level == LEVEL:
        return Message(
            text=f"{name} is {value or 'empty'}; save keeps it.", data={"name": name, "value": value, "saved": False}
        )
    path = _path()
    write_settings(path, {**read_settings(path), name: value})
    return Message(text=f"{name} is {value or 'empty'}.", data={"name": name, "value": value, "saved": True})


def _path() -> str:
    path = settings_path(os.environ)
    if path is None:
        raise Refused("Preferences cannot be saved: neither XDG_CONFIG_HOME nor HOME is set.")
    return path
