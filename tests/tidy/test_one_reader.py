"""A fact of the configuration has one reader: copies of it would come to disagree."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

import pytest

from hashelld.model.options import CLUSTER_PROPERTIES
from tests.tidy.sources import Module, modules, nodes_of


pytestmark = pytest.mark.gate

PROPERTY_NAMES = frozenset(name for row in CLUSTER_PROPERTIES for name in (row.name, *row.aliases))
READERS = ("hashelld.cib.properties", "hashelld.model.options")
OTHER_USES = {
    # They write properties.
    "hashell.migration.heartbeat.configuration": {"stonith-enabled"},
    "hashell.migration.live.steps": {"maintenance-mode", "stonith-enabled"},
    "hashelld.policy.no_quorum": {"stonith-enabled", "stop-orphan-resources", "stop-all-resources", "no-quorum-policy"},
    # They convert old configurations.
    "hashell.editing.upgrade.dropped": {"remove-after-stop", "stonith-action"},
    "hashell.editing.upgrade.upgrade": {"cluster-delay"},
    "hashell.editing.upgrade.oldest.upgrade": {
        "cluster-delay",
        "join-integration-timeout",
        "join-finalization-timeout",
        "default-resource-stickiness",
        "default-migration-threshold",
        "stonith-enabled",
    },
    "hashell.editing.upgrade.obsolete": {row.name for row in CLUSTER_PROPERTIES if row.deprecated}
    | {"cluster-infrastructure"},
    # An attribute in XML has the same name.
    "hashelld.answers.crm_mon_xml": {
        "stonith-enabled",
        "symmetric-cluster",
        "no-quorum-policy",
        "maintenance-mode",
        "stop-all-resources",
    },
    "hashelld.cib.xml.history": {"shutdown-lock"},
    "hashelld.cib.xml.write_status": {"shutdown-lock"},
    # A parameter of devices has the same name.
    "hashell.editing.checks.agents": {"stonith-timeout"},
    "hashelld.model.agents.device": {"stonith-timeout"},
    # A meta attribute of actions has the same name.
    "hashelld.takeover.priority_delay": {"priority-fencing-delay"},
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


def test_only_the_reader_of_resources_and_the_policy_engine_ask_for_promotable():
    readers = ("hashelld.cib.resources", "hashelld.policy.state.meta", "hashell.editing.upgrade.upgrade")
    wrong = [
        module.at(node.lineno, "reads promotable; use is_promotable(cib, name)")
        for module, node in nodes_outside(*readers)
        if isinstance(node, ast.Call)
        and any(isinstance(given, ast.Constant) and given.value == "promotable" for given in node.args)
        and ast.unparse(node.func).rpartition(".")[2] in ("value_of", "get", "startswith")
    ]
    assert not wrong, "\n".join(wrong)


def test_the_number_of_an_instance_is_cut_off_in_one_place():
    wrong = [
        module.at(node.lineno, "splits the name of a resource; use without_number")
        for module, node in nodes_outside()
        if method_called(node) in ("partition", "rpartition", "split", "rsplit")
        and isinstance(node, ast.Call)
        and re.search(r"(resource|instance)\)?\.\w+\(':'", ast.unparse(node))
    ]
    assert not wrong, "\n".join(wrong)


def test_the_labels_of_the_status_are_not_parsed():
    parsing = re.compile(
        r"\.(container|note)\.(startswith|endswith|partition)\(|['\"] (not )?in \w+\.(container|note)\b"
    )
    assert [module.file for module in modules("hashell") if parsing.search(module.text)] == []


PLURAL_BY_HAND = re.compile(r"""['"]s['"] (?:if|\*) |else ['"]s['"]|['"](?:is|are)['"] if """)


def test_plurals_are_made_in_one_place():
    wrong = [
        module.at(number, "makes a plural by hand; use hashelld.model.wording")
        for module in modules()
        for number, line in enumerate(module.text.splitlines(), 1)
        if PLURAL_BY_HAND.search(line)
    ]
    assert not wrong, "\n".join(wrong)


def test_local_times_are_written_in_one_place():
    assert [module.name for module in modules() if re.search(r"strftime\(.*localtime\(", module.text)] == [
        "hashell.views.times"
    ]
