"""Files on which lines of pcs show something, and what such a line prints."""

from __future__ import annotations

import io
import json
import shlex
import subprocess
from collections.abc import Iterable
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

from hashell.language.lower import read_cib
from hashell.main import main
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write import write_xml
from hashelld.cib.xml.write_status import written_view
from tests.labs.loopback import Ran
from tests.shell.compat.pacemaker.scene import view_of
from tests.shell.compat.pcs.lines import CASES


SHOWN = CASES / "shown"
RICH = (SHOWN / "rich.crm").read_text(encoding="utf-8")
"""Something of everything that pcs has words for."""


def configured(folder: Path, text: str = RICH, name: str = "cib.xml") -> Path:
    """A CIB file with this configuration."""
    path = folder / name
    path.write_text(write_xml(read_cib(text)[0]), encoding="utf-8")
    return path


def recorded(folder: Path, scene: str) -> Path:
    """A CIB file with the status of this cluster."""
    path = folder / "status.xml"
    path.write_text(text_of(written_view(view_of(scene))), encoding="utf-8")
    return path


def pcs(file: Path, line: str) -> Ran:
    """Run a line of pcs on the file."""
    with redirect_stdout(io.StringIO()) as out, redirect_stderr(io.StringIO()) as err:
        code = main(["pcs", "-f", str(file), *shlex.split(line)])
    return Ran(code, out.getvalue(), err.getvalue())


def check_transcript(name: str, file: Path, *, rewrite: bool) -> None:
    """Each line of the case file that begins with `$ pcs` is followed by what it prints."""
    expected = (SHOWN / name).read_text(encoding="utf-8")
    found = ""
    for line in (one for one in expected.splitlines() if one.startswith("$ pcs ")):
        ran = pcs(file, line.removeprefix("$ pcs "))
        failure = " ".join((f"! {ran.code}", *ran.err.splitlines()[:1])) + "\n" if ran.code else ""
        found += f"{line}\n{ran.out}{failure}"
    if rewrite:
        (SHOWN / name).write_text(found, encoding="utf-8")
    assert found == (SHOWN / name).read_text(encoding="utf-8")


def by_original(lines: Iterable[tuple[Path, list[str]]], env: dict[str, str] | None = None) -> list[Ran]:
    """Run the installed pcs on each file with its words, in this order."""
    given = json.dumps([["-f", str(file), *words] for file, words in lines])
    program = ["/usr/bin/python3", "-I", Path(__file__).with_name("original.py")]
    return [Ran(*ended) for ended in json.loads(subprocess.check_output(program, input=given, text=True, env=env))]
