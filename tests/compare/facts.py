"""Turns variables and answers into named facts, without what is chance on Pacemaker itself.

Chance are: times, the DC, the place of the fencing device, the order of nodes in a list, the numbers of a clone's
anonymous instances, and whether a first monitor has begun.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from tests.compare.trace import Call


Facts = dict[tuple[str, ...], str]
META = "OCF_RESKEY_CRM_meta_"
DEVICE = "power"
OF_CHANCE = {"id", "is_dc", "resources_running", "call", "last-rc-change", "queued", "exec", "last-failure"}
"""Attributes in the XML of crm_mon."""


def variables_of(call: Call) -> dict[str, str]:
    """The variables of a call. A list of instances is joined with the list of their nodes, and sorted."""
    found = {name.replace(META, "CRM_meta_"): value for name, value in call.variables.items()}
    is_anonymous = found.get("CRM_meta_globally_unique") != "true"
    if is_anonymous and found.get("CRM_meta_clone", "").isdigit():
        found["CRM_meta_clone"] = "N"
    for name, value in dict(found).items():
        if not name.startswith("CRM_meta_notify_") or not value.strip():
            continue
        if name.endswith("_resource"):
            nodes = call.variables.get("OCF_RESKEY_" + name.replace("_resource", "_uname"), "").split()
            instances = (re.sub(r":\d+", ":N", value) if is_anonymous else value).split()
            found[name] = " ".join(sorted(f"{one}@{''.join(nodes[at : at + 1])}" for at, one in enumerate(instances)))
        elif name.endswith("_uname"):
            found[name] = " ".join(sorted(value.split()))
    return found


def lines_of(answer: str) -> str:
    """An answer with a line for each node, in the order of names."""
    *lines, code = answer.splitlines() or [""]
    return " | ".join([*sorted(lines), code])


def status_of(answer: str) -> Facts:
    """What the XML of crm_mon says. The first word of a key is the kind of the fact, the last one the attribute."""
    document, _, code = answer.rpartition("exit ")
    if code.strip() != "0":
        return {("crm_mon", "exit"): code.strip()}
    root = ET.fromstring(document)
    return {
        (*key, name): value
        for key, attributes in (*_resources(root), *_nodes(root), *_failures(root))
        for name, value in attributes.items()
        if name not in OF_CHANCE and DEVICE not in key and value != "Monitoring"
    }


Found = Iterator[tuple[tuple[str, ...], dict[str, str]]]


def _resources(root: ET.Element) -> Found:
    stopped: Counter[str] = Counter()
    for element in root.iterfind("resources//resource"):
        name = element.attrib["id"]
        nodes = [node.attrib["name"] for node in element.iterfind("node")]
        for node in nodes:
            yield ("instance", name, node), element.attrib
        if not nodes:
            stopped[name] += 1
            yield ("stopped", name), {**element.attrib, "count": str(stopped[name])}
    for element in (*root.iterfind("resources/clone"), *root.iterfind("resources/group")):
        yield (element.tag, element.attrib["id"]), element.attrib
    for element in root.iterfind("bans/ban"):
        name = element.attrib["id"]
        yield ("ban", name.removesuffix("-rule"), element.attrib["node"]), {**element.attrib, "by": name}


def _nodes(root: ET.Element) -> Found:
    for node in root.iterfind("nodes/node"):
        yield ("node", node.attrib["name"]), node.attrib
    for node in root.iterfind("node_attributes/node"):
        yield ("attribute", node.attrib["name"]), {one.attrib["name"]: one.attrib["value"] for one in node}
    for options in root.iterfind("summary/cluster_options"):
        yield ("options",), options.attrib


def _failures(root: ET.Element) -> Found:
    for node in root.iterfind("node_history/node"):
        for history in node.iterfind("resource_history[@fail-count]"):
            yield ("history", history.attrib["id"], node.attrib["name"]), history.attrib
    for failure in root.iterfind("failures/failure"):
        yield ("failure", failure.attrib["op_key"], failure.attrib["node"]), failure.attrib
