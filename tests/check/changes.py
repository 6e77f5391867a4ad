"""Which files have changed, and which tests they can reach.

A test reaches what it imports, what that imports or names as a module, and the data files that any of them names. A
test that starts programs reaches ours, too. The shell finds its commands in a table, so every test of the shell reaches
all of them. That would be too many for the slow tests: these reach only the commands that they name.
"""

from __future__ import annotations

import ast
import re
import subprocess
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from pathlib import PurePosixPath
from typing import Final

import msgspec

from tests.tidy.sources import OURS, ROOT, Module, imports_of, is_ours, is_within, modules, nodes_of


OF_EVERY_TEST: Final = ("pyproject.toml", "tests/conftest.py", "tests/isolation.py", "tests/needs.py", "tests/sizes.py")
OF_EVERY_FILE: Final = "tests.tidy"
"""These tests read all files."""
PROGRAMS: Final = (
    *("hashell.__main__", "hashelld.__main__", "hashell.packaging.__main__"),
    *("hashell.compat.__main__", "hashell.compat.pacemaker.__main__", "hashell.familiar", "hashell.crm_commands"),
    *("hashelld.io.addresses.program", "hashelld.io.agents.asking"),
)
"""Where our programs, and the scripts of agents and tools, begin."""
COMMAND_TABLES: Final = ("hashell.grammar.registry", "hashell.grammar.index")
_COMMAND: Final = re.compile(r"^(\S+) (\S+) (hashell\.commands\.\S+)$", flags=re.MULTILINE)
_MODULE: Final = re.compile(r"\b(?:hashelld?|tests)(?:\.\w+)+")
_ANY_BELOW: Final = re.compile(r'import_module\(f"([\w.]+\.)\{')
_WORD: Final = re.compile(r"[\w.@-]+")


class Unknown(Exception):
    """Git cannot say what has changed."""


class Reached(msgspec.Struct, frozen=True):
    """Files of tests, by their path."""

    files: tuple[str, ...]
    in_real_time: tuple[str, ...]
    """Those of them whose slow tests are reached, too."""


def last_landing() -> str:
    """The last commit that the upstream branch has, too; without such a branch, the last commit."""
    try:
        return _git("merge-base", "HEAD", "@{upstream}").strip()[:8]
    except Unknown:
        return "HEAD"


def files_since(commit: str) -> tuple[str, ...]:
    """The files that differ from a commit, with new and deleted ones."""
    tracked = _git("diff", "--name-only", "--no-renames", "-z", "--end-of-options", commit, "--")
    new = _git("ls-files", "--others", "--exclude-standard", "-z")
    return tuple(sorted({*tracked.split("\0"), *new.split("\0")} - {""}))


def reached_by(paths: Iterable[str]) -> Reached:
    """The tests that a change of these files can make fail."""
    changed = frozenset(paths)
    if not changed:
        return Reached((), ())
    tests = _tests()
    if changed.intersection(OF_EVERY_TEST):
        return Reached(tuple(tests.values()), tuple(tests.values()))
    touched = {name for path in changed for name in _modules_of(path)}
    reached = [test for test in tests if is_within(test, OF_EVERY_FILE) or touched & _reach(test, _used_by)]
    slow = [test for test in reached if touched & _reach(test, _used_by_name)]
    return Reached(tuple(tests[test] for test in reached), tuple(tests[test] for test in slow))


def _git(*words: str) -> str:
    try:
        done = subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        raise Unknown("--changed needs git") from None
    if done.returncode:
        raise Unknown(f"git cannot say what has changed: {done.stderr.strip()}")
    return done.stdout


def _modules_of(path: str) -> set[str]:
    """A module itself; for a module that is gone, and for any other file, the modules that may read it."""
    file = PurePosixPath(path)
    if file.suffix != ".py":
        return _readers_of(file)
    name = ".".join(file.with_suffix("").parts).removesuffix(".__init__")
    if name in _modules():
        return {name}
    package, _, last = name.rpartition(".")
    imported = re.compile(rf"\b{re.escape(name)}\b|from {re.escape(package)} import \(?[\w\s,]*\b{last}\b")
    return {other for other, module in _modules().items() if imported.search(module.text)}


def _readers_of(file: PurePosixPath) -> set[str]:
    """The modules that name the file, or one of its folders that holds only data; else those beside it."""
    package = next((up for up in file.parents if (ROOT / up / "__init__.py").exists()), PurePosixPath())
    folders = file.relative_to(package).parts[:-1][:2]
    named = {name for name in _modules() if file.name in _words(name) or (folders and _words(name) >= {*folders})}
    if not package.parts:  # The manual, the completions and the like: the product only mentions them.
        return {name for name in _modules() if not is_ours(name) and {file.name, file.parts[0]} & _words(name)}
    return named or {name for name, module in _modules().items() if module.path.is_relative_to(ROOT / package)}


@cache
def _reach(start: str, used_by: Callable[[str], frozenset[str]]) -> frozenset[str]:
    found, waiting = {start}, [start]
    while waiting:
        new = used_by(waiting.pop()) - found
        found |= new
        waiting += new
    return frozenset(found)


@cache
def _used_by(name: str) -> frozenset[str]:
    """The modules that a module imports, names or starts, with its packages."""
    module = _modules()[name]
    used = {imported.name for imported in imports_of(module)} | set(_packages_of(name))
    for named in _MODULE.findall(_strings(name)):
        used |= {named, f"{named}.__main__"}
    for package in _ANY_BELOW.findall(module.text):
        used |= {other for other in _modules() if other.startswith(package)}
    if not is_ours(name):
        used |= {f"{package}.conftest" for package in _packages_of(name) if package != "tests"}
        used |= set(PROGRAMS if "sys.executable" in module.text else ())
    return frozenset(used & _modules().keys())


@cache
def _used_by_name(name: str) -> frozenset[str]:
    """The same, but of the shell's commands only those that a test names, or all if it walks over them."""
    if name in COMMAND_TABLES:
        return frozenset(used for used in _used_by(name) if not is_within(used, "hashell.commands"))
    if is_ours(name):
        return _used_by(name)
    words, is_walk = {"-", *_words(name)}, "all_commands" in _modules()[name].text
    named = {module for level, command, module in _commands() if is_walk or {level, command} <= words}
    return _used_by(name) | (named & _modules().keys())


def _packages_of(name: str) -> Iterator[str]:
    while name := name.rpartition(".")[0]:
        yield name


@cache
def _modules() -> dict[str, Module]:
    return {module.name: module for module in modules(*OURS, "tests")}


@cache
def _tests() -> dict[str, str]:
    """The names and paths of the files with tests."""
    return {module.name: module.file for module in modules("tests") if module.path.name.startswith("test_")}


@cache
def _commands() -> list[tuple[str, str, str]]:
    """Level, name and module. They are read as text, because the changed shell may not load."""
    return _COMMAND.findall(_modules()["hashell.grammar.index"].text)


@cache
def _strings(name: str) -> str:
    """The strings of a module, without its docstrings."""
    nodes = nodes_of(name)
    remarks = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and id(node) not in remarks)
    return "\n".join(node.value for node in constants if isinstance(node.value, str))


@cache
def _words(name: str) -> frozenset[str]:
    return frozenset(_WORD.findall(_strings(name)))
