"""The cluster's units that systemd starts or runs without the cluster, as the nodes report them."""

from __future__ import annotations

from collections.abc import Iterator
from shlex import quote
from typing import NamedTuple

from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.policy.active import observed
from hashelld.wire.client import StatusIs


class Uncontrolled(NamedTuple):
    """One such unit on one node."""

    node: NodeId
    resources: tuple[str, ...]
    is_running: bool
    """Otherwise it is enabled."""
    is_single: bool
    """It is no clone, so a second copy does harm."""
    text: str
    advice: str


def uncontrolled(view: ClusterView, status: StatusIs) -> Iterator[Uncontrolled]:
    """Unmanaged resources are left out: those are started by hand, or by systemd."""
    checks = status.online_checks
    told = [(node, one, True) for node, check in checks.items() for one in check.stray_units]
    told += [(node, one, False) for node, check in checks.items() for one in check.enabled_units]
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
            advice = f"run systemctl disable {quote(unit.name)} on {node}"
            if not unit.why.startswith(("/etc/", "/run/systemd/generator.late/")):
                advice = f"on {node}, change what creates {unit.why}, such as /etc/fstab or PostgreSQL's start.conf"
        yield Uncontrolled(node, names, is_running, managed[names[0]].clone is None, text, advice)
