"""Edits give what inserting into a list, and deleting from it, gives: all releases must get the same document."""

from __future__ import annotations

from random import Random

import pytest

from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put, apply
from hashelld.model.resource import Tag


@pytest.mark.parametrize("seed", range(20))
def test_many_edits_keep_the_order_of_a_list(seed: int) -> None:
    random, names = Random(seed), [f"t{number}" for number in range(12)]
    expected = {name: Tag(id=name, members=()) for name in names[:6]}
    before, order = Cib(tuple(expected.values())), list(expected)
    edits: list[Edit] = []
    for turn in range(60):
        name, follower = random.choice(names), random.choice((None, *names))
        if name in order and random.random() < 0.6:
            edits.append(Delete(name))
            order.remove(name)
            continue
        expected[name] = Tag(id=name, members=(), comments=(f"# {turn}",))
        edits.append(Put(expected[name], follower))
        if name not in order:
            order.insert(order.index(follower) if follower in order else len(order), name)
    assert apply(before, tuple(edits)).objects == tuple(expected[name] for name in order)
