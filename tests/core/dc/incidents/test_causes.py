"""Whether a stop counts as planned."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.core.dc.incidents.causes import Cause, Causes
from hashelld.model.action import Action, ActionKind


def test_a_restart_is_planned_although_another_resource_has_just_failed_but_a_later_stop_is_not() -> None:
    causes, found = Causes(), []
    stop = Action(kind=ActionKind.RESOURCE, resource="web", node="n1", operation="stop", reason="it needs db")
    for _ in range(2):
        causes.on_failed(Cib(), "db")
        causes.on_ordered(Cib(), stop, {"web": "restart by anna"}, is_vacated=False)
        found += causes.ordered.values()
    assert found == [Cause("restart by anna", is_planned=True), Cause("it needs db")]
