"""`pcs resource move`, `move-with-constraint`, `ban` and `clear`."""

from __future__ import annotations

import re
from typing import Final

import msgspec

from hashell.compat.pcs.job import Changed, Job, Reply, own, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.foresight import effect_of, nodes_of
from hashell.configuration.lifetimes import lifetime_ms, moment_of
from hashell.planning.expiry import has_expired
from hashelld.cib import moves
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, apply
from hashelld.cib.resources import clone_of, is_promotable, with_members
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Bundle, Clone


_LIFETIME: Final = "lifetime="
_PROMOTED: Final = "Promoted"


class _MoveRequest(msgspec.Struct, frozen=True):
    """A line that moves or bans. The node and the role may be empty, and the lifetime 0."""

    resource: ResourceId
    node: str
    role: str
    lifetime_ms: int

    def command(self, verb: str, *more: str) -> Reply:
        """hashell's own command for it."""
        for_ = ("for", format_duration(self.lifetime_ms)) if self.lifetime_ms else ()
        return own("resource", verb, self.resource, self.node, *for_, *more)


def _read(job: Job, verb: str) -> _MoveRequest:
    lifetime = next((word.removeprefix(_LIFETIME) for word in job.words if word.startswith(_LIFETIME)), "")
    words = [word for word in job.words if not word.startswith(_LIFETIME)]
    if not words:
        raise PcsUsage(f"must specify a resource to {verb}")
    found = resource_in(job.cib, words[0])
    if found is None:
        raise PcsRefused(f"bundle/clone/group/resource '{words[0]}' does not exist")
    node = words[1] if len(words) > 1 else ""
    if node and job.cib.node(NodeId(node)) is None and job.cib.find(node) is None:
        raise PcsRefused(f"Node '{node}' does not appear to exist in configuration")
    clone = clone_of(job.cib, found.id)
    if verb == "move" and clone is not None and is_promotable(job.cib, clone.id):
        raise PcsRefused(f"to move promotable clone resources you must use the promotable clone id ({clone.id})")
    if verb == "move" and (clone is not None or (isinstance(found, Clone) and not is_promotable(job.cib, found.id))):
        raise PcsRefused("cannot move cloned resources")
    if verb != "clear" and isinstance(job.cib.parent_of(found.id), Bundle):
        raise PcsRefused(f"cannot {verb} bundled resources")
    role = _PROMOTED if job.has("--promoted") or job.has("--master") else ""
    if role and not (isinstance(found, Bundle) or (isinstance(found, Clone) and is_promotable(job.cib, found.id))):
        raise PcsRefused("when specifying --promoted you must use the promotable clone id")
    return _MoveRequest(found.id, node, role, _span_ms(lifetime, job.view().now_ms) if lifetime else 0)


def _span_ms(text: str, now_ms: int) -> int:
    """The milliseconds of a lifetime. As in ISO 8601, `5M` is five months, and `PT5M` five minutes."""
    with_p = lifetime_ms(f"P{text}", now_ms)  # pcs lets the P be missing.
    span_ms = with_p if re.match(r"\d+[YM]", text) and with_p else lifetime_ms(text, now_ms) or with_p
    if not span_ms:
        raise PcsRefused(f"'{text}' is not a valid lifetime, use a duration of ISO 8601 such as PT30M")
    return span_ms


def move(job: Job) -> Reply:
    """`resource move ID [NODE]`: it waits for the move. The constraint goes, unless the resource would go back."""
    request = _read(job, "move")
    if job.is_file:
        raise PcsRefused("Specified option '-f' is not supported in this command")
    view = job.view()
    role = request.role or (_PROMOTED if nodes_of(view, request.resource, _PROMOTED) else "")
    before = nodes_of(view, request.resource, role)
    if request.lifetime_ms or not job.software or before == {request.node} or (request.node and not before):
        if job.has("--strict") and request.lifetime_ms:
            raise PcsRefused("--strict cannot be used with a lifetime")
        return move_and_keep(job) if request.role else request.command("move")
    if not before:
        raise PcsRefused(f"It is not possible to move resource '{request.resource}' as it is not running at the moment")
    aimed = msgspec.structs.replace(request, role=role)
    moved = effect_of(view, _constrained(job, aimed, is_ban=not request.node))
    arrived = nodes_of(moved.after, request.resource, role) - before
    if request.node not in arrived and (request.node or not arrived) and (request.role or not role):
        raise PcsRefused(f"Unable to move resource '{request.resource}' using a location constraint. Current "
                         "location of the resource may be affected by some other constraint.")  # fmt: skip
    back = effect_of(moved.after, job.cib).touched
    if job.has("--strict"):
        _refuse_side_effects(request.resource, moved.touched - with_members(job.cib, (request.resource,)), back)
    if not request.node and arrived and back.isdisjoint(with_members(job.cib, (request.resource,))):
        request = msgspec.structs.replace(request, node=min(arrived))  # Without a node, a ban would stay.
    return request.command("move", "--wait")


def _refuse_side_effects(name: str, others: frozenset[str], back: frozenset[str]) -> None:
    if others:
        raise PcsRefused(f"Moving resource '{name}' affects resources: {', '.join(map(repr, sorted(others)))}")
    if back:
        raise PcsRefused(f"Unable to ensure that moved resource '{name}' or other resources will stay on the same node "
                         "after a constraint used for moving it is removed.")  # fmt: skip


def move_and_keep(job: Job) -> Reply:
    """`resource move-with-constraint ID [NODE]`; without a node, it is banned from where it runs."""
    request = _read(job, "move")
    if not job.is_file and not request.role:
        return request.command("move", "" if request.lifetime_ms or not request.node else "--keep")
    return Changed(_constrained(job, request, is_ban=not request.node, doing="moving"))


def ban(job: Job) -> Reply:
    """`resource ban ID [NODE]`."""
    request = _read(job, "ban")
    if not job.is_file and not request.role:
        return request.command("ban")
    return Changed(_constrained(job, request, is_ban=True, doing="banning"))


def _constrained(job: Job, request: _MoveRequest, *, is_ban: bool, doing: str = "moving") -> Cib:
    """The configuration with the constraint. A ban on the target goes, because the resource could not move there."""
    node, *more = (
        (request.node,) if request.node else sorted(nodes_of(job.view(), request.resource, request.role)) or ("",)
    )
    if more:
        raise PcsRefused(f"Resource '{request.resource}' is active in multiple locations: name the node")
    if not node:
        raise PcsRefused(f"You must specify a node when {doing} a stopped resource")
    made = (moves.ban if is_ban else moves.preference)(request.resource, NodeId(node), request.role or "Started")
    end = moment_of(job.view().now_ms + request.lifetime_ms) if request.lifetime_ms else None
    return apply(job.cib, moves.move_edits(job.cib, moves.until(made, end)))


def clear(job: Job) -> Changed:
    """`resource clear ID [NODE]`. As in Pacemaker, --promoted only narrows --expired."""
    request = _read(job, "clear")
    gone = moves.moves_of(job.cib, request.resource, request.node or None)
    if job.has("--expired"):
        expired = (one for one in gone if has_expired(one, job.view().now_ms))
        gone = tuple(one for one in expired if not request.role or moves.is_for_promoted(one))
    return Changed(apply(job.cib, tuple(Delete(one.id) for one in gone)))
