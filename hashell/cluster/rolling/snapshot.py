"""The cluster as a rolling run judges it: what speaks against taking a node out, and what is not back yet. Pure."""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.cluster.fitness import Concern, Objection, Snapshot
from hashell.configuration.lifetimes import without_timed
from hashell.planning.disturbance import unproven
from hashell.planning.forecast.consequences import finished, forecast
from hashell.planning.forecast.forecasts import Forecast
from hashell.planning.forecast.preview import active
from hashell.planning.lacks import Lacks
from hashell.planning.readiness.services import Running, running_in
from hashell.planning.stale_copies import newly_blocked, stale_copies, unconfirmed
from hashell.planning.waiting.work import begun, tried_in_vain
from hashell.session.intent import Intent
from hashell.status.findings.facts import some
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.cib.resources import copies_of, stopped_by
from hashelld.cib.view import ClusterView
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, without_number
from hashelld.model.node import Node
from hashelld.model.resource import value_of, with_value
from hashelld.model.score import PROMOTION_SCORE, parse_score
from hashelld.policy.attributes import Attributes
from hashelld.policy.settings import truth
from hashelld.wire.client import StatusIs


STANDBY: Final = "standby"
_RUNNING, _PROMOTED, _SCORED = "running", "promoted", "promotable"


class Kind(enum.Enum):
    """What a run does about an obstacle."""

    PASSING = "passing"
    """It waits a while."""
    DAMAGE = "damage"
    """It stops. --force accepts the damage that was there when the command was given."""
    LOSS = "loss"
    """A service would not work. It waits a while, because agents set promotion scores late; --force accepts it."""
    FINAL = "final"
    """It stops."""


class Obstacle(msgspec.Struct, frozen=True):
    """One reason not to go on: an objection to any disturbance, or one to the turn of a node."""

    kind: Kind
    text: str
    node: str = ""
    """The node on which a resource has failed."""
    count: int = 0
    """How often: a further failure is a new obstacle."""
    last_ms: int = 0
    """When it failed last. After a reboot, the count begins anew."""
    is_repeated: bool = False
    """It has not started or stopped there, or is in a crash loop. So that node may be unable to take it over."""


BORNE: Final = frozenset(
    {
        # The DC says which nodes are members. A silent arbiter counts where the quorum needs it.
        Concern.UNHEARD,
        Concern.SUSPECT,
        # A run waits for the work that it affects before each look, and says what that is.
        Concern.BUSY,
        Concern.FENCING,
        Concern.UNPLANNED,
        # What cannot be done counts if it keeps a service from leaving a node, or from coming up elsewhere.
        Concern.BLOCKED,
        # The record is its own.
        Concern.ROLLING,
    }
)
_KINDS: Final = {
    Concern.OFFLINE: Kind.DAMAGE,
    Concern.PROCEDURE: Kind.DAMAGE,
    Concern.MAINTENANCE: Kind.FINAL,
}
"""The other concerns may pass by themselves."""


