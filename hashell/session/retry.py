"""Ask the cluster again: wait for a state, and repeat changes that fail because the cluster has no DC for a short time.

An election takes a moment, and on a busy machine a few seconds; users should not have to repeat a command because of
it. Only a change that was certainly not made is repeated. If the result is unknown, the shell asks the cluster for it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Final, TypeVar

from hashell.errors import TimedOut, Unreachable
from hashelld.wire import client as wire


if TYPE_CHECKING:
    from hashell.client.port import Client
    from hashell.views.progress import Progress


LIMIT_S: Final = 10.0
REST_S: Final = 0.2
EVENT_MS: Final = 200
"""A wait that follows events also looks this often without any."""
CHANGES: Final = (wire.MakeCommit, wire.Cleanup, wire.FenceNode, wire.SetAttribute, wire.SetTicket)
NOT_DONE: Final = frozenset({"no-quorum", "no-dc", "busy"})
"""The codes of refusals that change nothing and are often over soon."""
_NO_DC: Final = "waiting for a DC with quorum; nothing has been changed yet"
_NO_RESULT: Final = "waiting for a DC that knows the result of the commit"

T = TypeVar("T")


class Clock:
    """The time of a wait, and its pause between two looks. Tests pass a clock of their own."""

    def __init__(self, rest_s: float = REST_S) -> None:
        self._rest_s = rest_s

    def now(self) -> float:
        """The monotonic time in seconds."""
        return time.monotonic()

    def rest(self) -> None:
        """Pause before the next look."""
        time.sleep(self._rest_s)


class EventClock(Clock):
    """A clock whose pause ends with the next event of the cluster."""

    def __init__(self, client: Client) -> None:
        super().__init__()
        self._events: Iterator[wire.Changed | None] = client.events(EVENT_MS)

    def rest(self) -> None:
        """Pause until an event, or for `EVENT_MS`."""
        next(self._events)


class Patience(Clock):
    """How long to wait for a DC."""

    def __init__(self, limit_s: float = LIMIT_S) -> None:
        super().__init__()
        self.limit_s = limit_s


class NotYet:
    """What a look returns while the state is not reached, with what is missing."""

    def __init__(self, reason: str = "") -> None:
        self.reason = reason


def wait_until(look: Callable[[], T | NotYet], limit_s: float, clock: Clock) -> T | NotYet:
    """Call `look` until it returns a result, and return that. After `limit_s`, return its last `NotYet`.

    It looks at least once, and again after every pause: a state that is reached in the last pause counts.
    """
    ends = clock.now() + limit_s
    while isinstance(result := look(), NotYet) and clock.now() < ends:
        clock.rest()
    return result


def ask(
    client: Client, request: wire.Request, timeout_ms: int, patience: Patience, progress: Callable[[], Progress]
) -> wire.Answer:
    """Send a request and return the answer. A change that was refused for lack of a DC is repeated for a while.

    The request is the same each time. A commit is made only once, because the cluster recognizes its id.
    `progress` is called only for a wait, so that other commands do not load it.
    """
    answer = client.ask(request, timeout_ms)
    if not isinstance(request, CHANGES) or not _is_not_done(answer):
        return answer
    ends = patience.now() + patience.limit_s
    with progress().waiting(_NO_DC):
        while _is_not_done(answer) and patience.now() < ends:
            progress().update(_NO_DC)
            patience.rest()
            if _is_led(client.ask(wire.GetStatus())):
                answer = client.ask(request, timeout_ms)
    return answer


def outcome_of(
    client: Client, commit_id: str, lost: TimedOut, patience: Patience, progress: Progress
) -> wire.Committed:
    """Find out whether a commit was made whose answer was lost; raises `TimedOut` if that stays unknown.

    The result is known once a new DC has committed an entry of its own epoch and this node has it.
    """
    ends = patience.now() + patience.limit_s
    is_settled = False
    with progress.waiting(_NO_RESULT):
        while True:
            try:
                answer = client.ask(wire.AskCommit(commit_id))
                if isinstance(answer, wire.Committed):
                    return answer
                if is_settled or patience.now() >= ends:
                    break
                is_settled = _is_settled(client.ask(wire.GetStatus()))
            except (Unreachable, TimedOut):
                if patience.now() >= ends:
                    break
            progress.update(_NO_RESULT)
            patience.rest()
    advice = f"The result of commit {commit_id} is unknown. Check history log before you repeat the change."
    raise TimedOut(f"{lost}\n  {advice}") from lost


def _is_not_done(answer: wire.Answer) -> bool:
    return isinstance(answer, wire.Refused) and answer.code in NOT_DONE


def _is_led(answer: wire.Answer) -> bool:
    """Is there a DC? Also true for a user who may not read the status: the change is then simply repeated."""
    return not isinstance(answer, wire.StatusIs) or answer.dc is not None


def _is_settled(answer: wire.Answer) -> bool:
    """Is there a DC, and is an entry of its epoch committed?"""
    if not isinstance(answer, wire.StatusIs):
        return True
    return answer.dc is not None and answer.version.epoch == answer.epoch
