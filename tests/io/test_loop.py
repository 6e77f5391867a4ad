"""The loop with a small machine: it passes on events, carries out effects in order, and exits cleanly."""

from __future__ import annotations

import os
import signal
import socket
import sqlite3
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
import zmq

from hashelld.config.limits import TURN_SHARE_MS
from hashelld.config.values import DaemonConfig
from hashelld.core.effects import (
    Announce,
    Effect,
    Exit,
    KillAgent,
    Note,
    Persist,
    Record,
    Reply,
    RunAgent,
    Send,
    SetBeat,
)
from hashelld.core.events import (
    AgentEnded,
    BeatsHeard,
    ClientAsked,
    ClockSet,
    Event,
    KeysLoaded,
    LinksHeard,
    MessageHeard,
    Persisted,
    StoreFailed,
    Woken,
)
from hashelld.core.incidents import OF_A_KIND_MAX
from hashelld.io.agents.journal import processes
from hashelld.io.clock import Clock
from hashelld.io.logs.logs import Log
from hashelld.io.loop import Loop
from hashelld.io.store import FILE_NAME
from hashelld.io.world import StartFailed, World
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import DAEMON, Incident
from hashelld.wire.client import PROTOCOL, Ask, Done, GetStatus
from tests.io.build import CLOCK, WITHIN_MS, configs, content, decode_tell, encode_ask, envelope, script, until


Answer = Callable[[Event], list[Effect]]


class Recorder:
    """A machine that records its events, and returns the effects that the test chooses."""

    def __init__(self, first: list[Effect], answer: Answer) -> None:
        self.first = first
        self.answer = answer
        self.events: list[Event] = []

    def start(self, now: Millis) -> list[Effect]:
        assert now > 0
        return self.first

    def step(self, now: Millis, event: Event) -> list[Effect]:
        assert now > 0
        self.events.append(event)
        assert len(self.events) < 5_000, "the loop did not end"
        return self.answer(event)

    def deadline(self) -> Millis | None:
        return None

    def is_in_maintenance(self) -> bool:
        return False


def run(config: DaemonConfig, first: list[Effect], answer: Answer) -> tuple[int, list[Event], str]:
    """Run the loop. Returns its exit code, the events (without those that only time brings) and the log."""
    read, write = os.pipe()
    world = World(config, CLOCK, Log(CLOCK.wall_ms, handle=write))
    machine = Recorder(first, answer)
    world.start()
    try:
        code = Loop(world, machine).run()
    finally:
        world.close()
        os.close(write)
    with os.fdopen(read) as log:
        text = log.read()
    return code, [event for event in machine.events if not isinstance(event, Woken | LinksHeard)], text


END = Exit(0, "done")


def ends_at(kind: type[Event]) -> Answer:
    return lambda event: [END] if isinstance(event, kind) else []


def run_three_agents(world: World) -> None:
    """Run three agents until they have ended, and leave their results to the loop."""
    for number in range(3):
        world.processes.on_time(CLOCK.now())  # A new turn: after a slow start, the next agent would wait for one.
        world.carry_out([RunAgent(run=number, argv=("/bin/true",), timeout_ms=60_000)])
    assert len(world.processes) == 3
    until(lambda: not world.processes.is_starting)
    for found in processes():
        if found.parent == os.getpid():
            os.waitid(os.P_PID, found.pid, os.WEXITED | os.WNOWAIT)


@pytest.fixture
def config(tmp_path: Path) -> DaemonConfig:
    return configs(tmp_path, ("a",))[0]


def test_the_first_event_is_the_clock_and_exit_ends_the_loop(config: DaemonConfig) -> None:
    code, events, text = run(config, [Note("hello", {"n": 1})], lambda _: [Exit(3, "enough"), Note("never")])
    assert code == 3
    assert [type(event) for event in events] == [ClockSet]
    assert "event=hello n=1" in text
    assert "event=io.exit code=3 reason=enough" in text
    assert "never" not in text


