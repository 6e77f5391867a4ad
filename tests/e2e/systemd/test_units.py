"""Every type of unit against every way to fail: start, stop, probe and monitor say what is true."""

from __future__ import annotations

import re
import shlex
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from hashelld.agents.classes import invocation
from tests.agents.build import NODE, Around, action
from tests.e2e.systemd.units import DAEMONS, LIMIT_S, PROGRAM, SECTIONS, SERVICES, TRIGGERS, UNITS, Unit
from tests.labs.hosts.systemd import SystemdHost
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "systemctl", "ip", "cgroup2")]

Make = Callable[..., Unit]
OLD_DROPIN = "[Unit]\nBefore=hashelld.service\n[Service]\nRestart=no\n"


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SystemdHost]:
    with SystemdHost(tmp_path_factory.mktemp("units")) as made:
        made.boot()
        made.write("/bin/program", PROGRAM, 0o755)
        made.write(f"{UNITS}/broken.service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
        made.write(f"{UNITS}/endless.service", "[Service]\nType=oneshot\nExecStart=/bin/sleep 100000\n")
        yield made


@pytest.fixture
def make(host: SystemdHost, request: pytest.FixtureRequest) -> Make:
    """Makes a unit that is named after the test."""
    return partial(Unit, host, re.sub(r"\W", "_", request.node.name))


def assert_start_fails(unit: Unit, reason: str = "", rc: int = 1) -> None:
    answer = unit.start()
    assert (answer.rc, reason in answer.reason) == (rc, True), answer
    assert unit.monitor().rc != 0
    unit.assert_stops()


@pytest.mark.parametrize("kind", SECTIONS)
def test_a_healthy_unit_runs_until_it_is_stopped_also_by_hand(make: Make, kind: str):
    unit = make(kind)
    assert unit.probe() == (7, "")
    assert [unit.start(), unit.probe(), unit.monitor()] == [(0, "")] * 3
    assert "hashelld.service" in unit.show("Before")
    unit.assert_stops()
    assert "hashelld.service" not in unit.show("Before")
    assert unit.start() == (0, "")
    unit.host.run("systemctl", "stop", unit.unit).ok()
    assert (unit.monitor().rc, unit.probe().rc) == (7, 7)
    unit.assert_stops()


@pytest.mark.parametrize("kind", SECTIONS)
@pytest.mark.parametrize(
    ("line", "reason"),
    [("ConditionPathExists=/none", "condition"), ("AssertPathExists=/none", "Assertion"),
     ("Requires=broken.service\nAfter=broken.service", "dependency")],
    ids=["condition", "assertion", "dependency"],
)  # fmt: skip
def test_a_start_fails_if_systemd_does_not_try_it(make: Make, kind: str, line: str, reason: str):
    unit = make(kind, f"[Unit]\n{line}")
    unit.host.run("systemctl", "reset-failed", "broken.service")
    assert_start_fails(unit, reason)


@pytest.mark.parametrize("kind", SECTIONS)
def test_a_masked_unit_is_not_installed(make: Make, kind: str):
    unit = make(kind)
    file = unit.host.path(f"{UNITS}/{unit.unit}")
    file.unlink()
    file.symlink_to("/dev/null")
    assert_start_fails(unit, "is masked", rc=5)


def test_a_unit_without_a_file_is_not_installed(make: Make):
    unit = make("simple")
    unit.host.path(f"{UNITS}/{unit.unit}").unlink()
    assert_start_fails(unit, "does not exist", rc=5)
    assert unit.probe().rc == 5


@pytest.mark.parametrize("kind", SERVICES)
def test_a_start_fails_without_the_program(make: Make, kind: str):
    assert_start_fails(make(kind, "ExecStart=\nExecStart=/none"))


@pytest.mark.parametrize(("kind", "code"), [*((kind, code) for kind in DAEMONS for code in (0, 1)), ("oneshot", 1)])
def test_a_start_fails_if_the_program_ends_at_once(make: Make, kind: str, code: int):
    assert_start_fails(make(kind, "Restart=on-failure", how=f"exit {code}"))


@pytest.mark.parametrize(
    ("kind", "more", "reason"),
    [
        ("oneshot", "RemainAfterExit=no", "needs RemainAfterExit=yes"),
        ("simple", "ExecStart=\nExecStart=/bin/sh -c 'exit 3'", "exited with status 3"),
        ("simple", "ExecStart=\nExecStart=/bin/sleep 0.4\nExecStartPost=/bin/sleep 0.8", ""),
        ("simple", "ExecStart=\nExecStart=/bin/sh -c 'while :; do :; done'\nRuntimeMaxSec=400ms", ""),
        ("forking", "PIDFile=\nGuessMainPID=no\nExecStart=\nExecStart=/bin/sh -c 'exit 1 &'", ""),
        ("mount", "Type=none-such", ""),
        ("socket", "ListenStream=/proc/none/such", ""),
    ],
    ids=["oneshot", "code", "later", "busy", "no_main_process", "mount", "socket"],
)
def test_a_start_fails_if_nothing_stays_active(make: Make, kind: str, more: str, reason: str):
    assert_start_fails(make(kind, more), reason)


def test_a_start_fails_at_the_limit_of_starts_but_stops_and_starts_do_not_reach_it(make: Make):
    unit = make("notify", "[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=2")
    for _ in range(3):
        assert (unit.start(), unit.stop()) == ((0, ""), (0, ""))
    assert unit.start() == (0, "")
    wait_until(lambda: unit.host.run("systemctl", "restart", unit.unit).code, LIMIT_S, "the limit is reached", 0)
    assert unit.monitor().rc == 1
    assert_start_fails(unit)


@pytest.mark.parametrize("kind", ["notify", "oneshot", "mount"])
def test_a_start_that_hangs_is_not_taken_for_stopped_and_can_be_stopped(make: Make, kind: str):
    unit = make(kind, "[Unit]\nWants=endless.service\nAfter=endless.service" if kind == "mount" else "", how="hang")
    wait_until(lambda: unit.start(timeout_s=0.3).rc is None and unit.show("Job"), LIMIT_S, "the start hangs", 0)
    assert unit.probe().rc == 0
    unit.assert_stops()
    assert unit.show("Job") == ""


@pytest.mark.parametrize("kind", DAEMONS)
@pytest.mark.parametrize(("signal", "rc"), [("TERM", 7), ("KILL", 1)])
def test_a_program_that_ends_later_is_not_restarted_by_systemd(make: Make, kind: str, signal: str, rc: int):
    unit = make(kind, "Restart=on-failure\nRestartSec=0")
    for name in ("override", "zzz"):
        unit.write(f"{UNITS}/{unit.unit}.d/{name}.conf", "[Service]\nRestart=always\nRestartForceExitStatus=SIGKILL\n")
    assert unit.start() == (0, "")
    unit.host.run("kill", f"-{signal}", unit.show("MainPID")).ok()
    unit.await_state("inactive", "failed")
    assert (unit.monitor().rc, unit.probe().rc) == (rc, 7)
    unit.assert_stops()
    assert unit.show("Restart") == "always"


@pytest.mark.parametrize("kind", ["simple", "oneshot", "mount", "timer"])
def test_a_unit_runs_on_without_its_file(make: Make, kind: str):
    unit = make(kind)
    assert unit.start() == (0, "")
    unit.host.path(f"{UNITS}/{unit.unit}").unlink()
    unit.host.run("systemctl", "daemon-reload").ok()
    assert unit.probe().rc == unit.monitor().rc == (0 if unit.show("ActiveState") == "active" else 5)
    unit.assert_stops()


@pytest.mark.parametrize("kind", SERVICES)
@pytest.mark.parametrize("stop", ["/bin/false", "/bin/sleep 100000"], ids=["fails", "hangs"])
def test_a_stop_succeeds_if_systemd_ends_the_processes_after_all(make: Make, kind: str, stop: str):
    unit = make(kind, f"ExecStop={stop}\nTimeoutStopSec=100ms", how="deaf")
    assert unit.start() == (0, "")
    unit.assert_stops()


@pytest.mark.parametrize("more", ["SendSIGKILL=no", "KillMode=none"])
def test_a_stop_fails_if_the_program_outlives_it(make: Make, more: str):
    unit = make("notify", f"{more}\nTimeoutStopSec=50ms", how="deaf")
    assert unit.start() == (0, "")
    pid = unit.show("MainPID")
    assert unit.stop(timeout_s=2).rc in (1, None)
    if more == "SendSIGKILL=no":
        unit.await_state("failed")
        assert unit.probe() == (1, f"the unit has failed, but processes of {unit.unit} still run")
    unit.host.run("kill", "-KILL", pid).ok()
    unit.assert_stops()


def test_a_unit_may_leave_other_processes_than_its_main_one_on_purpose(make: Make):
    unit = make("simple", "KillMode=process\nExecStartPost=/bin/sh -c 'sleep 100000 &'")
    assert (unit.start(), unit.stop(), unit.probe()) == ((0, ""), (0, ""), (7, ""))
    assert len(unit.processes()) == 1


def test_the_stop_of_a_busy_mount_fails(make: Make):
    unit = make("mount")
    assert unit.start() == (0, "")
    with unit.host.path(f"/{unit.name}/file").open("w"):
        answer = unit.stop()
        assert (answer.rc, f"systemd still runs {unit.unit}" in answer.reason) == (1, True)
        assert unit.probe().rc == 0
    unit.assert_stops()


@pytest.mark.parametrize("kind", TRIGGERS)
def test_what_a_unit_has_triggered_counts_as_part_of_it(make: Make, kind: str):
    unit = make(kind)
    service = f"{unit.name}.service"
    assert unit.start() == (0, "")
    unit.host.run("systemctl", "start", service).ok()
    assert unit.monitor() == (0, "")
    unit.assert_stops()
    unit.host.run("systemctl", "start", service).ok()
    assert unit.probe() == (1, f"the unit has stopped, but systemd still runs {service}")
    unit.assert_stops()


def test_the_connections_of_a_socket_end_with_it(make: Make):
    unit = make("socket", "Accept=yes")
    unit.write(f"{UNITS}/{unit.name}@.service", "[Service]\nExecStart=/bin/sleep 100000\n")
    assert unit.start() == (0, "")
    connect = "import socket, sys; socket.socket(socket.AF_UNIX).connect(sys.argv[1])"
    unit.host.run(sys.executable, "-ISc", connect, f"/run/{unit.unit}").ok()
    wait_until(unit.processes, LIMIT_S, "a service has the connection", 0.05)
    unit.assert_stops()


def test_a_triggered_service_that_is_a_resource_itself_is_left_alone(make: Make):
    timer, service = make("timer"), make("notify")
    assert [timer.start(), service.start(), timer.stop()] == [(0, "")] * 3
    assert (timer.probe().rc, service.monitor().rc) == (7, 0)
    service.assert_stops()


def test_the_stop_of_a_target_waits_for_its_parts(make: Make):
    part = make("notify", "ExecStop=/bin/sleep 0.3\n[Unit]\nPartOf=%N.target")
    target = make("target", "[Unit]\nWants=%N.service")
    assert target.start() == (0, "")
    part.await_state("active")
    target.assert_stops()


def test_escaped_names_instances_and_aliases(host: SystemdHost):
    timer = Unit(host, r"a\x2db", "timer")
    assert timer.start() == (0, "")
    host.run("systemctl", "start", r"a\x2db.service").ok()
    timer.assert_stops()

    unit = Unit(host, "many@", "notify", "Restart=always")
    host.path(f"{UNITS}/alias.service").symlink_to(Unit(host, "real", "notify", "Restart=always").unit)
    for unit.unit in (r"many@a\x2d1.2.service", "alias.service"):
        assert (unit.start(), unit.monitor(), unit.show("Restart")) == ((0, ""), (0, ""), "no")
        assert (unit.stop(), unit.probe(), unit.show("Restart")) == ((0, ""), (7, ""), "always")


def test_systemd_is_reloaded_only_for_a_unit_that_it_keeps_in_memory(make: Make):
    unit = make("notify", "Restart=always")
    before = unit.host.journal("_PID=1").count("Reloading")
    assert (unit.start(), unit.show("Restart"), unit.stop()) == ((0, ""), "no", (0, ""))
    unit.host.run("journalctl", "--sync").ok()
    assert unit.host.journal("_PID=1").count("Reloading") == before

    keeper = make("target", "[Unit]\nAfter=%N.service")
    assert keeper.start() == (0, "")
    assert (unit.start(), unit.show("Restart"), unit.stop(), unit.show("Restart")) == ((0, ""), "no", (0, ""), "always")


def test_a_unit_that_was_found_running_gets_its_order_from_the_monitor(make: Make):
    unit = make("notify", "Restart=always")
    unit.host.run("systemctl", "start", unit.unit).ok()
    assert (unit.probe(), unit.show("DropInPaths")) == ((0, ""), "")
    assert (unit.monitor(), unit.show("Restart")) == ((0, ""), "always")
    assert "hashelld.service" in unit.show("Before")
    unit.assert_stops()


def test_the_order_names_the_service_that_the_daemon_runs_in(make: Make):
    unit = make("notify")
    called = invocation(action(f"systemd:{unit.unit}"), NODE, Around())
    unit.write("/run/start", shlex.join(called.argv))
    unit.host.run("systemd-run", "--wait", "--unit=other-name", "sh", "/run/start").ok()
    assert "other-name.service" in unit.show("Before")
    unit.assert_stops()


def test_a_start_does_not_wait_for_the_end_of_the_daemon_that_waits_for_it(make: Make):
    unit = make("simple")
    slow = "[Service]\nExecStart=/bin/sleep 100000\nKillSignal=SIGCONT\nTimeoutStopSec=infinity\n"
    unit.host.write(f"{UNITS}/hashelld.service", slow)
    unit.host.run(
        "sh", "-ec", "systemctl daemon-reload; systemctl start hashelld; systemctl stop --no-block hashelld"
    ).ok()
    try:
        assert unit.start() == (0, "")
        unit.assert_stops()
    finally:
        unit.host.run("systemctl", "kill", "-s", "KILL", "hashelld")


def test_older_daemons_know_the_drop_in_with_the_order(make: Make):
    unit = make("notify")
    dropin = f"/run/systemd/system/{unit.unit}.d/50-hashelld.conf"
    unit.write(dropin, OLD_DROPIN)
    unit.host.run("systemctl", "start", unit.unit).ok()
    unit.assert_stops()
    assert unit.start() == (0, "")
    unit.host.run("sh", "-ec", f"rm {dropin}; systemctl daemon-reload").ok()  # So they begin a stop.
    assert "hashelld.service" not in unit.show("Before")
    unit.assert_stops()


def test_no_operation_fails_while_systemd_executes_itself_again(make: Make):
    unit = make("simple", "ExecStartPost=/bin/sleep 2\nExecStop=/bin/sleep 3")
    again = "for i in $(seq 100); do [ -e /run/enough ] && break; systemctl daemon-reexec; sleep 0.4; done"
    with ThreadPoolExecutor() as pool:
        pool.submit(unit.host.run, "sh", "-c", again)
        answers = [unit.start(), *(unit.monitor() for _ in range(20)), unit.probe(), unit.stop()]
        unit.write("/run/enough", "")
    assert set(answers) == {(0, "")}
    assert unit.processes() == []
