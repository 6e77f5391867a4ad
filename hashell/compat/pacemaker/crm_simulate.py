"""`crm_simulate`: the state of the cluster, and what it would do next."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cib_file import CibFile
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import Answer
from hashell.planning.changes import changes_of, steps_of
from hashell.planning.engine import whole_plan
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.answers.results import score_text
from hashelld.cib.view import ClusterView
from hashelld.policy.active import observed
from hashelld.policy.plan import Plan
from hashelld.policy.simulate import carry_out


_WHAT_IF: Final = "use hashell simulate"
OPTIONS: Final = Known(
    flags=WITH_H
    | {"live": "--live-check -L", "scores": "--show-scores -s", "run": "--run -R", "simulate": "--simulate -S"}
    | {"attributes": "--show-attrs -A", "failcounts": "--show-failcounts -c", "quiet": "--quiet -Q"},
    valued={"file": "--xml-file -x"},
    commands=dict.fromkeys(("live", "file"), Command(("scores", "simulate", "attributes", "failcounts", "quiet"))),
    usual="live",
    harmless=VERBOSE | {"run": "the transition is always shown"},
    not_offered={
        "--node-up -u --node-down -d --node-fail -f --op-inject -i --op-fail -F --set-datetime -t": _WHAT_IF,
        "--quorum -q --text-fancy": _WHAT_IF,
        "--ticket-grant -g --ticket-revoke -r --ticket-standby -b --ticket-activate -e --watchdog -w": _WHAT_IF,
        "--save-input -I --save-output -O --save-graph -G --save-dotfile -D --all-actions -a": _WHAT_IF,
        "--in-place -X --xml-pipe -p --show-utilization -U --profile -P --repeat -N --output-as --output-to": _WHAT_IF,
    },
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the state, the scores if asked for, the summary of the next transition, and the state after it."""
    path = options.value("file")
    view = (cluster if path is None else CibFile(path)).view()
    plan = whole_plan(view)
    lines = [] if "quiet" in options else ["Current cluster status:", *_state(view, options)]
    if "scores" in options:
        lines += ["Allocation Scores:", *_allocation(plan), "", "Promotion Scores:", *_scores(plan), ""]
    lines.append("Transition Summary:")
    for change in changes_of(plan.transition, steps_of(plan.transition)):
        where = " ".join(change.nodes) + (f" -> {change.to}" if change.to else "")
        because = f"  due to {change.reason}" if change.reason else ""
        lines.append(f"  * {change.verb.capitalize():<10} {change.resource or 'node'} ( {where} ){because}")
    if "simulate" in options:
        lines += ["", "Revised Cluster Status:", *_state(carry_out(view, plan.transition), options)]
    return Answer("\n".join([*lines, ""]))


def _state(view: ClusterView, options: Options) -> list[str]:
    sections = frozenset({"nodes", "resources", *(name for name in ("attributes", "failcounts") if name in options)})
    text = as_text(observed(view), Display(sections=sections, shows_stopped=True))
    return [f"  {line}" if line else "" for line in text.split("\n")]


def _allocation(plan: Plan) -> list[str]:
    situation = plan.situation
    return [
        f"pcmk__native_allocate: {item.id} allocation score on {node.id}: {score_text(item.table.score(node.index))}"
        for item in situation.primitives()
        for node in situation.nodes
        if item.table.allows(node.index)
    ]


def _scores(plan: Plan) -> list[str]:
    situation = plan.situation
    return [
        f"{item.id} promotion score on {'none' if item.home is None else situation.node_id(item.home)}: "
        f"{score_text(item.promotion_priority)}"
        for item in situation.items
        if item.parent is not None and item.parent.is_promotable
    ]
