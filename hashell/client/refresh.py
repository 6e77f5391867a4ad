"""Has resources probed again, whichever release the daemons are of."""

from __future__ import annotations

from collections.abc import Callable

from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Template
from hashelld.wire.client import Answer, Cleanup, Done, Request


def refresh(
    ask: Callable[[Request], Answer], cib: Callable[[], Cib], resource: ResourceId | None, node: NodeId | None
) -> tuple[ResourceId, ...]:
    """Refresh a resource or all, on a node or all. Of a node that is shut down, returns the locks that this has ended.

    An older daemon on the way to the DC makes a cleanup of it, which without a name probes only what has failed. Then
    each resource is cleaned up by its name.
    """
    answer = ask(Cleanup(resource, node, is_refresh=True))
    if resource is None and isinstance(answer, Done) and not answer.is_refreshed:
        document = cib()
        for found in document.resources:
            if not isinstance(found, Template) and not containers_of(document, found.id):
                ask(Cleanup(found.id, node))
    return answer.released if isinstance(answer, Done) else ()
