"""`pcs resource move`, `move-with-constraint`, `ban` and `clear`."""

from __future__ import annotations

import re
import time
from typing import Final

import msgspec

from hashell.compat.pcs.job import Changed, Job, Reply, own, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.foresight import effect_of, nodes_of, with_members
from hashell.configuration.lifetimes import until
from hashell.configuration.objects import CLI_BAN, CLI_PREFER, leftovers_of, node_of
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.resources import clone_of, is_promotable
from hashelld.model.constraint import Location
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Bundle, Clone
from hashelld.model.rule import DateSpan, DateTest
from hashelld.policy.dates import date_changes_ms, parse_date


INFINITY: Final = "INFINITY"
_LIFETIME: Final = "lifetime="
_PROMOTED: Final = "Promoted"
_CALENDAR: Final = re.compile(r"P?(?=\d+[YM])(?:(\d{1,4})Y)?(?:(\d{1,4})M)?((?:[\dT].*)?)\Z")
"""A duration of ISO 8601 that begins with years or months; pcs lets its P be missing."""


class _Wish(msgspec.Struct, frozen=True):
    """A line that moves or bans. The node and the role may be empty, and the lifetime 0."""

    resource: ResourceId
    node: str
    role: str
    lifetime_ms: int

    def command(self, verb: str, *more: str) -> Reply:
        """hashell's own command for it."""
        for_ = ("for", format_duration(self.lifetime_ms)) if self.lifetime_ms else ()
        return own("resource", verb, self.resource, self.node, *for_, *more)


def _read(job: Job, verb: str) -> _Wish:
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
    return _Wish(found.id, node, role, _span_ms(lifetime, job.view().now_ms) if lifetime else 0)


def _span_ms(text: str, now_ms: int) -> int:
    """The milliseconds of a lifetime. As in ISO 8601, `5M` is five months, and `PT5M` five minutes."""
    calendar = _CALENDAR.match(text)
    if calendar is None:
        span_ms = parse_duration(text) or parse_duration(f"P{text}")
    else:
        months = DateSpan(fields=(("months", str(12 * int(calendar[1] or 0) + int(calendar[2] or 0))),))
        after_ms = date_changes_ms(DateTest(operation="in_range", start=_moment(now_ms), duration=months), now_ms)
        rest_ms = parse_duration(f"P{calendar[3]}") if calendar[3] else 0
        span_ms = None if after_ms is None or rest_ms is None else after_ms - 1000 - now_ms // 1000 * 1000 + rest_ms
    if not span_ms:
        raise PcsRefused(f"'{text}' is not a valid lifetime, use a duration of ISO 8601 such as PT30M")
    return span_ms


def _moment(at_ms: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at_ms // 1000))


def move(job: Job) -> Reply:
    """`resource move ID [NODE]`: it waits for the move. The constraint goes, unless the resource would go back."""
    wish = _read(job, "move")
    if job.is_file:
        raise PcsRefused("Specified option '-f' is not supported in this command")
    view = job.view()
    role = wish.role or (_PROMOTED if nodes_of(view, wish.resource, _PROMOTED) else "")
    before = nodes_of(view, wish.resource, role)
    if wish.lifetime_ms or not job.software or before == {wish.node} or (wish.node and not before):
        if job.has("--strict") and wish.lifetime_ms:
            raise PcsRefused("--strict cannot be used with a lifetime")
        return move_and_keep(job) if wish.role else wish.command("move")
    if not before:
        raise PcsRefused(f"It is not possible to move resource '{wish.resource}' as it is not running at the moment")
    aimed = msgspec.structs.replace(wish, role=role)
    moved = effect_of(view, _constrained(job, aimed, is_ban=not wish.node))
    arrived = nodes_of(moved.after, wish.resource, role) - before
    if wish.node not in arrived and (wish.node or not arrived) and (wish.role or not role):
        raise PcsRefused(f"Unable to move resource '{wish.resource}' using a location constraint. Current location of "
                         "the resource may be affected by some other constraint.")  # fmt: skip
    back = effect_of(moved.after, job.cib).touched
    if job.has("--strict"):
        _refuse_side_effects(wish.resource, moved.touched - with_members(job.cib, (wish.resource,)), back)
    if not wish.node and arrived and back.isdisjoint(with_members(job.cib, (wish.resource,))):
        wish = msgspec.structs.replace(wish, node=min(arrived))  # Without a node, a ban would stay.
    return wish.command("move", "--wait")


def _refuse_side_effects(name: str, others: frozenset[str], back: frozenset[str]) -> None:
    if others:
        raise PcsRefused(f"Moving resource '{name}' affects resources: {', '.join(map(repr, sorted(others)))}")
    if back:
        raise PcsRefused(f"Unable to ensure that moved resource '{name}' or other resources will stay on the same node "
                         "after a constraint used for moving it is removed.")  # fmt: skip


def move_and_keep(job: Job) -> Reply:
    """`resource move-with-constraint ID [NODE]`; without a node, it is banned from where it runs."""
    wish = _read(job, "move")
    if not job.is_file and not wish.role:
        return wish.command("move", "" if wish.lifetime_ms or not wish.node else "--keep")
    return Changed(_constrained(job, wish, is_ban=not wish.node, doing="moving"))


def ban(job: Job) -> Reply:
    """`resource ban ID [NODE]`."""
    wish = _read(job, "ban")
    if not job.is_file and not wish.role:
        return wish.command("ban")
    return Changed(_constrained(job, wish, is_ban=True, doing="banning"))


def _constrained(job: Job, wish: _Wish, *, is_ban: bool, doing: str = "moving") -> Cib:
    """The configuration with the constraint. A ban on the target goes, because the resource could not move there."""
    node, *more = (wish.node,) if wish.node else sorted(nodes_of(job.view(), wish.resource, wish.role)) or ("",)
    if more:
        raise PcsRefused(f"Resource '{wish.resource}' is active in multiple locations: name the node")
    if not node:
        raise PcsRefused(f"You must specify a node when {doing} a stopped resource")
    name = f"{CLI_BAN}{wish.resource}-on-{node}" if is_ban else f"{CLI_PREFER}{wish.resource}"
    made = Location(
        id=ConstraintId(name),
        resource=wish.resource,
        node=NodeId(node),
        role=wish.role or "Started",
        score=f"-{INFINITY}" if is_ban else INFINITY,
    )
    if wish.lifetime_ms:
        made = until(made, _moment(job.view().now_ms + wish.lifetime_ms))
    same = (one for one in leftovers_of(job.cib, wish.resource) if one.id != name and node_of(one) == node)
    return apply(job.cib, (*(Delete(one.id) for one in same), Put(made)))


def clear(job: Job) -> Changed:
    """`resource clear ID [NODE]`. As in Pacemaker, --promoted only narrows --expired."""
    wish = _read(job, "clear")
    gone = [one for one in leftovers_of(job.cib, wish.resource) if wish.node in ("", node_of(one))]
    if job.has("--expired"):
        roles = (_PROMOTED, "Master")
        gone = [one for one in gone if _is_over(one, job.view().now_ms) and (not wish.role or one.role in roles)]
    return Changed(apply(job.cib, tuple(Delete(one.id) for one in gone)))


def _is_over(location: Location, now_ms: int) -> bool:
    tests = (test for rule in location.rules for test in rule.conditions if isinstance(test, DateTest))
    return any((end_ms := parse_date(test.end or "")) is not None and end_ms <= now_ms for test in tests)
