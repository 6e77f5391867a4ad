"""The rules for the tests themselves: how their files import each other, and what they see of the machine."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.client.agents import InstalledAgents
from hashell.settings import KNOWN
from tests.isolation import isolated
from tests.tidy.sources import Module, modules, statements_of


pytestmark = pytest.mark.gate


def imported_test_files(module: Module) -> Iterator[tuple[int, str]]:
    """The line and the name of every test file that the module imports."""
    for statement in statements_of(module.tree):
        if isinstance(statement, ast.Import | ast.ImportFrom):
            names = [getattr(statement, "module", None) or "", *(alias.name for alias in statement.names)]
            yield from ((statement.lineno, name) for name in names if name.rpartition(".")[2].startswith("test_"))


def test_no_file_imports_a_test_file():
    """Shared steps and data stand in modules beside the tests, so that a test file can change or go by itself."""
    imports = [
        module.at(line, f"imports {name}") for module in modules("tests") for line, name in imported_test_files(module)
    ]
    assert not imports, "\n".join(imports)


def test_every_folder_is_a_package():
    folders = {module.path.parent for module in modules("tests")}
    assert [folder for folder in sorted(folders) if not (folder / "__init__.py").is_file()] == []


def test_the_settings_of_the_user_do_not_reach_the_tests(tmp_path: Path):
    variables = [preference.variable for preference in KNOWN.values()]
    variables += ["CIB_file", "OCF_ROOT", "HOME", "XDG_CONFIG_HOME", "EDITOR", "PAGER", "TZ", "LC_ALL", "COLUMNS"]
    environment = isolated(dict.fromkeys([*variables, "PATH", "HASHELL_KILL_SEED"], "theirs"), tmp_path)
    assert {name for name, value in environment.items() if value == "theirs"} == {"PATH", "HASHELL_KILL_SEED"}


def test_a_test_sees_no_installed_ocf_agents_unless_it_needs_them():
    assert InstalledAgents().providers() == ("hashell",)


@pytest.mark.needs("pacemaker:Dummy")
def test_a_test_sees_the_ocf_agents_of_the_packages_that_it_needs():
    agents = InstalledAgents()
    assert {agent.provider for agent in agents.agents("ocf")} == {"pacemaker", "hashell"}
    assert agents.metadata("ocf:pacemaker:Dummy") is not None
