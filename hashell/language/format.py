"""Writes objects as text in the configure language. Reading the text gives the same objects again."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

from hashell.language.attributes import OPERATIONS, XML_ATTRIBUTES, XML_CHILD
from hashell.language.format_administration import alert_lines, role_lines, target_line, topology_lines
from hashell.language.format_constraints import constraint_lines
from hashell.language.format_sets import Ids, format_operations, format_pair, format_rule, format_sets
from hashell.language.quoting import quote_value, quote_word, quoted
from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.references import referred_ids
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology, Unmodelled
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import (
    ATTRIBUTES,
    META,
    PARAMS,
    UTILIZATION,
    Bundle,
    Clone,
    Group,
    PortMapping,
    Primitive,
    Resource,
    StorageMapping,
    Tag,
    Template,
    Unknown,
    format_agent,
)
from hashelld.model.written import Arranged, arranged


_BREAK: Final = " \\\n\t"
_ALL_IDS: Final = Ids()

_KEYWORDS: Final[dict[type[Object], str]] = {
    Node: "node",
    Primitive: "primitive",
    Template: "rsc_template",
    Group: "group",
    Bundle: "bundle",
    Tag: "tag",
    Location: "location",
    Colocation: "colocation",
    Order: "order",
    TicketConstraint: "rsc_ticket",
    Topology: "fencing_topology",
    Alert: "alert",
    AclRole: "role",
    Unmodelled: "xml",
}

_Sections = dict[str, list[list[str]]]
"""The entries of each kind of section, and the lines of each entry."""


def format_object(item: Object) -> str:
    """A statement with its comments. Each section is on its own line, and there is no newline at the end."""
    return _statement(item, _ALL_IDS, ())


def format_cib(cib: Cib, ids: Iterable[str] | None = None, *, is_brief: bool = False) -> str:
    """The text of a configuration, or of some of its objects, in their order.

    `is_brief` is for display only. It leaves out ids of sets and rules to which nothing refers, and the names of the
    nodes if all of them have the same fencing levels.
    """
    return "".join(f"{text}\n" for _found, text in statements(cib, ids, is_brief=is_brief))


def statements(cib: Cib, ids: Iterable[str] | None = None, *, is_brief: bool = False) -> Iterator[tuple[Object, str]]:
    """The same as pairs: each object with its text."""
    wanted = None if ids is None else frozenset(ids)
    printed = Ids(referred_ids(cib)) if is_brief else _ALL_IDS
    nodes = tuple(node.id for node in cib.nodes) if is_brief else ()
    chosen = (o for o in cib.objects if wanted is None or o.id in wanted or key_of(o) in wanted)
    return ((found, _statement(found, printed, nodes)) for found in chosen)


def keyword_of(item: Object) -> str:
    """The keyword with which an object's statement begins."""
    match item:
        case Properties():
            return item.kind
        case Clone():
            return "ms" if item.is_master else "clone"
        case AclTarget():
            return "acl_group" if item.is_group else "acl_target"
        case _:
            return _KEYWORDS[type(item)]


def _statement(item: Object, ids: Ids, nodes: tuple[str, ...]) -> str:
    comments = "".join(f"{line}\n" for comment in item.comments for line in _comment_lines(comment))
    return comments + _BREAK.join(_lines(item, ids, nodes))


def _comment_lines(comment: str) -> Iterator[str]:
    """A comment from XML can have several lines. A backslash at the end is removed, as it would join the next line."""
    for line in comment.split("\n"):
        text = line.strip().rstrip("\\").rstrip()
        yield text if text.startswith("#") else f"# {text}".rstrip()


def _lines(item: Object, ids: Ids, nodes: tuple[str, ...]) -> list[str]:
    match item:
        case Tag():
            return [" ".join(("tag", item.id, *(quote_word(member) for member in item.members)))]
        case Topology():
            return topology_lines(item, ids, nodes)
        case AclRole():
            return role_lines(item, ids)
        case AclTarget():
            return [target_line(item)]
        case Unmodelled():
            # Few configurations have such objects, so what reads XML is only loaded for them.
            from hashell.language.fragment import format_unmodelled

            return f"xml {format_unmodelled(item)}".splitlines()
        case _:
            return [*_with_sections(item, ids), *_rest(item.unknown)]


def _with_sections(item: Resource | Constraint | Node | Alert | Properties, ids: Ids) -> list[str]:
    match item:
        case Location() | Colocation() | Order() | TicketConstraint():
            return constraint_lines(item, ids)
        case Properties():
            return _properties(item, ids)
        case Alert():
            head = f"alert {item.id} {quote_value(item.path)}{_description(item.description)}"
            return [head, *_arranged(item, alert_lines(item, ids))]
        case Node():
            return [_node_head(item), *_arranged(item, _node_sections(item, ids))]
        case Primitive() | Template() | Group() | Clone() | Bundle():
            return _resource(item, ids)
        case _:
            assert_never(item)


