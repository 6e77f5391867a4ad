"""The events that `simulate` assumes: check their names, apply them to a view, describe them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import msgspec

from hashell.errors import NoSuch, Refused
from hashell.planning import whatif
from hashelld.cib.diagnostic import suggest
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import TicketConstraint
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Primitive


class Assumptions(msgspec.Struct, frozen=True, kw_only=True):
    """The assumed events, as given by the options of the command."""

    up: tuple[str, ...] = ()
    down: tuple[str, ...] = ()
    failed: tuple[str, ...] = ()
    injected: tuple[whatif.Ended, ...] = ()
    to_fail: tuple[whatif.Ended, ...] = ()
    """Actions that fail while the plan is carried out."""
    has_quorum: bool | None = None
    granted: tuple[str, ...] = ()
    revoked: tuple[str, ...] = ()
    standby: tuple[str, ...] = ()
    active: tuple[str, ...] = ()
    now_ms: int | None = None

    @property
    def failures(self) -> dict[str, int]:
        """The return codes of the actions that fail, by their labels."""
        return {one.label: one.rc for one in self.to_fail}

    def of(self, view: ClusterView) -> Assumptions:
        """The same with the names of resources as the view has them. Raises `Refused` for unknown names."""
        nodes = [str(node.node) for node in view.nodes] + [str(node.id) for node in view.cib.nodes]
        ends = (*self.injected, *self.to_fail)
        _demand("node", (*self.up, *self.down, *self.failed, *(str(end.node) for end in ends)), nodes)
        tickets = [found.ticket for found in view.cib.constraints if isinstance(found, TicketConstraint)]
        _demand("ticket", (*self.granted, *self.revoked, *self.standby, *self.active), (*tickets, *view.tickets))
        resources = _resources(view) if ends else {}
        return msgspec.structs.replace(
            self,
            injected=tuple(_named(end, resources) for end in self.injected),
            to_fail=tuple(_named(end, resources) for end in self.to_fail),
        )

    def apply(self, view: ClusterView) -> ClusterView:
        """The view after these events. Raises `Refused` for an operation on a node that is offline."""
        if self.now_ms is not None:
            view = whatif.moment(view, self.now_ms)
        if self.has_quorum is not None:
            view = whatif.quorum(view, is_there=self.has_quorum)
        view = self._with_tickets(view)
        for node in self.up:
            view = whatif.node_up(view, NodeId(node))
        for node in self.down:
            view = whatif.node_down(view, NodeId(node))
        for node in self.failed:
            view = whatif.node_failed(view, NodeId(node))
        for one in self.injected:
            place = view.node(one.node)
            if place is None or not (place.online or place.unclean or place.is_remote):
                raise Refused(f"{one.node} is offline: no operation can end there")
            view = whatif.ended(view, one)
        return view

    def _with_tickets(self, view: ClusterView) -> ClusterView:
        for names, is_granted, is_standby in (
            (self.granted, True, None),
            (self.revoked, False, None),
            (self.standby, None, True),
            (self.active, None, False),
        ):
            for name in names:
                view = whatif.ticket(view, name, is_granted=is_granted, is_standby=is_standby)
        return view

    def texts(self) -> tuple[str, ...]:
        """A short text for each event, without the actions that fail later."""
        return tuple(self._texts())

    def _texts(self) -> Iterator[str]:
        if self.has_quorum is not None:
            yield "the cluster has quorum" if self.has_quorum else "the cluster has no quorum"
        yield from (f"{node} has come online" for node in self.up)
        yield from (f"{node} has left" for node in self.down)
        yield from (f"{node} is lost" for node in self.failed)
        for one in self.injected:
            yield f"{one.operation} of {one.resource} on {one.node} ended with {one.rc}"
        yield from (f"ticket {name} is granted" for name in self.granted)
        yield from (f"ticket {name} is revoked" for name in self.revoked)
        yield from (f"ticket {name} is in standby" for name in self.standby)
        yield from (f"ticket {name} is active" for name in self.active)


def _demand(what: str, named: Iterable[str], known: Iterable[str]) -> None:
    there = dict.fromkeys(known)
    for name in named:
        if name not in there:
            hint = suggest(name, there)
            raise NoSuch(f"there is no {what} '{name}'{f'; {hint}' if hint else ''}")


def _named(end: whatif.Ended, resources: dict[str, None]) -> whatif.Ended:
    """With the resource's name as in the operation history: anonymous clone instances have no number there."""
    base = without_number(end.resource)
    if end.resource not in resources and base in resources:
        return msgspec.structs.replace(end, resource=base)
    _demand("resource", (str(end.resource),), resources)
    return end


def _resources(view: ClusterView) -> dict[str, None]:
    """Configured primitives, and resources from the operation history (of bundles, or deleted since)."""
    names: dict[str, None] = {found.id: None for found in view.cib.resources if isinstance(found, Primitive)}
    for node in view.nodes:
        names.update((result.resource, None) for result in node.status.operations)
    return names
