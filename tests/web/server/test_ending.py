"""The server ends when it is told to, whatever happens in the cluster at that moment."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest

from hashell.web.server.hub import Hub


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
