"""A server that speaks the daemon's protocol and gives the answers that a test scripts."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import zmq

from hashelld.wire import client as wire
from hashelld.wire.codec import decode_ask, encode_tell


Handler = Callable[[wire.Ask], list[wire.Tell | bytes]]


@contextmanager
def daemon(path: str, handler: Handler) -> Iterator[None]:
    """A server on a socket; `handler` returns its answers."""
    context = zmq.Context()
    router = context.socket(zmq.ROUTER)
    router.linger = 0
    router.bind(f"ipc://{path}")
    ended = threading.Event()

    def serve() -> None:
        while not ended.is_set():
            if router.poll(20):
                name, frame = router.recv_multipart()
                for answer in handler(decode_ask(frame)):
                    data = answer if isinstance(answer, bytes) else encode_tell(answer)
                    router.send_multipart((name, data))

    thread = threading.Thread(target=serve)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
        router.close()
        context.term()


def tell(ask: wire.Ask, answer: wire.Answer, ticket: int | None = None) -> wire.Tell:
    return wire.Tell(wire.PROTOCOL, ask.ticket if ticket is None else ticket, answer)
