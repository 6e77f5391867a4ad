"""What keeps a node from being rebuilt: in the cluster, and on the machines. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashell.cluster.rebuild.server import Layout, layout_of
from hashell.cluster.ssh.answer import Answer
from hashell.errors import Refused
from hashell.planning.holds import is_postgresql
from hashell.views.layout import one_line
from hashelld.cib.document import Cib
from hashelld.cib.holds import is_hold
from hashelld.cib.moves import is_ban, is_for_promoted, moves_of, placed_as, rebuild_ban
from hashelld.cib.resources import is_promotable, members_of
from hashelld.cib.view import ClusterView
from hashelld.model.agents.databases import PAF, PGSQL
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.resource import Clone
from hashelld.model.score import INFINITY
from hashelld.policy.active import observed
from hashelld.policy.placing.location_scores import apply_locations
from hashelld.policy.state.parameters import parameters


_OLDEST_VERSION: Final = 12
"""The first with standby.signal."""
_WAL_KIB: Final = 64 * 1024
"""A copy needs this much and a tenth of its size for the WAL that is written meanwhile."""
_TIMELINE_DIGITS: Final = 8
"""They begin the name of a WAL file."""
_BY_HAND: Final = "Copy the data by hand: see man hashell-databases."


def database_of(cib: Cib, name: str) -> tuple[ResourceId, ResourceId]:
    """The clone and its PostgreSQL primitive, for the name of either."""
    clone = placed_as(cib, name)
    found = [member for member in members_of(cib, clone) if is_postgresql(cib, member)]
    if len(found) != 1 or not isinstance(cib.find(clone), Clone) or not is_promotable(cib, clone):
        raise Refused(f"{name} is not a promotable clone of PostgreSQL, with the agent {PAF} or {PGSQL}.")
    return clone, ResourceId(found[0])


def bans_of(cib: Cib, clone: ResourceId, node: NodeId) -> list[str]:
    """The constraints that a rebuild removes: its own, and those of `resource ban`, which pgsql also makes."""
    own = rebuild_ban(clone, node).id
    bans: list[str] = [one.id for one in moves_of(cib, clone, node) if is_ban(one) and not is_for_promoted(one)]
    return bans if cib.find(own) is None else [*bans, own]


def layout_on(view: ClusterView, name: str, node: NodeId, *, is_target: bool) -> Layout:
    """The server of a node. For a target, raises `Refused` if the cluster would not stop it and start it again."""
    clone, primitive = database_of(view.cib, name)
    lifted = bans_of(view.cib, clone, node)
    kept = tuple(one for one in view.cib.objects if one.id not in lifted and not is_hold(one))
    situation = observed(replace(view, cib=Cib(kept)))
    apply_locations(situation)
    item = next((one for one in situation.primitives() if one.base_id == primitive), None)
    place = next((one for one in situation.nodes if one.id == node), None)
    if place is None or item is None or item.agent is None:
        raise Refused(f"{clone} cannot run on {node}.")
    obstacles = (
        (place.is_unclean, f"{node} has to be fenced first. See: status"),
        (place.is_pending or place.is_leaving, f"{node} is joining or leaving the cluster. Try again after that."),
        (place.is_maintenance, f"{node} is in maintenance. First run: node ready {node}"),
        (not item.top.is_managed or item.is_disabled, f"{clone} is stopped or not managed. See: resource why {clone}"),
        (
            item.top.table.score(place.index) <= -INFINITY and not _has_failed(view, primitive, node),
            f"A constraint keeps {clone} away from {node}. See: resource why {clone}",
        ),
    )
    if is_target and (why := next((text for applies, text in obstacles if applies), "")):
        raise Refused(why)
    return layout_of(item.agent.type, parameters(situation, item, place.index))


def in_standby(view: ClusterView) -> set[NodeId]:
    """These nodes get a copy, but do not start it. A rolling run keeps a node so until its database is repaired."""
    return {one.id for one in observed(view).nodes if one.is_standby}


def _has_failed(view: ClusterView, primitive: str, node: NodeId) -> bool:
    """Has the primitive a fail count there? A failure may ban it, too, but a rebuild clears that."""
    counts = (count for one in view.nodes if one.node == node for count in one.status.failures)
    return any(without_number(count.resource) == primitive for count in counts)


def is_other_database(primary: Answer, target: Answer) -> bool:
    """Does the target hold data that is no copy of the primary's? Missing or unreadable data does not count."""
    return target.text("identifier") not in ("", primary.text("identifier"))


def can_follow(primary: Answer, target: Answer) -> bool:
    """Has the target a finished copy from an earlier run, and the primary all WAL since the end of that copy?

    A copy from another timeline may have commits that the present primary never got.
    """
    last, oldest = target.text("ready_wal"), primary.text("oldest_wal")
    is_same_timeline = bool(last) and last[:_TIMELINE_DIGITS] == oldest[:_TIMELINE_DIGITS]
    return target.text("ready_identifier") == primary.text("identifier") and is_same_timeline and oldest <= last


def lacking_wal(node: str, primary: Answer) -> str:
    """The warning that the primary may delete WAL which a copy still needs; empty if it keeps some."""
    if primary.number("keeps_wal") != 0:
        return ""
    setting = "wal_keep_segments" if primary.number("version") == _OLDEST_VERSION else "wal_keep_size"
    return (
        f"{node} keeps no WAL for standbys, so under load the copy may fail, or be unable to catch up. "
        f"To prevent that, set {setting} on all nodes, and reload the servers."
    )


def defects(node: str, primary: Answer, target: Answer, *, is_active: bool) -> Iterator[str]:
    """Why the node cannot take a copy. `is_active`: the cluster runs the server there, and can stop it."""
    data, version = target.text("data"), primary.number("version") or 0
    if version < _OLDEST_VERSION:
        yield f"A rebuild needs PostgreSQL {_OLDEST_VERSION} or later. {_BY_HAND}"
    elif target.number("version") != version:
        yield f"{node} has PostgreSQL {target.text('version')}, but the primary has {version}. Install that version."
    if primary.has("tablespaces"):
        yield f"The database has tablespaces, whose old data cannot be set aside. {_BY_HAND}"
    if target.has("mount"):
        yield f"{node}: {target.text('mount')} is a mount point, so the old data cannot be set aside. {_BY_HAND}"
    if target.has("link"):
        yield f"{node}: {target.text('link')} is a link to another directory, which the copy would not use. {_BY_HAND}"
    if target.has("in_use") and not is_active:
        yield f"{node}: a server that the cluster does not manage runs in {data}. Stop it."
    if target.has("no_source"):
        why = one_line(target.text("no_source")).removeprefix("psql: error: ")
        yield f"{node} cannot replicate from the primary: {why}\n  Check its password, and the primary's pg_hba.conf."
    elif target.text("source") != primary.text("identifier"):
        yield f"{node} would replicate from another database than the primary's. Check the address that it connects to."
    needed = (primary.number("size_kib") or 0) * 11 // 10 + _WAL_KIB
    free = (target.number("free_kib") or 0) + (target.number("leftover_kib") or 0)
    if free < needed:
        yield (
            f"{node}: the copy needs {needed // 1024} MiB beside {data}, but only {free // 1024} MiB are free. "
            f"Make room; earlier rebuilds have kept their old data in {data}.old-*."
        )
