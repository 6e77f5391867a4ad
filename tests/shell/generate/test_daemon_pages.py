"""hashelld.toml(5) and hashelld(8) are written by hand. They must describe all keys, commands and options."""

from __future__ import annotations

import argparse
import re
from pathlib import Path

import pytest

from hashelld import cli
from hashelld.config import arbiters, quorum_disk, tables


MAN = Path(__file__).resolve().parents[3] / "man"
TABLES = {
    "[node]": tables.NodeTable,
    "[cluster]": tables.ClusterTable,
    "[[nodes]]": tables.MemberTable,
    "[quorum]": tables.QuorumTable,
    "[quorum.ping]": arbiters.PingTable,
    "[watchdog]": tables.WatchdogTable,
    "[agents]": tables.AgentsTable,
    "[log]": tables.LogTable,
}
TABLES_OF_THEIR_OWN = {"ping"}


def rows(page: str, heading: str) -> dict[str, str]:
    """The first two columns of the table below a heading."""
    text = (MAN / page).read_text(encoding="utf-8").partition(f"\n{heading}\n")[2]
    section = re.split(r"^#", text, maxsplit=1, flags=re.MULTILINE)[0]
    return dict(re.findall(r"^\| `([^`]+)` \| (.*?) ?\|", section, flags=re.MULTILINE))


@pytest.mark.parametrize("table", TABLES)
def test_every_key_is_described(table):
    assert set(rows("hashelld.toml.5.md", f"### {table}")) == set(TABLES[table].__struct_fields__) - TABLES_OF_THEIR_OWN


def test_every_key_of_the_quorum_disk_is_described():
    assert set(rows("hashelld.toml.5.md", "### [quorum.disk]")) == set(quorum_disk.KEYS)


@pytest.mark.parametrize("table", TABLES)
def test_defaults_are_those_of_the_reader(table):
    told = rows("hashelld.toml.5.md", f"### {table}")
    kind = TABLES[table]
    fields = kind.__struct_fields__
    defaults = dict(zip(fields[len(fields) - len(kind.__struct_defaults__) :], kind.__struct_defaults__, strict=True))
    for key, default in defaults.items():
        if key in told and isinstance(default, str | int) and default not in ("", 0):
            assert f"`{default}`".replace("`True`", "`true`") in told[key], key


def test_every_command_and_option_of_the_daemon_is_described():
    parser = cli._parser()
    common = options_of(parser)
    assert options_in("## OPTIONS") == common
    (commands,) = (action for action in parser._actions if isinstance(action, argparse._SubParsersAction))
    text = (MAN / "hashelld.8.md").read_text(encoding="utf-8")
    for name, command in commands.choices.items():
        synopsis = re.search(rf"^#### {name}\n\n`{name}(.*)`$", text, flags=re.MULTILINE)
        assert synopsis is not None, name
        assert set(re.findall(r"--[\w-]+", synopsis[1])) == options_of(command) - common, name
    assert options_in("#### run") == options_of(commands.choices["run"]) - common


def options_of(parser: argparse.ArgumentParser) -> set[str]:
    return {name for action in parser._actions for name in action.option_strings if name.startswith("--")}


def options_in(heading: str) -> set[str]:
    return {name for term in rows("hashelld.8.md", heading) for name in re.findall(r"--[\w-]+", term)}
