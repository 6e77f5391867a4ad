"""Real daemons leave a service alone while its secret or its agent cannot be used, and then go on by themselves."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 90.0
AGENT = """\
#!/bin/sh
state={calls}.$HA_CURHOST
case $1 in
start) touch "$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] && exit 0 || exit 7 ;;
*) exit 3 ;;
esac
echo "$1 $HA_CURHOST $OCF_RESKEY_password" >>{calls}
"""
CONFIGURATION = """\
property stonith-enabled=false
primitive db ocf:test:Db params password=secret:old op monitor interval=1s
location home db 100: node2
"""


def test_only_the_restart_that_was_asked_for_happens(tmp_path: Path):
    agent, calls = tmp_path / "resource.d/test/Db", tmp_path / "calls"
    agent.parent.mkdir(parents=True)
    agent.touch(mode=0o755)
    agent.write_text(AGENT.format(calls=calls))
    with LoopbackCluster(tmp_path, quorum=f'[agents]\nocf_root = "{tmp_path}"') as cluster:
        shell = cluster["node1"].shell

        def give(node: str, name: str) -> None:
            (cluster[node].folder / name).touch(mode=0o600)
            (cluster[node].folder / name).write_text(name)

        def await_status(text: str) -> None:
            wait_until(lambda: text in " ".join(shell("status").out.split()), LIMIT_S, text, 1)

        def is_warned() -> bool:
            preview = shell("maintenance", "off", "--dry-run")
            told = "node2 cannot tell what runs there, and may keep it from starting elsewhere"
            return told in " ".join((preview.out + preview.err).split())

        for node, daemon in cluster.daemons.items():
            daemon.config.write_text(f'{daemon.config.read_text()}secrets = "{daemon.folder}"\n')
            give(node, "old")
        cluster.start()
        shell("--force", "--wait", "configure", "load", "update", "-", text=CONFIGURATION).ok()

        shell("--wait", "maintenance", "on").ok()
        (cluster["node2"].folder / "old").chmod(0o640)
        cluster["node2"].end(signal.SIGTERM)
        cluster.start_again("node2", "node1")
        await_status("db is left as it is, unmonitored: node2 cannot call its agent (secret")
        wait_until(is_warned, LIMIT_S, "node2 has told what it lacks", 1)
        assert "node2 cannot use the secret old, which db needs" in " ".join(shell("maintenance", "off").err.split())
        shell("--force", "maintenance", "off").ok()
        await_status("db is left as it is, unmonitored: node2 cannot call its agent (secret")
        (cluster["node2"].folder / "old").chmod(0o600)
        cluster.await_place("db", "node2")

        give("node1", "new")
        changed = shell("--force", "resource", "param", "db", "set", "password", "secret:new").ok()
        assert "node2 lacks the secret new" in changed.err
        assert "will now" not in changed.err
        assert "until the secret is usable" in " ".join(changed.err.split())
        await_status("db cannot start or restart on node2")
        agent.chmod(0o644)
        give("node2", "new")
        await_status("Permission denied")
        agent.chmod(0o755)
        wait_until(lambda: "new" in calls.read_text(), LIMIT_S, "the restart")
        assert calls.read_text().splitlines() == ["start node2 old", "stop node2 old", "start node2 new"]

        (cluster["node2"].folder / "new").unlink()
        shell("--force", "resource", "param", "db", "set", "password", "secret:old").ok()
        await_status("another secret instead: resource cleanup db")
        shell("resource", "cleanup", "db").ok()
        wait_until(
            lambda: calls.read_text().endswith("new\nstop node2 old\nstart node2 old\n"), LIMIT_S, "the rotation"
        )
