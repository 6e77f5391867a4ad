"""The declarations know every option of the originals, and the manual agrees with them."""

from __future__ import annotations

import os
import re
import subprocess

import pytest

from hashell.grammar.bind import resolve
from hashell.grammar.words import split
from hashelld.agents.shims.options import HELP, VERSION, Known
from tests.needs import SYSTEM_PATH
from tests.shell.compat.walk.examples import EXAMPLES
from tests.shell.compat.walk.walk import declaration_of
from tests.tidy.sources import ROOT


OF_MANUALS = {
    "clusvcadm": "-e= -F -d= -r= -M= -R= -s= -Z= -U= -c= -m= -n= -l -S -u -q -v -h",
    "clustat": "-i= -I -l -m= -Q -s= -v -x -f -h",
    "cman_tool": "-h -V -d= -w -q -t= -n= -F= -a -f -e= -v= -r -S -D -c= -m= -p= -N= -k= -C= -X -P -A -2",
    "cl_status": "-m -n -p -v -h",
    "hb_standby": "--help",
    "hb_takeover": "--help",
    "corosync-quorumtool": "-s -m -l -a -p -v= -n= -e= -H -i -o= -f -h -V",
    "corosync-cfgtool": "-i= -s -n -b -R -L -k= -a= -h -H --force",
}
"""The options in the manuals of the programs that have no `--help-all`. `=` marks those with a value."""
INSTALLED = [name for name in EXAMPLES if name not in (*OF_MANUALS, "crm_master")]
_OPTION = re.compile(r"^ {1,2}(?:(-[^-\s]), )?(--[\w-]+)(=?)(?:\S*\s{2}|\S*\t|\S*$)", re.MULTILINE)


def unknown(known: Known, options: list[tuple[str, bool]]) -> list[str]:
    """The options that are neither refused with advice nor declared, or have a value and are declared as flags."""
    refused = {one for text in known.not_offered for one in text.split()}
    maybe = {one for text in known.maybe.values() for one in text.split()}
    kinds = {False: known.flags | known.valued, True: known.valued}
    return [
        spelling
        for spelling, has_value in options
        if spelling not in (*refused, *maybe, *(one for text in kinds[has_value].values() for one in text.split()))
    ]


@pytest.mark.parametrize("program", OF_MANUALS)
def test_each_option_in_the_original_manual_is_declared(program: str):
    options = [(word.removesuffix("="), word.endswith("=")) for word in OF_MANUALS[program].split()]
    assert unknown(declaration_of(program), options) == []


@pytest.mark.needs("crm_mon")
@pytest.mark.parametrize("program", INSTALLED)
def test_each_option_of_the_installed_original_is_declared(program: str):
    environment = {**os.environ, "PATH": SYSTEM_PATH, "LC_ALL": "C"}
    asks = ([program, word] for word in ("--help-all", "--help"))
    text = "".join(
        subprocess.run(ask, env=environment, capture_output=True, text=True, check=False).stdout for ask in asks
    )
    found = [(one, bool(value)) for *spellings, value in _OPTION.findall(text) for one in spellings if one]
    assert len(found) > 10
    assert unknown(declaration_of(program), [one for one in found if not one[0].startswith("--help-")]) == []


@pytest.mark.parametrize("program", EXAMPLES)
def test_each_advice_names_a_command_of_hashell(program: str):
    for advice in declaration_of(program).not_offered.values():
        for line in re.findall(r"hashell ((?:(?!tells|or)[a-z][a-z_-]* ?){1,2})", advice):
            target = resolve(line, split(line), "")
            assert target.command is not None or target.level, advice


@pytest.mark.parametrize("program", [name for name in EXAMPLES if name != "crm_master" and not name.startswith("hb_")])
def test_the_manual_lists_what_is_carried_out(program: str):
    known = declaration_of(program)
    manual = (ROOT / "man" / "hashell-pacemaker.7.md").read_text()
    commands, options = re.findall(rf"^\| `{program}` \|(.*)\|(.*)\|$", manual, re.MULTILINE)[0]
    assert set(re.findall("`(.*?)`", commands)) == {known.shown(name) for name in known.commands if name}
    read = {name for one in known.commands.values() for name in one.reads} - {HELP, VERSION, *known.commands}
    assert set(re.findall("`(.*?)`", options)) == set(map(known.shown, read))
