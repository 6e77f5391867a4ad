"""Which resources are away from home, and whether home is ready for them.

A resource's home is where its constraints would put it without stickiness. If they name no preference, it is where the
resource ran before a failover or a standby. The promoted role of a clone has a home of its own.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import msgspec

from hashell.planning.failback.at_home import has_preferences
from hashell.planning.failback.failovers import Failovers, Past
from hashell.planning.failback.homes import Homes, dependents_of, leaders_of, primaries_of, seats
from hashell.planning.failures.starts import failed_starts
from hashell.planning.holds import holds_in
from hashell.planning.stale_copies import after_catching_up, stale_copies
from hashelld.cib import moves
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.score import INFINITY, format_score
from hashelld.model.wording import listed
from hashelld.policy.placing.location_scores import is_threshold_reached, source_of, threshold_text
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


Obstacle = tuple[str, str]
"""Why a home is not ready, and the command that helps."""
PREFER: Final = f"{moves.PREFER}{moves.FAILBACK}"
BAN: Final = f"{moves.BAN}{moves.FAILBACK}"
"""How the names of the constraints begin with which a failback moves a resource."""


class Away(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An outermost resource, an instance of it or its promoted role that is not at home."""

    resource: ResourceId
    node: NodeId
    """Where it is."""
    home: NodeId
    is_role: bool = False
    """It is the promoted role that is away."""
    is_preferred: bool = False
    """The constraints name its home; else it ran there before a failover or a standby."""
    follows: tuple[ResourceId, ...] = ()
    """The resources with which it must run, and that are away with it."""
    obstacle: str = ""
    """Why home cannot take it now: `node1 is in standby`. Empty if it can."""
    advice: str = ""
    """The command that removes the obstacle, or tells more about it."""
    failed_start: str = ""
    """`the last start of web on node1 failed`, if it did at home. That is no obstacle: home may have been repaired."""
    failed_start_cause: str = ""

    @property
    def is_ready(self) -> bool:
        """Can it go home now?"""
        return not self.obstacle

    @property
    def subject(self) -> str:
        """`web`, or `the promoted role of db`."""
        return f"the promoted role of {self.resource}" if self.is_role else self.resource

    @property
    def whereabouts(self) -> str:
        """`web runs on node2`, or `db is promoted on node2`."""
        return f"{self.resource} {'is promoted' if self.is_role else 'runs'} on {self.node}"


def away_from_home(view: ClusterView, past: Past, at_home: Mapping[str, Resting] | None = None) -> tuple[Away, ...]:
    """Everything that works, but not at home, in the order of the configuration.

    It costs one placement, a second one if something is away and not all is ready, and none if nothing can be away.
    What `surely_at_home` has found need not be placed.
    """
    if not view.has_quorum or len(view.nodes) < 2 or not any(node.status.operations for node in view.nodes):
        return ()
    failovers = Failovers(view, past)
    synced = after_catching_up(view)
    wanted = Homes(synced, failovers, at_home)
    if not (wanted.origins or wanted.role_origins or has_preferences(wanted.situation)):
        return ()
    resting = [top for top in wanted.situation.top if _is_at_rest(wanted.situation, top)]
    wanted.place(is_all_ready=True)
    returns = [(top, role, *move) for top in resting for role in (False, True) for move in _moves(top, is_role=role)]
    possible = wanted
    if returns and (wanted.has_assumed or synced is not view):
        possible = Homes(view, failovers, at_home)
        possible.place(is_all_ready=False)
    found = []
    failed = {(one.service, one.node): one for one in failed_starts(view, past.incidents or ())} if returns else {}
    along: dict[tuple[int, int], set[Item]] = {}
    for top, _is_role, at, home in returns:
        along.setdefault((at, home), set()).add(top)
    for top, is_role, at, home in returns:
        origins = wanted.role_origins if is_role else wanted.origins
        obstacle, advice = _obstacle(possible, possible.situation.by_id[top.id], at, home, is_role=is_role)
        start = failed.get((top.id, wanted.situation.node_id(home)))
        found.append(
            Away(
                resource=ResourceId(top.id),
                node=wanted.situation.node_id(at),
                home=wanted.situation.node_id(home),
                is_role=is_role,
                is_preferred=origins.get((top, at)) != home or _is_located(top, home, is_role=is_role),
                follows=tuple(ResourceId(primary.id) for primary in primaries_of(top) if primary in along[at, home]),
                obstacle=obstacle,
                advice=advice,
                failed_start=start.text if start else "",
                failed_start_cause=start.words if start else "",
            )
        )
    return tuple(found)


