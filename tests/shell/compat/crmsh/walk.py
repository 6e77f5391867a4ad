"""Adds words to working lines of `crm`, and finds those that are accepted but have no effect."""

from __future__ import annotations

import io
import os
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import chdir, redirect_stderr, redirect_stdout
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.shadow import FileShadows
from hashell.compat.crmsh.declared import Row
from hashell.compat.crmsh.lines import finish, run
from hashell.compat.crmsh.table import ROWS
from hashell.grammar.bind import resolve
from hashell.grammar.spellings import SPELLINGS
from hashell.grammar.words import split
from hashell.session.intent import is_change
from hashell.session.options import Options
from hashelld.wire.client import MakeCommit
from tests.shell.memory import WEB, Shell


CLUSTER: Final = f"""{WEB}
primitive spare ocf:test:Dummy meta target-role=Stopped owner=me
primitive idle ocf:test:Dummy meta target-role=Stopped
"""
ARGUMENTS: Final = ("node2", "idle", "PT1H", "7", "surplus")
"""They stand for the placeholders in a usage: a node, a resource, a lifetime, a number, and anything else."""


class Outcome(msgspec.Struct, frozen=True):
    """Whether a line succeeded, what it printed, and all that it left behind."""

    is_good: bool
    printed: str
    state: tuple[object, ...]


def outcome(lines: Iterable[str], folder: Path, rows: Mapping[str, Row] = ROWS) -> Outcome:
    """Run lines on a new cluster, in an empty folder. All but the last one prepare it."""
    *before, last = lines
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    (folder / "more.crm").write_text("primitive more ocf:test:Dummy\n")
    shadows = FileShadows(folder / "own", folder / "files")
    shell = Shell(CLUSTER, options=Options(yes=True, is_script=True, tells_effects=False), shadows=shadows)
    shell.programs.filters["cat"] = lambda text: print(text) or text
    environment, out, err = dict(os.environ), io.StringIO(), io.StringIO()
    os.environ["XDG_CONFIG_HOME"] = str(folder)
    try:
        with chdir(folder), redirect_stdout(out), redirect_stderr(err):
            assert all(run(shell.session, line) for line in before), err.getvalue()
            start = out.tell()
            is_good = all([run(shell.session, last, rows=rows), finish(shell.session)])
        changes = [one for one in shell.client.asked if is_change(one) and not isinstance(one, MakeCommit)]
        files = sorted(str(path) for path in folder.rglob("*") if path.is_file())
        texts = [path.read_text() for path in sorted(folder.rglob("*")) if path.suffix in (".crm", ".s", ".t", ".out")]
        session = shell.session
        settings = (session.shadow, session.window, session.lasting_options.wait, dict(os.environ))
        state = (shell.client.cib, changes, shell.programs.ran, files, texts, settings)
    finally:
        for name in os.environ.keys() - environment.keys():
            del os.environ[name]
        os.environ.update(environment.items() - os.environ.items())
    return Outcome(is_good, out.getvalue()[start:] + err.getvalue(), state)


def faults(
    path: str, lines: tuple[str, ...], words: Iterable[str], folder: Path, rows: Mapping[str, Row] = ROWS
) -> Iterator[str]:
    """What is wrong with a command. The last of `lines` is its shortest use; each of `words` is put first and last."""
    *before, line = lines
    untouched = outcome([*before, "# nothing"], folder, rows).state
    plain = outcome(lines, folder, rows)
    if not plain.is_good and plain.state != untouched:
        yield f"{line}: fails after it has changed something"
    given = line.removeprefix(path)
    for word in dict.fromkeys((*words, *ARGUMENTS)):
        for longer in dict.fromkeys((f"{path} {word}{given}", f"{line} {word}")):
            found = outcome([*before, longer], folder, rows)
            if not found.is_good and found.state != untouched:
                yield f"{longer}: is refused after it has changed something"
            elif found.is_good and found == plain and not _is_harmless(line, word):
                yield f"{longer}: '{word}' has no effect"


def _is_harmless(line: str, word: str) -> bool:
    command = resolve(line, split(line), "").command
    return command is not None and SPELLINGS.get(command.path, {}).get(word) == ""
