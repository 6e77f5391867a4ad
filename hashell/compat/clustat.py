"""`clustat`: members and services, as text or XML."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from time import ctime
from typing import Final
from zlib import crc32

from hashell.compat.members import Member, cman_members
from hashell.compat.run import ERROR, Answer
from hashell.compat.services import Service, services
from hashell.session.session import Session
from hashelld.agents.shims.options import HELP, NOT_READ, Command, Known, Options
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.ids import NodeId


OPTIONS: Final = Known(
    flags={"own": "-I", "quorum": "-Q", "version": "-v", "xml": "-x", "long": "-l", "fast": "-f", HELP: "-h -? --help"},
    valued={"member": "-m", "service": "-s"},
    commands={
        "": Command(("member", "service", "long")),
        "xml": Command(("member", "service")),
        **dict.fromkeys(("own", "quorum"), Command()),
    },
    usual="",
    harmless={"long": NOT_READ, "fast": "every answer comes from this node"},
    not_offered={"-i": "use hashell mon, or watch clustat"},
)
USAGE: Final = """usage: clustat [-I] [-l] [-m MEMBER] [-Q] [-s SERVICE] [-v] [-x]
    -I            print the number of this node
    -l            describe each service in several lines
    -m MEMBER     only this member; exit code 0 if it is online, 1 if not
    -Q            print nothing; exit code 0 with quorum, 1 without
    -s SERVICE    only this service; exit code 0 if it runs, else rgmanager's number of its state
    -x            XML
"""
VERSION: Final = "3.0.12 (hashell)"
UNKNOWN: Final = 255
"""The exit code for a name that does not exist, and for a cluster without services."""
WIDTH: Final = 80


def answer(session: Session, options: Options) -> Answer:
    """Answer a call of clustat."""
    if "help" in options:
        return Answer(USAGE)
    if "version" in options:
        return Answer(f"clustat version {VERSION}\n")
    status = session.status()
    if "quorum" in options:
        return Answer(code=0 if status.quorum.has_quorum else ERROR)
    nodes = cman_members(session)
    if "own" in options:
        return Answer("".join(f"0x{one.number:08x}\n" for one in nodes if one.is_local))
    return _as_xml(session, nodes, options) if "xml" in options else _as_text(session, nodes, options)


def _as_text(session: Session, nodes: tuple[Member, ...], options: Options) -> Answer:
    status, width = session.status(), _width()
    member, service = options.value("member"), _service_name(options)
    out, code = "", 0
    if member is None and service is None:
        quorum = "Quorate" if status.quorum.has_quorum else "Inquorate"
        out = f"Cluster Status for {status.cluster} @ {ctime(status.wall_ms / 1000)}\nMember Status: {quorum}\n\n"
    if service is None or member is not None:
        found = [one for one in nodes if member in (None, one.name)]
        out += _member_lines(found, width) if found else ""
        out += "\n" if member is None else ""
        code = 0 if member is None else _member_code(found)
    if member is None or service is not None:
        all_services = services(session)
        chosen = [one for one in all_services if service in (None, one.name)]
        out += _service_lines(chosen, width, is_long="long" in options) if chosen else ""
        code = _service_code(chosen, service) if all_services else UNKNOWN
    return Answer(out, code=code)


def _member_code(members: list[Member]) -> int:
    return UNKNOWN if not members else 0 if members[0].is_online else 1


def _service_code(services: list[Service], wanted: str | None) -> int:
    if wanted is None:
        return 0
    return UNKNOWN if not services else 0 if services[0].state.is_active else services[0].state


def _service_name(options: Options) -> str | None:
    name = options.value("service")
    return name if name is None or ":" in name else f"service:{name}"


def _width() -> int:
    """A terminal's width. A pipe gets lines of 80 columns."""
    return os.get_terminal_size(sys.stdout.fileno()).columns or WIDTH if sys.stdout.isatty() else WIDTH


