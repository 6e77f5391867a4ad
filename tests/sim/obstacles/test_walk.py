"""Commands against obstacles. No table says which pairs are hindered: the machines show it."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Failed, Refused
from hashell.grammar.registry import all_commands
from hashell.outcomes import Planned
from tests.sim.obstacles.rows import OBSTACLES, ROWS, WITHOUT_ROW, Row
from tests.sim.obstacles.site import Site, site_after


PAIRS = [pytest.param(row, name, id=f"{row.line}: {name}") for row in ROWS for name in row.obstacles or OBSTACLES]


def answer(site: Site, line: str) -> tuple[int, list[str]]:
    """The exit code, and the commands that the answer names both to people and to programs."""
    try:
        said = site.run(line)
    except (Failed, Refused) as error:
        code, text = error.exit_code, str(error)
        named = [one.text for one in error.problems if one.code == "obstacle"]
        assert named, text
    else:
        is_plan = isinstance(said, Planned)
        code, text = 0, "\n".join(said.warnings if is_plan else (said.text, said.effect, *said.warnings))
        named = [str(one) for one in (said.obstacles if is_plan else said.data.get("obstacles", ()))]
    assert all(one in text for one in named)
    return code, [one.rpartition(": ")[2] for one in named]


@pytest.mark.release
@pytest.mark.parametrize(("row", "obstacle"), PAIRS)
def test_a_command_has_its_effect_or_names_what_brings_it_about(row: Row, obstacle: str, recipes: Path) -> None:
    line = row.line.format(folder=recipes)
    part, whole = ("db", "dbs") if "dbs" in line else ("web", "shop")
    site = site_after(*(one.format(part=part, whole=whole) for one in (*row.before, *OBSTACLES[obstacle])))
    since_ms = site.world.timeline.now

    _, foretold = answer(site, f"{line} --dry-run")
    if row.is_repeatable:
        assert answer(site, line) == (0, foretold)
    code, commands = answer(site, f"{line} --wait")
    site.rest()

    assert commands == foretold
    assert (code, bool(commands)) == ((0, False) if row.is_done(site, since_ms) else (1, True))
    for command in commands:
        assert not row.is_done(site, since_ms), f"{command} is not needed"
        site.do(command)
    if commands and row.is_refused:
        site.do(line)
    assert row.is_done(site, since_ms), commands


def test_every_command_that_changes_a_resource_or_node_has_a_row() -> None:
    changing = {one.path for one in all_commands() if one.changes and one.level in ("resource", "node", "maintenance")}
    assert changing - {" ".join(row.line.split()[:2]) for row in ROWS} == WITHOUT_ROW.keys()
