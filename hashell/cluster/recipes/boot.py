"""The precondition that all recipes have: no boot of a node starts what the recipe adds."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from hashell.cluster.deep_check.run import enabled_on
from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.recipe import Precondition
from hashell.cluster.recipes.survey import Look, Point, Result, Survey
from hashell.cluster.ssh.at_once import on_each
from hashelld.agents.needs import services_of
from hashelld.cib.resources import effective_agent, parameters_of
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed
from hashelld.wire.self_check import Lack


_ALSO_ASK: Final = frozenset({"unit-off", "postgresql-off", "disk", "drbd-device"})
"""These need no hashell on the node, but know only the usual names. What they find is not said twice."""


def with_boot(surveyed: Survey, preconditions: Sequence[Precondition], cluster: Cluster, look: Look) -> Survey:
    """Add the check that no boot starts the new resources. It is required if the recipe needs fencing.

    `preconditions` are those of the survey's points.
    """
    cib = cluster.after
    added = (one for one in cib.resources if isinstance(one, Primitive) and cluster.before.find(one.id) is None)
    agents = ((one, effective_agent(cib, one)) for one in added)
    services = services_of((one.id, agent, parameters_of(cib, one)) for one, agent in agents if agent is not None)
    asking = (point for one, point in zip(preconditions, surveyed.points, strict=True) if one.term in _ALSO_ASK)
    if not services or any(result.state == "unmet" for point in asking for result in point.results):
        return surveyed
    nodes = [node for node in cluster.nodes if node not in surveyed.unseen]
    is_hashelld = cluster.status.view is None or not cluster.status.view.is_of_pacemaker
    answers = on_each(nodes, lambda node: enabled_on(partial(look, node), services, expects_guard=is_hashelld))
    results = [result for node, answer in answers.items() for result in _results(node, answer)]
    results += (Result(state="unchecked", node=node, why=why) for node, why in surveyed.unseen.items())
    has_data = any(one.term == "fencing" for one in preconditions)
    point = Point(text=f"no boot starts {listed(services, 'or')}", is_required=has_data, results=tuple(results))
    return Survey((*surveyed.points, point), surveyed.unseen)


def _results(node: str, answer: tuple[Lack, ...] | str) -> Iterator[Result]:
    if isinstance(answer, str):
        yield Result(state="unchecked", node=node, why=answer)
    elif not answer:
        yield Result(state="met", node=node)
    else:
        for one in answer:
            why = f"{one.name} is enabled, so a boot would start {one.resources[0]} without the cluster"
            yield Result(state="unmet", node=node, why=why, advice=f"only the cluster may start it: {one.mend}")
