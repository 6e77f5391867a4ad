"""`status --watch` goes on while its daemon is away, and says that it is not current."""

from __future__ import annotations

import io
import json
import signal
from contextlib import closing

import pytest

from hashell.errors import Refused, Unreachable
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.terminal.repeat import watch
from tests.labs.loopback import LoopbackCluster
from tests.shell.data.schema import check_schema
from tests.shell.memory import MemoryClient
from tests.shell.terminal.screen import Terminal


class Failing(MemoryClient):
    """Its first subscription ends with an error, and its second one with Ctrl-C."""

    def __init__(self, error):
        super().__init__()
        self.errors = [error, KeyboardInterrupt()]

    def events(self, timeout_ms):
        raise self.errors.pop(0)


def printed(error, **options) -> list[str]:
    stream = io.StringIO()
    watch(Session(Failing(error), Options(**options)), "status", stream=stream)
    return stream.getvalue().strip().splitlines()


@pytest.mark.gate
def test_a_pipe_gets_a_line_between_the_states():
    notes = [line for line in printed(Unreachable("It is gone.")) if line.startswith(("As of", "NOT CURRENT"))]
    time = notes[0].removeprefix("As of ")
    assert notes == [f"As of {time}", f"NOT CURRENT: this is the state of {time}. It is gone.", f"As of {time}"]


@pytest.mark.gate
def test_a_program_gets_an_error_in_place_of_a_status():
    objects = [json.loads(line) for line in printed(Unreachable("It is gone."), json=True)]
    assert [(one["type"], one.get("kind")) for one in objects] == [
        ("status", None),
        ("error", "unreachable"),
        ("status", None),
    ]
    for one in objects:
        check_schema(one)


def test_a_refusal_ends_it():
    with pytest.raises(Refused):
        printed(Refused("You may not."))


@pytest.mark.gate
def test_the_screen_outlasts_a_daemon_that_is_paused_killed_or_stopped(tmp_path):
    (tmp_path / "c").mkdir()
    with LoopbackCluster(tmp_path / "c", ("node1",)) as cluster, closing(Terminal(None, (80, 24), "xterm")) as screen:
        daemon = cluster["node1"]
        assert daemon.shell("status", "--watch").code == 3, "it has never answered"
        cluster.start()
        screen.start(tmp_path, "--socket", str(daemon.socket), "status", "--watch")
        screen.await_text("node1  online", "As of ")
        daemon.tell(signal.SIGSTOP)
        screen.await_text("node1  online", "NOT CURRENT: this is the state of ", "SIGKILL")
        daemon.tell(signal.SIGCONT)
        for number in (signal.SIGKILL, signal.SIGTERM):
            screen.await_text("As of ")
            daemon.end(number)
            screen.await_text("NOT CURRENT: this is the state of ")
            daemon.start()
        screen.await_text("node1  online", "As of ")
        screen.send("\x03")
        assert screen.end() == 0
