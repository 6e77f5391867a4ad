"""The service that hashell installs, under a real systemd."""

from __future__ import annotations

import re
import signal
import sys
from collections.abc import Iterator

import pytest

from tests.labs.hosts.systemd import SystemdHost
from tests.labs.loopback import places_of
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "systemctl", "ip", "cgroup2")]

LIMIT_S = 300.0
WEB = """[Unit]
Description=web
After=multi-user.target
[Service]
ExecStart=/bin/sleep 100000
Restart=always
RestartSec=100ms
"""
STORAGE = """[Unit]
Description=what resources need
Before=resource-agents-deps.target
[Service]
ExecStart=/bin/sleep 100000
[Install]
RequiredBy=resource-agents-deps.target
"""


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SystemdHost]:
    """A cluster of one node, whose service starts at boot and runs the unit `web`. Each test leaves it like that."""
    with SystemdHost(tmp_path_factory.mktemp("systemd")) as made:
        made.boot()
        made.write("/etc/systemd/system/web.service", WEB)
        made.write("/etc/systemd/system/storage.service", STORAGE)
        made.run("systemctl", "enable", "--now", "storage").ok()
        made.shell("cluster", "init", "--name", "c", "node1=127.0.0.1").ok()
        made.shell("cluster", "enable").ok()
        made.shell("cluster", "start").ok()
        made.shell("cluster", "wait_for_startup").ok()
        lines = ["configure", "property stonith-enabled=false", "primitive web systemd:web op monitor interval=1s"]
        made.shell("-f", "-", text="\n".join([*lines, "commit", ""])).ok()
        await_web(made)
        yield made


def await_web(host: SystemdHost) -> None:
    wait_until(lambda: places_of(host.status(), "web") == ["node1"], LIMIT_S, "web is running", 0.3)


def main_pid(host: SystemdHost, unit: str) -> int:
    return int(host.run("systemctl", "show", "-p", "MainPID", "--value", unit).out)


@pytest.mark.gate
def test_a_shutdown_stops_resources_before_what_they_need_and_a_boot_starts_them(host: SystemdHost):
    """With `_netdev`, systemd takes a mount for one of NFS or iSCSI, which it unmounts early."""
    host.run("mount", "--mkdir", "-t", "tmpfs", "-o", "_netdev", "tmpfs", "/srv/share").ok()
    wait_until(lambda: "remote-fs" in host.run("systemctl", "show", "-P", "Before", "/srv/share").out, LIMIT_S, "mount")
    host.shut_down()
    host.boot()
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)
    lines = host.run("journalctl", "-b", "-1", "--no-pager", "-o", "cat").out.splitlines()
    stops = [line.split()[1] for line in lines if line.startswith("Stopped ")]
    order = [name for name in stops if name in ("web.service", "hashelld.service", "storage.service")]
    assert order == ["web.service", "hashelld.service", "storage.service"]
    steps = [" ".join(line.split()[:2]) for line in lines]
    assert steps.index("Stopped hashelld.service") < steps.index("Unmounting srv-share.mount")
    assert not any("Killing" in line or "timed out" in line or "ordering cycle" in line for line in lines)


