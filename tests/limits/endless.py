"""Feeds endless input to every command and program. The lines come from the tables of their commands.

Each place for a path gets a huge file, a folder of huge files, and `-`; standard input never ends. All of that is more
than the cap on memory, so whoever reads it whole fails here.
"""

from __future__ import annotations

import io
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import redirect_stderr, redirect_stdout
from itertools import product
from pathlib import Path

from hashell import main as shell
from hashell.client.shadow import FileShadows
from hashell.compat import dispatch
from hashell.compat.pacemaker import run as pacemaker
from hashell.compat.pcs.table import rows
from hashell.compat.programs import PROGRAMS
from hashell.errors import HashellError
from hashell.grammar.registry import Command, Parameter, all_commands
from hashell.language.lower import read_cib
from hashelld import cli as daemon
from hashelld.agents.shims import SHOWN
from hashelld.cib.xml.write import write_xml
from tests.limits.capped import MEMORY_BYTES, capped
from tests.shell.compat.walk.walk import declaration_of
from tests.shell.memory import WEB, Shell


HUGE, FOLDER, SMALL = "huge", "folder", "small.xml"
IN_FOLDER = ("hashelld.toml", "cluster.key", "corosync.conf", "cluster.conf", "keepalived.conf", "ha.cf", "crm_mon")
SERVERS = {"web"}
"""They would go on serving. Their files are certificates, which OpenSSL reads."""
_READS = re.compile(r"(?<!pid-)file|pipe|stdin")
"""The options of other clusters' programs that name their input."""

Line = tuple[str, ...]


def lines_of(command: Command) -> Iterator[Line]:
    """One place at a time gets the input. The other words are those of the command's examples, or its choices."""
    name = tuple(f"{command.level} {command.name}".split())
    places = [one for one in command.parameters if one.kind.is_path]
    # The commands for whole clusters change nothing, and do not look at the files of this machine.
    safely = ("--dry-run",) if command.changes and command.level == "cluster" else ()
    safely += ("--dir", FOLDER) if any(one.name == "dir" for one in places) else ()
    for place, source in product(places, (HUGE, FOLDER, "-")):
        last = -1 if place.is_option else command.positionals.index(place)
        wanted = [one for at, one in enumerate(command.positionals) if at <= last or not one.is_optional]
        choices = [
            [source] if one is place else words_for(command, one, len(name) + at) for at, one in enumerate(wanted)
        ]
        option = (f"--{place.name}", source) if place.is_option and place.name != "dir" else ()
        yield from ((*name, *words, *option, *safely) for words in product(*choices) if "pacemaker" not in words)


def words_for(command: Command, parameter: Parameter, at: int) -> list[str]:
    shown = {words[at] for words in map(str.split, command.examples) if at < len(words) and words[at].isalpha()}
    return sorted(shown.union(one.text for one in parameter.kind.words)) or ["node9=127.0.0.1"]


def lines_of_program(name: str) -> Iterator[Line]:
    if name == "crm":
        yield from (("-f", HUGE), ("-f", "-"), (), ("configure", "load", "update", HUGE), ("cib", "import", HUGE))
    elif name == "crm_diff":
        yield from (("--original", HUGE, "--new", SMALL), ("--original", SMALL, "--new", HUGE))
    elif name == "pcs":
        yield ("-f", HUGE, "status")
        for row in (row for row in rows() if row.function and "FILE" in row.arguments and row.path != "cluster report"):
            yield (*row.path.split(), HUGE)
            yield from (
                (*row.path.split(), SMALL, f"{key}={HUGE}") for key in re.findall(r"([\w-]+)=FILE", row.arguments)
            )
    else:
        known = declaration_of(name)
        inputs = [option for option in known.spellings if _READS.search(known.shown(option))]
        for command, option, source in product(known.commands, inputs, (HUGE, "-")):
            if known.takes(command, option):
                value = (source,) if option not in known.flags else ()
                if command in (option, known.usual):
                    before = ()
                elif command in known.valued:
                    before = (known.shown(command), SMALL)
                else:
                    before = (known.shown(command),)
                yield (*before, known.shown(option), *value)


def prepare(folder: Path) -> None:
    """The huge files are holes, which take no room."""
    (folder / FOLDER).mkdir(exist_ok=True)
    for path in (folder / HUGE, *(folder / FOLDER / name for name in IN_FOLDER)):
        with path.open("wb") as file:
            file.truncate(2 * MEMORY_BYTES)
    (folder / SMALL).write_text(write_xml(read_cib(WEB)[0]))


def said_by(run: Callable[[Line], object], line: Line, folder: Path) -> str:
    """In a process of its own. It has no daemon, and works on a file."""
    prepare(folder)
    os.chdir(folder)
    os.environ.update(CIB_file=SMALL, CIB_shadow_dir=str(folder), HASHELL_SOCKET=str(folder / "none"))
    said = io.TextIOWrapper(io.BytesIO(), write_through=True)
    with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as endless, redirect_stdout(said), redirect_stderr(said):
        os.dup2(endless.stdout.fileno(), 0)
        sys.stdin = os.fdopen(0, closefd=False)
        try:
            run(line)
        except (HashellError, SystemExit) as refusal:
            print(refusal)
        finally:
            endless.kill()
    return said.buffer.getvalue().decode(errors="replace")


def in_shell(line: Line) -> None:
    """The cluster is in memory, and no programs are run."""
    Shell(answers=True, shadows=FileShadows(Path("shadows"))).run(" ".join(line))


def as_program(line: Line) -> None:
    if line[0] in ("hashell", "hashelld"):
        (shell if line[0] == "hashell" else daemon).main(list(line[1:]))
    elif line[0] == "pcs":
        shell.main(list(line))
    elif line[0] in SHOWN:
        sys.argv = ["compat", os.environ["HASHELL_SOCKET"], *line]
        pacemaker.main()
    else:
        sys.argv = ["compat", *line]
        dispatch.main()


def all_said(run: Callable[[Line], object], lines: list[Line], folder: Path) -> dict[Line, str]:
    return {line: said_by(run, line, folder) for line in lines}


def check(run: Callable[[Line], object], lines: list[Line], folder: Path) -> None:
    for line, said in capped(all_said, run, lines, folder).items():
        print(line, said[-200:])
        assert not re.search("MemoryError|internal error|Traceback|out of memory", said), (line, said[:500])
        assert len(said) < 100_000, line


COMMANDS = {
    f"{one.level} {one.name}".strip(): lines
    for one in all_commands()
    if one.name not in SERVERS and (lines := list(dict.fromkeys(lines_of(one))))
}
OF_PROGRAMS = {
    "hashell": [("--cib", HUGE, "status"), ("-f", HUGE), ("-f", "-"), (), ("configure",)],
    "hashelld": [("check", HUGE), ("run", "--config", HUGE)],
} | {one.name: lines for one in PROGRAMS if (lines := list(dict.fromkeys(lines_of_program(one.name))))}
