"""What people are told about the holds of lost primaries. Pure."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.cib.holds import LOST, marks_of, primitives_with, with_marks, without_scores
from hashelld.cib.moves import placed_as
from hashelld.cib.resources import effective_agent
from hashelld.model.agents.databases import POSTGRESQL
from hashelld.model.ids import NodeId


class Hold(msgspec.Struct, frozen=True):
    """A clone stays stopped on a node."""

    clone: str
    node: NodeId
    command: str
    """What ends the hold."""
    is_copied_by_hand: bool

    @property
    def text(self) -> str:
        """What is wrong, and what has to be done before the command."""
        text = f"{self.clone} is held on {self.node}, which was lost as the primary and needs a new copy of the data"
        if self.is_copied_by_hand:
            text += ". First replace its data by hand"
        return text


def is_postgresql(cib: Cib, primitive: str) -> bool:
    """Does it have one of the agents of PostgreSQL?"""
    agent = effective_agent(cib, cib.find(primitive))
    return agent is not None and agent.type in POSTGRESQL


def holds_in(cib: Cib) -> Iterator[Hold]:
    """The holds of the configured resources."""
    for (name, node), value in marks_of(cib).items():
        if value == LOST and cib.find(name) is not None:
            clone, verb = placed_as(cib, name), "rebuild" if is_postgresql(cib, name) else "release"
            yield Hold(clone, node, f"resource {verb} {clone} {node}", is_copied_by_hand=verb == "release")


def release_edits(cib: Cib, clone: str, node: NodeId) -> tuple[Edit, ...]:
    """The edits that delete a node's hold and its permanent promotion score."""
    from hashelld.cib.diff import difference  # It loads the configure language.

    own = {(name, node) for name in primitives_with(cib, clone)}
    marks = {key: value for key, value in marks_of(cib).items() if key not in own or value != LOST}
    return difference(cib, with_marks(without_scores(cib, clone, node), marks))


def new_holds(before: Cib, after: Cib) -> Iterator[str]:
    """A sentence for each hold that a forecast begins."""
    known = set(holds_in(before))
    for one in holds_in(after):
        if one not in known and marks_of(before) != marks_of(after):
            yield f"{one.clone} stays stopped on {one.node} as a lost primary until you run: {one.command}"
