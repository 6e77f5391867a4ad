"""Fixtures of the shell's tests."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.main import main
from tests.shell.memory import Shell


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


@pytest.fixture
def furnished(tmp_path: Path) -> Iterator[Shell]:
    """A cluster in memory, the files that `LINES` name, and an environment that is restored at the end."""
    before = dict(os.environ)
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path)
    made = Shell(shadows=FileShadows(tmp_path / "shadows"))
    (tmp_path / "token").touch()
    (tmp_path / "ha.d").mkdir()
    (tmp_path / "ha.d" / "authkeys").write_text("auth 1\n1 sha1 key\n")
    (tmp_path / "ha.d" / "authkeys").chmod(0o600)
    (tmp_path / "ha.d" / "ha.cf").write_text("node node1\nnode node2\nucast eth0 127.0.0.2\n")
    (tmp_path / "ha.d" / "haresources").write_text("node1 10.0.0.9\n")
    yield made
    os.environ.clear()
    os.environ.update(before)
