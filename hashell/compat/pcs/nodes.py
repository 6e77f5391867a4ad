"""`pcs node`: standby, maintenance, attributes and utilization."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Reply, Shown, own
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.values import numbers, put, with_values
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, pairs_of


_NO_CLUSTER: Final = "Unable to get node name: name the nodes, or use --all"
_COMMANDS: Final = {
    ("standby", True): "standby",
    ("standby", False): "online",
    ("maintenance", True): "maintenance",
    ("maintenance", False): "ready",
}


def _switched(job: Job, name: str, *, is_on: bool) -> Reply:
    """Put nodes into a state, or take them out of it."""
    if job.has("--all") and job.words:
        raise PcsUsage("cannot specify both --all and a list of nodes.")
    if not job.is_file:
        return own("node", _COMMANDS[name, is_on], *job.words, "--all" if job.has("--all") else "")
    nodes = [node.id for node in job.cib.nodes] if job.has("--all") else list(job.words)
    if not nodes:
        raise PcsRefused(_NO_CLUSTER)
    cib = job.cib
    for one in [_node(job, node) for node in nodes]:
        cib = put(cib, replace(one, attributes=with_values(one.attributes, {name: "on" if is_on else ""})))
    return Changed(cib)


def standby(job: Job) -> Reply:
    """`node standby [NODE… | --all]`."""
    return _switched(job, "standby", is_on=True)


def unstandby(job: Job) -> Reply:
    """`node unstandby [NODE… | --all]`."""
    return _switched(job, "standby", is_on=False)


def maintenance(job: Job) -> Reply:
    """`node maintenance [NODE… | --all]`."""
    return _switched(job, "maintenance", is_on=True)


def unmaintenance(job: Job) -> Reply:
    """`node unmaintenance [NODE… | --all]`."""
    return _switched(job, "maintenance", is_on=False)


def _node(job: Job, name: str) -> Node:
    found = job.cib.node(NodeId(name))
    if found is None:
        raise PcsRefused(f"Node '{name}' does not appear to exist in configuration")
    return found


def _to_change(job: Job) -> Node:
    if job.has("--name"):
        raise PcsRefused("--name chooses what is shown, and cannot be used with NAME=VALUE")
    return _node(job, job.words[0])


def attribute(job: Job) -> Reply:
    """`node attribute NODE NAME=VALUE…`."""
    found = _to_change(job)
    values = pairs(job.words[1:])
    known = {pair.name for pair in pairs_of(found.attributes)}
    absent = [name for name, value in values.items() if not value and name not in known]
    if absent and not job.is_forced:
        raise PcsRefused(f"attribute: '{absent[0]}' doesn't exist for node: '{found.id}'")
    return Changed(put(job.cib, replace(found, attributes=with_values(found.attributes, values))))


def utilization(job: Job) -> Reply:
    """`node utilization NODE NAME=NUMBER…`."""
    found = _to_change(job)
    values = numbers(list(job.words[1:]))
    return Changed(put(job.cib, replace(found, utilization=with_values(found.utilization, values))))


def listed(job: Job, field: str) -> Shown:
    """The `attributes` or the `utilization` of all nodes, or of the one that is named."""
    wanted, name = job.words[:1], job.value("--name")
    found = [f"Node {field.capitalize()}:"]
    for node in job.cib.nodes:
        sets: tuple[AttributeSet, ...] = getattr(node, field)
        values = [f"{pair.name}={pair.value}" for pair in pairs_of(sets) if name in (None, pair.name)]
        if values and (not wanted or node.id in wanted):
            found.append(f" {node.id}: {' '.join(sorted(values))}")
    return Shown("\n".join(found))
