"""A service that runs under an old id is stopped before a new id looks for it (hashelld-policy(7), Renames).

Otherwise the probe of the new id finds the service, the stop of the old id ends it, and nothing starts it again. Or the
new id starts on one node while the old one still runs on another.

Nothing says that two ids are one service: a history has only the agent and a digest of the parameters. So the longer a
wait may last, the more alike the two have to be. Everything follows from the histories, so a new DC goes on alike.

- While a deleted resource stops, every new one waits, also if it comes a commit later.
- If it cannot stop, new resources with the same type of agent wait, and `status` names them.
- With `stop-orphan-resources=false`, the start of one with the same agent and parameters waits.
- If the old id has other parameters now, a resource with its former agent and parameters waits.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashelld.model.action import ActionKind
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.history import ActionResult
from hashelld.model.ids import without_number
from hashelld.model.resource import Agent
from hashelld.policy.ordering.link_steps import DOWN, GOING_DOWN
from hashelld.policy.ordering.steps import BUSY, PSEUDO, RUNNABLE, Edge, Graph, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.parameters import last_beginning, own_digest, parameters
from hashelld.policy.state.situation import Situation


OLD_STOPPED: Final = "old_ids_stopped"
"""The event that new ids wait for."""


def kind_of(agent: Agent | None) -> str:
    """Agents of one kind may run the same service: `lsb:nginx` and `systemd:nginx`, or any two for addresses."""
    if agent is None:
        return ""
    return "an address" if address_parameter(agent) else agent.type.removesuffix(".service")


def note_old_copies(situation: Situation) -> None:
    """Note what runs with a definition that is not configured any more, and what the stop of such a copy may have hit.

    Call it after `observe`. A node that stops everything by itself names no agents, so none of its stops waits.
    """
    if situation.view.is_of_pacemaker:
        return
    stopped: dict[int, int] = {}
    for item in situation.primitives():
        if item.is_device or item.agent is None:
            continue
        if item.active:
            item.old_on = tuple(at for at in item.active if item.is_removed or _is_changed(situation, item, at))
        if item.is_removed:
            for at, results in item.results.items():
                if at not in item.active:
                    stopped[at] = max([stopped.get(at, 0), *(one.call for one in results if one.operation == "stop")])
    for at, call in stopped.items():
        if call:
            _probe_again(situation, at, call)


def _probe_again(situation: Situation, at: int, stop_call: int) -> None:
    """What a probe had found before that stop may be gone. But a probe would hide a failure or changed parameters."""
    for item in situation.primitives():
        if item.active == [at] and _was_found(item, at) and not (item.is_failed or item.pending or item.old_on):
            last = last_beginning(item, at)
            if last is not None and (last.is_under_way or last.call < stop_call):
                item.known.discard(at)


def _is_changed(situation: Situation, item: Item, at: int) -> bool:
    digest = _digest(item, at)
    return bool(digest) and digest != own_digest(situation, item, at)


def _digest(item: Item, at: int) -> str:
    last = last_beginning(item, at)
    return "" if last is None else last.digest


def _was_found(item: Item, at: int) -> bool:
    """Did it run there before the cluster started it? Then it may be the service of another id."""
    is_service = at in item.stages and not (item.is_removed or item.is_device)
    return is_service and any(one.operation == "monitor" for one in _signs_of_life(item, at))


def _signs_of_life(item: Item, at: int) -> Iterable[ActionResult]:
    return (one for one in item.results.get(at, ()) if not (one.interval_ms or one.finds_stopped))


class Renames:
    """Makes new ids wait for the stops of old ones. `kept` are the steps to take; it adds to them."""

    def __init__(self, situation: Situation, graph: Graph, kept: dict[int, Step]) -> None:
        self._situation, self._graph, self._kept = situation, graph, kept
        self._events: dict[tuple[int, str, bool], Step] = {}
        self._held: dict[Item, list[Step]] = {}
        """The events that an item waits for, and that do not happen in this plan."""
        self._late: set[int] = set()
        """The probes that come after a stop of this plan."""
        self._is_renaming = False
        """An old id stops now, and there is a likely new id for it."""
        olds = [item for item in situation.primitives() if item.old_on]
        for at in sorted({at for old in olds for at in old.old_on}):
            self._order(at, [old for old in olds if at in old.old_on])
        if not situation.view.is_of_pacemaker and (deleted := [item for item in situation.top if item.is_removed]):
            self._keep_histories(deleted)

    def before_restarts(self, item: Item) -> list[Step]:
        """What is waited for before anything stops for the start of the item: usually its probes.

        In a rename, what needs the service has to stop before the old id, and so before the probe of the new one.
        """
        probes = [probe for probe in self._graph.probes(item) if not (self._is_renaming and probe.index in self._late)]
        return probes + self._held.get(item, [])

    def _order(self, at: int, olds: list[Item]) -> None:
        situation = self._situation
        services = self._services_on(at)
        new = self._new_on(at, services)
        found = [item for item in services if _was_found(item, at)]
        kin: dict[str, list[Item]] = {}
        for item in new:
            kin.setdefault(kind_of(item.agent), []).append(item)
        twins = self._twins_on(at, services)
        for old in olds:
            stop = self._graph.find_on(old, "stop", at)
            stop = stop if stop is not None and stop.index in self._kept else None
            kind, digest = kind_of(old.agent), _digest(old, at)
            is_renamed = self._wait(old, at, stop, digest, twins.get(digest, []))
            if old.is_removed and stop is not None:
                self._wait(old, at, stop, "", new, found)
                is_renamed |= kind in kin
            elif old.is_removed and (situation.settings.stops_removed or at not in old.known):
                self._wait(old, at, None, kind, kin.get(kind, []))
            if is_renamed and stop is not None:
                self._note_renamed(old, at)

    def _keep_histories(self, deleted: list[Item]) -> None:
        """Only its history shows the stop of a deleted resource. It stays until what that may have hit is probed."""
        graph, items = self._graph, list(self._situation.primitives())
        found = {at for item in items for at in item.active if _was_found(item, at)}
        again = {probe.node for item in items for probe in graph.probes(item) if probe.node in item.stages}
        for old in deleted:
            for step in graph.find(old, "delete"):
                if step.node in again or (step.node in found and step.node in old.old_on):
                    self._kept.pop(step.index, None)

    def _services_on(self, at: int) -> list[Item]:
        """The configured resources, but not those that ran there at a cleanup: what they need waits for their probe."""
        view = self._situation.nodes[at].view
        services = [item for item in self._situation.primitives() if not (item.is_removed or item.is_device)]
        cleaned = set[str](() if view is None else view.status.agents)
        cleaned -= {item.history_id for item in services if at in item.known}
        return [item for item in services if item.history_id not in cleaned]

    def _new_on(self, at: int, services: list[Item]) -> list[Item]:
        """Those that run nowhere, and that the node knows nothing of."""
        seen = {item.history_id for item in services if item.active or at in item.known}
        return [item for item in services if item.history_id not in seen]

    def _twins_on(self, at: int, services: list[Item]) -> dict[str, list[Item]]:
        """By digest: those that have not run on the node as they are defined now.

        OCF resources without parameters are left out: their agents can tell them apart only by their ids.
        """
        situation = self._situation
        twins: dict[str, list[Item]] = {}
        ran = {(item.history_id, one.digest) for item in services for one in _signs_of_life(item, at)}
        for item in services:
            if item.agent is None or (item.active and not item.old_on):
                continue
            if item.agent.standard != "ocf" or parameters(situation, item, at):
                digest = own_digest(situation, item, at)
                if (item.history_id, digest) not in ran:
                    twins.setdefault(digest, []).append(item)
        return twins

    def _wait(self, old: Item, at: int, stop: Step | None, key: str, *waiting: list[Item]) -> bool:
        """The probes of these items on the node, and their starts, wait for a stop. Is there any such step?

        Without a stop, they do not happen. But if deleted resources are never stopped, a probe takes the service over.
        """
        event = self._events.get((at, key, stop is None))
        if event is None:
            has_probes = stop is not None or not old.is_removed or self._situation.settings.stops_removed
            steps = [
                step
                for items in waiting
                for item in items
                if not _is_sibling(item, old)
                for step in (*self._graph.find(item, "start"), *(self._graph.probes(item) if has_probes else ()))
                if step.index in self._kept and (step.node == at or not step.is_probe)
            ]
            if not steps:
                return False
            event = self._events[at, key, stop is None] = self._event(old, at, steps, is_held=stop is None)
        if stop is not None:
            self._graph.link(stop, event, Edge.SEQUENCE)
        return True

    def _event(self, old: Item, at: int, steps: list[Step], *, is_held: bool) -> Step:
        flags = PSEUDO | RUNNABLE
        if is_held:
            flags |= BUSY
        event = self._graph.add(ActionKind.PSEUDO, None, None, OLD_STOPPED, flags)
        event.reason = f"the stop of {old.called} on {self._situation.node_id(at)}, which may be the same service"
        if old.is_removed and not self._situation.settings.stops_removed:
            event.reason += "; stop-orphan-resources is false"
        elif is_held and old.is_blocked:
            event.reason += "; stop it by hand, and run resource cleanup"
        self._kept[event.index] = event
        self._graph.link_all([event], steps, Edge.SEQUENCE)
        for step in steps:
            assert step.item is not None
            if is_held:
                self._held.setdefault(step.item, []).append(event)
            if step.is_probe:
                _release_stops(step, is_held=is_held)
                self._late.add(step.index)
        return event

    def _note_renamed(self, old: Item, at: int) -> None:
        """While nothing may start, the service goes on under its old id."""
        situation = self._situation
        if situation.view.may_start or old.is_failed or not old.is_removed or not situation.nodes[at].is_usable:
            self._is_renaming = True
            return
        for task in DOWN:
            if (step := self._graph.find_on(old, task, at)) is not None:
                step.flags |= BUSY


def _is_sibling(item: Item, old: Item) -> bool:
    """Are they instances of one clone, or the same resource?"""
    is_numbered = without_number(old.history_id) != old.history_id and item.clone is not None
    return item.base_id == without_number(old.history_id) and (is_numbered or not old.is_removed)


def _release_stops(probe: Step, *, is_held: bool) -> None:
    """No stop waits for a probe that waits for a stop; and no node that leaves waits for one that does not happen."""
    for then, _edge in probe.after:
        if then.task in GOING_DOWN or (is_held and then.kind is ActionKind.SHUTDOWN):
            then.before = [(first, edge) for first, edge in then.before if first is not probe]
