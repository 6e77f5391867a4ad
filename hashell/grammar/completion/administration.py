"""Completion inside the statements for fencing levels, alerts, tags and access rights."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Final

from hashell.grammar import machine
from hashell.grammar.completion import values
from hashell.grammar.kinds import object_candidates, resource_candidates
from hashell.grammar.offers import ABSOLUTE_FILES, Hint, Offers, Stem, pair, several, unused, words
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.model.administration import AclRole
from hashelld.model.options import CLUSTER_PROPERTIES
from hashelld.takeover.topology import level_names


_OF_ALERTS: Final = words(
    "to:: a recipient",
    "select:: only some kinds of events",
    "attributes:: variables for the program",
    "meta:: options for the cluster",
)
_EVENTS: Final = words(
    "nodes:: nodes join and leave",
    "fencing:: nodes are fenced",
    "resources:: resources start, stop and fail",
    "attributes:: node attributes change; their names follow in { }",
)
_ALERT_META: Final = (
    pair("timeout", "time limit of the program", values.DURATIONS),
    pair("timestamp-format", "the format of the timestamp", (Hint("FORMAT", "as for date, such as %H:%M:%S"),)),
    pair("enabled", "whether the program is called", values.BOOLEANS),
)
_RIGHTS: Final = words("read:: may see it", "write:: may see and change it", "deny:: may not see it")
_ELEMENTS: Final = words("primitive", "group", "clone", "node", "rsc_location", "rsc_colocation", "rsc_order", "nvpair")


def fencing_topology(scope: Scope, typed: tuple[str, ...]) -> Iterator[Candidate]:
    """`fencing_topology [NODE:] DEVICE[,DEVICE …] …`."""
    cib = scope.cib()
    devices = [Candidate(one, values.agent_name(scope, one) or "the node's own watchdog") for one in level_names(cib)]
    yield from several(devices, ",") or (Hint("DEVICE", "a fencing device; define one first: primitive ID stonith:…"),)
    if typed and (typed[-1].endswith(":") or typed[-1].startswith(("attr:", "pattern:"))):
        return
    yield from (Candidate(f"{one}:", "levels for this node") for one in scope.node_names() if f"{one}:" not in typed)
    yield Stem("attr:", "levels for the nodes with an attribute", rest=partial(values.node_attributes, scope))
    pattern = Hint("REGEX", "a regular expression for names of nodes")
    yield Stem("pattern:", "levels for the nodes whose names match", rest=lambda: (pattern,))


def tag(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`tag ID: OBJECT …`."""
    if not typed:
        return (Hint("ID", "a name for the new tag"),)
    return (*resource_candidates(scope, typed), *object_candidates(scope, typed))


def alert(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`alert ID PATH [select …] [attributes …] [meta …] [to RECIPIENT] …`."""
    if len(typed) < 2:
        return (ABSOLUTE_FILES,) if typed else (Hint("ID", "a name for the new alert"),)
    keywords = {one.text for one in _OF_ALERTS}
    at = next((at for at in range(len(typed) - 1, 1, -1) if typed[at] in keywords), None)
    if at is None:
        return unused((*_OF_ALERTS, values.DESCRIPTION), typed)
    section, since = typed[at], typed[at + 1 :]
    is_braced = typed.count("{") > typed.count("}")
    closing = words("}:: the end of the list")
    if section == "attributes" and since[:1] == ("{",) and is_braced:
        return (*values.names_of(values.node_attributes(scope)), *closing)
    following = (*(closing if is_braced else ()), *(_OF_ALERTS if since else ()))
    match section:
        case "select":
            return (*(one for one in _EVENTS if one.text not in since), *following)
        case "meta":
            return unused((*_ALERT_META, *following), since)
        case "to" if since in ((), ("{",)):
            return (Hint("RECIPIENT", "the recipient, such as an address or a file"),)
        case "to":
            return following
        case _ if since[:1] == ("{",):
            return following
        case _:
            is_event = not since and "select" in typed
            names = words("{:: the node attributes to watch") if is_event else ()
            return (Hint("NAME=VALUE", "a variable in the environment of the program"), *names, *following)


def role(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`role ID read|write|deny SELECTOR …`."""
    if not typed:
        return (Hint("ID", "a name for the new role"),)
    if typed[-1] in {one.text for one in _RIGHTS} and len(typed) > 1:
        return _selectors(scope)
    attribute = Stem("attr:", "only those with this attribute", rest=lambda: (Hint("NAME", "an XML attribute"),))
    more = (values.DESCRIPTION,) if len(typed) == 1 else (attribute,) if typed[-1].startswith("type:") else ()
    return (*_RIGHTS, *more)


def _selectors(scope: Scope) -> list[Candidate]:
    resources = partial(resource_candidates, scope)

    def with_names(section: str) -> Iterator[Candidate]:
        def names(resource: str) -> Offers:
            agent = values.agent_name(scope, resource)
            return values.names_of(
                values.meta_attributes(scope) if section == "meta" else values.parameters(scope, agent)
            )

        yield from resources()
        yield from (Stem(f"{one.text}:", rest=partial(names, one.text), is_listed=False) for one in resources())

    return [
        *words("cib:: everything", "status:: the state of nodes and resources"),
        Stem("ref:", "one object", rest=partial(object_candidates, scope)),
        Stem("meta:", "meta attributes of a primitive", rest=partial(with_names, "meta")),
        Stem("params:", "parameters of a primitive", rest=partial(with_names, "params")),
        Stem("utilization:", "utilization of a primitive", rest=resources),
        Stem("location:", "moving a resource", rest=resources),
        Stem("property:", "a property", rest=lambda: values.names_of(values.options(scope, CLUSTER_PROPERTIES))),
        Stem("node:", "a node", rest=partial(values.nodes, scope)),
        Stem("nodeattr:", "a node attribute", rest=lambda: values.names_of(values.node_attributes(scope))),
        Stem("nodeutil:", "capacities of a node", rest=partial(values.nodes, scope)),
        Stem("type:", "all XML elements of a kind", rest=lambda: (*_ELEMENTS, Hint("ELEMENT", "an XML element"))),
        Stem("xpath:", "a part of the XML", rest=lambda: (Hint("XPATH", "such as //primitive[@id='web']"),)),
    ]


def acl_target(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`acl_target USER ROLE …`."""
    return _roles(scope, typed) if typed else (*machine.users(), Hint("USER", "a user of the nodes"))


def acl_group(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`acl_group GROUP ROLE …`."""
    return _roles(scope, typed) if typed else (*machine.groups(), Hint("GROUP", "a group of users of the nodes"))


def _roles(scope: Scope, typed: tuple[str, ...]) -> Offers:
    known = (one for one in scope.cib().objects if isinstance(one, AclRole) and one.id not in typed[1:])
    found = [Candidate(one.id, one.description or "role") for one in known]
    return found or (Hint("ROLE", "a role that configure role defines"),)
