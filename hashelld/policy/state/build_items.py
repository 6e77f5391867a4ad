"""Creates items from resources: primitives, groups, and clones with all their instances."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import RSC_DEFAULTS, Cib
from hashelld.cib.unsupported import unsupported
from hashelld.model.agents.device import FENCING_DEVICE, PROVIDES, is_unfencing
from hashelld.model.agents.unsupported import Unsupported, never_run
from hashelld.model.ids import ResourceId
from hashelld.model.resource import (
    Agent,
    AttributeSet,
    Bundle,
    Clone,
    Group,
    Primitive,
    Resource,
    Template,
    value_of,
)
from hashelld.model.unplannable import Unplannable
from hashelld.policy.attributes import META_SUFFIX, UTILIZATION_SUFFIX
from hashelld.policy.rules import Facts
from hashelld.policy.settings import span_ms
from hashelld.policy.state.items import Item
from hashelld.policy.state.meta import DEVICE, REMOTE_AGENT, settle, settle_clone, settle_group
from hashelld.policy.state.nodes import whole_numbers
from hashelld.policy.state.operation import Op
from hashelld.policy.state.operations import read_operations
from hashelld.policy.state.parameters import parameters
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Needs, Stage


ITEMS_MAX: Final = 100_000
"""Resources and their instances. One number in a configuration could otherwise use up all memory."""
_SPARE_INSTANCES: Final = 32
"""A node runs only one instance of an anonymous clone. Of those that can never get a node, only these are made."""
_DISTINCT: Final = frozenset({"ocf", DEVICE})
"""Standards of agents that support globally unique instances."""


class Shared:
    """The data that all instances of a primitive share."""

    __slots__ = ("agent", "has_node_params", "meta", "ops", "params", "sets", "utilization")

    def __init__(self, agent: Agent | None, meta: dict[str, str]) -> None:
        self.agent = agent
        self.meta = meta
        self.ops: dict[tuple[str, int], Op] | None = None
        self.sets: tuple[tuple[AttributeSet, ...], ...] = ()
        self.params: dict[int | None, dict[str, str]] = {}
        self.has_node_params = False
        self.utilization: dict[str, int] = {}


class _Configured:
    """What all plans for a configuration look up in it."""

    def __init__(self, cib: Cib) -> None:
        self.templates = {one.id: one for one in cib.resources if isinstance(one, Template)}
        self.resources: dict[str, Resource] = {one.id: one for one in cib.resources if not isinstance(one, Template)}
        self.devices: list[tuple[Primitive, Agent]] = []
        self.nodes = {str(node.id) for node in cib.nodes}
        """The configured nodes, with the remote and guest nodes that resources stand for."""
        for one in self.resources.values():
            if not isinstance(one, Primitive):
                continue
            template = self.templates.get(one.template) if one.template else None
            agent = one.agent or (None if template is None else template.agent)
            if one.meta and (guest := value_of(one.meta, "remote-node")):
                self.nodes.add(guest)
            if agent == REMOTE_AGENT:
                self.nodes.add(one.id)
            elif agent is not None and agent.standard == DEVICE:
                self.devices.append((one, agent))


class Builder:
    """Adds items to a situation."""

    __slots__ = ("_ops", "_shared", "_templates", "counted", "has_unfencing", "resources", "situation")

    def __init__(self, situation: Situation) -> None:
        self.situation = situation
        configured = situation.cib.derived(_Configured)
        self.resources = configured.resources
        self._templates = configured.templates
        self.has_unfencing = any(self._unfences(*device) for device in configured.devices)
        self._shared: dict[str, Shared] = {}
        self._ops: dict[object, dict[tuple[str, int], Op]] = {}
        self.counted = configured.nodes | {node.id for node in situation.nodes if not node.is_remote}
        """The nodes that count for the default of clone-max. The nodes of a bundle are added together with it."""

    def add_top(self, resource: Resource) -> Item | None:
        """Add a resource that is not inside another; None for templates and the like. `bundles` adds bundles."""
        item: Item | None = None
        if isinstance(resource, Primitive):
            item = self.add_primitive(resource, None)
        elif isinstance(resource, Group):
            item = self.add_group(resource, None)
        elif isinstance(resource, Clone):
            item = self.add_clone(resource, None)
        if item is not None:
            self.situation.top.append(item)
        return item

    def add_primitive(self, source: Primitive, parent: Item | None, number: int | None = None) -> Item:
        """Add a primitive, or (with a number) one instance of it."""
        shared = self._shared.get(source.id)
        if shared is None:
            shared = self._shared[source.id] = self._share(source, parent)
        item = self.new(source.id, Kind.PRIMITIVE, parent, shared.meta, number)
        item.source = source
        item.agent = shared.agent
        item.is_device = shared.agent is not None and shared.agent.standard == DEVICE
        item.is_remote_connection = shared.agent == REMOTE_AGENT and self.situation.view.is_of_pacemaker
        item.param_sets, item.params_by_node = shared.sets, shared.params
        item.has_node_params = shared.has_node_params
        item.utilization = shared.utilization
        self.settle(item)
        if parent is not None and item.clone is not None:
            item.allows_migration = False  # Instances of clones cannot migrate.
        if shared.ops is None:
            shared.ops = self._operations(item, source)
        item.ops = shared.ops
        if item.is_device:
            self.situation.has_device = True
        if item.is_remote_connection:
            self.read_reconnect(item)
        if source.id in self.situation.obstacles:
            _block(item, unsupported(self.situation.cib)[source.id])
        return item

    def _operations(self, item: Item, source: Primitive) -> dict[tuple[str, int], Op]:
        """The operations of a primitive. Primitives that have the same ones share them."""
        attributes = self.situation.attributes
        if item.is_device:
            return read_operations(attributes, source, item.agent, parameters(self.situation, item))
        written = item.agent, source.operations, source.operations_ref, source.template
        found = self._ops.get(written)
        if found is None:
            found = self._ops[written] = read_operations(attributes, source, item.agent, None)
        return found

    def add_blocked_bundle(self, source: Bundle) -> None:
        """Add a bundle that never runs as one stopped primitive, so that what depends on it stays stopped, too."""
        item = self.new(source.id, Kind.PRIMITIVE, None, self.meta_of(source.meta, None, None))
        item.source = source
        self.settle(item)
        _block(item, unsupported(self.situation.cib)[source.id])
        self.situation.top.append(item)
        if isinstance(child := self.resources.get(source.child or ""), Primitive):
            self.add_top(child)

    def add_group(self, source: Group, parent: Item | None, number: int | None = None) -> Item:
        """Add a group and its members."""
        item = self.new(source.id, Kind.GROUP, parent, self.meta_of(source.meta, None, parent), number)
        item.source = source
        item.param_sets = self._sets_around(source.params, parent)
        self.settle(item)
        settle_group(item, self.meta_of(source.meta, None, None))
        for name in source.members:
            member = self.resources.get(name)
            if isinstance(member, Primitive):
                self.add_primitive(member, item, number)
                if parent is not None:
                    self._note_base(name, item)
        item.is_device = any(member.is_device for member in item.children)
        return item

    def add_clone(self, source: Clone, parent: Item | None, *, is_isolated: bool = False) -> Item:
        """Add a clone and its instances. With clone-max=0, it still gets one surplus instance for histories.

        `is_isolated`: it is the resource inside a bundle.
        """
        item = self.new(source.id, Kind.CLONE, parent, self.meta_of(source.meta, None, parent))
        if "resource-stickiness" not in item.meta and self.situation.settings.stickiness is None:
            item.meta["resource-stickiness"] = "1"
        item.source = source
        item.is_isolated = is_isolated
        item.param_sets = self._sets_around(source.params, parent)
        child = self.resources.get(source.child)
        is_known = isinstance(child, Primitive | Group)
        can_be_unique = is_known and all(agent is None or agent.standard in _DISTINCT for agent in self._agents(child))
        settle_clone(item, len(self.counted), is_master=source.is_master, can_be_unique=can_be_unique)
        self.settle(item)
        self._note_base(source.child, item)
        most = item.instance_max
        if not (item.is_unique or is_isolated):
            most = min(most, len(self.counted) + _SPARE_INSTANCES)
        self.make_room(source.id, most, 1 + len(child.members) if isinstance(child, Group) else 1)
        for _ in range(max(1, most) if is_known else 0):
            self.add_instance(item)
        item.is_device = any(instance.is_device for instance in item.children)
        return item

    def make_room(self, name: str, instances: int, parts: int) -> None:
        """Raise `Unplannable` if so many instances, each with so many parts, are more than a plan can have."""
        if len(self.situation.items) + instances * parts > ITEMS_MAX:
            raise Unplannable(f"with the {instances} instances of {name}, there are more than {ITEMS_MAX} resources")

    def add_instance(self, clone: Item) -> Item:
        """Add an instance to a clone; those beyond clone-max are surplus."""
        number = len(clone.children)
        assert isinstance(clone.source, Clone)
        child = self.resources[clone.source.child]
        if isinstance(child, Group):
            instance = self.add_group(child, clone, number)
        else:
            assert isinstance(child, Primitive)
            instance = self.add_primitive(child, clone, number)
        if number >= clone.instance_max:
            instance.is_surplus = True
            for part in instance.children:
                part.is_surplus = True
        return instance

    def add_removed(self, name: str, agent: Agent | None) -> Item:
        """Add an item for a resource that is in the status but not in the configuration."""
        situation = self.situation
        facts = Facts(situation.now_ms, agent=agent)
        item = self.new(name, Kind.PRIMITIVE, None, dict(situation.attributes.defaults(RSC_DEFAULTS, facts)))
        item.is_removed = True
        item.agent = agent
        item.is_device = agent is not None and agent.standard == DEVICE
        item.is_remote_connection = agent == REMOTE_AGENT and situation.view.is_of_pacemaker
        self.settle(item)
        if not situation.settings.stops_removed:
            item.is_managed = False
        if situation.view.is_of_hashelld and (row := never_run(agent)) is not None:
            item.obstacle = row.text
        situation.top.append(item)
        return item

    def new(self, name: str, kind: Kind, parent: Item | None, meta: dict[str, str], number: int | None = None) -> Item:
        """Create an item below its parent. With a number, it is an instance or a part of one."""
        item_id = name if number is None else f"{name}:{number}"
        item = Item(len(self.situation.items), item_id, kind, parent, meta)
        item.base_id = name
        if parent is not None:
            parent.children.append(item)
            if (clone := item.clone) is not None:
                item.is_unique = clone.is_unique
                item.is_promotable = clone.is_promotable
                item.is_isolated = clone.is_isolated
                if not clone.is_unique:
                    item.history_id = name
        self.situation.add(item)
        return item

    def settle(self, item: Item) -> None:
        """Parse the item's meta attributes."""
        settle(item, self.situation.settings, has_unfencing=self.has_unfencing, is_promotable=item.is_promotable)
        item.fencing_device = self._fencing_device(item) if FENCING_DEVICE in item.meta else ""
        if item.fencing_device:
            item.needs = Needs.UNFENCING

    def _fencing_device(self, item: Item) -> str:
        """The device that cuts a lost node off from the item; empty without such a device or without fencing."""
        name = item.meta.get(FENCING_DEVICE, "").strip()
        found = self.resources.get(name)
        is_usable = name and self.situation.view.can_unfence and self.situation.settings.has_fencing
        if not is_usable or not isinstance(found, Primitive) or item.is_device:
            return ""
        agent = self._agents(found)[0]
        return name if agent is not None and agent.standard == DEVICE else ""

    def read_reconnect(self, item: Item) -> None:
        """Read reconnect_interval: how long a failed connection waits. Its failures expire after the same time."""
        item.reconnect_ms = span_ms(parameters(self.situation, item).get("reconnect_interval"), default=0)
        if item.reconnect_ms:
            item.failure_timeout_ms = item.reconnect_ms

    def meta_of(self, own: tuple[AttributeSet, ...], agent: Agent | None, parent: Item | None) -> dict[str, str]:
        """Meta attributes: the resource's own, then those of the group or clone around it, then defaults."""
        attributes = self.situation.attributes
        facts = Facts(self.situation.now_ms, agent=agent)
        meta = dict(attributes.defaults(RSC_DEFAULTS, facts))
        if parent is not None:
            meta.update(parent.meta)
        if own:
            meta.update(attributes.resolve(own, facts, kind=META_SUFFIX))
        return meta

    def _share(self, source: Primitive, parent: Item | None) -> Shared:
        template = self._templates.get(source.template) if source.template else None
        agent = source.agent or (None if template is None else template.agent)
        own_meta, own_params, capacity = source.meta, source.params, source.utilization
        if template is not None:
            own_meta = (*template.meta, *own_meta)
            own_params = (*template.params, *own_params)
            capacity = (*template.utilization, *capacity)
        shared = Shared(agent, self.meta_of(own_meta, agent, parent))
        shared.sets = self._sets_around(own_params, parent)
        attributes = self.situation.attributes
        shared.has_node_params = any(map(attributes.is_conditional, shared.sets))
        if capacity:
            facts = Facts(self.situation.now_ms, agent=agent)
            shared.utilization = whole_numbers(attributes.resolve(capacity, facts, kind=UTILIZATION_SUFFIX))
        return shared

    def _sets_around(self, own: tuple[AttributeSet, ...], parent: Item | None) -> tuple[tuple[AttributeSet, ...], ...]:
        around = () if parent is None else parent.param_sets
        return (own, *around) if own else around

    def _note_base(self, name: ResourceId, item: Item) -> None:
        """Note that constraints on a resource inside a clone or bundle apply to the outermost one."""
        top = item.top
        if top.kind in {Kind.CLONE, Kind.BUNDLE}:
            self.situation.by_base[name] = top

    def _agents(self, child: Resource | None) -> list[Agent | None]:
        if isinstance(child, Group):
            return [agent for name in child.members for agent in self._agents(self.resources.get(name))]
        if not isinstance(child, Primitive):
            return []
        template = self._templates.get(child.template) if child.template else None
        return [child.agent or (None if template is None else template.agent)]

    def _unfences(self, resource: Primitive, agent: Agent) -> bool:
        if not self.situation.view.can_unfence:
            return False
        is_fabric = agent.type in self.situation.view.fabric and not self.situation.view.is_of_pacemaker
        return is_fabric or is_unfencing(value_of(resource.meta, PROVIDES))


def _block(item: Item, row: Unsupported) -> None:
    """Keep an item stopped. Its recurring operations go, because some would also run where it is stopped."""
    item.obstacle, item.stays_stopped = row.text, row.reason
    item.target = Stage.STOPPED
    item.ops = {key: op for key, op in item.ops.items() if not op.interval_ms}
