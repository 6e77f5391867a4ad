"""Open pages: each address is computed once for everybody with the same rights, and only what changed is sent."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from concurrent.futures import Executor
from contextlib import suppress
from functools import partial
from typing import Final, TypeVar
from urllib.parse import parse_qsl, urlsplit

from hashell.errors import HashellError, message_of
from hashell.terminal.follow import News
from hashell.views.events import Event
from hashell.web.server.event_queue import EventQueue
from hashell.web.server.user_client import UserClient
from hashell.web.values import Page
from hashelld.model.ids import Version


PAUSE_S: Final = 0.1
"""The shortest time between two looks at the cluster, however often it changes."""
REFRESH_S: Final = 10.0
"""Pages are computed again after this time, also without a change: some show how long ago something was."""
TOLD_MAX: Final = 3
LOG: Final = logging.getLogger("hashell.web")
_TOLD: Final = frozenset({"quorum", "dc", "node", "resource", "failure"})
"""The events that are read out to people who do not see the page."""
A = TypeVar("A")


class Topic:
    """One address as one user sees it, and the open pages that show it."""

    def __init__(self) -> None:
        self.pieces: dict[str, str] = {}
        self.queues: set[EventQueue] = set()


class Audience:
    """Everything that one user has open. Its methods wait for the cluster."""

    def __init__(self, user_client: UserClient) -> None:
        self.user_client = user_client
        self.topics: dict[str, Topic] = {}
        self.followers: dict[EventQueue, News] = {}
        """Programs that want events."""
        self.news: News | None = None

    def queues(self) -> list[EventQueue]:
        """All streams."""
        return [*self.followers, *(box for topic in self.topics.values() for box in topic.queues)]

    def look(self, address: str) -> Page:
        """A page as the cluster is now."""
        parts = urlsplit(address)
        return self.user_client.page(parts.path, dict(parse_qsl(parts.query)))

    def told(self) -> str:
        """What happened since the last time, for people who do not see the page."""
        if self.news is None:
            self.news = self.user_client.read(News)
            return ""
        return sentence(self.user_client.read(self.news.fresh))

    def events(self, news: News) -> tuple[str, list[Event]]:
        """The present version, and what happened since the last time."""
        return self.user_client.read(lambda session: (str(session.status().version), news.fresh(session)))


class Hub:
    """Everything here runs in the event loop; what waits for the cluster runs in threads."""

    def __init__(self, threads: Executor) -> None:
        self.is_there = False
        """Does the cluster answer?"""
        self.changes = 0
        """What was read before the last change is out of date."""
        self.looks = 0
        """How many pages were computed for streams."""
        self._threads = threads
        self._audiences: dict[UserClient, Audience] = {}
        self._dirty = asyncio.Event()

    def queues(self) -> list[EventQueue]:
        """Those of all open streams."""
        return [queue for audience in self._audiences.values() for queue in audience.queues()]

    @property
    def streams(self) -> int:
        """The number of open streams."""
        return len(self.queues())

    def streams_of(self, user: str) -> int:
        """The number of one user's open streams."""
        return sum(len(one.queues()) for one in self._audiences.values() if one.user_client.person.user == user)

    async def wait_for(self, act: Callable[[], A]) -> A:
        """Call a function that waits for the cluster, in a thread."""
        return await in_thread(self._threads, act)

    def changed(self) -> None:
        """The cluster answers, and something in it may have changed."""
        self.is_there = True
        self.changes += 1
        self._dirty.set()

    def lost(self) -> None:
        """The cluster does not answer. The streams end: pages say since when they are not current, and try again."""
        self.is_there = False
        self.changes += 1
        for queue in self.queues():
            queue.close()

    async def join(self, user_client: UserClient, address: str) -> EventQueue:
        """Begin a stream for an open page. It gets all pieces first, because the page may be older than it knows."""
        audience = self._audiences.setdefault(user_client, Audience(user_client))
        topic = audience.topics.setdefault(address, Topic())
        queue = EventQueue()
        topic.queues.add(queue)
        try:
            if audience.news is None:
                await self.wait_for(audience.told)
            if not topic.pieces:
                page = await self.wait_for(partial(audience.look, address))
                self.looks += 1
                topic.pieces = topic.pieces or page.pieces
        except BaseException:
            self.leave(user_client, queue)
            raise
        queue.put(topic.pieces)
        return queue

    async def follow(self, user_client: UserClient, seen: Version | None) -> EventQueue:
        """Begin a stream of events; those after the version `seen` come first."""
        news = await self.wait_for(lambda: user_client.read(lambda session: News(session, seen, wants_routine=True)))
        queue = EventQueue()
        self._audiences.setdefault(user_client, Audience(user_client)).followers[queue] = news
        self._dirty.set()
        return queue

    def leave(self, user_client: UserClient, queue: EventQueue) -> None:
        """A page was closed, or a program has gone."""
        audience = self._audiences.get(user_client)
        if audience is None:
            return
        audience.followers.pop(queue, None)
        for topic in audience.topics.values():
            topic.queues.discard(queue)
        audience.topics = {address: topic for address, topic in audience.topics.items() if topic.queues}
        if not audience.topics and not audience.followers:
            del self._audiences[user_client]

    async def work(self) -> None:
        """Renew the open pages after every change, until this task is cancelled."""
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(REFRESH_S):  # In Python 3.11, wait_for can lose a cancellation.
                    await self._dirty.wait()
            self._dirty.clear()
            for audience in list(self._audiences.values()):
                try:
                    await self._renew(audience)
                except Exception as error:  # noqa: BLE001 - other users' pages go on, whatever is wrong with this one's
                    for queue in audience.queues():
                        queue.close()
                    if not isinstance(error, HashellError):
                        LOG.error("%s", message_of(error))  # noqa: TRY400 - users see no traceback
            await asyncio.sleep(PAUSE_S)

    async def _renew(self, audience: Audience) -> None:
        """Compute what one user has open, and send what changed."""
        told = await self.wait_for(audience.told) if audience.topics else ""
        for address, topic in list(audience.topics.items()):
            page = await self.wait_for(partial(audience.look, address))
            self.looks += 1
            changed = {name: html for name, html in page.pieces.items() if topic.pieces.get(name) != html}
            topic.pieces = page.pieces
            for queue in topic.queues:
                queue.put(changed, told)
        for queue, news in list(audience.followers.items()):
            queue.report(*await self.wait_for(partial(audience.events, news)))


async def in_thread(threads: Executor, act: Callable[[], A]) -> A:
    """Call a function that may wait, without keeping the event loop."""
    return await asyncio.get_running_loop().run_in_executor(threads, act)


def sentence(events: list[Event]) -> str:
    """What happened, in a few short sentences."""
    texts = [event.told for event in events if event.what in _TOLD]
    rest = len(texts) - TOLD_MAX
    return ". ".join((*texts[:TOLD_MAX], *([f"And {rest} more changes"] if rest > 0 else [])))
