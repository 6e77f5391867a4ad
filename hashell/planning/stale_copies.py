"""Which copies of a DRBD resource are not up to date, and why. Pure.

The policy engine takes every positive promotion score for a node that can take over. DRBD's agent also gives one to a
copy that is being synchronized or has no disk, which works only while its peer does, and to a disconnected copy, which
misses what the primary writes. A score is only as new as the last monitor. The constraint of the fence handler is there
before the primary writes alone, so it counts first.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.agents_values import DRBD_BAN
from hashelld.cib.document import Cib
from hashelld.cib.resources import clone_of, copies_of, mirrored, template_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive
from hashelld.model.rule import AttributeTest
from hashelld.model.score import parse_score
from hashelld.policy.attributes import Attributes
from hashelld.policy.history.report import active


_SCORE: Final = "master-"
_DEFAULT_SCORES: Final = (0, 10, 1000, 10000)
"""The agent's `adjust_master_score`: only consistent, only a peer is up to date, a peer is unknown, and all is well."""


class StaleCopy(msgspec.Struct, frozen=True, kw_only=True):
    """An active instance whose disk lacks writes, or may lack them."""

    clone: str
    primitive: str
    node: NodeId
    why: str

    @property
    def text(self) -> str:
        """The fact with its reason."""
        return f"the copy of {self.clone} on {self.node} is not up to date: {self.why}"

    @property
    def advice(self) -> str:
        """What to do."""
        return f"wait for the resync, or repair the link or the disk; drbdadm status on {self.node} shows the state"


def stale_copies(cib: Cib, nodes: Sequence[NodeView]) -> tuple[StaleCopy, ...]:
    """The stale copies on the nodes that are online: one for each clone and node."""
    found = {(one.clone, one.node): one for primitive in cib.derived(mirrored) for one in _stale(cib, nodes, primitive)}
    return tuple(found.values())


def with_stale_unpromotable(view: ClusterView, stale: Sequence[StaleCopy]) -> ClusterView:
    """The view in which no plan promotes these copies, whatever a location prefers."""

    def rated(node: NodeView) -> NodeView:
        scores = {_SCORE + one.primitive: "-INFINITY" for one in stale if one.node == node.node}
        return replace(node, status=replace(node.status, attributes={**node.status.attributes, **scores}))

    return replace(view, nodes=tuple(map(rated, view.nodes))) if stale else view


def without_handler_bans(view: ClusterView) -> ClusterView:
    """The view after the resyncs have removed the constraints of the fence handler."""
    if not any(one.id.startswith(DRBD_BAN) for one in view.cib.constraints):
        return view
    return replace(view, cib=Cib(tuple(one for one in view.cib.objects if not one.id.startswith(DRBD_BAN))))


def left_with_stale_copies(before: ClusterView, after: ClusterView) -> Iterator[str]:
    """A sentence for each copy that a change promotes, or leaves without a good one, although it is not up to date."""
    stale = stale_copies(before.cib, before.nodes)
    for one in stale:
        was, will = (_roles(view.nodes, one.primitive) for view in (before, after))
        good = was.keys() - {other.node for other in stale if other.clone == one.clone}
        if good and one.node in will and good.isdisjoint(will):
            yield f"this change takes the only good copy away, because {one.text}"
        elif will.get(one.node) is Role.PROMOTED and was[one.node] is not Role.PROMOTED:
            yield f"this change promotes {one.node}, although {one.text}"


def _stale(cib: Cib, nodes: Sequence[NodeView], primitive: Primitive) -> Iterator[StaleCopy]:
    clone, template, roles = clone_of(cib, primitive.id), template_of(cib, primitive), _roles(nodes, primitive.id)
    assert clone is not None
    params = Attributes(cib).resolve((*(template.params if template else ()), *primitive.params))
    _, only_peer, peer_unknown, best = _scores(params.get("adjust_master_score", ""))
    is_unrated = parse_boolean(params.get("remove_master_score_if_peer_primary", "")) is True
    # Of three copies, the peer that is unknown may be the one that is stopped.
    has_all_peers = len(roles) >= copies_of(cib)[clone.id][0]
    for node in (node for node in nodes if node.node in roles):
        score = parse_score(node.status.attributes.get(_SCORE + primitive.id, "")) or 0
        follows = roles[node.node] is not Role.PROMOTED and Role.PROMOTED in roles.values()
        if ban := _ban_of(cib, clone.id, node):
            why = f"it has missed writes, and {ban} keeps it from being promoted until the resync has ended"
        elif score >= best or (is_unrated and follows and not score):
            continue
        elif score != peer_unknown or score <= only_peer:
            why = "it is being synchronized, is outdated, or has no disk"
        elif follows and has_all_peers:
            why = "it is not connected to the primary"
        else:
            continue
        yield StaleCopy(clone=clone.id, primitive=primitive.id, node=node.node, why=why)


def _roles(nodes: Sequence[NodeView], primitive: str) -> dict[NodeId, Role]:
    """The role of the instance on each node that is online and has one."""
    instances = ((node.node, *one) for node in nodes if node.online for one in active(node.status).items())
    return {node: role for node, name, role in instances if without_number(name) == primitive}


def _scores(text: str) -> Sequence[int]:
    """Like the agent, this takes the default for anything but four numbers in ascending order."""
    scores = [parse_score(word) or 0 for word in text.split() if word.isdecimal()]
    return scores if len(scores) == len(text.split()) == 4 and scores == sorted(scores) else _DEFAULT_SCORES


def _ban_of(cib: Cib, clone: str, node: NodeView) -> str:
    """The handler's constraint that bans this node. Its rule lists the good nodes, each as `ATTRIBUTE ne VALUE`."""
    configured = cib.node(node.node)
    own = {"#uname": node.node, **(Attributes(cib).resolve(configured.attributes) if configured else {})}
    for one in cib.constraints:
        if isinstance(one, Location) and one.id.startswith(DRBD_BAN) and one.resource == clone:
            tests = [test for rule in one.rules for test in rule.conditions if isinstance(test, AttributeTest)]
            if tests and all(own.get(test.attribute, "").lower() != (test.value or "").lower() for test in tests):
                return one.id
    return ""
