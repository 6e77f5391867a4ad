"""A new value for a stashed parameter belongs into its secret file, and not into the configuration."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.errors import Refused
from hashelld.cib.document import Cib, Object
from hashelld.cib.resources import parameter_sets
from hashelld.model.resource import Primitive, Resource, pairs_of
from hashelld.model.secrecy.references import referred


def refuse_unstashing(before: Cib, objects: Iterable[Object]) -> None:
    """Raise `Refused` if one of these objects has a value in clear text where it had `secret:NAME`."""
    for item in objects:
        old = before.find(item.id)
        if not isinstance(item, Resource) or not isinstance(old, Resource) or old.params == item.params:
            continue
        sets = parameter_sets(before, old) if isinstance(old, Primitive) else old.params
        known = {(pair.name, pair.value) for pair in pairs_of(sets)}
        stashed = {_usual(name): name for name, value in known if referred(value or "") is not None}
        for pair in pairs_of(item.params):
            name = stashed.get(_usual(pair.name))
            if name and pair.value and referred(pair.value) is None and (pair.name, pair.value) not in known:
                command = f"resource secret {item.id if isinstance(item, Primitive) else 'RESOURCE'}"
                raise Refused(
                    f"{name} of {item.id} is kept in a secret file, so nothing was changed. "
                    f"To change it on all nodes: {command} set {name} VALUE"
                )


def _usual(name: str) -> str:
    """Fencing agents take `passwd` for `password`."""
    return name.replace("password", "passwd")
