"""Which copies of replicated data are not up to date, why, and what follows from that. Pure.

A promotion score alone does not tell. DRBD's agent gives a positive one to a copy that is being synchronized, that of
Redis to every server, and pgsql a negative one to a standby that lacks nothing. So each agent has its own rule here.
What an agent says is only as new as its last monitor.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cached_property
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.agents_values import DRBD_BAN
from hashelld.cib.document import Cib
from hashelld.cib.relations import has_effect, with_dependents
from hashelld.cib.resources import (
    clone_of,
    copies_of,
    effective_agent,
    parameter_sets,
    promotable_primitives,
    promoted_max_of,
    sync_standbys_of,
)
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.agents.databases import DRBD, GALERA, LAGGING_SCORE, PAF, PGSQL, REDIS
from hashelld.model.constraint import Location
from hashelld.model.history import ActionResult, Role
from hashelld.model.ids import NodeId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive
from hashelld.model.rule import AttributeTest
from hashelld.model.score import PROMOTION_SCORE, Score, format_score, parse_score
from hashelld.model.wording import counted
from hashelld.policy.attributes import Attributes
from hashelld.policy.history.report import active


SETTLING_MONITORS: Final = 2
"""After a start or a promotion, a copy gets so many intervals of the slowest monitor to connect and to be seen."""
_ADVISED_LAG_BYTES: Final = 16 << 20
_DEFAULT_SCORES: Final = (0, 10, 1000, 10000)
"""DRBD's `adjust_master_score`: only consistent, only a peer is up to date, a peer is unknown, and all is well."""
_NOT_SEEN: Final = "the primary has not seen it replicate yet"
_NOT_CONNECTED: Final = "it is not connected to the primary"
_WAIT: Final = "wait: the instance is recovered if its monitor times out; see"


class StaleCopy(msgspec.Struct, frozen=True, kw_only=True):
    """An active instance whose data lack writes, or may lack them."""

    clone: str
    primitive: str
    agent: str
    """The type of the agent if it has a rule here; otherwise empty."""
    node: NodeId
    why: str
    command: str
    """The command that leads out."""
    advice: str
    is_settling: bool = False
    """This is normal so soon after a start or a switchover. Nothing may count on the copy, but it is no alarm."""
    may_hang: bool = False
    """Only its monitor is late. This may also be a primary."""

    @property
    def text(self) -> str:
        """The fact with its reason."""
        state = "may hang" if self.may_hang else "is not up to date"
        return f"the copy of {self.clone} on {self.node} {state}: {self.why}"


class BlockedWrites(msgspec.Struct, frozen=True):
    """A clone that has a promoted instance, but too few other copies to accept writes."""

    clone: str
    why: str
    advice: str
    stale: tuple[StaleCopy, ...] = ()


def stale_copies(cib: Cib, nodes: Sequence[NodeView], now_ms: int = 0) -> tuple[StaleCopy, ...]:
    """The stale copies on the nodes that are online: one for each clone and node. Only `is_settling` needs the time."""
    found = {(one.clone, one.node): one for copies in _all(cib, nodes, now_ms) for one in copies.stale()}
    return tuple(found.values())


def settling(view: ClusterView) -> frozenset[str]:
    """The clones whose agents are still rating the copies, while none is known to be behind; and what needs them."""
    found = (one for one in _all(view.cib, view.nodes, view.now_ms) if any(map(one.is_settling, one.unrated())))
    clones = {one.clone for one in found if all(copy.is_settling for copy in one.stale())}
    return frozenset(with_dependents(view.cib, clones, through=has_effect) if clones else ())


def unconfirmed(view: ClusterView) -> Iterator[str]:
    """A sentence for each standby that may still have the permanent attributes from before its start."""
    for copies in _all(view.cib, view.nodes, view.now_ms):
        if copies.agent not in (PAF, PGSQL, REDIS) or not copies.monitor_ms:
            continue
        for node in copies.followers:
            if copies.has_just_done(node, ("start",), copies.monitor_ms):
                yield f"the primary of {copies.clone} has not checked the copy on {node} yet"


def lacks_successor(cib: Cib, nodes: Sequence[NodeView], clone: str) -> bool:
    """Has pgsql not offered any standby for promotion yet? It makes one synchronous, and rates it a monitor later.

    With asynchronous replication, it offers one only in a pair.
    """
    for copies in (one for one in _all(cib, nodes) if (one.clone, one.agent) == (clone, PGSQL) and one.followers):
        if copies.params.get("rep_mode") == "sync" or len(copies.params.get("node_list", "").split()) == 2:
            return all((copies.score(node) or 0) <= 0 for node in copies.followers)
    return False


