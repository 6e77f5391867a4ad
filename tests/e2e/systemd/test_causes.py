"""The reason of a unit's failure is systemd's result, and its output is the journal of that run."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial

import pytest

from tests.e2e.systemd.units import LIMIT_S, PROGRAM, UNITS, Unit
from tests.labs.hosts.systemd import SystemdHost
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "systemctl", "ip", "cgroup2")]

Make = Callable[..., Unit]
TAKEN_PORT = 8099


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SystemdHost]:
    with SystemdHost(tmp_path_factory.mktemp("causes")) as made:
        made.boot()
        made.write("/bin/program", PROGRAM, 0o755)
        assert Unit(made, "taken", "socket", f"ListenStream=0.0.0.0:{TAKEN_PORT}").start().rc == 0
        yield made


@pytest.fixture
def make(host: SystemdHost, request: pytest.FixtureRequest) -> Make:
    return partial(Unit, host, re.sub(r"\W", "_", request.node.name))


def running(script: str) -> str:
    return f"ExecStart=\nExecStart=/bin/sh -c '{script}'\n"


STARTS = {
    "main": ("simple", running("echo no disk; exit 3"), "exited with status 3", "no disk"),
    "forking": ("forking", running("echo no disk; exit 4"), "exited with status 4", "no disk"),
    "pre": ("simple", "ExecStartPre=-/bin/false\nExecStartPre=/bin/ls /none", "exited with status 2", "/none"),
    "post": ("simple", "ExecStartPost=/bin/ls /none", "exited with status 2", "/none"),
    "program": ("simple", "ExecStart=\nExecStart=/none", "exited with status 203", "/none: No such file"),
    "user": ("simple", "User=nosuch", "exited with status 217", "user"),
    "environment": ("simple", "EnvironmentFile=/none", "systemd could not set it up", "environment files"),
    "slow": ("notify", running("echo waits; sleep 99") + "TimeoutSec=1", "exceeded a timeout of its unit", "waits"),
    "mount": ("mount", "Type=nosuch", "exited with status 32", "mount: "),
    "password": ("notify", running("echo bad password=hunter22; exit 1"), "exited with status 1", "password=***"),
    "long": ("notify", running("echo no disk $$(seq 2000); exit 1"), "exited with status 1", "no disk"),
    "huge": ("notify", running('echo no disk $$(seq 9000) | tr " " "\\a"; exit 1'), "exited with status 1", "no disk"),
    "trace": ("notify", running('echo no disk; seq 50 | sed "s/^/  at /"; exit 1'), "exited with status 1", "no disk"),
}


@pytest.mark.parametrize("case", STARTS)
def test_a_failed_start_has_its_result_and_its_line(make: Make, case: str):
    kind, more, reason, line = STARTS[case]
    unit = make(kind, more)
    assert unit.start() == (1, reason)
    lines = unit.lines()
    assert line in lines[0]
    assert not re.search("Starting|Failed to start|Failed with result|process exited", "\n".join(lines))


def test_only_the_last_lines_of_a_flood_are_kept(make: Make):
    unit = make("notify", running("seq 900; exit 1"))
    unit.start()
    assert unit.lines() == tuple(map(str, range(891, 901)))


def test_a_flood_is_found_if_journald_reads_it_after_the_end_of_its_process(make: Make, host: SystemdHost):
    """Its lines lack the invocation id then, and push out systemd's own, which have it."""
    unit = make("notify", running("seq 900; exit 1"))
    host.run("systemctl", "kill", "-s", "STOP", "systemd-journald").ok()
    try:
        unit.start()
    finally:
        host.run("systemctl", "kill", "-s", "CONT", "systemd-journald").ok()
    assert unit.lines() == tuple(map(str, range(891, 901)))


def test_a_start_that_times_out_has_its_lines(make: Make):
    unit = make("notify", running("echo waits for a lock; sleep 999"))
    assert unit.start(timeout_s=4).rc is None
    assert unit.lines() == ("waits for a lock",)


def test_a_failed_stop_has_only_the_lines_of_the_stop(make: Make):
    more = "ExecStartPre=/bin/echo hello\nExecStop=/bin/echo busy\nSendSIGKILL=no\nTimeoutStopSec=100ms"
    unit = make("notify", more, how="deaf")
    unit.start()
    assert unit.lines() == ("hello",)
    assert unit.stop(timeout_s=4).rc != 0
    assert unit.lines()[0] == "busy"