def test_an_agent_runs_and_ends(config: DaemonConfig, tmp_path: Path) -> None:
    agent = RunAgent(run=1, argv=(script(tmp_path, "echo hi; exit 4"),), timeout_ms=5_000)
    _, events, _ = run(config, [agent], ends_at(AgentEnded))
    ended = events[-1]
    assert isinstance(ended, AgentEnded)
    assert (ended.run, ended.rc, ended.stdout) == (1, 4, "hi\n")


def test_an_agent_that_cannot_start_is_reported(config: DaemonConfig) -> None:
    _, events, _ = run(config, [RunAgent(run=1, argv=("/none",), timeout_ms=9_000), KillAgent(2)], ends_at(AgentEnded))
    assert any(isinstance(event, AgentEnded) and event.rc is None and event.error for event in events)


def test_the_loop_ends_an_agent_after_its_timeout(config: DaemonConfig, tmp_path: Path) -> None:
    agent = RunAgent(run=1, argv=(script(tmp_path, "sleep 100"),), timeout_ms=50)
    _, events, _ = run(config, [agent], ends_at(AgentEnded))
    assert isinstance(events[-1], AgentEnded)
    assert events[-1].rc is None


def test_the_journal_is_written_after_a_step_without_waiting_for_the_next_turn(config: DaemonConfig) -> None:
    with closing(World(config, CLOCK, Log(CLOCK.wall_ms))) as world:
        world.journal.begin(1)
        until(world.journal.left_over)
        world.journal.started(1, os.getpid())
        world.carry_out([])
        until(lambda: [one.group for one in world.journal.left_over()] == [os.getpid()])


def test_beats_are_handled_between_other_events(config: DaemonConfig, tmp_path: Path) -> None:
    world = World(config, CLOCK, Log(CLOCK.wall_ms, handle=os.open(os.devnull, os.O_WRONLY)))

    def answer(event: Event) -> list[Effect]:
        if isinstance(event, ClockSet):
            run_three_agents(world)
        if isinstance(event, AgentEnded):
            world.inbox.put(BeatsHeard(()))
        return [END] if event == BeatsHeard(()) and kinds().count(AgentEnded) == 3 else []

    def kinds() -> list[type[Event]]:
        return [type(event) for event in machine.events if isinstance(event, AgentEnded | BeatsHeard)]

    machine = Recorder([], answer)
    world.start()
    try:
        Loop(world, machine).run()
    finally:
        world.close()
    assert kinds() == [AgentEnded, BeatsHeard] * 3


class SlowClock(Clock):
    """A clock that the machine moves forward, as if it needed a long time for an event."""

    def __init__(self) -> None:
        self.spent_ms = 0

    def now(self) -> Millis:
        return super().now() + self.spent_ms


def test_a_busy_loop_serves_agents_peers_and_shells_in_turn(tmp_path: Path) -> None:
    """Three events of each kind wait, and each takes a whole share of a turn."""
    one_config, two_config = configs(tmp_path, ("a", "b"))
    log, clock = Log(CLOCK.wall_ms, handle=os.open(os.devnull, os.O_WRONLY)), SlowClock()
    one, two = World(one_config, clock, log), World(two_config, CLOCK, log)
    kinds = (AgentEnded, MessageHeard, ClientAsked)

    def handled() -> list[Event]:
        return [event for event in machine.events if isinstance(event, kinds)]

    def answer(event: Event) -> list[Effect]:
        if isinstance(event, ClockSet):
            run_three_agents(one)
        if isinstance(event, AgentEnded):  # The next message and the next request may still be on their way.
            assert one.peers.socket.poll(WITHIN_MS)
            assert one.clients.socket.poll(WITHIN_MS)
        if isinstance(event, kinds):
            clock.spent_ms += TURN_SHARE_MS
        return [END] if len(handled()) == 9 else []

    def has_message() -> bool:
        one.gatekeeper.on_ready()
        if not one.peers.socket.poll(0):
            two.carry_out([Send(envelope("b", "a"))])
        return bool(one.peers.socket.poll(0))

    machine = Recorder([], answer)
    with closing(one), closing(two), zmq.Context() as context, context.socket(zmq.DEALER) as shell:
        one.start()
        two.start()
        shell.connect(f"ipc://{one_config.socket}")
        for ticket in range(3):
            shell.send(encode_ask(Ask(PROTOCOL, ticket, GetStatus())))
        until(has_message)
        two.carry_out([Send(envelope("b", "a"))] * 2)  # Only now: what is sent before the connection stands is dropped.
        assert one.clients.socket.poll(WITHIN_MS)
        Loop(one, machine).run()
    assert [type(event) for event in handled()] == [*kinds] * 3
    assert [event.ticket for event in handled() if isinstance(event, ClientAsked)] == [0, 1, 2]