def settling_ms(cib: Cib, clone: str) -> int:
    """How long the monitors of a clone may need to rate a copy that has connected."""
    return SETTLING_MONITORS * max((one.monitor_ms for one in _all(cib, ()) if one.clone == clone), default=0)


def unchecked(view: ClusterView) -> Iterator[str]:
    """A sentence for each clone whose replicas may be behind without a sign."""
    for copies in (one for one in _all(view.cib, view.nodes) if one.followers):
        if not copies.agent:
            yield f"the replicas of {copies.clone} are not judged: check yourself that they are up to date"
        elif copies.agent == REDIS and not any(map(copies.data_status, copies.roles)):
            yield f"nothing checks whether the replicas of {copies.clone} replicate; see man hashell-databases"
        elif copies.agent == PAF and copies.params.get("maxlag", "") in ("", "0"):
            command = f"resource update {copies.name} maxlag={_ADVISED_LAG_BYTES}"
            yield f"nothing checks how far the standbys of {copies.clone} lag; to restart with a limit: {command}"


def blocked_writes(view: ClusterView) -> dict[str, BlockedWrites]:
    """The clones that have fewer current standbys than their `sync-standbys`."""
    found: dict[str, BlockedWrites] = {}
    for copies in _all(view.cib, view.nodes, view.now_ms):
        needed = sync_standbys_of(view.cib, copies.clone)
        stale = tuple(one for one in copies.stale() if not one.may_hang) if needed else ()
        if needed and copies.primaries and len({*copies.followers} - {one.node for one in stale}) < needed:
            lack = stale[0].text if stale else "too few run" if copies.followers else "none runs"
            why = f"writes wait for {counted(needed, 'standby')} (sync-standbys), and {lack}"
            advice = stale[0].advice if stale else f"let {copies.clone} run on one more node"
            found[copies.clone] = BlockedWrites(copies.clone, why, advice, stale)
    return found


def blocked_by_loss(view: ClusterView, lost: Collection[NodeId]) -> dict[str, BlockedWrites]:
    """The clones that stop working with the loss of these nodes, although a plan would leave an instance promoted."""
    if not lost:
        return {}
    found: dict[str, BlockedWrites] = {}
    for copies in _all(view.cib, view.nodes):
        # A pair is taken to have Galera's arbitrator.
        if copies.agent == GALERA and promoted_max_of(view.cib, copies.clone) > 2:
            hung = {one.node: one for one in copies.stale() if one.node in copies.primaries and one.node not in lost}
            members, left = len(copies.primaries), len({*copies.primaries} - {*lost, *hung})
            if members and 2 * left <= members:
                why = f"Galera needs a majority of its members, and would keep {left} of {members}"
                advice = next((one.advice for one in hung.values()), f"let one more node join {copies.clone}")
                found[copies.clone] = BlockedWrites(copies.clone, why, advice)
        elif copies.agent == DRBD:
            good = [node for node in copies.roles if node not in lost and not _of_drbd(copies, node)]
            if good and all(_is_diskless_client(copies, node) for node in good):
                why = f"{good[0]} has no disk, and no other copy is up to date"
                found[copies.clone] = BlockedWrites(copies.clone, why, "bring a second disk up to date")
    return found


def mirrored(cib: Cib) -> frozenset[str]:
    """The DRBD primitives in promotable clones."""
    return frozenset(copies.name for copies in _all(cib, ()) if copies.agent == DRBD)


def with_stale_unpromotable(view: ClusterView, stale: Sequence[StaleCopy]) -> ClusterView:
    """The view in which no plan promotes these copies, whatever a location prefers."""
    stale = [one for one in stale if not one.may_hang]
    return _with_score(view, [(one.primitive, one.node) for one in stale if one.agent], "-INFINITY")


def with_unjudged_promotable(view: ClusterView) -> ClusterView:
    """The view in which the replicas of an agent without a rule have the lowest positive score, if they have none.

    Such an agent may give a score only to the winner of an election, as that of MariaDB does. So a missing score says
    nothing, as long as the primary's shows that the agent sets them at all.
    """
    unjudged = (one for one in _all(view.cib, view.nodes) if not one.agent)
    scoring = (one for one in unjudged if any(one.score(node) is not None for node in one.primaries))
    unscored = [(one.name, node) for one in scoring for node in one.followers if one.score(node) is None]
    return _with_score(view, unscored, "1")


