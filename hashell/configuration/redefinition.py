"""A statement that is typed again replaces the object that it made, as long as that is not committed."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from hashell.language.tree import Statement
from hashelld.cib.document import Cib, Properties, key_of
from hashelld.model.administration import Topology
from hashelld.model.node import Node


def redefined(cib: Cib, statements: Iterable[Statement], uncommitted: Collection[str]) -> set[str]:
    """The uncommitted objects that statements define again, as the same kind.

    Statements about nodes, properties and fencing levels add to what there is, so they replace nothing.
    """
    kinds = {key_of(found): type(found) for one in statements for found in one.objects}
    return {
        found.id
        for found in cib.objects
        if found.id in uncommitted
        and kinds.get(key_of(found)) is type(found)
        and not isinstance(found, Node | Properties | Topology)
    }
