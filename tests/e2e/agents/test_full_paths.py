"""The manual's lines for programs that call Pacemaker's commands by their full path, on a machine that has Pacemaker.

They run in a mount namespace: what they write to /usr/sbin and to dpkg's database goes to a folder of the test.
"""

from __future__ import annotations

import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import ROOT, SHELL_LIMIT_S, Daemon, LoopbackCluster, Ran, environment


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "cibadmin", "pacemakerd")]

MANUAL = (ROOT / "man/hashell-agents.7.md").read_text(encoding="utf-8")
SECTION = MANUAL.partition("### Calls by full path")[2].partition("\n#")[0]
DIVERT, UNDO = re.findall(r"^```sh\n(.*?)^```", SECTION, flags=re.DOTALL | re.MULTILINE)
OVERLAYS = """
for folder in /usr/sbin /var/lib/dpkg /var/log; do
    mkdir -p "upper$folder" "work$folder"
    mount -t overlay -o "lowerdir=$folder,upperdir=$PWD/upper$folder,workdir=$PWD/work$folder" overlay $folder
done
"""
HIDING = """
mkdir -p lib/dpkg
mount --bind /var/lib/dpkg lib/dpkg
mount --rbind lib /var/lib
for folder in /etc /run; do mount -t tmpfs tmpfs $folder; done
"""
"""A purge must find neither this machine's own hashell, nor its systemd."""
CALLS = {
    "crm_node -n": "node1",
    "crm_attribute -n hana_ha1_site_srHook_A -v SOK -t crm_config -s SAPHanaSR": "",
    "crm_attribute -n hana_ha1_site_srHook_A -G -q": "SOK",
    "cibadmin -Q": 'value="SOK"',
    "crm_mon -1": "Online: [ node1 ]",
}
FROM_PYTHON = "import subprocess, sys; sys.exit(subprocess.call(sys.argv[1:], env={}))"
STATE = "cksum /usr/sbin/crm* /usr/sbin/cibadmin*; dpkg-divert --list"


@pytest.fixture(scope="module")
def daemon(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    with LoopbackCluster(tmp_path_factory.mktemp("paths"), ("node1",)) as cluster:
        cluster.start()
        yield cluster["node1"]


def run(daemon: Daemon, folder: Path, script: str) -> Ran:
    shell = f'hashell() {{ {shlex.quote(sys.executable)} -m hashell "$@"; }}\n'
    done = subprocess.run(
        ["unshare", "--mount", "sh", "-ec", OVERLAYS + shell + script],
        cwd=folder,
        env=environment(HASHELL_SOCKET=str(daemon.socket)),
        capture_output=True,
        text=True,
        timeout=SHELL_LIMIT_S,
        check=False,
    )
    return Ran(done.returncode, done.stdout, done.stderr)


def test_the_programs_answer_from_python_and_without_an_environment_until_that_is_undone(
    daemon: Daemon, tmp_path: Path
):
    before = run(daemon, tmp_path, STATE).ok().out
    run(daemon, tmp_path, DIVERT + DIVERT).ok()
    for call, expected in CALLS.items():
        line = f"{shlex.join((sys.executable, '-c', FROM_PYTHON))} /usr/sbin/{call}"
        assert expected in run(daemon, tmp_path, line).ok().out, call
    run(daemon, tmp_path, UNDO).ok()
    assert run(daemon, tmp_path, STATE).ok().out == before


def test_a_purge_of_the_debian_package_undoes_it(daemon: Daemon, tmp_path: Path):
    before = run(daemon, tmp_path, STATE).ok().out
    run(daemon, tmp_path, f"{DIVERT}{HIDING}sh {ROOT}/hashell/packaging/debian/postrm purge").ok()
    assert run(daemon, tmp_path, STATE).ok().out == before
