"""Upgrades the tree of a whole file: what all elements have in common, properties, nodes and status."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from hashell.editing.upgrade.obsolete import is_obsolete
from hashell.editing.upgrade.oldest.changes import Changes
from hashell.editing.upgrade.oldest.constraints import upgrade_constraint
from hashell.editing.upgrade.oldest.naming import Ids
from hashell.editing.upgrade.oldest.resources import failures_sentence, resources_in, threshold_of, upgrade_resource
from hashelld.cib.properties import FENCING, Values
from hashelld.cib.xml.sets import META, PARAMS
from hashelld.cib.xml.tree import Element
from hashelld.model.option import parse_boolean
from hashelld.model.options import canonical_role, cluster_property


_SCHEMA: Final = "validate-with"
_FIRST: Final = ("pacemaker-0.6", "transitional-0.6")
_SECOND: Final = "pacemaker-1.0"
_ROOT_ONLY: Final = frozenset({"have_quorum", "cib_feature_revision", "ignore_dtd"})
"""Attributes that only a `<cib>` of the oldest schema has."""
_GONE: Final = _ROOT_ONLY - {"have_quorum"} | {"generated", "ccm_transition", "num_peers", "cib_last_written"}
_PROPERTIES: Final = "cluster_property_set"
_WRAPPER: Final = "attributes"
_SETS: Final = (_PROPERTIES, PARAMS, META)
_NAMELESS: Final = ("nvpair", "expression", "date_expression", "rule", "op", PARAMS, META)
"""Elements whose ids nothing refers to. They were often used twice, so new ones are generated."""
_RENAMED: Final = {
    "prereq": "requires",
    **{
        name: name.replace("_", "-")
        for name in (
            *("boolean_op", "call_id", "dc_uuid", "have_quorum", "node_attribute", "on_fail", "op_digest"),
            *("op_force_restart", "op_restart_digest", "op_status", "rc_code", "score_attribute", "start_delay"),
            *("transition_key", "transition_magic"),
        )
    },
}
_UUID: Final = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}\Z")
_PROPERTY_NAMES: Final = {
    "transition-idle-timeout": "cluster-delay",
    "crmd-integration-timeout": "join-integration-timeout",
    "crmd-finalization-timeout": "join-finalization-timeout",
}
_STICKINESS, _FAILURES = "default-resource-stickiness", "default-resource-failure-stickiness"


class Upgraded(NamedTuple):
    """The result: was the tree in the oldest schema, and a sentence for each kind of change."""

    is_first: bool = False
    changes: tuple[str, ...] = ()


def upgrade(root: Element, *, has_fencing: bool = False) -> Upgraded:
    """Upgrade a tree in place. A newer one stays as it is.

    Unless `has_fencing` is set, a tree that does not say whether fencing is enabled says no, as was the default.
    """
    changes = Changes()
    configuration = root if root.tag == "configuration" else root.child("configuration")
    if configuration is None:
        return Upgraded()
    if is_first := _is_first(root, configuration):
        changes.add(0, "it is a configuration of Heartbeat 2 (schema 0.6) and was upgraded")
        _upgrade_first(root, configuration, changes, has_fencing=has_fencing)
    elif root.get(_SCHEMA) != _SECOND:
        return Upgraded()
    _name_nodes(root, configuration, changes)
    return Upgraded(is_first, changes.sentences())


def _is_first(root: Element, configuration: Element) -> bool:
    schema = root.get(_SCHEMA)
    return schema in _FIRST or (schema is None and bool(root.attributes.keys() & _ROOT_ONLY)) or _has_old(configuration)


def _has_old(parent: Element) -> bool:
    for child in parent.children:
        is_old = (
            child.tag == "master_slave"
            or (child.tag == _WRAPPER and parent.tag in _SETS)
            or (child.tag in ("rsc_order", "rsc_colocation") and "from" in child.attributes)
        )
        if is_old or _has_old(child):
            return True
    return False


def _upgrade_first(root: Element, configuration: Element, changes: Changes, *, has_fencing: bool) -> None:
    for element in _all(root):
        _upgrade_element(element)
    resources = [one for section in configuration.all("resources") for one in resources_in(section)]
    ids = Ids(resources, changes)
    properties = _properties(configuration, ids, changes)
    if Values(properties).given(FENCING) is None and not has_fencing:
        _disable_fencing(configuration, changes)
    for element in resources:
        upgrade_resource(element, properties.get(_STICKINESS, "0"), changes)
    for section in configuration.all("constraints"):
        for element in section.children:
            ids.settle(element)
            upgrade_constraint(element, changes)
            for name in ("rsc", "with-rsc", "first", "then"):
                if name in element.attributes:
                    element.attributes[name] = ids.renamed.get(element.attributes[name], element.attributes[name])
    if root is not configuration:
        root.attributes = {name: value for name, value in root.attributes.items() if name not in _GONE}
        root.attributes[_SCHEMA] = _SECOND


def _all(element: Element) -> Iterator[Element]:
    yield element
    for child in element.children:
        yield from _all(child)


def _upgrade_element(element: Element) -> None:
    """What is the same everywhere: names with hyphens, pairs directly in their set, whole scores, no spare ids."""
    if any(name in _RENAMED for name in element.attributes):
        element.attributes = {_RENAMED.get(name, name): value for name, value in element.attributes.items()}
    if element.tag in _NAMELESS:
        element.attributes.pop("id", None)
    if element.tag in _SETS:
        element.children = list(_unwrapped(element))
    attributes = element.attributes
    if "score" in attributes:
        attributes["score"] = attributes["score"].partition(".")[0].upper()
    if element.tag in ("op", "rule") and "role" in attributes:
        attributes["role"] = canonical_role(attributes["role"]) or attributes["role"]
    if element.tag == "op" and "disabled" in attributes:
        attributes["enabled"] = "false" if parse_boolean(attributes.pop("disabled")) else "true"
    if element.tag == "rule" and not element.children:
        element.children = [Element("expression", {"attribute": "#uname", "operation": "defined"}, element.line)]


def _unwrapped(element: Element) -> Iterator[Element]:
    for child in element.children:
        if child.tag == _WRAPPER:
            yield from _unwrapped(child)
        else:
            yield child


def _properties(configuration: Element, ids: Ids, changes: Changes) -> dict[str, str]:
    """Upgrade the cluster's properties, and return them with their names of today."""
    values: dict[str, str] = {}
    section = configuration.child("crm_config")
    if section is None:
        return values
    for found in section.all(_PROPERTIES):
        ids.settle(found)
        found.children = [child for child in found.children if child.tag != "nvpair" or _is_property(child, changes)]
        for pair in found.all("nvpair"):
            values.setdefault(pair.attributes["name"], pair.get("value") or "")
    if _FAILURES in values:
        threshold = threshold_of(values[_FAILURES], values.get(_STICKINESS, "0"))
        changes.add(0, failures_sentence(values[_FAILURES], threshold))
        _replace_property(section, threshold)
    return values


