"""The preconditions of a recipe for a user of the web page, for whom nobody logs in to the nodes.

The configuration is checked as in the shell. Of the machines, only what the daemons report is known.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final, NoReturn

from msgspec.structs import replace

from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.facts import Unknown
from hashell.cluster.recipes.recipe import Recipe
from hashell.cluster.recipes.survey import Point, survey
from hashell.cluster.recipes.vocabulary import TERMS
from hashell.cluster.ssh.script import Script
from hashell.planning.lacks import Lacks
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.resources import effective_agent
from hashelld.model.resource import Primitive
from hashelld.wire.self_check import AGENT, UNIT


_NO_LOGIN: Final = "the web server does not log in to the nodes"
_FOR_START: Final = frozenset({"address", "agent", "program", "driver", "file", "folder", "booth-user", "unit-off"})
"""If one of these does not hold, a service without data only fails to start. Any other may protect data."""


def needs_shell(recipe: Recipe) -> bool:
    """Could data be lost if the nodes are not checked? A recipe that needs fencing has data."""
    needed = {one.term for one in recipe.preconditions if one.is_required}
    on_nodes = {term for term in needed if TERMS[term].on_node}
    return bool(on_nodes if "fencing" in needed else on_nodes - _FOR_START)


def check_without_login(
    recipe: Recipe, values: Mapping[str, str], cluster: Cluster, arguments: str
) -> tuple[tuple[Point, ...], list[Diagnostic]]:
    """The results, and what is unmet or was not checked. `arguments` are those of `script run`, without secrets."""
    surveyed = survey(recipe.preconditions, values, cluster, _no_login)
    found = [*surveyed.of_points(), *_lacking_agents(recipe, values, cluster)]
    unchecked = [one.text for one in surveyed.points if any(result.why == _NO_LOGIN for result in one.results)]
    if not unchecked:
        return surveyed.points, found
    text = f"{_NO_LOGIN}, so this was not checked: {'; '.join(unchecked)}"
    told = Diagnostic(Severity.WARNING, "not-checked", text, hint=f"on a node, run: hashell script verify {arguments}")
    if needs_shell(recipe):
        hint = f"data can be lost if that does not hold. On a node, run: hashell script run {arguments}"
        told = replace(told, severity=Severity.OBJECTION, hint=hint)
    return surveyed.points, [*found, told]


def _no_login(_node: str, _script: Script) -> NoReturn:
    raise Unknown(_NO_LOGIN)


def _lacking_agents(recipe: Recipe, values: Mapping[str, str], cluster: Cluster) -> Iterator[Diagnostic]:
    """A daemon looks only for the agents that are configured, so it knows of those that other resources use."""
    lacks, cib = Lacks(cluster.status), cluster.before
    users = {str(effective_agent(cib, one)): one.id for one in cib.resources if isinstance(one, Primitive)}
    for one in (one for one in recipe.preconditions if one.term == "agent"):
        severity = Severity.OBJECTION if one.is_required else Severity.WARNING
        for node in cluster.nodes:
            missing = lacks.of(node, users.get(one.with_values(values)[0], ""))
            if missing and missing.lack.kind in (AGENT, UNIT):
                yield Diagnostic(severity, "precondition", missing.text, hint=missing.advice)