def with_obstacles(view: ClusterView, wanted: Sequence[Away]) -> list[Away]:
    """For homes that the caller has chosen: what forbids each of them. Scores are left to `way_home`."""
    possible = Homes(view, Failovers(view, Past()))
    possible.place(is_all_ready=False)
    found = ((one, _prohibition(possible, one) or ("", "")) for one in wanted)
    return [msgspec.structs.replace(one, obstacle=why, advice=advice) for one, (why, advice) in found]


def _prohibition(possible: Homes, away: Away) -> Obstacle | None:
    """A temporary constraint would overrule an agent that refuses a promotion, also through a colocation."""
    situation = possible.situation
    if away.home not in situation.node_by_id:
        return f"{away.home} is not in the cluster", "node show"
    top = situation.by_id[away.resource]
    here, home = (situation.nodes[situation.node_by_id[name]] for name in (away.node, away.home))
    needed = [*([top] if away.is_role else ()), *all_primaries(top)]
    refused = (_forbidden_promotion(possible, one, home) for one in needed if one.is_promotable)
    found = (
        _of_node(home, is_pacemaker=situation.view.is_of_pacemaker),
        _of_copies(situation, top, home, is_role=away.is_role),
        _of_unmanaged(situation, top, here),
        _of_resource(situation, top, home),
        *((why, f"resource move {top.id} {home.id}, once the agent allows it") for why in refused if why),
    )
    return next(filter(None, found), None)


def temporary_constraints(cib: Cib) -> tuple[Location, ...]:
    """The constraints of a failback that is under way, or whose shell was killed."""
    locations = (one for one in cib.constraints if isinstance(one, Location))
    return tuple(one for one in locations if one.rules and one.id.startswith((PREFER, BAN)))


def _is_at_rest(situation: Situation, top: Item) -> bool:
    """Does it work where it is, and can it stay there? Otherwise, the cluster is about to move it anyway."""
    nodes = situation.nodes
    return not top.is_removed and all(
        not part.is_failed
        and not part.pending
        and len(part.active) <= 1
        and all(nodes[at].is_usable or nodes[at].is_maintenance for at in part.active)
        for part in top.primitives()
    )


def _moves(top: Item, *, is_role: bool) -> Iterator[tuple[int, int]]:
    """The nodes that a placed resource, or its promoted role, leaves; each with the node that takes it."""
    if is_role and not top.is_promotable:
        return
    arriving = planned_nodes(top, is_role=is_role)
    leaving = []
    for at in seats(top, is_role=is_role):
        if at in arriving:
            arriving.remove(at)
        else:
            leaving.append(at)
    yield from zip(leaving, arriving, strict=False)


def planned_nodes(top: Item, *, is_role: bool) -> list[int]:
    """The nodes on which a placement has put an outermost resource, or its promoted role."""
    stages = (Stage.PROMOTED,) if is_role else (Stage.STARTED, Stage.UNPROMOTED, Stage.PROMOTED)
    return [one.home for one in leaders_of(top) if one.home is not None and one.next in stages]


def _is_located(top: Item, node: int, *, is_role: bool) -> bool:
    """Do constraints give the resource, or its promoted role, a positive score on the node?"""
    if is_role:
        return any(table.score(node) > 0 for _name, table in top.promotion_scores)
    return not top.is_promotable and any(leader.table.score(node) > 0 for leader in leaders_of(top))


def _obstacle(possible: Homes, top: Item, at: int, home: int, *, is_role: bool) -> Obstacle:
    """What keeps a resource from going home now; empty if nothing does."""
    situation = possible.situation
    node = situation.nodes[home]
    if stale := _of_copies(situation, top, node, is_role=is_role):
        return stale
    if home in planned_nodes(top, is_role=is_role) and not (is_role and _forbidden_promotion(possible, top, node)):
        if stranded := [one.id for one in dependents_of(top) if _is_stranded(one)]:
            return f"{listed(stranded)} would then run nowhere", f"resource why {stranded[0]} {node.id}"
        if top not in possible.unsteady:
            return "", ""
        why = f"{top.id} has no stickiness, so the cluster would move it away again to balance the load"
        return why, f"resource failback {top.id} manual"
    together = [top, *all_primaries(top)]
    together += [one for each in together for one in dependents_of(each) if one.kind is not Kind.CLONE]
    roles = [one for one in together if one.is_promotable and (is_role or one is not top)]
    found = (
        _of_node(node, is_pacemaker=situation.view.is_of_pacemaker),
        *(_of_unmanaged(situation, one, situation.nodes[at]) for one in together),
        *(_of_resource(situation, one, node) for one in together),
        *(_of_role(possible, one, situation.nodes[at], node) for one in roles),
    )
    otherwise = f"the cluster would not put it on {node.id} now", f"resource why {top.id} {node.id}"
    return next(filter(None, found), otherwise)


