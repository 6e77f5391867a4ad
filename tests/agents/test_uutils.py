"""Our scripts with the coreutils of uutils, which Ubuntu has since 25.10."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from hashelld.agents import systemd_scripts
from tests.shell.cluster.ssh.logins import Login


UUTILS = Path("/usr/lib/cargo/bin/coreutils")


@pytest.mark.needs("/usr/lib/cargo/bin/coreutils/sync", "strace")
@pytest.mark.parametrize(("program", "call"), [(f"{UUTILS}/sync", "syncfs"), ("/bin/sync", "fsync")])
def test_a_file_is_written_without_waiting_for_other_file_systems(tmp_path: Path, program: str, call: str) -> None:
    login, calls = Login(tmp_path), tmp_path / "syncs"
    login.install("sync", f'exec strace -qq -A -o {calls} -e trace=sync,syncfs,fsync,fdatasync {program} "$@"')
    login.sh("cd; echo a | put file; echo b | put file")
    assert {line.partition("(")[0] for line in calls.read_text().splitlines()} == {call}


@pytest.mark.parametrize("names", [("timeout",), ("gnutimeout", "timeout")])
def test_systemd_is_asked_through_the_timeout_that_does_not_poll(tmp_path: Path, names: tuple[str, ...]) -> None:
    login = Login(tmp_path)
    login.install("systemctl", "echo ActiveState=active")
    for name in names:
        login.install(name, f'echo {name} >>{tmp_path}/used; exec {shutil.which("timeout")} "$@"')
    probe = ("/bin/sh", "-c", systemd_scripts.PROBE, "monitor", "x.service", "1000")
    subprocess.run(probe, env=login.environment, capture_output=True, check=True)
    assert (tmp_path / "used").read_text().split() == [names[0]]
