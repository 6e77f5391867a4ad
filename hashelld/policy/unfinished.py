"""What a plan has left half done, and what no history shows: the next plans finish it.

- A resource that restarts because something that it needs is started still does so once that start has begun.
  Afterwards both are running, and a new plan would see no reason.
- A resource that was stopped in order to start again is expected where that was planned. A new plan would place it like
  one that never ran: elsewhere, and perhaps back again in the plan after that.

Both are forgotten when the cluster comes to rest, and with the DC.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.view import ClusterView, Expected
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.transition.restarts import Implied, Place


class Restarts:
    """The restarts and moves that this DC has begun."""

    def __init__(self) -> None:
        self._owed: set[Place] = set()
        self._expected: dict[ResourceId, set[Expected]] = {}
        self._implied: Implied = {}
        self._homes: dict[ResourceId, list[NodeId]] = {}
        """Where the newest plan places each resource."""
        self._stopped: set[Place] = set()
        """The stops that the newest plan has ordered."""

    def shown(self, view: ClusterView) -> ClusterView:
        """The view, with what is half done."""
        expected = sorted(one for of_resource in self._expected.values() for one in of_resource)
        return replace(view, restarting=tuple(sorted(self._owed)), expected=tuple(expected))

    def on_plan(self, transition: Transition, implied: Implied) -> None:
        """A new plan is carried out from now on."""
        self._implied, self._homes, self._stopped = implied, {}, set()
        if not transition.actions:
            return
        for placed in transition.placement:
            self._homes.setdefault(placed.resource, []).append(placed.node)

    def on_idle(self) -> bool:
        """Nothing is planned or under way. Returns whether a new plan is needed.

        A resource that was expected, and has not started, may have taken the capacity that another one needs.
        """
        had_expected = any(self._expected.values())
        self._owed.clear()
        self._expected.clear()
        return had_expected

    def on_ordered(self, action: Action) -> None:
        """An action of the newest plan is ordered."""
        resource, node = action.resource, action.node
        if action.kind is not ActionKind.RESOURCE or resource is None or node is None:
            return
        self._owed |= self._implied.get((resource, node, action.operation), frozenset()) - self._stopped
        if action.operation not in {"start", "stop", "migrate_from"}:
            return
        is_instance = "clone" in action.meta
        self._owed.discard((resource, node))
        expected = self._expected.setdefault(resource, set())
        expected -= {one for one in expected if one.node == node or not is_instance}
        if action.operation == "stop":
            self._stopped.add((resource, node))
            homes = (home for home in self._homes.get(resource, ()) if home == node or not is_instance)
            expected.update(Expected(resource, home, has_run_there=home == node) for home in homes)
