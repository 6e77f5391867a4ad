"""Builds configurations of cluster properties, also with values that the language would refuse."""

from __future__ import annotations

from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Properties
from hashelld.model.resource import AttributeSet, NvPair


def with_properties(*sets: dict[str, str]) -> Cib:
    """A configuration of these sets; the first is the main one."""
    return Cib(
        tuple(
            Properties(
                id=f"options-{at}" if at else DEFAULT_SETS[PROPERTY],
                kind=PROPERTY,
                set=AttributeSet(tuple(NvPair(name, value) for name, value in values.items())),
            )
            for at, values in enumerate(sets)
        )
    )
