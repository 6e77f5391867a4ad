"""The resources of a run: a service that gets the fault, bystanders, and a resource that keeps failing."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from itertools import pairwise
from random import Random
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId


TIMEOUT_MS: Final[Millis] = 10_000
INTERVAL_MS: Final[Millis] = 5_000


class Kind(Enum):
    """How many copies of a primitive run."""

    SINGLE = "single"
    CLONE = "clone"
    PROMOTABLE = "promotable"


class Link(Enum):
    """How a part depends on the one before it."""

    GROUP = "group"
    BOTH = "order and colocation"
    ORDER = "order"
    COLOCATION = "colocation"


class Binding(Enum):
    """How a clone depends on the address before it."""

    BOUND = "it starts after the address, and the address runs beside one of its instances"


class Part(msgspec.Struct, frozen=True):
    """A primitive of a service."""

    name: str
    kind: Kind = Kind.SINGLE
    link: Link | Binding | None = None
    has_process: bool = True
    on_fail: str = ""
    """Of the promoted role's monitor."""


Service = tuple[Part, ...]
"""Each part needs the one before it. A bound clone is the last part, and those before it form one group."""

BYSTANDERS: Final[tuple[Service, ...]] = ((Part("mail"),), (Part("share"), Part("export", link=Link.GROUP)))
FAILING: Final = Part("flaky")


def draw_service(random: Random) -> Service:
    """One to three parts, of which the first may be a clone, or the last one a clone that is bound to the others."""
    if random.random() < 0.15:
        group = (Part("base", has_process=random.random() < 0.5), Part("app", link=Link.GROUP))
        return (*group[: random.choice((1, 1, 2))], Part("front", Kind.CLONE, Binding.BOUND))
    kind = random.choice((Kind.SINGLE, *Kind))
    on_fail = "demote" if kind is Kind.PROMOTABLE and random.random() < 0.4 else ""
    parts = [Part("base", kind, has_process=random.random() < 0.75, on_fail=on_fail)]
    for name in ("app", "front")[: random.randint(0, 2)]:
        links = (Link.GROUP, *Link) if parts[-1].kind is Kind.SINGLE else (Link.BOTH, Link.ORDER, Link.COLOCATION)
        parts.append(Part(name, link=random.choice(links), has_process=random.random() < 0.75))
    return tuple(parts)


def split(service: Service, *links: Link | Binding) -> list[Service]:
    """The runs of parts that are joined by these links."""
    runs: list[Service] = []
    for part in service:
        if part.link in links:
            runs[-1] += (part,)
        else:
            runs.append((part,))
    return runs


def colocated(service: Service) -> list[Service]:
    """The runs of parts that have to share a node."""
    return split(service, Link.GROUP, Link.BOTH, Link.COLOCATION, Binding.BOUND)


def needed_by(service: Service, part: Part) -> Service:
    """The parts that a client of this one needs, with the part itself."""
    return service if service[-1].link is Binding.BOUND else service[: service.index(part) + 1]


def text_of(service: Service, homes: Sequence[NodeId]) -> str:
    """A service in the configure language. The parts that need not share a node start on these, in turn."""
    lines = [_primitive(part) for part in service]
    groups = (group for group in split(service, Link.GROUP) if len(group) > 1)
    lines += [f"group {group[0].name}-group {' '.join(part.name for part in group)}" for group in groups]
    for first, then in pairwise(service):
        action, role = ("promote", ":Promoted") if first.kind is Kind.PROMOTABLE else ("start", "")
        needed, needing = top_of(service, first), top_of(service, then)
        if then.link in (Link.BOTH, Link.ORDER, Binding.BOUND):
            lines.append(f"order {then.name}-after Mandatory: {needed}:{action} {needing}:start")
        if then.link in (Link.BOTH, Link.COLOCATION):
            lines.append(f"colocation {then.name}-with inf: {needing} {needed}{role}")
        if then.link is Binding.BOUND:
            lines.append(f"colocation {first.name}-beside inf: {needed} {needing}")
    for (part, *_), home in zip(colocated(service), homes, strict=False):
        if part.kind is Kind.SINGLE:
            lines.append(f"location {part.name}-home {top_of(service, part)} 1: {home}")
    return "\n".join(lines)


def top_of(service: Service, part: Part) -> str:
    """The group or clone of a part, or the part itself."""
    if part.kind is not Kind.SINGLE:
        return f"{part.name}-clone"
    group = next(group for group in split(service, Link.GROUP) if part in group)
    return f"{group[0].name}-group" if len(group) > 1 else part.name


def data_of(resource: str) -> str:
    """The directory of a part's data."""
    return f"/srv/{resource}"


def _primitive(part: Part) -> str:
    params = f"params passwd=secret:{part.name} data={data_of(part.name)}"
    monitor = f"op monitor interval={INTERVAL_MS}ms"
    clone = f"clone {part.name}-clone {part.name} meta interleave=true"
    if part.kind is Kind.PROMOTABLE:
        monitors = f"{monitor} role=Unpromoted op monitor interval={INTERVAL_MS - 1_000}ms role=Promoted"
        if part.on_fail:
            monitors += f" on-fail={part.on_fail}"
        return f"primitive {part.name} Stateful {params} {monitors}\n{clone} promotable=true"
    primitive = f"primitive {part.name} Dummy {params} {monitor}"
    return f"{primitive}\n{clone}" if part.kind is Kind.CLONE else primitive
