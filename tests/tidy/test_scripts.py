"""Shell scripts are files that shellcheck accepts."""

from __future__ import annotations

import subprocess

import pytest

from tests.tidy.sources import ROOT


@pytest.mark.needs("shellcheck")
def test_shellcheck_accepts_all_scripts():
    for_nodes = sorted((ROOT / "hashell").rglob("*.sh"))
    of_ci = [path for path in sorted((ROOT / ".ci").iterdir()) if path.is_file() and "sh" in first_line(path)]
    assert for_nodes
    for words in (["--shell=sh", *for_nodes], of_ci):
        ended = subprocess.run(["shellcheck", *words], capture_output=True, text=True, check=False, cwd=ROOT)
        assert ended.returncode == 0, ended.stdout + ended.stderr


def first_line(path) -> str:
    return path.read_text().partition("\n")[0]
