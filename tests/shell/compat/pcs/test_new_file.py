"""`pcs -f FILE` with a file that does not exist."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.main import main
from tests.shell.compat.pcs.lines import read
from tests.shell.compat.pcs.shown import pcs
from tests.shell.memory import Shell


CREATE = "resource create www systemd:nginx"


def test_it_is_created_for_its_owner_alone(tmp_path: Path):
    file = tmp_path / "new.xml"
    pcs(file, CREATE).ok()
    assert [one.id for one in read(file).objects] == ["www"]
    assert file.stat().st_mode & 0o777 == 0o600


def test_a_question_finds_it_empty(tmp_path: Path):
    assert pcs(tmp_path / "new.xml", "resource status").ok().out == "NO resources configured\n"
    assert not read(tmp_path / "new.xml").objects


def test_a_refusal_and_a_dry_run_leave_no_file(tmp_path: Path):
    assert pcs(tmp_path / "new.xml", "resource disable nosuch").code == 1
    assert main(["--dry-run", "pcs", "-f", str(tmp_path / "new.xml"), *CREATE.split()]) == 0
    assert not list(tmp_path.iterdir())


def test_it_does_not_replace_a_configuration_by_mistake(tmp_path: Path):
    shell, file = Shell(), tmp_path / "mistyped.xml"
    pcs(file, CREATE).ok()
    with pytest.raises(Refused, match="began empty"):
        shell.run(f"pcs cluster cib-push {file}")
    assert shell.client.cib.find("web") is not None
    shell.run(f"pcs cluster cib-push {file} scope=tags")
    assert shell.client.cib.find("web") is not None
