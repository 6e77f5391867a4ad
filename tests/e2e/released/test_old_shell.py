"""The shell of the last release works with today's daemons, and never takes them for older ones."""

from __future__ import annotations

import re
import signal
from pathlib import Path

import pytest

from tests.e2e.released.releases import LIMIT_S, Mixed
from tests.labs.loopback import CALM_UPGRADE, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("git", "fence_dummy")]

TOO_OLD = re.compile(r"older (hashelld|daemon)|too old|hashelld 0\.[1-5]|upgrade", re.IGNORECASE)
CHANGES = """\
configure
primitive power stonith:fence_dummy params status_file={folder}/power pcmk_host_list=node1,node2,node3
primitive web ocf:hashell:Dummy meta keep-trying=true op monitor interval=10s
primitive db ocf:hashell:Stateful op monitor interval=5s role=Promoted op monitor interval=6s role=Unpromoted
clone dbs db meta promotable=true hold-lost-primary=true
location home web 100: node1
rsc_ticket needs site: web
commit
cd
cluster ticket grant site
resource meta web set priority 5
undo
resource refresh
"""
QUESTIONS = """\
status full
cluster quorum
cluster ticket
history events
resource why web
acknowledge
node standby node1 --dry-run
script verify virtual-ip id=vip ip=192.0.2.9
script verify service id=x unit=y ip=192.0.2.9 url=http://localhost/
"""
VERDICTS = ("check", "cluster health", "cluster readiness")
"""Their exit codes judge the cluster."""
CALLED = "event=fence.called node=node3 operation=off"


def test_the_released_shell_uses_all_features(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, timers=CALM_UPGRADE) as cluster:
        cluster.start()
        mixed, script = Mixed(cluster, released), ("--force", "--yes", "-f", "-")
        ran = [mixed.old_shell("node1", *script, text=CHANGES.format(folder=tmp_path))]
        cluster.await_place("web", "node1")
        ran.append(mixed.old_shell("node2", *script, text=QUESTIONS))
        assert "ocf:hashell:Address" in ran[-1].out
        assert "ocf:hashell:Url" in ran[-1].out
        for line in VERDICTS:
            ran.append(cluster["node1"].shell(*line.split(), root=released))
            assert (bool(ran[-1].out), ran[-1].err) == (True, ""), line
        ran.append(mixed.old_shell("node1", "--yes", "node", "fence", "node3", "--off"))
        logs = [daemon.log for daemon in cluster.daemons.values()]
        wait_until(lambda: any(CALLED in log.read_text() for log in logs), LIMIT_S, "the device is called")
        assert [line for one in ran for line in (one.out + one.err).splitlines() if TOO_OLD.search(line)] == []
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)
