"""Fencing devices of cluster.conf: each node names its devices, in methods that are tried one after another."""

from __future__ import annotations

import re
from pathlib import PurePath
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.account import Account
from hashell.migration.names import Names
from hashell.migration.tags import Tag
from hashelld.agents.outlet import FOR_GUESTS
from hashelld.cib.document import Object
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent, Primitive


_TODAY: Final = {
    "ipaddr": "ip",
    "login": "username",
    "passwd": "password",
    "passwd_script": "password_script",
    "port": "plug",
    "blade": "plug",
    "secure": "ssh",
}
"""Parameters of fence agents that have other names today."""
_UUID: Final = "uuid"
_TODAY_OF_AGENT: Final = {
    **{agent: {"hostname": "ip"} for agent in ("fence_ilo", "fence_ilo2", "fence_rsa")},
    **{agent: {"domain": "plug", "ipaddr": "ipaddr"} for agent in FOR_GUESTS},
    **{agent: {_UUID: "plug"} for agent in ("fence_virsh", "fence_vmware_soap", "fence_xenapi")},
    "fence_drac5": {"module_name": "plug"},
    "fence_lpar": {"partition": "plug"},
}
"""What holds only for some agents. An agent that does not know a name ignores it."""
_ACTIONS: Final = ("action", "option")
_OFF: Final = ("off", "disable")
_OURS: Final = frozenset({"name", "agent", "nodename", *_ACTIONS})
"""Attributes that are not parameters, or that the cluster sets itself."""
_BY_HAND, _PACEMAKER = "fence_manual", "fence_pcmk"
_NO_COUNTERPART: Final = {
    _BY_HAND: "in place of fence_ack_manual, confirm that a lost node is off with hashell node fence NODE --confirm",
    _PACEMAKER: "Pacemaker was fencing here: its CIB has the devices and the resources. Save it with cibadmin -Q >"
    " cib.xml, and load it with hashell configure load replace cib.xml",
}
_GONE: Final = frozenset(
    f"fence_{name}"
    for name in ("baytech", "bullpap", "cpint", "egenera", "gnbd", "mcdata", "rackswitch", "rps10", "vixel", "xcat")
)
_PLAIN_PLUG: Final = re.compile(r"[^\s;:=\\]+\Z")


class _Use(msgspec.Struct, frozen=True):
    """The name of a device, and the parameters that a node adds."""

    device: str
    params: tuple[tuple[str, str], ...]


def fencing_of(top: Tag, names: Names, account: Account) -> list[Object]:
    """The devices that nodes name, levels if a node has several, and the cluster's properties."""
    devices = {one.get("name"): one for one in top.all("fencedevices", "fencedevice")}
    nodes = {node.get("name"): node for node in top.all("clusternodes", "clusternode")}
    levels = {name: _levels(node, devices) for name, node in nodes.items()}
    made, ids = _devices(devices, levels, _with_unfencing(nodes, devices, levels), names)
    named = {one.get("name") for node in nodes.values() for one in node.all("fence", "method", "device")}
    for unused in (one for one in top.all("fencedevices", "fencedevice") if one.get("name") not in named):
        unused.entry.ignore("no node names this device", whole=True)
    for name, node in nodes.items():
        if made and not levels[name]:
            text = f"clusternode {name} has no fencing device: when it is lost, its services wait, as before, for"
            account.notice(node.entry.where, f"{text} hashell node fence {name} --confirm")
    agents = {_agent_of(devices[name]) for name in named & devices.keys()}
    if not made and _BY_HAND in agents and _PACEMAKER not in agents:
        made.append(_asking_for_help(tuple(nodes), top.entry.where, names, account))
    has_fencing = bool(made) or _PACEMAKER in agents
    return [*made, *_topology(levels, ids), _properties(top, account, has_fencing=has_fencing)]


def _agent_of(device: Tag) -> str:
    return PurePath(device.get("agent")).name


def _levels(node: Tag, devices: dict[str, Tag]) -> list[list[_Use]]:
    for method in node.all("fence", "method"):
        method.ignore("fencing methods become levels with numbers", "name")
    return [used for method in node.all("fence", "method") if (used := _uses(method, devices))]


