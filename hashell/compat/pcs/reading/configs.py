"""`pcs … config`: which objects a line asks for, and in which `--output-format`."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.compat.pcs import alerts as alert_commands
from hashell.compat.pcs import defaults, levels, nodes
from hashell.compat.pcs import properties as property_commands
from hashell.compat.pcs import tags as tag_commands
from hashell.compat.pcs.constraints import locations, relations, show
from hashell.compat.pcs.job import AnyResource, Function, Job, Reply, Shown
from hashell.compat.pcs.reading import as_data
from hashell.compat.pcs.reading.formats import CMD, FORMAT, JSON, TEXT, format_of
from hashell.compat.pcs.reading.resource_text import lines_of
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.planning.expiry import have_expired
from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.cib.resources import effective_agent, is_device, members_of
from hashelld.cib.xml.tree import Element
from hashelld.cib.xml.write import configuration
from hashelld.model.administration import Alert, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import Resource, Tag


_ALL: Final = "--all"
_FULL: Final = "--full"
_TOPOLOGY: Final = "fencing-topology"


class Part(msgspec.Struct, frozen=True, kw_only=True):
    """The objects that a line asks for, and how each format gets them."""

    objects: Sequence[Object]
    text: Callable[[], Shown]
    section: str
    """Where they stand in the XML."""
    data: Callable[[Sequence[Element]], as_data.Data]
    """Makes the JSON of their elements."""
    before: Cib | None = None
    """What their commands are tried on; usually the configuration without them."""


def _shown(job: Job, part: Part) -> Shown:
    form = format_of(job)
    if form == TEXT:
        return part.text()
    if form == CMD:
        from hashell.compat.pcs.reading.replay import as_lines

        before = _without(job.cib, part.objects) if part.before is None else part.before
        return as_lines(job, part.objects, before)
    assert form == JSON
    section = configuration(job.cib).child(part.section)
    names = {one.id for one in part.objects}
    is_whole = part.section in ("resources", "nodes", _TOPOLOGY)
    elements = []
    if section:
        elements = [one for one in section.children if is_whole or one.get("id") in names]
    return Shown(json.dumps(part.data(elements)))


def _without(cib: Cib, objects: Sequence[Object]) -> Cib:
    gone = set(map(id, objects))
    return Cib(tuple(one for one in cib.objects if id(one) not in gone))


def _only_as_text(job: Job, what: str, *, is_given: bool) -> None:
    if is_given and format_of(job) != TEXT:
        raise PcsUsage(f"{what} cannot be used with {FORMAT}={format_of(job)}")


def resources(job: Job) -> Shown:
    """`resource config [ID…]`."""
    return _shown(job, _resources(job, _chosen(job, is_fencing=False)))


def devices(job: Job) -> Shown:
    """`stonith config [ID…]`: the devices and, except in JSON, the levels."""
    part = _resources(job, _chosen(job, is_fencing=True))
    topology = [one for one in job.cib.objects if isinstance(one, Topology)]
    text = Shown("\n".join((part.text().text, *levels.lines_below_devices(job.cib))))
    return _shown(job, replace(part, objects=(*part.objects, *topology), text=lambda: text))


def _chosen(job: Job, *, is_fencing: bool) -> list[AnyResource]:
    """The named resources with all that they contain. A device in a group or clone is listed by both commands."""
    cib = job.cib

    def fits(one: Object) -> bool:
        return is_device(cib, one) is is_fencing or (not is_fencing and cib.parent_of(one.id) is not None)

    found = {one.id: one for one in cib.resources if isinstance(one, AnyResource) and fits(one)}
    absent = [name for name in job.words if name not in found]
    if absent:
        raise PcsRefused(
            *(f"Unable to find {'stonith device' if is_fencing else 'resource'} '{name}'" for name in absent)
        )
    wanted = {one for name in job.words for one in (name, *members_of(cib, name))}
    return [one for one in found.values() if not wanted or one.id in wanted]


def _resources(job: Job, found: list[AnyResource]) -> Part:
    def agent_name(one: Object) -> as_data.Data | None:
        agent = effective_agent(job.cib, one)
        if agent is None:
            return None
        return {"standard": agent.standard, "provider": agent.provider or None, "type": agent.type}

    return Part(
        objects=found,
        text=lambda: Shown("\n".join(lines_of(job.cib, found))),
        section="resources",
        data=lambda top: as_data.resources(top, {one.id: agent_name(one) for one in found}),
        before=Cib(tuple(one for one in job.cib.objects if not isinstance(one, Resource | Topology))),
    )


def _constraints(text: Callable[[Job], Shown], *kinds: type[Constraint]) -> Callable[[Job], Shown]:
    def shown(job: Job) -> Shown:
        _only_as_text(job, _FULL, is_given=job.has(_FULL))
        current = replace(job, cib=_current(job)) if Location in kinds and not job.has(_ALL) else job
        found = [one for one in current.cib.constraints if isinstance(one, kinds) and show.is_asked_for(job, one)]
        part = Part(
            objects=found,
            text=lambda: text(current),
            section="constraints",
            data=lambda elements: as_data.constraints(elements, job.view().now_ms),
        )
        return _shown(job, part)

    return shown


def _current(job: Job) -> Cib:
    """The configuration without locations and defaults whose rules have expired."""
    now_ms = job.view().now_ms

    def has_expired(one: Object) -> bool:
        if isinstance(one, Properties) and one.kind != PROPERTY:
            return have_expired(one.set.rules, now_ms)
        return isinstance(one, Location) and have_expired(one.rules, now_ms)

    return Cib(tuple(one for one in job.cib.objects if not has_expired(one)))


constraints: Final = _constraints(show.everything, Location, Order, Colocation, TicketConstraint)
location_constraints: Final = _constraints(show.locations, Location)
orders: Final = _constraints(show.orders, Order)
colocations: Final = _constraints(show.colocations, Colocation)
tickets: Final = _constraints(show.tickets, TicketConstraint)


def _or_changed(shown: Callable[[Job], Shown], change: Function, most: int = 0) -> Function:
    """A command that shows something if it has at most so many words, and else changes it."""

    def function(job: Job) -> Reply:
        if len(job.words) <= most:
            return shown(job)
        if job.has(FORMAT):
            raise PcsUsage(f"{FORMAT} cannot be used with a change")
        return change(job)

    return function


def _defaults(commands: defaults.Defaults) -> Callable[[Job], Shown]:
    def shown(job: Job) -> Shown:
        _only_as_text(job, _FULL, is_given=job.has(_FULL))
        is_checked = not job.has("--no-expire-check")
        current = replace(job, cib=_current(job)) if is_checked and not job.has(_ALL) else job
        now_ms = job.view().now_ms if is_checked else None
        part = Part(
            objects=_sets(current.cib, commands.kind),
            text=lambda: commands.listed(current, now_ms),
            section=commands.kind,
            data=lambda elements: as_data.defaults(elements, now_ms),
        )
        return _shown(job, part)

    return shown


def _sets(cib: Cib, kind: str) -> list[Properties]:
    return [one for one in cib.objects if isinstance(one, Properties) and one.kind == kind]


def _nodes(field: str, function: Callable[[Job], Reply]) -> Function:
    def shown(job: Job) -> Shown:
        _only_as_text(job, "A filter", is_given=bool(job.words) or job.has("--name"))
        bare = [Node(id=one.id, number=one.number) for one in job.cib.nodes]
        found = [replace(new, **{field: getattr(old, field)}) for new, old in zip(bare, job.cib.nodes, strict=True)]
        part = Part(
            objects=found,
            text=lambda: nodes.listed(job, field),
            section="nodes",
            data=as_data.nodes,
            before=Cib(tuple(bare)),
        )
        return _shown(job, part)

    return _or_changed(shown, function, 1)


location: Final = _or_changed(location_constraints, locations.location)
order: Final = _or_changed(orders, relations.order)
resource_defaults: Final = _or_changed(_defaults(defaults.RESOURCE), defaults.RESOURCE.update)
operation_defaults: Final = _or_changed(_defaults(defaults.OPERATION), defaults.OPERATION.update)
node_attributes: Final = _nodes("attributes", nodes.attribute)
node_utilization: Final = _nodes("utilization", nodes.utilization)


def properties(job: Job) -> Shown:
    """`property [config] [NAME…]`."""
    _only_as_text(
        job, "A name, --all or --defaults", is_given=bool(job.words) or job.has(_ALL) or job.has("--defaults")
    )
    job = replace(job, cib=job.as_shown(job.cib))
    found = _sets(job.cib, PROPERTY)
    return _shown(
        job,
        Part(objects=found, text=lambda: property_commands.shown(job), section="crm_config", data=as_data.properties),
    )


def tags(job: Job) -> Shown:
    """`tag [config] [TAG…]`."""
    text = tag_commands.shown(job)
    found = [one for one in job.cib.objects if isinstance(one, Tag) and (not job.words or one.id in job.words)]
    return _shown(job, Part(objects=found, text=lambda: text, section="tags", data=as_data.tags))


def alerts(job: Job) -> Shown:
    """`alert [config]`."""
    found = [one for one in job.cib.objects if isinstance(one, Alert)]
    return _shown(
        job, Part(objects=found, text=lambda: alert_commands.shown(job), section="alerts", data=as_data.alerts)
    )


def fencing_levels(job: Job) -> Shown:
    """`stonith level [config]`."""
    found = [one for one in job.cib.objects if isinstance(one, Topology)]
    return _shown(job, Part(objects=found, text=lambda: levels.shown(job), section=_TOPOLOGY, data=as_data.levels))


def everything(job: Job) -> Shown:
    """`config [show]`: all of it, as text."""
    now_ms = job.view().now_ms
    job = replace(job, declared=job.declared | {_FULL, "--defaults"})  # Its parts ask for these.
    current = job if job.has(_ALL) else replace(job, cib=_current(job))
    members = " ".join(one.node for one in job.view().nodes if not (one.is_remote or one.is_remote_member))
    parts = (
        ("Resources:", lines_of(job.cib, _chosen(job, is_fencing=False))),
        ("Stonith Devices:", lines_of(job.cib, _chosen(job, is_fencing=True))),
        ("Fencing Levels:", levels.lines(job.cib)),
        ("", show.everything(replace(current, given={_FULL: ""})).text.splitlines()),
        ("", alert_commands.shown(job).text.splitlines()),
        ("Resources Defaults:", defaults.RESOURCE.listed(current, now_ms).text.splitlines()),
        ("Operations Defaults:", defaults.OPERATION.listed(current, now_ms).text.splitlines()),
        ("", property_commands.shown(job).text.splitlines()),
        ("Tags:", tag_commands.shown(job).text.splitlines()),
    )
    lines = [f"Cluster Name: {job.cluster_name}", "Corosync Nodes:", f" {members}", "Pacemaker Nodes:", f" {members}"]
    for title, text in parts:
        lines += ["", *([title] if title else []), *(f"  {line}" if title else line for line in text)]
    return Shown("\n".join(lines))
