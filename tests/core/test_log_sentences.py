"""The log in sentences: every event has a meaning, and every sentence has the fields that it names."""

from __future__ import annotations

import ast
import string
from pathlib import Path

import pytest

import hashelld
from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.core.effects import Note
from hashelld.core.log_lines.events import MESSAGES
from hashelld.core.log_lines.sentences import SENTENCES, sentence_of
from hashelld.io.logs.logs import MESSAGES as IO_MESSAGES
from tests.sim.checks.convergence import converge
from tests.sim.scenarios.promotable.role_steps import add_database, promote
from tests.sim.scenarios.steps import leave, pair, settled
from tests.sim.world import SimWorld


GROUP = """
primitive address ocf:sim:Dummy
primitive server ocf:sim:Dummy
group site address server
location home site 1000: {}
"""


def noted_in_the_source() -> list[tuple[str, set[str] | None]]:
    """Each call `note("event", field=…)`, with its fields; None if it also gets some in another way."""
    found = []
    for path in Path(hashelld.__file__).parent.rglob("*.py"):
        for call in ast.walk(ast.parse(path.read_text())):
            is_note = isinstance(call, ast.Call) and getattr(call.func, "attr", "") in ("note", "_note")
            if is_note and call.args and isinstance(call.args[0], ast.Constant):
                fields = {keyword.arg for keyword in call.keywords}
                found.append((call.args[0].value, None if len(call.args) > 1 or None in fields else fields))
    return found


def fields_in(event: str) -> set[str]:
    return {name for _, name, _, _ in string.Formatter().parse(SENTENCES.get(event, "")) if name}


@pytest.mark.gate
def test_every_event_has_a_meaning_and_the_fields_of_its_sentence() -> None:
    known, calls = {**MESSAGES, **IO_MESSAGES}, noted_in_the_source()
    assert len(calls) > 50
    assert {event for event, _ in calls} | SENTENCES.keys() <= known.keys()
    assert not [event for event, fields in calls if fields is not None and not fields_in(event) <= fields]


def test_no_reason_is_left_out() -> None:
    fields = {"operation": "start", "resource": "web", "rc": 1, "reason": "port 80 is taken"}
    assert (
        sentence_of(Note("agent.failed", fields), "") == "The start of web failed with exit code 1: port 80 is taken."
    )
    assert sentence_of(Note("disk.problem", {"reason": "gone"}), "no vote") == "No vote (reason: gone)."


def told(world: SimWorld, node: str, since_ms: int, about: str) -> list[str]:
    """The node's sentences about something. Every sentence on the way has to find its fields."""
    notes = [
        Note(what.removeprefix("note "), fields)
        for at_ms, who, what, fields in world.timeline.trace
        if who == node and at_ms >= since_ms and what.startswith("note ")
    ]
    assert not [note for note in notes if not fields_in(note.event) <= note.fields.keys()]
    return [text for note in notes if about in (text := sentence_of(note, ""))]


@pytest.mark.parametrize("is_home_dc", [False, True])
@pytest.mark.parametrize("is_crash", [False, True])
@pytest.mark.parametrize("nodes", [2, 3])
def test_a_takeover_and_a_failback_are_told_once_for_the_whole_group(nodes, is_crash, is_home_dc) -> None:
    world = settled(nodes)
    home = pair(world)[not is_home_dc]
    began = world.timeline.now
    world.committed(world.dc(), *map(Put, read_cib(GROUP.format(home))[0].objects))
    converge(world, 30_000)
    assert [one for one in told(world, home, began, "site") if " committed " not in one] == []

    began, host = world.timeline.now, world.host(home)
    if is_crash:
        host.is_wanted = False
        host.power_cut()
    else:
        leave(world, home)
    world.until(lambda: world.active_on("server") not in ([], [home]), 60_000, "the group has moved")
    world.run(1_000)
    (taker,) = world.active_on("server")
    for node in {taker, world.dc()}:
        assert told(world, node, began, "site") == [
            f"{taker} takes site over from {home}.",
            f"The takeover is complete: site runs on {taker}.",
        ]
    assert told(world, taker, began, "has left") == ([] if is_crash else [f"{home} has left the cluster."])

    began, host.is_wanted = world.timeline.now, True
    (host.boot if is_crash else host.start_daemon)()
    world.until(lambda: world.active_on("server") == [home], 60_000, "the group is back")
    world.run(1_000)
    assert told(world, home, began, "site") == [
        f"{home} takes site back from {taker}.",
        f"The failback is complete: site runs on {home}.",
    ]
    assert told(world, home, began, "has left") == []


def test_of_a_promotable_clone_only_the_promoted_role_moves() -> None:
    world = settled(3)
    add_database(world)
    dc, member = pair(world)
    promote(world, member, 5)
    began = world.timeline.now
    promote(world, dc, 50)
    world.run(1_000)
    assert told(world, dc, began, "role") == [
        f"{dc} takes the promoted role of db over from {member}.",
        f"The takeover is complete: the promoted role of db runs on {dc}.",
    ]
