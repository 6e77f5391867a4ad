"""Holds back what follows a `Persist` until the store has written it; this is the only rule of order for the world."""

from __future__ import annotations

from collections import deque
from typing import Final

from hashelld.core.effects import (
    Announce,
    Arm,
    CheckMachine,
    DiskRound,
    Effect,
    KeepAttributes,
    KeepDevices,
    KeepLeases,
    KeepStarted,
    KeepTokens,
    KillAgent,
    LookAtSbd,
    PeersAccept,
    Persist,
    Ping,
    Record,
    Reply,
    RunAgent,
    SelfFence,
    Send,
    SetBeat,
    SignIn,
    Watch,
)
from hashelld.wire.client import AgentTold, Refused
from hashelld.wire.peer import UNORDERED


_FREE: Final = (
    RunAgent,
    KillAgent,
    Watch,
    DiskRound,
    Ping,
    LookAtSbd,
    CheckMachine,
    PeersAccept,
    Arm,
    SelfFence,
    Record,
    KeepTokens,
    KeepDevices,
    KeepAttributes,
    KeepLeases,
    KeepStarted,
)
_UNSTORED: Final = Refused(
    "lost",
    "the disk of this node has failed, so this may not be stored",
    ("repair the disk or make room on it, then check and try again",),
)


class Outbox:
    """A queue of effects with barriers. Give it what `Node.step` returned; carry out what it gives back.

    A `Persist` itself is given back at once, because it has to be written; everything after it waits for
    `on_persisted`. Several may be under way: the store handles them in order.
    """

    def __init__(self) -> None:
        self._held: deque[Effect] = deque()
        self._waiting: deque[int] = deque()
        self._is_broken = False

    def feed(self, effects: list[Effect]) -> list[Effect]:
        """Effects that may be carried out now."""
        free: list[Effect] = []
        answers: list[Effect] = []
        is_unstored = False
        for effect in effects:
            is_unstored = is_unstored or (self._is_broken and isinstance(effect, Persist))
            line = answers if _is_for_agent(effect) else free if _is_free(effect) else self._held
            line.append(_refused(effect) if is_unstored else effect)
        return free + answers + self._drain()

    def on_persisted(self, token: int) -> list[Effect]:
        """The store has written this token; what waited for it only is released."""
        assert self._waiting, "the store reported a write that nobody asked for"
        assert self._waiting[0] == token, "the store reports in order"
        self._waiting.popleft()
        return self._drain()

    def on_store_failed(self) -> list[Effect]:
        """Nothing can be stored any more: messages that promise something are dropped, agents still run.

        Waiting beats would tell of data that is not on disk, and are dropped, too; later beats do not. A shell whose
        answer depends on a write is refused. Other requests are answered, because agents need that to stop.
        """
        self._is_broken = True
        self._held = deque(_refused(effect) for effect in self._held if not isinstance(effect, SetBeat))
        self._waiting.clear()
        return self._drain()

    def _drain(self) -> list[Effect]:
        ready: list[Effect] = []
        while self._held and not self._waiting:
            effect = self._held.popleft()
            if self._is_broken and isinstance(effect, Send | Persist | Announce):
                continue
            ready.append(effect)
            if isinstance(effect, Persist):
                self._waiting.append(effect.token)
        return ready


def _refused(effect: Effect) -> Effect:
    return Reply(effect.client, effect.ticket, _UNSTORED) if isinstance(effect, Reply | SignIn) else effect


def _is_for_agent(effect: Effect) -> bool:
    """Queries and transient attributes need no write. If their answers waited for one, monitors would fail."""
    return isinstance(effect, Reply) and (effect.is_prompt or isinstance(effect.answer, AgentTold))


def _is_free(effect: Effect) -> bool:
    """Can it be carried out while earlier writes are not finished?

    Agents do not wait: a start or a fencing that was right when it was requested may be wrong once a slow disk has
    finished. Resetting this node waits for nothing, and a ping promises nothing.
    """
    if isinstance(effect, _FREE):
        return True
    return isinstance(effect, Send) and isinstance(effect.envelope.body, UNORDERED)
