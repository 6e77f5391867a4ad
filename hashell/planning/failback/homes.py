"""Places resources as the policy engine does, but without stickiness: where they are at home.

Among nodes with equal scores, a resource takes the one from which a failover took it, and else stays where it is.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from hashell.planning.failback.failovers import Failovers
from hashelld.cib.view import ClusterView
from hashelld.model.agents.databases import DRBD, PAF, REDIS
from hashelld.model.resource import value_of
from hashelld.model.score import INFINITY, PROMOTION_SCORE, Score, add, parse_score
from hashelld.policy.history.read_all import observe
from hashelld.policy.placing.assign import Placer, place
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.location_scores import apply_criteria, apply_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.placing.tickets import apply_tickets
from hashelld.policy.state.expand import expand
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


_RATES_DATA: Final = frozenset({DRBD})
"""These agents rate the data of a node, whatever its role. Most others give the promoted instance a bonus."""
_RATES_BY_CHANCE: Final = frozenset({PAF, REDIS})
"""Their scores differ among current copies: by the order of the standbys at one moment, or by the number of clients."""


class Homes:
    """One placement without stickiness. After `place`, the items of `situation` have their `home` and `next`."""

    def __init__(self, view: ClusterView, failovers: Failovers, at_home: Mapping[str, Resting] | None = None) -> None:
        self._preferred: dict[tuple[Item, int], Score] = {}
        self.situation = expand(replace(view, may_start=True), self._note, at_home)
        observe(self.situation)
        read_colocations(self.situation)
        self.origins: dict[tuple[Item, int], int] = dict(self._origins(failovers, is_role=False))
        """For an outermost resource and a node on which it runs: the node from which it was forced to move there."""
        self.role_origins: dict[tuple[Item, int], int] = dict(self._origins(failovers, is_role=True))
        self._share_origins()
        self.unsteady: set[Item] = set()
        """The outermost resources that would not stay at home: without stickiness, they go where there is less load."""
        self.scores: dict[tuple[str, int], Score | None] = {}
        """The promotion scores that agents have set, by primitive and node."""
        self.has_assumed = False
        """Did the placement have to assume anything that is not so?"""

    def place(self, *, is_all_ready: bool) -> None:
        """Place everything. With `is_all_ready`, as if nothing kept a resource from its home for the time being."""
        situation = self.situation
        apply_locations(situation)
        if is_all_ready:
            self._assume_ready()
        apply_tickets(situation)
        sticky = {item.top for item in situation.primitives() if item.stickiness > 0}
        drifting = {top for top in situation.top if top not in sticky and sticky.isdisjoint(dependents_of(top))}
        for item in situation.primitives():
            item.stickiness = 0
        apply_criteria(situation)
        for clone in situation.top:
            if clone.is_promotable:
                self._rate(clone, is_all_ready=is_all_ready)
        colocations = Colocations(situation)
        place(situation, colocations, _Placer(situation, colocations, self, drifting))

    def _note(self, item: Item, source: str, node: int | None, score: Score) -> None:
        if node is not None and score > 0:
            self._preferred[item, node] = add(self._preferred.get((item, node), 0), score)

    # Where resources came from.

    def _origins(self, failovers: Failovers, *, is_role: bool) -> Iterator[tuple[tuple[Item, int], int]]:
        situation = self.situation
        for top in situation.top:
            if top.is_device or (is_role and not top.is_promotable):
                continue
            nodes = seats(top, is_role=is_role)
            is_single = top.promoted_max == 1 if is_role else top.kind in (Kind.PRIMITIVE, Kind.GROUP)
            for at in nodes:
                name = situation.node_id(at)
                parts = (part.base_id for part in top.primitives() if at in part.active)
                found = (failovers.origin(part, name, is_role=is_role, is_single=is_single) for part in parts)
                origin = situation.node_by_id.get(next(filter(None, found), ""))
                if origin is not None and origin not in nodes:
                    yield (top, at), origin

    def _share_origins(self) -> None:
        """A resource that was drawn away by one that must run with it came from the same node."""
        waiting = list(self.origins.items())
        while waiting:
            (top, at), origin = waiting.pop()
            for primary in primaries_of(top):
                if primary.kind in (Kind.PRIMITIVE, Kind.GROUP) and (primary, at) not in self.origins:
                    self.origins[primary, at] = origin
                    waiting.append(((primary, at), origin))

    # As if every home were ready.

    def _assume_ready(self) -> None:
        for node in self.situation.nodes:
            if not node.is_usable and not node.is_remote:
                self.has_assumed = node.is_online = True
                node.is_unclean = node.is_pending = node.is_leaving = node.is_standby = node.is_maintenance = False
        came_from = {(top, origin) for (top, _at), origin in (*self.origins.items(), *self.role_origins.items())}
        for item in self.situation.items:
            if item.bans or item.tallies or not item.is_managed:
                self.has_assumed = item.is_managed = True
                item.bans, item.tallies = {}, {}
            banned = [node for node, score in item.table.scores.items() if score <= -INFINITY]
            for at in banned:
                if (item, at) in self._preferred or (item.top, at) in came_from:
                    self.has_assumed = True
                    item.table.set(at, self._preferred.get((item, at), 0))

    def _rate(self, clone: Item, *, is_all_ready: bool) -> None:
        """Set the promotion scores that count for the home of a role.

        The bonus that an agent gives to the promoted instance is a stickiness, too: it moves with the role.
        """
        nodes = self.situation.nodes
        promoted = seats(clone, is_role=True)
        came_from = {origin for (top, _at), origin in self.role_origins.items() if top is clone}
        parts = {part.base_id: part for part in clone.primitives()}
        for name, part in parts.items():
            scores = {node.index: promotion_score(node, name) for node in nodes}
            self.scores.update(((name, at), score) for at, score in scores.items())
            if part.agent is not None and part.agent.type in _RATES_BY_CHANCE:
                scores = {at: score and min(score, 1) for at, score in scores.items()}
            others = [score for at, score in scores.items() if at not in promoted and score is not None and score >= 0]
            for at in promoted:
                if others and has_bonus(self.situation, part, nodes[at]):
                    scores[at] = min(scores[at] or 0, max(others))
            level = max((score for at in promoted if (score := scores[at]) is not None), default=None)
            for at, score in scores.items():
                rated = score
                if is_all_ready and level is not None and (score is None or score < level):
                    self.has_assumed, rated = True, level
                    part.known.add(at)
                if rated is not None:
                    rated = add(rated, 1) if at in came_from and rated >= 0 else rated
                    nodes[at].attributes = {**nodes[at].attributes, PROMOTION_SCORE + name: str(rated)}


class _Placer(Placer):
    """Chooses among equal nodes by where a resource came from, and where it is."""

    def __init__(self, situation: Situation, colocations: Colocations, homes: Homes, drifting: set[Item]) -> None:
        super().__init__(situation, colocations)
        self._homes = homes
        self._drifting = drifting

    def _choose(self, item: Item, prefer: int | None, *, is_trial: bool) -> None:
        present, best = self.situation.present_on(item), self._best(item)
        if present is not None and best is not None:
            origin = self._homes.origins.get((item.top, present))
            if origin in self._usable and item.table.score(origin) == item.table.score(best):
                prefer = origin
                if item.top in self._drifting and self._drifts(item, origin, best):
                    self._homes.unsteady.add(item.top)
            elif prefer is None:
                prefer = present
        super()._choose(item, prefer, is_trial=is_trial)

    def _drifts(self, item: Item, node: int, best: int) -> bool:
        """Would the cluster move it on from this node, to balance the load?"""
        nodes = self.situation.nodes
        return item.table.score(node) <= 0 and nodes[node].load > nodes[best].load


def seats(top: Item, *, is_role: bool) -> list[int]:
    """The nodes on which an outermost resource is active, or promoted."""
    return [
        at
        for leader in leaders_of(top)
        for at in leader.active
        if not is_role or leader.stages.get(at) is Stage.PROMOTED
    ]


def leaders_of(top: Item) -> list[Item]:
    """The primitives that decide where an outermost resource is: of a group the first, of a clone one per instance."""
    wholes = {Kind.CLONE: top.children, Kind.BUNDLE: top.containers()}.get(top.kind, [top])
    return [leader for whole in wholes if (leader := next(whole.primitives(), None)) is not None]


def primaries_of(top: Item) -> list[Item]:
    """The outermost resources with which this one must run."""
    ties = (tie for part in (top, *top.children) for tie in part.ties_with if tie.score >= INFINITY)
    return [primary for primary in dict.fromkeys(tie.primary.top for tie in ties) if primary is not top]


def dependents_of(top: Item) -> list[Item]:
    """The outermost resources that must run with this one, directly or through others."""
    found = [top]
    for known in found:
        ties = (tie for part in (known, *known.children) for tie in part.ties_of if tie.score >= INFINITY)
        found += [one for one in dict.fromkeys(tie.dependent.top for tie in ties) if one not in found]
    return found[1:]


def promotion_score(node: Node, primitive: str) -> Score | None:
    """How the agent rates its instance on a node; None if it does not."""
    return parse_score(node.attributes.get(PROMOTION_SCORE + primitive, ""))


def has_bonus(situation: Situation, part: Item, node: Node) -> bool:
    """May the promotion score of a promoted instance be higher for its role alone? Not if a user has set it."""
    if part.agent is not None and part.agent.type == PAF:  # It stores its scores in the configuration.
        return True
    configured = situation.cib.node(node.id)
    is_configured = configured is not None and value_of(configured.attributes, PROMOTION_SCORE + part.base_id)
    return not is_configured and (part.agent is None or part.agent.type not in _RATES_DATA)