def _member_lines(members: Iterable[Member], width: int) -> str:
    size = width // 2
    lines = [f" {'Member Name':<{size}.{size}}{'ID':<4} Status", f" {'------ ----':<{size}.{size}}{'----':<4} ------"]
    for one in members:
        state = "Online" if one.is_online else "Offline"
        if one.is_local:
            state += ", Local"
        if one.runs_services:
            state += ", rgmanager"
        lines.append(f" {one.name:<{size}.{size}} {one.number:4} {state}")
    return "".join(f"{line}\n" for line in lines)


def _service_lines(services: Iterable[Service], width: int, *, is_long: bool) -> str:
    if is_long:
        return "Service Information\n------- -----------\n\n" + "".join(map(_described, services))
    size = (width - 20) // 2
    row = f" {{:<{size}.{size}}} {{:<{size}.{size}}} {{:<14.14}}\n"
    lines = [row.format("Service Name", "Owner (Last)", "State"), row.format("------- ----", "----- ------", "-----")]
    for one in services:
        owner = _name(one.owner) if one.state.is_active else f"({_name(one.last_owner)[: size - 2]})"
        lines.append(row.format(one.name, owner, one.state.name.lower()))
    return "".join(lines)


def _described(one: Service) -> str:
    return (
        f"Service Name      : {one.name}\n"
        f"  Current State   : {one.state.name.lower()} ({one.state.value})\n"
        f"  Owner           : {_name(one.owner)}\n"
        f"  Last Owner      : {_name(one.last_owner)}\n"
        f"  Last Transition : {ctime(one.changed_s)}\n\n"
    )


def _name(node: NodeId | None) -> str:
    return node or "none"


def _as_xml(session: Session, nodes: tuple[Member, ...], options: Options) -> Answer:
    status, member, service = session.status(), options.value("member"), _service_name(options)
    parts: list[Element] = []
    code = 0
    if member is None and service is None:
        about = {
            "name": status.cluster,
            "id": str(cluster_number(status.cluster)),
            "generation": str(status.epoch.number),
        }
        runs = any(one.is_local and one.runs_services for one in nodes) and status.quorum.has_quorum
        quorum = {"quorate": str(int(status.quorum.has_quorum)), "groupmember": str(int(runs))}
        parts += [Element("cluster", about), Element("quorum", quorum)]
    if service is None or member is not None:
        found = [one for one in nodes if member in (None, one.name)]
        parts.append(Element("nodes", {}, children=[_node_element(one) for one in found]))
        code = 1 if member is not None and found and not found[0].is_online else 0
    if member is None or service is not None:
        chosen = [one for one in services(session) if service in (None, one.name)]
        parts.append(Element("groups", {}, children=[_group_element(one) for one in chosen]))
        if service is not None and chosen:
            code = code or (0 if chosen[0].state.is_active else chosen[0].state)
    return Answer(
        f'<?xml version="1.0"?>\n{text_of(Element("clustat", {"version": "4.1.1"}, children=parts))}', code=code
    )


def cluster_number(name: str) -> int:
    """A number for the cluster, made of its name."""
    return crc32(name.encode()) & 0xFFFF


def _node_element(one: Member) -> Element:
    facts = {"state": one.is_online, "local": one.is_local, "estranged": False, "rgmanager": one.runs_services}
    facts |= {"rgmanager_master": False, "qdisk": False}
    numbers = {name: str(int(value)) for name, value in facts.items()}
    return Element("node", {"name": one.name, **numbers, "nodeid": f"0x{one.number:08x}"})


def _group_element(one: Service) -> Element:
    attributes = {"name": one.name, "state": str(one.state.value), "state_str": one.state.name.lower()}
    attributes |= {"owner": _name(one.owner), "last_owner": _name(one.last_owner), "restarts": "0"}
    when = {"last_transition": str(one.changed_s), "last_transition_str": ctime(one.changed_s)}
    return Element("group", attributes | when)
