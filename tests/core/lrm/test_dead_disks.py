"""Lasting errors of a disk that a resource needs end its hold, and the wait for the stop of its unit."""

from __future__ import annotations

import pytest

from hashelld.agents.signs import MarkedSign
from hashelld.agents.systemd_scripts import WORKING
from hashelld.core.events import SignFound
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent
from tests.build import configuration
from tests.core.lrm.lrm_rig import DUMMY, VIP, WALL_MS, Rig, act, watch


ERROR = "/srv/data: Input/output error"
DATA = {"datadir": "/srv/data"}
UNIT, FILESYSTEM = Agent("systemd", "", "app"), Agent("ocf", "heartbeat", "Filesystem")


class Node(Rig):
    def run(self, span_ms, error="", rc=2):
        """Every look finds this error, and every agent ends with this code; with None, it goes on."""
        for now in range(self.now + 100, self.now + span_ms + 1, 100):
            self.at(now)
            self.end_looks(error)
            while self.running and rc is not None:
                self.end("", rc, stderr="bad settings")

    def configure(self, text):
        self.take(self.lrm.on_configuration(configuration(text), WALL_MS))

    def fail(self, name, agent=DUMMY):
        self.order(watch(ResourceId(name), interval_ms=900_000, agent=agent))
        self.end(f"{name}_monitor", 0 if agent == UNIT else 1, stdout="ActiveState=failed\n")
        self.lrm.unit_stops.limit(self.now, by_dc={VIP}, alone=())

    def next_look(self):
        while not self.looks:
            assert self.now < 60_000
            self.at(self.now + 100)
        (look,) = self.looks.values()
        return look.argv[5:]

    @property
    def failures(self):
        return [(one.operation, one.reason) for one in self.lrm.table.of(VIP) if one.is_failed]


def held(parameters=DATA, node=None):
    node = node or Node()
    for action in (act(parameters=parameters), watch(interval_ms=1_000, parameters=parameters)):
        node.order(action)
        node.end("vip")
    node.run(1_000)
    assert f"vip_{UNANSWERED}_0" in node.shown()
    return node


def stopping(text="", failed="fs", **meta):
    """The unit vip needs fs, and is being stopped. A recovery waits for that if a resource has failed."""
    node = Node()
    node.configure(f"primitive vip systemd:app\nprimitive fs Dummy\nprimitive other Dummy\ngroup g fs vip\n{text}")
    node.order(watch(agent=UNIT))
    node.end("vip", stdout="ActiveState=active\nMainPID=77\n")
    node.order(act("stop", agent=UNIT, timeout_ms=100_000, meta=meta))
    if failed:
        node.fail(failed)
    return node


def test_lasting_errors_fail_the_monitor_of_a_held_resource():
    node = held()
    node.run(7_500, ERROR)
    assert node.failures == [("monitor", f"{ERROR}; agent: refuses to work, with code 2: bad settings")]


@pytest.mark.parametrize("operation", ["demote", "stop"])
def test_the_recovery_does_not_wait_for_an_agent_that_refuses(operation):
    node = held()
    node.run(7_500, ERROR)
    node.order(act(operation, parameters=DATA, ends_hold=True))
    node.end(f"vip_{operation}", 2)
    assert (node.done[3].is_failed, node.lrm.active()) == (True, {VIP})


def test_errors_of_a_moment_cost_nothing_however_often_they_come():
    node = held()
    for _ in range(20):
        node.run(2_400, ERROR)
        node.run(1_100)
    assert not node.failures


def test_a_look_that_hangs_is_no_evidence_and_no_second_one_joins_it():
    node = held()
    for _ in range(3):
        node.next_look()
        node.at(node.now + 10_000)
        assert len(node.looks) == 1
        node.end_looks(ERROR, rc=None)
        node.run(1_000)
    assert not node.failures


def test_a_slow_look_does_not_make_its_error_a_lasting_one():
    node = held()
    node.next_look()
    node.at(node.now + 5_000)
    node.run(1_500, ERROR)
    assert not node.failures


def test_an_agent_that_answers_decides_and_the_errors_are_forgotten():
    node = held()
    node.run(7_500, ERROR, rc=None)
    node.run(5_000, ERROR, rc=0)
    node.run(20_000)
    assert not node.failures


def test_maintenance_recovers_nothing_until_it_ends():
    node = held()
    node.run(7_500, ERROR, rc=None)
    node.unmanaged.add(VIP)
    node.end("vip", 2)
    node.run(20_000, ERROR)
    assert not node.failures
    node.unmanaged.clear()
    node.run(7_500, ERROR)
    assert node.failures


def test_nothing_is_looked_at_while_the_agent_answers():
    node = held()
    node.run(5_000, rc=0)
    node.at(node.now + 60_000)
    assert (node.looks, node.lrm.disks.deadline()) == ({}, None)


def test_the_look_covers_the_process_the_paths_and_the_needed_mounts_but_no_others():
    node = Node()
    names = ("fs", "unit", "later", "other")
    text = "\n".join(f"primitive {name} Dummy" for name in (*names, "vip"))
    node.configure(f"{text}\ngroup g fs unit vip later\norder o Optional: other g")
    for name in names:
        agent = Agent("systemd", "", "srv.mount") if name == "unit" else FILESYSTEM
        node.order(act("start", ResourceId(name), agent=agent, parameters={"directory": f"/{name}"}))
        node.end(name)
    held(DATA | {"port": "80", "password": "/sesame"}, node)
    node.lrm.watches.on_found(SignFound(VIP, MarkedSign(), 77))
    node.end_looks()
    assert node.next_look() == ("/proc/77/cwd", "/srv/data", "/fs", "srv.mount")