def after_catching_up(view: ClusterView) -> ClusterView:
    """The view after the copies have caught up: without the bans of DRBD's fence handler, and of Redis's check."""
    current = {f"{one.name}-data-status": "CURRENT" for one in _all(view.cib, view.nodes) if one.is_redis_behind}
    if current:
        nodes = (replace(n, status=replace(n.status, attributes=n.status.attributes | current)) for n in view.nodes)
        view = replace(view, nodes=tuple(nodes))
    if not any(one.id.startswith(DRBD_BAN) for one in view.cib.constraints):
        return view
    return replace(view, cib=Cib(tuple(one for one in view.cib.objects if not one.id.startswith(DRBD_BAN))))


def left_with_stale_copies(before: ClusterView, after: ClusterView) -> Iterator[str]:
    """A sentence for each stale copy that a change promotes or leaves alone, and each clone whose writes it blocks."""
    stale = [one for one in stale_copies(before.cib, before.nodes) if not one.may_hang]
    for one in stale:
        was, will = (_roles(view.nodes, one.primitive) for view in (before, after))
        good = was.keys() - {other.node for other in stale if other.clone == one.clone} - _diskless(before, one)
        if good and one.node in will and good.isdisjoint(will):
            yield f"this change takes the only good copy away, because {one.text}"
        elif will.get(one.node) is Role.PROMOTED and was[one.node] is not Role.PROMOTED and one.agent != GALERA:
            yield f"this change promotes {one.node}, although {one.text}"
    for blocked in newly_blocked(before, after):
        yield f"after this change, {blocked.clone} accepts no writes: {blocked.why}"


def newly_blocked(before: ClusterView, after: ClusterView) -> list[BlockedWrites]:
    """The clones that accept writes before, and have too few standbys for that afterwards."""
    blocked = blocked_writes(after)
    served = {one.clone for one in _all(before.cib, before.nodes) if one.clone in blocked and one.primaries}
    return [blocked[name] for name in sorted(served - blocked_writes(before).keys())]


