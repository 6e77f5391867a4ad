"""Today's files replace those of the last release, as by a package manager. Its daemon and its scripts work on."""

from __future__ import annotations

import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.agents import shims
from tests.e2e.released.releases import install
from tests.labs.loopback import PATIENT, ROOT, SHELL_LIMIT_S, LoopbackCluster, Ran, environment, run_program, run_to_end


pytestmark = pytest.mark.needs("git")

CONFIGURATION = """\
configure
property stonith-enabled=false
primitive web ocf:hashell:Dummy
commit
"""
DATED = """\
configure
primitive later ocf:hashell:Dummy
location never-again later rule -inf: date lt 2008-01-01
commit
"""
CALLS = {
    "crm resource status web": "resource web is running on: node1",
    "pcs resource status": "Started node1",
    "crm_mon -1": "Started node1",
    "crm_resource --resource web --locate": "resource web is running on: node1",
    "crm_node --name": "node1",
    "crm_attribute --name stonith-enabled --query --quiet": "false",
    "cibadmin --query --scope resources": '<primitive id="web"',
    "attrd_updater --name seen --update 1": "",
    "crm_diff --version": "Pacemaker",
    "crm_verify --live-check": "",
    "crm_standby --query": "off",
    "crm_failcount --resource web --query": "value=0",
    "crm_simulate --live-check": "Started node1",
    "crmadmin --dc_lookup": "node1",
    "stonith_admin --history node1": "",
    "corosync-quorumtool -s": "Quorate:",
    "corosync-cfgtool -s": "Local node ID",
    "clustat": "service:web",
    "clusvcadm -v": "3.0.12",
    "cman_tool nodes": "node1",
    "cl_status listnodes": "node1",
    "crm_ticket --info": "",
    "crm_rule --version": "Pacemaker",
    "crm_error --exit 105": "No such object",
    "crm_shadow --version": "Pacemaker",
}
"""A call of each installed program, and a part of its answer."""
NEED_A_PEER = ("hb_standby", "hb_takeover")
LOADING = {
    "daemon": "import hashelld.cli, hashelld.io.daemon",
    "shell": "import hashell.main, hashell.web.server.serve, hashell.web.server.service; hashell.start.load_all_code()",
}
"""What the daemon does before it runs, and the shell before `cluster rolling`, `web` and `metrics --listen`."""
LATE_IMPORTS = """
import ast, sys
def imported(node):
    if isinstance(node, ast.Import):
        return [one.name for one in node.names]
    if not isinstance(node, ast.ImportFrom):
        return []
    module = sys.modules.get(node.module)
    return [f"{node.module}.{one.name}" for one in node.names if not hasattr(module, one.name)]
for module in [module for name, module in sys.modules.items() if name.startswith("hashell")]:
    source = open(module.__file__).read()
    if "    from hashell" in source or "    import hashell" in source:
        functions = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef)]
        names = {name for function in functions for node in ast.walk(function) for name in imported(node)}
        print(*(name for name in names if name.startswith("hashell") and name not in sys.modules))
"""
"""Prints what the functions of the loaded modules import, but is not loaded."""


@pytest.fixture
def installed(tmp_path: Path, released: Path) -> Path:
    """A folder with the packages of the last release."""
    install(released, tmp_path / "lib")
    return tmp_path / "lib"


def call(folder: Path, line: str) -> Ran:
    """Run a script of this folder, which has to find hashell by itself."""
    name, *words = line.split()
    variables = environment(Path("/nowhere"))
    done = subprocess.run(
        [folder / name, *words], env=variables, capture_output=True, text=True, check=False, timeout=SHELL_LIMIT_S
    )
    return Ran(done.returncode, done.stdout, done.stderr)


@pytest.mark.slow
def test_the_daemon_and_the_scripts_of_a_release_work_with_the_new_files(tmp_path: Path, installed: Path):
    with LoopbackCluster(tmp_path, names=("node1",), timers=PATIENT) as cluster:
        daemon, programs = cluster["node1"], tmp_path / "bin"
        daemon.root = installed
        cluster.start()
        daemon.shell("--wait", "-f", "-", text=CONFIGURATION, root=installed).ok()
        socket = {"HASHELL_SOCKET": str(daemon.socket)}
        run_program("hashell", "tools", "install", str(programs), more=socket, root=installed).ok()
        assert {path.name for path in programs.iterdir()} == {*(line.split()[0] for line in CALLS), *NEED_A_PEER}
        refusals = [call(programs, name) for name in NEED_A_PEER]

        install(ROOT, installed)

        for line, answer in CALLS.items():
            assert answer in call(programs, line).ok().out, line
            if line.split()[0] in shims.NAMES:
                assert answer in call(daemon.folder / "state" / "shims", line).ok().out, f"for agents: {line}"
        assert [call(programs, name) for name in NEED_A_PEER] == refusals
        daemon.shell("-f", "-", text=DATED).ok()
        cluster.await_place("later", "node1")
        again = run_program("hashell", "tools", "install", str(programs), more=socket, root=installed).ok()
        assert "Kept" not in again.out, "the new version knows the scripts as its own"
        assert "service:later" in call(programs, "clustat").ok().out
        assert daemon.end(signal.SIGTERM) == 0


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("is_upgrade", [True, False], ids=["the upgrade", "a later one, in which all modules move"])
def test_cluster_run_goes_on_to_the_next_node_when_it_has_replaced_its_own_files(
    tmp_path: Path, released: Path, is_upgrade: bool
):
    installed, ssh = tmp_path / "lib", tmp_path / "bin" / "ssh"
    install(released if is_upgrade else ROOT, installed)
    (tmp_path / "next").mkdir()
    if is_upgrade:
        install(ROOT, tmp_path / "next")
    ssh.parent.mkdir()
    ssh.write_text("#!/bin/sh\necho 'this is the next node' >&2\nexit 255\n")
    ssh.chmod(0o755)
    update = f"cd {shlex.quote(str(tmp_path))} && rm -r lib && mv next lib"
    with LoopbackCluster(tmp_path, names=("node1",), timers=PATIENT) as cluster:
        cluster.start()
        more = {"HASHELL_SOCKET": str(cluster["node1"].socket), "PATH": f"{ssh.parent}:/usr/bin:/bin"}
        ran = run_program("hashell", "cluster", "run", update, "node1", "node2", more=more, root=installed)
    if is_upgrade:
        assert ran.err.splitlines() == ["error: node2: this is the next node", "It succeeded on node1."]
    else:
        assert (ran.code, "this is the next node" in ran.out) == (1, True)
        assert (ran.out + ran.err).endswith("It failed on node2.\n")


@pytest.mark.parametrize("program", LOADING)
def test_a_program_that_outlives_the_update_imports_none_of_the_new_files(released: Path, program: str):
    code = LOADING[program] + LATE_IMPORTS
    assert run_to_end([sys.executable, "-c", code], env=environment(released)).ok().out.split() == []
