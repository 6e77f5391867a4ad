"""The commands of the level `script`: templates with parameters that create resources."""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import partial
from typing import Annotated

from hashell.configuration.checks import Origin, check_change, refuse, resolver
from hashell.configuration.objects import carry_out
from hashell.errors import Incomplete, NoSuch, Refused
from hashell.files import read_file
from hashell.grammar.kinds import Kind, Wait, agent_candidates, resource_candidates
from hashell.grammar.mistake import did_you_mean
from hashell.grammar.offers import Hint, Stem, unused
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Listing, Message, Outcome, Table
from hashell.recipes.recipe import Recipe, Wanted, read_recipe
from hashell.session import Session
from hashell.settings import settings_path
from hashelld.cib.edit import Edit, apply
from hashelld.cib.lang.lower import Mode, lower
from hashelld.cib.lang.parse import parse_text
from hashelld.model.wording import stated


LEVEL = "script"
OWN = "hashell"
SUFFIX = ".crm"
BUILT_IN = f"{__file__.rsplit('/', 2)[0]}/recipes/built_in"
FOLDER = "/etc/hashell/scripts"
"""Recipes of this machine; those of the user are in `scripts`, beside the file of preferences."""


def _scripts(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [] if before else [Candidate(name, _summary(name, origin)) for name, origin in _all().items()]


def _values(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.grammar.values import by_name

    def values(wanted: Wanted) -> Iterator[Candidate]:
        yield from [Candidate(wanted.default, "default")] if wanted.default else ()
        if wanted.name == "unit":
            units = (one for one in agent_candidates(scope) if one.text.startswith("systemd:"))
            yield from (Candidate(one.text.partition(":")[2], one.description) for one in units)
        yield from resource_candidates(scope) if wanted.name in ("first", "second", "resource") else ()
        yield from by_name(scope, wanted.name, wanted.default or "")
        yield Hint("VALUE", wanted.help)

    found = (Stem(f"{one.name}=", one.help, rest=partial(values, one)) for one in _find(before[0]).parameters)
    return unused(found, before[1:])


ScriptName = Annotated[str, Kind(name="script", help="a script's name: script list", offer=_scripts)]
Value = Annotated[
    str, Kind(name="name=value", help="a parameter of the script with its value", offer=_values, is_value=True)
]


@command(LEVEL, "list", examples=("script list",))
def script_list(session: Session) -> Outcome:
    """List the scripts of hashell, of this machine and your own."""
    rows = tuple((name, _summary(name, origin), origin) for name, origin in sorted(_all().items()))
    return Table(columns=("script", "what it creates", "from"), rows=rows)


@command(LEVEL, "show", aliases=("describe", "info"), examples=("script show virtual-ip",))
def script_show(session: Session, script: ScriptName) -> Outcome:
    """Show the parameters of a script, and the statements that it creates."""
    recipe = _find(script)
    width = max((len(one.name) for one in recipe.parameters), default=0)
    lines = [recipe.summary, "", "Parameters (* required, [] default):"]
    for one in recipe.parameters:
        default = "" if one.default is None else f" [{one.default}]"
        lines.append(f"  {one.name + ('*' if one.default is None else ''):<{width + 1}}  {one.help}{default}")
    return Listing(text="\n".join((*lines, "", recipe.text)), language="text")


@command(LEVEL, "verify", examples=("script verify virtual-ip id=vip ip=10.0.0.9",))
def script_verify(session: Session, script: ScriptName, *values: Value) -> Outcome:
    """Check and print what a script would add to the configuration; nothing is changed."""
    text, _edits, warnings = _made(session, script, values)
    told = "".join(f"# {line}\n" for warning in warnings for line in warning.splitlines())
    return Listing(text=told + text, language="crm")


@command(LEVEL, "run", examples=("script run virtual-ip id=vip ip=10.0.0.9",), changes=True)
def script_run(session: Session, script: ScriptName, *values: Value, wait: Wait = False) -> Outcome:
    """Run a script: its resources are added to the configuration in one commit."""
    _text, edits, warnings = _made(session, script, values)
    names = tuple(edit.object.id for edit in edits if hasattr(edit, "object"))
    said = carry_out(session, edits, stated(names, "is configured."), wait=wait)
    return Message(text=said.text, data={**said.data, "objects": list(names)}, warnings=(*warnings, *said.warnings))


def _made(session: Session, name: str, values: tuple[str, ...]) -> tuple[str, tuple[Edit, ...], tuple[str, ...]]:
    """The statements of a script with its values, as edits, and the warnings about them; errors are `Refused`."""
    if not all("=" in value for value in values):
        raise Incomplete(f"script run {name}", "each parameter with its value", "NAME=VALUE …")
    recipe = _find(name)
    text = recipe.statements(recipe.values(dict(value.partition("=")[::2] for value in values), session.node_names()))
    cib = session.applied().cib
    statements, found = parse_text(text)
    edits, more = lower(statements, cib, Mode.CREATE, resolver(session))
    origin = Origin(text, tuple(statements), name)
    refuse((*found, *more), origin)
    checked = check_change(session, cib, apply(cib, edits))
    return text, edits, checked.settle(is_forced=session.options.force, origin=origin)


def _find(name: str) -> Recipe:
    known = _all()
    if name not in known:
        raise NoSuch(f"There is no script '{name}'. {did_you_mean(name, known) or 'script list shows them.'}")
    return _read(name, known[name])


def _read(name: str, origin: str) -> Recipe:
    return read_recipe(name, read_file(f"{BUILT_IN if origin == OWN else origin}/{name}{SUFFIX}"))


def _summary(name: str, origin: str) -> str:
    """What a script creates, or why it cannot be used: one bad file does not hide the other scripts."""
    try:
        return _read(name, origin).summary
    except Refused as refused:
        return f"error: {refused}"


def _all() -> dict[str, str]:
    """Every script by name, with where it comes from; your own go before the others."""
    found: dict[str, str] = {}
    for folder in (BUILT_IN, FOLDER, _own_folder()):
        try:
            names = sorted(os.listdir(folder)) if folder else []  # noqa: PTH208 - pathlib would cost start-up time
        except OSError:
            continue
        for name in names:
            if name.endswith(SUFFIX):
                found[name.removesuffix(SUFFIX)] = OWN if folder == BUILT_IN else folder
    return found


def _own_folder() -> str:
    path = settings_path(os.environ)
    return "" if path is None else f"{path.rpartition('/')[0]}/scripts"
