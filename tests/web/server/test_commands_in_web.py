"""Commands that somebody in a browser may run touch nothing on this machine: Python itself tells what they open."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN, FOLDER
from hashell.grammar.registry import all_commands
from hashell.web import actions
from tests.shell.lines import LINES
from tests.shell.memory import MemoryClient, TestAgents


IN_WEB = [one.path for one in all_commands() if one.in_web]
TOUCHES = ("open", "os.", "shutil.", "socket.connect", "subprocess.", "tempfile.")
HARMLESS = ("os.putenv", "os.unsetenv", "os.walk")
OWN_MEMORY = ("/proc/self/statm",)
"""The bound on a plan's memory reads this, at moments that a timer chooses."""


class Guard:
    """Notes what the interpreter reports while it watches. A hook cannot be removed, so there is one for all tests."""

    def __init__(self) -> None:
        self.seen: list[str] | None = None
        sys.addaudithook(self._on_event)

    def _on_event(self, name: str, arguments: tuple[object, ...]) -> None:
        if self.seen is not None and name.startswith(TOUCHES) and name not in HARMLESS and arguments[:1] != OWN_MEMORY:
            # Which of the two calls pathlib lists a directory with depends on the version of Python.
            self.seen.append(f"{name.replace('scandir', 'listdir')} {arguments[:1]}")

    @contextmanager
    def watching(self) -> Iterator[list[str]]:
        self.seen = seen = []
        try:
            yield seen
        finally:
            self.seen = None


GUARD = Guard()


def run(lines: tuple[str, ...]) -> list[bool]:
    client = MemoryClient()
    return [actions.run(client, (line,), confirmed="node2", agents=TestAgents()).result.is_done for line in lines]


@pytest.mark.parametrize("path", IN_WEB)
def test_a_command_in_web_touches_no_file_and_starts_no_program(path: str) -> None:
    assert all(run(LINES[path])), "the first run also imports what the command needs"
    with GUARD.watching() as seen:
        run(LINES[path])
    recipes = [f"os.listdir {(BUILT_IN,)}", f"os.listdir {(FOLDER,)}", f"open {(f'{BUILT_IN}/service.crm',)}"]
    assert seen == (recipes if path == "script run" else [])


def test_the_guard_sees_files_and_programs() -> None:
    with GUARD.watching() as seen, open("/dev/null"):  # noqa: PTH123 - this is what is looked for
        pass
    assert seen == ["open ('/dev/null',)"]
