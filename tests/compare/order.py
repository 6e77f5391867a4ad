"""Which calls have an order that the configuration requires. The order of all others is chance."""

from __future__ import annotations

import re
from itertools import combinations, product

from tests.compare.trace import Call


OPPOSITE = {"start": "stop", "stop": "start", "promote": "demote", "demote": "promote"}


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
        for kind, name, *words in containers:
            if kind == "group":
                self._add_group(name)
            elif "ordered=true" in words:
                for member, action in product(self._members(name), ("start", "stop")):
                    self._pairs[frozenset({(member, action)})] = False
        for words in lines:
            if words[0] == "order":
                self._add_constraint(words[3], words[4], is_symmetrical="symmetrical=false" not in words)

    def binds(self, one: Call, other: Call) -> bool:
        """Must these calls keep the order that they have on Pacemaker?"""
        if "monitor" in (one.action, other.action):
            return False
        if one.instance == other.instance:
            return True
        if one.resource == other.resource and one.action != other.action:
            return self._binds_instances(one, other)
        is_local = self._pairs.get(frozenset({(one.resource, one.action), (other.resource, other.action)}))
        return is_local is not None and (one.node == other.node or not is_local)

    def _binds_instances(self, one: Call, other: Call) -> bool:
        """A probe only holds up starts. All other actions of a resource happen in rounds."""
        actions = {one.action, other.action}
        return "probe" not in actions or "start" in actions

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
