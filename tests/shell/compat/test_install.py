"""`tools install` writes programs into a folder, and never touches what others put there."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from hashell.compat.install import path_advice
from hashell.compat.programs import PROGRAMS
from hashelld.agents.shims.scripts import MARK
from tests.labs.worlds import SMALL
from tests.shell.conftest import Run


NAMES = [one.name for one in PROGRAMS]


@pytest.mark.world(SMALL)
def test_install_writes_all_programs_once(run: Run, tmp_path: Path):
    folder = tmp_path / "new" / "bin"
    code, out, _ = run("tools", "install", str(folder))
    assert code == 0
    assert f"Wrote {len(NAMES)} programs into {folder}" in out
    assert f'export PATH="{folder}:$PATH"' in out
    assert sorted(path.name for path in folder.iterdir()) == sorted(NAMES)
    assert {path.stat().st_mode & 0o777 for path in (folder.parent, folder, *folder.iterdir())} == {0o755}
    assert f"up to date: {len(NAMES)} programs" in run("tools", "install", str(folder))[1]


def test_a_dry_run_writes_nothing(run: Run, tmp_path: Path):
    _, out, _ = run("tools", "install", str(tmp_path / "bin"), "clustat", "--dry-run")
    assert "Would write 1 program" in out
    assert not (tmp_path / "bin").exists()


def test_files_of_others_are_kept(run: Run, tmp_path: Path):
    folder = tmp_path / "bin"
    folder.mkdir()
    (folder / "clustat").write_text("#!/bin/sh\nexec /opt/clustat\n")
    (folder / "crm_mon").symlink_to("/usr/sbin/crm_mon")
    (folder / "crm_node").write_text(f"#!/bin/sh\n{MARK}\nan older version\n")
    code, out, _ = run("tools", "install", str(folder))
    assert code == 1
    assert "Kept what hashell did not write: crm_mon, clustat." in out
    assert "older" not in (folder / "crm_node").read_text()
    _, out, _ = run("tools", "list", str(folder))
    assert [line.split()[:1] for line in out.splitlines() if "not ours" in line] == [["crm_mon"], ["clustat"]]
    assert run("tools", "remove", str(folder))[0] == 0
    assert sorted(path.name for path in folder.iterdir()) == ["clustat", "crm_mon"]


def test_a_folder_that_cannot_be_written_is_named(run: Run, tmp_path: Path):
    (tmp_path / "file").write_text("")
    code, _, err = run("tools", "install", str(tmp_path / "file" / "bin"))
    assert code == 1
    assert f"{tmp_path}/file" in err


@pytest.mark.parametrize(("search", "advice"), [("{0}:{1}", ""), ("{1}:{0}", "{1} has its own crm"), ("{2}", "PATH=")])
def test_the_advice_for_path(tmp_path: Path, search: str, advice: str):
    folders = [tmp_path / name for name in ("ours", "others", "empty")]
    for folder in folders[:2]:
        folder.mkdir()
        (folder / "crm").touch(mode=0o755)
    found = path_advice(folders[0], ("crm", "clustat"), search.format(*folders))
    assert advice.format(*folders) in found
    assert bool(found) == bool(advice)


def test_a_command_for_a_file_never_reaches_the_cluster(run: Run, tmp_path: Path):
    folder = tmp_path / "bin"
    run("tools", "install", str(folder), "crm_attribute")
    environment = {"PATH": "/usr/bin:/bin", "CIB_file": str(tmp_path / "cib.xml"), "HASHELL_SOCKET": "/nowhere"}
    (tmp_path / "cib.xml").write_text("<cib><configuration/></cib>")
    command = [folder / "crm_attribute", "-n", "stonith-enabled", "-v", "false"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0
    assert 'name="stonith-enabled" value="false"' in (tmp_path / "cib.xml").read_text()


def test_a_file_that_does_not_exist_is_no_empty_cluster(run: Run, tmp_path: Path):
    folder = tmp_path / "bin"
    run("tools", "install", str(folder), "clustat", "crm")
    environment = {"PATH": "/usr/bin:/bin", "CIB_file": "/no/cib.xml"}
    for command in ([folder / "clustat"], [folder / "crm", "node", "show"]):
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 1
        assert "CIB_file names /no/cib.xml, which does not exist." in done.stderr


def test_a_program_runs_without_the_environment_of_hashell(run: Run, tmp_path: Path):
    folder = tmp_path / "it's here"
    run("tools", "install", str(folder))
    environment = {"PATH": "/usr/bin:/bin", "HASHELL_SOCKET": str(tmp_path / "none")}
    for name, text in (("clustat", "Could not connect to CMAN"), ("crm_node", "Transport endpoint is not connected")):
        done = subprocess.run(
            [folder / name, "-Q"], env=environment, capture_output=True, text=True, timeout=60, check=False
        )
        assert done.returncode in (1, 102)
        assert text in done.stderr