def test_a_shutdown_does_not_hang_on_units_of_the_early_boot(host: SystemdHost):
    """systemd stops mounts, sockets and paths only after all ordinary services, and hashelld is one."""
    host.write("/etc/fstab", "tmpfs /srv/my-data tmpfs noauto\n")
    host.write("/etc/systemd/system/srv-more.mount", "[Mount]\nWhat=tmpfs\nWhere=/srv/more\nType=tmpfs\n")
    host.write("/etc/systemd/system/door@.socket", "[Socket]\nListenStream=/run/door-%i\n")
    host.write("/etc/systemd/system/door@.service", WEB)
    host.run("systemctl", "daemon-reload").ok()
    units = {"data": r"srv-my\x2ddata.mount", "more": "srv-more.mount", "door": "door@1.socket"}
    assert {"systemd:srv-more.mount", "systemd:door@.socket"} < set(host.shell("ra", "list", "systemd").out.split())
    lines = [f"primitive {name} 'systemd:{unit}' op stop timeout=10min" for name, unit in units.items()]
    text = "\n".join([*lines, "group early data more door", ""])
    host.shell("--wait", "configure", "load", "update", "-", text=text).ok()
    wait_until(lambda: places_of(host.status(), "door") == ["node1"], LIMIT_S, "the group runs", 0.2)
    host.run("systemctl", "start", "door@1.service").ok()
    host.shut_down()
    host.boot()
    log = host.journal("-b", "-1", "HASHELL_EVENT=agent.done")
    assert re.findall(r"action=(door|more|data)_stop_0\S* .*rc=0", log) == ["door", "more", "data"]
    host.shell("cluster", "wait_for_startup").ok()
    host.shell("--wait", "resource", "stop", "early").ok()
    host.shell("configure", "delete", "early", *units).ok()
    await_web(host)


def test_systemd_leaves_a_unit_alone_while_the_cluster_runs_it(host: SystemdHost):
    assert host.run("systemctl", "show", "-p", "Restart", "--value", "web").out == "no\n"
    before = main_pid(host, "web")
    host.run("systemctl", "kill", "-s", "KILL", "web").ok()
    wait_until(lambda: main_pid(host, "web") not in (0, before), LIMIT_S, "the cluster has started web again", 0.2)
    assert "event=agent.failed action=web_monitor_1000@node1" in host.journal("-u", "hashelld")
    host.shell("resource", "stop", "web").ok()
    wait_until(lambda: main_pid(host, "web") == 0, LIMIT_S, "web has stopped", 0.2)
    wait_until(
        lambda: host.run("systemctl", "show", "-p", "Restart", "--value", "web").out == "always\n",
        LIMIT_S,
        "the unit is as it was",
        0.2,
    )
    host.shell("resource", "start", "web").ok()
    await_web(host)


def test_the_end_of_a_main_process_is_noticed_long_before_the_next_monitor(host: SystemdHost):
    host.write("/etc/systemd/system/app.service", WEB)
    host.shell("configure", "primitive", "app", "systemd:app", "op", "monitor", "interval=1h").ok()
    try:
        for failures, words in enumerate((("kill", "-s", "KILL"), ("stop",)), start=1):
            wait_until(lambda: is_watched(host, "app"), LIMIT_S, "app runs and is watched", 0.2)
            before = main_pid(host, "app")
            host.run("systemctl", *words, "app")  # The cluster's start may replace the job of this stop.
            wait_until(lambda old=before: main_pid(host, "app") not in (0, old), LIMIT_S, "app is recovered", 0.2)
            wait_until(lambda count=failures: failures_of(host, "app") == count, LIMIT_S, "the failure is logged", 0.2)
    finally:
        host.shell("--wait", "resource", "stop", "app").ok()
        host.shell("configure", "delete", "app").ok()


def is_watched(host: SystemdHost, unit: str) -> bool:
    """Does the daemon have a pidfd for the unit's main process?"""
    return (
        host.run("grep", "-rqsx", f"Pid:.{main_pid(host, unit)}", f"/proc/{main_pid(host, 'hashelld')}/fdinfo").code
        == 0
    )


def failures_of(host: SystemdHost, resource: str) -> int:
    return host.journal("HASHELL_EVENT=agent.failed").count(f"action={resource}_monitor")


def test_resources_run_on_when_the_daemon_is_killed_and_restarted(host: SystemdHost):
    web, daemon = main_pid(host, "web"), main_pid(host, "hashelld")
    host.run("kill", f"-{signal.SIGKILL.value}", str(daemon)).ok()
    wait_until(
        lambda: main_pid(host, "hashelld") not in (0, daemon), LIMIT_S, "systemd has started hashelld again", 0.2
    )
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)
    assert main_pid(host, "web") == web


