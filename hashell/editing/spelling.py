"""Gives parameters the spelling of their agent: `op-sleep` becomes `op_sleep`, as crmsh writes it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hashell.editing.renaming import with_sets
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.references import PARAMS_SUFFIX
from hashelld.cib.resources import effective_agent
from hashelld.model.resource import Agent, AttributeSet, Primitive, Template


if TYPE_CHECKING:
    from hashelld.model.agents.metadata import Metadata


OF_ALL_DEVICES = "pcmk_"
"""What the parameters begin with that the cluster itself reads, for every fencing device."""


def respelled(
    cib: Cib, edits: tuple[Edit, ...], metadata_of: Callable[[Agent], Metadata | None]
) -> tuple[tuple[Edit, ...], tuple[str, ...]]:
    """The edits with the agents' spelling of parameters, and a sentence about each change."""
    if not any(_is_doubtful(edit) for edit in edits):
        return edits, ()
    after = apply(cib, edits)
    told: list[str] = []
    changed: list[Edit] = []
    for edit in edits:
        agent = effective_agent(after, edit.object) if _is_doubtful(edit) and isinstance(edit, Put) else None
        if agent is None or not isinstance(edit, Put):
            changed.append(edit)
            continue
        metadata = metadata_of(agent)
        names = {p.name for p in metadata.parameters} if metadata is not None else set()
        now = _Spelling(names, is_device=agent.standard == "stonith")
        changed.append(replace(edit, object=with_sets(edit.object, now.corrected)))
        told += (f"{edit.object.id}: {old} is stored as {new}, the agent's spelling" for old, new in now.done.items())
    return tuple(changed), tuple(told)


class _Spelling:
    """The spelling of an agent, and what was changed to it."""

    __slots__ = ("_is_device", "_names", "done")

    def __init__(self, names: set[str], *, is_device: bool) -> None:
        self._names = names
        self._is_device = is_device
        self.done: dict[str, str] = {}

    def corrected(self, suffix: str, attribute_set: AttributeSet) -> AttributeSet:
        """The set in the agent's spelling. A name that the set has already is not given twice."""
        if suffix != PARAMS_SUFFIX:
            return attribute_set
        taken = {pair.name for pair in attribute_set.pairs}
        pairs = tuple(
            replace(pair, name=new) if (new := self._right(pair.name)) not in taken else pair
            for pair in attribute_set.pairs
        )
        return replace(attribute_set, pairs=pairs)

    def _right(self, name: str) -> str:
        new = name.replace("-", "_")
        is_known = new in self._names or (self._is_device and new.startswith(OF_ALL_DEVICES))
        if name == new or name in self._names or not is_known:
            return name
        self.done[name] = new
        return new


def _is_doubtful(edit: Edit) -> bool:
    """Does the edit define a parameter with a hyphen?"""
    return isinstance(edit, Put) and any("-" in name for name in _parameters(edit.object))


def _parameters(value: object) -> Iterator[str]:
    if isinstance(value, Primitive | Template):
        for one in (*value.params, *(one for operation in value.operations for one in operation.params)):
            yield from (pair.name for pair in one.pairs)
