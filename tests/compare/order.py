"""Which calls have an order that the configuration requires. The order of all others is chance."""

from __future__ import annotations

import re
from itertools import combinations, product

from tests.compare.trace import Call


OPPOSITE = {"start": "stop", "stop": "start", "promote": "demote", "demote": "promote"}
AFTER = {
    "probe": ("start",),
    "demote": ("stop", "start", "promote"),
    "stop": ("start", "promote"),
    "start": ("promote",),
    "migrate_to": ("migrate_from", "stop"),
    "migrate_from": ("stop",),
}
"""For an action of a resource: those that wait for it on other nodes."""


class Order:
    """The groups, clones and order constraints in the text of a scenario."""

    def __init__(self, text: str) -> None:
        lines = [line.split() for line in re.split(r"\n|; |configure ", text.replace("%", "")) if line.strip()]
        self._children: dict[str, list[str]] = {}
        self._interleaved: set[str] = set()
        self._pairs: dict[frozenset[tuple[str, str]], bool] = {}
        """Resources with their actions; and whether the order only holds on the same node."""
        containers = [words for words in lines if words[0] in ("group", "clone")]
        for _kind, name, *words in containers:
            self._children[name] = words[: words.index("meta")] if "meta" in words else words
            if "interleave=true" in words:
                self._interleaved.add(name)
        for kind, name, *_ in containers:
            if kind == "group":
                self._add_group(name)
        for words in lines:
            if words[0] == "order":
                self._add_constraint(words[3], words[4], is_symmetrical="symmetrical=false" not in words)

    def binds(self, first: Call, then: Call) -> bool:
        """If both happen, and Pacemaker has them in this order: must they keep it?"""
        if "monitor" in (first.action, then.action):
            return False
        if first.instance == then.instance:
            return True
        if first.resource == then.resource and first.action != then.action:
            is_told = first.is_notification or then.is_notification
            return (is_told and "probe" not in (first.action, then.action)) or then.action in AFTER.get(
                first.action, ()
            )
        is_local = self._pairs.get(frozenset({(first.resource, first.action), (then.resource, then.action)}))
        return is_local is not None and (first.node == then.node or not is_local)

    def _members(self, name: str) -> list[str]:
        children = self._children.get(name)
        return [name] if children is None else [member for child in children for member in self._members(child)]

    def _add_group(self, name: str) -> None:
        is_cloned = any(name in children for children in self._children.values())
        for (first, then), action in product(combinations(self._children[name], 2), ("start", "stop")):
            self._pairs[frozenset({(first, action), (then, action)})] = is_cloned

    def _add_constraint(self, first: str, then: str, *, is_symmetrical: bool) -> None:
        first, _, first_action = first.partition(":")
        then, _, then_action = then.partition(":")
        actions = [(first_action or "start", then_action or first_action or "start")]
        if is_symmetrical:
            actions.append((OPPOSITE[actions[0][0]], OPPOSITE[actions[0][1]]))
        is_local = bool({first, then} & self._interleaved)
        for one, other, (its, others) in product(self._members(first), self._members(then), actions):
            self._pairs[frozenset({(one, its), (other, others)})] = is_local
