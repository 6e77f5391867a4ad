"""A real daemon notices the death of a process long before its next monitor."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster, environment
from tests.labs.pidfds import watched_by
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
SLOW = {"warntime": "5s", "deadtime": "20s", "initdead": "20s", "restart_grace": "30s"}
CONFIGURATION = """\
configure
property stonith-enabled=false
primitive app ocf:hashell:Process params command="sleep 1000" start_wait=0 op monitor interval=1h timeout=60s
commit
"""
AGENT = """\
#!/bin/sh
file=$HA_RSCTMP/Process-app
case $1 in
start) setsid sh -c 'while sleep 0.1; do true; done' >/dev/null 2>&1 & echo $! >"$file" ;;
stop) kill "$(cat "$file")"; rm -f "$file" ;;
monitor) grep -qs sleep "/proc/$(cat "$file")/cmdline" || exit 7 ;;
*) exit 3 ;;
esac
"""
"""It names no process, and its server's children come and go."""
CLONED = "property stonith-enabled=false\nprimitive app ocf:test:Server op monitor interval=1h\nclone apps app\n"
AS_NOBODY = (
    *("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"),
    *("--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"),  # Python or the checkout may be in /root.
)


def cluster_with_agent(folder: Path, *names: str) -> LoopbackCluster:
    agent = folder / "ocf/resource.d/test/Server"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    return LoopbackCluster(folder, names, f'[agents]\nocf_root = "{folder / "ocf"}"', timers=SLOW)


def shell_as_nobody(daemon: Daemon, script: str) -> str:
    """Root's shell does not trust the socket of another user."""
    words = [*AS_NOBODY, sys.executable, "-m", "hashell", "--socket", daemon.socket, "--force", "-f", "-"]
    variables = environment(HOME=str(daemon.folder))
    return subprocess.check_output(words, input=script, env=variables, text=True, timeout=LIMIT_S)


def pid_of(daemon: Daemon) -> int:
    """The pid of the program that has started, once the daemon has a pidfd for it."""
    pid = int((daemon.folder / "state/run/Process-app").read_text().split()[0])
    wait_until(lambda: pid in watched_by(daemon.pid), LIMIT_S, "app is watched")
    return pid


def kill_and_await_recovery(daemon: Daemon) -> None:
    pid, starts = pid_of(daemon), count(daemon, "agent.done action=app_start_0")
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: count(daemon, "agent.done action=app_start_0") > starts, LIMIT_S, "app has started again")
    assert pid_of(daemon) != pid


def count(daemon: Daemon, event: str) -> int:
    return daemon.log.read_text().count(f"event={event}")


@pytest.mark.slow
def test_a_killed_process_is_recovered_also_by_the_next_daemon_and_a_restart_is_no_failure(tmp_path: Path):
    with LoopbackCluster(tmp_path, ("node1",), timers=SLOW) as cluster:
        cluster.start()
        daemon = cluster["node1"]
        daemon.shell("-f", "-", text=CONFIGURATION).ok()
        wait_until(lambda: count(daemon, "agent.done action=app_start_0"), LIMIT_S, "app has started")
        pid_of(daemon)
        daemon.shell("resource", "restart", "app").ok()
        wait_until(lambda: count(daemon, "agent.done action=app_start_0") == 2, LIMIT_S, "app has restarted")
        kill_and_await_recovery(daemon)
        assert (count(daemon, "watch.noticed resource=app"), count(daemon, "agent.failed")) == (1, 1)
        assert daemon.shell("resource", "failcount", "app", "show", "node1").ok().out.split()[-1].endswith("1")

        pid = pid_of(daemon)
        daemon.end(signal.SIGKILL)
        daemon.start()
        assert pid_of(daemon) == pid
        kill_and_await_recovery(daemon)
        assert (count(daemon, "watch.noticed resource=app"), count(daemon, "agent.failed")) == (2, 2)


@pytest.mark.slow
@pytest.mark.option("meta watch")
def test_the_server_of_any_agent_is_watched_also_by_the_next_daemon_unless_that_is_switched_off(tmp_path: Path):
    with cluster_with_agent(tmp_path, "node1") as cluster:
        cluster.start()
        daemon = cluster["node1"]
        daemon.shell("--force", "configure", "load", "update", "-", text=CLONED).ok()
        wait_until(lambda: count(daemon, "agent.done action=app_start_0"), LIMIT_S, "app has started")
        pid = pid_of(daemon)
        daemon.shell("--wait", "resource", "meta", "apps", "set", "watch", "false").ok()
        assert pid not in watched_by(daemon.pid)
        daemon.shell("resource", "meta", "apps", "delete", "watch").ok()
        assert pid_of(daemon) == pid

        daemon.end(signal.SIGKILL)
        daemon.start()
        assert pid_of(daemon) == pid
        kill_and_await_recovery(daemon)
        assert count(daemon, "agent.failed") == 1


@pytest.mark.slow
@pytest.mark.needs("root")
def test_daemons_without_root_watch_servers_on_full_and_remote_nodes():
    """The files are in /tmp, because only root may enter pytest's directory."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, cluster_with_agent(Path(folder), "node1", "far") as cluster:
        for daemon in cluster.daemons.values():
            daemon.config.write_text(daemon.config.read_text().replace("[quorum]", "remote = true\n[quorum]"))
            daemon.prefix = AS_NOBODY
        subprocess.run(["chown", "-R", "nobody:", folder], check=True)
        for daemon in cluster.daemons.values():
            daemon.start()
        wait_until(lambda: count(cluster["node1"], "join.done peer=far"), LIMIT_S, "far has joined")
        assert "far (no vote)" in shell_as_nobody(cluster["node1"], f"configure\n{CLONED}commit\nup\ncluster quorum\n")
        for daemon in cluster.daemons.values():
            wait_until(partial(count, daemon, "agent.done action=app_start_0"), LIMIT_S, "app has started")
            assert Path(f"/proc/{pid_of(daemon)}").owner() == "nobody"
            kill_and_await_recovery(daemon)
            assert count(daemon, "agent.failed") == 1
        assert cluster["far"].end(signal.SIGTERM) == 0  # After node1, it would wait for a DC.


@pytest.mark.slow
def test_a_program_that_keeps_dying_is_a_finding_and_is_restarted_after_pauses(tmp_path: Path):
    mended, starts, program = tmp_path / "mended", tmp_path / "starts", tmp_path / "app"
    program.write_text(f"#!/bin/sh\ndate +%s >>{starts}\ntest -e {mended} && exec sleep 1000\nexec sleep 0.3\n")
    program.chmod(0o755)
    with LoopbackCluster(tmp_path, ("node1",), timers=SLOW) as cluster:
        cluster.start()
        daemon = cluster["node1"]
        daemon.shell("-f", "-", text=CONFIGURATION.replace("sleep 1000", str(program))).ok()
        wait_until(lambda: count(daemon, "agent.failed action=app_monitor") >= 4, LIMIT_S, "app has failed four times")
        first, _, _, fourth, *_ = map(int, starts.read_text().split())
        assert fourth - first >= 1 + 2
        assert "in a row on node1" in daemon.shell("status").out

        mended.touch()
        daemon.shell("resource", "cleanup", "app").ok()
        wait_until(lambda: "LOOPING" not in daemon.shell("status").out, LIMIT_S, "the finding is gone")
