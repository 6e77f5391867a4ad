"""After a failed start or stop, an agent's "stopped" counts only if no process of the resource lives."""

from __future__ import annotations

import pytest

from hashelld.agents.signs import MarkedSign
from hashelld.core.effects import Proof, RunAgent
from hashelld.model.resource import Agent
from hashelld.wire.started import SeenProcess
from tests.build import configuration
from tests.core.lrm.lrm_rig import VIP, WALL_MS, Rig, act, probe, watch


UNIT = Agent("systemd", "", "app")
WHY = "the agent calls it stopped, but process 77 still runs"
SERVER = SeenProcess(77, 0)


class Node(Rig):
    def do(self, action, rc=0, **end) -> RunAgent:
        """Carry out an order. Returns how its agent was run."""
        self.order(action)
        return self.finish(action.operation, rc, **end)

    def finish(self, operation, rc=0, **end) -> RunAgent:
        (effect,) = (one for one in self.running.values() if one.operation == operation)
        self.end(effect.label, rc, **end)
        return effect

    def repeat(self, rc=0, **end) -> RunAgent:
        self.at(self.now + 30_000)
        return self.finish("stop", rc, **end)

    @property
    def answer(self):
        return self.done[max(self.done)]

    def next_daemon(self) -> Node:
        return Node(inherited=[self.records[VIP]])


def after_failed_stop(**end) -> Node:
    node = Node()
    node.do(act())
    node.do(act("stop"), 1, **end)
    return node


def test_nothing_is_looked_for_without_a_failure():
    node = Node()
    steps = ((probe(), 7), (act(), 0), (watch(), 1), (act("stop"), 0), (probe(), 7))
    assert [node.do(*step).proof for step in steps] == [None] * len(steps)


def test_a_repeated_stop_counts_only_when_the_process_has_ended():
    node = after_failed_stop()
    for _ in range(2):
        assert node.repeat(survivors=(77,)).proof == Proof(counts_marked=True, may_signal=True)
    (stop,) = (one for one in node.lrm.status().operations if one.operation == "stop")
    assert (stop.is_failed, stop.reason, node.lrm.active()) == (True, f"it has failed; now {WHY}", {VIP})
    node.repeat()
    assert (node.lrm.active(), node.records[VIP]) == (set(), None)


@pytest.mark.parametrize("server", [None, SERVER])
def test_only_processes_that_may_be_side_processes_are_killed_and_only_after_ten_minutes(server):
    node = after_failed_stop(server=server)
    assert [node.repeat(survivors=(77,)).proof.kills_marked for _ in range(20)] == [False] * 19 + [server is None]


def test_a_server_that_a_user_has_stopped_is_not_killed_until_it_is_wanted_again():
    node = after_failed_stop()
    node.take(node.lrm.on_configuration(configuration("primitive vip Dummy meta target-role=Stopped"), WALL_MS))
    assert not any(node.repeat(survivors=(77,)).proof.kills_marked for _ in range(25))
    node.take(node.lrm.on_configuration(configuration("primitive vip Dummy"), WALL_MS))
    assert node.repeat(survivors=(77,)).proof.kills_marked


@pytest.mark.parametrize(
    ("before", "after", "survivors", "is_stopped"),
    [
        (SERVER, SERVER, (77,), True),
        (SERVER, SERVER, (77, 78), False),
        (SERVER, None, (77,), False),
        (None, SERVER, (77,), False),
    ],
    ids=["shared", "shared, beside a marked one", "its pid file is gone", "started by the resource"],
)
def test_a_process_that_a_pid_file_names_before_the_start_and_after_the_stop_may_stay(
    before, after, survivors, is_stopped
):
    node = Node()
    assert node.do(act(parameters={"pid": "/run/a.pid"}), server=before).pid_files == ("/run/a.pid",)
    node.do(act("stop"), 1, server=SERVER)
    assert node.repeat(server=after, survivors=survivors).proof.counts_marked is (before is not None)
    assert (VIP not in node.lrm.active()) is is_stopped


@pytest.mark.parametrize(
    ("server", "has_leftovers", "is_proven"), [(SERVER, False, True), (SERVER, True, False), (None, False, False)]
)
def test_a_repeat_is_proven_if_a_process_was_seen_and_none_is_left(server, has_leftovers, is_proven):
    node = after_failed_stop(server=server)
    node.repeat(has_leftovers=has_leftovers)
    (stop,) = (one for one in node.lrm.status().operations if one.operation == "stop")
    assert (stop.is_failed, stop.is_proven) == (False, is_proven)


