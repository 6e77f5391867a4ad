"""The commands of the level `script`: templates with parameters that create resources."""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import partial
from typing import Annotated

import msgspec
from msgspec.structs import replace

from hashell.cluster.machines import machines_of
from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.recipe import Recipe, Wanted, filled, read_recipe
from hashell.cluster.recipes.survey import Point, survey
from hashell.configuration.checks import Origin, check_change, refuse, resolver
from hashell.configuration.objects import carry_out
from hashell.configuration.older_agents import address_agent
from hashell.errors import Incomplete, NoSuch, Refused
from hashell.files import read_file
from hashell.grammar.kinds import Kind, Wait, agent_candidates, resource_candidates
from hashell.grammar.mistake import did_you_mean
from hashell.grammar.offers import Hint, Stem, unused
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Listing, Message, Outcome, Planned, Table
from hashell.session.intent import Foreseen
from hashell.session.session import Session
from hashell.settings import settings_path
from hashelld.cib.edit import Edit, apply
from hashelld.cib.lang.lower import Mode, lower
from hashelld.cib.lang.parse import parse_text
from hashelld.model.wording import stated
from hashelld.takeover.coverage import Coverage


LEVEL = "script"
OWN = "hashell"
SUFFIX = ".crm"
BUILT_IN = f"{__file__.rsplit('/', 2)[0]}/cluster/recipes/built_in"
FOLDER = "/etc/hashell/scripts"
"""Recipes of this machine; those of the user are in `scripts`, beside the file of preferences."""


def _scripts(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [] if before else [Candidate(name, _summary(name, origin)) for name, origin in _all().items()]


def _values(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.grammar.values import by_name

    def values(wanted: Wanted) -> Iterator[Candidate]:
        yield from [Candidate(wanted.default, "default")] if wanted.default and "{" not in wanted.default else ()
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
    """List the recipes for services, addresses and fencing.

    These are the scripts of hashell, of this machine and your own.
    """
    rows = tuple((name, _summary(name, origin), origin) for name, origin in sorted(_all().items()))
    return Table(columns=("script", "what it creates", "from"), rows=rows)


@command(LEVEL, "show", aliases=("describe", "info"), examples=("script show virtual-ip",))
def script_show(session: Session, script: ScriptName) -> Outcome:
    """Show the parameters of a recipe, and what it creates.

    It prints the script's preconditions and statements, too.
    """
    recipe = _find(script)
    width = max((len(one.name) for one in recipe.parameters), default=0)
    lines = [recipe.summary, "", "Parameters (* required, [] default):"]
    for one in recipe.parameters:
        default = "" if one.default is None else f" [{one.default}]"
        lines.append(f"  {one.name + ('*' if one.default is None else ''):<{width + 1}}  {one.help}{default}")
    for title, is_required in (("It needs:", True), ("It advises:", False)):
        points = [f"  {one.sentence({})}" for one in recipe.preconditions if one.is_required == is_required]
        lines += ("", title, *points) if points else ()
    return Listing(text="\n".join((*lines, "", recipe.text)), language="text")


@command(LEVEL, "verify", examples=("script verify virtual-ip id=vip ip=10.0.0.9",))
def script_verify(session: Session, script: ScriptName, *values: Value) -> Outcome:
    """Check a recipe, and print what it would add.

    It checks the preconditions of the script. Nothing is changed.

    The other nodes are checked through ssh. What cannot be checked is named in a warning.
    """
    made = _made(session, script, values)
    met = [f"ok: {one.text}" for one in made.points if one.is_met]
    told = "".join(f"# {line}\n" for text in (*met, *made.warnings) for line in text.splitlines())
    return Listing(text=told + made.text, language="crm")


@command(LEVEL, "run", examples=("script run virtual-ip id=vip ip=10.0.0.9",), changes=True)
def script_run(session: Session, script: ScriptName, *values: Value, wait: Wait = False) -> Outcome:
    """Add a service, an address or fencing from a recipe.

    The resources of the script are added to the configuration in one commit.

    If a precondition does not hold, nothing is changed; with --force, it is only a warning. See hashell-recipes(5).
    """
    made = _made(session, script, values)
    names = tuple(edit.object.id for edit in made.edits if hasattr(edit, "object"))
    try:
        said = carry_out(session, made.edits, stated(names, "is configured."), wait=wait)
    except Foreseen as foreseen:
        if isinstance(planned := foreseen.outcome, Planned):
            foreseen.outcome = replace(planned, warnings=tuple(dict.fromkeys((*made.warnings, *planned.warnings))))
        raise
    steps = made.next_steps if session.client.has_cluster else ()
    return Message(
        text=said.text,
        data={**said.data, "objects": list(names), "preconditions": made.points, "next": steps},
        warnings=(*made.warnings, *said.warnings),
        effect="\n".join(steps),
    )


class _Made(msgspec.Struct, frozen=True, kw_only=True):
    """A script with its values, checked."""

    text: str
    edits: tuple[Edit, ...]
    warnings: tuple[str, ...]
    points: tuple[Point, ...]
    next_steps: tuple[str, ...]


def _made(session: Session, name: str, words: tuple[str, ...]) -> _Made:
    """Fill in a script and check it; errors and, unless forced, unmet preconditions are `Refused`."""
    if not all("=" in word for word in words):
        raise Incomplete(f"script run {name}", "each parameter with its value", "NAME=VALUE …")
    recipe, cib, status = _find(name), session.applied().cib, session.status()
    nodes = Coverage(cib, status).nodes
    given = dict(word.partition("=")[::2] for word in words)
    values = recipe.values(given, nodes, address_agent(session), session.client.software)
    text = recipe.statements(values)
    statements, found = parse_text(text)
    edits, more = lower(statements, cib, Mode.CREATE, resolver(session))
    origin = Origin(text, tuple(statements), name)
    refuse((*found, *more), origin)
    cluster = Cluster(before=cib, after=apply(cib, edits), status=status, nodes=nodes)
    checked, points = check_change(session, cib, cluster.after), tuple[Point, ...]()
    if recipe.preconditions and not checked.errors:
        surveyed = survey(recipe.preconditions, values, cluster, machines_of(session).runner().read)
        points = surveyed.points
        for one in surveyed.diagnostics():
            (checked.warnings if one.is_warning else checked.objections).append(one)
    return _Made(
        text=text,
        edits=edits,
        warnings=checked.settle(is_forced=session.options.force, origin=origin),
        points=points,
        next_steps=tuple(filled(step, values) for step in recipe.next_steps),
    )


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
