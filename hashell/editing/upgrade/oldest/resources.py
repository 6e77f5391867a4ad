"""Upgrades resources: options that were attributes or parameters are meta attributes now."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.editing.upgrade.oldest.changes import Changes
from hashelld.cib.xml.sets import META, PARAMS
from hashelld.cib.xml.tree import Element
from hashelld.model.options import canonical_role
from hashelld.model.score import INFINITY, parse_score


RESOURCES: Final = ("primitive", "group", "clone", "master", "master_slave")
_OWN: Final = frozenset({"id", "class", "provider", "type", "description"})
"""The attributes that a resource still has."""
_ALWAYS_OPTIONS: Final = frozenset(
    (
        *("allow_migrate", "clone_max", "clone_node_max", "failure_timeout", "globally_unique", "is_managed"),
        *("master_max", "master_node_max", "migration_threshold", "multiple_active", "resource_failure_stickiness"),
        *("resource_stickiness", "restart_type", "target_role"),
    )
)
"""Parameters with these names were options of the cluster, whatever the agent."""
_OPTIONS_OF_CONTAINERS: Final = _ALWAYS_OPTIONS | {"collocated", "interleave", "notify", "ordered", "priority"}
_UNSET: Final = "#default"
_FAILURE: Final = "resource-failure-stickiness"
THRESHOLD: Final = "migration-threshold"


def resources_in(parent: Element) -> Iterator[Element]:
    """All resources below an element, in the order written."""
    for child in parent.children:
        if child.tag in RESOURCES:
            yield child
            yield from resources_in(child)


def upgrade_resource(element: Element, default_stickiness: str, changes: Changes) -> None:
    """Upgrade a resource, without those that it contains. Its sets have no wrappers any more."""
    if element.tag == "master_slave":
        element.tag = "master"
        changes.add(element.line, "<master_slave> is now a clone with promotable=true")
    _upgrade_agent(element)
    options = _taken_options(element, changes)
    if _FAILURE in options:
        stickiness = options.get("resource-stickiness", default_stickiness)
        _replace_failures(element.line, options, stickiness, changes)
    if options:
        pairs = [Element("nvpair", {"name": name, "value": value}, element.line) for name, value in options.items()]
        element.children = [Element(META, {}, element.line, pairs), *element.children]


def _upgrade_agent(element: Element) -> None:
    """Only agents of the class ocf have a provider; theirs was heartbeat unless they said another one."""
    if element.tag == "primitive" and element.get("class") == "ocf":
        element.attributes.setdefault("provider", "heartbeat")
    else:
        element.attributes.pop("provider", None)


def _taken_options(element: Element, changes: Changes) -> dict[str, str]:
    """Take the options out of the attributes, parameters and meta attributes of a resource.

    If one is given several times, it counts in this order, as in Pacemaker's upgrade.
    """
    found: dict[str, str] = {}
    for name in [name for name in element.attributes if name not in _OWN]:
        _note(found, name, element.attributes.pop(name), element.line, changes)
    names = _ALWAYS_OPTIONS if element.tag == "primitive" else _OPTIONS_OF_CONTAINERS
    kept: list[Element] = []
    for child in element.children:
        if child.tag in (PARAMS, META) and child.child("rule") is None:
            is_meta = child.tag == META
            for pair in child.children:
                if is_meta or pair.get("name") in names:
                    _note(found, pair.get("name") or "", pair.get("value") or "", pair.line, changes, is_meta=is_meta)
            child.children = [] if is_meta else [pair for pair in child.children if pair.get("name") not in names]
            if not child.children:
                continue
        kept.append(child)
    element.children = kept
    return found


def _note(values: dict[str, str], old: str, value: str, line: int, changes: Changes, *, is_meta: bool = False) -> None:
    name = old.replace("_", "-")
    if value != _UNSET:
        values.setdefault(name, (canonical_role(value) or value) if name == "target-role" else value)
    if name != old or not is_meta:
        changes.add(line, "options of resources are now meta attributes with hyphens, such as target-role")


def _replace_failures(line: int, options: dict[str, str], stickiness: str, changes: Changes) -> None:
    """Say with a number of failures what was said with scores."""
    failure = options.pop(_FAILURE)
    threshold = threshold_of(failure, stickiness)
    if threshold:
        options.setdefault(THRESHOLD, threshold)
    changes.add(line, failures_sentence(failure, threshold))


def threshold_of(failure: str, stickiness: str) -> str:
    """After how many failures a resource leaves its node; empty: never.

    Each failure added `failure` to the resource's score there, which began with its stickiness.
    """
    each, start = parse_score(failure) or 0, parse_score(stickiness) or 0
    if each >= 0 or (start >= INFINITY and each > -INFINITY):
        return ""
    return "1" if each <= -INFINITY else str(max(0, start) // -each + 1)


def failures_sentence(failure: str, threshold: str) -> str:
    """What became of a score for failures."""
    if not threshold:
        return f"the failure stickiness {failure} had no effect, and is left out"
    return f"the failure stickiness {failure} is now {THRESHOLD}={threshold}: check whether this is what you want"
