"""The daemon's reference is written by hand. It must describe all keys, device parameters, commands and options."""

from __future__ import annotations

import argparse
import re
from pathlib import Path

import pytest

from hashell.compat.pcs.resources.agents import _FENCER
from hashelld import cli
from hashelld.config import arbiters, quorum_disk, tables
from hashelld.model.agents.device import ASKS_CLUSTER
from hashelld.takeover.devices import AT_ONCE_DEFAULT, TRIES_DEFAULT
from tests.tidy.sources import modules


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
DEVICE_ACTIONS = ("reboot", "off", "on", "list", "status", "monitor")
NOT_FOR_USERS = {
    ASKS_CLUSTER,  # The daemon sets it.
    "pcmk_external_ip",  # Only left out of digests, as in Pacemaker.
    "pcmk_off_cmd",  # An old spelling, which is converted.
    "pcmk_rc_ok",  # A result of crm_error.
}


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


def test_every_parameter_of_fencing_devices_is_described():
    """The source spells a name out, or formats an action into it. The list for pcs is built from other parts."""
    name = re.compile(r"pcmk_(?:[a-z]+|\{\w+\})(?:_[a-z]+)*(?![\w{])")
    found = {re.sub(r"\{\w+\}", "ACTION", one) for module in modules() for one in name.findall(module.text)}
    known = for_each_action(found - NOT_FOR_USERS - {"pcmk_ACTION"}) | _FENCER
    assert for_each_action(set(rows("hashell-configure.7.md", "## DEVICE PARAMETERS"))) == known


def test_defaults_of_fencing_devices_are_those_of_the_fencer():
    defaults = rows("hashell-configure.7.md", "## DEVICE PARAMETERS")
    assert defaults["pcmk_action_limit"] == f"`{AT_ONCE_DEFAULT}`"
    assert defaults["pcmk_ACTION_retries"] == f"`{TRIES_DEFAULT}`"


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


def for_each_action(names: set[str]) -> set[str]:
    return {name.replace("ACTION", action) for name in names for action in DEVICE_ACTIONS}


def options_of(parser: argparse.ArgumentParser) -> set[str]:
    return {name for action in parser._actions for name in action.option_strings if name.startswith("--")}


def options_in(heading: str) -> set[str]:
    return {name for term in rows("hashelld.8.md", heading) for name in re.findall(r"--[\w-]+", term)}