def _uses(method: Tag, devices: dict[str, Tag]) -> list[_Use]:
    """The devices of a method. One that is named for `off` and `on` counts once; without `on`, the node stays off."""
    found: dict[_Use, list[Tag]] = {}
    for one in method.all("device"):
        device = devices.get(one.get("name"))
        if device is None or not device.get("agent"):
            one.entry.notice(f"there is no fencedevice '{one.get('name')}' with an agent", whole=True)
        elif _agent_of(device) in _NO_COUNTERPART:
            device.entry.notice(f"{_agent_of(device)}: {_NO_COUNTERPART[_agent_of(device)]}", whole=True)
            one.entry.ignore("its fencedevice is left out", whole=True)
        else:
            found.setdefault(_Use(one.take("name"), tuple(sorted(_params(one, device).items()))), []).append(one)
    return [_with_action(use, lines, devices[use.device]) for use, lines in found.items()]


def _with_action(use: _Use, lines: list[Tag], device: Tag) -> _Use:
    actions = [
        next((tag.get(key).lower() for tag in (one, device) for key in _ACTIONS if tag.get(key)), "") for one in lines
    ]
    stays_off = all(action in _OFF for action in actions)
    for tag in (*lines, device):
        for key in _ACTIONS:
            action = tag.get(key).lower()
            if action in _OFF and not stays_off:
                tag.ignore("the cluster switches all devices of a level off before it switches one on", key)
            elif action in (*_OFF, "on", "enable", "reboot"):
                tag.take(key)
    return _Use(use.device, (*use.params, ("pcmk_reboot_action", "off"))) if stays_off else use


def _devices(
    devices: dict[str, Tag], levels: dict[str, list[list[_Use]]], unfenced: frozenset[str], names: Names
) -> tuple[list[Primitive], dict[_Use, Primitive]]:
    """One device for all nodes if only the plug differs, else one for each use."""
    nodes_of: dict[_Use, dict[str, None]] = {}
    for node, methods in levels.items():
        for use in (use for method in methods for use in method):
            nodes_of.setdefault(use, {})[node] = None
    ids: dict[_Use, Primitive] = {}
    for name in dict.fromkeys(use.device for use in nodes_of):
        uses = {use: tuple(nodes) for use, nodes in nodes_of.items() if use.device == name}
        meta = {"provides": "unfencing"} if name in unfenced else {}
        if params := _shared(uses):
            ids |= dict.fromkeys(uses, _device(devices[name], names.new(name), params, meta))
            continue
        for use, nodes in uses.items():
            params = {**dict(use.params), "pcmk_host_list": " ".join(nodes)}
            ids[use] = _device(devices[name], names.new(f"{name}-{nodes[0]}"), params, meta)
    return list({device.id: device for device in ids.values()}.values()), ids


def _shared(uses: dict[_Use, tuple[str, ...]]) -> dict[str, str]:
    """The parameters with which one device serves all these uses; empty if there are none."""
    common = {tuple(pair for pair in use.params if pair[0] != "plug") for use in uses}
    plugs = [(node, dict(use.params).get("plug", "")) for use, nodes in uses.items() for node in nodes]
    if len(common) > 1 or len(dict(plugs)) < len(plugs):
        return {}
    if all(_PLAIN_PLUG.match(plug) for _, plug in plugs):
        return {**dict(*common), "pcmk_host_map": ";".join(f"{node}:{plug}" for node, plug in plugs)}
    return {} if any(plug for _, plug in plugs) else {**dict(*common), "pcmk_host_list": " ".join(dict(plugs))}


def _device(device: Tag, name: str, more: dict[str, str], meta: dict[str, str]) -> Primitive:
    device.take("name")
    device.take("agent")
    agent = _agent_of(device)
    if agent in _GONE:
        device.notice(
            "agent", f"{agent} is no longer among the fence agents: copy it from the old system, or use another device"
        )
    params = _params(device, device, but=frozenset({*more, *(("plug",) if "pcmk_host_map" in more else ())}))
    return objects.primitive(name, Agent("stonith", "", agent), params | more, interval="60s", timeout="60s", meta=meta)


