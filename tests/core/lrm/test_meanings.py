"""Walks the table of hashelld-safety(7), What a result means, through the local resource manager."""

from __future__ import annotations

from itertools import product

import pytest

from hashelld.agents.signs import MarkedSign, ProcessSign
from hashelld.core.events import SignFound, SignGone
from hashelld.core.lrm.meanings import Evidence, Knew, Meaning, Outcome, Task, meaning
from hashelld.model.action import UNWATCHED
from hashelld.model.agents.unasked import MARKS, NOTIFY_TIMED_OUT, UNANSWERED, is_not_run
from hashelld.model.history import OpStatus
from hashelld.model.resource import Agent
from tests.core.lrm.lrm_rig import VIP, WALL_MS, Rig, act, probe, watch


SIGN = MarkedSign()
ENDS = {
    "answered": [{"rc": 1}, {"rc": None}],
    "refused": [{"rc": rc, "stderr": "bad settings"} for rc in (2, 5, 6)],
    "no file": [{"rc": None, "error": "no such file"}],
    "no call": [{"rc": None, "error": "cannot fork", "is_shortage": True}],
}
TASKS = {"probe": probe(), "monitor": watch(), "demote": act("demote"), "stop": act("stop"), "other": act("promote")}
TABLE = """
knew     evidence  tasks                answered  refused  no-file  no-call
nothing  -         probe                result    result   stopped  unknown
nothing  -         monitor,demote,stop  result    result   unknown  unknown
nothing  -         other                result    result   unknown  unknown
stopped  -         probe,monitor,other  result    result   unknown  unknown
stopped  -         demote,stop          result    result   unknown  unknown
stopped  fenced    probe                stopped   stopped  stopped  stopped
tried    fenced    probe                result    unknown  unknown  unknown
running  fenced    probe                result    unknown  unknown  unknown
stopped  awaited   demote,stop          result    result   failed   failed
tried    -         probe                result    unknown  unknown  unknown
tried    -         monitor,demote,stop  result    result   unknown  unknown
tried    -         other                result    result   unknown  unknown
tried    always    probe                result    result   unknown  unknown
tried    always    stop                 result    stopped  unknown  unknown
tried    edited    probe                result    result   unknown  unknown
tried    awaited   demote,stop          result    result   failed   failed
running  -         probe,monitor        result    unknown  unknown  unknown
running  -         demote,stop          result    unknown  unknown  unknown
running  -         other                result    result   unknown  unknown
running  edited    probe                result    unknown  unknown  unknown
running  answers   monitor,demote,stop  result    result   unknown  unknown
running  answers   probe                result    unknown  unknown  unknown
running  gone      probe,monitor        result    dead     dead     dead
running  gone      demote,stop          result    dead     dead     dead
running  gone      other                result    result   dead     dead
running  awaited   demote,stop          result    failed   failed   failed
"""
CELLS = [
    pytest.param(knew, evidence, task, end, meant, id=f"{knew} {evidence} {task} {outcome} {end['rc']}")
    for knew, evidence, tasks, *row in map(str.split, TABLE.strip().splitlines()[1:])
    for task in tasks.split(",")
    for outcome, meant in zip(ENDS, row, strict=True)
    for end in ENDS[outcome]
]


class Node(Rig):
    def run(self, span_ms, **end):
        """Every agent ends like this."""
        for now in range(self.now, self.now + span_ms + 1, 250):
            self.at(now)
            while self.running:
                self.end("", **end)

    def do(self, action, **end):
        """The answer to an order."""
        answers = len(self.done)
        self.order(action)
        self.run(0, **end)
        while len(self.done) == answers:
            assert self.now < 60_000
            self.run(250, **end)
        return self.done[answers + 1]

    @property
    def failures(self):
        return [one for one in self.lrm.status().operations if one.is_failed]

    @property
    def is_held(self):
        return f"vip_{UNANSWERED}_0" in self.shown()


@pytest.mark.parametrize(("knew", "evidence", "task", "end", "meant"), CELLS)
def test_each_cell(knew, evidence, task, end, meant):
    node, action = Node(), TASKS[task]
    if knew == "stopped":
        node.do(probe(), rc=7)
    elif evidence == "always" and "stderr" in end:
        node.do(act(), **end)
    elif knew != "nothing":
        node.do(act(), rc=int(knew == "tried"))
    if evidence == "answers":
        node.do(action, rc=2)
        node.run(500, rc=0)
    elif evidence == "edited":
        action = probe(parameters={"port": "2"}, digest="new")
    elif evidence == "fenced":
        action = probe(follows_fencing=True)
    elif evidence == "awaited":
        action = act(task, ends_hold=True)
    answer = node.do(action, **end)
    if evidence == "gone":
        node.lose(SIGN)
    node.run(4_000, **end)
    assert _observed(node, answer, end) == meant
    if knew == "running":
        assert (node.lrm.active(), answer.finds_stopped) == ({VIP}, False)


