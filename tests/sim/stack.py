"""Random resources with order constraints, and an administrator's changes to them."""

from __future__ import annotations

from random import Random
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.sim.sets import gathered, ordered


class Unit(msgspec.Struct, frozen=True):
    """A primitive, a group or a clone, as constraints name it."""

    name: str
    parts: tuple[str, ...]
    """Its primitives, in a group in order."""
    is_clone: bool = False
    is_interleaved: bool = False
    promoted_max: int = 0
    """0: it is not promotable."""
    migrates: bool = False
    notifies: bool = False

    @property
    def is_collective(self) -> bool:
        """Is it a group or a clone?"""
        return self.is_clone or len(self.parts) > 1


class Tie(msgspec.Struct, frozen=True):
    """An order constraint: `then` starts after `first` has started (or was promoted), and stops before it."""

    first: Unit
    then: Unit
    is_promotion: bool = False
    is_near: bool = False
    """`then` must also run with `first`."""


_KINDS: Final = ("single", "single", "guest", "group", "clone", "clone", "stateful")


class Stack:
    """The configuration: the order constraints stay, the rest changes."""

    def __init__(
        self,
        random: Random,
        nodes: tuple[NodeId, ...],
        agent: str = "",
        *,
        may_notify: bool = False,
        kinds: tuple[str, ...] = (),
        tie_chance: float = 0.5,
    ) -> None:
        """With `kinds`, there is one unit of each of them."""
        self._agent = agent
        """Used for all resources. It sets no promotion scores, so constraints do."""
        self._random = random
        self._nodes = nodes
        self.units = [self._unit(place, kind) for place, kind in enumerate(kinds or [""] * random.randint(3, 5))]
        if may_notify:
            self.units = [
                msgspec.structs.replace(unit, notifies=unit.is_clone and random.random() < 0.6) for unit in self.units
            ]
        self.ties: list[Tie] = []
        for at, then in enumerate(self.units):
            for first in self.units[:at]:
                if random.random() < tie_chance:
                    self._tie(first, then)
        self.has_sets = Random(repr(self.ties)).random() < 0.5
        """The constraints are written with resource sets. Nothing else that a seed decides depends on this."""
        self._stickiness = random.choice((0, 1, 100))
        self._parameters: dict[str, int] = {}
        self._intervals: dict[str, int] = {}
        self._stopped: set[str] = set()
        self._places: dict[str, NodeId] = {}

    @property
    def parts(self) -> list[str]:
        """Every primitive."""
        return [part for unit in self.units for part in unit.parts]

    def _unit(self, place: int, kind: str) -> Unit:
        kind, chance = kind or self._random.choice(_KINDS), self._random.random()
        names = tuple(f"{letter}{place}" for letter in "abc")
        match kind:
            case "group":
                return Unit(f"group{place}", names[: 2 + (chance < 0.5)])
            case "clone":
                return Unit(f"clone{place}", names[: 1 + (chance < 0.3)], is_clone=True, is_interleaved=chance < 0.6)
            case "stateful":
                most = 1 + (chance < 0.2)
                return Unit(f"roles{place}", names[:1], is_clone=True, is_interleaved=chance < 0.5, promoted_max=most)
            case _:
                return Unit(names[0], names[:1], migrates=kind == "guest")

    def _tie(self, first: Unit, then: Unit) -> None:
        is_promotion = bool(first.promoted_max) and not then.is_clone and self._random.random() < 0.7
        is_near = self._random.random() < 0.5 and (first.is_clone or not then.is_clone)
        self.ties.append(Tie(first, then, is_promotion, is_near))

    # -- what changes

    def change(self, cib: Cib) -> tuple[Edit, ...]:
        """Change one thing; returns the edits that bring this document up to date."""
        self.vary()
        return self._edits(cib)

    def vary(self) -> None:
        """Change one thing: a parameter, a monitor, a target-role, a preferred node."""
        random = self._random
        unit, chance = random.choice(self.units), random.random()
        part = random.choice(unit.parts)
        if chance < 0.2:
            self._parameters[part] = self._parameters.get(part, 0) + 1
        elif chance < 0.3:
            self._intervals[part] = random.randint(2, 9)
        elif chance < 0.5:
            self._stopped ^= {unit.name}
        else:
            self._places[unit.name] = random.choice(self._nodes)

    def restore(self, cib: Cib) -> tuple[Edit, ...]:
        """Start all resources again."""
        self._stopped.clear()
        return self._edits(cib)

    def _edits(self, cib: Cib) -> tuple[Edit, ...]:
        return tuple(Put(found) for found in configuration(self.text()).objects if cib.find(found.id) != found)

    def text(self) -> str:
        """The configuration in the configure language."""
        lines = [line for unit in self.units for line in self._lines(unit)]
        lines += [f"order after{at} Mandatory: {words}" for at, words in enumerate(self._orders())]
        lines += [f"colocation with{at} inf: {words}" for at, words in enumerate(self._colocations())]
        if self._agent:
            able = (unit.name for unit in self.units if unit.promoted_max)
            lines += [f"location able-{name} {name} rule $role=Promoted 5: defined #uname" for name in able]
        for name, node in self._places.items():
            role = "rule $role=Promoted 200: #uname eq " if name.startswith("roles") else "200: "
            lines.append(f"location place-{name} {name} {role}{node}")
        return "\n".join((*lines, f"rsc_defaults resource-stickiness={self._stickiness}"))

    def _orders(self) -> list[str]:
        in_sets = [tie for tie in self.ties if self.has_sets and not tie.is_promotion]
        plain = [
            f"{tie.first.name}:{'promote' if tie.is_promotion else 'start'} {tie.then.name}:start"
            for tie in self.ties
            if tie not in in_sets
        ]
        return plain + ordered([(tie.first.name, tie.then.name) for tie in in_sets])

    def _colocations(self) -> list[str]:
        pairs = []
        for tie in self.ties:
            if tie.is_near:
                role = ":Promoted" if tie.is_promotion else ""
                pairs.append((tie.then.name, tie.first.name + role))
        return gathered(pairs) if self.has_sets else [" ".join(pair) for pair in pairs]

    def _lines(self, unit: Unit) -> list[str]:
        lines = [self._primitive(unit, part) for part in unit.parts]
        role = " target-role=Stopped" if unit.name in self._stopped else ""
        child = unit.parts[0]
        if len(unit.parts) > 1:
            child = f"inner-{unit.name}" if unit.is_clone else unit.name
            own = f" meta{role}" if role and not unit.is_clone else ""
            lines.append(f"group {child} {' '.join(unit.parts)}{own}")
        if unit.is_clone:
            roles = f" promotable=true promoted-max={unit.promoted_max}" if unit.promoted_max else ""
            if unit.notifies:
                roles += " notify=true"
            interleave = str(unit.is_interleaved).lower()
            lines.append(f"clone {unit.name} {child} meta interleave={interleave}{roles}{role}")
        return lines

    def _primitive(self, unit: Unit, part: str) -> str:
        agent = self._agent or ("ocf:heartbeat:Stateful" if unit.promoted_max else "ocf:heartbeat:Dummy")
        meta = " allow-migrate=true" if unit.migrates else ""
        if unit.name == part and part in self._stopped:
            meta += " target-role=Stopped"
        secret = "" if self._agent or part != unit.parts[0] else " passwd=secret:word"
        interval = self._intervals.get(part, 5)
        roles = (("Promoted", interval), ("Unpromoted", interval + 10)) if unit.promoted_max else (("", interval),)
        monitors = " ".join(
            f"op monitor interval={seconds}s timeout=10s{f' role={role}' if role else ''}" for role, seconds in roles
        )
        return (
            f"primitive {part} {agent} params fake={self._parameters.get(part, 0)}{secret}"
            f" {monitors} op start interval=0 timeout=10s op stop interval=0 timeout=10s"
            f"{' meta' if meta else ''}{meta}"
        )
