"""Steps of scenarios in which nodes lose power, and members and votes change."""

from __future__ import annotations

from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, ChangeQuorum, Done, GetHistory, HistoryIs, Refused
from hashelld.wire.log import Electorate
from tests.sim.world import SimWorld


def electorate(world: SimWorld, name: str) -> Electorate:
    found = world.host(name).disk.content.settled_electorate
    assert found is not None
    return found


def voters(world: SimWorld, name: str) -> set[NodeId]:
    return set(electorate(world, name).votes)


def power_off(world: SimWorld, *names: str) -> None:
    for name in names:
        world.host(name).is_wanted = False
        world.host(name).power_cut()


def power_on(world: SimWorld, *names: str) -> None:
    for name in names:
        world.host(name).is_wanted = True
        world.host(name).boot()


def shrinks_to(world: SimWorld, *names: str, within_ms: int = 30_000) -> None:
    """Wait until only these nodes vote, and all of them know that this is acknowledged."""
    wanted = set(map(NodeId, names))
    world.until(lambda: all(voters(world, name) == wanted for name in names), within_ms, f"only {names} vote")


def refusal_text(answer: Answer) -> str:
    """The text of a refusal."""
    assert isinstance(answer, Refused), answer
    return " ".join((answer.text, *answer.details))


def changes(world: SimWorld, by: str, wish: ChangeQuorum) -> None:
    """Change the electorate, and wait until the change is acknowledged."""
    answer = world.answer(by, wish)
    assert isinstance(answer, Done), answer


def history(world: SimWorld, name: str) -> list[str]:
    """The texts of a node's history."""
    answer = world.answer(name, GetHistory(limit=200))
    assert isinstance(answer, HistoryIs)
    return [entry.text for entry in answer.entries]
