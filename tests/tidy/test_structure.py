"""The structure of the source: no import cycles of files or folders, and no large files or folders."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterator, Mapping
from graphlib import CycleError, TopologicalSorter

from tests.tidy.sources import OURS, Module, imports_of, is_ours, modules, nodes_of


FILES_IN_A_FOLDER_MAX = 30
LINES_IN_A_FILE_MAX = 600


def needed_by(module: Module) -> set[str]:
    """All our modules that this one imports: at its top, inside functions, for types, and by `import_module`."""
    names = {found.name for found in imports_of(module) if is_ours(found.name)} | set(named_in_calls(module))
    return names - {module.name, *OURS}


def named_in_calls(module: Module) -> Iterator[str]:
    for node in nodes_of(module.name):
        if isinstance(node, ast.Call) and ast.unparse(node.func) in ("import_module", "importlib.import_module"):
            yield from (given.value for given in node.args if isinstance(given, ast.Constant))


def cycle_in(graph: Mapping[str, set[str]]) -> str:
    """One cycle, as `a -> b -> a`; empty if there is none."""
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return " -> ".join(reversed(error.args[1]))
    return ""


def unit_of(module: str, folders: Counter[str]) -> str:
    """The folder of a file. A file beside folders is its own unit: some folders may use it, and it may use others."""
    folder = module.rpartition(".")[0]
    has_folders = any(other.startswith(f"{folder}.") for other in folders)
    return module if has_folders else folder


def test_a_cycle_is_found():
    assert cycle_in({"a": {"b"}, "b": {"c"}, "c": {"b"}}) in ("b -> c -> b", "c -> b -> c")
    assert not cycle_in({"a": {"b"}, "b": set()})


def test_no_import_cycles_of_files():
    assert not cycle_in({module.name: needed_by(module) for module in modules()})


def test_no_import_cycles_of_folders():
    folders = Counter(module.name.rpartition(".")[0] for module in modules())
    graph: dict[str, set[str]] = {}
    for module in modules():
        unit = unit_of(module.name, folders)
        graph.setdefault(unit, set()).update({unit_of(name, folders) for name in needed_by(module)} - {unit})
    assert not cycle_in(graph)


def test_folders_are_small():
    folders = Counter(
        str(module.path.parent) for module in modules(*OURS, "tests") if module.path.name != "__init__.py"
    )
    large = [f"{folder}: {count} files" for folder, count in folders.items() if count > FILES_IN_A_FOLDER_MAX]
    assert not large, "\n".join(large)


def test_files_are_short():
    long = [
        module.at(count, f"longer than {LINES_IN_A_FILE_MAX} lines")
        for module in modules(*OURS, "tests")
        if (count := module.text.count("\n")) > LINES_IN_A_FILE_MAX
    ]
    assert not long, "\n".join(long)
