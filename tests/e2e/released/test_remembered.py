"""After an upgrade, a node also remembers what its old daemon has started."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.e2e.released.releases import LIMIT_S, Mixed
from tests.labs.loopback import CALM_UPGRADE, ROOT, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.release]

AGENT = """\
#!/bin/sh
state=$HA_RSCTMP/$OCF_RESKEY_name
case $1 in
start) touch "$state" ;;
stop) [ "$OCF_RESKEY_name" != db ] || sleep 2; rm "$state" ;;
monitor) [ -e "$state" ] && exit 0 || exit 7 ;;
*) exit 3 ;;
esac
echo $1 $OCF_RESKEY_name $OCF_RESKEY_CRM_meta_timeout $OCF_RESKEY_password >>"$OCF_ROOT/calls"
"""
CONFIGURATION = """\
property stonith-enabled=false
primitive fs ocf:test:Noted params name=fs
primitive db ocf:test:Noted params name=db password=hunter2 op stop timeout=77s
primitive ip ocf:test:Noted params name=old
group g fs db
location home { g ip } 100: node2
"""
CHANGES = "maintenance on\nconfigure delete g fs db\nresource param ip set name new\nresource refresh\n"


def test_what_an_old_daemon_has_started_is_stopped_as_it_was_started(tmp_path: Path, released: Path) -> None:
    agent, calls = tmp_path / "ocf/resource.d/test/Noted", tmp_path / "ocf/calls"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    calls.touch()
    names, agents = ("node1", "node2", "node3"), f'[agents]\nocf_root = "{calls.parent}"'
    with LoopbackCluster(tmp_path, names, agents, timers=CALM_UPGRADE | {"restart_grace": "60s"}) as cluster:
        mixed = Mixed(cluster, released)
        for daemon in cluster.daemons.values():
            daemon.root = released
        cluster.start()
        mixed.old_shell("node1", "--force", "configure", "load", "update", "-", text=CONFIGURATION)
        wait_until(lambda: calls.read_text().count("start") == 3, LIMIT_S, "all run")
        mixed.await_rest()
        calls.write_text("")
        for name in ("node2", "node1", "node3"):
            mixed.replace(name, ROOT, signal.SIGKILL)
        mixed.shell("node1", "--force", "-f", "-", text=CHANGES)
        mixed.replace("node2", ROOT)
        assert (calls.read_text(), list(cluster.places("db", "node1"))) == ("", ["node2"])
        records = [file.read_text() for file in cluster["node2"].folder.glob("**/hashelld.started/*.json")]
        assert ["hunter2" in text for text in records] == [False] * 3
        mixed.old_shell("node1", "maintenance", "off")
        wait_until(lambda: calls.read_text().count("\n") == 4, LIMIT_S, "the changes are carried out")
        done = calls.read_text().splitlines()
        assert done.index("stop db 77000 hunter2") < done.index("stop fs 20000")
        assert done.index("stop old 20000") < done.index("start new 20000")
