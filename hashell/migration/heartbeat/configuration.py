"""Creates the configuration of an imported cluster: groups, preferred nodes, fencing devices and properties."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Final

from hashell.language.format import format_cib
from hashell.migration import objects as shared
from hashell.migration.account import Account, Fate
from hashell.migration.heartbeat.hacf import FenceLine, HaCf
from hashell.migration.heartbeat.haresources import HARESOURCES, GroupLine
from hashell.migration.heartbeat.instances import Instance
from hashell.migration.heartbeat.lexer import HA_CF
from hashell.migration.heartbeat.parameters import STONITH_PARAMETERS, TESTING_DEVICES
from hashell.migration.heartbeat.primitives import operation, primitive_of
from hashell.migration.names import Names, Pairs, attributes
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.model.constraint import Location, Order
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, AttributeSet, Group, NvPair, Primitive
from hashelld.model.rule import AttributeTest, Rule


HOME_SCORE: Final = "100"
"""A group's preference for the node in its line: enough to move it back, but weaker than other constraints."""
_PING_INTERVAL_S, _PING_FAILURES_MIN = 2, 2
_STAYS_SCORE, _PING_SCORE = "200", "50000"
"""With ipfail, a group stays where it is rather than go home, but follows a ping node rather than stay."""


def configuration_of(
    ha: HaCf,
    lines: tuple[GroupLine, ...],
    instances: Mapping[str, Instance],
    scripts: Collection[str],
    account: Account,
) -> str:
    """The configuration as statements, which are to be loaded into an empty configuration."""
    names = Names()
    objects: list[Object] = [Node(id=NodeId(node)) for node in ha.nodes]
    for number, line in enumerate(lines, start=1):
        objects += _group(number, line, instances, scripts, names, account)
    for instance in instances.values():
        if instance.entry.fate is Fate.UNREAD:
            instance.entry.ignore("haresources does not name it", whole=True)
    if ha.follows_pings:
        objects += _ping_checks(ha, [found.id for found in objects if isinstance(found, Group)], names)
    objects += _fencing(ha, names, account)
    objects.append(_setting(PROPERTY, "stonith-enabled", "true" if ha.has_fencing else "false"))
    stickiness = "0" if ha.returns_home else _STAYS_SCORE if ha.follows_pings else "INFINITY"
    objects.append(_setting(RSC_DEFAULTS, "resource-stickiness", stickiness))
    if lines:
        account.notice(
            HARESOURCES, "every resource gets timeouts and a monitor every 10s; heartbeat had neither", warns=False
        )
    else:
        account.notice(HARESOURCES, "it has no resource, so the new cluster runs nothing")
    return format_cib(Cib(tuple(objects)))


def _setting(kind: str, name: str, value: str) -> Properties:
    return Properties(id=DEFAULT_SETS[kind], kind=kind, set=AttributeSet((NvPair(name, value),)))


def _group(
    number: int,
    line: GroupLine,
    instances: Mapping[str, Instance],
    scripts: Collection[str],
    names: Names,
    account: Account,
) -> Iterator[Object]:
    found = [primitive_of(word, instances, scripts, names, account) for word in line.words]
    members = [member for member in found if member is not None]
    yield from members
    group = ResourceId(names.new(f"group{number}"))
    yield Group(id=group, members=tuple(member.id for member in members))
    yield _location(f"prefer-{line.node}-{group}", group, HOME_SCORE, line.node)


def _ping_checks(ha: HaCf, groups: list[ResourceId], names: Names) -> Iterator[Object]:
    """What ipfail did. Each ping node adds a score, so a ping node that no node reaches moves nothing.

    Groups start after the checks: otherwise they would move to whichever node has its result first.
    """
    for name, addresses in ({address: (address,) for address in ha.pings} | ha.ping_groups).items():
        command = " || ".join(f"ping -c 1 -W 1 {address}" for address in addresses)
        failures = max(_PING_FAILURES_MIN, (ha.deadping_ms or ha.timers.deadtime_ms) // (_PING_INTERVAL_S * 1000))
        params = {"command": command, "fall": str(failures)}
        agent = Agent("ocf", "hashell", "Check")
        check = shared.primitive(names.new(f"ping-{name}"), agent, params, interval=f"{_PING_INTERVAL_S}s")
        clone = shared.clone(check, names)
        yield from (check, clone)
        rule = Rule(
            conditions=(AttributeTest(attribute=f"check-{check.id}", operation="eq", value="1"),), score=_PING_SCORE
        )
        for group in groups:
            yield Location(id=ConstraintId(names.new(f"{group}-follows-{check.id}")), resource=group, rules=(rule,))
            order = ConstraintId(names.new(f"{check.id}-before-{group}"))
            yield Order(id=order, first=clone.id, then=group, kind="Optional", symmetrical=False)


def _location(name: str, resource: ResourceId, score: str, node: str) -> Location:
    return Location(id=ConstraintId(name), resource=resource, node=NodeId(node), score=score)


def _fencing(ha: HaCf, names: Names, account: Account) -> list[Object]:
    """The fencing devices. In heartbeat each node used the last line that applied to it, so a device is banned from all
    other nodes.
    """
    if not ha.has_fencing:
        account.notice(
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
            objects += _device(line, others, names, account)
        else:
            line.entry.notice("not imported, because a later stonith_host line replaces this one", warns=False)
    for node in (node for node, line in chosen.items() if line is None and ha.fencing):
        account.notice(HA_CF, f"no stonith_host line applies to {node}, so this node cannot fence others")
    return objects


def _line_of(node: str, lines: tuple[FenceLine, ...]) -> FenceLine | None:
    return next((line for line in reversed(lines) if line.host in ("*", node)), None)


def _device(line: FenceLine, others: list[str], names: Names, account: Account) -> list[Object]:
    known = STONITH_PARAMETERS.get(line.type)
    if known is None:
        line.entry.lose(
            f"the stonith device '{line.type}' is not supported; configure a fencing agent instead, for nothing starts"
            " without one (hashell-fencing(7))"
        )
        return []
    line.entry.carry()
    params = _device_params(known, line, account)
    hosts = dict(params).get("hostlist")
    if hosts:
        params = (*params, ("pcmk_host_list", hosts))
    if line.type in TESTING_DEVICES:
        line.entry.notice(f"UNSAFE: stonith:{line.type} is only for tests; it cannot guarantee that a node is off")
    device = ResourceId(names.new(f"fence-{line.type.rpartition('/')[2]}"))
    primitive = Primitive(
        id=device,
        agent=Agent("stonith", "", line.type),
        params=attributes(params),
        operations=(operation("monitor", "60s", "60s"),),
    )
    return [primitive, *(_location(f"{device}-not-on-{node}", device, "-inf", node) for node in others)]


def _device_params(known: tuple[str, ...], line: FenceLine, account: Account) -> Pairs:
    """Map the values to parameter names by position. As in cluster-glue, the last one is the rest of the line."""
    last = len(known) - 1
    values = (*line.values[:last], *([" ".join(line.values[last:])] if len(line.values) > last else []))
    if len(values) < len(known):
        account.error(line.entry.where, f"parameters of {line.type} are missing: {', '.join(known[len(values) :])}")
    return tuple(zip(known, values, strict=False))
