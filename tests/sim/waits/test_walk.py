"""Each command that waits, beside a service in trouble. The same command on a quiet cluster says what to expect."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.errors import Failed
from hashell.grammar.registry import all_commands
from hashell.outcomes import Message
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


def state_of(site: Site) -> dict[str, object]:
    """What runs on the machines, and the constraints."""
    places = {name: site.nodes(name) for name in ("store", "disk", "web", "proxy", "lone", "db")}
    constraints = [one.id for one in site.world.known_cib.constraints]
    return {**places, "new": len(site.nodes("new")), "promoted": site.promoted(), "constraints": constraints}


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


def test_each_command_that_can_wait_is_in_the_walk() -> None:
    """Every command that changes something takes --wait."""
    changing = [one for one in all_commands() if one.changes and one.level not in LEFT_OUT]
    missing = {one.path for one in changing if not any(f"{row.line} ".startswith(f"{one.path} ") for row in COMMANDS)}
    assert missing == LEFT_OUT.keys() - {one.level for one in all_commands()}
