"""Today's formats of messages, stores and commands still match those of the released version."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import tomllib
from importlib.metadata import EntryPoint
from pathlib import Path

import msgspec
import pytest
from msgspec import inspect

from hashell.client.port import SavedDraft
from hashell.cluster.config_files import Token
from hashelld.cib.view import NodeView
from hashelld.core.dc.controller import Summary
from hashelld.core.effects import Remembered
from hashelld.core.log_lines.events import MESSAGES
from hashelld.wire.client import Ask, Tell
from hashelld.wire.log import Checkpoint, Entry
from hashelld.wire.peer import Beat, Envelope
from hashelld.wire.sector import DiskHeader, Sector
from tests.e2e.released.releases import DROPPED
from tests.e2e.released.shapes import NEW, Comparison, Shapes
from tests.labs.loopback import ROOT, environment, run_program


pytestmark = pytest.mark.needs("git")

HERE = Path(__file__).parent
VALUES = {
    "hashelld.wire.peer:Envelope": Envelope,
    "hashelld.wire.peer:Beat": Beat,
    "hashelld.cib.view:NodeView": NodeView,
    "hashelld.core.dc.controller:Summary": Summary,
    "hashelld.wire.client:Ask": Ask,
    "hashelld.wire.client:Tell": Tell,
    "hashelld.wire.log:Entry": Entry,
    "hashelld.wire.log:Checkpoint": Checkpoint,
    "hashelld.core.effects:Remembered": Remembered,
    "hashelld.wire.sector:DiskHeader": DiskHeader,
    "hashelld.wire.sector:Sector": Sector,
    "hashell.client.port:SavedDraft": SavedDraft,
    "hashell.cluster.config_files:Token": Token,
}
"""Everything that both versions read or write, by its name in the last release: messages, stores, disks, drafts."""
ALWAYS_SET = ("Beat.5.13 was", "Summary.newest_order was", ".setup<None>.checks[].daemon_version was")
"""Fields that the last release always fills. Their defaults, and None, only stood for older ones."""
COMMANDS = """
import json
from hashell.grammar.registry import all_commands
words = {one.path: [*one.aliases, *(f"--{option.name}" for option in one.options)] for one in all_commands()}
print(json.dumps(words))
"""
EVENTS = "import json; from hashelld.core.log_events import MESSAGES; print(json.dumps([*MESSAGES]))"
PROGRAMS = (("hashell",), ("hashelld",), ("hashelld", "run"), ("hashelld", "unit"))


def told_by(root: Path, *words: str) -> object:
    """Run a program that imports from this source tree, and parse its JSON output."""
    ran = subprocess.run([sys.executable, *words], env=environment(root), capture_output=True, text=True, check=True)
    return json.loads(ran.stdout)


def test_messages_and_stored_data_have_the_released_shapes(released: Path) -> None:
    before = told_by(released, str(HERE / "shapes.py"), *VALUES)
    for struct, fields in DROPPED.items():
        for field in fields:
            del before["structs"][struct]["fields"][field]
    now = Shapes()
    shapes = [now.of(inspect.type_info(kind)) for kind in VALUES.values()]
    comparison = Comparison(before["structs"], now.structs)
    roots = zip(VALUES, before["roots"], shapes, strict=True)
    differences = [line for name, old, new in roots for line in comparison.of(old, new, name.partition(":")[2])]
    # A daemon refuses a request that it does not know, so a new kind of request is harmless.
    wrong = [line for line in differences if not (line.startswith("Ask.2<") and line.endswith(NEW))]
    wrong = [line for line in wrong if not any(field in line for field in ALWAYS_SET)]
    assert not wrong, "\n".join(wrong)


class Before(msgspec.Struct, tag="a"):
    gone: int
    kind: int = 0
    default: int = 1


class Now(msgspec.Struct, tag="a"):
    needed: str
    default: int = 2
    kind: str | None = None


def test_differences_of_shapes_are_found() -> None:
    shapes = Shapes()
    before, now = (shapes.of(inspect.type_info(kind)) for kind in (Before | None, Now | bool))
    found = "\n".join(Comparison(shapes.structs, shapes.structs).of(before, now, "x"))
    for told in (
        "x<a> has its fields in another order",
        "x<a>.gone is gone",
        "x<a>.kind was 0 by default, is null",
        "x<a>.kind was ['plain', 'IntType",
        "x<a>.default was 1 by default, is 2",
        "x<a>.needed is new and has no default",
        "x<NoneType()> is gone",
        f"x<BoolType()> {NEW}",
    ):
        assert told in found


def test_commands_keep_their_names_and_options(released: Path) -> None:
    before, now = (told_by(root, "-c", COMMANDS) for root in (released, ROOT))
    assert before.keys() <= now.keys()
    gone = {path: {*words} - {*now[path]} for path, words in before.items()}
    for path, words in gone.items():
        options = {word for word in before[path] if word.startswith("-")}
        for alias in sorted(words):  # It may be a command of its own, with the same options.
            own = now.get(f"{path.rpartition(' ')[0]} {alias}")
            if own is not None and options <= {*own}:
                words.difference_update({alias, *own} - options)
    assert not {path: words for path, words in gone.items() if words}


def test_log_events_keep_their_names(released: Path) -> None:
    assert {*told_by(released, "-c", EVENTS)} <= MESSAGES.keys()


def test_entry_points_keep_their_names_and_can_be_imported(released: Path) -> None:
    before, now = (entry_points(root) for root in (released, ROOT))
    assert before.keys() <= now.keys()
    for (group, name), target in now.items():
        assert callable(EntryPoint(name, target, group).load())


def entry_points(root: Path) -> dict[tuple[str, str], str]:
    """The entry points of an installation: their groups, names and targets."""
    project = tomllib.loads((root / "pyproject.toml").read_text())["project"]
    groups = {"console_scripts": project["scripts"], **project["entry-points"]}
    return {(group, name): target for group, found in groups.items() for name, target in found.items()}


def test_files_that_are_not_modules_are_also_installed() -> None:
    """The packages are installed with everything in them: the agents, and the programs that they call."""
    wheel = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["hatch"]["build"]["targets"]["wheel"]
    assert wheel["packages"] == ["hashell", "hashelld"]
    assert not {"exclude", "include", "only-include"} & wheel.keys()


@pytest.mark.parametrize("words", PROGRAMS, ids=" ".join)
def test_programs_keep_their_options(released: Path, words: tuple[str, ...]) -> None:
    before, now = (run_program(*words, "--help", root=root).ok().out for root in (released, ROOT))
    options = re.compile(r"(?<!\S)--?[a-z][a-z-]*")
    assert {*options.findall(before)} <= {*options.findall(now)}
