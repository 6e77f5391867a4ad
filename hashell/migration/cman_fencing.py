"""Fencing devices of cluster.conf: each node names its devices, in methods that are tried one after another."""

from __future__ import annotations

from typing import Final

from hashell.migration import objects
from hashell.migration.findings import Findings
from hashell.migration.heartbeat.primitives import Names
from hashelld.cib.document import Object
from hashelld.cib.xml.tree import Element
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent, Primitive


_TODAY: Final = {
    "ipaddr": "ip",
    "login": "username",
    "passwd": "password",
    "passwd_script": "password_script",
    "port": "plug",
    "secure": "ssh",
}
"""Parameters of fence agents that have other names today."""
_OURS: Final = frozenset({"name", "agent", "action", "option"})
"""Attributes that are not parameters, or that the cluster sets itself."""
_BY_HAND: Final = "fence_manual"
_NO_COUNTERPART: Final = {
    _BY_HAND: "nobody fences by hand: confirm that a lost node is off with hashell node fence NODE --confirm",
    "fence_pcmk": "Pacemaker was fencing here: its CIB has the devices (cibadmin -Q)",
}

Use = tuple[str, tuple[tuple[str, str], ...]]
"""The name of a device, and the parameters that a node adds."""


def fencing_of(top: Element, source: str, names: Names, findings: Findings) -> list[Object]:
    """The devices that nodes name, and levels if a node has several."""
    devices = {one.get("name") or "": one for block in top.all("fencedevices") for one in block.all("fencedevice")}
    levels: dict[str, list[list[Use]]] = {}
    for node in (node for block in top.all("clusternodes") for node in block.all("clusternode")):
        methods = [method for block in node.all("fence") for method in block.all("method")]
        levels[node.get("name") or ""] = [
            used for method in methods if (used := _uses(method, devices, source, findings))
        ]
    nodes_of: dict[Use, list[str]] = {}
    for node_name, methods_used in levels.items():
        for use in (use for method in methods_used for use in method):
            nodes_of.setdefault(use, [])
            if node_name not in nodes_of[use]:
                nodes_of[use].append(node_name)
    made, ids = _devices(devices, nodes_of, _with_unfencing(top), names)
    has_levels = any(len(methods) > 1 or any(len(used) > 1 for used in methods) for methods in levels.values())
    if not has_levels:
        return list(made)
    topology = tuple(
        FencingLevel(index=str(at), target=NodeId(node), devices=tuple(dict.fromkeys(ids[use].id for use in used)))
        for node, methods in levels.items()
        for at, used in enumerate(methods, start=1)
    )
    return [*made, Topology(levels=topology)]


def _uses(method: Element, devices: dict[str, Element], source: str, findings: Findings) -> list[Use]:
    """The devices of a method; one that is named for `off` and `on` counts once."""
    found: list[Use] = []
    for one in method.all("device"):
        name = one.get("name") or ""
        device = devices.get(name)
        if device is None:
            findings.notice(f"{source}:{one.line}", f"there is no fencedevice '{name}'")
            continue
        agent = device.get("agent") or ""
        if agent in _NO_COUNTERPART:
            findings.notice(f"{source}:{device.line}", f"{agent}: {_NO_COUNTERPART[agent]}")
            continue
        use = name, tuple(sorted(_params(one).items()))
        if use not in found:
            found.append(use)
    return found


def _devices(
    devices: dict[str, Element], nodes_of: dict[Use, list[str]], unfenced: frozenset[str], names: Names
) -> tuple[list[Primitive], dict[Use, Primitive]]:
    """One device for all nodes if only the plug differs, else one for each use."""
    ids: dict[Use, Primitive] = {}
    made: list[Primitive] = []
    for name in dict.fromkeys(use[0] for use in nodes_of):
        uses = [use for use in nodes_of if use[0] == name]
        common = {tuple(pair for pair in use[1] if pair[0] != "plug") for use in uses}
        nodes = [node for use in uses for node in nodes_of[use]]
        if len(common) == 1 and len(set(nodes)) == len(nodes):
            plugs = {node: dict(use[1]).get("plug", "") for use in uses for node in nodes_of[use]}
            device = _device(devices[name], names.new(name), dict(next(iter(common))), plugs, unfenced)
            made.append(device)
            ids |= dict.fromkeys(uses, device)
            continue
        for use in uses:
            own = names.new(f"{name}-{nodes_of[use][0]}")
            device = _device(devices[name], own, dict(use[1]), dict.fromkeys(nodes_of[use], ""), unfenced)
            made.append(device)
            ids[use] = device
    return made, ids


def _device(
    device: Element, name: str, more: dict[str, str], plugs: dict[str, str], unfenced: frozenset[str]
) -> Primitive:
    if all(plugs.values()):
        hosts = {"pcmk_host_map": ";".join(f"{node}:{plug}" for node, plug in plugs.items())}
    else:
        hosts = {"pcmk_host_list": " ".join(plugs)}
    agent = Agent("stonith", "", device.get("agent") or "")
    meta = {"provides": "unfencing"} if device.get("name") in unfenced else {}
    return objects.primitive(
        name, agent, {**_params(device), **more, **hosts}, interval="60s", timeout="60s", meta=meta
    )


def _params(element: Element) -> dict[str, str]:
    return {_TODAY.get(key, key): value for key, value in element.attributes.items() if key not in _OURS}


def _with_unfencing(top: Element) -> frozenset[str]:
    """The devices that give a node its access back."""
    nodes = [node for block in top.all("clusternodes") for node in block.all("clusternode")]
    return frozenset(
        device.get("name") or "" for node in nodes for block in node.all("unfence") for device in block.all("device")
    )
