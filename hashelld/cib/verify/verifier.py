"""Shared by all checks of a configuration: looks up objects and collects diagnostics."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.cib.document import Cib, Object, candidate_keys, key_of
from hashelld.cib.references import Part, children_of, known_parts
from hashelld.cib.resources import is_device, is_promotable
from hashelld.model.number import is_number
from hashelld.model.options import ROLES
from hashelld.model.resource import Agent, Bundle, Clone, Primitive, Tag, Template, value_of
from hashelld.model.score import parse_score


REMOTE: Final = Agent("ocf", "pacemaker", "remote")
"""The agent that connects to a remote node."""


class Verifier:
    """A configuration and the diagnostics about it so far. `Diagnostic.object` is the key of the object."""

    __slots__ = ("_parents", "_remote_nodes", "cib", "found", "objects")

    def __init__(self, cib: Cib) -> None:
        self.cib = cib
        self.found: list[Diagnostic] = []
        self.objects: dict[str, Object] = {}
        self._parents: dict[str, str] = {}
        self._remote_nodes = remote_nodes_of(cib)
        for found in cib.objects:
            key = key_of(found)
            if key in self.objects:
                self.error(found, "duplicate-id", f"the id '{found.id}' is used twice")
            self.objects.setdefault(key, found)
            for child in children_of(found):
                self._parents.setdefault(child, found.id)

    def parent_of(self, resource: str) -> str | None:
        """The container of a resource (the first one, if there are several by mistake)."""
        return self._parents.get(resource)

    def is_device(self, name: str) -> bool:
        """Is this a fencing device, according to its own agent or that of its template?"""
        return is_device(self.cib, self.objects.get(name))

    def may_be_promoted(self, name: str) -> bool:
        """Is the resource, or a container of it, promotable? True if that is not certain."""
        found = self.objects.get(name)
        match found:
            case Clone():
                is_hidden = any(one.id_ref is not None or one.rules for one in found.meta)
                return is_hidden or is_promotable(self.cib, name)
            case Bundle() | Tag() | Template() | None:
                return True
            case _:
                parent = self.parent_of(name)
                return parent is not None and self.may_be_promoted(parent)

    def has_node(self, name: str) -> bool:
        """Is there such a node, either configured or defined by a resource (remote, guest and bundle nodes)?"""
        return f"node:{name}" in self.objects or name in self._remote_nodes

    def has(self, name: str) -> bool:
        """Is there an object with this name, of any kind? In Pacemaker's XML, the id of a node is its number."""
        is_found = any(key in self.objects for key in candidate_keys(name))
        return is_found or any(node.number == name for node in self.cib.nodes)

    def error(self, item: Object | None, code: str, message: str, word: str = "", hint: str = "") -> None:
        """Add an error, which prevents a commit. `word` is the word to point at in the object's statement."""
        self._add(Severity.ERROR, item, code, message, word, hint)

    def objection(self, item: Object, code: str, message: str, word: str = "", hint: str = "") -> None:
        """Add an objection, which prevents a commit unless it is forced."""
        self._add(Severity.OBJECTION, item, code, message, word, hint)

    def warning(self, item: Object | None, code: str, message: str, word: str = "", hint: str = "") -> None:
        """Add a warning."""
        self._add(Severity.WARNING, item, code, message, word, hint)

    def _add(self, severity: Severity, item: Object | None, code: str, message: str, word: str, hint: str) -> None:
        owner = "" if item is None else key_of(item)
        self.found.append(Diagnostic(severity, code, message, hint=hint, object=owner, word=word))

    def unknown_resource(self, item: Object, resource: str) -> None:
        """Report a reference to a resource that does not exist."""
        hint = suggest(resource, (r.id for r in self.cib.resources))
        message = f"{item.id}: no resource '{resource}' in this configuration"
        self.error(item, "unknown-resource", message, resource, hint)

    def unknown_node(self, item: Object, node: str) -> None:
        """Warn about a node that is not configured. It may still join."""
        hint = suggest(node, (n.id for n in self.cib.nodes))
        self.warning(item, "unknown-node", f"{item.id}: no node '{node}'", node, hint)

    def check_reference(self, item: Object, part: Part, name: str) -> None:
        """Check that a part to which an object refers exists."""
        known = self.cib.derived(known_parts)[part]
        if name not in known:
            message = f"{item.id} refers to the {part.value} '{name}', which does not exist"
            self.error(item, "unknown-reference", message, name, suggest(name, known))

    def check_word(self, item: Object, word: str | None, known: tuple[str, ...], what: str) -> None:
        """Check that a word (unless None) is a known one. `what` is its name in the diagnostic's code."""
        if word is not None and word not in known:
            message = f"{item.id}: '{word}' is not a valid {what.replace('-', ' ')}"
            self.error(item, f"unknown-{what}", message, word, suggest(word, known))

    def check_score(self, item: Object, text: str | None) -> None:
        """Check that a score (unless None) is valid."""
        if text is not None and parse_score(text) is None:
            message = f"{item.id}: '{text}' is not a score"
            self.error(item, "bad-score", message, f"{text}:", "use a whole number, inf or -inf")

    def check_roles(self, item: Object, roles: Iterable[str | None]) -> None:
        """Check that roles (unless None) are valid."""
        for role in roles:
            if role is not None and role not in ROLES:
                self.error(item, "unknown-role", f"{item.id}: '{role}' is not a role", role, suggest(role, ROLES))


def remote_nodes_of(cib: Cib) -> frozenset[str]:
    """The names of all remote, guest and bundle nodes."""
    return frozenset(name for found in cib.objects for name in _nodes_of(found))


def _nodes_of(item: Object) -> Iterator[str]:
    """The names of the remote, guest and bundle nodes that a resource defines."""
    match item:
        case Primitive():
            if item.agent == REMOTE:
                yield item.id
            guest = value_of(item.meta, "remote-node")
            if guest is not None:
                yield guest
        case Bundle():
            options = dict(item.options)
            count = options.get("replicas") or options.get("promoted-max") or "1"
            yield from (f"{item.id}-{at}" for at in range(int(count) if is_number(count) else 0))
        case _:
            return