def _disable_fencing(configuration: Element, changes: Changes) -> None:
    """Say that fencing is disabled. As in Pacemaker's upgrade, a file without a section for properties gets none."""
    section = configuration.child("crm_config")
    if section is None:
        return
    changes.add(
        0, "UNSAFE: fencing was off unless switched on, so stonith-enabled=false is set: configure fencing devices"
    )
    pair = Element("nvpair", {"name": "stonith-enabled", "value": "false"}, section.line)
    sets = [found for found in section.all(_PROPERTIES) if found.child("rule") is None]
    if sets:
        sets[0].children = [*sets[0].children, pair]
    else:
        name = {"id": "cib-bootstrap-options"}
        section.children = [*section.children, Element(_PROPERTIES, name, section.line, [pair])]


def _is_property(pair: Element, changes: Changes) -> bool:
    """Give a property its name of today; False if there is none."""
    old = pair.get("name") or ""
    name = property_of_today(old, pair.get("value"))
    if name is None:
        changes.add(pair.line, f"the property '{old}' is unknown today, and is left out")
        return False
    pair.attributes["name"] = name
    return True


def property_of_today(old: str, value: str | None) -> str | None:
    """The name that a property of Heartbeat 2 has today; None if there is no such property."""
    hyphenated = old.replace("_", "-")
    name = _PROPERTY_NAMES.get(hyphenated, hyphenated)
    return name if name == _FAILURES or is_obsolete(name, value) or cluster_property(name) is not None else None


def _replace_property(section: Element, threshold: str) -> None:
    """Put the number of failures in the place of the score for failures."""
    for found in section.all(_PROPERTIES):
        kept: list[Element] = []
        for pair in found.children:
            if pair.get("name") != _FAILURES:
                kept.append(pair)
            elif threshold:
                kept.append(Element("nvpair", {"name": "default-migration-threshold", "value": threshold}, pair.line))
        found.children = kept


def _name_nodes(root: Element, configuration: Element, changes: Changes) -> None:
    """Heartbeat told nodes apart by UUIDs; now the name does."""
    names: dict[str, str] = {}
    for section in configuration.all("nodes"):
        for node in section.all("node"):
            number, name = node.get("id") or "", node.get("uname")
            if name and _UUID.match(number):
                names[number] = node.attributes["id"] = name
                changes.add(node.line, "a node is known by its name, not by a UUID")
    if root.get("dc-uuid") in names:
        root.attributes["dc-uuid"] = names[root.attributes["dc-uuid"]]
    for state in (state for status in root.all("status") for state in status.all("node_state")):
        if state.get("id") in names:
            state.attributes["id"] = names[state.attributes["id"]]
