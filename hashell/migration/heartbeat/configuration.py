"""Creates the configuration of an imported cluster: groups, preferred nodes, fencing devices and properties."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from hashell.migration.findings import Findings
from hashell.migration.heartbeat.hacf import FenceLine, HaCf
from hashell.migration.heartbeat.haresources import HARESOURCES, GroupLine
from hashell.migration.heartbeat.instances import Instance
from hashell.migration.heartbeat.lexer import HA_CF
from hashell.migration.heartbeat.parameters import STONITH_PARAMETERS, TESTING_DEVICES
from hashell.migration.heartbeat.primitives import Names, Pairs, attributes, operation, primitive_of
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.lang.format import format_cib
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, AttributeSet, Group, NvPair, Primitive


HOME_SCORE: Final = "100"
"""A group's preference for the node in its line: enough to move it back, but weaker than other constraints."""


def configuration_of(
    ha: HaCf, lines: tuple[GroupLine, ...], instances: Mapping[str, Instance], findings: Findings
) -> str:
    """The configuration as statements, which are to be loaded into an empty configuration."""
    names = Names()
    objects: list[Object] = [Node(id=NodeId(node)) for node in ha.nodes]
    for number, line in enumerate(lines, start=1):
        objects += _group(number, line, instances, names, findings)
    objects += _fencing(ha, names, findings)
    objects.append(_setting(PROPERTY, "stonith-enabled", "true" if ha.fencing else "false"))
    objects.append(_setting(RSC_DEFAULTS, "resource-stickiness", "0" if ha.returns_home else "INFINITY"))
    if lines:
        findings.notice(HARESOURCES, "every resource gets timeouts and a monitor every 10s; heartbeat had neither")
    return format_cib(Cib(tuple(objects)))


def _setting(kind: str, name: str, value: str) -> Properties:
    return Properties(id=DEFAULT_SETS[kind], kind=kind, set=AttributeSet((NvPair(name, value),)))


def _group(
    number: int, line: GroupLine, instances: Mapping[str, Instance], names: Names, findings: Findings
) -> Iterator[Object]:
    found = [primitive_of(word, line, instances, names, findings) for word in line.words]
    members = [member for member in found if member is not None]
    yield from members
    group = ResourceId(names.new(f"group{number}"))
    yield Group(id=group, members=tuple(member.id for member in members))
    yield _location(f"prefer-{line.node}-{group}", group, HOME_SCORE, line.node)


def _location(name: str, resource: ResourceId, score: str, node: str) -> Location:
    return Location(id=ConstraintId(name), resource=resource, node=NodeId(node), score=score)


def _fencing(ha: HaCf, names: Names, findings: Findings) -> list[Object]:
    """The fencing devices. In heartbeat each node used the last line that applied to it, so a device is banned from all
    other nodes.
    """
    if not ha.fencing:
        findings.notice(
            HA_CF,
            "UNSAFE: ha.cf has no stonith line, so stonith-enabled is set to false. As with heartbeat, both nodes run"
            " all resources if they lose contact with each other; configure fencing devices to prevent this",
        )
        return []
    chosen = {node: _line_of(node, ha.fencing) for node in ha.nodes}
    objects: list[Object] = []
    for line in ha.fencing:
        if line in chosen.values():
            others = [node for node in ha.nodes if chosen[node] != line]
            objects += _device(line, others, names, findings)
        else:
            findings.notice(line.where, "not imported, because a later stonith_host line replaces this one")
    for node in (node for node, line in chosen.items() if line is None):
        findings.notice(HA_CF, f"no stonith_host line applies to {node}, so this node cannot fence others")
    return objects


def _line_of(node: str, lines: tuple[FenceLine, ...]) -> FenceLine | None:
    return next((line for line in reversed(lines) if line.host in ("*", node)), None)


def _device(line: FenceLine, others: list[str], names: Names, findings: Findings) -> list[Object]:
    known = STONITH_PARAMETERS.get(line.type)
    if known is None:
        findings.error(
            line.where,
            f"the stonith device '{line.type}' is not supported; remove the line to import without fencing, and"
            " configure a fencing agent afterwards",
        )
        return []
    params = _device_params(known, line, findings)
    hosts = dict(params).get("hostlist")
    if hosts:
        params = (*params, ("pcmk_host_list", hosts))
    if line.type in TESTING_DEVICES:
        findings.notice(
            line.where, f"UNSAFE: stonith:{line.type} is only for tests; it cannot guarantee that a node is off"
        )
    device = ResourceId(names.new(f"fence-{line.type.rpartition('/')[2]}"))
    primitive = Primitive(
        id=device,
        agent=Agent("stonith", "", line.type),
        params=attributes(params),
        operations=(operation("monitor", "60s", "60s"),),
    )
    return [primitive, *(_location(f"{device}-not-on-{node}", device, "-inf", node) for node in others)]


def _device_params(known: tuple[str, ...], line: FenceLine, findings: Findings) -> Pairs:
    """Map the values to parameter names by position. As in cluster-glue, the last one is the rest of the line."""
    last = len(known) - 1
    values = (*line.values[:last], *([" ".join(line.values[last:])] if len(line.values) > last else []))
    if len(values) < len(known):
        findings.error(line.where, f"parameters of {line.type} are missing: {', '.join(known[len(values) :])}")
    return tuple(zip(known, values, strict=False))