def _observed(node, answer, end):
    if is_not_run(answer):
        assert any(one.operation in MARKS for one in node.lrm.status().operations)
        assert any(one.is_failed for one in node.lrm.news), "alerts are called"
        return "dead" if any(one.reason.startswith("it has ended") for one in node.failures) else "unknown"
    if answer.status is not OpStatus.ERROR and "error" not in end and answer.rc == (end["rc"] or 1):
        return "result"
    return "stopped" if answer.finds_stopped or not answer.is_failed else "failed"


def test_no_evidence_turns_silence_into_a_proof_or_leaves_a_recovery_waiting():
    for task, outcome, number in product(Task, ~Outcome.ANSWERED, range(1 << len(Evidence))):
        evidence = Evidence(number)
        meant = meaning(Knew.RUNNING, task, outcome, evidence)
        assert meant is not Meaning.STOPPED
        assert not (task is Task.PROBE and meant is Meaning.RESULT)
        if Evidence.SIGN_GONE in evidence or (task is Task.STOP and Evidence.OVERDUE in evidence):
            assert meant is not Meaning.UNKNOWN


def held(**more):
    node = Node()
    node.do(act(), rc=0)
    node.do(probe(**more), rc=2)
    return node


def test_the_end_of_a_helper_process_is_no_evidence():
    node = held()
    node.take(node.lrm.on_sign_gone(node.now, WALL_MS, SignGone(VIP, SIGN, "it has ended", is_main=False)))
    node.run(10_000, rc=2)
    assert not node.failures
    node.lose(SIGN)
    node.run(1_000, rc=2)
    assert node.failures


def test_an_agent_that_answers_soon_after_the_end_of_the_process_decides():
    node = held()
    node.lose(SIGN)
    node.run(2_000, rc=0)
    node.do(probe(), rc=2)
    node.run(10_000, rc=2)
    assert not node.failures


def test_a_monitor_that_has_looked_before_the_end_of_the_process_does_not_hide_it():
    node = Node()
    node.do(watch(), rc=0)
    node.at(10_000)
    node.lose(SIGN)
    node.end("vip_monitor", 0)
    node.run(4_000, rc=2)
    assert node.failures


def test_a_stop_does_not_wait_for_a_trial_that_hangs():
    node = held()
    assert node.at(node.now + 1_000) == ["vip_monitor_0@node1"]
    node.order(act("stop", ends_hold=True))
    assert node.killed == list(node.running)


def test_nothing_is_watched_against_the_configuration():
    assert not held(meta={UNWATCHED: "true"}).watched


def test_the_process_of_a_unit_is_watched_again_when_its_stop_cannot_be_run():
    node, unit = Node(), Agent("systemd", "", "app")
    node.do(watch(agent=unit), rc=0, stdout="ActiveState=active\nMainPID=77\n")
    node.do(act("stop", agent=unit), **ENDS["no call"][0])
    assert node.watched == {VIP: ProcessSign(77)}


@pytest.mark.parametrize("is_alive", [False, True])
def test_a_trial_that_finds_nothing_ends_the_hold_unless_the_process_lives(is_alive):
    node = held()
    if is_alive:
        node.lrm.watches.on_found(SignFound(VIP, SIGN))
    node.run(5_000, rc=7)
    assert node.is_held is is_alive


def test_an_answer_of_long_ago_does_not_make_a_new_refusal_a_failure():
    node = Node()
    node.do(act(), rc=0)
    node.do(act("stop"), rc=2)
    node.run(40_000, rc=0)
    assert is_not_run(node.do(act("stop"), rc=2))


def test_other_parameters_do_not_prove_that_the_old_copy_has_stopped():
    node = Node()
    node.do(act(), rc=0)
    node.order(probe(parameters={"port": "2"}, digest="new"))
    node.end("vip_monitor", 2)
    node.run(750, rc=7)
    assert (node.is_held, node.lrm.active()) == (True, {VIP})


def test_a_stop_that_ends_a_hold_succeeds_if_the_agent_is_back_in_time():
    node = held()
    node.order(act("stop", ends_hold=True))
    node.run(4_000, rc=2)
    node.run(1_000, rc=0)
    assert (node.failures, node.is_held, node.lrm.active()) == ([], False, set())


@pytest.mark.parametrize("rc", [8, 9])
def test_the_timeout_of_a_notification_is_reported_only_for_a_failed_primary(rc):
    node = Node()
    for action, answer in ((act(), 0), (act("promote"), 0), (watch(expected_rc=8), rc), (act("notify"), None)):
        node.do(action, rc=answer)
    assert (f"vip_{NOTIFY_TIMED_OUT}_0" in node.shown()) is (rc == 9)
