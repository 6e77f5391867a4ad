"""The files of a release are replaced by today's, as by a package manager. Its daemon and its scripts work on."""

from __future__ import annotations

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.agents import shims
from tests.e2e.released.releases import RELEASES, cases_of, install
from tests.labs.loopback import PATIENT, ROOT, SHELL_LIMIT_S, LoopbackCluster, Ran, environment, run_program


pytestmark = [
    pytest.mark.needs("git"),
    pytest.mark.parametrize("released", cases_of(RELEASES[1:]), indirect=True),
]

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
}
"""A call of each installed program, and a part of its answer."""
LATER_CALLS = {
    "crm_ticket --info": "",
    "crm_rule --version": "Pacemaker",
    "crm_error --exit 105": "No such object",
    "crm_shadow --version": "Pacemaker",
}
"""The same for the programs that came with the third release."""
NEED_A_PEER = ("hb_standby", "hb_takeover")
LATE_IMPORTS = """
import sys
import hashelld.cli
from hashelld.cib.lang.format import format_cib
from hashelld.cib.document import Cib
from hashelld.model.administration import Unmodelled
print("loaded", flush=True)
input()
import hashelld.policy.dates
print(format_cib(Cib((Unmodelled(id="strange", section="resources", xml='<strange id="strange"/>'),))))
"""
"""What the daemon of a release imports only when a configuration needs it."""


@pytest.fixture
def installed(tmp_path: Path, released: Path) -> Path:
    """A folder with the packages of a release."""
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
def test_the_daemon_and_the_scripts_of_a_release_work_with_the_new_files(
    tmp_path: Path, installed: Path, released: Path
):
    calls = CALLS if released.name == RELEASES[1] else CALLS | LATER_CALLS
    with LoopbackCluster(tmp_path, names=("node1",), timers=PATIENT) as cluster:
        daemon, programs = cluster["node1"], tmp_path / "bin"
        daemon.root = installed
        cluster.start()
        daemon.shell("--wait", "-f", "-", text=CONFIGURATION, root=installed).ok()
        socket = {"HASHELL_SOCKET": str(daemon.socket)}
        run_program("hashell", "tools", "install", str(programs), more=socket, root=installed).ok()
        assert {path.name for path in programs.iterdir()} == {*(line.split()[0] for line in calls), *NEED_A_PEER}
        refusals = [call(programs, name) for name in NEED_A_PEER]

        install(ROOT, installed)

        for line, answer in calls.items():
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


def test_what_the_daemon_of_a_release_imports_late_fits_what_it_has_loaded(installed: Path):
    with subprocess.Popen(
        [sys.executable, "-c", LATE_IMPORTS],
        env=environment(installed),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "loaded\n"
        install(ROOT, installed)
        shown, _ = process.communicate("\n", timeout=SHELL_LIMIT_S)
    assert shown.strip() == 'xml <resources><strange id="strange"/></resources>'
