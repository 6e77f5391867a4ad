"""The parameters of a resource. They may depend on the node."""

from __future__ import annotations

from typing import Final

from hashelld.cib.digest import digest, restart_digest
from hashelld.model.action import UNWATCHED
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.history import ActionResult
from hashelld.policy.digests import covered
from hashelld.policy.rules import Facts
from hashelld.policy.settings import DEFAULT_TIMEOUT_MS
from hashelld.policy.state.items import UNAME, Item
from hashelld.policy.state.operation import Op
from hashelld.policy.state.situation import Situation


_BEGINS: Final = frozenset({"start", "migrate_from", "monitor"})


def parameters(situation: Situation, item: Item, node: int | None = None) -> dict[str, str]:
    """The agent's parameters on a node (None: rules about nodes are false). Do not change the result: it is shared.

    The resource's own parameters override those of the group and the clone around it. A connection to a container
    without an address gets the name of the host once that is known.
    """
    key = node if item.has_node_params else None
    found = item.params_by_node.get(key)
    if found is None:
        attributes = None if key is None else situation.nodes[key].attributes
        facts = Facts(situation.now_ms, attributes, agent=item.agent, meta=item.meta)
        found = {}
        for sets in item.param_sets:
            for name, value in situation.attributes.resolve(sets, facts).items():
                found.setdefault(name, value)
        item.params_by_node[key] = found
    return _with_host(situation, item, found) if needs_host(item, found) else found


def needs_host(item: Item, params: dict[str, str]) -> bool:
    """Is the address parameter a placeholder for the container's host?"""
    return item.is_remote_connection and item.container is not None and params.get("addr") == UNAME


def _with_host(situation: Situation, item: Item, params: dict[str, str]) -> dict[str, str]:
    assert item.container is not None
    home = item.container.home
    at = next(iter(item.container.active), None) if home is None else home
    return params if at is None else {**params, "addr": situation.nodes[at].id}


def covered_now(situation: Situation, item: Item, op: Op | None, node: int) -> dict[str, str]:
    """The parameters that the digests of an operation would cover now (None: an operation that is not configured)."""
    given = parameters(situation, item, node)
    if op is None:
        return covered(given, {}, interval_ms=0, timeout_ms=0)
    return covered(given, op.params, interval_ms=op.interval_ms, timeout_ms=op.timeout_ms)


def own_digest(situation: Situation, item: Item, node: int) -> str:
    """The digest that our daemons keep of what a resource was started with."""
    key = node if item.has_node_params else None
    if item.is_remote_connection or key not in item.digests:  # A connection's address may depend on the placement.
        item.digests[key] = digest((item.agent, parameters(situation, item, node)))
    return item.digests[key]


def last_beginning(item: Item, node: int) -> ActionResult | None:
    """The last start, migration or probe on a node. If the item runs there, it shows with which parameters."""
    for result in reversed(item.results.get(node, ())):
        if result.operation in _BEGINS and not result.interval_ms and not result.is_failed:
            return result
    return None


def own_restart_digest(situation: Situation, item: Item, node: int, result: ActionResult) -> str:
    """The digest of today's parameters without those that the agent can reload, to compare with that of a result."""
    op = item.ops.get((result.operation, 0))
    found = {**parameters(situation, item, node), **(op.params if op is not None else {})}
    return restart_digest(item.agent, found, result.restart_params)


def own_operation_digest(situation: Situation, item: Item, op: Op, node: int) -> str:
    """The same of a recurring operation."""
    own = own_digest(situation, item, node)
    origin = (op.origin,) if op.origin else ()  # Without one, the digest is that of earlier releases.
    timeout_ms = DEFAULT_TIMEOUT_MS if FOLLOWS_UNIT in op.meta else op.timeout_ms  # As in earlier releases.
    unwatched = () if item.is_watched else (UNWATCHED,)
    retries = (item.monitor_retries,) if item.monitor_retries else ()
    return digest(
        (own, op.name, op.interval_ms, timeout_ms, op.start_delay_ms, op.params, *origin, *unwatched, *retries)
    )
