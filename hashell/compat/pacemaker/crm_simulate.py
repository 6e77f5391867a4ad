"""`crm_simulate`: the state of the cluster, and what it would do next."""

from __future__ import annotations

import os
from collections.abc import Iterator
from typing import Final

from hashell.compat.pacemaker.booth import HANDLER_VARIABLE
from hashell.compat.pacemaker.cib_file import CibFile
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.documents import document_of
from hashell.compat.pacemaker.output import write_output
from hashell.compat.run import Answer
from hashell.planning import whatif
from hashell.planning.engine import briefly, whole_plan
from hashell.planning.forecast.changes import changes_of, steps_of
from hashell.planning.forecast.preview import active, until_idle
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)
from hashelld.answers.cibadmin import section
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.answers.results import score_text
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.tree import text_of
from hashelld.model.action import ActionKind
from hashelld.model.ids import without_number
from hashelld.policy.active import observed
from hashelld.policy.graph import Transition
from hashelld.policy.plan import Plan
from hashelld.policy.simulate import carry_out


_WHAT_IF: Final = "use hashell simulate"
_TICKETS: Final = {
    "grant": ("Granting ticket {}", {"is_granted": True}),
    "revoke": ("Revoking ticket {}", {"is_granted": False}),
    "standby": ("Making ticket {} standby", {"is_standby": True}),
    "activate": ("Activating ticket {}", {"is_standby": False}),
}
_READS: Final = ("scores", "simulate", "attributes", "failcounts", "quiet", "save", *_TICKETS)
OPTIONS: Final = Known(
    flags=WITH_H
    | {"live": "--live-check -L", "scores": "--show-scores -s", "run": "--run -R", "simulate": "--simulate -S"}
    | {"attributes": "--show-attrs -A", "failcounts": "--show-failcounts -c", "quiet": "--quiet -Q"},
    valued={"file": "--xml-file -x", "save": "--save-output -O", "grant": "--ticket-grant -g"}
    | {"revoke": "--ticket-revoke -r", "standby": "--ticket-standby -b", "activate": "--ticket-activate -e"},
    commands=dict.fromkeys(("live", "file"), Command(_READS)),
    usual="live",
    harmless=VERBOSE | {"run": "the transition is always shown"},
    not_offered={
        "--node-up -u --node-down -d --node-fail -f --op-inject -i --op-fail -F --set-datetime -t": _WHAT_IF,
        "--quorum -q --text-fancy --watchdog -w": _WHAT_IF,
        "--save-input -I --save-graph -G --save-dotfile -D --all-actions -a": _WHAT_IF,
        "--in-place -X --xml-pipe -p --show-utilization -U --profile -P --repeat -N --output-as --output-to": _WHAT_IF,
    },
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the state, the scores if asked for, the summary of the next transition, and the state after it."""
    path = options.value("file")
    source = cluster if path is None else CibFile(path)
    view = source.view()
    lines = [] if "quiet" in options else ["Current cluster status:", *_state(view, options)]
    asked = [(_TICKETS[option], name) for option in _TICKETS for name in options.values(option)]
    for (_, state), name in asked:
        view = whatif.ticket(view, name, **state)
    if asked and "quiet" not in options:
        lines += ["Performing Requested Modifications:", *(f"  * {text.format(name)}" for (text, _), name in asked), ""]
    plan = whole_plan(view)
    if "scores" in options:
        lines += ["Allocation Scores:", *_allocation(plan), "", "Promotion Scores:", *_scores(plan), ""]
    lines.append("Transition Summary:")
    for change in changes_of(plan.transition, steps_of(plan.transition)):
        where = " ".join(change.nodes) + (f" -> {change.to}" if change.to else "")
        because = f"  due to {change.reason}" if change.reason else ""
        lines.append(f"  * {change.verb.capitalize():<10} {change.resource or 'node'} ( {where} ){because}")
    if "simulate" in options:
        lines += ["", "Executing Cluster Transition:", *_executed(plan.transition)]
        view = carry_out(view, plan.transition)
        lines += ["", "Revised Cluster Status:", *_state(view, options)]
        lines += _for_booth(view) if HANDLER_VARIABLE in os.environ else ()
    if (saved := options.value("save")) is not None:
        root = source.document()
        section(root, "status").children = section(document_of(view, 0), "status").children
        write_output(saved, text_of(root))
    return Answer("\n".join([*lines, ""]))


def _executed(transition: Transition) -> Iterator[str]:
    """The operations of agents, and fencing. Pacemaker also lists its pseudo actions."""
    for action in transition.actions:
        if action.kind is ActionKind.FENCE:
            yield f"  * Fencing {action.node} ({action.operation})"
        elif action.kind is ActionKind.RESOURCE and action.resource is not None:
            operation = action.operation + (f"={action.interval_ms}" if action.interval_ms else "")
            yield f"  * Resource action: {without_number(action.resource):<15} {operation} on {action.node}"


def _for_booth(view: ClusterView) -> Iterator[str]:
    """The state as Pacemaker 1 printed it. booth's handler `service-runnable` understands no later form."""
    view = briefly(view, lambda: until_idle(view)[1])
    agents = {item.id: item.agent for item in observed(view).primitives()}
    yield "Revised cluster status:"
    for resource, node, role in active(view):
        yield f" {without_number(resource)}\t({agents.get(resource, '')}):\t{role} {node}"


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
