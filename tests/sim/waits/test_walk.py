"""Each command that waits, beside a service in trouble. The same command on a quiet cluster says what to expect."""

from __future__ import annotations

import os
import re
import signal
from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from pathlib import Path

import pytest

from hashell.errors import Failed
from hashell.grammar.registry import all_commands
from hashell.interrupts import ending_by_signals, keeping_exit_code
from hashell.outcomes import Message
from hashell.run import run_line
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.obstacles.site import Site
from tests.sim.waits.commands import COMMANDS, LEFT_OUT, QUIET, SLOW_START, TROUBLES, Command, site_beside


SPARE_MS = 3_000
"""A busy DC plans a little later. That is far less than any slow start here takes."""
_IN_GATE = ("resource restart web",)
EACH_COMMAND = pytest.mark.parametrize(
    "command",
    [
        pytest.param(one, id=one.line, marks=pytest.mark.gate if one.line in _IN_GATE else pytest.mark.release)
        for one in COMMANDS
    ],
)


def state_of(site: Site) -> dict[str, list[str]]:
    """What runs on the machines, and the constraints."""
    places = {name: site.nodes(name) for name in ("store", "disk", "web", "proxy", "lone", "db")}
    places["new"] = ["anywhere" for _node in site.nodes("new")]  # The load of the nodes decides.
    constraints = [one.id for one in site.session().applied().cib.constraints]
    return {**places, "promoted": site.promoted(), "constraints": constraints}


def result_of(site: Site, line: str) -> tuple[object, int]:
    """The answer without its numbers, with the state at that moment; and the virtual time that it took."""
    began_ms = site.world.timeline.now
    try:
        said = site.run(line)
        text = f"{said.is_bad} {said.text} {said.effect}" if isinstance(said, Message) else str(said)
    except Failed as error:
        text = f"failed: {error}"
    return (re.sub(r"[\d.]+( m?s)?", "#", text), state_of(site)), site.world.timeline.now - began_ms


@EACH_COMMAND
@pytest.mark.parametrize("trouble", TROUBLES)
def test_a_command_ends_as_on_a_quiet_cluster(command: Command, trouble: str, recipes: Path) -> None:
    line = command.line.format(folder=recipes)
    expected, quiet_ms = result_of(site_beside(QUIET, *command.before), line)
    result, took_ms = result_of(site_beside(trouble, *command.before), line)
    assert result == expected
    assert (took_ms > quiet_ms + SPARE_MS) == (command.is_for_whole_cluster and trouble == SLOW_START)


class HangingUp(SimClient):
    """Sends SIGHUP to this process in one of the waits. Beside a slow start, each of them pauses at least once."""

    def __init__(self, site: Site, number: int) -> None:
        super().__init__(site.world, NodeId("n1"))
        self._waits_left = number

    def events(self, timeout_ms: int) -> Iterator[None]:
        self._waits_left -= 1
        if self._waits_left == 0:
            os.kill(os.getpid(), signal.SIGHUP)
        yield from super().events(timeout_ms)


def is_hung_up(site: Site, lines: str, number: int) -> bool:
    """Run lines with a hang-up in the wait of this number, and let the cluster act. False if there is no such wait."""
    session, client, is_interrupted = site.session(), HangingUp(site, number), False
    session.talk_to(client)
    try:
        with ending_by_signals(), keeping_exit_code(), suppress(Failed):
            for line in lines.split("; "):
                run_line(session, line)
    except KeyboardInterrupt:
        is_interrupted = True
    site.world.run(5_000)
    return is_interrupted


@EACH_COMMAND
def test_a_hang_up_leaves_nothing_stopped_or_pinned(command: Command, recipes: Path) -> None:
    """What runs both before and after the whole command has to run, and only their constraints may exist."""
    before, states = state_of(site_beside(SLOW_START, *command.before)), []
    for number in count(1):
        site = site_beside(SLOW_START, *command.before)
        if not is_hung_up(site, command.line.format(folder=recipes), number):
            break
        states.append(state_of(site))
    after = state_of(site)
    assert states, "the command has not waited"
    for state in states:
        assert set(state.pop("constraints")) <= {*before["constraints"], *after["constraints"]}
        assert not [name for name, nodes in state.items() if len(nodes) < min(len(before[name]), len(after[name]))]


def test_each_command_that_can_wait_is_in_the_walk() -> None:
    """Every command that changes something takes --wait."""
    changing = [one for one in all_commands() if one.changes and one.level not in LEFT_OUT]
    missing = {one.path for one in changing if not any(f"{row.line} ".startswith(f"{one.path} ") for row in COMMANDS)}
    assert missing == LEFT_OUT.keys() - {one.level for one in all_commands()}
