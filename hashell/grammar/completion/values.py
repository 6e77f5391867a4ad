"""Completion of names and values: parameters of agents, meta attributes, properties, operations, node attributes.

Each function returns a `Stem` for each name. Statements use it as `name=value`; commands that take the name and the
value as two words use `names_of` and `values_of`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import partial
from typing import Final

from hashell.errors import HashellError
from hashell.grammar import machine
from hashell.grammar.offers import ABSOLUTE_FILES, Hint, Offers, OfNode, Past, Stem, pair, several, words
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.resources import effective_agent, fencing_devices
from hashelld.model.agents.abilities import ASSUMED, abilities_of, is_board
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.agents.metadata import AdvisedAction, Metadata, Parameter
from hashelld.model.option import Option, OptionKind
from hashelld.model.options import META_ATTRIBUTES, NODE_ATTRIBUTES, OPERATION_ATTRIBUTES, OPERATION_NAMES
from hashelld.model.resource import AttributeSet, Primitive, Template, pairs_of
from hashelld.model.secrecy.names import is_secret


BOOLEANS: Final = words("true", "false")
DURATIONS: Final = (*words("10s", "20s", "30s", "60s", "5min"), Hint("TIME", "such as 10s, 300ms or 2min"))
NUMBER: Final = Hint("NUMBER", "a whole number")
DESCRIPTION: Final = pair("description", "a remark for people", (Hint("TEXT", "any text, in quotes"),))
_SCORES: Final = (*words("0", "100", "inf", "-inf"), Hint("SCORE", "a whole number, inf or -inf"))
_OLDER_ROLES: Final = frozenset({"Master", "Slave"})
"""Accepted, but not offered."""
_MEANINGS: Final = {
    "target-role=Started": "it runs",
    "target-role=Stopped": "it stays stopped",
    "target-role=Promoted": "it runs, and may be promoted",
    "target-role=Unpromoted": "it runs, and is never promoted",
    "on-fail=restart": "stop it and start it again, perhaps elsewhere",
    "on-fail=ignore": "ignore the failure",
    "on-fail=block": "do nothing more with it",
    "on-fail=stop": "stop it, and do not start it elsewhere",
    "on-fail=demote": "demote it, without a restart",
    "on-fail=fence": "fence the node",
    "on-fail=standby": "move everything off the node",
    "no-quorum-policy=stop": "stop the resources",
    "no-quorum-policy=freeze": "keep what runs, and take nothing over",
    "no-quorum-policy=ignore": "go on; a resource may then run twice",
    "no-quorum-policy=demote": "demote what is promoted, stop what has no roles",
    "no-quorum-policy=fence": "reset the node; without a watchdog, like stop",
    "no-quorum-policy=suicide": "the older name of fence",
}
_USUAL: Final = {
    "resource-stickiness": words("100:: stay, unless a preference is stronger", "inf:: never move back"),
    "migration-threshold": words("1:: move at the first failure", "3:: move at the third failure"),
    "container-attribute-target": words("host:: the node that runs the container"),
    "cidr_netmask": words("24", "16", "32", "64"),
    "fstype": words("ext4", "xfs", "btrfs", "nfs"),
}
OF_CLONES: Final = re.compile(r"clone-|promot|notify|globally-|ordered|interleave")
_LOGIN: Final = ("ip", "username", "password")
FIRST_OF_DEVICES: Final = (*_LOGIN, "pcmk_host_map", "pcmk_host_list")
_FIRST_OF_BOARDS: Final = (*_LOGIN, "pcmk_host_list")
USUAL_PARAMETERS: Final = ("cidr_netmask", "nic", "port", "config", "configfile")
"""Optional parameters that most users of an agent set."""
SET_BY_CLUSTER: Final = {
    **dict.fromkeys(("action", "option", "nodename"), "the cluster sets it"),
    **dict.fromkeys(("plug", "port"), "the cluster sets it from pcmk_host_map"),
}
"""Parameters of fencing agents that the cluster sets for every call, with what the user is told of them."""
_NODE_LISTS: Final = re.compile(r"(pcmk_host_list|hostlist|node_?list|nodes)\Z")
_NODES: Final = re.compile(r"(node|nodename|node_name|hostname)\Z")
_INTERFACES: Final = re.compile(r"(.*_)?(nic|interface|iface|ifname)\Z")
_PATHS: Final = re.compile(
    r".*(dir|directory|file|path|conf|config|socket|script|binary|program|mountpoint)s?\Z"
    r"|(.*_)?(bin|pid|log|state|device|devices|disk)\Z"
)


def names_of(stems: Offers) -> list[Candidate]:
    """The names as words of their own."""
    listed = (one for one in stems if not isinstance(one, Stem) or one.is_listed)
    return [
        (Hint if isinstance(one, Hint) else Candidate)(one.text.partition("=")[0], one.description) for one in listed
    ]


def values_of(stems: Offers, name: str) -> Offers:
    """The values of one name as words of their own."""
    found = next((one for one in stems if isinstance(one, Stem) and one.text == f"{name}="), None)
    return (Hint("VALUE", f"the value of {name}"),) if found is None else found.rest()


def nodes(scope: Scope) -> list[Candidate]:
    """The nodes; none if no cluster answers."""
    try:
        return [OfNode(name, "node") for name in scope.node_names()]
    except HashellError:
        return []


def agent_name(scope: Scope, resource: str) -> str:
    """The agent of a primitive or template, also if it is inherited; empty for anything else."""
    cib = scope.cib()
    found = cib.find(resource)
    return str((found.agent if isinstance(found, Template) else effective_agent(cib, found)) or "")


def is_fence_agent(agent: str) -> bool:
    """Is this the full or short name of a fencing agent?"""
    return agent.startswith(("stonith:", "fence_", "external/"))


def parameters(scope: Scope, agent: str) -> list[Candidate]:
    """The parameters of an agent: first those that must be given; of a fencing device, first how to reach it."""
    metadata = scope.agents.metadata(agent) if agent else None
    abilities = ASSUMED if metadata is None else abilities_of(metadata)
    is_device, is_for_one = is_fence_agent(agent), is_board(agent.removeprefix("stonith:"), abilities)
    own = () if metadata is None else metadata.parameters
    common = _of_devices(scope, is_for_one=is_for_one) if is_device else []
    found = [*(_parameter(scope, one, is_device=is_device) for one in own), *common]
    needed = [one.name for one in own if one.required and not one.default]
    usual = _FIRST_OF_BOARDS if is_for_one else FIRST_OF_DEVICES
    first = [*usual, *(name for name in needed if name not in SET_BY_CLUSTER)] if is_device else needed
    ranks = {f"{name}=": first.index(name) - len(first) for name in first}
    ranks |= {f"{name}=": 1 for name in SET_BY_CLUSTER if is_device}
    return sorted(found, key=lambda one: ranks.get(one.text, 0))


def mark_of(parameter: Parameter, *, is_device: bool) -> str:
    """Where the value of a parameter comes from: the cluster, a default, or the user. Empty if it needs none."""
    if is_device and parameter.name in SET_BY_CLUSTER:
        return SET_BY_CLUSTER[parameter.name]
    if parameter.default:
        return f"default {parameter.default}"
    return "required" if parameter.required else ""


def _parameter(scope: Scope, parameter: Parameter, *, is_device: bool) -> Stem:
    mark = mark_of(parameter, is_device=is_device)
    about = ": ".join(part for part in (mark, parameter.shortdesc) if part)
    rest = partial(_parameter_values, scope, parameter)
    return Stem(f"{parameter.name}=", about, rest=rest, is_listed=not parameter.deprecated)


def _parameter_values(scope: Scope, parameter: Parameter) -> Iterator[Candidate]:
    default = parameter.default
    if parameter.values or parameter.type == "boolean":
        fixed = parameter.values or ("true", "false")
        yield from (Candidate(one, "default" if one == default else parameter.shortdesc) for one in fixed)
        return
    if default:
        yield Candidate(default, "default")
    is_number = parameter.type in ("integer", "second", "time")
    yield from _USUAL.get(parameter.name, ()) or (() if is_number else by_name(scope, parameter.name, default or ""))
    yield Hint("NUMBER" if is_number else "VALUE", parameter.shortdesc or f"the value of {parameter.name}")


def by_name(scope: Scope, name: str, default: str = "") -> Offers:
    """The values that the name of a parameter suggests. Agents declare nodes, interfaces and paths as plain text."""
    name = name.lower()
    if _NODE_LISTS.match(name):
        return _node_list(scope)
    if _NODES.match(name):
        return nodes(scope)
    if _INTERFACES.match(name):
        return machine.interfaces()
    if default.startswith("/") or _PATHS.match(name):
        return (ABSOLUTE_FILES,)
    if is_secret(name):
        return (Stem("secret:", "read it from a file on each node", rest=lambda: (_SECRET_NAME,)),)
    if name in ("user", "owner", "group") or name.endswith(("_user", "_group")):
        return machine.groups() if name.endswith("group") else machine.users()
    return ()


_SECRET_NAME: Final = Hint("NAME", "a file in /etc/hashell/secrets")


def _node_list(scope: Scope) -> list[Candidate]:
    found = nodes(scope)
    everyone = [Candidate(" ".join(one.text for one in found), "all nodes")] if len(found) > 1 else []
    return [*several(found, " ,"), *everyone]


def _host_map(names: tuple[str, ...]) -> list[Candidate]:
    def outlets(name: str) -> Iterator[Candidate]:
        yield Hint("OUTLET", f"what the device calls {name}; then ; and the next node")
        others = tuple(one for one in names if one != name)
        yield Past(";", rest=lambda: _host_map(others), is_listed=False)

    found = [Stem(f"{name}:", "then its outlet", rest=partial(outlets, name)) for name in names]
    return [*found] or [Hint("NODE:OUTLET", "a node, and what the device calls it")]


def _of_devices(scope: Scope, *, is_for_one: bool) -> list[Stem]:
    """The parameters of every fencing device, which the cluster reads itself."""
    checks = words(
        "static-list:: the nodes of pcmk_host_list or pcmk_host_map",
        "dynamic-list:: the nodes that the device lists",
        "status:: the nodes whose power state the device reports",
        "none:: every node",
    )
    actions = ("reboot", "off", "on", "monitor", "status", "list")
    verbs = words(*actions)
    hosts = nodes if is_for_one else _node_list
    return [
        Stem("pcmk_host_list=", "the nodes that the device can fence", rest=partial(hosts, scope)),
        Stem(
            "pcmk_host_map=",
            "each node with its outlet or guest: node1:1;node2:2",
            rest=lambda: _host_map(tuple(one.text for one in nodes(scope))),
        ),
        pair("pcmk_host_check", "how the cluster finds out which nodes it can fence", checks),
        pair("pcmk_host_argument", "the parameter that gets the node to fence", words("plug", "port", "none")),
        pair("pcmk_delay_base", "wait this long before fencing", DURATIONS),
        pair("pcmk_delay_max", "wait a random time up to this before fencing", DURATIONS),
        pair("pcmk_action_limit", "how many actions it runs at a time", words("1", "-1:: no limit")),
        *(pair(f"pcmk_{one}_timeout", f"time limit of {one}", DURATIONS) for one in actions),
        *(pair(f"pcmk_{one}_action", f"what the agent is asked for in place of {one}", verbs) for one in actions),
    ]


def options(scope: Scope, table: Iterable[Option]) -> list[Candidate]:
    """The options of a table of `hashelld.model.options`. Their other spellings are understood, but not listed."""
    return [
        Stem(
            f"{name}=",
            ": ".join(part for part in (f"default {one.default}" if one.default else "", one.help) if part),
            rest=partial(_option_values, scope, one),
            is_listed=name == one.name and not one.deprecated,
        )
        for one in table
        for name in (one.name, *one.aliases)
    ]


def meta_attributes(scope: Scope, *, is_clone: bool = False) -> list[Candidate]:
    """The meta attributes; for a clone, its own come first."""
    return options(scope, sorted(META_ATTRIBUTES, key=lambda one: not (is_clone and OF_CLONES.match(one.name))))


def _option_values(scope: Scope, option: Option) -> list[Candidate]:
    found = [Candidate(one, _MEANINGS.get(f"{option.name}={one}", "")) for one in option.values]
    found += _USUAL.get(option.name, ())
    if option.name == FENCING_DEVICE:
        found += [Candidate(one, "fencing device") for one in fencing_devices(scope.cib())]
    if option.default is not None and option.kind not in (OptionKind.BOOLEAN, OptionKind.ENUM):
        found.append(Candidate(option.default))
    found += {
        OptionKind.BOOLEAN: BOOLEANS,
        OptionKind.INTEGER: (NUMBER,),
        OptionKind.SCORE: _SCORES,
        OptionKind.DURATION: DURATIONS,
        OptionKind.ENUM: (),
        OptionKind.TEXT: (Hint("TEXT", option.help),),
    }[option.kind]
    return [
        Candidate(one.text, f"default: {one.description}".removesuffix(": ")) if one.text == option.default else one
        for one in found
        if one.text not in _OLDER_ROLES
    ]


def operations(metadata: Metadata | None) -> list[Candidate]:
    """The operations of an agent, with what it advises; monitor comes first."""
    advised = {} if metadata is None else {one.name: one for one in metadata.actions}
    names = [name for name in advised or OPERATION_NAMES[:5] if name not in ("meta-data", "metadata", "validate-all")]
    return [Candidate(name, _advice(advised.get(name))) for name in sorted(names, key=lambda name: name != "monitor")]


def _advice(action: AdvisedAction | None) -> str:
    if action is None:
        return ""
    hints = [f"{name} {value}" for name, value in (("interval", action.interval), ("timeout", action.timeout)) if value]
    return f"advised: {', '.join(hints)}" if hints else ""


def advised_actions(metadata: Metadata | None, operation: str) -> list[AdvisedAction]:
    """What the agent advises for an operation; nothing if the agent is unknown."""
    if metadata is None:
        return []
    return [one for one in metadata.actions if one.name == operation]


def operation_options(scope: Scope, metadata: Metadata | None, operation: str) -> list[Candidate]:
    """The options of an operation. The times that the agent recommends are their first values."""
    actions = advised_actions(metadata, operation)
    advised = {"interval=": [one.interval for one in actions], "timeout=": [one.timeout for one in actions]}
    return [
        pair(
            one.text[:-1],
            one.description,
            (*(Candidate(time, "advised by the agent") for time in advised[one.text] if time), *DURATIONS),
        )
        if one.text in advised
        else one
        for one in options(scope, OPERATION_ATTRIBUTES)
    ]


def node_attributes(scope: Scope) -> list[Candidate]:
    """The attributes that the cluster knows, and those that some node has."""
    permanent = [found for node in scope.cib().nodes for found in _given(node.attributes)]
    known = options(scope, NODE_ATTRIBUTES)
    names = {one.text for one in known}
    own = [one for one in _in_use([*permanent, *transient_attributes(scope)], "attribute") if one.text not in names]
    return [*own, *known, Hint("NAME=VALUE", "a node attribute; you choose its name, such as rack")]


def transient_attributes(scope: Scope, node: str | None = None) -> list[tuple[str, str]]:
    """The names and values that one node reports, or all; none if no cluster answers."""
    try:
        views = scope.status().nodes
    except HashellError:
        return []
    return [found for one in views if node in (None, one.node) for found in one.status.attributes.items()]


def capacities(scope: Scope) -> list[Candidate]:
    """The names of utilization that nodes and resources have, and the usual ones."""
    cib = scope.cib()
    holders = (*cib.nodes, *(one for one in cib.resources if isinstance(one, Primitive | Template)))
    names = dict.fromkeys((*(name for one in holders for name, _value in _given(one.utilization)), "cpu", "memory"))
    return [
        *(pair(name, "a capacity", (NUMBER,)) for name in names),
        Hint("NAME=NUMBER", "a capacity; you choose its name"),
    ]


def _in_use(given: list[tuple[str, str]], called: str) -> list[Stem]:
    values: dict[str, list[Candidate]] = {}
    for name, value in given:
        values.setdefault(name, []).extend([Candidate(value, "in use")] if value and not is_secret(name) else [])
    return [pair(name, called, (*found, Hint("VALUE", f"the value of {name}"))) for name, found in values.items()]


def _given(sets: tuple[AttributeSet, ...]) -> list[tuple[str, str]]:
    return [(one.name, one.value or "") for one in pairs_of(sets) if one.name]
