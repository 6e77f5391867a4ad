"""`--output-format=json`: the elements of a configuration, with the fields that pcs gives them.

They are read from the XML, so that each part has the id that `pcs cluster cib` shows. Where a function takes `now_ms`,
None means that rules are not evaluated.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from hashell.compat.pcs.constraints.show_rules import expression
from hashell.configuration.monitors import ROLES
from hashell.planning.expiry import Effect, effect_of
from hashelld.cib.xml.naming import Reading
from hashelld.cib.xml.rules import read_rules
from hashelld.cib.xml.tree import Element
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean
from hashelld.model.rule import Condition, Rule


Data = dict[str, object]
_META: Final = "meta_attributes"
_PARAMS: Final = "instance_attributes"
_CONTAINERS: Final = ("docker", "podman", "rkt")
_TRUTHS: Final = frozenset({"enabled", "record-pending", "sequential", "require-all", "symmetrical", "add-host"})
_NUMBERS: Final = frozenset(
    {"replicas", "replicas-per-host", "promoted-max", "port", "internal-port", "control-port", "host-netmask", "index"}
    | {"rsc-instance", "with-rsc-instance", "first-instance", "then-instance"}
)
_CONSTRAINTS: Final = {
    "rsc_location": (
        "location",
        {"resource_id": "rsc", "resource_pattern": "rsc-pattern", "role": "role"},
        ("score", "node", "resource-discovery"),
    ),
    "rsc_colocation": (
        "colocation",
        {"resource_id": "rsc", "with_resource_id": "with-rsc", "node_attribute": "node-attribute"}
        | {"resource_role": "rsc-role", "with_resource_role": "with-rsc-role"}
        | {"resource_instance": "rsc-instance", "with_resource_instance": "with-rsc-instance"},
        ("score", "influence"),
    ),
    "rsc_order": (
        "order",
        {"first_resource_id": "first", "then_resource_id": "then", "first_action": "first-action"}
        | {"then_action": "then-action", "first_resource_instance": "first-instance"}
        | {"then_resource_instance": "then-instance"},
        ("symmetrical", "require-all", "score", "kind"),
    ),
    "rsc_ticket": ("ticket", {"resource_id": "rsc", "role": "rsc-role"}, ("ticket", "loss-policy")),
}
"""By tag: the name of the list, the fields of a constraint without sets, and those that stand in `attributes`."""


def _value(element: Element, name: str) -> object:
    """An attribute as text, number or truth value; roles have today's names."""
    text = element.get(name)
    if text is None:
        return None
    if name in _TRUTHS:
        return parse_boolean(text)
    if name in _NUMBERS:
        return int(text) if is_number(text) else None
    return ROLES.get(text.lower(), text) if name.endswith("role") else text


def _fields(element: Element, *names: str) -> Data:
    return {name.replace("-", "_"): _value(element, name) for name in names}


def _with_options(element: Element) -> Data:
    options = {name: value for name, value in element.attributes.items() if name != "id"}
    return {"id": element.get("id") or "", "options": options}


def _below(element: Element, *tags: str) -> Iterator[Element]:
    """The elements with these tags at any depth, in the order of the document."""
    for child in element.children:
        if child.tag in tags:
            yield child
        yield from _below(child, *tags)


def _rules(owner: Element | None, now_ms: int | None) -> list[Data]:
    if owner is None or owner.child("rule") is None:
        return []
    rules = read_rules(Reading(owner, is_strict=False), owner, "")
    return [_condition(element, rule, now_ms) for element, rule in zip(owner.all("rule"), rules, strict=True)]


def _condition(element: Element, condition: Condition, now_ms: int | None) -> Data:
    inner = zip(element.children, condition.conditions, strict=True) if isinstance(condition, Rule) else ()
    effect = effect_of(condition, now_ms) if isinstance(condition, Rule) and now_ms is not None else Effect.UNKNOWN
    spans = {tag: element.child(tag) for tag in ("date_spec", "duration")}
    return {
        **_with_options(element),
        "type": element.tag.upper(),
        "in_effect": effect,
        **{tag: None if span is None else _with_options(span) for tag, span in spans.items()},
        "expressions": [_condition(child, one, now_ms) for child, one in inner],
        "as_string": expression(condition),
    }


def _set(element: Element, now_ms: int | None = None, more: Sequence[Data] = ()) -> Data:
    pairs = [{name: pair.get(name) or "" for name in ("id", "name", "value")} for pair in element.all("nvpair")]
    pairs.sort(key=lambda pair: pair["name"])
    return {**_with_options(element), "rule": next(iter(_rules(element, now_ms)), None), "nvpairs": [*pairs, *more]}


def _sets(owner: Element, *tags: str, now_ms: int | None = None) -> Data:
    return {tag: [_set(one, now_ms) for one in owner.all(tag)] for tag in tags}


def resources(elements: Sequence[Element], wanted: Mapping[str, Data | None]) -> Data:
    """The resources with these ids. For a primitive, `wanted` has its agent, which may be that of a template."""

    def chosen(*tags: str) -> list[Element]:
        return [one for one in _below(Element("resources", {}, children=elements), *tags) if one.identity() in wanted]

    return {
        "primitives": [_primitive(one, wanted[one.identity()]) for one in chosen("primitive")],
        "clones": [_clone(one) for one in (*chosen("clone"), *chosen("master"))],
        "groups": [{**_resource(one), "member_ids": _members(one)} for one in chosen("group")],
        "bundles": [_bundle(one) for one in chosen("bundle")],
    }


