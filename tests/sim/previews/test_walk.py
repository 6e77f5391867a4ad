"""Each command that changes something, on each scene."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.sim.previews.promise import by_place, promised
from tests.sim.previews.rows import ROWS, Row
from tests.sim.previews.scenes import DEVICES, SCENES, Administrator, world_of


def name_of(row: Row) -> str:
    return "; ".join((*row.before, row.line))


CASES = [
    pytest.param(scene, row, id=f"{scene}: {name_of(row)}")
    for scene in SCENES
    for row in ROWS
    if SCENES[scene].nodes > 2 or "n3" not in name_of(row)
]


@pytest.mark.parametrize(("scene", "row"), CASES)
def test_the_agents_do_what_the_preview_said(scene: str, row: Row, recipes: Path) -> None:
    world = world_of(scene)
    world.cloned |= {"lone", "new"} if "clone" in row.line or "lones" in row.line else set()
    shell = Administrator(world, recipes)
    for line in row.before:
        if line.startswith("!cut"):
            world.host("n2").power_cut()
        else:
            shell.run(line)
        world.settle()
    world.deeds.clear()

    preview = shell.run(f"{row.line} --dry-run")
    assert world.deeds == []
    shell.run(row.line)
    world.settle()

    done, told = by_place(world.deeds, DEVICES), by_place(promised(preview), DEVICES)
    broken = [f"{place}: {done.get(place)} instead of {told.get(place)}" for place in sorted(done | told) if done.get(place) != told.get(place)]
    assert not broken, " | ".join(broken)
    assert scene != "three" or bool(done) == row.acts
