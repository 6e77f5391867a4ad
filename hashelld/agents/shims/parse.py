"""Translates the command lines of Pacemaker's commands, as far as agents use them, into requests (`wishes`)."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.agents.shims import CLUSTER_MAP
from hashelld.agents.shims.declared import ATTRIBUTE, MAP, MASTER, NODE, UPDATER
from hashelld.agents.shims.declared_resource import OUTPUT, RESOURCE
from hashelld.agents.shims.options import HELP, Known, Options, OptionsRefused, read_options, usage_of
from hashelld.agents.shims.requests import (
    NOT_FOUND,
    USAGE,
    Ban,
    Fact,
    FixedAnswer,
    ForShell,
    Get,
    Place,
    Set,
    Slot,
    Style,
    Tell,
    ToolRequest,
)
from hashelld.model.duration import parse_duration
from hashelld.model.ids import Millis
from hashelld.model.score import PROMOTION_SCORE


RELEASE: Final = "2.1.8"
"""Agents compare versions with this one."""
VERSION: Final = f"Pacemaker {RELEASE} (hashell)\n"
_ON, _FOR_EVER = "reboot", "forever"

_LIFETIMES: Final = {_ON: Place.STATUS, _FOR_EVER: Place.NODES}
_PLACES: Final = _LIFETIMES | {
    "status": Place.STATUS,
    "nodes": Place.NODES,
    "crm_config": Place.CRM_CONFIG,
    "rsc_defaults": Place.RSC_DEFAULTS,
    "op_defaults": Place.OP_DEFAULTS,
}
_FACTS: Final = {
    "name": Fact.NAME,
    "id": Fact.NUMBER,
    "name-for": Fact.NAME_OF,
    "list": Fact.LIST,
    "partition": Fact.MEMBERS,
    "quorum": Fact.QUORUM,
}


def understand(words: tuple[str, ...], resource: str = "") -> ToolRequest:
    """Read an agent's command line. `resource` is the agent's resource instance (OCF_RESOURCE_INSTANCE)."""
    program = words[0] if words else ""
    reader = _READERS.get(program)
    if reader is None:
        return _refused(program or "command", "hashell does not have this command")
    known, read = reader
    try:
        options = read_options(words[1:], known, is_agent=bool(resource))
        return about(program, known, options) or read(options, resource)
    except OptionsRefused as refusal:
        return _refused(program, str(refusal))


def about(program: str, known: Known, options: Options) -> FixedAnswer | None:
    """The answer to `--help` or `--version`; None for other commands."""
    if options.command == HELP:
        return FixedAnswer(out=usage_of(program, known))
    return FixedAnswer(out=VERSION) if options.command == "version" else None


def _refused(program: str, text: str) -> FixedAnswer:
    return FixedAnswer(USAGE, err=f"{program}: {text}\n")


def _attribute(options: Options, resource: str) -> ToolRequest:
    name = options.value("name")
    is_score = "promotion" in options
    if is_score:
        resource = options.value("promotion") or resource
        if not resource:
            raise OptionsRefused("-p/--promotion must be called from an OCF resource agent or with a resource ID")
        name = PROMOTION_SCORE + resource
    if not name:
        raise OptionsRefused("no attribute given: name it with -n, or use -p")
    place = _place(options, is_score=is_score)
    is_of_node = place in (Place.STATUS, Place.NODES, Place.NODE_UTILIZATION)
    owner = _named_node(options) if is_of_node else options.value("set") or ""
    slot = Slot(place=place, name=name, owner=owner)
    if "update" in options:
        return Set(slot=slot, value=options.value("update"))
    if "delete" in options:
        return Set(slot=slot, value=None)
    style = Style.PLAIN if "quiet" in options else Style.SCOPED
    return Get(slot=slot, style=style, default=options.value("default"))


def _named_node(options: Options) -> str:
    """The node whose attribute is meant; empty for this one."""
    name = options.value("node") or ""
    return "" if name.lower() in ("localhost", "auto") else name


def _place(options: Options, *, is_score: bool) -> Place:
    """Where the attribute is stored. Without a lifetime, a type or a node, it is a cluster property."""
    lifetime, section = options.value("lifetime"), options.value("type")
    if lifetime is not None and lifetime not in _PLACES:
        raise OptionsRefused(f"'{lifetime}' is not a lifetime: use reboot or forever")
    if section is not None and section not in _PLACES:
        raise OptionsRefused(f"agents may not change the section '{section}' of the configuration")
    # Two names of one option, of which the last counts: `-t reboot` is also common.
    given = [_PLACES[value] for name, value in options.given if name in ("lifetime", "type") and value in _PLACES]
    if "utilization" in options:
        if given and given[-1] is not Place.NODES:
            raise OptionsRefused("utilization is a permanent value of a node: leave out --lifetime and --type")
        return Place.NODE_UTILIZATION
    if given:
        return given[-1]
    if is_score:
        return Place.STATUS
    return Place.NODES if "node" in options else Place.CRM_CONFIG


def _master(options: Options, resource: str) -> ToolRequest:
    """The older command for promotion scores. Scores are permanent unless a lifetime is given."""
    resource = options.value("promotion") or resource
    if not resource:
        raise OptionsRefused("No resource specified")
    place = _LIFETIMES.get(options.value("lifetime") or _FOR_EVER)
    if place is None:
        raise OptionsRefused(f"'{options.value('lifetime')}' is not a lifetime: use reboot or forever")
    slot = Slot(place=place, name=PROMOTION_SCORE + resource, owner=_named_node(options))
    if "update" in options:
        return Set(slot=slot, value=options.value("update"))
    if "delete" in options:
        return Set(slot=slot, value=None)
    return Get(slot=slot, style=Style.PLAIN if "quiet" in options else Style.SCOPED, default=options.value("default"))


def _updater(options: Options, _resource: str) -> ToolRequest:
    name = options.value("name")
    if "refresh" in options or "delay-only" in options:
        return FixedAnswer()  # Nothing to do: values reach all nodes anyway, and the delay is sent with each value.
    if not name:
        raise OptionsRefused("Command requires --name argument")
    slot = Slot(place=Place.STATUS, name=name, owner=_named_node(options))
    is_private = "private" in options
    if "update" in options:
        delay_ms = _delay_ms(options.value("delay"))
        return Set(slot=slot, value=options.value("update"), delay_ms=delay_ms, is_private=is_private)
    if "delete" in options:
        return Set(slot=slot, value=None)
    return Get(slot=slot, style=Style.QUOTED, is_everywhere="all" in options)


def _delay_ms(text: str | None) -> Millis:
    delay_ms = 0 if not text else parse_duration(text)
    if delay_ms is None:
        raise OptionsRefused(f"'{text}' is not a duration")
    return delay_ms


def _node(options: Options, _resource: str) -> ToolRequest:
    return Tell(_FACTS[options.command], options.value("name-for") or "")


def _resource(options: Options, resource: str) -> ToolRequest:
    """The daemon has values, and the ban that agents ask for: from one node, and for good."""
    if any(name in options for name in (*OUTPUT, "lifetime", "promoted")):
        return ForShell()
    if options.command in ("get", "set", "delete"):
        return resource_value(options, resource)
    name, node = options.value("resource") or resource, options.value("node")
    return Ban(name, node) if "ban" in options and name and node else ForShell()


def resource_value(options: Options, resource: str) -> Get | Set | FixedAnswer:
    """What `crm_resource` is to do with a parameter. `resource` counts if the options name none."""
    resource = options.value("resource") or resource
    if not resource:
        return FixedAnswer(NOT_FOUND, err="crm_resource: Must supply a resource id with -r\n")
    if "utilization" in options and "meta" in options:
        raise OptionsRefused("give only one of --meta and --utilization")
    place = Place.UTILIZATION if "utilization" in options else Place.META if "meta" in options else Place.PARAMS
    slot = Slot(place=place, name=options.value(options.command) or "", owner=resource)
    if "get" in options:
        return Get(slot=slot, style=Style.PLAIN)
    if "set" in options and "value" not in options:
        raise OptionsRefused("You need to supply a value with the -v option")
    return Set(slot=slot, value=options.value("value"), is_exact="force" in options)


_READERS: Final[dict[str, tuple[Known, Callable[[Options, str], ToolRequest]]]] = {
    "crm_attribute": (ATTRIBUTE, _attribute),
    "crm_master": (MASTER, _master),
    "attrd_updater": (UPDATER, _updater),
    CLUSTER_MAP: (MAP, lambda options, _resource: Tell(Fact.MAP, "".join(options.arguments))),
    "crm_node": (NODE, _node),
    "crm_resource": (RESOURCE, _resource),
}