def _resource(element: Element) -> Data:
    return _fields(element, "id", "description") | _sets(element, _META, _PARAMS)


def _members(element: Element) -> list[str]:
    return [one.identity() for one in element.children if one.tag in ("primitive", "group")]


def _primitive(element: Element, agent: Data | None) -> Data:
    names = ("id", "name", "interval", "description", "start-delay", "interval-origin", "timeout", "enabled")
    operations = [
        _fields(one, *names, "record-pending", "role", "on-fail") | _sets(one, _META, _PARAMS)
        for one in _below(element, "op")
    ]
    return {**_resource(element), "agent_name": agent, "operations": operations, **_sets(element, "utilization")}


def _clone(element: Element) -> Data:
    found = {**_resource(element), "member_id": _members(element)[0]}
    if element.tag == "master":  # pcs has no word for it.
        first, *rest = element.all(_META) or [Element(_META, {})]
        found[_META] = [_set(first, more=[{"id": "", "name": "promotable", "value": "true"}]), *map(_set, rest)]
    return found


def _bundle(element: Element) -> Data:
    container, network = next(_below(element, *_CONTAINERS)), element.child("network")
    options = ("image", "replicas", "replicas-per-host", "promoted-max", "run-command", "network", "options")
    addresses = ("ip-range-start", "control-port", "host-interface", "host-netmask", "add-host")
    folders = ("id", "source-dir", "source-dir-root", "target-dir", "options")
    return {
        **_resource(element),
        "member_id": next(iter(_members(element)), None),
        "container_type": container.tag,
        "container_options": _fields(container, *options),
        "network": _fields(network, *addresses) if network is not None and network.attributes else None,
        "port_mappings": [
            _fields(one, "id", "port", "internal-port", "range") for one in _below(element, "port-mapping")
        ],
        "storage_mappings": [_fields(one, *folders) for one in _below(element, "storage-mapping")],
    }


def constraints(elements: Sequence[Element], now_ms: int) -> Data:
    """The constraints by kind; those with sets of resources have lists of their own."""
    found: dict[str, list[Data]] = {f"{name}{end}": [] for name, _, _ in _CONSTRAINTS.values() for end in ("", "_set")}
    for element in elements:
        kind, ends, names = _CONSTRAINTS[element.tag]
        attributes = {"constraint_id": element.identity(), **_fields(element, *names)}
        if kind == "location":
            attributes["rules"] = _rules(element, now_ms)
        if kind in ("location", "colocation"):
            attributes["lifetime"] = _rules(element.child("lifetime"), now_ms)
        sets = [_resource_set(one) for one in element.all("resource_set")]
        own = {"resource_sets": sets} if sets else {field: _value(element, name) for field, name in ends.items()}
        found[f"{kind}_set" if sets else kind].append({**own, "attributes": attributes})
    return dict(found)


def _resource_set(element: Element) -> Data:
    return {
        "set_id": element.get("id") or "",
        **_fields(element, "sequential", "require-all", "ordering", "action", "role", "score", "kind"),
        "resources_ids": [one.identity() for one in element.all("resource_ref")],
    }


def properties(elements: Sequence[Element]) -> Data:
    """The sets of cluster properties."""
    return {"nvsets": [_set(one) for one in elements]}


def defaults(elements: Sequence[Element], now_ms: int | None) -> Data:
    """The sets of defaults for resources, or for operations."""
    return {_PARAMS: [], _META: [_set(one, now_ms) for one in elements]}


def tags(elements: Sequence[Element]) -> Data:
    """The tags with what they name."""
    return {
        "tags": [{"id": one.identity(), "idref_list": [ref.identity() for ref in one.children]} for one in elements]
    }


def alerts(elements: Sequence[Element]) -> Data:
    """The alerts with their recipients."""
    return {"alerts": [_alert(one) for one in elements]}


def _alert(element: Element) -> Data:
    select = element.child("select")
    return {
        **_resource(element),
        "path": element.get("path"),
        "recipients": [{**_resource(one), "value": one.get("value")} for one in element.all("recipient")],
        "select": None if select is None else _select(select),
    }


def _select(element: Element) -> Data:
    kinds = ("nodes", "fencing", "resources", "attributes")
    found: Data = {kind: element.child(f"select_{kind}") is not None for kind in kinds}
    return found | {"attributes_select": [_fields(one, "id", "name") for one in _below(element, "attribute")]}


def levels(elements: Sequence[Element]) -> Data:
    """The fencing levels, by the kind of their target."""

    def with_target(*names: str) -> list[Data]:
        return [
            {**_fields(one, "id", *names, "index"), "devices": one.demand("devices").split(",")}
            for one in elements
            if names[0] in one.attributes
        ]

    return {
        "target_node": with_target("target"),
        "target_regex": with_target("target-pattern"),
        "target_attribute": with_target("target-attribute", "target-value"),
    }


def nodes(elements: Sequence[Element]) -> Data:
    """The nodes with their attributes and capacities."""
    names = ("id", "uname", "description", "score", "type")
    return {"nodes": [_fields(one, *names) | _sets(one, _PARAMS, "utilization") for one in elements]}
