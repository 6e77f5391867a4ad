"""Random configurations with resource sets say the same as those with pairs."""

from __future__ import annotations

from random import Random

from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.sim.sets import colocations_of, orders_of
from tests.sim.stack import Stack


def test_checkers_read_the_same_pairs_from_sets() -> None:
    forms = set()
    for seed in range(60):
        stack = Stack(Random(seed), (NodeId("n1"), NodeId("n2")))
        stack.has_sets = True
        cib = configuration(stack.text())
        forms |= {(type(found).__name__, len(found.sets)) for found in cib.constraints if found.sets}
        orders = sorted((found.first, found.then) for found in orders_of(cib))
        assert orders == sorted((tie.first.name, tie.then.name) for tie in stack.ties)
        near = {(found.resource, found.with_resource, found.with_role == "Promoted") for found in colocations_of(cib)}
        assert near == {(tie.then.name, tie.first.name, tie.is_promotion) for tie in stack.ties if tie.is_near}
    assert forms == {("Order", 1), ("Order", 2), ("Colocation", 2)}
