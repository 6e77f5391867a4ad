"""Heartbeat pairs that differ from the usual one."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.imports.lab import HA_CF, NAMES, SECOND, HeartbeatPair
from tests.labs.hosts.client import Watch
from tests.labs.hosts.pair import HARESOURCES
from tests.labs.hosts.server import UNITS
from tests.labs.hosts.sudo_user import as_user
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HeartbeatPair.needs)]
HTTPD = "/etc/init.d/httpd"
JOB = """\
#!/bin/sh
case $1 in
start) echo >>/srv/starts; : >/run/job ;;
stop) rm -f /run/job ;;
status) if [ -e /run/job ]; then echo running; else echo stopped; fi ;;
esac
"""
ANY_WATCHDOG = """\
#include <sys/syscall.h>
long syscall(long, ...);
int ioctl(int file, unsigned long request, void *value) {
    return (request >> 8 & 0xff) == 'W' ? 0 : syscall(SYS_ioctl, file, request, value);
}
"""
"""With this library, /dev/null takes a timeout as a watchdog does."""


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[HeartbeatPair]:
    with HeartbeatPair(tmp_path) as made:
        yield made


def restart_with(pair: HeartbeatPair, ha_cf: str = HA_CF, haresources: str = HARESOURCES, by: str = "") -> None:
    for name in reversed(NAMES):
        pair.sh(name, "systemctl stop heartbeat")
    for name in NAMES:
        pair[name].write("/etc/ha.d/ha.cf", ha_cf)
        pair[name].write("/etc/ha.d/haresources", haresources)
        pair.sh(name, by or "systemctl start heartbeat")
    pair.await_old()


def test_what_would_fail_is_refused_while_heartbeat_serves_on(pair: HeartbeatPair) -> None:
    def refusal() -> str:
        ran = pair.move("--yes")
        assert ran.code == 1
        pair.assert_old_alone()
        return ran.err

    with Watch(pair.network) as watch:
        pair["node2"].write("/etc/ha.d/haresources", HARESOURCES.replace("httpd", "httpd mail"))
        assert "+primitive mail lsb:mail" in refusal()
        pair["node2"].write("/etc/ha.d/haresources", HARESOURCES)
        pair.sh("node2", "echo precious >/var/lib/hashell/hashelld.sqlite")
        assert "node2 has the store of an earlier hashelld" in refusal()
        assert pair.sh("node2", "mv /var/lib/hashell/hashelld.sqlite /srv; cat /srv/hashelld.sqlite") == "precious"
        pair.sh("node2", f"mv {HTTPD} /srv")
        assert "node2 still lacks the agent lsb:httpd" in refusal()
        pair.sh("node2", f"mv /srv/httpd {HTTPD}")
        pair.sh("node1", f"sed -i 's/^status)/state)/' {HTTPD}")
        assert "node1: the status action of lsb:httpd says that it does not run" in refusal()
        assert watch.changes == []


def test_a_service_that_is_away_from_its_home_stays_there(pair: HeartbeatPair) -> None:
    pair.sh("node1", "/usr/share/heartbeat/hb_standby all")
    pair.await_old("node2")
    moved = pair.move("--yes").ok()
    assert ("on node1, then on node2" in moved.out, "hashell resource clear group1" in moved.err) == (True, True)
    pair.assert_moved("node2")
    pair.give("--wait", "resource", "clear", "group1").ok()
    assert pair.serving() == ["node1"]


@pytest.mark.needs("gcc", "stonith")
def test_services_on_both_nodes_restart_once_each_with_fencing_and_a_watchdog(pair: HeartbeatPair) -> None:
    """Heartbeat was started by hand, one script is in resource.d, and the command is given on the second node."""
    for name in NAMES:
        pair[name].write("/etc/ha.d/resource.d/job", JOB, 0o755)
        pair.run(name, "gcc", "-shared", "-fPIC", "-o", "/srv/watchdog.so", "-x", "c", "-", text=ANY_WATCHDOG).ok()
        pair[name].write(
            f"{UNITS}/hashelld.service.d/watchdog.conf", "[Service]\nEnvironment=LD_PRELOAD=/srv/watchdog.so\n"
        )
    ha_cf = f"{HA_CF}watchdog /dev/null\nstonith_host * null node1 node2\n"
    restart_with(
        pair, ha_cf, f"{HARESOURCES}node2 {SECOND}/24/eth0 job\n", "/usr/libexec/heartbeat/heartbeat >/dev/null 2>&1"
    )
    wait_until(lambda: pair["node2"].has(SECOND), LIMIT_S, "node2 has its address", LOOK_S)
    for name in NAMES:
        pair.sh(name, ": >/srv/starts")
    with Watch(pair.network) as watch:
        pair.move("--yes", on="node2").ok()
        assert [held for _at, held in watch.changes] == [set(), {"node1"}]
    pair.assert_moved()
    assert [pair.sh(name, "wc -l </srv/starts") for name in NAMES] == ["0", "1"]
    shown = pair.give("configure", "show").ok().out
    assert ("heartbeat:job" in shown, "stonith-enabled=true" in shown, "maintenance-mode" in shown) == (
        True,
        True,
        False,
    )
    assert all("[watchdog]" in pair.sh(name, "cat /etc/hashell/hashelld.toml") for name in NAMES)


def test_a_watchdog_that_does_not_work_is_named_and_the_service_runs_on(pair: HeartbeatPair) -> None:
    restart_with(pair, f"{HA_CF}watchdog /dev/null\n")
    moved = pair.move("--yes")
    assert (moved.code, "hashelld runs without the watchdog" in moved.err) == (1, True)
    pair.assert_moved()


def test_after_a_kill_status_names_the_command_and_heartbeat_may_be_started_by_hand(pair: HeartbeatPair) -> None:
    """The command dies when Heartbeat has ended everywhere, and the administrator restarts it on one node."""
    killing = f"{UNITS}/heartbeat.service.d/kill.conf"
    pair["node1"].write(killing, "[Service]\nExecStopPost=/bin/sh -c 'xargs kill -9 </run/move.pid'\n")
    pair.sh("node1", "systemctl daemon-reload")
    line = f"echo $$ >/run/move.pid; exec hashell --yes {shlex.join(pair.words)}"
    assert as_user(pair["node1"], shlex.join(("sudo", "sh", "-c", line))).code != 0
    pair.sh("node1", f"rm {killing}; systemctl daemon-reload")
    assert pair.serving() == []
    assert shlex.join(pair.words) in pair.give("status", "full", on="node2").out
    assert pair.give("maintenance", "off").code == 1
    assert "repeat it there" in pair.move("--yes", on="node2").err
    pair.sh("node2", "systemctl start heartbeat")
    pair.await_serving("node2")
    pair.move("--yes").ok()
    pair.assert_moved()