class _Copies:
    """The instances of one primitive of a promotable clone, on the nodes that are online."""

    def __init__(self, cib: Cib, nodes: Sequence[NodeView], primitive: Primitive, now_ms: int) -> None:
        clone, agent = clone_of(cib, primitive.id), effective_agent(cib, primitive)
        assert clone is not None
        self.cib, self.clone, self.name = cib, clone.id, primitive.id
        is_known = agent is not None and agent.type in _RULES and (agent.type != DRBD or agent.provider == "linbit")
        self.agent = agent.type if agent is not None and is_known else ""
        self._primitive, self._now_ms = primitive, now_ms
        self._nodes = {node.node: node for node in nodes}

    @cached_property
    def roles(self) -> dict[NodeId, Role]:
        return _roles(self._nodes.values(), self.name)

    @cached_property
    def primaries(self) -> list[NodeId]:
        return [node for node, role in self.roles.items() if role is Role.PROMOTED]

    @cached_property
    def followers(self) -> list[NodeId]:
        """The other instances, if there is a primary."""
        return [node for node in self.roles if self.primaries and node not in self.primaries]

    @cached_property
    def params(self) -> dict[str, str]:
        return Attributes(self.cib).resolve(parameter_sets(self.cib, self._primitive))

    @cached_property
    def monitor_ms(self) -> int:
        return max((one.interval_ms for one in Attributes(self.cib).operations(self._primitive)), default=0)

    @property
    def is_redis_behind(self) -> bool:
        return self.agent == REDIS and "BEHIND" in map(self.data_status, self._nodes)

    def attributes(self, node: NodeId) -> dict[str, str]:
        """The permanent and the transient ones."""
        configured = self.cib.node(node)
        permanent = Attributes(self.cib).resolve(configured.attributes) if configured and configured.attributes else {}
        return {"#uname": node, **permanent, **self._nodes[node].status.attributes}

    def score(self, node: NodeId) -> Score | None:
        return parse_score(self.attributes(node).get(PROMOTION_SCORE + self.name, ""))

    def data_status(self, node: NodeId) -> str:
        return self.attributes(node).get(f"{self.name}-data-status", "")

    def is_check_failing(self) -> bool:
        return any(self.attributes(node).get(f"check-{self.name}-replicas") == "0" for node in self.primaries)

    def stale(self) -> Iterator[StaleCopy]:
        if not self.agent and all((self.score(one) or 0) >= 0 for one in self._nodes):
            return
        rule = _RULES.get(self.agent, _of_any)
        for node in self.roles:
            why = rule(self, node) if self.agent == DRBD or node not in self.primaries else ""
            if why or self._is_late(node):
                command, advice = self._remedy(node) if why else (f"resource why {self.clone}", _WAIT)
                yield StaleCopy(
                    clone=self.clone,
                    primitive=self.name,
                    agent=self.agent,
                    node=node,
                    why=why or "its monitor takes unusually long",
                    command=command,
                    advice=f"{advice}: {command}",
                    is_settling=self.is_settling(node),
                    may_hang=not why,
                )

    def unrated(self) -> set[NodeId]:
        """The instances that are stale, or that a known agent does not offer for promotion or has not promoted yet."""
        waiting = {n for n in self.roles if (self.score(n) or 0) <= 0 or self._is_busy(n)} if self.agent else set()
        return waiting | {one.node for one in self.stale()}

    def is_settling(self, node: NodeId) -> bool:
        if self.agent == DRBD and (self.score(node) is not None or _ban_of(self, node)):
            return False
        span_ms = SETTLING_MONITORS * self.monitor_ms
        if self._is_busy(node) or self.has_just_done(node, ("start", "demote"), span_ms):
            return True
        return any(self.has_just_done(one, ("promote",), span_ms) for one in self.roles)

    def has_just_done(self, node: NodeId, operations: Collection[str], span_ms: int) -> bool:
        """Is one of these operations under way there, or has it ended within this time?"""
        return any(
            one.is_under_way or abs(self._now_ms - one.ended_ms) < span_ms
            for one in self._nodes[node].status.operations
            if one.operation in operations
        )

    def _is_late(self, node: NodeId) -> bool:
        return bool(self.agent) and any(one.is_late for one in self._nodes[node].status.operations)

    def _is_busy(self, node: NodeId) -> bool:
        return self.has_just_done(node, ("start", "promote", "demote", "stop"), 0)

    def _remedy(self, node: NodeId) -> tuple[str, str]:
        if self.agent == DRBD:
            command = f"cluster run 'drbdadm adjust {self.params.get('drbd_resource', 'all')}' {node}"
            return command, "wait for the resync (drbdadm status), or repair the link or the disk, and connect again"
        if not self.primaries:
            absent = [name for name, one in self._nodes.items() if not one.online]
            command = f"cluster start {' '.join(absent)}" if absent else f"resource why {self.clone}"
            return command, "bring back a node that has the current data"
        if self.agent == PAF and self.score(node) == LAGGING_SCORE:
            return f"resource why {self.clone}", f"wait, or find what slows the link or the disk of {node}; see"
        if self.agent in (PAF, PGSQL):
            return (
                f"resource rebuild {self.clone} {node}",
                f"repair what the log on {node} names, or copy the data again",
            )
        if self.agent == REDIS and self.is_check_failing():
            advice = "let the client reach the primary at 127.0.0.1 with the password of requirepass, and check again"
            return f"resource restart {self.name}-replicas", advice
        return f"resource restart {self.clone} {node}", f"repair what the log on {node} names, and restart the instance"


def _all(cib: Cib, nodes: Sequence[NodeView], now_ms: int = 0) -> Iterator[_Copies]:
    """Each gets only its own results, so that the histories are searched once."""
    primitives = cib.derived(promotable_primitives)
    if not primitives:
        return
    results: dict[tuple[NodeId, str], list[ActionResult]] = {(n.node, one.id): [] for n in nodes for one in primitives}
    for node in nodes:
        for result in node.status.operations:
            if (own := results.get((node.node, without_number(result.resource)))) is not None:
                own.append(result)
    for one in primitives:
        views = [replace(n, status=replace(n.status, operations=tuple(results[n.node, one.id]))) for n in nodes]
        yield _Copies(cib, views, one, now_ms)


def _with_score(view: ClusterView, instances: Collection[tuple[str, NodeId]], score: str) -> ClusterView:
    """The view in which these primitives have this promotion score on these nodes; the same object without any."""

    def rated(node: NodeView) -> NodeView:
        scores = {PROMOTION_SCORE + name: score for name, at in instances if at == node.node}
        return replace(node, status=replace(node.status, attributes={**node.status.attributes, **scores}))

    return replace(view, nodes=tuple(map(rated, view.nodes))) if instances else view


def _diskless(view: ClusterView, copy: StaleCopy) -> set[NodeId]:
    alike = (one for one in _all(view.cib, view.nodes) if one.name == copy.primitive and one.agent == DRBD)
    return {node for one in alike for node in one.roles if _is_diskless_client(one, node)}


