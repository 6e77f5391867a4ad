"""The part of a status that concerns some resources and nodes. Pure."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashell.outcomes import Finding, StatusReport
from hashell.outcomes.status import Instance
from hashelld.cib.document import Cib
from hashelld.cib.relations import has_effect, with_needed
from hashelld.cib.resources import containers_of, members_of, outermost_of
from hashelld.model.ids import without_number


def selected(report: StatusReport, cib: Cib) -> StatusReport:
    """Keep the named resources with their nodes, the named nodes with their resources, and their findings."""
    names = report.names
    named_nodes: set[str] = {one.node for one in report.nodes if one.node in names}
    named_resources = {part for name in names for part in (name, *members_of(cib, name))}
    instances = tuple(
        one for one in report.instances if one.resource in named_resources or _places_of(one) & named_nodes
    )
    nodes = named_nodes | _nodes_of(report, named_resources)
    related = _related_to(cib, (*named_resources, *(one.resource for one in instances)))
    related_nodes = named_nodes | _nodes_of(report, _related_to(cib, named_resources))

    def is_kept(finding: Finding) -> bool:
        if finding.is_about(related) or finding.node in named_nodes:
            return True
        if finding.resource:
            return False
        return not finding.node or finding.node in related_nodes

    return replace(
        report,
        nodes=tuple(one for one in report.nodes if one.node in nodes),
        instances=instances,
        findings=tuple(filter(is_kept, report.findings)),
        leftovers=tuple(one for one in report.leftovers if one.resource in related or one.node in named_nodes),
        tickets=tuple(one for one in report.tickets if related.intersection(one.resources)),
        operations=tuple(
            one
            for one in report.operations
            if without_number(one.resource) in named_resources or one.node in named_nodes
        ),
    )


def _places_of(instance: Instance) -> set[str]:
    return {*instance.nodes, *instance.may_run_on, *instance.busy_on}


def _nodes_of(report: StatusReport, resources: set[str]) -> set[str]:
    """The nodes on which resources run. Any node can be the reason why a resource, or a copy of a clone, does not."""
    instances = [one for one in report.instances if one.resource in resources]
    if any(one.clone or not one.nodes for one in instances):
        return {one.node for one in report.nodes}
    return {node for one in instances for node in _places_of(one)}


def _related_to(cib: Cib, resources: Iterable[str]) -> set[str]:
    """The resources, their whole groups and clones, and all that these need."""
    outermost = (outermost_of(cib, name) for name in resources)
    return {part for name in with_needed(cib, outermost, has_effect) for part in (name, *containers_of(cib, name))}