def test_the_end_of_the_process_brings_the_repeat_forward():
    node = after_failed_stop()
    node.repeat(survivors=(77,))
    node.lose(MarkedSign())
    assert node.at(node.now + 1_000) == ["vip_stop_0@node1"]


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize(("action", "rc"), [(act("stop"), 0), (probe(), 7), (probe(), 5), (watch(), 7)])
def test_neither_a_cleanup_nor_a_new_daemon_makes_the_agent_credible(action, rc, is_restarted):
    node = after_failed_stop(server=SERVER)
    node.take(node.lrm.cleanup(VIP))
    node = node.next_daemon() if is_restarted else node
    is_stop = action.operation == "stop"
    assert node.do(action, rc, survivors=(77,)).proof == Proof(server=SERVER, may_signal=is_stop, is_patient=is_stop)
    assert (node.answer.rc, node.answer.reason, node.lrm.active()) == (1, WHY, {VIP})


@pytest.mark.parametrize(
    ("named", "proof"), [("", Proof(counts_marked=True)), ("hashell-watch-pid:77\n", Proof(server=SERVER))]
)
def test_the_next_daemon_does_not_believe_a_probe_after_a_stop_that_has_lost_its_daemon(named, proof):
    node = Node()
    node.do(act())
    node.do(watch(), stdout=named)
    node.order(act("stop"))
    node = node.next_daemon()
    assert node.do(probe(), 7, survivors=(77,)).proof == proof
    assert (node.answer.is_failed, node.lrm.active()) == (True, {VIP})


def test_a_stop_whose_agent_could_not_be_called_leaves_the_next_daemon_nothing_to_prove():
    node = Node()
    node.do(act())
    node.do(act("stop"), None, error="no such file")
    assert node.next_daemon().do(probe()).proof is None


def test_the_pid_files_are_read_before_a_stop_and_their_process_is_kept():
    node, parameters = Node(), {"pid": "/run/a.pid"}
    node.do(act(parameters=parameters))
    assert node.do(act("stop"), None, server=SERVER).pid_files == ("/run/a.pid",)
    node.repeat(1)
    assert node.repeat().proof.server == SERVER


def test_the_process_that_a_monitor_has_named_is_kept():
    node = Node()
    node.do(act())
    node.do(watch(), stdout="hashell-watch-pid:77\n")
    node.do(act("stop"), 1)
    assert node.repeat().proof == Proof(server=SERVER, may_signal=True)


@pytest.mark.parametrize(("pid", "proof"), [(77, Proof(server=SERVER, may_signal=True)), (0, None)])
def test_the_main_process_of_a_unit_is_kept_without_a_monitor(pid, proof):
    node = Node()
    node.do(act(agent=UNIT))
    node.do(act("stop", agent=UNIT), None, stdout=f"StoppingPID={pid}\n")
    node.repeat(1, stdout="StoppingPID=0\n")
    assert node.repeat().proof == proof


@pytest.mark.parametrize("is_cleaned", [False, True])
def test_a_monitor_that_succeeds_after_a_cleanup_makes_the_next_stop_an_ordinary_one(is_cleaned):
    node = after_failed_stop()
    if is_cleaned:
        node.take(node.lrm.cleanup(VIP))
    node.do(probe())
    node.do(watch())
    assert (node.do(act("stop")).proof is None) is is_cleaned


def test_a_forced_cleanup_gives_up_a_process_that_is_not_watched():
    node = after_failed_stop(server=SERVER)
    node.lrm.confirm_stopped(node.now, WALL_MS, VIP)
    node.take(node.lrm.cleanup(VIP))
    assert node.do(probe(), 7).proof is None


@pytest.mark.parametrize("rc", [1, None])
def test_the_stop_after_a_failed_start_ends_what_that_start_has_left(rc):
    node = Node()
    node.at(5)
    assert node.do(act(), rc).start_ms == 5
    assert node.do(act("stop"), survivors=(77,)).proof == Proof(start_ms=5, may_signal=True, is_patient=True)
    assert (node.answer.is_failed, node.answer.reason) == (True, WHY)
    assert node.repeat().proof.start_ms == 5
    assert node.lrm.active() == set()


@pytest.mark.parametrize("has_ended", [False, True])
def test_the_next_daemon_does_not_believe_a_probe_while_a_start_has_left_a_process(has_ended):
    node = Node()
    node.order(act())
    if has_ended:
        node.finish("start", 1)
    node = node.next_daemon()
    assert node.do(probe(), 7, survivors=(77,)).proof == Proof(start_ms=0)
    assert (node.answer.is_failed, node.do(act("stop")).proof.start_ms) == (True, 0)


@pytest.mark.parametrize("look", [probe(), watch()])
def test_a_service_that_has_come_up_after_its_failed_start_gets_an_ordinary_stop(look):
    node = Node()
    node.do(act(on_fail="ignore"), None)
    assert not node.do(look, survivors=(77,)).proof.may_signal
    assert (node.answer.is_failed, node.do(act("stop")).proof) == (False, None)


def test_what_is_unmanaged_gets_no_signal():
    node = Node()
    node.do(act(), 1)
    node.unmanaged.add(VIP)
    assert not node.do(act("stop")).proof.may_signal
