"""The thread that follows events for the prompt, `mon` and the web pages."""

from __future__ import annotations

import queue
import threading
from collections.abc import Iterator
from contextlib import closing

import pytest

from hashell.client.follow import Follower
from hashell.errors import Unreachable, message_of
from hashell.terminal.prompt.cluster_events import Watch
from hashelld.wire.client import Changed
from tests.shell.memory import MemoryClient


LIMIT_S = 20.0


class Breaking(MemoryClient):
    """Has one event and one silence, and then fails."""

    def __init__(self, error: Exception) -> None:
        super().__init__()
        self.error = error
        self.closings = 0

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        yield Changed("cib")
        yield None
        raise self.error

    def close(self) -> None:
        self.closings += 1


class Recorder(Follower):
    """Notes its calls. After a failure it goes on only when it is woken."""

    def __init__(self, client: Breaking) -> None:
        super().__init__("recorder", lambda: closing(client), silence_ms=1, retry_s=3600)
        self.calls: queue.SimpleQueue[object] = queue.SimpleQueue()

    def on_connected(self, client):
        self.calls.put("connected")

    def on_event(self, client, event):
        self.calls.put(event)

    def on_lost(self, error):
        self.calls.put(message_of(error))


@pytest.mark.parametrize(
    ("error", "message"), [(Unreachable("gone"), "gone"), (KeyError(1), "internal error: KeyError: 1")]
)
def test_after_any_failure_it_connects_again_once_for_each_waking(error: Exception, message: str):
    client = Breaking(error)
    follower = Recorder(client)
    follower.start()
    one_try = ["connected", Changed("cib"), None, message]
    assert [follower.calls.get(timeout=LIMIT_S) for _ in one_try] == one_try
    follower.wake()
    assert [follower.calls.get(timeout=LIMIT_S) for _ in one_try] == one_try
    with pytest.raises(queue.Empty):
        follower.calls.get(timeout=0.05)
    follower.stop(LIMIT_S)
    assert client.closings == 2
    assert "recorder" not in [thread.name for thread in threading.enumerate()]


def test_the_prompt_shows_no_old_status_after_a_bug():
    seen = threading.Event()
    watch = Watch(lambda: Breaking(KeyError(1)), lambda: seen.set() if watch.trouble else None)
    watch.start()
    assert seen.wait(LIMIT_S)
    watch.stop()
    assert (watch.status, watch.trouble) == (None, "internal error: KeyError: 1")
