"""The stop of `resource restart`: how it is written, and how the shell or the DC takes it back."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final, TypeGuard

from msgspec.structs import replace

from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.moves import PREFER, ban, is_ban, node_of
from hashelld.cib.resources import containers_of, is_to_stop
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Resource, value_of, with_value


TARGET_ROLE: Final = "target-role"
RESTARTING: Final = "STOPPED"
"""The target-role during a restart. Clusters ignore the case, and every tool's own stop writes "Stopped".

So a stop that someone orders meanwhile is a change, which the restart can see and keep. Unlike another attribute, this
needs no further access rights.
"""
_SUFFIX: Final = "-restart"


def restart_ban(resource: ResourceId, node: NodeId) -> Location:
    """The constraint that stops one instance. It has its own id, so the administrator's constraints stay."""
    usual = ban(resource, node)
    return replace(usual, id=ConstraintId(f"{usual.id}{_SUFFIX}"))


def pin_id(resource: str, node: str, owner: str, *, is_promoted: bool) -> ConstraintId:
    """The name of a pin: a constraint of one restart that brings a resource, or its promoted role, back to its node."""
    return ConstraintId(f"{PREFER}{resource}{'-promoted' if is_promoted else ''}-{owner}-on-{node}{_SUFFIX}")


def is_pin(item: Object | None) -> TypeGuard[Location]:
    """Is this such a constraint? It outlasts the stop, until everything has started again."""
    return isinstance(item, Location) and item.id.startswith(PREFER) and item.id.endswith(f"{node_of(item)}{_SUFFIX}")


def target_role_of(item: Object | None) -> str | None:
    """The target-role of a resource, as it is written."""
    return value_of(item.meta, TARGET_ROLE) if isinstance(item, Resource) else None


def is_restart_stop(item: Object | None) -> bool:
    """Is this the ban of a restart, or a resource with the target-role of one?"""
    if isinstance(item, Location):
        return is_ban(item) and item.id.endswith(_SUFFIX)
    return target_role_of(item) == RESTARTING


def restarting(cib: Cib, name: str) -> str | None:
    """The resource or container whose restart keeps a resource stopped; None if a user has stopped it, too."""
    stopped = [each for each in (name, *containers_of(cib, name)) if is_to_stop(cib.find(each))]
    return stopped[-1] if stopped and all(is_restart_stop(cib.find(each)) for each in stopped) else None


def ending_edits(before: Cib, now: Cib, names: Iterable[str]) -> tuple[Edit, ...]:
    """The edits that end the stop in these objects. What others have changed since `before` stays."""
    edits: list[Edit] = []
    for name in names:
        item = now.find(name)
        if not is_restart_stop(item):
            continue
        if isinstance(item, Resource):
            meta = with_value(item.meta, TARGET_ROLE, target_role_of(before.find(name)))
            edits.append(Put(replace(item, meta=meta)))
        else:
            edits.append(Delete(name))
    return tuple(edits)


def unpinning_edits(cib: Cib, names: Iterable[str]) -> tuple[Edit, ...]:
    """The edits that delete the pins among these objects."""
    return tuple(Delete(name) for name in names if is_pin(cib.find(name)))
