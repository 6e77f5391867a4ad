"""Keeps the digests of parameters from users who may not read the parameters.

With a digest, a password can be guessed. The user's shell would also find that it does not fit the stars, and foresee
a restart. So it gets the digests of the parameters that it sees, or none.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.cib.digest import digest, restart_digest
from hashelld.cib.document import Cib
from hashelld.cib.references import references_in
from hashelld.cib.resources import effective_agent, parameter_sets, parameters_of, parents_of
from hashelld.cib.view import NodeView
from hashelld.model.agents.device import DIGESTS_ALL, DIGESTS_SECURE
from hashelld.model.history import STARTS, ActionResult
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Primitive
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.references import referred


class HiddenDigests:
    """For one configuration, and what a user sees of it."""

    def __init__(self, whole: Cib, shown: Cib) -> None:
        self._whole, self._shown = whole, shown
        changed = {one.id for one in whole.resources if shown.find(one.id) != one}
        self._open = {one.id for one in whole.resources if isinstance(one, Primitive) and self._is_open(one, changed)}
        """The primitives that keep their digests."""

    def _is_open(self, primitive: Primitive, changed: set[ResourceId]) -> bool:
        """A digest from before a password was stashed may still be on record."""
        sources = (primitive.id, primitive.template, *(one.id for one in parents_of(self._whole, primitive.id)))
        if not changed.isdisjoint(sources) or (changed and any(references_in(primitive))):
            return False
        return not any(map(referred, parameters_of(self._whole, primitive).values()))

    def of(self, nodes: Iterable[NodeView]) -> tuple[NodeView, ...]:
        """The nodes with the digests that the user may have."""
        return tuple(map(self._node, nodes))

    def _node(self, view: NodeView) -> NodeView:
        status = view.status
        attributes = {name: one for name, one in status.attributes.items() if name not in (DIGESTS_ALL, DIGESTS_SECURE)}
        operations, past = tuple(map(self._result, status.operations)), tuple(map(self._result, status.past_failures))
        return replace(view, status=replace(status, operations=operations, past_failures=past, attributes=attributes))

    def _result(self, result: ActionResult) -> ActionResult:
        name = without_number(result.resource)
        if name in self._open:
            return result
        bare = replace(result, digest="", restart_digest="")
        real, seen = self._whole.find(name), self._shown.find(name)
        is_beginning = result.operation in (*STARTS, "monitor") and not result.interval_ms
        if not (result.digest and is_beginning and isinstance(real, Primitive) and isinstance(seen, Primitive)):
            return bare
        has_rules = any(one.rules for one in parameter_sets(self._whole, real))
        if has_rules or any(one.params for one in parents_of(self._whole, name)):
            return bare  # Only a plan could tell the parameters.
        used = effective_agent(self._whole, real), parameters_of(self._whole, real)
        told = effective_agent(self._shown, seen), parameters_of(self._shown, seen)
        is_kept = result.restart_digest == restart_digest(*used, result.restart_params)
        return replace(
            result,
            digest=digest(told) if result.digest == digest(used) else STARS,
            restart_digest=restart_digest(*told, result.restart_params) if is_kept else "",
        )
