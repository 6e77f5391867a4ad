"""A fact of the configuration has one reader: copies of it would come to disagree."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from hashelld.model.options import CLUSTER_PROPERTIES
from tests.tidy.sources import Module, modules, nodes_of


PROPERTY_NAMES = frozenset(name for row in CLUSTER_PROPERTIES for name in (row.name, *row.aliases))
READERS = ("hashelld.cib.properties", "hashelld.model.options")
OTHER_USES = {
    # They write properties.
    "hashell.migration.heartbeat.configuration": {"stonith-enabled"},
    "hashell.migration.live.steps": {"maintenance-mode", "stonith-enabled"},
    "hashelld.policy.no_quorum": {"stonith-enabled", "stop-orphan-resources", "stop-all-resources", "no-quorum-policy"},
    # They convert old configurations.
    "hashelld.cib.upgrade": {"cluster-delay"},
    "hashelld.cib.xml.oldest.upgrade": {
        "cluster-delay",
        "join-integration-timeout",
        "join-finalization-timeout",
        "default-resource-stickiness",
        "default-migration-threshold",
        "stonith-enabled",
    },
    "hashelld.model.obsolete": {row.name for row in CLUSTER_PROPERTIES if row.deprecated} | {"cluster-infrastructure"},
    # An attribute in XML has the same name.
    "hashell.compat.pacemaker.crm_mon_xml": {
        "stonith-enabled",
        "symmetric-cluster",
        "no-quorum-policy",
        "maintenance-mode",
        "stop-all-resources",
    },
    "hashelld.cib.xml.history": {"shutdown-lock"},
    "hashelld.cib.xml.write_status": {"shutdown-lock"},
    # A parameter of devices has the same name.
    "hashelld.cib.verify.agents": {"stonith-timeout"},
    "hashelld.model.device": {"stonith-timeout"},
    # A meta attribute of actions has the same name.
    "hashelld.core.fencing.priority_delay": {"priority-fencing-delay"},
    "hashelld.policy.actions.fencing": {"priority-fencing-delay"},
    "hashelld.core.lrm.history": {"start-failure-is-fatal"},
    "hashelld.policy.simulated_node": {"start-failure-is-fatal"},
    "hashelld.policy.transition.write_actions": {"start-failure-is-fatal"},
}
"""The modules that spell the name of a property without reading the property."""


def nodes_outside(*readers: str) -> Iterator[tuple[Module, ast.AST]]:
    return ((module, node) for module in modules() if module.name not in readers for node in nodes_of(module.name))


def method_called(node: ast.AST) -> str:
    return node.func.attr if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) else ""


def test_only_the_reader_of_properties_spells_their_names():
    wrong = [
        module.at(node.lineno, f"names {node.value!r}; use properties(cib)")
        for module, node in nodes_outside(*READERS)
        if isinstance(node, ast.Constant)
        and node.value in PROPERTY_NAMES
        and node.value not in OTHER_USES.get(module.name, ())
    ]
    assert not wrong, "\n".join(wrong)


def test_no_module_looks_a_property_up_by_one_name():
    """`property_value` and `Attributes` serve for the defaults of resources and operations."""
    wrong = [
        module.at(node.lineno, "reads a cluster property; use properties(cib)")
        for module, node in nodes_outside(*READERS, "hashelld.policy.settings")
        if isinstance(node, ast.Call)
        and (name := method_called(node)) in ("property_value", "cluster", "defaults")
        and ("PROPERTY" in map(ast.unparse, node.args) or (name == "property_value" and len(node.args) < 2))
    ]
    assert not wrong, "\n".join(wrong)
