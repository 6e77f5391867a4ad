"""The number of people who sign in at the same time is limited, and a failure keeps its place for a moment."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from tornado.web import HTTPError

from hashell.web.server.sign_in_limit import PLACES, SignInLimit


async def turn() -> None:
    """Let the loop do what is ready or due."""
    has_turned = asyncio.Event()
    asyncio.get_running_loop().call_later(0, has_turned.set)
    await has_turned.wait()


def test_who_finds_no_place_is_told_to_come_back() -> None:
    opened = threading.Event()

    async def crowd(sign_in_limit: SignInLimit) -> None:
        waiting = [asyncio.ensure_future(sign_in_limit.ask(opened.wait)) for _ in range(PLACES)]
        await turn()
        with pytest.raises(HTTPError, match="Too many people"):
            await sign_in_limit.ask(lambda: True)
        elsewhere = asyncio.ensure_future(sign_in_limit.ask(lambda: True, "10.0.0.2"))
        await turn()
        opened.set()
        assert await elsewhere
        assert all(await asyncio.gather(*waiting))
        await turn()
        assert [await sign_in_limit.ask(lambda: None) for _ in range(PLACES)] == [None] * PLACES
        with pytest.raises(HTTPError, match="Too many people"):
            await sign_in_limit.ask(lambda: True)

    with ThreadPoolExecutor(2) as threads:
        try:
            asyncio.run(crowd(SignInLimit(threads)))
        finally:
            opened.set()
