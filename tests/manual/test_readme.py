"""The README starts the demo and the checks with the commands that CI runs."""

from __future__ import annotations

from tests.manual.pages import README, examples_of
from tests.tidy.sources import ROOT


def starts() -> list[str]:
    blocks = [one.text for one in examples_of(README.read_text(encoding="utf-8")) if one.tag == "sh"]
    return [line for block in blocks for line in block.splitlines() if line.startswith("python3 -m venv")]


def test_the_readme_starts_the_demo_and_the_checks():
    demo, check = starts()
    assert demo.endswith("hashell demo")
    assert check.endswith("-m tests.check")


def test_ci_runs_the_command_of_the_readme_and_then_the_gate():
    lines = (ROOT / ".ci" / "run").read_text(encoding="utf-8").splitlines()
    bare, here = lines.index(".ci/bare >&2 || code=$?"), lines.index(f"    {starts()[1]} || exit")
    assert bare < here < len(lines) - 1
    assert lines[-1].startswith(".venv/bin/python -m pytest --tier gate ")
    assert r"grep -m 1 'python -m tests\.check$' README.md" in (ROOT / ".ci" / "bare").read_text(encoding="utf-8")
