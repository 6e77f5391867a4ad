"""The old cluster on its nodes: how it is looked at, stopped and started."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.cluster.service import UNIT
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.runner import COMMAND_S
from hashell.cluster.ssh.script import Script
from hashell.migration.live.stacks import Stack
from hashell.migration.sources import HEARTBEAT, KEEPALIVED


_LOOK: Final = Script.beside(__file__, "look.sh").given(unit=UNIT)
_STOP: Final = Script.beside(__file__, "stop.sh").given(limit_s=int(COMMAND_S) - 30)
_START: Final = Script.beside(__file__, "start.sh")


class OldNode(msgspec.Struct, frozen=True, kw_only=True):
    """What a node of the old cluster is like."""

    is_running: bool
    is_ending: bool = False
    is_enabled: bool
    has_unit: bool
    runs_hashelld: bool
    has_hashelld: bool
    """Does hashelld run, now or after a boot?"""
    addresses: tuple[str, ...]

    @property
    def is_serving(self) -> bool:
        """Does the old cluster run here, and has nobody asked it to stop?"""
        return self.is_running and not self.is_ending


def _stack(program: str, title: str) -> Stack:
    return Stack(
        name=program,
        title=title,
        units=(program,),
        program=program,
        stop=_STOP.given(program=program),
        start=_START.given(program=program),
    )


OLD_STACKS: Final = {HEARTBEAT: _stack(HEARTBEAT, "Heartbeat"), KEEPALIVED: _stack(KEEPALIVED, "keepalived")}


def looking(old: Stack) -> Script:
    """The script whose answer `old_node_of` reads."""
    return _LOOK.given(program=old.program)


def old_node_of(answer: Answer) -> OldNode:
    """Read the answer of `looking`."""
    return OldNode(
        is_running=answer.has("running"),
        is_ending=answer.has("ending"),
        is_enabled=answer.has("enabled"),
        has_unit=not answer.has("no_unit"),
        runs_hashelld=answer.has("hashelld"),
        has_hashelld=answer.has("hashelld") or answer.has("hashelld_at_boot"),
        addresses=tuple(answer.texts("address")),
    )


def addresses_of(nodes: Mapping[str, OldNode]) -> dict[str, tuple[str, ...]]:
    """The addresses that each node has."""
    return {name: one.addresses for name, one in nodes.items()}


def restoring(old: Stack, before: OldNode) -> Script:
    """The script that gives a node back to the old cluster, as it was."""
    return old.start.given(was_enabled=before.is_enabled, was_running=before.is_running)
