"""Writes fencing levels, alerts and access rights as text."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.language.administration import SELECT, TO
from hashell.language.format_sets import Ids, format_sets
from hashell.language.quoting import is_bare_word, quote_value, quote_word
from hashelld.cib.rights.shortcuts import shortcut_of
from hashelld.model.administration import (
    AclRole,
    AclTarget,
    Alert,
    FencingLevel,
    Permission,
    Recipient,
    Topology,
)
from hashelld.model.number import is_number
from hashelld.model.resource import ATTRIBUTES, META
from hashelld.model.written import arranged


def topology_lines(topology: Topology, ids: Ids, nodes: tuple[str, ...] = ()) -> list[str]:
    """A line for each target. If all given `nodes` have the same levels, a single line without a target."""
    by_target: dict[str, list[FencingLevel]] = {}
    for level in topology.levels:
        by_target.setdefault(_target(level), []).append(level)
    lines = {target: " ".join(_levels(levels, ids)) for target, levels in by_target.items()}
    if nodes and lines.keys() == {_node(name) for name in nodes} and len(set(lines.values())) == 1:
        return [f"fencing_topology {next(iter(lines.values()))}"]
    if lines.keys() == {""}:
        return [f"fencing_topology {lines['']}"]
    return ["fencing_topology", *(f"{target} {line}" for target, line in lines.items())]


def _target(level: FencingLevel) -> str:
    if level.target is not None:
        return _node(level.target)
    if level.pattern is not None:
        return quote_word(f"pattern:{level.pattern}")
    if level.attribute is not None:
        value = quote_value(level.value or "")
        is_bare = is_bare_word(level.attribute)
        return f"attr:{level.attribute}={value}" if is_bare else quote_value(f"attr:{level.attribute}={level.value}")
    return ""


def _node(name: str) -> str:
    return quote_word(f"{name}:")


def _levels(levels: list[FencingLevel], ids: Ids) -> Iterator[str]:
    expected = 1
    for level in sorted(levels, key=_index):
        yield from ids.option(level.id)
        devices = ",".join(level.devices)
        yield devices if level.index == str(expected) else f"{level.index}:{devices}"
        expected = _index(level) + 1


def _index(level: FencingLevel) -> int:
    return int(level.index) if is_number(level.index) else 0


def alert_lines(alert: Alert, ids: Ids) -> dict[str, list[list[str]]]:
    """The sections of an alert: the entries of each kind, and the lines of each entry."""
    return {
        ATTRIBUTES: [[line] for line in format_sets(ATTRIBUTES, alert.params, ids)],
        META: [[line] for line in format_sets(META, alert.meta, ids)],
        SELECT: [[" ".join((SELECT, *_select(alert)))]] if alert.select else [],
        TO: [[f"to {words}"] for words in _recipients(alert, ids)],
    }


def _ends_in_sections(alert: Alert) -> bool:
    """Do sections of the alert follow the recipients? Then braces must separate them from the last recipient."""
    names = {ATTRIBUTES: len(alert.params), META: len(alert.meta), SELECT: 1, TO: len(alert.recipients)}
    order = list(arranged(alert.layout, {name: [name] * count for name, count in names.items()}))
    return TO in order and any(section in (ATTRIBUTES, META) for section in order[order.index(TO) :])


def _select(alert: Alert) -> Iterator[str]:
    for event in alert.select:
        yield event
        if event == ATTRIBUTES:
            yield from ("{", *(quote_word(name) for name in alert.attributes), "}")


def _recipients(alert: Alert, ids: Ids) -> Iterator[str]:
    needs_braces = _ends_in_sections(alert)
    for one in alert.recipients:
        words = " ".join(_recipient(one, ids))
        yield f"{{ {words} }}" if needs_braces else words


def _recipient(recipient: Recipient, ids: Ids) -> list[str]:
    words = [*ids.option(recipient.id), quote_value(recipient.value)]
    if recipient.description is not None:
        words.append(f"description={quote_value(recipient.description)}")
    words.extend(format_sets(ATTRIBUTES, recipient.params, ids))
    words.extend(format_sets(META, recipient.meta, ids))
    return words


def role_lines(role: AclRole, ids: Ids) -> list[str]:
    """A line for each right."""
    description = "" if role.description is None else f" description={quote_value(role.description)}"
    return [f"role {role.id}{description}", *(" ".join(_permission(one, ids)) for one in role.permissions)]


def _permission(permission: Permission, ids: Ids) -> Iterator[str]:
    yield permission.right
    if permission.id is not None and ids.shown(permission.id) is not None:
        yield f"{permission.id}:"
    if permission.description is not None:
        yield f"description={quote_value(permission.description)}"
    if permission.xpath is not None:
        shortcut = shortcut_of(permission.xpath)
        yield quote_word(shortcut) if shortcut is not None else f"xpath:{quote_value(permission.xpath)}"
    selectors = (("ref", permission.reference), ("attr", permission.attribute), ("type", permission.object_type))
    yield from (f"{kind}:{quote_value(value)}" for kind, value in selectors if value is not None)


def target_line(target: AclTarget) -> str:
    """The roles of a user or group."""
    name = () if target.name is None else (f"name={quote_value(target.name)}",)
    keyword = "acl_group" if target.is_group else "acl_target"
    return " ".join((keyword, quote_word(target.id), *name, *target.roles))
