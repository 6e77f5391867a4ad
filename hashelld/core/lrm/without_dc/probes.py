"""The probes of a node without a DC: to stop everything, it has to know what an earlier daemon left running."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.cib.holds import holding, primitives_with
from hashelld.cib.properties import properties
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Bundle, Clone, Primitive
from hashelld.policy.no_quorum import all_probes


if TYPE_CHECKING:
    from hashelld.cib.document import Cib
    from hashelld.core.lrm.lrm import Lrm
    from hashelld.core.lrm.without_dc.plans import OwnPlans
    from hashelld.core.state import NodeState
    from hashelld.model.action import Action


class OwnProbes:
    """Which resources may be running on this node without its knowledge."""

    def __init__(self, state: NodeState, lrm: Lrm, plans: OwnPlans) -> None:
        self._state = state
        self._lrm = lrm
        self._plans = plans

    def missing(self, wall_ms: int, *, at_once: bool = False) -> list[Action] | None:
        """The probes that have not begun; None while they are being planned.

        In maintenance there are none, because nothing would be stopped. After a boot, a clone with
        `hold-lost-primary` is left to the DC: this node may be held without knowing it, and the stop of a crashed
        database fails, which would get the node fenced.
        """
        state, lrm = self._state, self._lrm
        cib = state.log.cib
        remembered = lrm.started.probes(state.node)
        if not (cib.resources or remembered) or state.is_arbiter(state.node) or properties(cib).is_in_maintenance:
            return []
        known = {result.resource for result in lrm.status().operations} | lrm.active() | self.under_way()
        if state.is_first_since_boot:
            known |= {ResourceId(name) for first in holding(cib) for name in primitives_with(cib, first)}
        names = cib.derived(_probed_names)
        if names is not None and names <= known:  # The usual case needs no plan, for which the stops would wait.
            return [probe for probe in remembered if probe.resource not in known]
        probes = self._plans.ask(
            "probes", None, lambda usable: all_probes(usable, state.node, wall_ms), at_once=at_once
        )
        if probes is None:
            return None
        by_name = {probe.resource: probe for probe in (*remembered, *probes)}
        return [probe for name, probe in by_name.items() if name not in known]

    def under_way(self) -> frozenset[ResourceId]:
        """What is being probed, and not known to be active."""
        probes = (action for action in self._lrm.in_flight() if action.operation == "monitor")
        return frozenset(action.resource for action in probes if action.resource is not None) - self._lrm.active()


def _probed_names(cib: Cib) -> frozenset[str] | None:
    """All that a plan could probe; None if instances may have names of their own."""
    if any(isinstance(one, Clone | Bundle) for one in cib.resources):
        return None
    return frozenset(one.id for one in cib.resources if isinstance(one, Primitive))