def test_a_busy_mount_is_in_the_reason_which_outlasts_the_fencing_of_its_node(make: Make, host: SystemdHost):
    unit = make("mount")
    user = Unit(host, "user", "notify", running(f"cd /{unit.name}; systemd-notify --ready; exec sleep 999"))
    assert (unit.start().rc, user.start().rc) == (0, 0)
    assert unit.stop() == (1, f"systemd still runs {unit.unit} after the stop: target is busy")
    user.assert_stops()
    unit.assert_stops()


def test_a_death_has_neither_the_lines_of_an_earlier_run_nor_of_the_next(make: Make):
    unit = make("notify", "ExecStartPre=/bin/cat /run/words")
    for words in ("earlier", "this"):
        unit.write("/run/words", words)
        assert unit.start() == (0, "")
        unit.host.run("kill", "-KILL", unit.show("MainPID")).ok()
        unit.await_state("failed")
    assert unit.monitor() == (1, "killed by signal 9")
    unit.write("/run/words", "next")
    unit.host.run("systemctl", "start", unit.unit).ok()
    assert unit.lines() == ("this",)


def test_a_skipped_start_has_nothing_of_the_failure_before_it(make: Make):
    unit = make("notify", running("echo old; touch /run/skip; exit 1") + "[Unit]\nConditionPathExists=!/run/skip")
    unit.start()
    assert unit.lines() == ("old",)
    assert "condition" in unit.start().reason
    assert unit.lines() == ()


def test_a_failed_dependency_is_named_and_gives_the_lines(host: SystemdHost, make: Make):
    Unit(host, r"my\x2ddisk", "oneshot", running("echo no disk; exit 1"))
    Unit(host, "middle", "simple", "[Unit]\nRequires=my\\x2ddisk.service\nAfter=my\\x2ddisk.service")
    unit = make("simple", "[Unit]\nRequires=middle.service\nAfter=middle.service")
    assert unit.start() == (1, r"its dependency my\x2ddisk.service has failed")
    assert unit.lines() == ("no disk",)


def test_the_line_survives_restarts_up_to_the_start_limit(make: Make):
    unit = make("notify", running("echo no disk; exit 1") + "Restart=always\n[Unit]\nStartLimitIntervalSec=1h")
    unit.host.run("systemctl", "start", unit.unit)
    wait_until(lambda: "too quickly" in unit.host.journal("-u", unit.unit), LIMIT_S, "the limit is reached", 0.2)
    assert unit.monitor() == (1, "exited with status 1")
    assert unit.lines()[0] == "no disk"
    unit.stop()
    assert any("start limit" in unit.start().reason for _ in range(7))  # A reload of systemd resets its count.
    assert unit.lines()[0] == "no disk"


@pytest.mark.needs("nginx", "haproxy", "redis-server")
@pytest.mark.parametrize(
    ("name", "file", "text", "line"),
    [
        ("nginx", "nginx/nginx.conf", "servr {}", 'directive "servr" in /etc/nginx/nginx.conf:1'),
        ("nginx", "nginx/nginx.conf", "events {} http { server { listen PORT; } }", "already in use"),
        ("haproxy", "haproxy/haproxy.cfg", "global\n maxcon 5", "unknown keyword 'maxcon'"),
        ("haproxy", "haproxy/haproxy.cfg", "listen a\n bind :PORT", "already in use"),
        ("redis-server", "redis/redis.conf", "prot 1", "'prot 1'"),
    ],
)
def test_real_servers_name_their_fault(host: SystemdHost, name: str, file: str, text: str, line: str):
    unit = Unit(host, name, "simple")
    host.path(f"{UNITS}/{unit.unit}").unlink()  # The package's own unit applies.
    unit.write(f"/etc/{file}", text.replace("PORT", str(TAKEN_PORT)) + "\n")
    assert unit.start() == (1, "exited with status 1")
    assert line in "\n".join(unit.lines())
    unit.assert_stops()


def test_a_unit_that_forks_is_told_its_type(make: Make):
    assert "forks without Type=forking" in make("simple", running("sleep 999 &")).start().reason
