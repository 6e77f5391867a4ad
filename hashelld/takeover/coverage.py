"""Which nodes can be fenced, and by what. The answer comes from the rules by which the fencer chooses its devices.

A device without a host list is asked when it is needed. Whether it knows a node is not known before, and is no alarm.
Pacemaker differs in two points: a node calls only the devices that may run on it, and a fixed plug counts for any node.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from enum import Enum
from functools import cached_property
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import stopped_by
from hashelld.cib.verify.verifier import remote_nodes_of
from hashelld.model.agents.abilities import Abilities
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.model.wording import listed, stated
from hashelld.takeover.devices import (
    DefaultDelay,
    Level,
    configured_devices,
    default_delay,
    levels_for,
    owners_of,
    path_devices,
    protecting,
    unclear_devices,
    why_unread,
)
from hashelld.takeover.distrust import Distrusted, distrusted
from hashelld.takeover.hosts import Caller, assume, named_hosts, reach_of
from hashelld.takeover.outlets import SharedOutlet, shared_outlets
from hashelld.takeover.owners import Described, Unclear
from hashelld.takeover.pills import START_SBD
from hashelld.takeover.topology import chosen_levels, has_watchdog_level
from hashelld.takeover.watchdog import fenced_after_ms, stops_without_quorum, way_out
from hashelld.wire.client import StatusIs


RUNS_ON: Final = "a lost node could count as fenced while its services run on"
_ADD_POWER: Final = "add a device that switches the node off"


class Means(Enum):
    """What would fence a node."""

    DEVICE = "device"
    ASKED = "asked"
    """Only devices that have to be asked whether they know the node."""
    WATCHDOG = "watchdog"
    NONE = "none"


class Cover(msgspec.Struct, frozen=True, kw_only=True):
    """How one node would be fenced."""

    node: NodeId
    means: Means
    levels: tuple[Level, ...] = ()
    """The levels that would be tried, in this order."""
    watchdog_ms: Millis = 0
    """After so long its watchdog counts, with the timeouts of the devices that fail before it; 0: it does not."""
    why: str = ""
    """Why nothing can fence it."""
    advice: str = ""
    is_unread: bool = False
    """It has only devices that write poison pills, and does not read them."""
    is_distrusted: bool = False
    """A device of it is distrusted, which the status tells as UNSAFE."""
    is_failing: bool = False
    """It has devices, and the cluster is trying them in vain."""

    @property
    def text(self) -> str:
        """That nothing can fence the node, and why."""
        if self.is_failing:
            return f"the fencing of {self.node} has to succeed first, and has failed: {self.why}"
        return f"no device can fence {self.node}: {self.why}"


class Stranger(msgspec.Struct, frozen=True, kw_only=True):
    """A name in the host list or host map of a device that is no node."""

    device: ResourceId
    parameter: str
    name: str
    advice: str

    @property
    def text(self) -> str:
        """What is wrong."""
        return f"{self.device}: {self.name} in {self.parameter} is not a node"


class Coverage:
    """The fencing of a configuration, which may be a draft. The status tells what the configuration does not."""

    def __init__(
        self, cib: Cib, status: StatusIs | None = None, described: Mapping[str, Abilities] | None = None
    ) -> None:
        """`described` has the abilities of agents that the cluster does not use yet."""
        self._cib = cib
        self._status = status
        self._is_pacemaker = status is not None and status.view is not None and status.view.is_of_pacemaker
        self._is_pair = status is not None and status.quorum.two_node and not self._is_pacemaker
        self._arbiter = None if status is None else status.quorum.arbiter
        self._agents = {**(described or {}), **({} if status is None or status.setup is None else status.setup.agents)}
        self._pills = {} if status is None else status.pills
        self._hosts: dict[ResourceId, frozenset[NodeId]] | None = None
        configured = (node.id for node in cib.nodes if node.kind in (None, "member"))
        reported = () if status is None else (node.node for node in status.nodes if not node.is_remote)
        self.nodes = tuple(node for node in dict.fromkeys((*configured, *reported)) if node != self._arbiter)
        """The nodes that run resources, and so have to be fenced."""
        remotes = () if status is None else (node.node for node in status.nodes if node.is_remote_member)
        drafted = () if status is None or status.setup is None else (one.id for one in cib.nodes if one.is_remote)
        self._remotes = {*remotes, *(name for name in drafted if name not in self.nodes)}
        """Those of them that are remote nodes of hashelld: they call no device, and are no part of a pair."""
        self.nodes += tuple(sorted(self._remotes.difference(self.nodes)))

    def unfenceable(self) -> tuple[Cover, ...]:
        """The nodes that nothing can fence. There are none if fencing is off.

        The only full node is not among them: no other node could take over from it.
        """
        is_alone = len(self.nodes) - len(self._remotes) < 2
        targets = (node for node in self.nodes if node in self._remotes or not is_alone)
        covers = map(self.of, targets) if properties(self._cib).has_fencing else ()
        return tuple(cover for cover in covers if cover.means is Means.NONE)

    @cached_property
    def shared(self) -> tuple[SharedOutlet, ...]:
        """The devices that would switch the wrong machine. The cluster would use them, so `of` counts them."""
        if self._status is not None and self._status.is_restricted:
            return ()  # Hidden parameters may tell the machines apart.
        return shared_outlets((node, one) for node in self.nodes for level in self.of(node).levels for one in level)

    @cached_property
    def unclear(self) -> tuple[Unclear, ...]:
        """The devices that are not used because their node is not known."""
        if self._status is not None and self._status.is_restricted:
            return ()  # Hidden levels or constraints may name the node.
        return unclear_devices(self._cib, self._caller())

    @cached_property
    def distrusted(self) -> tuple[Distrusted, ...]:
        """The devices that a node has survived, and that are not corrected in this configuration."""
        setup = None if self._status is None else self._status.setup
        return () if setup is None else distrusted(self._cib, setup.distrusts, self._caller())

    @cached_property
    def default_delay(self) -> DefaultDelay | None:
        """The delay that the daemons of a pair would use if they lost each other now."""
        status = self._status
        if status is None or status.is_restricted or status.setup is None or not status.setup.has_default_delay:
            return None
        return default_delay(self._cib, status.setup.electorate.votes, status.setup.timers.deadtime_ms, self._abilities)

    def owners(self, target: NodeId) -> Mapping[ResourceId, NodeId | Unclear]:
        """`owners_of`, also where Pacemaker would not heed them."""
        return owners_of(self._cib, target, Caller(abilities_of=self._abilities))

    def unsafe(self) -> tuple[str, ...]:
        """For `QuorumStatus.unsafe`: the nodes whose devices would report success without fencing them."""
        return tuple(f"{cover.text}; {cover.advice}" for cover in self.unfenceable() if cover.is_unread)

    def unread(self, node: NodeId) -> str:
        """Why a poison pill does not count for a node; empty if it does."""
        return self._pills.get(node, "")

    def strangers(self) -> tuple[Stranger, ...]:
        """The names in host lists and host maps that are no nodes."""
        devices = configured_devices(self._cib)
        if not devices or not self.nodes:
            return ()
        reported = () if self._status is None else (node.node for node in self._status.nodes)
        others = (*(node.id for node in self._cib.nodes), *remote_nodes_of(self._cib), self._arbiter or "")
        known = {name.lower() for name in (*reported, *others)}
        found = []
        for device in devices:
            hosts = named_hosts(device.agent, device.parameters)
            left = [node for node in self.nodes if node.lower() not in hosts]
            for name, parameter in hosts.items():
                if name not in known:
                    advice = suggest(name, left) or f"the nodes are {listed(self.nodes)}"
                    found.append(Stranger(device=device.id, parameter=parameter, name=name, advice=advice))
        return tuple(found)

    def of(self, target: NodeId, broken: frozenset[str] = frozenset(), off: frozenset[NodeId] = frozenset()) -> Cover:
        """How a node would be fenced if the `broken` devices fail, and the nodes that are `off` cannot call any."""
        callers = [node for node in self.nodes if node not in (target, *off, *self._remotes)] or [NodeId("")]
        configured = self._levels(target, callers)
        callable_ = [level for level in configured if not self._uncallable(level, callers)]
        names = {device.id for level in callable_ for device in level}
        wrong = [one for one in self.distrusted if one.holds_for(target) and not names.isdisjoint(one.devices)]
        uncalled = {name for one in wrong for name in one.devices}
        broken = broken | uncalled
        levels = tuple(level for level in callable_ if not any(device.id in broken for device in level))
        fallback_ms = self._fallback_ms(target, callable_, uncalled)
        if levels:
            is_listed = any(not any(device.checks or device.is_guess for device in level) for level in levels)
            means = Means.DEVICE if is_listed else Means.ASKED
            return Cover(node=target, means=means, levels=levels, watchdog_ms=fallback_ms)
        if fallback_ms:
            return Cover(node=target, means=Means.WATCHDOG, watchdog_ms=fallback_ms)
        if wrong:
            return Cover(node=target, means=Means.NONE, why=wrong[0].text, advice=wrong[0].advice, is_distrusted=True)
        if callable_:
            failed = dict.fromkeys(device.id for level in callable_ for device in level if device.id in broken)
            why, advice = stated(failed, "has failed"), f"repair it, then run resource cleanup {next(iter(failed))}"
        elif (watchdog_ms := self._watchdog_ms(target)) is not None:
            return self._by_watchdog(target, watchdog_ms)
        elif configured:
            device = self._uncallable(configured[0], callers)
            why, advice = f"{device} may not run on any other node that is online", f"allow {device} on another node"
        elif why := why_unread(self._cib, target, self._caller(callers[0]), has_to_end=False):
            return Cover(node=target, means=Means.NONE, why=why, advice=START_SBD, is_unread=True)
        else:
            why, advice = self._why_none(target, callers[0])
        return Cover(node=target, means=Means.NONE, why=why, advice=advice)

    def cutting(self, target: NodeId) -> tuple[ResourceId, ...]:
        """The devices that can cut a node off from the resources that name them as their `fencing-device`."""
        devices = path_devices(self._cib, target, self._caller())
        return tuple(device.id for device in devices if device.id in protecting(self._cib))

    def may_call(self, node: NodeId, device: ResourceId) -> bool:
        """Would this node call the device?"""
        if not self._is_pacemaker:
            return True
        if self._hosts is None:
            assert self._status is not None
            self._hosts = _allowed_nodes(self._cib, self._status)
        return node in self._hosts.get(device, (node,))

    def _caller(self, node: str = "") -> Caller:
        return Caller(NodeId(node), self._abilities, self.unread, heeds_owners=not self._is_pacemaker)

    def _abilities(self, agent: Agent) -> Abilities:
        return self._agents.get(agent.type) or assume(agent)

    def _levels(self, target: NodeId, callers: list[NodeId]) -> tuple[Level, ...]:
        """Any of the callers may be the DC by then, so the one counts that can use the fewest devices."""
        if self._is_pacemaker:
            levels = levels_for(self._cib, target, Caller(heeds_owners=False))
            return tuple(level for level in levels if not any(stopped_by(self._cib, one.id) for one in level))
        reaches = (
            reach_of(one.agent, self._abilities(one.agent), one.parameters, target)
            for one in configured_devices(self._cib)
        )
        differ = any(reach is not None and reach.is_guess for reach in reaches)
        asked = map(self._caller, callers if differ else callers[:1])
        has_to_end = self._is_pair and target not in self._remotes
        return min((levels_for(self._cib, target, caller, has_to_end=has_to_end) for caller in asked), key=len)

    def _uncallable(self, level: Level, callers: list[NodeId]) -> str:
        """A device of the level that none of these nodes may call; empty if there is none."""
        return next((one.id for one in level if not any(self.may_call(node, one.id) for node in callers)), "")

    def _fallback_ms(self, target: NodeId, levels: list[Level], uncalled: set[ResourceId]) -> Millis:
        """`Cover.watchdog_ms` of a node with these levels. On Pacemaker, only a topology makes sure of it.

        A level with a device that is not called fails as soon as its delay has passed.
        """
        watchdog_ms = self._watchdog_ms(target) if levels else None
        if watchdog_ms is None:
            return 0
        if self._by_watchdog(target, watchdog_ms).means is Means.NONE:
            return 0
        if self._is_pacemaker and chosen_levels(self._cib, target) is None:
            return 0
        operation = properties(self._cib).fence_operation
        called = (level for level in levels if uncalled.isdisjoint(device.id for device in level))
        delays_ms = sum(level[0].delay_max_ms for level in levels)
        return watchdog_ms + delays_ms + sum(level[0].timeout_ms(operation) for level in called)

    def _by_watchdog(self, target: NodeId, watchdog_ms: Millis) -> Cover:
        status = self._status
        is_known, values = status is not None and status.watchdog is not None, properties(self._cib)
        if status is not None and target in status.unpromised:
            why, advice = status.unpromised[target], way_out(target)
        elif not is_known or stops_without_quorum(self._cib):
            return Cover(node=target, means=Means.WATCHDOG, watchdog_ms=watchdog_ms)
        elif values.is_in_maintenance:
            why, advice = "its watchdog does not count in maintenance", "run maintenance off when the work is done"
        else:
            why = f"its watchdog does not count with no-quorum-policy={values.no_quorum_policy}"
            advice = "set no-quorum-policy=stop, or add a fencing device"
        return Cover(node=target, means=Means.NONE, why=why, advice=advice)

    def _watchdog_ms(self, target: NodeId) -> Millis | None:
        """After so long the node counts as fenced by its watchdog, if that counts at all; None if it never does."""
        cib, status = self._cib, self._status
        if not has_watchdog_level(cib, target):
            return None
        if status is None or status.watchdog is None:
            return abs(properties(cib).watchdog_timeout_ms) or None
        watchdog = status.watchdog
        if not watchdog.timeout_ms or self._is_pair:
            return None
        ended_ms = watchdog.fenced_after_ms if status.setup is None else status.setup.timers.ended_ms
        return fenced_after_ms(cib, watchdog.timeout_ms, ended_ms or 0)

    def _why_none(self, target: NodeId, caller: NodeId) -> tuple[str, str]:
        """Why no level is left for a node, and what to do."""
        cib, devices = self._cib, configured_devices(self._cib)
        mine = [one for one in devices if reach_of(one.agent, self._abilities(one.agent), one.parameters, target)]
        if self._is_pair and levels_for(cib, target, self._caller(caller)):
            return "its devices only cut off its storage, which is not enough with two_node", _ADD_POWER
        if unclear := [one for one in self.unclear if target in one.nodes]:
            names = (name for one in unclear for name in one.devices)
            return f"it is not known whether {listed(names, 'or')} is its device", unclear[0].advice
        if chosen_levels(cib, target) is not None:
            why = "each of its fencing levels has a device that is missing, stopped, or for other nodes"
            return why, "correct fencing_topology, or the devices in it"
        if not devices:
            return "there is no fencing device", "add one with stonith create NAME AGENT"
        if not mine:
            return "it is in no host list", self._how_to_list(target)
        started = [one.id for one in mine if not one.is_stopped and not stopped_by(cib, one.id)]
        if not started:
            return stated((one.id for one in mine), "is stopped"), f"run stonith enable {mine[0].id}"
        if owners_of(cib, target, self._caller()).keys() >= set(started):
            return stated(started, "does not have its plug or address"), self._how_to_list(target)
        if any(not named_hosts(one.agent, one.parameters) for one in mine) and len(started) > 1:
            return f"it is not known which of {listed(started)} is its device", "set pcmk_host_list in each"
        return stated(started, "does not switch it off"), _ADD_POWER

    def _how_to_list(self, target: NodeId) -> str:
        """A node must not be added to the device of another node's plug or management board."""
        devices = configured_devices(self._cib)
        described = [Described(one.id, one.agent, one.parameters, self._abilities(one.agent)) for one in devices]
        wide = [one.id for one in described if not one.is_board and not one.machine()]
        if len(wide) == len(devices):
            return f"add {target} to the pcmk_host_list of the device that can switch it off"
        machine = "the address of its own board" if any(one.is_board for one in described) else "its own plug"
        own = f"configure another device for {target}, with {machine} and pcmk_host_list={target}"
        return f"{own}, or add it to {listed(wide, 'or')}" if wide else own


