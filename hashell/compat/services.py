"""The cluster's resources as rgmanager and Heartbeat know them: services, each with one owner.

A service is a resource that no other contains: a group, a primitive, or a promotable clone, which belongs to the node
where it is promoted. Fencing devices and other clones have no counterpart there.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import IntEnum
from typing import Final

import msgspec

from hashell.session.session import Session
from hashell.status.blocks import is_paused
from hashelld.model.ids import NodeId
from hashelld.policy.active import observed
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


class State(IntEnum):
    """rgmanager's states, with the numbers that are its exit codes."""

    STOPPED = 110
    STARTING = 111
    STARTED = 112
    STOPPING = 113
    FAILED = 114
    RECOVERABLE = 117
    DISABLED = 119

    @property
    def is_active(self) -> bool:
        """Does the service have an owner?"""
        return self in (State.STARTING, State.STARTED, State.STOPPING)


_MACHINES: Final = frozenset({"VirtualDomain", "Xen"})
_CHANGES: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})


class Service(msgspec.Struct, frozen=True, kw_only=True):
    """One service. `name` has rgmanager's prefix: `service:web`, or `vm:guest` for a virtual machine."""

    resource: str
    name: str
    state: State
    owner: NodeId | None
    last_owner: NodeId | None
    changed_s: int
    """When it started or stopped last, in seconds since 1970; 0: unknown."""
    is_managed: bool


def services(session: Session) -> tuple[Service, ...]:
    """All services, by name."""
    situation = observed(session.view())
    found = [_service(situation, item) for item in situation.top if _is_service(item)]
    return tuple(sorted(found, key=lambda one: one.name))


def _is_service(item: Item) -> bool:
    is_clone = item.kind is Kind.CLONE and not item.is_promotable
    return not (is_clone or item.is_removed or any(part.is_device for part in item.primitives()))


def _service(situation: Situation, item: Item) -> Service:
    parts = list(item.primitives())
    serving = [part for part in parts if part.stage is Stage.PROMOTED] if item.is_promotable else parts
    owners = [at for part in serving for at in part.active if not item.is_promotable or _is_promoted(part, at)]
    changes = sorted(_changes(parts))
    stops = [at for _, operation, at in changes if operation == "stop"]
    is_machine = item.agent is not None and item.agent.type in _MACHINES
    return Service(
        resource=item.id,
        name=f"{'vm' if is_machine else 'service'}:{item.id}",
        state=_state(item, parts, is_owned=bool(owners)),
        owner=situation.node_id(owners[0]) if owners else None,
        last_owner=situation.node_id(stops[-1]) if stops else None,
        changed_s=changes[-1][0] // 1000 if changes else 0,
        is_managed=not any(is_paused(situation, part) for part in parts),
    )


def _is_promoted(part: Item, at: int) -> bool:
    return part.stages.get(at) is Stage.PROMOTED and part.pending != "promote"


def _changes(parts: list[Item]) -> Iterator[tuple[int, str, int]]:
    """When something was started or stopped, the operation, and the node."""
    for part in parts:
        for at, results in part.results.items():
            for result in results:
                if result.operation in _CHANGES and not result.is_failed:
                    yield result.ended_ms, result.operation, at


def _state(item: Item, parts: list[Item], *, is_owned: bool) -> State:
    wanted = [part for part in parts if part.target is not Stage.STOPPED]
    if any(part.is_shown_blocked for part in parts):
        return State.FAILED
    if not wanted or item.target is Stage.STOPPED:
        return State.STOPPING if is_owned else State.DISABLED
    if any(part.is_failed for part in wanted):
        return State.RECOVERABLE
    if item.is_promotable:
        is_rising = any(part.pending == "promote" for part in parts)
        return State.STARTED if is_owned else State.STARTING if is_rising else State.STOPPED
    if all(part.active and not part.is_start_pending for part in wanted):
        return State.STARTED
    return State.STARTING if is_owned or any(part.pending for part in wanted) else State.STOPPED
