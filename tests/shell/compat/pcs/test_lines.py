"""What lines of pcs make of a configuration, and how wrong ones are refused."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from hashell.main import main
from tests.shell.compat.pcs.lines import BEFORE, CASES, effect, meaning, typed, words_of
from tests.shell.compat.pcs.shown import by_original


def carried_out(line: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> str:
    """A line with its effect below it or, if it is refused, the message."""
    cib = tmp_path / "cib.xml"
    shutil.copy(BEFORE, cib)
    code = main(["pcs", "-f", str(cib), *words_of(line)])
    told = capsys.readouterr().err
    if code == 0:
        return "\n".join((line, *(f"  {one}" for one in effect(cib)), ""))
    assert cib.read_bytes() == BEFORE.read_bytes(), f"{line} was refused, but changed something"
    return "\n".join((line, f"  ! {told.splitlines()[0]}", ""))


def check(name: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], *, rewrite: bool) -> None:
    found = "\n".join(carried_out(line, tmp_path, capsys) for line in typed(name))
    if rewrite:
        (CASES / name).write_text(found, encoding="utf-8")
    assert found == (CASES / name).read_text(encoding="utf-8")


@pytest.mark.gate
@pytest.mark.parametrize("name", ["resources.txt", "constraints.txt", "others.txt", "words.txt"])
def test_lines(name: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], rewrite: bool):
    check(name, tmp_path, capsys, rewrite=rewrite)


@pytest.mark.needs("heartbeat:IPaddr2", "pacemaker:Stateful", "fence_ipmilan")
def test_lines_that_need_agents(tmp_path: Path, capsys: pytest.CaptureFixture[str], rewrite: bool):
    check("agents.txt", tmp_path, capsys, rewrite=rewrite)


@pytest.mark.slow
@pytest.mark.needs("pcs", "heartbeat:IPaddr2", "pacemaker:Stateful", "fence_ipmilan")
@pytest.mark.parametrize("name", ["resources.txt", "constraints.txt", "others.txt", "agents.txt"])
def test_pcs_makes_the_same_of_them(name: str, tmp_path: Path):
    """Every fifth line, judged by the program pcs. It knows neither its oldest words, nor units without systemd."""
    cib = tmp_path / "cib.xml"
    lines = [
        line for line in typed(name) if not any(old in line for old in (" master ", "cluster standby", "systemd:"))
    ]
    files = {shutil.copy(BEFORE, tmp_path / f"pcs-{at}.xml"): line for at, line in enumerate(lines[::5])}
    answers = by_original((file, words_of(line)) for file, line in files.items())
    for (by_pcs, line), theirs in zip(files.items(), answers, strict=True):
        shutil.copy(BEFORE, cib)
        code = main(["pcs", "-f", str(cib), *words_of(line)])
        assert (code == 0) == (theirs.code == 0), f"{line}: {theirs.err}"
        assert meaning(cib) == meaning(by_pcs), line
