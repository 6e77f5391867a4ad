"""The structure of the source: a closed top level, no import cycles of files or folders, and no large files."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from graphlib import CycleError, TopologicalSorter

import pytest

from tests.tidy.sources import OURS, ROOT, Module, imports_of, is_ours, modules


pytestmark = pytest.mark.gate

FOLDERS_OF_THE_SHELL_MAX = 18
LINES_IN_A_FILE_MAX = 600
TOP_LEVEL = {
    *("pyproject.toml", "README.md", "CHANGELOG.md", "LICENSE", ".gitignore", ".ci"),
    *("hashell", "hashelld", "completions", "man", "tests"),
}


def needed_by(module: Module) -> set[str]:
    """All our modules that this one imports: at its top, inside functions, and for types."""
    return {imported.name for imported in imports_of(module) if is_ours(imported.name)} - {module.name, *OURS}


def cycle_in(graph: Mapping[str, set[str]]) -> str:
    """One cycle, as `a -> b -> a`; empty if there is none."""
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return " -> ".join(reversed(error.args[1]))
    return ""


def neighbours(importer: str, imported: str) -> tuple[str, str]:
    """The two files or folders, side by side in one folder, that an import connects.

    A folder's own `__init__` counts as a file in it.
    """
    upper, lower = (*importer.split("."), "__init__"), (*imported.split("."), "__init__")
    depth = next(at for at, (left, right) in enumerate(zip(upper, lower, strict=False)) if left != right) + 1
    return ".".join(upper[:depth]), ".".join(lower[:depth])


def test_an_import_connects_the_parts_of_the_innermost_common_folder():
    assert neighbours("p.a.deep.file", "p.b.file") == ("p.a", "p.b")
    assert neighbours("p.a.deep.file", "p.a.file") == ("p.a.deep", "p.a.file")
    assert neighbours("p.a.file", "p.a") == ("p.a.file", "p.a.__init__")


def test_a_cycle_is_found():
    assert cycle_in({"a": {"b"}, "b": {"c"}, "c": {"b"}}) in ("b -> c -> b", "c -> b -> c")
    assert not cycle_in({"a": {"b"}, "b": set()})


def test_no_import_cycles_of_files():
    assert not cycle_in({module.name: needed_by(module) for module in modules()})


def test_no_import_cycles_of_folders_at_any_depth():
    graph: dict[str, set[str]] = {}
    for module in modules():
        for name in needed_by(module):
            upper, lower = neighbours(module.name, name)
            graph.setdefault(upper, set()).add(lower)
    assert not cycle_in(graph)


def test_the_top_level_of_the_shell_is_closed():
    """A feature is a subfolder. A file or folder that `ORDER` does not list fails in test_layers."""
    folders = {module.name.split(".")[1] for module in modules("hashell") if module.path.parent != ROOT / "hashell"}
    assert len(folders) <= FOLDERS_OF_THE_SHELL_MAX, sorted(folders)


def test_files_are_short():
    long = [
        module.at(count, f"longer than {LINES_IN_A_FILE_MAX} lines")
        for module in modules(*OURS, "tests")
        if (count := module.text.count("\n")) > LINES_IN_A_FILE_MAX
    ]
    assert not long, "\n".join(long)


@pytest.mark.needs("git")
def test_no_stray_file_is_committed_at_the_top():
    if not (ROOT / ".git").exists():
        pytest.skip("this is not a checkout")
    listed = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert {path.partition("/")[0] for path in listed.splitlines()} == TOP_LEVEL
