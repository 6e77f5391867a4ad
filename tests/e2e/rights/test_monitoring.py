"""A member of hashell-monitor, on a real daemon without ACLs."""

from __future__ import annotations

import os
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from hashell.client.zmq import ZmqClient
from hashell.web.access.passwords import token_from
from hashelld.wire.client import GetCib, GetStatus
from tests.e2e.rights.own_files import with_files
from tests.labs.loopback import LoopbackCluster, environment


pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]

MONITORS, NAGIOS = 61002, 61001
FILES = {
    "passwd": f"root:x:0:0::/:/bin/sh\nnagios:x:{NAGIOS}:{NAGIOS}::/:/bin/sh\n",
    "group": f"root:x:0:\nhaclient:x:61000:\nhashell-monitor:x:{MONITORS}:nagios\n",
}
CONFIGURATION = """\
primitive web ocf:hashell:Dummy params password=hushhush op monitor interval=10s
primitive failing ocf:hashell:Process params command="sh -c 'echo private words; exit 1'" start_wait=15 \\
    meta migration-threshold=1
property stonith-enabled=false
"""
AS_USER = """
import os, sys, hashell.main, hashell.start
hashell.start.load_all_code()  # The user may not be able to read it.
os.setgroups([int(one) for one in sys.argv[2].split()])
os.setgid(int(sys.argv[3]))
os.setuid(int(sys.argv[3]))
for line in sys.argv[4:]:
    print(line, "ends with", hashell.main.main(["--socket", sys.argv[1], *line.split()]), flush=True)
"""
LOOKS = ("status", "metrics", "configure show", "history log")
DEFINES = (
    "resource create more ocf:hashell:Dummy",
    "resource update web op_sleep=1 --yes --force",
    "resource delete web --yes",
)
CHANGES = ("resource stop web --yes", "resource cleanup", "node standby node1 --yes")
LOGS = ("resource logs failing", "resource logs failing -f")
ROLE = """\
role observer read cib
acl_target nagios observer
property enable-acl=true
"""


def run_as(socket: Path, groups: str, *lines: str) -> str:
    words = [sys.executable, "-c", AS_USER, str(socket), groups, str(NAGIOS), *lines]
    done = subprocess.run(words, capture_output=True, text=True, check=True, timeout=300, env=environment())
    return done.stdout + done.stderr


def test_monitoring_looks_and_does_nothing_else(tmp_path: Path) -> None:
    with TemporaryDirectory(prefix="hashell-rights-") as folder, LoopbackCluster(Path(folder), ("node1",)) as cluster:
        Path(folder).chmod(0o755)
        node = cluster["node1"]
        node.prefix = with_files(tmp_path / "etc", FILES)
        os.chown(node.socket.parent, 0, 61000)  # As an earlier package has left it.
        node.socket.parent.chmod(0o750)
        cluster.start()
        node.shell("--force", "apply", "-", "--wait", text=CONFIGURATION)
        verdict = node.shell("check")
        told = run_as(node.socket, str(MONITORS), "check", *LOOKS)
        assert "request.refused" not in node.log.read_text()
        told += run_as(node.socket, str(MONITORS), *CHANGES)
        assert verdict.out.partition("|")[0].replace("private words", "exited with status 1") in told
        assert all(f"{line} ends with 0" in told for line in LOOKS), told
        assert all(f"{line} ends with 1" in told for line in CHANGES), told
        assert "password=" in told
        assert "hushhush" not in told
        assert "no permission" in run_as(node.socket, "", "status")

        client = ZmqClient(str(node.socket), token=token_from(str(node.socket), "nagios"))
        with closing(client):
            assert not client.ask(GetStatus()).may_change
            assert "hushhush" not in repr(client.ask(GetCib()))


@pytest.mark.parametrize(("groups", "rights"), [(str(MONITORS), ""), ("61000", ROLE)], ids=["monitor", "role"])
def test_a_reader_neither_defines_resources_nor_reads_their_output(tmp_path: Path, groups: str, rights: str) -> None:
    with TemporaryDirectory(prefix="hashell-rights-") as folder, LoopbackCluster(Path(folder), ("node1",)) as cluster:
        Path(folder).chmod(0o755)
        node = cluster["node1"]
        node.prefix = with_files(tmp_path / "etc", FILES)
        cluster.start()
        node.shell("--force", "apply", "-", "--wait", text=CONFIGURATION + rights)
        assert "private words" in node.shell("resource", "logs", "failing").ok().out
        before = node.shell("configure", "show").ok().out
        told = run_as(node.socket, groups, "status", *DEFINES, *LOGS)
        assert "status ends with 0" in told
        assert all(f"{line} ends with 1" in told for line in (*DEFINES, *LOGS)), told
        assert told.count("user nagios may only look") == len(DEFINES) + len(LOGS), told
        assert "private words" not in told
        assert node.shell("configure", "show").ok().out == before