def test_effects_after_a_write_wait_until_it_is_done(config: DaemonConfig) -> None:
    _, events, text = run(
        config,
        [Persist(token=1, promised=3), Note("written"), END],
        lambda event: [Note("told")] if isinstance(event, ClockSet) else [],
    )
    assert [type(event) for event in events] == [ClockSet, KeysLoaded]  # It exited before the report came.
    assert "written" in text
    database = sqlite3.connect(Path(config.state) / FILE_NAME)
    (body,) = database.execute("select body from facts where name = 'promised'").fetchone()
    database.close()
    assert msgspec.msgpack.decode(body) == 3


def test_writes_are_reported(config: DaemonConfig) -> None:
    _, events, _ = run(config, [Persist(token=1, promised=3)], ends_at(Persisted))
    assert events[-1] == Persisted(1)


def test_a_failing_disk_is_reported_once(config: DaemonConfig) -> None:
    def answer(event: Event) -> list[Effect]:
        if isinstance(event, ClockSet):
            return [Persist(token=1, promised=1 << 200), Persist(token=2, promised=2)]
        return [Persist(token=3), Note("after"), END] if isinstance(event, StoreFailed) else []

    _, events, text = run(config, [], answer)
    assert [type(event) for event in events] == [ClockSet, KeysLoaded, StoreFailed]
    assert "event=after" in text


def test_a_shell_is_answered(config: DaemonConfig) -> None:
    with zmq.Context() as context, context.socket(zmq.DEALER) as shell:
        shell.connect(f"ipc://{config.socket}")
        shell.send(encode_ask(Ask(PROTOCOL, 9, GetStatus())))

        def answer(event: Event) -> list[Effect]:
            if not isinstance(event, ClientAsked):
                return []
            return [Reply(event.client, event.ticket, Done(event.author.user)), END]

        run(config, [], answer)
        assert shell.poll(1_000)
        tell = decode_tell(shell.recv())
        assert tell.ticket == 9
        assert isinstance(tell.answer, Done)


def test_announcing_an_address_that_no_interface_has_does_no_harm(config: DaemonConfig) -> None:
    code, _, _ = run(config, [Announce((("203.0.113.77", ""),)), END], lambda _: [])
    assert code == 0


def test_beats_and_messages_go_to_a_peer_and_come_back(tmp_path: Path) -> None:
    """Two worlds in one process. The second one only sends everything back."""
    one_config, two_config = configs(tmp_path, ("a", "b"))
    log = Log(CLOCK.wall_ms, handle=os.open(os.devnull, os.O_WRONLY))
    two = World(two_config, CLOCK, log)
    two.start()
    two.carry_out([SetBeat(content())])

    def answer(event: Event) -> list[Effect]:
        two.beats.progress(CLOCK.now())
        two.gatekeeper.on_ready()
        for heard in two.peers.receive():
            assert heard.beat > 0
            if two.beats.newest_from(NodeId("a"))[1] > 0:  # The message may have come before the first beat.
                two.carry_out([Send(envelope("b", "a"))])
        if isinstance(event, BeatsHeard):
            return [Send(envelope("a", "b")), Send(envelope("a", "nobody"))]
        return [END] if isinstance(event, MessageHeard) else []

    _, events, _ = run(one_config, [SetBeat(content())], answer)
    heard = events[-1]
    assert isinstance(heard, MessageHeard)
    assert heard.envelope.sender == NodeId("b")
    assert heard.beat_sent_ms is not None
    two.close()


