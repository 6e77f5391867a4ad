"""The resources that a boot would start, or that systemd runs, without the cluster, as the nodes report them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from shlex import quote
from typing import NamedTuple

from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.policy.active import observed
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import Lack


class Uncontrolled(NamedTuple):
    """One such unit on one node."""

    node: NodeId
    resources: tuple[str, ...]
    is_running: bool
    """Otherwise it is enabled."""
    is_single: bool
    """A second copy does harm: it is no clone, or only some instances may be promoted."""
    text: str
    advice: str


def uncontrolled(
    view: ClusterView, status: StatusIs, fresh: Mapping[NodeId, Sequence[Lack]] | None = None
) -> Iterator[Uncontrolled]:
    """Unmanaged resources are left out: those are started by hand, or by systemd.

    `fresh` has the `enabled_units` of nodes that were asked just now.
    """
    checks = status.online_checks
    enabled = {**{node: check.enabled_units for node, check in checks.items()}, **(fresh or {})}
    told = [(node, one, True) for node, check in checks.items() for one in check.stray_units]
    told += [(node, one, False) for node, units in enabled.items() for one in units]
    if not told:
        return
    situation = observed(view)
    managed = {item.base_id: item for item in situation.primitives() if item.is_managed and not item.is_removed}
    resting = {node.id for node in situation.nodes if node.is_maintenance}
    for node, unit, is_running in told:
        names = tuple(name for name in unit.resources if name in managed)
        if not names or (is_running and node in resting):
            continue
        if is_running:
            text = f"{unit.name} runs on {node}, but the cluster has not started {names[0]} there"
            advice = f"run systemctl stop {quote(unit.name)} on {node}"
        else:
            text = f"{unit.name} is enabled on {node}, so a boot would start {names[0]} there without the cluster"
            advice = f"{unit.mend} on {node}"
        is_single = any(managed[name].clone is None or managed[name].top.is_promotable for name in names)
        yield Uncontrolled(node, names, is_running, is_single, text, advice)