def _resource(resource: Resource, ids: Ids) -> list[str]:
    sections: _Sections = {
        PARAMS: [[line] for line in format_sets(PARAMS, resource.params, ids)],
        META: [[line] for line in format_sets(META, resource.meta, ids)],
    }
    ahead: list[str] = []
    behind: list[str] = []
    if isinstance(resource, Primitive | Template):
        sections[UTILIZATION] = [[line] for line in format_sets(UTILIZATION, resource.utilization, ids)]
        operations = format_operations(resource.operations, resource.operations_id, resource.operations_ref, ids)
        sections[OPERATIONS] = [operations] if operations else []
    elif isinstance(resource, Bundle):
        ahead = [*_container(resource)]
        behind = [] if resource.child is None else [f"primitive {resource.child}"]
    return [_head(resource), *ahead, *_arranged(resource, sections), *behind]


def _head(resource: Resource) -> str:
    description = _description(resource.description)
    match resource:
        case Primitive() | Template():
            return _primitive_head(resource)
        case Group():
            return " ".join(("group", resource.id, *(quote_word(member) for member in resource.members))) + description
        case Clone():
            return f"{keyword_of(resource)} {resource.id} {resource.child}{description}"
        case Bundle():
            return f"bundle {resource.id}{description}"


def _arranged(item: Arranged, sections: _Sections) -> Iterator[str]:
    """The lines of the sections in the order in which they were written; sections added later in the usual order."""
    return (line for entry in arranged(item.layout, sections) for line in entry)


def _node_head(node: Node) -> str:
    number = f"{quote_word(node.number + ':')} " if node.number is not None else ""
    kind = f":{node.kind}" if node.kind is not None else ""
    score = f" $score={quote_value(node.score)}" if node.score is not None else ""
    return f"node {number}{quote_word(node.id + kind)}{_description(node.description)}{score}"


def _node_sections(node: Node, ids: Ids) -> _Sections:
    return {
        ATTRIBUTES: [[line] for line in format_sets(ATTRIBUTES, node.attributes, ids)],
        UTILIZATION: [[line] for line in format_sets(UTILIZATION, node.utilization, ids)],
    }


def _primitive_head(primitive: Primitive | Template) -> str:
    keyword = "primitive" if isinstance(primitive, Primitive) else "rsc_template"
    template = f"@{primitive.template}" if isinstance(primitive, Primitive) and primitive.template is not None else ""
    agent = template or (format_agent(primitive.agent) if primitive.agent is not None else "")
    return f"{keyword} {primitive.id} {quote_word(agent)}{_description(primitive.description)}"


def _container(bundle: Bundle) -> Iterator[str]:
    yield " ".join((bundle.container, *_given(bundle.options)))
    if bundle.network is not None or bundle.ports:
        ports = (word for port in bundle.ports for word in ("port-mapping", *_mapping(port)))
        yield " ".join(("network", *_given(bundle.network or ()), *ports))
    if bundle.storage:
        yield " ".join(("storage", *(word for one in bundle.storage for word in ("storage-mapping", *_mapping(one)))))


def _mapping(mapping: PortMapping | StorageMapping) -> Iterator[str]:
    """A mapping's options. Its id is always printed, because other objects may refer to it."""
    fields = [name for name in mapping.__struct_fields__ if name != "order"]
    values = {name.replace("_", "-"): getattr(mapping, name) for name in fields}
    order = (*mapping.order, *(name for name in values if name not in mapping.order))
    return _given(tuple((name, value) for name in order if (value := values.get(name)) is not None))


def _given(options: tuple[tuple[str, str], ...]) -> Iterator[str]:
    return (f"{name}={quote_value(value)}" for name, value in options)


def _properties(properties: Properties, ids: Ids) -> list[str]:
    score = f" {properties.set.score}:" if properties.set.score is not None else ""
    if properties.set.id_ref is not None:
        return [f"{properties.kind} $id-ref={quote_value(properties.set.id_ref)}{score}"]
    rules = (format_rule(rule, ids) for rule in properties.set.rules)
    return [
        f"{properties.kind} {properties.id}:{score}",
        *rules,
        *(format_pair(pair, ids) for pair in properties.set.pairs),
    ]


def _description(text: str | None) -> str:
    return f" description={quote_value(text)}" if text is not None else ""


def _rest(unknown: Unknown | None) -> Iterator[str]:
    if unknown is None:
        return
    if unknown.attributes:
        yield " ".join((XML_ATTRIBUTES, *_given(unknown.attributes)))
    for child in unknown.children:
        yield f"{XML_CHILD} {quoted(child)}"


def unified(old: Cib, new: Cib, old_name: str = "old", new_name: str = "new", context: int = 3) -> str:
    """The difference as a unified diff in the configure language; empty if there is none."""
    # Imported here, because most commands that load this file compare nothing.
    from difflib import unified_diff

    lines = unified_diff(
        format_cib(old).splitlines(), format_cib(new).splitlines(), old_name, new_name, n=context, lineterm=""
    )
    return "".join(f"{line}\n" for line in lines)
