"""`cluster rolling` on servers with systemd and sshd, which really reboot."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.labs.loopback import environment
from tests.labs.stacks.servers import WEB, HashelldLab, Lab, PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow
RUN_LIMIT_S = 1200.0
DATABASE = """\
primitive db ocf:{provider}:Stateful op monitor interval=10s role=Promoted timeout=120s \
    op monitor interval=11s role=Unpromoted timeout=120s
clone dbs db meta promotable=true
rsc_defaults resource-stickiness=100
op_defaults timeout=120s
"""


def places(lab: Lab, asked: str = "node2") -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for one in json.loads(lab.shell(asked, "--json", "status").ok().out)["instances"]:
        if one["resource"] != "power":
            found.setdefault(f"{one['resource']} {one['role']}", []).extend(one["nodes"])
    return {name: sorted(nodes) for name, nodes in found.items()}


def serve(lab: Lab, provider: str) -> dict[str, list[str]]:
    lab.configure(WEB + DATABASE.format(provider=provider))
    wanted = {"address Started", "httpd Started", "db Promoted", "db Unpromoted"}
    wait_until(lambda: set(places(lab)) == wanted and lab.is_idle(), LIMIT_S, "the services run", LOOK_S)
    return places(lab)


def check_end(lab: Lab, answer: str, configuration: str) -> dict[str, object]:
    """Each node has rebooted once, alone and without being fenced, and the configuration is as before."""
    data = json.loads(answer)["data"]
    assert (data["state"], data["done"][-1], data["in_standby"]) == ("finished", "node1", [])
    assert ([lab[name].boots for name in lab.names], lab.fenced, lab.most_away) == ([2, 2, 2], [], 1)
    outages = {one["service"]: one for one in data["outages"]}
    assert outages.keys() == {"web", "dbs"}
    assert all(one["count"] and 0 < one["outage_ms"] < data["ended_ms"] - data["began_ms"] for one in outages.values())
    assert lab.shell("node1", "configure", "show").ok().out == configuration
    assert lab.run("node1", "test", "-e", "/etc/systemd/system/hashell-rolling.service").code == 1
    return data


@pytest.mark.needs(*HashelldLab.needs, "nginx", "heartbeat:IPaddr2")
def test_a_run_stops_at_a_failure_outlasts_its_shell_and_reboots_each_node_once(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, Setup(deadtime_s=20, restart_grace_s=120)) as lab:
        serve(lab, "hashell")
        configuration = lab.shell("node1", "configure", "show").ok().out

        failed = lab.shell("node1", "cluster", "rolling", "--reboot", "echo no such package; false")
        first = failed.err.partition("has stopped at ")[2].partition(":")[0]
        assert (failed.code, first in ("node2", "node3")) == (1, True), failed.err
        assert f"{first}: no such package" in failed.out
        assert f"{first} stays in standby" in failed.err

        log, hold = lab.shared / "patched", lab.shared / "hold"
        hold.touch()
        patch = f"hostname >>{log}; while [ -e {hold} ]; do sleep 0.2; done; systemctl restart hashelld"
        words = ("cluster", "rolling", "--reboot", patch)
        other = "node3" if first == "node2" else "node2"
        hears_hangups = ("env", "--default-signal=HUP")  # The tests may run under nohup.
        program = [*hears_hangups, *lab[other].inside(sys.executable, "-m", "hashell", *words)]
        with subprocess.Popen(program, env=environment(), stdin=subprocess.DEVNULL, start_new_session=True) as shell:
            try:
                wait_until(log.exists, LIMIT_S, "the corrected command runs")
                assert f"under way on {other}" in lab.shell("node1", *words).err
                os.killpg(shell.pid, signal.SIGHUP)
                shell.wait(LIMIT_S)
            finally:
                shell.kill()
        hold.unlink()

        began = lab.shell("node1", "--json", *words, limit_s=RUN_LIMIT_S).ok()
        assert json.loads(began.out)["data"]["state"] == "rebooting"
        followed = lab.shell("node2", "--json", "cluster", "rolling", "--continue", limit_s=RUN_LIMIT_S).ok()
        lab.await_idle(*lab.names)
        data = check_end(lab, followed.out, configuration)
        assert log.read_text().split() == data["done"]

        lab.shell("node1", "cluster", "restart", "--all", limit_s=RUN_LIMIT_S).ok()
        lab.await_idle(*lab.names)
        assert lab.fenced == []


@pytest.mark.needs(*HashelldLab.needs, "iptables")
@pytest.mark.parametrize(
    ("harmless", "harmful"),
    [
        (
            "systemctl stop ssh; systemd-run --on-active=2 --timer-property=AccuracySec=1ms systemctl start ssh",
            "systemctl stop ssh",
        ),
        (
            "systemctl stop ssh; systemctl start ssh.socket",
            "echo NoSuchOption yes >>/etc/ssh/sshd_config; systemctl restart ssh; true",
        ),
        (
            "cp /lib/systemd/system/ssh.service /etc/systemd/system/login.service; systemctl daemon-reload; "
            "systemctl stop ssh; systemctl start login",
            "systemctl stop login",
        ),
        ("true", "iptables -I INPUT -p tcp --dport 22 --syn -j DROP"),
    ],
    ids=["stopped", "socket", "other-unit", "firewall"],
)
def test_a_command_that_blocks_new_logins_reaches_only_one_node(harmless: str, harmful: str, tmp_path: Path) -> None:
    """The open connection of the run outlives all of these."""
    with HashelldLab(tmp_path, Setup()) as lab:
        lab.shell("node1", "cluster", "rolling", harmless, limit_s=RUN_LIMIT_S).ok()

        log = lab.shared / "patched"
        line = f"hostname >>{log}; {harmful}"
        failed = lab.shell("node1", "cluster", "rolling", "--within", "20s", line, limit_s=RUN_LIMIT_S)
        assert (failed.code, len(log.read_text().split())) == (4, 1), failed.err
        assert "by ssh" in failed.err


@pytest.mark.needs(*HashelldLab.needs)
def test_the_outages_of_a_single_node_are_told_although_its_daemon_restarts(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, Setup(names=("node1",))) as lab:
        lab.configure("primitive app ocf:hashell:Dummy\n" + DATABASE.format(provider="hashell"))
        wait_until(lambda: "db Promoted" in places(lab, "node1") and lab.is_idle(), LIMIT_S, "the services run", LOOK_S)
        for line in ("systemctl restart hashelld", "true"):
            ended = lab.shell("node1", "--json", "--force", "cluster", "rolling", line, limit_s=RUN_LIMIT_S).ok()
            outages = json.loads(ended.out)["data"]["outages"]
            assert {one["service"]: one["count"] for one in outages if one["outage_ms"]} == {"app": 1, "dbs": 1}


@pytest.mark.needs(*PacemakerLab.needs, "nginx", "heartbeat:IPaddr2", "pacemaker:Stateful")
def test_pacemaker_is_rebooted_from_a_laptop_and_its_services_go_home(tmp_path: Path) -> None:
    with PacemakerLab(tmp_path) as lab:
        before = serve(lab, "pacemaker")
        configuration = lab.shell("node1", "configure", "show").ok().out
        lab.run("node1", "systemctl", "disable", "corosync", "pacemaker").ok()

        words = ("--host", "node1", "--json", "cluster", "rolling", "--reboot", "--failback", "true")
        ended = lab.laptop.run(sys.executable, "-m", "hashell", *words, limit_s=RUN_LIMIT_S).ok()
        lab.await_idle(*lab.names)
        assert check_end(lab, ended.out, configuration)["measured_by"] == "operations"
        assert places(lab) == before


@pytest.mark.needs(*PacemakerLab.needs, "pacemaker:Dummy")
def test_pacemaker_is_patched_beside_a_resource_in_a_crash_loop(tmp_path: Path) -> None:
    with PacemakerLab(tmp_path) as lab:
        lab.configure(
            "primitive app ocf:pacemaker:Dummy op monitor interval=10s timeout=120s\n"
            "primitive flaky ocf:pacemaker:Dummy params state=/run/flaky op monitor interval=2s timeout=120s\n"
        )
        crashes = lab.shared / "crashes"
        crashes.touch()
        for name in lab.names:
            loop = f"while sleep 1; do rm /run/flaky 2>/dev/null && echo >>{crashes}; done"
            lab.run(name, "systemd-run", "sh", "-c", loop).ok()
        wait_until(lambda: crashes.stat().st_size > 3, LIMIT_S, "it has crashed several times")

        await_crashes = f"n=$(wc -l <{crashes}); until [ $(wc -l <{crashes}) -gt $((n + 1)) ]; do sleep 0.2; done"
        ended = lab.shell("node1", "--json", "cluster", "rolling", await_crashes, limit_s=RUN_LIMIT_S).ok()
        data = json.loads(ended.out)["data"]
        assert (data["state"], sorted(data["done"]), data["in_standby"]) == ("finished", list(lab.names), [])
        assert "the run does not wait for flaky" in ended.err + ended.out
        assert "app Started" in places(lab)
