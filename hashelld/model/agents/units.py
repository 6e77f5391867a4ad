"""The names of systemd units."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Final

from hashelld.model.resource import Agent


UNIT_SUFFIXES: Final = (
    ".service", ".socket", ".target", ".mount", ".automount", ".swap", ".timer", ".path", ".device", ".slice",
)  # fmt: skip
"""All types but `.scope`, which systemd cannot start."""
UNIT_PATH: Final = (
    "/etc/systemd/system.control",
    "/run/systemd/system.control",
    "/run/systemd/transient",
    "/run/systemd/generator.early",
    "/etc/systemd/system",
    "/etc/systemd/system.attached",
    "/run/systemd/system",
    "/run/systemd/system.attached",
    "/run/systemd/generator",
    "/usr/local/lib/systemd/system",
    "/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/run/systemd/generator.late",
)
"""Where systemd looks for the file of a unit, in its order."""
UNIT_CLASSES: Final = ("systemd", "service")
UNIT_TIMEOUT: Final = "100s"
"""For operations of these classes that have no timeout. It is longer than systemd's default of 90 s."""
FOLLOWS_UNIT: Final = "unit_timeout"
"""Key in the meta of such an operation. A start or a planned stop then goes on for as long as systemd is at work."""


def unit_name(name: str) -> str:
    """The unit's full name: `nginx` becomes `nginx.service`."""
    return name if name.endswith(UNIT_SUFFIXES) else f"{name}.service"


def short_name(unit: str) -> str:
    """The shortest name that means this unit: `nginx.service` becomes `nginx`."""
    short = unit.removesuffix(".service")
    return short if unit_name(short) == unit else unit


def unit_files(name: str) -> tuple[str, ...]:
    """The files of which one defines the unit: its own, and for an instance its template. A template is no unit."""
    unit = unit_name(name)
    stem, _, suffix = unit.rpartition(".")
    template, at, instance = stem.partition("@")
    if not at:
        return (unit,)
    return (unit, f"{template}@.{suffix}") if instance else ()


def unit_of_path(path: str) -> str:
    """The mount unit of a folder."""
    plain = "/".join(filter(None, path.split("/"))).encode(errors="replace")
    escaped = re.sub(rb"^\.|[^\w:./]", lambda odd: b"\\x%02x" % odd[0][0], plain)
    return f"{escaped.decode().replace('/', '-') or '-'}.mount"


def path_of_unit(name: str) -> str:
    """The folder of a mount unit."""
    escaped = name.rpartition(".")[0].replace("-", "/").strip("/").encode(errors="replace")
    plain = re.sub(rb"\\x([2-9a-f][0-9a-f])", lambda code: bytes([int(code[1], 16)]), escaped)
    return f"/{plain.decode(errors='replace')}"


def is_listed(name: str, listed: Collection[str]) -> bool:
    """Is the unit, or its template, among these short names?"""
    return any(short_name(file) in listed for file in unit_files(name))


def may_be_unit(agent: Agent | None) -> bool:
    """Is it of a class that runs units? Only a node can tell whether a `service` is an init script instead."""
    return agent is not None and agent.standard in UNIT_CLASSES
