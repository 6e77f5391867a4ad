"""Notices that a primitive was corrected or deleted. Its failures then count as cleaned up."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.edit import touched
from hashelld.cib.resources import effective_agent, parameter_sets, parameters_of, template_of
from hashelld.core.state import NodeState
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILURE, Incident
from hashelld.model.resource import Primitive
from hashelld.wire.log import Commit


class Redefinitions:
    """The changes of agents, parameters and operations while this node is DC."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._cib = state.log.cib
        self._changed_ms: dict[str, int] = {}

    def on_commit(self, commit: Commit, wall_ms: int) -> tuple[Incident, ...]:
        """The cleanup records for what the commit has changed, also through a template."""
        state = self._state
        before, self._cib = self._cib, state.log.cib
        failed = {without_number(one.resource) for one in state.incidents.of_kind(FAILURE)}
        known = sorted(name for name in {*failed, *touched(commit.edits)} if isinstance(before.find(name), Primitive))
        changed = [name for name in known if _definition(before, name) != _definition(self._cib, name)]
        self._changed_ms |= dict.fromkeys(changed, wall_ms)
        self._changed_ms = {name: at_ms for name, at_ms in self._changed_ms.items() if self._cib.find(name) is not None}
        return tuple(one for name in changed if name in failed for one in state.incidents.cleanups(None, name))

    def is_outdated(self, node: NodeId, result: ActionResult) -> bool:
        """Did the operation begin with an earlier definition? A start may hang for minutes after the correction."""
        name = without_number(result.resource)
        if self._state.log.cib.find(name) is None:
            return True
        began_ms = self._state.own_wall_ms(node, result.started_ms)
        return not result.interval_ms and began_ms < self._changed_ms.get(name, began_ms)


def _definition(cib: Cib, name: str) -> object:
    """Meta attributes are left out: stopping and starting a resource repairs nothing."""
    found = cib.find(name)
    if not isinstance(found, Primitive):
        return None
    template = template_of(cib, found)
    operations = (*(template.operations if template else ()), *found.operations)
    return effective_agent(cib, found), parameter_sets(cib, found), parameters_of(cib, found), operations
