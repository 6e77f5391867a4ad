"""Takes the output of another program, up to a limit and for a limited time."""

from __future__ import annotations

import os
import select
import time
from collections.abc import Callable, Mapping, Sequence
from subprocess import PIPE, Popen, TimeoutExpired  # noqa: TID251 - the shell runs what its user asks for
from threading import Thread
from typing import IO, Final

from hashell.client.port import Ended
from hashelld.config.reading import TooLong


BYTES_MAX: Final = 64 << 20
_PIECE_BYTES: Final = 1 << 16
_LOOK_S: Final = 0.25
_OF_SSH: Final = 255


def output_of(
    command: Sequence[str],
    *,
    text: str = "",
    environment: Mapping[str, str] | None = None,
    timeout_s: float,
    limit: int = BYTES_MAX,
    may_leave_server: bool = False,
) -> Ended:
    """Run a program with `text` as its standard input. Raises `OSError` if it cannot be started.

    A server that it leaves may keep its output open. With `may_leave_server`, that is not waited for, and what the
    server prints is thrown away: a closed pipe would kill it.
    """

    def start(words: Sequence[str]) -> Popen[bytes]:
        return Popen(list(words), stdin=PIPE, stdout=PIPE, stderr=PIPE, env=environment)  # noqa: S603 - no shell

    try:
        process = start(command)
    except OSError as failure:
        from hashelld.config.programs import through_shell

        process = start(through_shell(command, failure))
    with process:
        kept = [os.dup(pipe.fileno()) for pipe in (process.stdout, process.stderr) if pipe and may_leave_server]
        try:
            return collected(process, command[0], text=text, timeout_s=timeout_s, limit=limit, is_shared=bool(kept))
        finally:
            process.kill()  # After Ctrl-C; otherwise it has ended.
            for pipe in kept:
                Thread(target=_discard, args=(pipe,), daemon=True).start()


def _discard(pipe: int) -> None:
    while os.read(pipe, _PIECE_BYTES):
        pass
    os.close(pipe)


def collected(
    process: Popen[bytes],
    name: str,
    *,
    text: str = "",
    timeout_s: float,
    limit: int = BYTES_MAX,
    is_shared: bool = False,
) -> Ended:
    """Wait for a program with three pipes. One that takes too long or prints too much is killed, and has no code.

    If its output `is_shared` with processes that outlive it, only what is there at its end is read.
    """
    source, out, err = process.stdin, process.stdout, process.stderr
    assert source is not None
    assert out is not None
    assert err is not None
    ends = time.monotonic() + timeout_s
    try:
        with source, out, err:
            feed = (source, text.encode(errors="surrogateescape"))
            printed = _drained(
                (out.fileno(), err.fileno()), ends, limit, feed, lambda: _grace_s(process, is_shared=is_shared)
            )
        code = process.wait(None if ends == float("inf") else max(0.0, ends - time.monotonic()))
    except (TimeoutError, TimeoutExpired, TooLong) as error:
        process.kill()
        process.wait()
        why = (
            f"printed more than {limit} bytes"
            if isinstance(error, TooLong)
            else f"did not finish within {timeout_s:g} s"
        )
        return Ended(code=None, err=f"{name} {why}", is_late=not isinstance(error, TooLong))
    return Ended(code=code, out=printed[0], err=printed[1])


def _grace_s(process: Popen[bytes], *, is_shared: bool) -> float | None:
    """After how long a silence its output is over; None: only when the pipes end.

    If a signal has ended ssh, it exits with 255, and a shared connection keeps its pipes open.
    """
    code = process.poll()
    if code is None:
        return None
    if is_shared:
        return 0
    return _LOOK_S if code < 0 or code == _OF_SSH else None


def _drained(
    pipes: Sequence[int], ends: float, limit: int, feed: tuple[IO[bytes], bytes], grace_s: Callable[[], float | None]
) -> list[str]:
    """Read pipes until they end, or are silent for `grace_s`. Meanwhile `feed` gets its content and is closed.

    Raises `TooLong` if one gives more than the limit, and `TimeoutError` when `time.monotonic` reaches `ends`.
    """
    contents, poll = {pipe: bytearray() for pipe in pipes}, select.poll()
    waiting = dict.fromkeys(pipes, select.POLLIN) | {feed[0].fileno(): select.POLLOUT}
    unwritten = memoryview(feed[1])
    for pipe, event in waiting.items():
        poll.register(pipe, event)
    while waiting:
        left_s = ends - time.monotonic()
        if left_s <= 0:
            raise TimeoutError
        last_s = grace_s()
        events = poll.poll(min(left_s, _LOOK_S if last_s is None else last_s) * 1000)
        if last_s is not None and not events:
            break
        for pipe, _event in events:
            if pipe not in contents:
                unwritten = _written(feed[0], unwritten)
                is_open = bool(unwritten)
            else:
                is_open = _read(pipe, contents[pipe], limit)
            if not is_open:
                poll.unregister(pipe)
                del waiting[pipe]
    return [content.decode(errors="replace") for content in contents.values()]


def _read(pipe: int, content: bytearray, limit: int) -> bool:
    piece = os.read(pipe, _PIECE_BYTES)
    content += piece
    if len(content) > limit:
        raise TooLong(limit)
    return bool(piece)


def _written(pipe: IO[bytes], data: memoryview) -> memoryview:
    """Write as much as a pipe takes without waiting, and return the rest. A program need not read all of its input."""
    try:
        rest = data[os.write(pipe.fileno(), data[: select.PIPE_BUF]) :]
    except BrokenPipeError:
        rest = data[:0]
    if not rest:
        pipe.close()
    return rest
