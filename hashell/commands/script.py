"""The commands of the level `script`: templates with parameters that create resources."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Annotated

import msgspec
from msgspec.structs import replace

from hashell.cluster.machines import machines_of
from hashell.cluster.recipes.boot import with_boot
from hashell.cluster.recipes.catalog import find_recipe, origins, summary_of
from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.defaults import postgresql_versions
from hashell.cluster.recipes.recipe import FROM_CLUSTER, UNKNOWN_VERSION, Recipe, Wanted, filled
from hashell.cluster.recipes.survey import Point, survey
from hashell.cluster.recipes.without_login import check_without_login
from hashell.configuration.checks import TYPED, Origin, check_change, refuse, resolver
from hashell.configuration.objects import carry_out
from hashell.distributions import how_to_install, own_os_release
from hashell.errors import Incomplete, Usage
from hashell.grammar.completion.values import by_name
from hashell.grammar.kinds import Kind, Wait, candidates_of_class, resource_candidates
from hashell.grammar.offers import Hint, Stem, unused
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.words import join
from hashell.language.lower import Mode, lower
from hashell.language.parse import parse_text
from hashell.outcomes import Candidate, Listing, Message, Outcome, Planned, Table
from hashell.session.intent import Foreseen
from hashell.session.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import RSC_DEFAULTS
from hashelld.cib.edit import Edit, apply
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import masked_command, secrets_of_command
from hashelld.model.secrecy.values import secrets_in
from hashelld.model.wording import listed, stated
from hashelld.policy.attributes import Attributes
from hashelld.takeover.coverage import Coverage


LEVEL = "script"


def _scripts(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [] if before else [Candidate(name, summary_of(name, origin)) for name, origin in origins().items()]


def offered_values(scope: Scope, wanted: Wanted) -> Iterator[Candidate]:
    """What a parameter of a recipe can be."""
    if wanted.default and "{" not in wanted.default:
        yield Candidate(wanted.default, "default")
    if wanted.name == "unit":
        yield from candidates_of_class(scope, "systemd")
    if wanted.name in ("first", "second", "resource"):
        yield from resource_candidates(scope)
    yield from by_name(scope, wanted.name, wanted.default or "")
    yield Hint("VALUE", wanted.help)


def values_in(session: Session, recipe: Recipe, given: Mapping[str, str]) -> dict[str, str]:
    """The values of a recipe in this cluster, for the shell and the web forms."""
    cib = session.applied().cib
    return recipe.values(
        given,
        Coverage(cib, session.status()).nodes,
        session.client.software,
        preset=Attributes(cib).defaults(RSC_DEFAULTS),
        postgresql=postgresql_versions() if any(one.name == "version" for one in recipe.parameters) else (),
    )


def _values(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    found = (
        Stem(f"{one.name}=", one.help, rest=partial(offered_values, scope, one))
        for one in find_recipe(before[0]).parameters
    )
    return unused(found, before[1:])


ScriptName = Annotated[str, Kind(name="script", help="a recipe's name: script list", offer=_scripts)]
Value = Annotated[
    str, Kind(name="name=value", help="a parameter of the recipe with its value", offer=_values, is_value=True)
]


@command(LEVEL, "list", examples=("script list",))
def script_list(session: Session) -> Outcome:
    """List the recipes for services, addresses and fencing.

    The list includes the built-in recipes, those installed on this machine, and your own.
    """
    rows = tuple((name, summary_of(name, origin), origin) for name, origin in sorted(origins().items()))
    return Table(columns=("script", "what it creates", "from"), rows=rows)


@command(LEVEL, "show", aliases=("describe", "info"), examples=("script show virtual-ip",))
def script_show(session: Session, script: ScriptName) -> Outcome:
    """Show the parameters of a recipe, and what it creates.

    It also shows the recipe's preconditions.
    """
    recipe = find_recipe(script)
    width = max((len(one.name) for one in recipe.parameters), default=0)
    lines = [recipe.summary, "", "Parameters (* required, [] default):"]
    for one in recipe.parameters:
        default = "" if one.default is None else f" [{one.default}]"
        lines.append(f"  {one.name + ('*' if one.default is None else ''):<{width + 1}}  {one.help}{default}")
    for title, is_required in (("It needs:", True), ("It advises:", False)):
        points = [f"  {one.sentence({})}" for one in recipe.preconditions if one.is_required == is_required]
        lines += ("", title, *points) if points else ()
    shown = "".join((*lines, recipe.text))
    places = [f"  {{{name}}}  {meaning}" for name, meaning in FROM_CLUSTER.items() if f"{{{name}}}" in shown]
    lines += ("", "Filled in for you:", *places) if places else ()
    return Listing(text="\n".join((*lines, "", recipe.text)), language="text", has_prose=True)


@command(LEVEL, "verify", examples=("script verify virtual-ip id=vip ip=10.0.0.9",))
def script_verify(session: Session, script: ScriptName, *values: Value) -> Outcome:
    """Check a recipe, and print what it would add.

    The recipe's preconditions are checked, over ssh on the other nodes. A warning lists any that cannot be checked.
    Nothing is changed.
    """
    made = _made(session, script, values)
    met = [f"ok: {one.text}" for one in made.points if one.is_met]
    told = "".join(f"# {line}\n" for text in (*met, *made.warnings) for line in text.splitlines())
    return Listing(text=told + made.text, language="crm")


@command(LEVEL, "run", examples=("script run virtual-ip id=vip ip=10.0.0.9",), in_web=True)
def script_run(session: Session, script: ScriptName, *values: Value, wait: Wait = False) -> Outcome:
    """Add a service, an address or fencing from a recipe.

    The recipe's resources are added in one commit. If a precondition is not met, nothing is changed; --force turns that
    error into a warning. See hashell-services(7).
    """
    made = _made(session, script, values)
    # A script of the user may give a password any name, by which the log would not know it.
    unnamed = secrets_in(made.edits).difference(secrets_of_command(session.command_line))
    session.command_line = Known(unnamed).masked_free(session.command_line)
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
    is_in_web = session.options.is_in_web
    recipe, cib, status = find_recipe(name, is_in_web=is_in_web), session.applied().cib, session.status()
    nodes = Coverage(cib, status).nodes
    values = values_in(session, recipe, dict(word.partition("=")[::2] for word in words))
    text = recipe.statements(values)
    if UNKNOWN_VERSION in text:
        lack = f"no PostgreSQL. To get it: {how_to_install(own_os_release(), 'postgresql')}"
        installed = f"PostgreSQL {listed(versions)}." if (versions := postgresql_versions()) else lack
        raise Usage(f"{name} needs version=…, because this machine has {installed}")
    statements, found = parse_text(text)
    edits, more = lower(statements, cib, Mode.CREATE, resolver(session))
    origin = TYPED if is_in_web else Origin(text, tuple(statements), name)
    refuse((*found, *more), origin)
    cluster = Cluster(before=cib, after=apply(cib, edits), status=status, nodes=nodes)
    checked, points = check_change(session, cib, cluster.after), tuple[Point, ...]()
    if " ocf:hashell:Url " in text and session.client.software.lower() == PACEMAKER:
        why = "a URL can only be monitored by hashelld, not by Pacemaker"
        checked.objections.append(Diagnostic(Severity.OBJECTION, "older-agent", why, hint="leave out url="))
    asked = [one for one in recipe.preconditions if one.applies(values)]
    if asked and not checked.errors:
        if is_in_web:
            arguments = Known(secrets_in(edits)).masked_free(masked_command(join([name, *words])))
            points, told = check_without_login(recipe, values, cluster, arguments)
        else:
            look = machines_of(session).runner().read
            surveyed = with_boot(survey(asked, values, cluster, look), asked, cluster, look)
            points, told = surveyed.points, list(surveyed.diagnostics())
        for one in told:
            (checked.warnings if one.is_warning else checked.objections).append(one)
    return _Made(
        text=text,
        edits=edits,
        warnings=checked.settle(is_forced=session.options.force, origin=origin),
        points=points,
        next_steps=tuple(filled(step, values) for step in recipe.next_steps),
    )
