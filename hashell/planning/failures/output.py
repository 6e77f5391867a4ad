"""Asks nodes for the output of failed operations, for one status. That must stay quick while nodes are sick."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from hashell.errors import HashellError
from hashell.views.redaction.free_text import heard
from hashelld.cib.document import Cib
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.wire.client import GetLog, LogIs, StatusIs, view_of
from hashelld.wire.said import Said


if TYPE_CHECKING:
    from hashell.client.port import Client


ANSWER_MS: Final = 700
TOTAL_S: Final = 1.0
QUESTIONS_MAX: Final = 15
"""After so long, or so many questions, a status does with the reasons that it has."""

Output = Callable[[NodeId, ActionResult], tuple[str, ...]]
"""Gives the lines that the agent or service wrote in a failed operation on a node."""


class FailureOutput:
    """It asks each node at most once for each resource."""

    def __init__(self, client: Client, status: StatusIs, cib: Cib) -> None:
        self._client = client
        self._status = status
        self._cib = cib
        self._left_s = TOTAL_S
        self._told: dict[tuple[NodeId, ResourceId], tuple[Said, ...]] = {}

    def of(self, node: NodeId, result: ActionResult) -> tuple[str, ...]:
        """The lines of the last failure of this operation on a node."""
        key = (node, without_number(result.resource))
        if key not in self._told and self._may_ask():
            self._told[key] = self._ask(*key)
        for one in self._told.get(key, ()):
            if _is_about(one, result) and not self._is_of_success(one):
                return one.lines
        return ()

    def _is_of_success(self, said: Said) -> bool:
        results = (one for view in self._status.nodes if view.node == said.node for one in view.status.operations)
        own = (one for one in results if one.resource == said.resource)
        good = (one for one in own if one.status is OpStatus.COMPLETE and not one.is_failed)
        return any(_is_about(said, one) and one.ended_ms <= said.ended_ms for one in good)

    def _may_ask(self) -> bool:
        is_quick = self._left_s > 0 and len(self._told) < QUESTIONS_MAX
        return is_quick and has_output(self._client, self._status, self._cib)

    def _ask(self, node: NodeId, resource: ResourceId) -> tuple[Said, ...]:
        began_s = time.monotonic()
        said = ask_output(self._client, self._cib, node, resource, ANSWER_MS)
        self._left_s -= time.monotonic() - began_s
        return said or ()


def has_output(client: Client, status: StatusIs, cib: Cib) -> bool:
    """Do the nodes tell their agents' output? Only hashelld does, to a user who may read the log."""
    return client.has_cluster and status.may_change and not status.is_restricted and view_of(status, cib).is_of_hashelld


def ask_output(client: Client, cib: Cib, node: NodeId, resource: ResourceId, within_ms: int) -> tuple[Said, ...] | None:
    """What a node has kept about a resource, with secrets masked; None if it does not answer."""
    try:
        answer = client.ask(GetLog(limit=1, resource=resource, node=node), within_ms)
    except HashellError:
        return None
    return heard(answer, lambda: cib).said if isinstance(answer, LogIs) else None


def _is_about(said: Said, result: ActionResult) -> bool:
    return (said.resource, said.operation, said.interval_ms) == (result.resource, result.operation, result.interval_ms)