class RollingSnapshot(Snapshot):
    """The cluster at one moment, or as a forecast leaves it, with its services."""

    def __init__(self, status: StatusIs, view: ClusterView) -> None:
        super().__init__(replace(status, nodes=view.nodes), view.cib)
        self.view = view

    @cached_property
    def running(self) -> Running:
        """Where the services run."""
        return running_in(self.view)

    def services_on(self, node: str, role: str = "") -> tuple[str, ...]:
        """The services of which something is active on a node; with a role, in that role."""
        found = self.running.services.items()
        return tuple(name for name, active in found if any(a.node == node and role in ("", a.role) for a in active))

    def has_flag(self, node: str, name: str) -> bool:
        """Is a node in standby or maintenance, by whichever kind of attribute?"""
        configured = self.cib.node(NodeId(node))
        given = Attributes(self.cib, self.view.now_ms).resolve(configured.attributes) if configured else {}
        return truth({**given, **self.transient(node)}.get(name), default=False)

    def transient(self, node: str) -> Mapping[str, str]:
        """The transient attributes of a node."""
        view = self.view.node(NodeId(node))
        return {} if view is None else view.status.attributes

    @cached_property
    def down(self) -> tuple[str, ...]:
        """The services that should work and do not. A promotable clone works where it is promoted."""
        return tuple(dict.fromkeys((*self.running.down, *self.running.unpromoted(self.cib))))

    def unsteady(self, failing: Collection[str]) -> tuple[str, ...]:
        """The services that are `down`, are still starting, or have a part that is `failing`."""
        parts = {*failing, *(one.resource for one in begun(self.view) if one.operation == "start")}
        found = (service for name, service in self.running.service_of.items() if without_number(name) in parts)
        return tuple(dict.fromkeys((*self.down, *found)))

    @cached_property
    def instances(self) -> dict[str, int]:
        """For each primitive of a clone, how many instances are running, promoted, and promotable.

        An agent gives an instance a promotion score when its data are up to date. The scores of all nodes are counted,
        because some agents give one to a single replica, which may be another one afterwards.
        """
        cloned, counts = copies_of(self.cib), Counter[str]()
        for one in (one for found in self.running.services.values() for one in found):
            if (name := without_number(one.resource)) in cloned:
                score = parse_score(self.transient(one.node).get(f"{PROMOTION_SCORE}{one.resource}", "0")) or 0
                counts[f"{_RUNNING} {name}"] += 1
                counts[f"{_PROMOTED} {name}"] += one.role == Role.PROMOTED.value
                counts[f"{_SCORED} {name}"] += score > 0
        return dict(+counts)

    def lacking(self, before: Mapping[str, int], failing: Collection[str]) -> Iterator[str]:
        """The clones that have fewer instances than `before`. What a user has stopped or deleted since is left out."""
        for about, count in before.items():
            state, _, name = about.partition(" ")
            is_wanted = self.cib.find(name) is not None and not stopped_by(self.cib, name)
            if is_wanted and name not in failing and (now := self.instances.get(about, 0)) < count:
                yield f"{name} has {now} of {count} {state} instances"
        yield from unconfirmed(self.view)

    def troubles(self, failing: Collection[str], away: str = "") -> Iterator[Obstacle]:
        """What is wrong with the cluster. The node `away` has its turn: it may be offline, or have failures."""
        online = {view.node for view in self.view.nodes if view.online}
        # An unknown agent may give a negative score for ever, so --force has to get past it.
        guessed = {one.text for one in stale_copies(self.cib, self.view.nodes) if not one.agent}
        for one in self.objections(BORNE, unproven(self.view, failing)):
            kind = Kind.LOSS if one.text in guessed else _KINDS.get(one.concern, Kind.PASSING)
            if one.concern is Concern.FAILURE:
                if one.node in online and one.node != away and one.count:
                    yield self._failure(one)
            elif not one.node or (one.node in self.nodes and (one.concern, one.node) != (Concern.OFFLINE, away)):
                yield Obstacle(kind, one.text)

    def _failure(self, objection: Objection) -> Obstacle:
        (name,), node = objection.resources, objection.node
        counts = (one for view in self.view.nodes if view.node == node for one in view.status.failures)
        last_ms = max(one.last_ms for one in counts if without_number(one.resource) == name)
        is_repeated = (name, node) in tried_in_vain(self.view.nodes)
        return Obstacle(Kind.DAMAGE, objection.text, node, objection.count, last_ms, is_repeated)

    def obstacles_to(self, node: str, moves: Forecast, failing: Collection[str] = ()) -> Iterator[Obstacle]:
        """What speaks against taking this node out. `moves` is the forecast of its standby."""
        if len(self.nodes) > 1 and not self.has_quorum_without(node):
            yield Obstacle(Kind.PASSING, f"the other nodes have no quorum without {node}: see cluster quorum")
        if self.has_flag(node, "maintenance"):
            yield Obstacle(Kind.FINAL, f"{node} is in maintenance: node ready {node}")
        elif staying := RollingSnapshot(self.status, moves.after).services_on(node):
            yield Obstacle(Kind.FINAL, f"{some(staying)} would not leave {node}: see resource why {staying[0]}")
        failing = unproven(self.view, failing)
        placed = tuple(one for one in moves.placement if without_number(one[0]) not in failing)
        for missing in Lacks(self.status).against_moves(active(self.view), placed):
            yield Obstacle(Kind.LOSS, f"{missing.text}; {missing.advice}")
        if lost := [name for name in moves.planned.nowhere if name not in failing]:
            yield Obstacle(Kind.LOSS, f"without {node}, {some(lost)} would run nowhere: see resource why {lost[0]}")
        if lost := [name for name in moves.planned.unpromoted if name not in failing]:
            text = f"without {node}, {some(lost)} would have no promoted instance"
            yield Obstacle(Kind.LOSS, f"{text}: see resource why {lost[0]}")
        for blocked in newly_blocked(self.view, moves.after):
            yield Obstacle(Kind.LOSS, f"without {node}, {blocked.clone} would accept no writes: {blocked.why}")

    def with_standby(self, node: str, *, is_on: bool) -> Forecast:
        """What the cluster does if a node's standby begins or ends, after the operations under way."""
        return forecast(finished(self.view), Intent(edits=standby_edits(self.cib, node, is_on=is_on)))


def has_lasting_standby(cib: Cib, node: str) -> bool:
    """Does the configuration keep a node in standby until somebody ends it?"""
    found = cib.node(NodeId(node))
    return found is not None and truth(value_of(without_timed(found.attributes, STANDBY), STANDBY), default=False)


def standby_edits(cib: Cib, node: str, *, is_on: bool) -> tuple[Edit, ...]:
    """Begin or end a lasting standby. One that ends at a certain time stays as it is."""
    if has_lasting_standby(cib, node) == is_on:
        return ()
    found = cib.node(NodeId(node)) or Node(id=NodeId(node))
    lasting = without_timed(found.attributes, STANDBY)
    timed = (one for one in found.attributes if one not in lasting)
    return (Put(replace(found, attributes=(*with_value(lasting, STANDBY, "on" if is_on else None), *timed))),)
