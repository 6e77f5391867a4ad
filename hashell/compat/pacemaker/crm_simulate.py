"""`crm_simulate`: the state of the cluster, and what it would do next."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import Answer
from hashell.planning.changes import changes_of, steps_of
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.model.score import INFINITY
from hashelld.policy.plan import Plan


OPTIONS: Final = Known(
    flags=WITH_H
    | {"live": "--live-check -L", "scores": "--show-scores -s", "run": "--run -R --simulate -S", "quiet": "--quiet -Q"},
    commands={"live": Command(("scores",))},
    usual="live",
    harmless=VERBOSE | {"run": "the transition is always shown", "quiet": "the rest of the output is the same"},
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the state, the promotion scores if asked for, and the summary of the next transition."""
    plan = Plan(cluster.view())
    display = Display(sections=frozenset({"nodes", "resources"}), shows_stopped=True)
    lines = ["Current cluster status:"]
    lines += [f"  {line}" if line else "" for line in as_text(plan.situation, display).split("\n")]
    if "scores" in options:
        lines += ["Promotion Scores:", *_scores(plan), ""]
    lines.append("Transition Summary:")
    for change in changes_of(plan.transition, steps_of(plan.transition)):
        where = " ".join(change.nodes) + (f" -> {change.to}" if change.to else "")
        because = f"  due to {change.reason}" if change.reason else ""
        lines.append(f"  * {change.verb.capitalize():<10} {change.resource or 'node'} ( {where} ){because}")
    return Answer("\n".join([*lines, ""]))


def _scores(plan: Plan) -> list[str]:
    situation = plan.situation
    return [
        f"{item.id} promotion score on {'none' if item.home is None else situation.node_id(item.home)}: "
        f"{'INFINITY' if item.promotion_priority >= INFINITY else item.promotion_priority}"
        for item in situation.items
        if item.parent is not None and item.parent.is_promotable
    ]
