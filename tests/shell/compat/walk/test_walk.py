"""Each option of each command is refused before anything changes, or harmless, or changes the outcome."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.compat.programs import PROGRAMS
from tests.shell.compat.walk.examples import EXAMPLES, SHOWN_ELSEWHERE
from tests.shell.compat.walk.walk import Walk, declaration_of


pytestmark = pytest.mark.usefixtures("folder")


def test_all_programs_and_commands_have_examples():
    assert {one.name for one in PROGRAMS} - set(EXAMPLES) == {"crm", "pcs"}, "these two have walks of their own"
    for program, examples in EXAMPLES.items():
        assert set(examples.lines) == set(declaration_of(program).commands), program


@pytest.mark.parametrize("program", EXAMPLES)
def test_the_declaration_names_only_options_that_exist(program: str):
    known = declaration_of(program)
    spellings = [one for text in (*known.spellings.values(), *known.not_offered) for one in text.split()]
    assert len(spellings) == len(set(spellings))
    for command in known.commands.values():
        assert {*command.reads, *command.harmless, *known.harmless} <= set(known.spellings)
        assert all((*command.harmless.values(), *known.harmless.values())), "each harmless option has its reason"


@pytest.mark.gate
@pytest.mark.parametrize("program", EXAMPLES)
def test_what_a_command_does_not_declare_is_refused(folder: Path, program: str):
    known = declaration_of(program)
    walk = Walk(folder, program, known, EXAMPLES[program])
    assert [fault for command in known.commands for fault in walk.not_refused(command)] == []


@pytest.mark.release
@pytest.mark.parametrize("program", EXAMPLES)
def test_what_a_command_declares_has_an_effect_or_is_harmless(folder: Path, program: str):
    known, elsewhere = declaration_of(program), SHOWN_ELSEWHERE.get(program, {})
    walk = Walk(folder, program, known, EXAMPLES[program])
    commands = [name for name in known.commands if name not in elsewhere]
    assert [(name, one) for name in commands for one in walk.without_effect(name, but=elsewhere)] == []
    assert [line for name in commands for line in walk.not_harmless(name)] == []


def test_the_walk_finds_an_option_that_is_declared_and_left_unread(folder: Path):
    known = declaration_of("crm_resource")
    untrue = replace(known.commands["locate"], reads=("resource", "node", "quiet"))
    walk = Walk(folder, "crm_resource", replace(known, commands={"locate": untrue}), EXAMPLES["crm_resource"])
    assert list(walk.without_effect("locate")) == ["node"]


def test_the_walk_finds_an_option_that_passes_without_being_declared(folder: Path):
    known = declaration_of("crmadmin")
    walk = Walk(folder, "crmadmin", replace(known, harmless={}), EXAMPLES["crmadmin"])
    assert {fault.split()[2] for fault in walk.not_refused("dc")} == {"--verbose:", "-V:", "--timeout", "-t"}
