"""The numbers of nodes (`crm_node -i`), which agents use as reservation keys: unique, and the same for ever."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.model.checksum import checksum
from hashelld.model.ids import NodeId


_BITS = 0x7FFFFFFF
"""Corosync's numbers fit into 31 bits, and so do those that agents expect."""


def node_numbers(cib: Cib, *others: NodeId) -> dict[NodeId, str]:
    """The number of every configured node, and of others.

    It is the configured one (`node 1: node1`), otherwise made of the name alone: it does not depend on which other
    nodes there are, so that it outlives their removal.
    """
    given = {node.id: node.number for node in cib.nodes}
    numbers = {name: number for name, number in given.items() if number and number.isprintable()}
    taken = set(numbers.values())
    for name in sorted({*given, *others} - numbers.keys()):
        number = _number_of(name)
        while str(number) in taken:
            number = number % _BITS + 1
        numbers[name] = str(number)
        taken.add(str(number))
    return {name: numbers[name] for name in dict.fromkeys([*given, *others])}


def _number_of(name: NodeId) -> int:
    return int.from_bytes(checksum(name.encode(), 4), "big") % _BITS + 1
