"""Upgrades constraints: what they called `from` and `to` has names that tell the direction now."""

from __future__ import annotations

from typing import Final

from hashell.editing.upgrade.oldest.changes import Changes
from hashelld.cib.xml.tree import Element
from hashelld.model.option import parse_boolean
from hashelld.model.options import canonical_role


_COLOCATION: Final = {"from": "rsc", "to": "with-rsc", "from_role": "rsc-role", "to_role": "with-rsc-role"}
_OLD_ORDER: Final = frozenset({"from", "to", "type", "action", "to_action"})
_START: Final = "start"


def upgrade_constraint(element: Element, changes: Changes) -> None:
    """Upgrade a constraint. Its attributes have hyphens already."""
    match element.tag:
        case "rsc_order" if "from" in element.attributes:
            _upgrade_order(element, changes)
        case "rsc_colocation" if "from" in element.attributes:
            _upgrade_colocation(element, changes)
        case "rsc_location":
            for rule in element.all("rule"):
                if not rule.attributes.keys() & {"score", "score-attribute"}:
                    rule.attributes["score"] = "0"
        case _:
            pass


def _upgrade_order(element: Element, changes: Changes) -> None:
    """Without `type="before"`, an order says that `from` starts after `to`."""
    old = element.attributes
    action, other = old.get("action"), old.get("to_action")
    source, target = (old["from"], action or _START), (old.get("to", ""), other or action or _START)
    is_before = "before" in old.get("type", "")
    (first, first_action), (then, then_action) = (source, target) if is_before else (target, source)
    new = {"first": first, "then": then}
    if (first_action, then_action) != (_START, _START):
        new |= {"first-action": first_action, "then-action": then_action}
    element.attributes = {**new, **{name: value for name, value in old.items() if name not in _OLD_ORDER}}
    kind, name = ("rsc_order with type=before", "from") if is_before else ("rsc_order", "to")
    changes.add(element.line, f"{kind}: the resource in '{name}' starts first, and is now in 'first'")


def _upgrade_colocation(element: Element, changes: Changes) -> None:
    old = element.attributes
    new = {_COLOCATION.get(name, name): value for name, value in old.items() if name != "symmetrical"}
    for name in ("rsc-role", "with-rsc-role"):
        if name in new:
            new[name] = canonical_role(new[name]) or new[name]
    element.attributes = new
    changes.add(element.line, "rsc_colocation: 'from' and 'to' are now 'rsc' and 'with-rsc'")
    if parse_boolean(old.get("symmetrical", "")):
        changes.add(element.line, "a colocation is no longer symmetrical: only 'rsc' follows 'with-rsc'")
