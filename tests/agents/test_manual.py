"""The agent of hashell-writing-agents(7) works as printed, and so do the commands that test it."""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

import pytest

from tests.install.guide import blocks_of
from tests.labs.loopback import ROOT, SHELL_LIMIT_S, run_program
from tests.shell.cluster.ssh.logins import Login, shell_with


AGENT, TRIAL, SPREAD = blocks_of((ROOT / "man/hashell-writing-agents.7.md").read_text(encoding="utf-8"))


@pytest.fixture
def agent(tmp_path: Path) -> Path:
    path = tmp_path / "Flag"
    path.write_text(AGENT)
    path.chmod(0o755)
    return path


def codes(agent: Path, file: Path | str, *operations: str) -> list[int]:
    variables = {"PATH": "/usr/bin:/bin", "OCF_RESKEY_file": str(file)}
    return [
        subprocess.call([agent, operation], env=variables, cwd=agent.parent, timeout=SHELL_LIMIT_S)
        for operation in operations
    ]


def test_start_and_stop_can_be_repeated(agent: Path, tmp_path: Path) -> None:
    file = tmp_path / "with a space"
    assert codes(agent, file, "monitor", "start", "start", "monitor") == [7, 0, 0, 0]
    assert file.exists()
    assert codes(agent, file, "stop", "stop", "monitor") == [0, 0, 7]
    assert not file.exists()


@pytest.mark.parametrize("file", ["", "relative"])
def test_a_wrong_parameter_fails_the_start_but_not_the_stop(agent: Path, file: str) -> None:
    assert codes(agent, file, "validate-all", "monitor", "start", "stop") == [6, 7, 6, 0]


def test_other_errors_have_the_codes_of_the_table(agent: Path, tmp_path: Path) -> None:
    assert codes(agent, tmp_path / "missing/file", "start", "stop", "promote") == [1, 0, 3]


@pytest.mark.gate
@pytest.mark.usefixtures("agent")
def test_the_commands_install_describe_and_try_the_agent(tmp_path: Path) -> None:
    """Only the paths are changed, so that all files are the test's own."""
    lines = TRIAL
    for path in ("/run/active", "/usr/lib/ocf", "flag.crm"):
        assert path in lines
        lines = lines.replace(path, str(tmp_path / Path(path).name))
    variables = {"OCF_ROOT": f"{tmp_path}/ocf", "XDG_CACHE_HOME": str(tmp_path), "HASHELL_SOCKET": f"{tmp_path}/none"}
    output = ""
    for line in lines.splitlines():
        if line.startswith("hashell "):
            output += run_program(*shlex.split(line), more=variables).ok().out
        else:
            subprocess.run(["sh", "-c", line], cwd=tmp_path, timeout=SHELL_LIMIT_S, check=True)
    assert "file* (string)" in output
    tried = [line.split()[1] for line in output.splitlines() if line.startswith("flag ")]
    assert tried == ["monitor", "start", "monitor", "stop", "monitor"]
    refusal = run_program("hashell", "ra", "validate", "ocf:local:Flag", "file=relative", more=variables).err
    assert "(file must be an absolute path)" in " ".join(refusal.split())


SERVER = """#!/bin/sh
pid=$OCF_RESKEY_file
case $1 in
    start) (while [ -e {root}/server.crm ]; do {output}; sleep 0.05; done) & echo $! >"$pid" ;;
    stop) kill "$(cat "$pid")" && rm "$pid" ;;
    monitor) [ -e "$pid" ] || exit 7; sleep 0.2; grep -q '^State:.[RSD]' "/proc/$(cat "$pid")/status" ;;
    *) exec "${{0%/*}}/Flag" "$1" ;;
esac
"""


@pytest.mark.gate
@pytest.mark.parametrize("output", ["true", "echo serving; echo busy >&2"])
def test_a_start_may_leave_a_server_that_keeps_the_output_of_the_agent(agent: Path, output: str) -> None:
    """Its monitor fails if the server has died of a closed pipe."""
    root = agent.parent
    folder = root / "ocf/resource.d/local"
    folder.mkdir(parents=True)
    agent.rename(folder / "Flag")
    (folder / "Server").write_text(SERVER.format(output=output, root=root))
    (folder / "Server").chmod(0o755)
    (root / "server.crm").write_text(f"primitive server ocf:local:Server params file={root}/pid\n")
    variables = {"OCF_ROOT": f"{root}/ocf", "XDG_CACHE_HOME": str(root), "HASHELL_SOCKET": f"{root}/none"}
    words = ("--cib", f"{root}/server.crm", "--yes", "configure", "rsctest", "server")
    try:
        assert run_program("hashell", *words, more=variables).ok().out.count("right") == 5
    finally:
        (root / "server.crm").unlink()


def test_the_agent_is_copied_to_a_node_that_lacks_its_folders(agent: Path, tmp_path: Path) -> None:
    """The other node has an empty folder behind the same link."""
    (tmp_path / "there").mkdir()
    (tmp_path / "here/resource.d/local").mkdir(parents=True)
    (tmp_path / "here/resource.d").chmod(0o750)
    agent.rename(tmp_path / "here/resource.d/local/Flag")
    (tmp_path / "ocf").symlink_to("here")
    shell = shell_with(Login(tmp_path, before="cat >$HOME/sent; exec <$HOME/sent; ln -sfn there $HOME/ocf"))
    line = SPREAD.splitlines()[0].removeprefix("hashell ").replace("/usr/lib", str(tmp_path))
    assert shell.run(f"{line} node2").rows == (("node2", "0", "copied"),)
    assert codes(tmp_path / "there/resource.d/local/Flag", tmp_path / "active", "monitor") == [7]
    assert (tmp_path / "there/resource.d").stat().st_mode & 0o777 == 0o750