def _params(tag: Tag, device: Tag, but: frozenset[str] = frozenset()) -> dict[str, str]:
    """The parameters in a `fencedevice` or `device`, with their names of today."""
    today = _names_today(_agent_of(device))
    tag.ignore("the cluster tells the agent which node is meant", "nodename")
    tag.ignore("each node has a value of its own", *(key for key in tag.attributes if today.get(key, key) in but))
    keys = [key for key in tag.attributes if key not in _OURS and tag.get(key) and today.get(key, key) not in but]
    chosen = {today.get(key, key): key for key in sorted(keys, key=_UUID.__eq__)}  # The agents preferred the UUID.
    tag.ignore("another attribute gives the same parameter", *(key for key in keys if key not in chosen.values()))
    return {name: tag.take(key) for name, key in chosen.items()}


def _names_today(agent: str) -> dict[str, str]:
    return _TODAY | _TODAY_OF_AGENT.get(agent, {})


def _with_unfencing(
    nodes: dict[str, Tag], devices: dict[str, Tag], levels: dict[str, list[list[_Use]]]
) -> frozenset[str]:
    """The devices that give a node its access back."""
    found: set[str] = set()
    for name, node in nodes.items():
        fencing = {use.device: dict(use.params) for method in levels[name] for use in method}
        for one in node.all("unfence", "device"):
            params = fencing.get(one.get("name"))
            if params is None:
                one.entry.notice(f"only a device that fences {name} can unfence it; this one is left out", whole=True)
                continue
            today = _names_today(_agent_of(devices[one.get("name")]))
            same = (key for key in one.attributes if params.get(today.get(key, key)) == one.get(key))
            one.ignore("a device unfences with the parameters with which it fences", "nodename", *_ACTIONS, *same)
            one.entry.notice(
                "it becomes provides=unfencing: the cluster gives a node its access before it runs anything",
                warns=False,
            )
            found.add(one.take("name"))
    return frozenset(found)


def _asking_for_help(nodes: tuple[str, ...], where: str, names: Names, account: Account) -> Primitive:
    """With fence_manual, nothing moved before somebody confirmed. Without any device, both sides would take over."""
    text = (
        "fence_manual becomes stonith:meatware (package cluster-glue), so that nothing is taken over before you confirm"
    )
    account.notice(where, f"{text}; better configure a real device (hashell-fencing(7))")
    params = dict.fromkeys(("hostlist", "pcmk_host_list"), " ".join(nodes))
    agent = Agent("stonith", "", "meatware")
    return objects.primitive(names.new("fence-by-hand"), agent, params, interval="60s", timeout="60s")


def _topology(levels: dict[str, list[list[_Use]]], ids: dict[_Use, Primitive]) -> list[Object]:
    if all(sum(map(len, methods)) <= 1 for methods in levels.values()):
        return []
    found = tuple(
        FencingLevel(index=str(at), target=NodeId(node), devices=tuple(dict.fromkeys(ids[use].id for use in used)))
        for node, methods in levels.items()
        for at, used in enumerate(methods, start=1)
    )
    return [Topology(levels=found)]


def _properties(top: Tag, account: Account, *, has_fencing: bool) -> Object:
    is_clean = False
    for daemon in top.all("fence_daemon"):
        if daemon.get("post_fail_delay") != "0":
            daemon.notice("post_fail_delay", "a lost node is fenced at once; to wait, give the devices pcmk_delay_base")
        daemon.ignore("a node is fenced after deadtime, and at the start after initdead", "post_fail_delay")
        daemon.ignore("it is switched off" if has_fencing else "there is no fencing", "clean_start")
        if has_fencing and daemon.take_switch("clean_start"):
            is_clean = True
            daemon.notice("clean_start", "UNSAFE: it becomes startup-fencing=false, so a node that is absent may run")
    if not has_fencing:
        return objects.without_fencing(top.entry.where.rpartition(":")[0], account)
    return objects.properties(stonith_enabled="true", **({"startup_fencing": "false"} if is_clean else {}))
