"""Runs a command on another host for a program: without a terminal, without a question, from any thread."""

from __future__ import annotations

import io
import time
from collections.abc import Generator, Sequence
from contextlib import closing

from hashell.api.host import own_files
from hashell.api.host.frames import ERR, OUT, Answer, AskFile, AskInput, Closed, Exit, Output, Screen, as_bytes
from hashell.api.host.link import Link, Manner, begun, names_of, request_for
from hashell.api.host.needs import Needs, add_call, parsed
from hashell.client.output import BYTES_MAX
from hashell.client.port import Ended
from hashell.errors import Failed, TimedOut
from hashell.grammar.bind import Call


class EndedBadly(Failed):
    """A command whose lines were read has ended with an error. `ended` has its code and its standard error."""

    def __init__(self, ended: Ended) -> None:
        super().__init__(ended.err.strip() or f"exit code {ended.code}")
        self.ended = ended


def run_on(hosts: str, words: Sequence[str], *, options: Sequence[str] = (), text: str = "") -> Ended:
    """Run `hashell OPTIONS WORDS` on the first of NAME[,NAME…] that can, with `text` as its standard input.

    Raises `Unreachable` if it began nowhere, and `TimedOut` if the connection was lost during a change.
    """
    link, needs = _started(hosts, words, options)
    return gathered(link, needs, text=text)


def lines_from(
    hosts: str, words: Sequence[str], *, options: Sequence[str] = (), tick_s: float | None = None
) -> Generator[str | None, None, None]:
    """The lines that a command prints, without their ends; None after each `tick_s` without output.

    Closing the generator ends the command. Raises what `run_on` raises, and `EndedBadly`.
    """
    link, needs = _started(hosts, words, options)
    printed = {OUT: b"", ERR: b""}
    with closing(link):
        while not isinstance(frame := _next(link, needs, io.BytesIO(), tick_s), Exit):
            if frame is None:
                yield None
                continue
            printed[frame.stream] += frame.data
            _check_length(link, printed[frame.stream])
            *lines, printed[OUT] = printed[OUT].split(b"\n")
            yield from (line.decode(errors="replace") for line in lines)
    if frame.code:
        raise EndedBadly(Ended(code=frame.code, err=printed[ERR].decode(errors="replace")))


def gathered(link: Link, needs: Needs, *, text: str = "", ends: float | None = None) -> Ended:
    """All output of a command that has begun; then the link is closed. `TimedOut` when `time.monotonic` is `ends`."""
    printed, source = {OUT: bytearray(), ERR: bytearray()}, io.BytesIO(as_bytes(text))
    with closing(link):
        while isinstance(frame := _next(link, needs, source, ends and ends - time.monotonic()), Output):
            printed[frame.stream] += frame.data
            _check_length(link, printed[frame.stream])
    if frame is None:
        raise TimedOut(f"{link.host} did not answer in time.")
    return Ended(code=frame.code, out=printed[OUT].decode(errors="replace"), err=printed[ERR].decode(errors="replace"))


def _started(hosts: str, words: Sequence[str], options: Sequence[str]) -> tuple[Link, Needs]:
    names, needs = names_of(hosts), Needs()
    if isinstance(call := parsed(words), Call):
        add_call(needs, call, is_named=True)
    request = request_for((*options, "--", *words), needs, Screen())
    return begun(names, request, needs, Manner()), needs


def _next(link: Link, needs: Needs, source: io.BytesIO, limit_s: float | None) -> Output | Exit | None:
    """Answer the questions of the command until it prints something or ends."""
    try:
        while True:
            match frame := link.channel.receive(limit_s):
                case Output() | Exit() | None:
                    return frame
                case AskInput():
                    link.channel.send(Answer(frame.number, source.read(frame.size)))
                case AskFile():
                    link.channel.send(own_files.answer(needs, frame))
                case _:
                    continue
    except Closed:
        raise link.lost(needs) from None


def _check_length(link: Link, printed: bytes | bytearray) -> None:
    if len(printed) > BYTES_MAX:
        raise Failed(f"The command on {link.host} printed more than {BYTES_MAX} bytes.")
