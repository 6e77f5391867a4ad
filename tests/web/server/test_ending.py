"""The server ends when it is told to, whatever happens in the cluster at that moment."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from hashell.errors import Failed
from hashell.web.server.context import ServerAddress, ServerContext
from hashell.web.server.hub import Hub
from hashell.web.server.sessions import OwnSignIn, Person
from tests.labs.waiting import wait_until
from tests.shell.memory import MemoryClient


async def pass_turns(count: int) -> None:
    loop = asyncio.get_running_loop()
    for _turn in range(count):
        turned = loop.create_future()
        loop.call_soon(turned.set_result, None)
        await turned


@pytest.mark.parametrize("turns", range(3))
def test_a_change_does_not_keep_the_hub_from_ending(turns: int) -> None:
    async def has_ended() -> bool:
        hub = Hub(threads)
        task = asyncio.create_task(hub.work())
        await pass_turns(3)
        hub.changed()
        await pass_turns(turns)
        task.cancel()
        await pass_turns(10)
        return task.cancelled()

    with ThreadPoolExecutor(1) as threads:
        assert asyncio.run(has_ended())


def test_a_command_cleans_up_before_the_server_ends() -> None:
    anna = Person(user="anna", connect=MemoryClient)
    context = ServerContext(OwnSignIn(anna), ServerAddress())
    begun, cleaned = threading.Event(), threading.Event()

    def command() -> None:
        try:
            wait_until(begun.set, 30, "the command is interrupted")
        finally:
            cleaned.set()

    async def end() -> None:
        acting = asyncio.create_task(context.act(anna, command))
        await asyncio.to_thread(begun.wait)
        context.close()
        assert cleaned.is_set()
        await acting

    with pytest.raises(Failed, match="interrupted"):
        asyncio.run(end())