def _is_stranded(top: Item) -> bool:
    """Does it run, and would it have no node after the placement?"""
    return (
        top.is_active()
        and not planned_nodes(top, is_role=False)
        and not any(one.why_stopped for one in leaders_of(top))
    )


def all_primaries(top: Item) -> list[Item]:
    """The outermost resources with which this one must run, directly or through others."""
    found = [top]
    for known in found:
        found += [one for one in primaries_of(known) if one not in found]
    return found[1:]


def _of_copies(situation: Situation, top: Item, node: Node, *, is_role: bool) -> Obstacle | None:
    needed = {one.id for one in (*([top] if is_role else ()), *all_primaries(top)) if one.is_promotable}
    if not needed:
        return None
    for copy in stale_copies(situation.cib, situation.view.nodes):
        if copy.agent and copy.node == node.id and copy.clone in needed:
            return copy.text, copy.command
    return None


def _of_node(node: Node, *, is_pacemaker: bool) -> Obstacle | None:
    name = node.id
    if node.is_usable:
        return None
    if node.is_pending:
        return f"{name} is still joining", "failback --wait"
    if node.is_unclean or node.is_leaving or not node.is_online:
        state = "lost" if node.is_unclean else "leaving" if node.is_leaving else "offline"
        return (
            f"{name} is {state}",
            f"on {name}: systemctl start pacemaker" if is_pacemaker else f"cluster start {name}",
        )
    if node.is_maintenance:
        return f"{name} is in maintenance", f"node ready {name}"
    if node.trouble != f"{name} in standby":  # A failure with on-fail=standby.
        return node.trouble, "resource cleanup"
    return f"{name} is in standby", f"node online {name} --failback"


def _of_unmanaged(situation: Situation, top: Item, node: Node) -> Obstacle | None:
    part = next((part for part in top.primitives() if not part.is_managed and node.index in part.active), None)
    if part is None:
        return None
    if situation.settings.is_in_maintenance:
        return "the cluster is in maintenance", "maintenance off"
    if node.is_maintenance:
        return f"{node.id} is in maintenance", f"node ready {node.id}"
    from hashell.planning.obstacles.suspects import why_unmanaged

    if (found := why_unmanaged(situation.cib, part.base_id)) is not None:
        return found.text, found.command
    return f"{part.called} is not managed", f"resource why {top.id}"


def _of_resource(situation: Situation, top: Item, node: Node) -> Obstacle | None:
    """A failure or a constraint that forbids the node."""
    for part in top.primitives():
        cleanup = f"resource cleanup {part.base_id} {node.id}"
        if is_threshold_reached(part, node.index):
            count = part.tallies[node.index].count
            told = threshold_text(part, count, node.id)
            return f"{part.called} {'has' if count >= INFINITY else 'has reached its failure limit:'} {told}", cleanup
        if node.index in part.bans:
            return f"{part.called} may not run there: {part.bans[node.index]}", cleanup
    if hold := next((one for one in holds_in(situation.cib) if (one.clone, one.node) == (top.id, node.id)), None):
        return hold.text, hold.command
    forbidding = {
        source
        for part in (top, *top.children, *top.primitives())
        for (source, at), score in part.against.items()
        if at == node.index and score <= -INFINITY
    }
    for one in situation.cib.constraints:
        if isinstance(one, Location) and source_of(one.id) in forbidding:
            if moves.is_ban(one):
                return f"{one.resource} is banned from {node.id}", f"resource clear {one.resource} {node.id}"
            return f"the location {one.id} forbids {node.id} for {top.id}", f"configure show {one.id}"
    return None


def _of_role(possible: Homes, clone: Item, here: Node, home: Node) -> Obstacle | None:
    why = f"resource why {clone.id} {home.id}"
    if forbidden := _forbidden_promotion(possible, clone, home):
        return forbidden, why
    for part in clone.primitives():
        mine, theirs = possible.scores[part.base_id, here.index], possible.scores[part.base_id, home.index]
        if home.index in part.active and mine is not None and theirs is not None and theirs < mine:
            scores = f"{format_score(theirs)} against {format_score(mine)}"
            return f"{home.id} has a lower promotion score than {here.id} ({scores})", why
    return None


def _forbidden_promotion(possible: Homes, clone: Item, home: Node) -> str:
    """Why the agent does not allow a promotion on a node. A high score of a location would overrule it."""
    parts = [part for part in clone.primitives() if home.index in part.active]
    if not parts:
        return f"{clone.id} does not run on {home.id} yet"
    scores = [score for part in parts if (score := possible.scores[part.base_id, home.index]) is not None]
    if not scores or min(scores) < 0:
        told = f"its promotion score is {format_score(min(scores))}" if scores else "it has set no promotion score"
        return f"the agent of {clone.id} does not allow a promotion on {home.id}: {told}"
    return ""
