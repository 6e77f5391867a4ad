"""Which node has to check which resource, with which parameters. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Mapping
from typing import Final

from hashell.cluster.deep_check.messages import AddressTask, NodeRequest, Task
from hashelld.agents.needs import Service, floating_address, services_of
from hashelld.cib.resources import clone_of, provided_path
from hashelld.cib.view import ClusterView
from hashelld.model.action import Action, ActionKind
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.options import COMPARE_FILES, COMPARE_FILES_EXCEPT
from hashelld.model.resource import Primitive
from hashelld.model.score import INFINITY
from hashelld.policy.active import observed
from hashelld.policy.placing.location_scores import apply_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.state.items import UNAME, Item, is_discovered
from hashelld.policy.state.node import Node
from hashelld.policy.state.parameters import parameters
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.state.ticket_needs import needs_of
from hashelld.policy.transition.write_actions import clone_meta


VALIDATE: Final = "validate-all"
_FOR_VALIDATION: Final = {"ocf:heartbeat:nginx": {"status10url": "http://localhost/nginx_status"}}
"""Defaults for agents whose validation rejects their own, and so never gets to the configuration."""
_ADDRESSES: Final = {"IPaddr": "ip", "IPaddr2": "ip", "Address": "ip", "IPv6addr": "ipv6addr"}
"""Agents that provide an address only where they run, and the parameter that names it."""
_VOLUMES: Final = frozenset({"LVM", "LVM-activate", "Raid1", "mdraid", "crypt", "vdo-vol", "ZFS"})
_ROUTES: Final = frozenset({"Route", "IPsrcaddr"})
_LAYERS: Final[tuple[tuple[Collection[str], Collection[str]], ...]] = (
    ({*_VOLUMES, "iSCSILogicalUnit", "nvmet-namespace", "sfex"}, {*_VOLUMES, "drbd", "iscsi", "gcp-pd-move"}),
    ({*_ADDRESSES, *_ROUTES, "iface-vlan", "iface-bridge"}, {"iface-vlan", "iface-bridge", "iface-macvlan"}),
    (_ROUTES, _ADDRESSES),
)
"""Agents whose validation looks for a disk or a network, and the agents that provide it."""


class DeepCheckPlan:
    """The resources of a cluster. `callers` has the fencing devices that each node may call, wherever they run."""

    def __init__(self, view: ClusterView, callers: Mapping[NodeId, Collection[str]]) -> None:
        self._situation = situation = observed(view)
        read_colocations(situation)
        apply_locations(situation)
        self._callers, self._cib = callers, view.cib
        self._instances: dict[str, list[Item]] = {}
        for item in situation.primitives():
            if not (item.is_removed or item.is_remote_connection or item.obstacle or item.agent is None):
                self._instances.setdefault(item.base_id, []).append(item)
        firsts = [instances[0] for instances in self._instances.values()]
        self.bundles = tuple(dict.fromkeys(item.top.id for item in firsts if item.top.kind is Kind.BUNDLE))
        self._items = [item for item in firsts if item.top.kind is not Kind.BUNDLE]
        self._below = {item.base_id: _depended_on(item) for item in self._items}
        self.offline = frozenset(node.id for node in situation.nodes if node.is_unclean or not node.is_online)

    def requests(self, key: bytes, *, is_pacemaker: bool) -> dict[NodeId, NodeRequest]:
        """The request for each node that may get something. Standby and failures do not count: they will end."""
        found = {}
        for node in self._situation.nodes:
            tasks = tuple(self._task(item, node) for item in self._items if self._may_get(item, node))
            addresses = tuple(filter(None, (self._address(item, node) for item in self._items)))
            if tasks or (addresses and node.id not in self.offline):
                found[node.id] = NodeRequest(
                    node=node.id,
                    is_pacemaker=is_pacemaker,
                    key=key,
                    tasks=tasks,
                    absent=self._absent(node),
                    addresses=addresses,
                    services=self._services(node),
                )
        return found

    def _services(self, node: Node) -> dict[str, Service]:
        """A boot knows no constraints, so these are also the resources that the node never gets."""
        given = ((one, parameters(self._situation, one, node.index)) for one in self._items)
        return services_of((one.base_id, one.agent, values) for one, values in given if one.agent is not None)

    def _address(self, item: Item, node: Node) -> AddressTask | None:
        """A running address is asked for on its node, a stopped one wherever it may start.

        The nodes of a clone share its address, and one that waits for a ticket may run at another site.
        """
        if item.agent is None or address_parameter(item.agent) is None or clone_of(self._cib, item.base_id) is not None:
            return None
        if item.active:
            is_asked = node.index in item.active
        else:
            is_asked = _is_allowed(item, node) and not any(one.primitive == item.base_id for one in needs_of(self._cib))
        found = floating_address(item.agent, parameters(self._situation, item, node.index)) if is_asked else None
        if found is None:
            return None
        return AddressTask(
            resource=item.base_id, ip=str(found.ip), nic=found.nic, prefix=found.prefix, is_active=bool(item.active)
        )

    def _may_get(self, item: Item, node: Node) -> bool:
        if self._is_active(item, node) or item.base_id in self._callers.get(node.id, ()):
            return True
        return not item.is_disabled and all(_is_allowed(one, node) for one in (item, *self._below[item.base_id]))

    def _is_active(self, item: Item, node: Node) -> bool:
        return any(node.index in one.active for one in self._instances.get(item.base_id, ()))

    def _task(self, item: Item, node: Node) -> Task:
        """A start includes the validation, so it has the time of a start unless it has its own."""
        op = item.op(VALIDATE) or self._situation.operation(item, "start")
        defaults = _FOR_VALIDATION.get(str(item.agent), {})
        action = Action(
            kind=ActionKind.RESOURCE,
            node=node.id,
            resource=ResourceId(item.history_id),
            operation=VALIDATE,
            timeout_ms=op.timeout_ms,
            agent=item.agent,
            parameters=defaults | parameters(self._situation, item, node.index) | op.params,
            meta=clone_meta(item),
        )
        return Task(
            resource=item.base_id,
            action=action,
            is_validated=not self._is_validation_disabled(item),
            is_active=self._is_active(item, node),
            listed=words_in(item.meta.get(COMPARE_FILES, "")),
            exempt=words_in(item.meta.get(COMPARE_FILES_EXCEPT, "")),
            awaited=next(self._awaited(item, node), ""),
        )

    def _is_validation_disabled(self, item: Item) -> bool:
        """An item lacks the operations that are written with enabled=false."""
        written = self._situation.attributes.operations(item.source) if isinstance(item.source, Primitive) else ()
        return item.op(VALIDATE) is None and any(one.name == VALIDATE and not one.interval_ms for one in written)

    def _awaited(self, item: Item, node: Node) -> Iterator[str]:
        providers = {name for users, names in _LAYERS if _type_of(item) in users for name in names}
        for one in (one for one in self._below[item.base_id] if _type_of(one) in providers):
            stage = Stage.PROMOTED if one.top.is_promotable else Stage.STARTED
            if not any(each.stages.get(node.index) is stage for each in self._instances.get(one.base_id, ())):
                yield one.base_id

    def _absent(self, node: Node) -> dict[str, str]:
        provided = [(what, item) for item in self._items if (what := self._provided(item, node))]
        present = {what for what, item in provided if self._is_active(item, node)}
        return {what: item.base_id for what, item in provided if what not in present}

    def _provided(self, item: Item, node: Node) -> str:
        kind, given = _type_of(item), parameters(self._situation, item, node.index)
        if kind in _ADDRESSES:
            return given.get(_ADDRESSES[kind], "").partition("/")[0]
        return provided_path(kind, given)


def words_in(text: str) -> tuple[str, ...]:
    """The words of a value. Quotes keep spaces, as in sh; a quote without its partner is a character."""
    try:
        return tuple(shlex.split(text))
    except ValueError:
        return tuple(text.split())


def _type_of(item: Item) -> str:
    return "" if item.agent is None else item.agent.type


def _is_allowed(item: Item, node: Node) -> bool:
    is_excluded = (item.is_exclusive or item.top.is_exclusive) and not is_discovered(item.top, item, node.index)
    return item.table.score(node.index) > -INFINITY and not is_excluded


def _depended_on(item: Item) -> list[Item]:
    """The primitives that have to run on its node, directly or for the sake of others."""
    found, left = {item.base_id: item}, [item]
    while left:
        for one in _primaries(left.pop()):
            if one.base_id not in found and one.top.kind is not Kind.BUNDLE:
                found[one.base_id] = one
                left.append(one)
    return list(found.values())[1:]


def _primaries(item: Item) -> Iterator[Item]:
    for tie in item.ties_with:
        if tie.score >= INFINITY and tie.attribute == UNAME and tie.dependent_stage is not Stage.PROMOTED:
            yield from tie.primary.primitives()
    if (parent := item.parent) is not None:
        if parent.kind is Kind.GROUP and parent.is_collocated:
            yield from parent.children[: parent.children.index(item)][-1:]
        yield from _primaries(parent)
