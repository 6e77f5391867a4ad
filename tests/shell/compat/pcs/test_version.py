"""`pcs --version` promises forms and capabilities, and clients count on them."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.main import main
from tests.shell.compat.pcs.shown import SHOWN, configured, pcs


def test_the_number_fits_the_form_of_properties(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    """From 0.11.6 on, clients expect `name=value`. No daemon has to answer."""
    assert main(["--socket", str(tmp_path / "nobody"), "pcs", "--version"]) == 0
    assert capsys.readouterr().out == "0.11.5\n"
    assert " no-quorum-policy: freeze\n" in pcs(configured(tmp_path), "property config").ok().out


@pytest.mark.gate
def test_each_capability_is_there(tmp_path: Path):
    file = configured(tmp_path)
    lines = dict(one.split(": ") for one in (SHOWN / "capabilities.txt").read_text(encoding="utf-8").splitlines())
    assert sorted(pcs(file, "--version --full").ok().out.splitlines()[1].split()) == sorted(lines)
    for capability, line in lines.items():
        before = file.read_bytes()
        assert pcs(file, line).ok().out or file.read_bytes() != before, capability
