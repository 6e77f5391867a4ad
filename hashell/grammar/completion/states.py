"""The states of nodes and resources for the menu of Tab, and which of them a command is likely to be given."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property
from typing import TYPE_CHECKING, Final

import msgspec

from hashell.errors import HashellError
from hashell.grammar.offers import OfNode, OfResource
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.document import Cib
from hashelld.cib.moves import moves_of
from hashelld.cib.resources import is_promotable, members_of, resource_names_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.history import Role
from hashelld.model.ids import without_number
from hashelld.model.option import parse_boolean
from hashelld.model.wording import counted
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from hashelld.wire.client import StatusIs


if TYPE_CHECKING:
    from hashelld.policy.history.report import InstanceState


ONLINE: Final = "online"
NAMED_MAX: Final = 3


class States:
    """What a cluster reports about its nodes and resources. Each part is worked out when it is first needed."""

    def __init__(self, cib: Cib, status: StatusIs) -> None:
        self.cib = cib
        self.status = status

    @cached_property
    def nodes(self) -> dict[str, str]:
        """Node -> its state, in the words of `status`."""
        attributes, facts = Attributes(self.cib, self.status.wall_ms), Facts(self.status.wall_ms)
        given = {one.id: attributes.resolve(one.attributes, facts) for one in self.cib.nodes}
        found: dict[str, str] = dict.fromkeys(given, "offline")
        found |= {view.node: _node_state(view, dict(given.get(view.node, {}))) for view in self.status.nodes}
        return found | ({self.status.quorum.arbiter: "arbiter"} if self.status.quorum.arbiter else {})

    @cached_property
    def _active(self) -> dict[str, dict[str, InstanceState]] | None:
        """Primitive -> node -> its state there; None while the cluster is not certain where resources run."""
        status = self.status
        if status.dc is None or status.unknown or any(one.unclean or one.pending for one in status.nodes):
            return None
        from hashelld.policy.history.report import instances

        plain = ClusterView(cib=self.cib, has_quorum=status.quorum.has_quorum, now_ms=status.wall_ms, dc=status.dc)
        found: dict[str, dict[str, InstanceState]] = {}
        for one in instances(msgspec.structs.replace(status.view or plain, cib=self.cib, nodes=status.nodes)):
            if one.node is not None and one.role is not Role.STOPPED:
                found.setdefault(without_number(one.resource), {})[one.node] = one
        return found

    @cached_property
    def _failed(self) -> set[str]:
        counts = (one for view in self.status.nodes for one in view.status.failures)
        return {without_number(one.resource) for one in counts if one.count}

    @cached_property
    def moved(self) -> set[str | None]:
        """The resources for which a move or a ban has left a constraint."""
        return {one.resource for one in moves_of(self.cib)}

    @cached_property
    def services(self) -> dict[str, list[str]]:
        """Node -> the resources that are active there; a group or clone counts as one."""
        found: dict[str, list[str]] = {}
        for name in resource_names_of(self.cib):
            for node in self.where(name):
                found.setdefault(node, []).append(name)
        return found

    def where(self, resource: str) -> dict[str, InstanceState]:
        """The nodes on which a resource or a part of it is active, with its state there."""
        active = self._active or {}
        return {node: state for one in self._parts(resource) for node, state in active.get(one, {}).items()}

    def has_failed(self, resource: str) -> bool:
        """Has the resource or a part of it a fail count?"""
        return not self._failed.isdisjoint(self._parts(resource))

    def of_resource(self, resource: str) -> str:
        """`on node1`, `stopped, has failed`; empty if it is not known."""
        if self._active is None or self.cib.find(resource) is None:
            return ""
        nodes = [f"{node}{_remark(state)}" for node, state in self.where(resource).items()]
        named = f"{len(nodes)} nodes" if len(nodes) > NAMED_MAX else " ".join(sorted(nodes))
        primitives = [one for one in self._parts(resource) if not members_of(self.cib, one)]
        on = "on" if all(one in self._active for one in primitives) else "partly on"
        return (f"{on} {named}" if nodes else "stopped") + (", has failed" if self.has_failed(resource) else "")

    def _parts(self, resource: str) -> tuple[str, ...]:
        return resource, *members_of(self.cib, resource)


def _remark(state: InstanceState) -> str:
    if state.busy in ("start", "stop"):
        return " (starting)" if state.busy == "start" else " (stopping)"
    return " (promoted)" if state.role is Role.PROMOTED else ""


def _node_state(view: NodeView, given: dict[str, str]) -> str:
    if not view.online or view.unclean or view.pending:
        return "UNCLEAN" if view.unclean else "pending" if view.pending else "offline"
    switched = (
        name for name in ("maintenance", "standby") if parse_boolean((given | view.status.attributes).get(name, ""))
    )
    return next(switched, ONLINE)


Likely = Callable[[States, str, tuple[str, ...]], bool]
"""(states, a name, the arguments before it) -> does the command make sense for it?"""


def _is_in(*wanted: str) -> Likely:
    return lambda states, node, _before: states.nodes.get(node) in wanted


def _runs_it(states: States, node: str, before: tuple[str, ...]) -> bool:
    return bool(before) and node in states.where(before[0])


def _can_take_it(states: States, node: str, before: tuple[str, ...]) -> bool:
    return states.nodes.get(node) == ONLINE and not _runs_it(states, node, before)


def _runs(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return bool(states.where(resource))


def _is_stopped(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return not states.where(resource)


def _has_failed(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return states.has_failed(resource)


def _has_roles(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return is_promotable(states.cib, resource)


def _was_moved(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return resource in states.moved


def _can_move(states: States, resource: str, _before: tuple[str, ...]) -> bool:
    return states.cib.parent_of(resource) is None and len(states.where(resource)) == 1


LIKELY_NODES: Final[dict[str, Likely]] = {
    "node online": _is_in("standby"),
    "node ready": _is_in("maintenance"),
    "node standby": _is_in(ONLINE),
    "node maintenance": _is_in(ONLINE),
    "node fence": _is_in("UNCLEAN"),
    "node clearstate": _is_in("UNCLEAN"),
    "node delete": _is_in("offline"),
    "cluster remove": _is_in("offline"),
    "cluster replace": _is_in("offline"),
    "cluster start": _is_in("offline", "UNCLEAN"),
    "cluster stop": _is_in(ONLINE, "standby", "maintenance"),
    "resource move": _can_take_it,
    "resource ban": _runs_it,
}
LIKELY_RESOURCES: Final[dict[str, Likely]] = {
    "resource start": _is_stopped,
    "resource why": _is_stopped,
    "resource stop": _runs,
    "resource restart": _runs,
    "resource move": _can_move,
    "resource ban": _runs,
    "resource failback": _can_move,
    "resource clear": _was_moved,
    "resource cleanup": _has_failed,
    "resource failcount": _has_failed,
    "resource promote": _has_roles,
    "resource demote": _has_roles,
}
"""Command -> which names come first. The others are still offered."""


def with_states(found: list[Candidate], scope: Scope, command: str, before: tuple[str, ...]) -> list[Candidate]:
    """The candidates with the states of nodes and resources, and the likely ones first. A CIB file has no states."""
    try:
        states = _states_of(scope.applied().cib, scope.status())
    except HashellError:
        return found
    if not states.status.node:
        return found

    is_ranked = command in LIKELY_NODES or command in LIKELY_RESOURCES

    def is_unlikely(one: Candidate) -> bool:
        table = LIKELY_NODES if isinstance(one, OfNode) else LIKELY_RESOURCES if isinstance(one, OfResource) else {}
        likely = table.get(command)
        return not likely(states, one.text, before) if likely else is_ranked

    subject = before[0] if before and command.startswith("resource ") else ""
    return [_described(one, states, subject) for one in sorted(found, key=is_unlikely)]


def _states_of(cib: Cib, status: StatusIs) -> States:
    """The prompt asks at every key, so the states are kept with the configuration until the status changes."""
    kept = cib.derived(_no_states)
    newest = next((one for one in kept if one.status is status), None) or States(cib, status)
    kept[:] = [newest]
    return newest


def _no_states(_cib: Cib) -> list[States]:
    return []


def _described(candidate: Candidate, states: States, subject: str) -> Candidate:
    if isinstance(candidate, OfResource):
        state = states.of_resource(candidate.text)
        return Candidate(candidate.text, f"{state}: {candidate.description}") if state else candidate
    if isinstance(candidate, OfNode) and candidate.text in states.nodes:
        names = states.services.get(candidate.text, [])
        if subject and candidate.text in states.where(subject):
            names = [subject]
        runs = counted(len(names), "resource") if len(names) > NAMED_MAX else ", ".join(names)
        return Candidate(candidate.text, states.nodes[candidate.text] + (f", runs {runs}" if names else ""))
    return candidate
