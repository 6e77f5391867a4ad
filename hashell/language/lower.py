"""Turns statements into edits of a configuration, and reports the statements for which that is impossible."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from enum import Enum
from functools import cached_property
from typing import Final

import msgspec

from hashell.language.merging import merge_node, merge_properties, replace_node
from hashell.language.mistakes import slips_in
from hashell.language.parse import parse_text
from hashell.language.resolving import expanded, resolved
from hashell.language.tokens import Word
from hashell.language.tree import Fragment, Item, Monitor, Statement
from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.cib.document import Cib, Object, Properties, candidate_keys, key_of
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.references import children_of
from hashelld.model.administration import Topology
from hashelld.model.ids import ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import (
    Agent,
    Bundle,
    Clone,
    Group,
    NvPair,
    Operation,
    Primitive,
    Template,
)


class Mode(Enum):
    """What to do if an id exists. CREATE (for typed statements) refuses it; UPDATE (for files) replaces the object.

    In both modes, properties and defaults are merged into the existing set. A typed `node` statement is merged into the
    existing node.
    """

    CREATE = "create"
    UPDATE = "update"


Resolver = Callable[[str], Agent | None]
"""Finds the agent for a type without a class (`IPaddr2`); None if there is none."""

_KIND_NAMES: Final = {
    "AclRole": "role",
    "AclTarget": "user of access roles",
    "Fragment": "XML element",
    "Properties": "set of properties",
    "Template": "resource template",
    "TicketConstraint": "ticket constraint",
    "Topology": "fencing topology",
    "Unmodelled": "XML element",
}


def kind_name(item: Item) -> str:
    """The name of an object's kind in messages: `primitive`, `group`, `location`…"""
    name = type(item).__name__
    return _KIND_NAMES.get(name, name.lower())


def read_cib(text: str, resolve: Resolver | None = None) -> tuple[Cib, list[Diagnostic]]:
    """Read a complete configuration. Statements with errors are left out and reported."""
    statements, found = parse_text(text)
    edits, more = lower(statements, Cib(), Mode.UPDATE, resolve)
    return apply(Cib(), edits), sorted(found + more, key=lambda d: (d.line, d.column))


def lower(
    statements: Iterable[Statement],
    cib: Cib,
    mode: Mode,
    resolve: Resolver | None = None,
    *,
    is_forced: bool = False,
) -> tuple[tuple[Edit, ...], list[Diagnostic]]:
    """Turn statements into edits, and report errors. A statement with an error results in no edit.

    If forced, groups and bundles are created without the members that do not exist, and there is only a warning.
    """
    lowering = _Lowering(cib, mode, resolve or default_agent)
    taken = [statement for statement in statements if lowering.take(statement)]
    for statement in taken:
        lowering.found += slips_in(statement, is_typed=mode is Mode.CREATE, is_forced=is_forced)
        if is_forced:
            lowering.leave_out_unknown(statement)
        lowering.check_members(statement)
    lowering.settle()
    return lowering.edits(), lowering.found


def locate(diagnostics: Iterable[Diagnostic], statements: Iterable[Statement]) -> list[Diagnostic]:
    """Add line and column to diagnostics, from the statements of the objects that they concern."""
    by_key = {key: statement for statement in statements for key in _keys(statement)}
    return [_located(d, by_key[d.object]) if not d.line and d.object in by_key else d for d in diagnostics]


def _keys(statement: Statement) -> list[str]:
    return [key_of(found) for found in statement.objects] or [statement.item.id]


def _located(diagnostic: Diagnostic, statement: Statement) -> Diagnostic:
    word = statement.word(diagnostic.word, diagnostic.operation) if diagnostic.word else statement.name
    return msgspec.structs.replace(diagnostic, line=word.line, column=word.column, length=word.length)


def default_agent(type_: str) -> Agent | None:
    """The agent for a type without a class, if the installed agents are not known."""
    return Agent("stonith", "", type_) if type_.startswith("fence_") else Agent("ocf", "heartbeat", type_)


