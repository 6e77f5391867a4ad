"""Check the preconditions of a recipe: in the configuration, and on the machine of every node that can be reached.

What could not be checked neither passes nor fails: it is reported as not checked, with the reason.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Final, Literal, TypeVar

import msgspec

from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.facts import Facts, Unknown, Unmet
from hashell.cluster.recipes.recipe import THIS_NODE, Precondition
from hashell.cluster.recipes.vocabulary import TERMS
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.script import Script
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.model.wording import listed


ROUNDS_MAX: Final = 24
"""Rounds of questions to one node. Each level of includes takes up to two."""

_More = TypeVar("_More")

Look = Callable[[str, Script], Answer]
"""Runs a script that only reads on a node."""


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """What a check found on one node or, without a node, in the cluster."""

    state: Literal["met", "unmet", "unchecked"]
    node: str = ""
    why: str = ""
    advice: str = ""


class Point(msgspec.Struct, frozen=True, kw_only=True):
    """A precondition with its results, as --json shows it."""

    text: str
    is_required: bool
    results: tuple[Result, ...]

    @property
    def is_met(self) -> bool:
        """Was it checked everywhere, and does it hold?"""
        return bool(self.results) and all(result.state == "met" for result in self.results)


class Survey(msgspec.Struct, frozen=True):
    """The results of all preconditions."""

    points: tuple[Point, ...]
    unseen: dict[str, str]
    """The nodes on which nothing could be checked, and why."""

    def diagnostics(self) -> Iterator[Diagnostic]:
        """What is unmet or was not checked. The same finding on several nodes, or of several points, is told once."""
        yield from self.of_points()
        for (why, _), on in _by_nodes(dict.fromkeys(self.unseen.items())):
            hint = "script show lists what each node needs; script verify on a node checks that node"
            yield Diagnostic(Severity.WARNING, "not-checked", f"nothing was checked {on}: {why}", hint=hint)

    def of_points(self) -> Iterator[Diagnostic]:
        """The same without the nodes on which nothing could be checked."""
        unmet: dict[tuple[str, str], tuple[bool, str]] = {}
        unchecked: dict[tuple[str, str], list[str]] = {}
        for point in self.points:
            for result in point.results:
                if result.state == "unmet":
                    unmet.setdefault((result.node, result.why), (point.is_required, result.advice))
                elif result.state == "unchecked" and result.node not in self.unseen:
                    unchecked.setdefault((result.node, result.why), []).append(point.text)
        for (why, (is_required, advice)), on in _by_nodes(unmet):
            severity = Severity.OBJECTION if is_required else Severity.WARNING
            yield Diagnostic(severity, "precondition", f"{on}: {why}" if on else why, hint=advice)
        for (why, texts), on in _by_nodes({key: tuple(texts) for key, texts in unchecked.items()}):
            hint = "\n  ".join(f"check that {text}" for text in texts)
            yield Diagnostic(Severity.WARNING, "not-checked", f"{on}: {why}" if on else why, hint=hint)


def survey(preconditions: Sequence[Precondition], values: Mapping[str, str], cluster: Cluster, look: Look) -> Survey:
    """Check all preconditions. The nodes are not asked about one that the configuration has refuted."""
    results: dict[Precondition, list[Result]] = {one: [] for one in preconditions if one.applies(values)}
    for one, found in results.items():
        if check := TERMS[one.term].in_cluster:
            found.append(_result(one, values, partial(check, cluster, *one.with_values(values)))[0])
    asked = [one for one, found in results.items() if TERMS[one.term].on_node and _holds(found)]
    visits = on_each(cluster.nodes, partial(_visit, asked, values, look))
    for at, one in enumerate(asked):
        seen = {node: visit.found[at] for node, visit in visits.items()}
        results[one] += (result for result, _ in seen.values())
        if compare := TERMS[one.term].between_nodes:
            told = {node: value for node, (_, value) in seen.items()}
            compared, _ = _result(one, values, partial(compare, told, *one.with_values(values)))
            results[one] += [compared] if compared.state == "unmet" else []
    points = (
        Point(text=one.sentence(values), is_required=one.is_required, results=tuple(found))
        for one, found in results.items()
    )
    return Survey(tuple(points), {node: visit.failure for node, visit in visits.items() if visit.failure})


class _Visit(msgspec.Struct, frozen=True):
    """The result of each precondition on a node, with what its check returned."""

    found: list[tuple[Result, str | None]]
    failure: str = ""


def _visit(asked: Sequence[Precondition], given: Mapping[str, str], look: Look, node: str) -> _Visit:
    facts, values = Facts(node), {**given, THIS_NODE: node}
    checks = [(one, check) for one in asked if (check := TERMS[one.term].on_node)]
    try:
        for _login in range(ROUNDS_MAX):
            os_release = facts.os_release() if checks else ""
            found = [
                _result(one, values, partial(do, facts, *one.with_values(values)), node, os_release)
                for one, do in checks
            ]
            if (script := facts.script()) is None:
                return _Visit(found)
            facts.learn(look(node, script))
        failure = "its configuration files include too many others"
    except Unknown as unknown:
        failure = str(unknown)
    return _Visit([(Result(state="unchecked", node=node, why=failure), None)] * len(asked), failure)


def _result(
    one: Precondition, values: Mapping[str, str], check: Callable[[], str | None], node: str = "", os_release: str = ""
) -> tuple[Result, str | None]:
    try:
        return Result(state="met", node=node), check()
    except Unmet as unmet:
        return Result(state="unmet", node=node, why=str(unmet), advice=one.remedy(values, os_release)), None
    except Unknown as unknown:
        return Result(state="unchecked", node=node, why=str(unknown)), None


def _holds(results: Sequence[Result]) -> bool:
    return all(result.state != "unmet" for result in results)


def _by_nodes(found: Mapping[tuple[str, str], _More]) -> Iterator[tuple[tuple[str, _More], str]]:
    """For findings by node and reason: each reason with what belongs to it, and `on NODES` or, for none, nothing."""
    nodes: dict[tuple[str, _More], list[str]] = {}
    for (node, why), more in found.items():
        nodes.setdefault((why, more), []).extend([node] if node else [])
    return ((key, f"on {listed(names)}" if names else "") for key, names in nodes.items())
