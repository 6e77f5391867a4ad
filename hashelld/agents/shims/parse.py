"""Translates the command lines of Pacemaker's commands, as far as agents use them, into requests (`wishes`)."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.agents.shims import CLUSTER_MAP
from hashelld.agents.shims.options import Known, Options, OptionsRefused, read_options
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


RELEASE: Final = "2.1.8"
"""Agents compare versions with this one."""
VERSION: Final = f"Pacemaker {RELEASE} (hashell)\n"
_ON, _FOR_EVER = "reboot", "forever"

_EVERYWHERE: Final = {"$": "version", "version": "version", "V": "verbose", "verbose": "verbose", "?": "help",
                      "h": "help", "help": "help"}  # fmt: skip

_ATTRIBUTE: Final = Known(
    flags=_EVERYWHERE
    | {"G": "query", "query": "query", "get-value": "query", "D": "delete", "delete": "delete"}
    | {"delete-attr": "delete", "q": "quiet", "Q": "quiet", "quiet": "quiet", "z": "utilization"}
    | {"utilization": "utilization", "!": "inhibit", "inhibit-policy-engine": "inhibit"},
    valued={"n": "name", "name": "name", "attr-name": "name", "i": "id", "id": "id", "attr-id": "id", "s": "set"}
    | {"set-name": "set", "v": "update", "update": "update", "attr-value": "update", "d": "default"}
    | {"default": "default", "l": "lifetime", "lifetime": "lifetime", "N": "node", "U": "node", "node": "node"}
    | {"uname": "node", "t": "type", "type": "type"},
    maybe={"p": "promotion", "promotion": "promotion"},
)
_MASTER: Final = Known(flags=_ATTRIBUTE.flags, valued=_ATTRIBUTE.valued | {"r": "promotion", "resource": "promotion"})
_UPDATER: Final = Known(
    flags=_EVERYWHERE
    | {"Q": "query", "query": "query", "D": "delete", "delete": "delete", "R": "refresh", "refresh": "refresh"}
    | {"Y": "delay-only", "update-delay": "delay-only", "A": "all", "all": "all", "p": "private"}
    | {"private": "private", "q": "quiet", "quiet": "quiet"},
    valued={"n": "name", "name": "name", "U": "update", "v": "update", "update": "update", "B": "update"}
    | {"update-both": "update", "d": "delay", "delay": "delay", "s": "set", "set": "set", "N": "node"}
    | {"node": "node", "l": "lifetime", "lifetime": "lifetime", "S": "set"},
)
_NODE: Final = Known(
    flags=_EVERYWHERE
    | {"n": "name", "name": "name", "i": "id", "cluster-id": "id", "l": "list", "list": "list", "p": "partition"}
    | {"partition": "partition", "q": "quorum", "quorum": "quorum", "Q": "quiet", "quiet": "quiet"},
    valued={"N": "name-for", "name-for-id": "name-for"},
)
RESOURCE: Final = Known(
    flags=_EVERYWHERE
    | {"Q": "quiet", "quiet": "quiet", "z": "utilization", "utilization": "utilization", "m": "meta"}
    | {"meta": "meta", "B": "ban", "ban": "ban", "f": "force", "force": "force", "W": "locate", "locate": "locate"}
    | {
        "O": "operations",
        "list-operations": "operations",
        "o": "all-operations",
        "list-all-operations": "all-operations",
    }
    | {"L": "list", "list": "list", "l": "raw", "list-raw": "raw", "C": "cleanup", "cleanup": "cleanup"}
    | {"R": "refresh", "refresh": "refresh", "F": "fail", "fail": "fail", "M": "move", "move": "move"}
    | {"U": "clear", "clear": "clear", "un-move": "clear", "un-migrate": "clear", "wait": "wait", "restart": "restart"},
    valued={"r": "resource", "resource": "resource", "g": "get", "get-parameter": "get", "p": "set"}
    | {"set-parameter": "set", "d": "delete", "delete-parameter": "delete", "v": "value", "N": "node"}
    | {"parameter-value": "value", "node": "node", "H": "node", "host-uname": "node", "t": "type"}
    | {"resource-type": "type"},
    takes_arguments=False,
)
_SHOWN: Final = (
    *("locate", "operations", "all-operations", "list", "raw"),
    *("cleanup", "refresh", "fail", "move", "clear", "wait", "restart"),
)
"""What the shell answers."""

_LIFETIMES: Final = {_ON: Place.STATUS, _FOR_EVER: Place.NODES}
_PLACES: Final = _LIFETIMES | {
    "status": Place.STATUS,
    "nodes": Place.NODES,
    "crm_config": Place.CRM_CONFIG,
    "rsc_defaults": Place.RSC_DEFAULTS,
    "op_defaults": Place.OP_DEFAULTS,
}


def understand(words: tuple[str, ...], resource: str = "") -> ToolRequest:
    """Read an agent's command line. `resource` is the agent's resource instance (OCF_RESOURCE_INSTANCE)."""
    program = words[0] if words else ""
    if program == CLUSTER_MAP:
        return Tell(Fact.MAP, next((word for word in words[1:] if not word.startswith("-")), ""))
    reader = _READERS.get(program)
    if reader is None:
        return _refused(program or "command", "hashell does not have this command")
    known, read = reader
    try:
        options = read_options(words[1:], known)
        if "help" in options:
            return FixedAnswer(out=f"{program}: see Pacemaker's manual page; hashell supports only what agents use\n")
        return FixedAnswer(out=VERSION) if "version" in options else read(options, resource)
    except OptionsRefused as refusal:
        return _refused(program, str(refusal))


def _refused(program: str, text: str) -> FixedAnswer:
    return FixedAnswer(USAGE, err=f"{program}: {text}\n")


def _attribute(options: Options, resource: str) -> ToolRequest:
    name = options.value("name")
    is_score = "promotion" in options
    if is_score:
        resource = options.value("promotion") or resource
        if not resource:
            raise OptionsRefused("-p/--promotion must be called from an OCF resource agent or with a resource ID")
        name = f"master-{resource}"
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
    if "utilization" in options:
        return Place.NODE_UTILIZATION
    given = section if lifetime is None else lifetime  # Two names of one option: `-t reboot` is also common.
    if given is not None:
        return _PLACES[given]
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
    slot = Slot(place=place, name=f"master-{resource}", owner=_named_node(options))
    if "update" in options:
        return Set(slot=slot, value=options.value("update"))
    if "delete" in options:
        return Set(slot=slot, value=None)
    return Get(slot=slot, style=Style.PLAIN if "quiet" in options else Style.SCOPED)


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
        return Set(slot=slot, value=None, is_private=is_private)
    return Get(slot=slot, style=Style.QUOTED, is_everywhere="all" in options)


def _delay_ms(text: str | None) -> Millis:
    delay_ms = 0 if not text else parse_duration(text)
    if delay_ms is None:
        raise OptionsRefused(f"'{text}' is not a duration")
    return delay_ms


def _node(options: Options, _resource: str) -> ToolRequest:
    if "name-for" in options:
        return Tell(Fact.NAME_OF, options.value("name-for") or "")
    facts = {
        "partition": Fact.MEMBERS,
        "list": Fact.LIST,
        "quorum": Fact.QUORUM,
        "id": Fact.NUMBER,
        "name": Fact.NAME,
    }
    for option, fact in facts.items():
        if option in options:
            return Tell(fact)
    raise OptionsRefused("Must specify a command")


def resource_request(options: Options, resource: str) -> ToolRequest:
    """What the options of `crm_resource` ask for."""
    if any(option in options for option in _SHOWN):
        return ForShell()
    resource = options.value("resource") or resource
    if not resource:
        return FixedAnswer(NOT_FOUND, err="crm_resource: Must supply a resource id with -r\n")
    if "ban" in options:
        return Ban(resource, options.value("node") or "")
    place = Place.UTILIZATION if "utilization" in options else Place.META if "meta" in options else Place.PARAMS
    for option in ("get", "set", "delete"):
        if option not in options:
            continue
        slot = Slot(place=place, name=options.value(option) or "", owner=resource)
        if option == "get":
            return Get(slot=slot, style=Style.PLAIN)
        value = options.value("value") if option == "set" else None
        if option == "set" and value is None:
            raise OptionsRefused("You need to supply a value with the -v option")
        return Set(slot=slot, value=value)
    raise OptionsRefused("hashell supports only -g, -p, -d and --ban here")


_READERS: Final[dict[str, tuple[Known, Callable[[Options, str], ToolRequest]]]] = {
    "crm_attribute": (_ATTRIBUTE, _attribute),
    "crm_master": (_MASTER, _master),
    "attrd_updater": (_UPDATER, _updater),
    "crm_node": (_NODE, _node),
    "crm_resource": (RESOURCE, resource_request),
}
