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

from hashell.errors import Failed, Refused
from hashell.grammar.registry import all_commands
from hashell.interrupts import ending_by_signals, keeping_exit_code
from hashell.outcomes import Message
from hashell.session.session import Session
from hashell.status.overview import instances, node_lines
from hashelld.model.ids import NodeId
from tests.sim.obstacles.site import Site
from tests.sim.waits.commands import (
    ATTEMPT_MS,
    COMMANDS,
    CRASH_LOOP,
    LEFT_OUT,
    QUIET,
    SLOW_FAILURES,
    SLOW_MS,
    SLOW_START,
    TROUBLES,
    Command,
    site_beside,
)
from tests.sim.waits.machines import Client, Shell


SPARE_MS = 3_000
"""A busy DC plans a little later. That is far less than any slow start here takes."""
PROCEDURE_SPARE_MS = 12_000
"""The same for the many waits of a procedure."""
_IN_GATE = ("resource restart web", "cib new trial; resource stop web; cib commit --wait", "cluster stop n2")
_LONG = ("cluster rolling true", "cluster rolling true n1 n3")
"""They repeat the waits of one node, so only some of those get a hang-up."""
EACH_COMMAND = pytest.mark.parametrize(
    "command",
    [
        pytest.param(one, id=one.line, marks=pytest.mark.gate if one.line in _IN_GATE else pytest.mark.release)
        for one in COMMANDS
        if not one.lab
    ],
)


def state_of(site: Site, on: str) -> dict[str, list[str]]:
    """What runs on the machines, and what holds resources back."""
    places = {name: site.nodes(name) for name in ("store", "disk", "web", "proxy", "lone", "db")}
    places["new"] = ["anywhere" for _node in site.nodes("new")]  # The load of the nodes decides.
    session = Session(Client(site.world, NodeId(on)))
    holds = [one.id for one in session.applied().cib.constraints]
    holds += sorted({f"unmanaged {one.resource}" for one in instances(session, places) if not one.is_managed})
    holds += [f"standby {one.node}" for one in node_lines(session, ()) if one.state == "standby"]
    return {**places, "promoted": site.promoted(), "holds": holds}


def shell_of(site: Site, command: Command, folder: Path) -> Shell:
    return Shell(site.world, Client(site.world, NodeId(command.on)), folder)


def assert_refused(site: Site, command: Command, folder: Path) -> None:
    """It first shows what it waits for."""
    before, shell = state_of(site, command.on), shell_of(site, command, folder)
    with pytest.raises(Refused, match="starting other on n2"):
        shell.run(command.line)
    assert "starting other on n2" in shell.shown.texts
    assert state_of(site, command.on) == before


def shorten_start(site: Site) -> None:
    """Leave half a minute of the slow start, and make later ones quick. Each look of a waiting shell costs plans."""
    for host in site.world.hosts.values():
        host.agents.slow_ms.clear()
    site.world.run(SLOW_MS - 30_000)


def result_of(site: Site, command: Command, folder: Path) -> tuple[object, int]:
    """The answer without its numbers, with the state at that moment; and the virtual time that it took.

    A command that empties the node of `other` also tells what becomes of that, and the load of the nodes differs.
    """
    began_ms = site.world.timeline.now
    try:
        said = shell_of(site, command, folder).run(command.line)
    except Failed as error:
        said = Message(text=f"failed: {error}", is_bad=True)
    assert command.may_fail or not (isinstance(said, Message) and said.is_bad), said
    text = f"{said.is_bad} {said.text} {said.effect}" if isinstance(said, Message) else str(said)
    took_ms = site.world.timeline.now - began_ms
    site.world.run(command.lag_ms)
    state = state_of(site, command.on)
    if command.attempts or command.refuses:
        return {name: len(nodes) for name, nodes in state.items()}, took_ms
    return (re.sub(r"[\d.]+( ?m?s)?", "#", text), state), took_ms


@EACH_COMMAND
@pytest.mark.parametrize("trouble", TROUBLES)
def test_a_command_ends_as_on_a_quiet_cluster(command: Command, trouble: str, recipes: Path) -> None:
    site = site_beside(trouble, *command.before)
    if command.refuses and trouble == SLOW_START:
        assert_refused(site, command, recipes)
        return
    if command.waits and trouble == SLOW_START:
        shorten_start(site)
    expected, quiet_ms = result_of(site_beside(QUIET, *command.before), command, recipes)
    result, took_ms = result_of(site, command, recipes)
    assert result == expected
    attempts_ms = command.attempts * ATTEMPT_MS if trouble == SLOW_FAILURES else 0
    spare_ms = PROCEDURE_SPARE_MS if command.line.startswith("cluster") else SPARE_MS
    assert (took_ms > quiet_ms + spare_ms + attempts_ms) == bool(command.waits and trouble == SLOW_START)


class HangingUp(Client):
    """Sends SIGHUP to this process in one of the waits. Beside a slow start, each of them pauses at least once."""

    def __init__(self, site: Site, on: str, number: int) -> None:
        super().__init__(site.world, NodeId(on))
        self._waits_left = number

    def events(self, timeout_ms: int) -> Iterator[None]:
        self._waits_left -= 1
        if self._waits_left == 0:
            os.kill(os.getpid(), signal.SIGHUP)
        yield from super().events(timeout_ms)


def is_hung_up(site: Site, command: Command, folder: Path, number: int) -> bool:
    """Run it with a hang-up in the wait of this number, and let the cluster act. False if there is no such wait."""
    shell, is_interrupted = Shell(site.world, HangingUp(site, command.on, number), folder), False
    try:
        with ending_by_signals(), keeping_exit_code(), suppress(Failed):
            shell.run(command.line)
    except KeyboardInterrupt:
        is_interrupted = True
    site.world.run(60_000 if "crash-test" in command.line else 5_000)
    return is_interrupted


@EACH_COMMAND
def test_a_hang_up_leaves_nothing_stopped_or_pinned(command: Command, recipes: Path) -> None:
    """What runs both before and after the whole command has to run, and only their holds may exist.

    A rolling run may leave a node in standby instead, if `status` says so. It is then given again.
    """
    trouble = CRASH_LOOP if command.refuses or command.attempts else SLOW_START
    before, states = state_of(site_beside(trouble, *command.before), command.on), []
    for number in count(1, 5 if command.line in _LONG else 1):
        site = site_beside(trouble, *command.before)
        if not is_hung_up(site, command, recipes, number):
            break
        if any(one.kind == "procedure" for one in shell_of(site, command, recipes).run("status").findings):
            _result, took_ms = result_of(site, command, recipes)
            assert took_ms < SLOW_MS / 2
        states.append(state_of(site, command.on))
    after = state_of(site, command.on)
    assert states, "the command has not waited"
    for state in states:
        assert set(state.pop("holds")) <= {*before["holds"], *after["holds"]}
        assert not [name for name, nodes in state.items() if len(nodes) < min(len(before[name]), len(after[name]))]


def test_each_command_that_can_wait_is_in_the_walk() -> None:
    """Every command that changes something takes --wait."""
    lines = [f"{line} " for row in COMMANDS for line in row.line.split("; ")]
    changing = (one.path for one in all_commands() if one.changes)
    missing = [path for path in changing if not any(line.startswith(f"{path} ") for line in lines)]
    assert sorted(missing) == sorted(path for paths in LEFT_OUT.values() for path in paths)
    assert all((Path(__file__).parents[3] / row.lab).is_file() for row in COMMANDS if row.lab)
