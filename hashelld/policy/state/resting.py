"""What a plan has to know of the resources that it leaves out."""

from __future__ import annotations

import msgspec

from hashelld.policy.graph import Placed


class Turn(msgspec.Struct, frozen=True, gc=False):
    """The placing of an outermost resource, together with those that had to be placed before it."""

    priority: int
    loads: tuple[int, ...]
    """By node: how many primitives it has added."""


class Resting(msgspec.Struct, frozen=True, gc=False):
    """An outermost resource that needs no action, and stays where it is whatever the load of the nodes is."""

    names: frozenset[str]
    """Its id, and those of the resources inside it."""
    size: int
    """The number of its items."""
    turn: Turn
    placed: tuple[Placed, ...]
    """Its active instances."""
