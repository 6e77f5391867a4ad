"""Waiting until the cluster has carried out a change."""

from __future__ import annotations

from io import StringIO

import pytest
from msgspec.structs import replace

from hashell.errors import TimedOut
from hashell.planning.waiting.activity import ended, under_way
from hashell.planning.waiting.wait import QUIET_S, settle
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.progress import Progress
from hashell.views.steps import Step, StepState, fitting
from hashelld.model.ids import NodeId, Version
from hashelld.wire import client as wire
from hashelld.wire.work import UnderWay
from tests.shell import memory
from tests.shell.grammar.scene import MemoryClient, session_of, status_of
from tests.shell.memory import Shell
from tests.shell.patience import Hasty


IDLE = "node node1\nnode node2\nproperty stonith-enabled=false\n"


def busy(client: MemoryClient, version: Version) -> wire.StatusIs:
    return status_of(client.cib, version, phase="executing", in_flight=("web_stop_0@node1",))


def test_waiting_ends_when_the_cluster_has_nothing_to_do():
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [busy(client, client.version), busy(client, client.version)]
    assert settle(session, client.version).phase == "idle"
    assert client.answers == []


def test_a_slow_answer_does_not_count_as_time_without_work():
    clock = Hasty()

    class Slow(memory.MemoryClient):
        def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            answer = super().ask(request, timeout_ms)
            if isinstance(request, wire.GetStatus):
                clock.rests += 5
                self.settle()
            return answer

    client = Slow()
    client.views = tuple(replace(one, status=replace(one.status, operations=())) for one in client.views)
    assert all(one.status.operations for one in settle(Session(client), clock=clock).nodes)


def test_waiting_ends_if_the_dc_does_less_than_expected():
    client, clock = memory.MemoryClient(), Hasty()
    client.views = tuple(replace(one, status=replace(one.status, operations=())) for one in client.views)
    settle(Session(client), clock=clock)
    assert clock.now() == QUIET_S


def test_a_timeout_names_the_actions_that_have_not_ended():
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [busy(client, client.version)]
    with pytest.raises(TimedOut, match="stopping web on node1"):
        settle(session, client.version, timeout_ms=0)


@pytest.mark.parametrize("option", ["", " --wait"])
def test_a_commit_with_wait_returns_when_it_is_carried_out(option):
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.has_cluster = True
    run_line(session, f"configure property no-quorum-policy=freeze{option}")
    committed = next(at for at, one in enumerate(client.asked) if isinstance(one, wire.MakeCommit))
    has_looked = any(isinstance(one, wire.GetStatus) for one in client.asked[committed:])
    assert has_looked == bool(option)


def starting(client: MemoryClient, elapsed_s: float) -> wire.StatusIs:
    """An agent has been starting for some time."""
    slow = UnderWay(resource="slow", operation="start", node=NodeId("node3"), began_ms=1_000, timeout_ms=60_000)
    status = status_of(client.cib, client.version, phase="executing", in_flight=("slow_start_0@node3",))
    return replace(status, under_way=(slow,), wall_ms=1_000 + int(elapsed_s * 1000))


def test_a_wait_tells_each_action_in_words_with_its_time_and_limit():
    session, log = session_of(IDLE), StringIO()
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [starting(client, elapsed_s) for elapsed_s in (0.2, 1.5, 2, 12, 13)]
    session.progress = Progress(StringIO(), log=log)
    settle(session, client.version)
    assert log.getvalue() == "starting slow on node3 (1 of 60 s)\nstarting slow on node3 (12 of 60 s)\n"


def test_a_timeout_has_the_same_words():
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [starting(client, 12)]
    with pytest.raises(TimedOut, match=r": starting slow on node3 \(12 of 60 s\)\.$"):
        settle(session, client.version, timeout_ms=0)


@pytest.mark.parametrize(
    ("label", "words"),
    [
        ("my_db_start_0@node-1", "starting my_db on node-1"),
        ("db:1_promote_0@n", "promoting db on n"),
        ("vm_migrate_to_0@n", "handing over vm on n"),
        ("db_monitor_0@n", "probing db on n"),
        ("db_monitor_10000@n", "checking db on n"),
        ("db:0_pre_notify_start_0@n", "notifying db on n"),
        ("cancel:db_monitor_10000@n", "ending the monitor of db on n"),
        ("stonith-n-reboot@n", "fencing n"),
        ("stonith-disk-n-on@n", "unfencing n"),
        ("stonith-ipmi_start_0@n", "starting stonith-ipmi on n"),
        ("something new", "something new"),
    ],
)
def test_the_labels_of_actions_become_words(label, words):
    status = replace(Shell().session.status(), in_flight=(label,), wall_ms=9_000)
    assert [step.told for step in under_way(status)] == [words]
    assert [step.told for step in under_way(status, {words: 2_000})] == [f"{words} (7 s)"]


def test_what_has_ended_is_ticked_off():
    shell = Shell()
    before = shell.session.status()
    shell.run("resource move web node3 --keep")
    steps = ended(before, shell.session.status())
    assert [(step.text, step.state) for step in steps] == [
        ("stopped web on node1", StepState.DONE),
        ("started web on node3", StepState.DONE),
    ]


def test_running_actions_take_the_room_of_those_that_have_ended():
    steps = [*(Step(text, StepState.DONE) for text in "ab"), *(Step(text) for text in "cde")]
    shown = {room: [step.text for step in fitting(steps, room)] for room in (0, 2, 3, 4, 9)}
    assert shown == {0: [], 2: ["c", "and 2 more"], 3: [*"cde"], 4: [*"bcde"], 9: [*"abcde"]}
