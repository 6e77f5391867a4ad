"""Each command that changes something, on each scene."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.grammar.registry import all_commands
from hashelld.model.ids import NodeId
from tests.sim.previews.promise import Deed, broken, promised
from tests.sim.previews.rows import ON_SERVERS, ROWS, WITHOUT_ROW, Row
from tests.sim.previews.scenes import DEVICES, SCENES, Administrator, world_of


MAIN = "three"
IN_GATE = (
    *("resource restart", "resource move dbs", "failback", "undo", "node standby", "node online", "configure delete"),
    *(
        "cluster stop",
        "cluster restart",
        "cluster rolling true --failback",
        "pcs resource delete",
        "pcs resource cleanup",
    ),
)
"""The commands of several steps, on the main scene. All else is in the release tier."""
MIGRATED_TWICE = "live migrations leave no record, so a guest that is back on its first node is sent to its second"


def name_of(row: Row) -> str:
    return "; ".join((*row.before, row.line))


def all_start_anew(copies: list[NodeId], done: list[Deed]) -> bool:
    """Then the agent of `db` sets all promotion scores anew, which no preview knows. A restart keeps the roles."""
    is_started = any(one[:2] == ("start", "db") for one in done)
    return is_started and all(Deed("stop", "db", node) in done for node in copies)


def without_roles(deeds: list[Deed]) -> list[Deed]:
    return [one for one in deeds if one.operation not in ("promote", "demote") and one.resource != "vip"]


CASES = [
    pytest.param(
        scene,
        row,
        id=f"{scene}: {name_of(row)}",
        marks=pytest.mark.gate if scene == MAIN and row.line.startswith(IN_GATE) else pytest.mark.release,
    )
    for scene in SCENES
    for row in ROWS
    if SCENES[scene].nodes > 2 or "n3" not in name_of(row)
]


@pytest.mark.parametrize(("scene", "row"), CASES)
def test_the_agents_do_what_the_preview_said(
    scene: str, row: Row, recipes: Path, request: pytest.FixtureRequest
) -> None:
    if (scene, row.line) == ("four without preferences", "cluster rolling true --failback"):
        request.applymarker(pytest.mark.xfail(reason=MIGRATED_TWICE, strict=True))
    world = world_of(scene)
    world.cloned |= {"lone", "new"} if "clone" in row.line or "lones" in row.line else set()
    world.boots_fenced = "crash-test" in row.line
    shell = Administrator(world, recipes)
    for line in row.before:
        shell.run(line)
        world.settle()
    world.deeds.clear()
    copies = world.active_on("db")

    preview = shell.run(f"{row.line} --dry-run")
    assert world.deeds == []
    shell.run(row.line)
    world.run(30_000 if "node power" in row.line else 0)  # The survivor of a pair waits before it fences.
    world.settle()

    told, done = [one for one in promised(preview) if one.resource not in DEVICES], world.deeds
    if SCENES[scene].database == "Stateful" and all_start_anew(copies, done) and "restart" not in row.line:
        told, done = without_roles(told), without_roles(done)
    if row.line == "cluster crash-test split":  # The plan is that of the others; n1 stops for lack of a quorum.
        done = [one for one in done if (one.operation, one.node) != ("stop", "n1")]
    differences = broken(told, done)
    assert not differences, " | ".join(differences)
    assert scene != MAIN or bool(world.deeds) == row.acts


@pytest.mark.gate
def test_a_start_of_all_nodes_can_wait_for_the_services(recipes: Path) -> None:
    world = world_of(MAIN)
    shell = Administrator(world, recipes)
    shell.run("cluster stop n2 n3")
    shell.run("cluster start --all --wait")
    assert (world.active_on("web"), world.active_on("proxy")) == (["n1"], ["n1"])


def test_each_command_that_changes_something_has_a_row() -> None:
    lines = [f"{line} " for line in (*(row.line for row in ROWS), *ON_SERVERS)]
    changing = (one.path for one in all_commands() if one.changes)
    assert {path for path in changing if not any(line.startswith(f"{path} ") for line in lines)} == WITHOUT_ROW.keys()
