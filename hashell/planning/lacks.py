"""What nodes lack for resources and fencing devices, which operations fail for that, and what to do.

- Without a unit or an interface, the start fails and the next node is tried. If the `nic` of IPaddr2 is missing,
  Pacemaker tries no other node.
- Without the agent or a secret of a resource, the node is skipped.
- Without the agent or a secret of a device, or with half of the SBD disks missing, the node cannot fence with that
  device. This matters only if no remaining node can.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import UNANSWERED, UNPROBED, mark_text
from hashelld.model.history import CANNOT_RUN, OCF_ERR_CONFIGURED, OCF_ERR_GENERIC, OCF_ERR_INSTALLED, STARTS, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.model.secrecy.references import SECRETS_DIR
from hashelld.model.wording import by_count, shortened
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import AGENT, INTERFACE, SECRET, UNIT, Lack


if TYPE_CHECKING:
    from hashell.planning.prospects import Prospects

_NAMED_MAX: Final = 4
_ANSWER: Final = "answer"
"""The kind of lack of a node whose agent does not answer for another reason than a file."""
_UNCALLABLE: Final = (AGENT, SECRET, _ANSWER)
"""Without these the daemon cannot call the agent at all."""


class Missing(msgspec.Struct, frozen=True):
    """What one node lacks for some primitives."""

    node: NodeId
    lack: Lack
    resources: tuple[str, ...]
    has_failed: bool = False
    """The first of them has failed there already, which rules the node out until a cleanup."""

    @property
    def text(self) -> str:
        """The node, the thing, and what needs it."""
        lack, names = self.lack, shortened(self.resources, _NAMED_MAX)
        if lack.kind not in (AGENT, UNIT, SECRET, INTERFACE):
            return f"{self.node} cannot run {names}: {lack.why or f'it lacks the {lack.kind} {lack.name}'}"
        thing = f"the {lack.kind} {lack.name}"
        needed = f"which {names} {by_count(len(self.resources), 'needs', 'need')}"
        if lack.kind == INTERFACE and lack.why:  # Its name may be the address for which there is no interface.
            return f"{self.node} has no usable interface for {names} ({lack.why})"
        if lack.why:
            return f"{self.node} cannot use {thing}, {needed} ({lack.why})"
        return f"{self.node} lacks {thing}, {needed}"

    @property
    def advice(self) -> str:
        """What to do."""
        if self.has_failed:
            return f"{self.remedy}, then run resource cleanup {self.resources[0]} {self.node}"
        return self.remedy

    @property
    def is_uncallable(self) -> bool:
        """Is every operation impossible, and not only the start?"""
        return self.lack.kind in _UNCALLABLE

    def rc_of(self, action: Action) -> int:
        """How an action fails. IPaddr2 takes an unknown `nic` for a wrong parameter.

        The other address agents of its package are taken to do the same.
        """
        if self.lack.kind != INTERFACE:
            return OCF_ERR_INSTALLED
        if self.lack.why:
            return OCF_ERR_GENERIC
        return (
            OCF_ERR_CONFIGURED
            if action.agent is not None and action.agent.provider == "heartbeat"
            else OCF_ERR_INSTALLED
        )

    @property
    def remedy(self) -> str:
        """How the node gets what it lacks."""
        node, kind, name = self.node, self.lack.kind, self.lack.name
        if kind == SECRET:
            path = f"{SECRETS_DIR}/{name}"
            return f"on a node that has it, run cluster copy {shlex.quote(path)} {node}"
        if kind == UNIT and self.lack.why:
            return f"on {node}, repair the unit, or run systemctl unmask {shlex.quote(name)} if it is masked"
        if kind == UNIT:
            return f"install {name} on {node}, and run systemctl daemon-reload there"
        if kind == AGENT:
            return f"install {name} on {node}, or copy it there with cluster copy PATH {node}"
        if kind == INTERFACE:
            return f"bring the interface up on {node}; ip address shows what is there"
        return f"correct that on {node}"


class Lacks:
    """What the nodes say that they lack. A node that says nothing is taken to have everything."""

    def __init__(self, status: StatusIs, more: Mapping[NodeId, Sequence[Lack]] | None = None) -> None:
        checks = status.checks
        self._status = status
        self._told = [(node, lack) for node in sorted(checks) for lack in checks[node].lacks]
        found = [*self._told, *((node, lack) for node, lacks in (more or {}).items() for lack in lacks)]
        self._gravest: dict[tuple[str, str], Lack] = {}
        for node, lack in sorted(found, key=lambda pair: pair[1].kind not in _UNCALLABLE):
            for name in lack.resources:
                self._gravest.setdefault((node, name), lack)
        self.nodes = frozenset(node for node, _ in found)
        """The nodes that lack anything."""
        self._failed = {
            (view.node, str(without_number(one.resource)))
            for view in status.nodes
            if view.node in self.nodes
            for one in view.status.operations
            if one.is_failed or one.rc in CANNOT_RUN
            if one.status is not OpStatus.ERROR or one.operation != "monitor"  # The node repeats such a probe itself.
        }

    @property
    def gaps(self) -> dict[NodeId, str]:
        """The online nodes that may lack more than they say, each with the reason."""
        found = {}
        for node, check in self._status.online_checks.items():
            if not check.is_current:
                found[node] = f"{node} has not finished checking its agents, units, secrets and disks"
            elif check.unlisted:
                found[node] = f"more is missing on {node} than its daemon can report"
        return found

    def of(self, node: str, resource: str) -> Missing | None:
        """What a node lacks for a primitive or one of its instances."""
        name = without_number(resource)
        lack = self._gravest.get((node, name))
        return None if lack is None else self._missing(NodeId(node), lack, (name,))

    def against(self, action: Action) -> Missing | None:
        """What makes an action fail. The probe and the stop of a fencing device call no agent."""
        if action.kind is not ActionKind.RESOURCE or action.operation == "notify":
            return None
        found = self.of(action.node or "", action.resource or "")
        if found is None or action.operation in STARTS:
            return found
        is_device = action.agent is not None and action.agent.standard == "stonith"
        return found if found.is_uncallable and not is_device else None

    def against_moves(
        self, before: Iterable[tuple[str, str, str]], after: Iterable[tuple[str, str, str]]
    ) -> tuple[Missing, ...]:
        """What makes the way from one placement to another fail. Each lists resource, node and role."""
        old, new = set(before), set(after)
        active = {(name, node) for name, node, _ in old}
        found = ((self.of(node, name), (name, node) in active) for name, node, _ in sorted(old ^ new))
        return tuple(dict.fromkeys(one for one, ran in found if one and (not ran or one.is_uncallable)))

    def that_matter(self, cib: Cib, prospects: Prospects) -> Iterator[Missing]:
        """What the nodes say that they lack for the resources that they may get, and the devices that they may call."""
        online = {view.node for view in self._status.nodes if view.online}
        for node, lack in (pair for pair in self._told if pair[0] in online):
            wanted = (name for name in lack.resources if lack.kind == SECRET or prospects.is_wanted(name))
            if names := tuple(one for one in wanted if prospects.may_get(node, one) or self._may_call(cib, node, one)):
                yield self._missing(node, lack, names)

    def _may_call(self, cib: Cib, node: NodeId, name: str) -> bool:
        """Any full node may be DC, and then calls the devices of the others, wherever these are allowed to run."""
        from hashelld.takeover.devices import configured_devices
        from hashelld.takeover.hosts import assume, reach_of

        device = next((one for one in configured_devices(cib) if one.id == name), None)
        if device is None or node in self._status.quorum.remotes:
            return False
        others = (view.node for view in self._status.nodes if view.node != node)
        return any(reach_of(device.agent, assume(device.agent), device.parameters, other) for other in others)

    def _missing(self, node: NodeId, lack: Lack, resources: tuple[str, ...]) -> Missing:
        return Missing(node, lack, resources, (node, resources[0]) in self._failed)


def with_unanswered(status: StatusIs, more: Mapping[NodeId, Sequence[Lack]]) -> dict[NodeId, Sequence[Lack]]:
    """These lacks, and those of the nodes on which an agent refuses or cannot be run. A stop would fail there."""
    found = dict(more)
    for view in (view for view in status.nodes if view.online):
        for mark in (one for one in view.status.operations if one.operation in (UNANSWERED, UNPROBED) and one.cause):
            name, why = without_number(mark.resource), mark_text(mark, view.node)
            found[view.node] = (*found.get(view.node, ()), Lack(kind=_ANSWER, name=name, resources=(name,), why=why))
    return found
