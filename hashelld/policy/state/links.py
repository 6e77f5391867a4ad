"""Which resources depend on each other."""

from __future__ import annotations

from collections.abc import Iterable

from hashelld.cib.document import Cib, Object
from hashelld.cib.references import children_of, names_in
from hashelld.cib.relations import sets_by_id
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.resource import Clone, Group, Primitive, Tag, Template


class Links:
    """Which resources of a configuration are planned together: those in one container, colocation or order."""

    def __init__(self, cib: Cib) -> None:
        self._stands_for: dict[str, list[str]] = {}
        """The resources behind each tag and template."""
        for one in cib.objects:
            if isinstance(one, Primitive):
                if one.template:
                    self._stands_for.setdefault(one.template, []).append(one.id)
            elif isinstance(one, Tag | Template):
                self._stands_for.setdefault(one.id, []).extend(one.members if isinstance(one, Tag) else ())
        self._sets = cib.derived(sets_by_id)
        self._links = [self.concerned_by(one) for one in cib.constraints if isinstance(one, Colocation | Order)]
        self._links += [(one.id, *children) for one in cib.resources if (children := children_of(one))]
        self._of: dict[str, list[int]] = {}
        for number, link in enumerate(self._links):
            for name in link:
                self._of.setdefault(name, []).append(number)
        self.resources = frozenset(self._of.keys() - self._stands_for.keys())
        """The names of all linked resources, whether they are configured or not."""

    def concerned_by(self, item: Object) -> tuple[str, ...]:
        """The names of an object and of all that it names. A primitive does not concern other users of its template."""
        names = names_in(item)
        if isinstance(item, Constraint):
            for one in item.sets:
                if one.id_ref is not None:
                    names = names.union(self._sets.get(one.id_ref, one).members)
        concerned: list[str] = list(names)
        if not isinstance(item, Primitive):
            for name in names:
                concerned += self._stands_for.get(name, ())
        if _is_resource(item):
            concerned.append(item.id)
        return tuple(concerned)

    def reached(self, names: Iterable[str]) -> set[str]:
        """These names, and all that are linked with them, directly or not."""
        found = set(names)
        pending, followed = list(found), set[int]()
        while pending:
            for number in self._of.get(pending.pop(), ()):
                if number not in followed:
                    followed.add(number)
                    pending += (name for name in self._links[number] if name not in found)
                    found.update(self._links[number])
        return found


def is_local(item: Object) -> bool:
    """Does an object concern only the resources that it names?"""
    if isinstance(item, Location):
        return item.pattern is None
    return isinstance(item, Primitive | Group | Clone | Colocation | Order | TicketConstraint)


def _is_resource(item: Object) -> bool:
    return isinstance(item, Primitive | Group | Clone)
