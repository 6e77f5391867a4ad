"""How far a rolling run has come. Pure.

The record is a set of cluster properties, so every node has it, and it changes in the same commit as the standby of a
node. It does not contain the command, which may hold a password.
"""

from __future__ import annotations

import enum
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.errors import Refused
from hashelld.cib.document import PROPERTY, Cib, Properties
from hashelld.cib.procedures import Procedure
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.wire.undecodable import UNDECODABLE


SET: Final = Procedure.ROLLING.set_id
_PREFIX: Final = "rolling-"
"""All sets of properties share their names."""
_IN_JSON: Final = ("instances", "homes", "gaps")


class Stage(enum.Enum):
    """What is to be done next with the node whose turn it is."""

    COMMAND = "command"
    REBOOT = "reboot"
    JOIN = "join"
    """It has to be in the cluster again, and then its standby ends."""
    SETTLE = "settle"
    """Its instances have to come back."""


class Gap(msgspec.Struct, frozen=True, array_like=True):
    """A time in which a primitive did not work, and the node on which it worked afterwards."""

    at_ms: int
    ended_ms: int = 0
    """0 while it lasts."""
    to: str = ""


class RollingRecord(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, rename="kebab"):
    """One run over the nodes."""

    began_ms: int
    """It also names the run."""
    nodes: tuple[str, ...]
    done: tuple[str, ...] = ()
    """In the order of their turns."""
    command: str = ""
    """A digest of the command that was given last."""
    reboots: bool = False
    fails_back: bool = False
    changed_ms: int = 0
    failure: str = ""
    """Why the run has stopped."""
    failing: tuple[str, ...] = ()
    """The resources that kept failing before the run, and have not recovered. It does not answer for them."""

    runner: str = ""
    """The node on which a shell carries the run out; empty if none does."""
    process: str = ""
    """That shell's process. If it is empty, the runner reboots, and goes on after that."""

    node: str = ""
    """The node whose turn it is. The fields up to `instances` concern this turn."""
    stage: Stage = Stage.COMMAND
    boot: str = ""
    """The boot of the node in which the command ran."""
    keeps_standby: bool = False
    """The node was in standby by the configuration."""
    passing_standby: bool = False
    """It was in standby by a transient attribute, which a reboot deletes."""
    down: tuple[str, ...] = ()
    """The services that did not work before."""
    instances: dict[str, int] = {}
    """What the clones had before: see `Scene.instances`."""

    moved_ms: int = 0
    """When the run last made resources move. This and the next two serve clusters that record no outages."""
    homes: dict[str, str] = {}
    """Where each primitive that works on one node only did so at the beginning."""
    gaps: dict[str, tuple[Gap, ...]] = {}

    @property
    def waiting(self) -> tuple[str, ...]:
        """The nodes whose turn has not begun."""
        return tuple(name for name in self.nodes if name != self.node and name not in self.done)

    @property
    def unpatched(self) -> tuple[str, ...]:
        """The nodes on which the command has not succeeded yet."""
        return (self.node, *self.waiting) if self.node and self.stage is Stage.COMMAND else self.waiting

    def after_turn(self) -> RollingRecord:
        """The node is done."""
        return replace(self.without_turn(), done=(*self.done, self.node))

    def without_turn(self) -> RollingRecord:
        """It is nobody's turn."""
        return replace(
            self,
            node="",
            stage=Stage.COMMAND,
            boot="",
            keeps_standby=False,
            passing_standby=False,
            down=(),
            instances={},
        )


def record_in(cib: Cib) -> RollingRecord | None:
    """The run that has begun, if any."""
    found = cib.find(SET)
    if found is None:
        return None
    pairs = found.set.pairs if isinstance(found, Properties) else ()
    try:
        values = {pair.name.removeprefix(_PREFIX): pair.value or "" for pair in pairs}
        return msgspec.convert({name: _read(name, text) for name, text in values.items()}, RollingRecord, strict=False)
    except UNDECODABLE as error:
        raise Refused(
            f"The record of a rolling run is damaged ({error}). See it with configure show {SET}, and delete it with "
            "cluster rolling --abort"
        ) from None


def as_object(record: RollingRecord) -> Properties:
    """The record as it stands in the configuration."""
    values: dict[str, object] = msgspec.to_builtins(record)
    pairs = tuple(NvPair(f"{_PREFIX}{name}", _written(value)) for name, value in values.items())
    return Properties(id=SET, kind=PROPERTY, set=AttributeSet(pairs))


def _read(name: str, text: str) -> object:
    if name in _IN_JSON:
        return msgspec.json.decode(text)
    return text.split() if name in ("nodes", "done", "down", "failing") else text


def _written(value: object) -> str:
    if isinstance(value, tuple | list):
        return " ".join(value)
    return value if isinstance(value, str) else msgspec.json.encode(value).decode()
