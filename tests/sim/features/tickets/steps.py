"""A site with resources that need a ticket, and the steps of scripts about it."""

from __future__ import annotations

from typing import Final

from hashelld.cib.edit import Edit, Put
from hashelld.cib.view import TicketState
from hashelld.model.constraint import TicketConstraint
from hashelld.model.ids import ConstraintId, Millis, ResourceId
from hashelld.wire.client import Done, GetHistory, HistoryIs, SetTicket
from tests.sim.configuration import properties
from tests.sim.machines.daemon import WALL_MS
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import settled, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


TICKET: Final = "site"
GUARDED: Final = "alpha"
"""The resource that needs the ticket."""


def need(resource: str = GUARDED, policy: str | None = None, role: str | None = None) -> Edit:
    """The constraint by which a resource needs the ticket."""
    name = ConstraintId(f"{resource}-needs-{TICKET}")
    return Put(TicketConstraint(id=name, ticket=TICKET, resource=ResourceId(resource), loss_policy=policy, role=role))


@built_once
def site(nodes: int = 3, *, mode: Mode = Mode.PLAIN, policy: str | None = None, **values: str) -> SimWorld:
    """An idle cluster with these properties, in which a resource needs the ticket, and so is stopped."""
    world = settled(nodes, mode=mode)
    world.committed(world.dc(), need(), properties(stonith_enabled="true", **values))
    world.until(lambda: not world.active_on(GUARDED))
    world.committed(world.dc(), need(policy=policy))
    world.run(2_000)
    return world


def wall_ms(world: SimWorld, name: str) -> int:
    """The wall clock of a machine."""
    return WALL_MS + world.timeline.now + world.host(name).wall_jump_ms


def wall_s(world: SimWorld, name: str) -> int:
    """The same in seconds."""
    return wall_ms(world, name) // 1000


def written(expires_s: int, term: int = 1, *, is_granted: bool) -> SetTicket:
    """What booth writes, at the owner and elsewhere."""
    attributes: dict[str, str | None] = {"owner": "7", "expires": str(expires_s), "term": str(term)}
    return SetTicket(ticket=TICKET, is_granted=is_granted, attributes=attributes)


def ask(world: SimWorld, request: SetTicket, by: str = "") -> str:
    """Change the ticket; returns the text of the answer."""
    answer = world.answer(by or world.dc(), request)
    assert isinstance(answer, Done), answer
    return answer.text


def grant(world: SimWorld, for_s: int | None = None, by: str = "") -> str:
    """Grant the ticket as booth does, or by hand."""
    by = by or world.dc()
    by_hand = SetTicket(ticket=TICKET, is_granted=True)
    return ask(world, by_hand if for_s is None else written(wall_s(world, by) + for_s, is_granted=True), by)


def owner(nodes: int = 3, for_s: int | None = None, *, mode: Mode = Mode.PLAIN, **values: str) -> SimWorld:
    """A site that has the ticket, and runs the resource."""
    world = site(nodes, mode=mode, **values)
    grant(world, for_s)
    runs(world)
    return world


def runs(world: SimWorld, resource: str = GUARDED, within_ms: Millis = 30_000) -> str:
    """Wait until the start of a resource has ended; returns its node."""
    world.until(lambda: bool(world.active_on(resource)), within_ms, f"{resource} runs")
    world.run(1_000)
    return world.active_on(resource)[0]


def stops(world: SimWorld, resource: str = GUARDED, within_ms: Millis = 3_000) -> None:
    """Wait until a resource runs nowhere."""
    world.until(lambda: not world.active_on(resource), within_ms, f"{resource} stops")


def shown(world: SimWorld, name: str = "") -> TicketState:
    """The ticket in the status of a node."""
    view = status_of(world, name or world.dc()).view
    assert view is not None
    return view.tickets[TICKET]


def told(world: SimWorld) -> list[str]:
    """The lines of the history about tickets."""
    answer = world.answer(world.dc(), GetHistory(limit=1_000))
    assert isinstance(answer, HistoryIs)
    return [entry.text for entry in answer.entries if entry.kind == "ticket"]


def power_cycle(world: SimWorld, *names: str) -> None:
    """Cut the power of these machines, or of all, and boot them again."""
    for name in names or world.names:
        world.host(name).power_cut()
    world.run(2_000)
    world.boot(*names)