def _allowed_nodes(cib: Cib, status: StatusIs) -> dict[ResourceId, frozenset[NodeId]]:
    """The nodes on which location constraints allow each device. Pacemaker registers it only there."""
    from hashelld.policy.placing.location_scores import apply_locations
    from hashelld.policy.state.expand import expand

    assert status.view is not None
    view = msgspec.structs.replace(status.view, cib=cib, nodes=status.nodes)
    situation = expand(view)
    apply_locations(situation)
    allowed: dict[ResourceId, frozenset[NodeId]] = {}
    for item in situation.primitives():
        if item.is_device:
            nodes = (node.id for node in situation.nodes if item.table.score(node.index) >= 0)
            allowed[ResourceId(item.history_id)] = frozenset(nodes)
    return allowed


def coverage_warnings(cib: Cib, status: StatusIs | None, described: Mapping[str, Abilities]) -> Iterator[Diagnostic]:
    """The warnings of `verify`. That there is no device at all is reported with the configuration's own errors."""
    devices = configured_devices(cib)
    coverage = Coverage(cib, status, described)
    for shared in coverage.shared:
        message = f"{shared.text}; {RUNS_ON}" if properties(cib).has_fencing else shared.text
        yield Diagnostic(Severity.WARNING, "wrong-machine", message, hint=shared.advice, object=shared.devices[-1])
    for unused in coverage.unclear:
        yield Diagnostic(Severity.WARNING, "wrong-machine", unused.text, hint=unused.advice, object=unused.devices[-1])
    for one in coverage.strangers():
        yield Diagnostic(Severity.WARNING, "unknown-host", one.text, hint=one.advice, object=one.device, word=one.name)
    if devices:
        for cover in coverage.unfenceable():
            message = f"{cover.text}; if it is lost, its resources do not start elsewhere"
            yield Diagnostic(Severity.WARNING, "unfenceable-node", message, hint=cover.advice)