class _Lowering:
    """The configuration to which statements are being added."""

    def __init__(self, cib: Cib, mode: Mode, resolve: Resolver) -> None:
        self._before = {key_of(o): o for o in cib.objects}
        self._objects: dict[str, Object] = dict(self._before)
        self._mode, self._resolve = mode, resolve
        self._touched: dict[str, Statement] = {}
        self.found: list[Diagnostic] = []

    @cached_property
    def _parents(self) -> dict[str, str]:
        """The container of each resource. Only statements about containers need it."""
        return {child: found.id for found in self._before.values() for child in children_of(found)}

    def edits(self) -> tuple[Edit, ...]:
        changed = (i for i in self._touched if i in self._objects and self._objects[i] != self._before.get(i))
        return tuple(Put(self._objects[i]) for i in changed)

    def take(self, statement: Statement) -> bool:
        """Add a statement; False if it has an error."""
        before = len(self.found)
        item = statement.item
        if isinstance(item, Monitor):
            merged = [self._with_monitor(statement, item)]
        else:
            merged = [self._merged(statement, found) for found in statement.objects]
        if len(self.found) > before:
            return False
        for found in merged:
            if found is not None:
                self._put(found, statement)
        return True

    def _put(self, item: Object, statement: Statement) -> None:
        key = key_of(item)
        for child in children_of(self._objects.get(key)):
            self._parents.pop(child, None)
        self._objects[key] = item
        self._touched[key] = statement

    def check_members(self, statement: Statement) -> None:
        """Refuse a container if a child does not exist, has the wrong kind, or is in another container."""
        for key in _keys(statement):
            container = self._objects.get(key)
            if not isinstance(container, Group | Clone | Bundle):
                continue
            before = len(self.found)
            for child in children_of(container):
                self._check_child(container, child, statement)
            if len(self.found) > before:
                self._restore(container.id)

    def leave_out_unknown(self, statement: Statement) -> None:
        """Remove children that do not exist from containers, unless the container would become empty."""
        for key in _keys(statement):
            container = self._objects.get(key)
            unknown = [child for child in children_of(container) if self._child(child) is None]
            if not unknown:
                continue
            if isinstance(container, Group):
                members = tuple(member for member in container.members if member not in unknown)
                left: Object | None = msgspec.structs.replace(container, members=members) if members else None
            else:
                left = msgspec.structs.replace(container, child=None) if isinstance(container, Bundle) else None
            if left is not None:
                self._objects[key] = left
                for child in unknown:
                    message = f"no resource '{child}': {left.id} is created without it"
                    found = statement.word(child).diagnostic("unknown-resource", message)
                    self.found.append(msgspec.structs.replace(found, severity=Severity.WARNING))

    def _restore(self, object_id: str) -> None:
        for child in children_of(self._objects.get(object_id)):
            if self._parents.get(child) == object_id:
                del self._parents[child]
        del self._objects[object_id]
        if object_id in self._before:
            self._objects[object_id] = self._before[object_id]

    def _check_child(self, container: Group | Clone | Bundle, child: ResourceId, statement: Statement) -> None:
        found = self._child(child)
        owner = self._parents.setdefault(child, container.id)
        allowed, rule = _ALLOWED[type(container)]
        if found is None:
            hint = suggest(child, (o.id for o in self._objects.values() if isinstance(o, allowed)))
            self._report(
                statement.word(child), "unknown-resource", f"no resource '{child}' to put into {container.id}", hint
            )
        elif owner != container.id:
            self._report(
                statement.word(child),
                "child-in-use",
                f"'{child}' is already in '{owner}'",
                "remove it from there first",
            )
        elif not isinstance(found, allowed):
            self._report(statement.word(child), "bad-member", f"'{child}' is a {kind_name(found)}; {rule}")

    def _child(self, name: str) -> Object | None:
        return next((self._objects[key] for key in candidate_keys(name) if key in self._objects), None)

    def _merged(self, statement: Statement, item: Object) -> Object | None:
        completed = self._with_agent(statement, item)
        key = key_of(item)
        old = self._objects.get(key)
        if old is None or completed is None:
            return completed
        if isinstance(old, Properties) and isinstance(item, Properties) and old.kind == item.kind:
            return merge_properties(old, item)
        if key in self._touched:
            first = self._touched[key].name.line
            self._report(
                statement.name,
                "duplicate-id",
                f"'{item.id}' is defined twice",
                f"the first definition is on line {first}",
            )
            return None
        if type(old) is not type(item):
            self._report(statement.name, "id-in-use", f"the id '{item.id}' is already used by a {kind_name(old)}")
            return None
        if isinstance(old, Node) and isinstance(item, Node):
            return merge_node(old, item) if self._mode is Mode.CREATE else replace_node(old, item)
        if self._mode is Mode.CREATE and not self._is_same_topology(old, item):
            self._refuse_existing(statement, old)
            return None
        return completed

    def _is_same_topology(self, old: Object, new: Object) -> bool:
        """Does a statement only repeat the fencing levels that there are?"""
        if not isinstance(old, Topology) or not isinstance(new, Topology):
            return False
        nodes = [o for o in self._objects.values() if isinstance(o, Node)]
        return expanded(new, nodes).levels == old.levels

    def _refuse_existing(self, statement: Statement, old: Object) -> None:
        if isinstance(old, Topology):
            message = "there are fencing levels already, and a second topology would delete them"
            hint = "add the new levels to them with edit fencing_topology"
        else:
            message = f"the {kind_name(old)} '{old.id}' already exists"
            hint = "choose another id, or change it with set or edit; to replace it, write update before the statement"
        self._report(statement.name, "id-in-use", message, hint)

    def _with_agent(self, statement: Statement, item: Object) -> Object | None:
        if not isinstance(item, Primitive | Template) or item.agent is None or isinstance(statement.item, Fragment):
            return item
        given = item.agent
        if given.standard and (given.standard != "ocf" or given.provider):
            return item
        agent = self._resolve(given.type)
        if agent is None or (given.standard and agent.standard != given.standard):
            self._report(
                statement.word(given.type), "unknown-agent", f"no agent '{given.type}'", "ra list ocf shows the agents"
            )
            return None
        return msgspec.structs.replace(item, agent=agent)

    def _with_monitor(self, statement: Statement, monitor: Monitor) -> Object | None:
        found = self._objects.get(monitor.id)
        word = statement.words[1]
        if not isinstance(found, Primitive):
            if found is None:
                hint = suggest(monitor.id, (o.id for o in self._objects.values() if isinstance(o, Primitive)))
                self._report(word, "unknown-resource", f"no resource '{monitor.id}' in this configuration", hint)
            else:
                message = f"'{monitor.id}' is a {kind_name(found)}; only primitives have monitors"
                self._report(word, "bad-member", message, "use the primitive inside it")
            return None
        options = [NvPair("interval", monitor.interval)]
        if monitor.role is not None:
            options.insert(0, NvPair("role", monitor.role))
        if monitor.timeout is not None:
            options.append(NvPair("timeout", monitor.timeout))
        operation = Operation("monitor", tuple(options))
        if any(o.name == "monitor" and o.interval_ms == operation.interval_ms for o in found.operations):
            message = f"'{monitor.id}' already has a monitor with interval {monitor.interval}"
            self._report(statement.words[2], "duplicate-monitor", message, "choose a different interval")
            return None
        return msgspec.structs.replace(found, operations=(*found.operations, operation))

    def settle(self) -> None:
        """Do what needs all statements: resolve references by an object's id, and expand levels for every node."""
        for key, statement in tuple(self._touched.items()):
            found = self._objects.get(key)
            if isinstance(found, Topology):
                nodes = [o for o in self._objects.values() if isinstance(o, Node)]
                self._objects[key] = expanded(found, nodes)
                if self._objects[key] == found and any(level.is_for_all for level in found.levels):
                    hint = "NODE: DEVICE…, or pattern:REGEX DEVICE…"
                    self._report(
                        statement.keyword,
                        "no-nodes",
                        "no nodes are configured: add targets to the fencing levels",
                        hint,
                    )
                    self._restore(key)
            elif found is not None:
                for one in resolved(found, self._objects):
                    self._objects[key_of(one)] = one
                    self._touched.setdefault(key_of(one), statement)

    def _report(self, word: Word, code: str, message: str, hint: str = "") -> None:
        self.found.append(word.diagnostic(code, message, hint))


_ALLOWED: Final = {
    Group: (Primitive, "a group can contain only primitives"),
    Clone: (Primitive | Group, "a clone can contain only a primitive or a group"),
    Bundle: (Primitive, "a bundle can contain only a primitive"),
}
