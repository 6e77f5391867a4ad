"""`pcs stonith level`: which devices fence a node, one level after the other."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Shown, check_new_id, free_name, is_device
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, apply
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.number import is_number
from hashelld.takeover.topology import level_names


_TOPOLOGY: Final = "fencing_topology"


def _levels(cib: Cib) -> tuple[FencingLevel, ...]:
    return next((found.levels for found in cib.objects if isinstance(found, Topology)), ())


def _with(cib: Cib, levels: tuple[FencingLevel, ...]) -> Cib:
    if levels:
        return apply(cib, (Put(Topology(levels=levels)),))
    return apply(cib, (Delete(_TOPOLOGY),)) if _levels(cib) else cib


def _index(text: str) -> str:
    if not is_number(text) or int(text) < 1:
        raise PcsRefused(f"'{text}' is not a valid level value, use a positive integer")
    return str(int(text))


def _aimed(text: str) -> FencingLevel:
    """A level without number and devices: for a node, `regexp%PATTERN` or `attrib%NAME=VALUE`."""
    kind, percent, rest = text.partition("%")
    if not percent or kind == "node":
        return FencingLevel(index="", devices=(), target=NodeId(rest if percent else text))
    if kind == "regexp":
        return FencingLevel(index="", devices=(), pattern=rest)
    name, equals, value = rest.partition("=")
    if kind != "attrib" or not equals:
        raise PcsRefused(f"'{text}' is an unknown target: use node%NAME, regexp%PATTERN or attrib%NAME=VALUE")
    return FencingLevel(index="", devices=(), attribute=name, value=value)


def _name(level: FencingLevel) -> str:
    return level.target or level.pattern or f"{level.attribute}={level.value}"


def _devices(words: list[str]) -> tuple[ResourceId, ...]:
    return tuple(ResourceId(name) for word in words for name in word.split(",") if name)


def add(job: Job) -> Changed:
    """`stonith level add LEVEL TARGET DEVICE…`."""
    wanted = next((word.removeprefix("id=") for word in job.words if word.startswith("id=")), "")
    words = [word for word in job.words if word != f"id={wanted}"]
    if len(words) < 3:
        raise PcsUsage
    number, target, *rest = words
    index, aimed, devices = _index(number), _aimed(target), _devices(rest)
    wrong: list[str] = []
    if aimed.target is not None and job.cib.node(aimed.target) is None and not job.is_forced:
        wrong.append(f"Node '{aimed.target}' does not appear to exist in configuration, use --force to override")
    absent = [f"'{name}'" for name in devices if name not in level_names(job.cib)]
    if absent and not job.is_forced:
        wrong.append(f"Stonith resource(s) {', '.join(absent)} do not exist, use --force to override")
    if wrong:
        raise PcsRefused(*wrong)
    levels = _levels(job.cib)
    if any((one.index, *one.selector, one.devices) == (index, *aimed.selector, devices) for one in levels):
        listed = ", ".join(f"'{name}'" for name in devices)
        raise PcsRefused(
            f"Fencing level for '{_name(aimed)}' at level '{index}' with device(s) {listed} already exists"
        )
    name = _id(levels, check_new_id(job.cib, wanted, "level id") if wanted else f"fl-{_name(aimed)}-{index}")
    if wanted not in ("", name):
        raise PcsRefused(f"'{wanted}' already exists")
    made = replace(aimed, index=index, devices=devices, id=name)
    return Changed(_with(job.cib, (*levels, made)))


def _id(levels: tuple[FencingLevel, ...], wanted: str) -> str:
    name = "".join(sign if sign.isalnum() or sign in "_.-" else "" for sign in wanted)
    return free_name(name, {one.id for one in levels})


def remove(job: Job) -> Changed:
    """`stonith level remove LEVEL [target TARGET] [stonith DEVICE…]`, or without the two words."""
    if not job.words:
        raise PcsUsage
    index = _index(job.words[0])
    rest = [word for word in job.words[1:] if word not in ("target", "stonith")]
    starts_with_devices = job.words[1:2] == ("stonith",)
    levels = _levels(job.cib)
    tests: list[Callable[[FencingLevel], bool]] = [lambda one: one.index == index]
    if rest and not starts_with_devices and _is_target(job, levels, rest[0]):
        aimed = _aimed(rest.pop(0)).selector
        tests.append(lambda one: one.selector == aimed)
    devices = _devices(rest)
    if devices:
        tests.append(lambda one: one.devices == devices)
    kept = tuple(one for one in levels if not all(test(one) for test in tests))
    if len(kept) == len(levels):
        raise PcsRefused(f"Fencing level {' '.join(job.words)} does not exist")
    return Changed(_with(job.cib, kept))


def _is_target(job: Job, levels: tuple[FencingLevel, ...], text: str) -> bool:
    """Is this a target, and not already a device?"""
    return "%" in text or any(one.target == text for one in levels) or not is_device(job.cib.find(text))


def clear(job: Job) -> Changed:
    """`stonith level clear [TARGET | DEVICE…]`."""
    levels = _levels(job.cib)
    if not job.words:
        return Changed(_with(job.cib, ()))
    keyword, *words = job.words if job.words[0] in ("target", "stonith") else ("", *job.words)
    if not words or (len(words) > 1 and keyword != "stonith"):
        raise PcsUsage
    aimed = None if keyword == "stonith" else _aimed(words[0]).selector
    devices = None if keyword == "target" else _devices(words)
    kept = tuple(one for one in levels if one.selector != aimed and one.devices != devices)
    return Changed(_with(job.cib, kept))


def verify(job: Job) -> Changed:
    """`stonith level verify`: are all nodes and devices there?"""
    levels = _levels(job.cib)
    absent = sorted({f"'{name}'" for one in levels for name in one.devices if name not in level_names(job.cib)})
    wrong = [f"Stonith resource(s) {', '.join(absent)} do not exist"] if absent else []
    nodes = sorted({one.target for one in levels if one.target is not None and job.cib.node(one.target) is None})
    wrong += [f"Node '{node}' does not appear to exist in configuration" for node in nodes]
    if wrong:
        raise PcsRefused(*wrong)
    return Changed(job.cib)


def shown(job: Job) -> Shown:
    """`stonith level [config]`."""
    return Shown("\n".join(lines(job.cib)))


def lines_below_devices(cib: Cib) -> list[str]:
    """The levels as they follow a list of devices; nothing if there are none."""
    found = lines(cib)
    return ["", "Fencing Levels:", *(f" {line}" for line in found)] if found else []


def lines(cib: Cib) -> list[str]:
    """The levels, by target."""
    found: list[str] = []
    by_target: dict[tuple[str | None, ...], list[FencingLevel]] = {}
    for one in _levels(cib):
        by_target.setdefault(one.selector, []).append(one)
    for same in by_target.values():
        found.append(f"Target{' (regexp)' if same[0].pattern else ''}: {_name(same[0])}")
        found += [
            f"  Level {one.index} - {','.join(one.devices)}"
            for one in sorted(same, key=lambda o: int(o.index) if is_number(o.index) else 0)
        ]
    return found