def test_the_look_leaves_out_where_an_agent_has_its_service_log():
    logs = dict.fromkeys(("log", "logfile", "errlogfile", "log_dir", "ctdb_logfile", "script_log"), "/srv/logs/db")
    node = held(logs | DATA | {"catalog": "/srv/catalog", "binlog_dir": "/srv/binlog"})
    node.end_looks()
    assert sorted(node.next_look()) == ["/srv/binlog", "/srv/catalog", "/srv/data"]


@pytest.mark.parametrize("written", [{}, {"on_fail": "fence"}])
def test_a_unit_gets_no_time_to_save_on_a_dead_disk(written):
    node = stopping(**{FOLLOWS_UNIT: "true"}, **written)
    assert (node.next_look(), node.now) == (("/proc/77/cwd", "app.service", "--for-stop"), 2_000)
    node.run(11_500, ERROR, rc=None)
    assert node.killed == list(node.running)
    node.end("vip_stop", None)
    assert node.failures == [("stop", f"the unit gets no time to save its data on a dead disk: {ERROR}")]
    assert VIP in node.lrm.active()


def test_a_failed_unit_gets_no_time_on_a_dead_disk():
    node = Node()
    node.configure("primitive vip systemd:app")
    node.order(act(agent=UNIT))
    node.end("vip")
    node.fail("vip", UNIT)
    node.order(act("stop", agent=UNIT, timeout_ms=100_000, meta={FOLLOWS_UNIT: "true"}))
    node.lrm.unit_stops.limit(node.now, by_dc={VIP}, alone=())
    node.run(13_500, ERROR, rc=None)
    assert [node.running[run].label for run in node.killed] == ["vip_stop_0@node1"]


@pytest.mark.parametrize("failed", ["", "other"], ids=["a planned stop", "the recovery of another resource"])
def test_a_unit_that_has_not_failed_keeps_its_time_on_a_dead_disk(failed):
    node = stopping(failed=failed, **{FOLLOWS_UNIT: "true"})
    node.run(60_000, ERROR, rc=None)
    node.end("vip_stop")
    assert (node.killed, node.failures) == ([], [])


def test_a_failure_for_which_no_recovery_waits_costs_no_time():
    node = stopping(failed="", **{FOLLOWS_UNIT: "true"})
    node.order(watch(ResourceId("fs"), interval_ms=900_000))
    node.end("fs_monitor", 1)
    node.run(60_000, ERROR, rc=None)
    assert not node.killed


@pytest.mark.parametrize(("error", "is_cut_short"), [(ERROR, True), ("", False)], ids=["still dead", "back"])
@pytest.mark.parametrize("is_alone", [False, True], ids=["the mount fails", "the quorum is lost"])
def test_a_failure_in_the_middle_of_a_planned_stop_counts_with_the_next_look(is_alone, error, is_cut_short):
    node = stopping(failed="", **{FOLLOWS_UNIT: "true"})
    node.run(30_000, ERROR, rc=None)
    if is_alone:
        node.lrm.unit_stops.limit(node.now, by_dc=(), alone={VIP})
    else:
        node.fail("fs")
    node.run(1_100, error, rc=None)
    assert bool(node.killed) == is_cut_short


def test_the_errors_of_a_hold_do_not_count_for_the_stop_after_it():
    node = held()
    node.configure("primitive vip systemd:app")
    node.run(7_500, ERROR)
    node.order(act("stop", agent=UNIT, timeout_ms=100_000, meta={FOLLOWS_UNIT: "true"}, ends_hold=True))
    node.lrm.unit_stops.limit(node.now, by_dc={VIP}, alone=())
    node.run(11_000, ERROR, rc=None)
    assert not node.killed
    node.run(2_500, ERROR, rc=None)
    assert node.killed == list(node.running) != []


def test_a_unit_whose_disk_is_back_after_some_seconds_keeps_its_time_to_save():
    node = stopping(**{FOLLOWS_UNIT: "true"})
    node.run(10_000, ERROR, rc=None)
    node.run(60_000, rc=None)
    node.end("vip_stop")
    assert (node.killed, node.failures) == ([], [])


@pytest.mark.parametrize(("end", "is_stopped"), [({"rc": 0}, True), ({"rc": 1, "stdout": WORKING}, False)])
def test_a_stop_that_is_cut_short_counts_only_if_it_has_just_succeeded(end, is_stopped):
    node = stopping(**{FOLLOWS_UNIT: "true"})
    node.run(14_000, ERROR, rc=None)
    node.end("vip_stop", **end)
    assert (node.done[2].is_failed, VIP not in node.lrm.active()) == (not is_stopped, is_stopped)


@pytest.mark.parametrize(
    ("text", "meta", "error"),
    [
        ("", {FOLLOWS_UNIT: "true"}, ""),
        ("op_defaults timeout=100s", {}, ERROR),
        ("", {FOLLOWS_UNIT: "true", "on_fail": "block"}, ERROR),
        ("property stonith-enabled=false", {FOLLOWS_UNIT: "true"}, ERROR),
    ],
    ids=["a healthy disk", "a written timeout", "a written on-fail", "no fencing"],
)
def test_other_stops_keep_their_time(text, meta, error):
    node = stopping(text, **meta)
    node.run(60_000, error, rc=None)
    node.end("vip_stop")
    assert (node.killed, node.failures, VIP in node.lrm.active()) == ([], [], False)


def test_a_look_ends_with_the_stop_so_that_the_mount_is_free():
    node = stopping(**{FOLLOWS_UNIT: "true"})
    node.next_look()
    node.end("vip_stop")
    node.at(node.now)
    assert node.killed == list(node.looks)
