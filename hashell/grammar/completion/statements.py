"""Completion inside the statements of `configure`: the table of all of them, and those for resources and settings."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

from hashell.errors import HashellError
from hashell.grammar import machine
from hashell.grammar.completion import administration, constraints, values
from hashell.grammar.completion.rules import ROLES, RULE, in_rule
from hashell.grammar.kinds import agent_candidates, object_candidates, resource_candidates
from hashell.grammar.offers import ABSOLUTE_FILES, END, Hint, Offers, Past, Stem, pair, unused, words
from hashell.grammar.scope import Scope
from hashell.grammar.syntax import type_of
from hashell.outcomes import Candidate
from hashelld.cib.resources import is_device
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, OPERATION_ATTRIBUTES
from hashelld.model.resource import Group, Primitive, Template


Statement = Callable[[Scope, tuple[str, ...]], Offers]
"""(scope, words after the name of the statement) -> what the next word can be."""

_PARAMS, _META, _OP, _UTILIZATION = _OF_PRIMITIVES = words(
    "params:: parameters of the agent",
    "meta:: options for the cluster",
    "op:: an operation: monitor, start, stop…",
    "utilization:: the node capacity that it needs",
)
_OF_OPERATIONS: Final = words("op_params:: parameters for this operation only", "op_meta:: options with a rule")
_OF_NODES: Final = words("attributes:: of the node, for rules and the cluster", "utilization:: its capacity")
_INHERITED: Final = Hint("NAME=VALUE", "a parameter that the members inherit")


def _section(typed: tuple[str, ...], keywords: Offers, first: str) -> tuple[str, tuple[str, ...]]:
    """The section at the cursor, and its words so far. Before any keyword it is `first`."""
    names = {one.text for one in keywords}
    at = next((at for at in range(len(typed) - 1, -1, -1) if typed[at] in names), None)
    return (first, typed) if at is None else (typed[at], typed[at + 1 :])


def _set(scope: Scope, typed: tuple[str, ...], pairs: Offers, following: Offers = ()) -> Offers:
    """A set of values: perhaps a rule, then `name=value` words, then the next section."""
    names = unused(pairs, typed)
    has_value = any("=" in word and not word.startswith("$") for word in typed)
    return in_rule(scope, typed, names) or (*names, *following, *(() if has_value else (RULE,)))


def _primitive(scope: Scope, typed: tuple[str, ...], *, is_template: bool = False) -> Offers:
    if not typed:
        return (Hint("ID", f"a name for the new {'template' if is_template else 'resource'}"),)
    if len(typed) == 1:
        return (*agent_candidates(scope), *(() if is_template else _templates(scope)))
    agent = values.agent_name(scope, typed[1][1:]) if typed[1].startswith("@") else typed[1]
    section, since = _section(typed[2:], (*_OF_PRIMITIVES, *_OF_OPERATIONS), "")
    if section == _OP.text:
        metadata = scope.agents.metadata(agent)
        if not since:
            return values.operations(metadata)
        return (*unused(values.operation_options(scope, metadata, since[0]), since), *_OF_PRIMITIVES, *_OF_OPERATIONS)
    if section == _META.text:
        pairs = values.meta_attributes(scope)
    elif section == _UTILIZATION.text:
        pairs = values.capacities(scope)
    elif section == "op_meta":
        pairs = values.options(scope, OPERATION_ATTRIBUTES)
    else:
        pairs = values.parameters(scope, agent)
        pairs += [values.DESCRIPTION] if len(typed) == 2 else []
        pairs += [Hint("NAME=VALUE", f"{agent} describes no parameters here")] if section and not pairs else []
    return _set(scope, since, pairs, [one for one in _OF_PRIMITIVES if one.text != section and (since or not section)])


def _templates(scope: Scope) -> Iterator[Candidate]:
    try:
        found = scope.cib().resources
    except HashellError:
        return  # Agents are offered without a cluster, too.
    yield from (Candidate(f"@{one.id}", f"template of {one.agent}") for one in found if isinstance(one, Template))


def free_resources(scope: Scope, typed: tuple[str, ...], *kinds: type[Primitive | Group]) -> list[Candidate]:
    """Resources of these kinds that are not part of another one; fencing devices come last."""
    cib = scope.cib()
    found = [
        one
        for one in resource_candidates(scope, typed)
        if isinstance(cib.find(one.text), kinds) and cib.parent_of(one.text) in (None, cib.find(typed[0]))
    ]
    return sorted(found, key=lambda one: is_device(cib, cib.find(one.text)))


def _container(scope: Scope, typed: tuple[str, ...], *, is_clone: bool) -> Offers:
    if not typed:
        return (Hint("ID", f"a name for the new {'clone' if is_clone else 'group'}"),)
    section, since = _section(typed[1:], (_META, _PARAMS), "")
    if section == _META.text:
        return _set(scope, since, values.meta_attributes(scope, is_clone=is_clone), (_PARAMS,) if since else ())
    if section:
        return _set(scope, since, (_INHERITED,), (_META,) if since else ())
    free = free_resources(scope, typed, Primitive, Group) if is_clone else free_resources(scope, typed, Primitive)
    if not since:
        return free or (Hint("RESOURCE", "a primitive that is in no group or clone yet; define one first"),)
    members = () if is_clone or "=" in since[-1] else free
    return (*members, _META, _PARAMS, *unused((values.DESCRIPTION,), since))


_CONTAINERS: Final = words("podman:: run it with Podman", "docker:: run it with Docker")
_OF_BUNDLES: Final = words(
    "network:: addresses and ports", "storage:: directories of the node", "primitive:: a resource inside the container"
)
_PORTS, _FOLDERS = words("port-mapping:: a port of the container", "storage-mapping:: a directory in the container")


def _text(name: str, placeholder: str, about: str) -> Stem:
    return pair(name, about, (Hint(placeholder, about),))


_CONTAINER_OPTIONS: Final = (
    _text("image", "IMAGE", "the image of the container"),
    _text("replicas", "NUMBER", "how many containers run"),
    _text("replicas-per-host", "NUMBER", "how many may run on one node"),
    _text("promoted-max", "NUMBER", "how many may be promoted"),
    _text("run-command", "COMMAND", "what the container runs"),
    pair("network", "the network of the container", (*words("host", "bridge"), Hint("NETWORK", "its name"))),
    _text("options", "OPTIONS", "more options for the container engine, in quotes"),
)
_BUNDLE_OPTIONS: Final = {
    "podman": _CONTAINER_OPTIONS,
    "docker": _CONTAINER_OPTIONS,
    "network": (
        _text("ip-range-start", "ADDRESS", "the address of the first container"),
        pair("host-netmask", "the length of the netmask", (*words("24", "16", "32"), values.NUMBER)),
        Stem("host-interface=", "the interface for the addresses", rest=machine.interfaces),
        _text("control-port", "NUMBER", "the port on which the cluster reaches the container"),
        pair("add-host", "add the containers to /etc/hosts", values.BOOLEANS),
        _PORTS,
    ),
    _PORTS.text: (
        _text("port", "NUMBER", "the port outside"),
        _text("internal-port", "NUMBER", "the port inside"),
        _text("range", "FIRST-LAST", "several ports"),
        _PORTS,
    ),
    _FOLDERS.text: (
        pair("source-dir", "the directory on the node", (ABSOLUTE_FILES,)),
        pair("source-dir-root", "it has a directory for each container", (ABSOLUTE_FILES,)),
        pair("target-dir", "the directory in the container", (ABSOLUTE_FILES,)),
        pair("options", "how it is mounted", words("rw", "ro")),
        _FOLDERS,
    ),
}


def _bundle(scope: Scope, typed: tuple[str, ...]) -> Offers:
    if not typed:
        return (Hint("ID", "a name for the new bundle"),)
    section, since = _section(typed[1:], (*_CONTAINERS, *_OF_BUNDLES, _PORTS, _FOLDERS, _META), "")
    following = [one for one in (*_OF_BUNDLES, _META) if one.text not in typed and since]
    match section:
        case "":
            return unused((*_CONTAINERS, values.DESCRIPTION), since)
        case "storage":
            return (_FOLDERS,)
        case "primitive":
            return (*following, END) if since else free_resources(scope, typed, Primitive)
        case "meta":
            return _set(scope, since, values.meta_attributes(scope), following)
        case _:
            return (
                *unused((one for one in _BUNDLE_OPTIONS[section] if since or one.text != section), since),
                *following,
            )


def _settings(scope: Scope, typed: tuple[str, ...], *, table: tuple[Option, ...]) -> Offers:
    return _set(scope, typed, values.options(scope, table))


def _node(scope: Scope, typed: tuple[str, ...]) -> Offers:
    if not typed or (len(typed) == 1 and typed[0].endswith(":")):
        return values.nodes(scope) or (Hint("NODE", "the name of a node"),)
    section, since = _section(typed[1:], _OF_NODES, "")
    if not section:
        return unused((*_OF_NODES, values.DESCRIPTION), since)
    pairs = values.capacities(scope) if section == _UTILIZATION.text else values.node_attributes(scope)
    return _set(scope, since, pairs, [one for one in _OF_NODES if one.text != section and since])


def _monitor(scope: Scope, typed: tuple[str, ...]) -> Offers:
    if not typed:
        found = [one for one in resource_candidates(scope) if isinstance(scope.cib().find(one.text), Primitive)]
        return (*found, *(Stem(f"{one.text}:", rest=lambda: ROLES, is_listed=False) for one in found))
    if len(typed) > 1:
        return (END,)
    metadata = scope.agents.metadata(values.agent_name(scope, typed[0].partition(":")[0]))
    advised = values.advised_actions(metadata, "monitor")
    return (
        *(Candidate(f"{one.interval}:{one.timeout}", "advised by the agent") for one in advised if one.interval),
        *(Candidate(f"{one}:20s", "interval:timeout") for one in ("10s", "20s", "30s", "60s")),
        Past(":", rest=lambda: values.DURATIONS, is_listed=False),
    )


def _xml(_scope: Scope, _typed: tuple[str, ...]) -> Offers:
    return (Hint("XML", "an element of Pacemaker's XML, in quotes"),)


def _update(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """Any statement. In the place of a new id stand the objects of its kind that it can replace."""
    if not typed:
        return [Candidate(name, "a statement") for name in STATEMENTS if name not in ("update", "monitor")]
    offers = list(STATEMENTS.get(typed[0], _xml)(scope, typed[1:]))
    if len(typed) > 1 or not isinstance(offers[0], Hint):
        return offers
    wanted = "clone" if typed[0] in ("ms", "promotable") else typed[0]
    return [*(one for one in object_candidates(scope) if type_of(scope.cib().find(one.text)) == wanted), *offers]


STATEMENTS: Final[dict[str, Statement]] = {
    "primitive": _primitive,
    "rsc_template": partial(_primitive, is_template=True),
    "group": partial(_container, is_clone=False),
    "clone": partial(_container, is_clone=True),
    "promotable": partial(_container, is_clone=True),
    "ms": partial(_container, is_clone=True),
    "location": constraints.location,
    "colocation": constraints.colocation,
    "order": constraints.order,
    "property": partial(_settings, table=CLUSTER_PROPERTIES),
    "rsc_defaults": partial(_settings, table=META_ATTRIBUTES),
    "op_defaults": partial(_settings, table=OPERATION_ATTRIBUTES),
    "node": _node,
    "monitor": _monitor,
    "fencing_topology": administration.fencing_topology,
    "tag": administration.tag,
    "rsc_ticket": constraints.ticket,
    "bundle": _bundle,
    "alert": administration.alert,
    "role": administration.role,
    "acl_target": administration.acl_target,
    "acl_group": administration.acl_group,
    "xml": _xml,
    "update": _update,
}
"""Statement -> its completion function, in the order that suits readers of the manual."""