def _roles(nodes: Collection[NodeView], primitive: str) -> dict[NodeId, Role]:
    """The role of the instance on each node that is online and has one."""
    instances = ((node.node, *one) for node in nodes if node.online for one in active(node.status).items())
    return {node: role for node, name, role in instances if without_number(name) == primitive}


# The rules: why the copy on a node is behind; empty if it is not.


def _of_any(copies: _Copies, node: NodeId) -> str:
    score = copies.score(node) or 0
    return f"its agent gives it the promotion score {format_score(score)}" if score < 0 and copies.primaries else ""


def _of_paf(copies: _Copies, node: NodeId) -> str:
    """The primary's monitor gives -1000 to a standby that is not connected, and -1 during its startup or a backup."""
    score = copies.score(node)
    if score is None or score == -1:
        return _NOT_SEEN if copies.primaries else ""
    if score == LAGGING_SCORE:
        return "it lags by more than maxlag" if copies.primaries else ""
    return f"{_NOT_CONNECTED}, or has not caught up" if score < 0 else ""


def _of_pgsql(copies: _Copies, node: NodeId) -> str:
    """The primary's monitor stores the state from pg_stat_replication. Only one streaming standby gets a score."""
    status = copies.data_status(node)
    if status in ("", "LATEST"):
        return _NOT_SEEN if copies.primaries else ""
    return "" if status.startswith("STREAMING") else _NOT_CONNECTED if status == "DISCONNECT" else "it is catching up"


def _of_galera(copies: _Copies, _node: NodeId) -> str:
    """Why an unpromoted instance is stale, or empty. It runs no server, and catches up during its promotion."""
    if 0 < len(copies.primaries) < promoted_max_of(copies.cib, copies.clone):
        return "it has not joined the members"
    return ""


def _of_redis(copies: _Copies, node: NodeId) -> str:
    """Why a replica is stale, or empty. The agent ignores replication, so the check that the recipe adds decides."""
    if copies.is_check_failing():
        return f"{copies.name}-replicas cannot check it"
    if copies.data_status(node) == "BEHIND":
        return "it does not get the writes of the primary"
    return ""


def _of_drbd(copies: _Copies, node: NodeId) -> str:
    """The constraint of the fence handler is there before the primary writes alone, so it counts before the score."""
    if ban := _ban_of(copies, node):
        return f"it has missed writes, and {ban} keeps it from being promoted until the resync has ended"
    _, only_peer, peer_unknown, best = _scores(copies.params.get("adjust_master_score", ""))
    score, follows = copies.score(node) or 0, node in copies.followers
    is_unrated = parse_boolean(copies.params.get("remove_master_score_if_peer_primary", "")) is True
    if score >= best or _is_diskless_client(copies, node) or (is_unrated and follows and not score):
        return ""
    if score != peer_unknown or score <= only_peer:
        return "it is being synchronized, is outdated, or has no disk"
    # Of three copies, the peer that is unknown may be the one that is stopped.
    return _NOT_CONNECTED if follows and len(copies.roles) >= copies_of(copies.cib)[copies.clone][0] else ""


def _is_diskless_client(copies: _Copies, node: NodeId) -> bool:
    """A node of DRBD 9 that has no disk on purpose gets one of the upper two scores, minus one."""
    scores, score = _scores(copies.params.get("adjust_master_score", "")), copies.score(node)
    return score in (scores[2] - 1, scores[3] - 1) and score not in scores


def _scores(text: str) -> Sequence[int]:
    """Like the agent, this takes the default for anything but four numbers in ascending order."""
    scores = [parse_score(word) or 0 for word in text.split() if word.isdecimal()]
    return scores if len(scores) == len(text.split()) == 4 and scores == sorted(scores) else _DEFAULT_SCORES


def _ban_of(copies: _Copies, node: NodeId) -> str:
    """The handler's constraint that bans this node. Its rule lists the good nodes, each as `ATTRIBUTE ne VALUE`."""
    own = copies.attributes(node)
    for one in copies.cib.constraints:
        if isinstance(one, Location) and one.id.startswith(DRBD_BAN) and one.resource == copies.clone:
            tests = [test for rule in one.rules for test in rule.conditions if isinstance(test, AttributeTest)]
            if tests and all(own.get(test.attribute, "").lower() != (test.value or "").lower() for test in tests):
                return one.id
    return ""


_RULES: Final[dict[str, Callable[[_Copies, NodeId], str]]] = {
    DRBD: _of_drbd,
    PAF: _of_paf,
    PGSQL: _of_pgsql,
    GALERA: _of_galera,
    REDIS: _of_redis,
}
