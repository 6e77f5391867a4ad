"""Sends the DC's pictures to the members.

- Pictures are numbered in each epoch. A member that was sent the last one gets only what has changed.
- A whole picture goes to a member that has joined, or has missed one.
- Whatever is sent is encoded once for all receivers.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.view import NodeView
from hashelld.core.dc.incidents.recorder import Recorder
from hashelld.core.dc.pictures.changes import MemoryChanges, NodeChanges, TableOf
from hashelld.core.dc.pictures.news import News, NodeChange, fields_of
from hashelld.core.state import NodeState
from hashelld.core.statuses.comparison import changed_values
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import CLEANUP, DISTRUST, Incident
from hashelld.wire.peer import Picture, PictureChange


INTERVAL_MS: Final = 50
"""Members get news at most this often."""
REFRESH_MS: Final = 2_000
"""Members get a message this often even without news, so that they notice a lost one."""
MESSAGE_MS: Final = 10
"""While news keep coming, one message is sent in this time: with many members, pictures are further apart."""
BURST_MS: Final = 1_000
"""After a quiet time, the messages of this span may be sent ahead, so that a single change is told at once."""
FEW_MEMBERS: Final = 4
"""With so few, a look for news costs less than waking up for it later."""

_NO_NEWS: Final = News()


class PictureSender:
    """What the members of one DC have been sent."""

    def __init__(self, state: NodeState, recorder: Recorder, table_of: TableOf, now: Millis) -> None:
        self._state = state
        self._recorder = recorder
        self._nodes = NodeChanges(table_of)
        self._memory = MemoryChanges()
        self._stamps: dict[NodeId, tuple[int, int]] = {}
        """The records of absences that were sent."""
        self.number = 0
        self.views: tuple[NodeView, ...] = ()
        self.summary = b""
        self._distrusts: tuple[Incident, ...] = ()
        """As they were last sent. Fencing depends on them, so a member must not wait until copies are compared."""
        self._whole: dict[NodeId, int] = {}
        """The members that were sent the newest picture, each with the number of its last whole one."""
        self._next_ms = self._refresh_ms = now
        self._spent_ms = now - BURST_MS
        self._is_owed = False
        """There may be news that had to wait."""

    def is_due(self, now: Millis) -> bool:
        """May news be sent now? If not, `deadline` says when to ask again.

        That a node leaves with its resources running is told at once: it may take this DC's quorum with it.
        """
        has_left = any(one.left and one.stamp != self._stamps.get(one.node) for one in self._state.absences.all())
        self._is_owed = now < self._next_ms and not has_left
        return not self._is_owed

    def deadline(self) -> Millis:
        """When to call `send` again."""
        return self._next_ms if self._is_owed else max(self._next_ms, self._refresh_ms)

    def on_join(self, peer: NodeId) -> None:
        """A node has joined, perhaps with a new daemon."""
        self._whole.pop(peer, None)

    def on_missed(self, peer: NodeId, base: int) -> None:
        """A member could not use the change of this picture. A whole one that was sent later is on its way."""
        if base >= self._whole.get(peer, 0):
            self._whole.pop(peer, None)

    def send(self, now: Millis, views: tuple[NodeView, ...], summary: bytes, members: list[NodeId]) -> None:
        """Bring the members up to date."""
        news, base = self._take_news(views, summary), self.number
        is_for_all = news != _NO_NEWS or now >= self._refresh_ms
        self.number += news != _NO_NEWS
        if is_for_all:
            self._refresh_ms = now + REFRESH_MS
        receivers = [peer for peer in members if is_for_all or peer not in self._whole]
        self._deliver(base, news, receivers)
        if is_for_all:
            self._whole = {peer: self._whole[peer] for peer in members}
        if news != _NO_NEWS:
            self._spent_ms = max(self._spent_ms, now - BURST_MS) + len(receivers) * MESSAGE_MS
        if news != _NO_NEWS or len(members) > FEW_MEMBERS:
            # A DC that reads the messages of all members late has more urgent work.
            behind_ms = self._state.repeats.behind_ms(members)
            self._next_ms = max(now + INTERVAL_MS, self._spent_ms, now + min(behind_ms, self._state.repeats.again_ms))

    def _take_news(self, views: tuple[NodeView, ...], summary: bytes) -> News:
        nodes = self._nodes.take(views)
        if nodes is None:
            self._whole.clear()
        fields = {} if summary == self.summary else changed_values(fields_of(self.summary), fields_of(summary))
        self.views, self.summary = views, summary
        absences = tuple(one for one in self._state.absences.all() if one.stamp != self._stamps.get(one.node))
        self._stamps.update({one.node: one.stamp for one in absences})
        sent, self._distrusts = self._distrusts, self._state.incidents.of_kind(DISTRUST)
        distrusts = () if sent == self._distrusts else self._distrusts
        recorder = self._recorder
        return News(
            nodes=tuple(map(NodeChange, views)) if nodes is None else nodes,
            summary=fields,
            memory=self._memory.take(recorder.known(), recorder.take_touched()),
            absences=absences,
            incidents=(*recorder.incident_log.take_news(), *distrusts),
        )

    def _deliver(self, base: int, news: News, receivers: list[NodeId]) -> None:
        state = self._state
        change: PictureChange | None = None
        whole: Picture | None = None
        for peer in receivers:
            if peer in self._whole:
                change = change or PictureChange(
                    base, self.number, msgspec.msgpack.encode(news), state.incidents.digest
                )
                state.send(peer, change)
            else:
                whole = whole or self._picture(news)
                self._whole[peer] = self.number
                state.send(peer, whole)

    def _picture(self, news: News) -> Picture:
        state, nodes = self._state, msgspec.msgpack.encode(self.views)
        memory, absences = self._recorder.memory(), state.absences.all()
        # A node that has missed a cleanup would warn of repaired failures until the copies are compared.
        cleanups = state.incidents.of_kind(CLEANUP)
        incidents = (*news.incidents, *self._distrusts, *cleanups)
        return Picture(nodes, self.summary, incidents, state.incidents.digest, memory, absences, self.number)