def test_stopping_and_starting_the_cluster_stops_and_starts_its_resources(host: SystemdHost):
    host.shell("--yes", "cluster", "stop").ok()
    assert main_pid(host, "web") == 0
    assert host.run("systemctl", "is-active", "hashelld").out == "inactive\n"
    host.shell("cluster", "start").ok()
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)


def test_a_mistake_in_the_file_fails_the_service_once(host: SystemdHost):
    file = "/etc/hashell/hashelld.toml"
    before = host.run("cat", file).out
    host.run("systemctl", "stop", "hashelld").ok()
    host.write(file, f"{before}\n[wachdog]\n")
    try:
        assert host.run("systemctl", "start", "hashelld").code != 0
        wait_until(lambda: host.run("systemctl", "is-failed", "hashelld").code == 0, 60, "it has failed for good", 0.2)
        assert host.run("systemctl", "show", "-p", "NRestarts", "--value", "hashelld").out == "0\n"
        assert host.run(sys.executable, "-m", "hashelld", "run").code == 1
    finally:
        host.write(file, before)
        host.shell("cluster", "start").ok()
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)


def test_the_service_outlives_a_resource_without_memory_and_has_room_for_files(host: SystemdHost):
    shown = host.run("systemctl", "show", "-p", "OOMPolicy,TasksMax,LimitNOFILE,LimitNOFILESoft", "hashelld").out
    assert set(shown.split()) == {
        "OOMPolicy=continue",
        "TasksMax=infinity",
        "LimitNOFILE=524288",
        "LimitNOFILESoft=1024",
    }


def test_the_oom_killer_takes_the_daemon_after_its_resources(host: SystemdHost):
    """The scores are high, because a container may not lower one below 0."""
    dropin = "/etc/systemd/system/hashelld.service.d/oom.conf"
    host.write(dropin, "[Service]\nOOMScoreAdjust=1000\n")
    host.run("sh", "-ec", "systemctl daemon-reload; systemctl restart hashelld").ok()
    host.shell("cluster", "wait_for_startup").ok()
    host.shell("--wait", "configure", "primitive", "idle", "ocf:hashell:Process", "params", "command=sleep 7777").ok()
    pids = (main_pid(host, "hashelld"), host.run("pgrep", "-xf", "sleep 7777").ok().out.strip())
    assert [host.run("cat", f"/proc/{pid}/oom_score_adj").out for pid in pids] == ["100\n", "1000\n"]
    host.shell("--wait", "resource", "stop", "idle").ok()
    host.shell("configure", "delete", "idle").ok()
    host.run("sh", "-ec", f"rm {dropin}; systemctl daemon-reload").ok()
    await_web(host)


def test_the_journal_finds_lines_by_resource_and_level(host: SystemdHost):
    lines = host.journal("HASHELL_EVENT=agent.done").splitlines()
    assert any("action=web_start_0@node1" in line for line in lines)
    host.run("systemctl", "kill", "-s", "KILL", "web").ok()
    wait_until(lambda: "web_monitor_1000" in host.journal("-u", "hashelld", "-p", "warning"), LIMIT_S, "a warning", 0.3)


def test_a_daemon_that_hangs_is_killed_by_its_watchdog_and_started_again(host: SystemdHost):
    file = "/etc/hashell/hashelld.toml"
    before = host.run("cat", file).out
    host.write(file, f'{before}\n[watchdog]\nmode = "supervisor"\n')
    host.run("systemctl", "restart", "hashelld").ok()
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)
    parent = main_pid(host, "hashelld")
    (daemon,) = host.run("cat", f"/proc/{parent}/task/{parent}/children").ok().out.split()
    host.run("kill", "-STOP", daemon).ok()
    wait_until(
        lambda: main_pid(host, "hashelld") not in (0, parent), LIMIT_S, "systemd has started hashelld again", 0.2
    )
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)
    host.write(file, before)
    host.run("systemctl", "restart", "hashelld").ok()
    host.shell("cluster", "wait_for_startup").ok()
    await_web(host)
