"""Fixtures of the shell's tests."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from hashell.main import main


Run = Callable[..., tuple[int, str, str]]


@pytest.fixture
def run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Run:
    """Runs hashell on a file; returns (exit code, output, messages)."""
    (tmp_path / "cib.crm").write_text(
        "node node1\nnode node2\nproperty stonith-enabled=false\n"
        "primitive web ocf:hashell:Dummy\nprimitive db ocf:hashell:Dummy\n"
    )

    def hashell(*words: str) -> tuple[int, str, str]:
        code = main(["--cib", str(tmp_path / "cib.crm"), *words])
        return (code, *capsys.readouterr())

    return hashell