def test_a_port_in_use_gets_a_clear_message(config: DaemonConfig) -> None:
    with socket.socket() as taken:
        taken.bind((config.own.addresses[0], config.own.port))
        taken.listen()
        with pytest.raises(StartFailed, match="Address already in use"):
            World(config, CLOCK, Log(CLOCK.wall_ms))
    world = World(config, CLOCK, Log(CLOCK.wall_ms))
    world.close()


def test_orphans_are_ended_before_the_store_is_read(config: DaemonConfig) -> None:
    world = World(config, CLOCK, Log(CLOCK.wall_ms))
    world.carry_out([RunAgent(run=1, argv=("/bin/sleep", "100"), timeout_ms=60_000)])
    until(lambda: not world.processes.is_starting)
    world.processes.on_ready(CLOCK.now())
    world.close()
    left = World(config, CLOCK, Log(CLOCK.wall_ms))
    _, status = os.waitpid(-1, 0)
    assert os.WTERMSIG(status) == signal.SIGTERM
    assert left.stored.incarnation.counter > world.stored.incarnation.counter
    left.close()


def test_a_crash_loop_does_not_fill_the_store(config: DaemonConfig) -> None:
    old = (Incident(id=str(at), kind=DAEMON, at_ms=CLOCK.wall_ms() - at) for at in range(OF_A_KIND_MAX))
    run(config, [Record(tuple(old)), Exit(0, "told")], lambda _: [])
    for _ in range(3):
        with socket.socket(socket.AF_UNIX) as left:
            left.bind(config.socket)
        run(config, [Exit(0, "told")], lambda _: [])
    with closing(World(config, CLOCK, Log(CLOCK.wall_ms))) as world:
        assert len(world.stored.incidents) == OF_A_KIND_MAX
        assert sum(one.node == config.node for one in world.stored.incidents) == 3


PROGRAM = """
import signal
import sys
from hashelld.config.file import load
from hashelld.core.effects import Exit, Note, SetBeat
from hashelld.core.events import Terminate
from hashelld.io.loop import run

class Machine:
    def __init__(self, now, settings, stored, draw):
        assert 1 <= draw(1, 6) <= 6
        if "impatient" in sys.argv:
            signal.raise_signal(signal.SIGTERM)
    def start(self, now):
        return [Note("ready", {})]
    def step(self, now, event):
        return [Exit(0, "told")] if isinstance(event, Terminate) else []
    def deadline(self):
        return None

sys.exit(run(load(sys.argv[1]), Machine))
"""


@pytest.fixture
def daemon(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[subprocess.Popen[str]]:
    (config,) = configs(tmp_path, ("a",))
    text = (
        '[node]\nname = "a"\nstate = "s"\nsocket = "a.sock"\nrealtime = false\n[cluster]\nkey = "key"\n'
        f'[[nodes]]\nname = "a"\naddresses = ["127.0.0.1"]\nport = {config.own.port}\n'
    )
    (tmp_path / "a.toml").write_text(text)
    argv = (sys.executable, "-c", PROGRAM, str(tmp_path / "a.toml"), getattr(request, "param", ""))
    made = subprocess.Popen(argv, stderr=subprocess.PIPE, text=True)
    yield made
    made.kill()
    made.communicate()


@pytest.mark.gate
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_the_machine_gets_signals(daemon: subprocess.Popen[str], number: int) -> None:
    assert daemon.stderr is not None
    assert "event=ready" in daemon.stderr.readline()
    daemon.send_signal(number)
    assert daemon.wait(5) == 0
    assert "reason=told" in daemon.stderr.read()


@pytest.mark.gate
@pytest.mark.parametrize("daemon", ["impatient"], indirect=True)
def test_a_stop_during_the_start_does_not_look_like_a_kill(daemon: subprocess.Popen[str], tmp_path: Path) -> None:
    assert daemon.wait(60) == 0
    assert not (tmp_path / "a.sock").exists()
