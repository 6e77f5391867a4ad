"""Each option of the table has a test of its effect on running daemons, or the table says that hashelld ignores it.

Such a test has the marker `option`, with words like `batch-limit`, `meta notify=true`, `op on-fail=stop` or
`node standby`. Each other name of an option needs a test, and so does each value of an enumeration.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator

import pytest

from hashell.editing.checks.ignored import ignored_settings
from hashelld.model.option import Option, OptionKind
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, NODE_ATTRIBUTES, OPERATION_ATTRIBUTES
from tests.build import configuration
from tests.sim.options.marked import PREFIX
from tests.tidy.sources import ROOT


TABLES = {"": CLUSTER_PROPERTIES, "meta ": META_ATTRIBUTES, "op ": OPERATION_ATTRIBUTES, "node ": NODE_ATTRIBUTES}
ROWS = [(place, option) for place, table in TABLES.items() for option in table]
IGNORED = [pytest.param(place, option, id=place + option.name) for place, option in ROWS if option.ignored]
MARKING = re.compile(r"mark\.option|@outcomes")
WITH_DAEMONS = ("sim", "e2e", "compare", "databases")
"""The folders whose tests run daemons."""


def needed(place: str, option: Option) -> Iterator[str]:
    if option.ignored is not None and not option.ignored.values:
        return
    yield from (place + name for name in (option.name, *option.aliases))
    if option.kind is OptionKind.ENUM:
        yield from (f"{place}{option.name}={value}" for value in option.values if not option.is_ignored(value))


def marked() -> set[str]:
    files = (path for folder in WITH_DAEMONS for path in (ROOT / "tests" / folder).rglob("test_*.py"))
    chosen = [str(path) for path in files if path.parent.name == "options" or MARKING.search(path.read_text())]
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "-p", "tests.sim.options.marked", *chosen]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True)
    return {line.removeprefix(PREFIX) for line in done.stdout.splitlines() if line.startswith(PREFIX)}


def test_each_option_has_a_test_or_is_declared_as_ignored() -> None:
    settings = marked()
    names = {setting.partition("=")[0] for setting in settings}
    wanted = {word for place, option in ROWS for word in needed(place, option)}
    assert sorted(wanted - settings - names) == [], "write a test, or set `ignored` in hashelld/model/options.py"
    assert sorted(names - wanted) == [], "a test is marked with an option that is unknown, or declared as ignored"


def warnings_of(place: str, setting: str) -> list[str]:
    statement = {"": "property", "meta ": "primitive web Dummy meta", "op ": "primitive web Dummy op start"}[place]
    return [found.message for found in ignored_settings(configuration(f"{statement} {setting}"))]


@pytest.mark.parametrize(("place", "option"), IGNORED)
def test_verify_warns_of_what_is_ignored_but_not_of_its_default(place: str, option: Option) -> None:
    assert option.ignored is not None
    opposite = "true" if option.default == "false" else "false"
    value = next(iter(option.ignored.values), opposite if option.kind is OptionKind.BOOLEAN else "77")
    (warning,) = warnings_of(place, f"{option.name}={value}")
    assert f"hashelld does not carry out {option.name}={value}: {option.ignored.why}" in warning
    assert warnings_of(place, f"{option.name}={option.default or '#default'}") == []
