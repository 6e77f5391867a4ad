"""The part of the configuration that agents write: facts about data, such as which copy is the newest.

An earlier configuration has earlier facts. If they came back, the cluster could promote old data (hashelld-safety(7),
What agents wrote is not rolled back).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, TypeGuard

import msgspec

from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.edit import Delete, Edit, Put, apply
from hashelld.cib.holds import with_marks
from hashelld.cib.moves import is_rebuild_ban, placed_as
from hashelld.cib.resources import members_of
from hashelld.cib.values import Name, changed_values, values_of, with_values
from hashelld.model.constraint import Location
from hashelld.model.ids import ResourceId
from hashelld.model.node import Node
from hashelld.model.pattern import pattern
from hashelld.model.score import PROMOTION_SCORE


REMEMBERED_MAX: Final = 2_000
_ATTRIBUTE: Final = pattern(rf"{PROMOTION_SCORE}(.+)|(.+)-data-status|((?:hana|lpa)_[a-z0-9]{{3}})_.+")
_PROPERTY: Final = pattern(r"(.+)_REPL_INFO|(hana_[a-z0-9]{3})_.+")
DRBD_BAN: Final = "drbd-fence-by-handler-"
"""Begins the id of the constraint with which DRBD keeps an outdated copy from being promoted."""


class Kept(msgspec.Struct, frozen=True):
    """A configuration with the present values of agents, and those of them that it had otherwise, for people."""

    cib: Cib
    names: tuple[str, ...]


def usual_writer(item: Object, name: Name) -> str:
    """The resource whose agent is known to write a value of this name; empty for other names."""
    known = _ATTRIBUTE if isinstance(item, Node) else _PROPERTY if isinstance(item, Properties) else None
    found = None if known is None else known.fullmatch(name[1])
    return "" if found is None else next(group for group in found.groups() if group)


def usual_agent(before: Cib, edits: tuple[Edit, ...]) -> str:
    """The resource whose agent has probably made a commit: it changes nothing but values with names of that agent."""
    if len(edits) != 1 or not isinstance(edits[0], Put):
        return ""
    item = edits[0].object
    writers = {usual_writer(item, name) for name in changed_values(before.find(key_of(item)), item)}
    return writers.pop() if len(writers) == 1 else ""


def with_writers(
    by_agents: dict[str, bool], before: Cib, edits: tuple[Edit, ...], *, is_agent: bool, is_tool: bool
) -> dict[str, bool]:
    """Whether an agent has written each value last, after one more commit.

    Others' values are noted only if they have a usual name of agents. With `is_tool`, such a value counts as an
    agent's: hooks and handlers call `crm_attribute`, too.
    """
    after = by_agents
    for item in (edit.object for edit in edits if isinstance(edit, Put)):
        for name in changed_values(before.find(key_of(item)), item):
            key, is_usual = _key(item, name), bool(usual_writer(item, name))
            if is_agent or is_usual or key in after:
                after = dict(after) if after is by_agents else after
                after.pop(key, None)
                if is_agent or is_usual:
                    after[key] = is_agent or is_tool
    return after if len(after) <= REMEMBERED_MAX else dict(list(after.items())[-REMEMBERED_MAX:])


def keeping(now: Cib, wanted: Cib, by_agents: Mapping[str, bool], *, is_earlier: bool, sets_bans: bool = False) -> Kept:
    """The wanted configuration, but with what agents have written as it is now.

    A file may set a value with a usual name of agents if it is new, or if a user has set it last. An earlier version
    of the cluster (`is_earlier`) may not. With `sets_bans`, the change may be that of DRBD's handler itself.
    """
    lifted = [] if sets_bans else _lifted_bans(now, wanted)
    wanted = apply(wanted, tuple(map(Delete, lifted)))
    edits: list[Edit] = []
    names = [f"the removal of {name}" for name in lifted]
    follower: str | None = None
    for item in reversed(now.objects):
        before, follower = follower, key_of(item) if wanted.find(key_of(item)) else follower
        other = wanted.find(key_of(item))
        if other is None and isinstance(item, Properties):
            other = Properties(id=item.id, kind=item.kind)
        if _is_ban(item) and (other is None or not sets_bans):
            ban = msgspec.structs.replace(item, resource=_same_resource(item, now, wanted))
            if ban.resource and ban != other:
                edits.append(Put(ban, before))
                names.append(item.id)
            continue
        if other is None or other == item or type(other) is not type(item):
            continue
        given = values_of(other)
        values = {
            name: value
            for name, value in changed_values(other, item).items()
            if _stays(item, name, by_agents, is_offered=name in given and not is_earlier)
        }
        if values:
            edits.append(Put(_with_kept(item, other, values), before))
            names += (name if isinstance(item, Properties) else f"{name} of {item.id}" for _, name in values)
    edits += (_unscored(node) for node in wanted.nodes if is_earlier and now.node(node.id) is None)
    return Kept(apply(wanted, tuple(reversed(edits))), tuple(sorted(names)))


def without_bans(cib: Cib) -> Cib:
    """The configuration without holds and the bans of DRBD and rebuilds. An old one may rule out the current copy."""
    return with_marks(Cib(tuple(one for one in cib.objects if not _is_ban(one))), {})


def _unscored(node: Node) -> Put:
    """A node that was deleted comes back without what agents knew of its data then."""
    return Put(with_values(node, {name: None for name in values_of(node) if usual_writer(node, name)}))


def _stays(item: Object, name: Name, by_agents: Mapping[str, bool], *, is_offered: bool) -> bool:
    by_agent = by_agents.get(_key(item, name))
    is_free = by_agent is False or name not in values_of(item)
    return bool(by_agent or (usual_writer(item, name) and not (is_offered and is_free)))


def _with_kept(item: Object, other: Object, values: dict[Name, str | None]) -> Object:
    """If only the order of the values would differ in the end, the object stays as it is."""
    result = with_values(other, values)
    without = dict.fromkeys(values)
    return item if with_values(result, without) == with_values(item, without) else result


def _is_ban(item: Object) -> TypeGuard[Location]:
    """The constraint of a rebuild is a fact about data, too."""
    return (isinstance(item, Location) and item.id.startswith(DRBD_BAN)) or is_rebuild_ban(item)


def _lifted_bans(now: Cib, wanted: Cib) -> list[str]:
    """The wanted bans that the cluster does not have. One that comes with a new resource is all that is known of it."""
    bans = filter(_is_ban, wanted.objects)
    return [one.id for one in bans if now.find(one.id) is None and _same_resource(one, wanted, now)]


def _same_resource(ban: Location, cib: Cib, other: Cib) -> ResourceId | None:
    """The resource of a ban in another configuration, where its clone may have another name."""
    name = ban.resource or ""
    if other.find(name) is not None:
        return ban.resource
    return next((placed_as(other, one) for one in members_of(cib, name) if other.find(one) is not None), None)


def _key(item: Object, name: Name) -> str:
    return f"{key_of(item)} {name[0]} {name[1]}"
