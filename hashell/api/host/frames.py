"""What the two ends of --host say to each other, on the standard input and output of ssh.

    host:   a line with `GREETING`, the protocol and the id of its boot; a login may print other lines before it
    caller: Request
    host:   Ready, or Down
    caller: Go
    then, in any order, until the host says Exit

The host starts nothing before `Go`. So a caller that has not sent it knows that the command did not begin, and only
then does it try another host. The command line travels here and not in the arguments of ssh: no shell reads it, and no
list of processes on the host shows it.

The two ends may be different releases. A new field needs a default; anything else needs a new `PROTOCOL`.
"""

import os
import select
import time
from collections import deque
from typing import Final, Literal

import msgspec

from hashell.caller import Verb
from hashelld.config.reading import BYTES_MAX


GREETING: Final = b"hashell-host"
PROTOCOL: Final = 1
PIECE_BYTES: Final = 1 << 16
OUT: Final = 1
ERR: Final = 2
_LENGTH_BYTES: Final = 4
_FRAME_BYTES_MAX: Final = BYTES_MAX + PIECE_BYTES
"""Room for the longest file that may be read."""


class Screen(msgspec.Struct, frozen=True, kw_only=True):
    """What the standard streams of the caller are. The command gets streams of the same kinds."""

    terminals: tuple[int, ...] = ()
    """Those of 0, 1 and 2 that are terminals."""
    is_joined: bool = False
    """Standard output and standard error are the same file, so the order between them matters."""
    is_foreground: bool = False
    sends_keys: bool = False
    """The caller's terminal is raw, and each key is sent. Otherwise input is sent only when the command reads it."""
    size: tuple[int, int] = (0, 0)
    """Rows and columns."""
    encoding: str = "utf-8"


class Request(msgspec.Struct, frozen=True, kw_only=True, tag="request"):
    """What is to run. Arguments and paths are bytes, because they need not be UTF-8."""

    argv: tuple[bytes, ...]
    environment: dict[str, bytes] = {}
    screen: Screen = Screen()
    paths: tuple[bytes, ...] = ()
    """The files and folders of the caller."""
    names_file: bool = False
    """The command may choose the name of a new file in the caller's working directory."""
    needs_cluster: bool = False
    """Answer `Down` if no cluster answers on the host."""


class Ready(msgspec.Struct, frozen=True, tag="ready"):
    """The host waits for `Go`."""


class Down(msgspec.Struct, frozen=True, tag="down"):
    """No cluster answers on the host, and it has started nothing."""

    text: str


class Go(msgspec.Struct, frozen=True, tag="go"):
    """Start the command."""


class Output(msgspec.Struct, frozen=True, tag="output"):
    """What the command has written to `OUT` or `ERR`."""

    stream: Literal[1, 2]
    data: bytes


class Keys(msgspec.Struct, frozen=True, tag="keys"):
    """What the user has typed."""

    data: bytes


class Resize(msgspec.Struct, frozen=True, tag="resize"):
    """The terminal has other rows and columns."""

    size: tuple[int, int]


class Interrupt(msgspec.Struct, frozen=True, tag="interrupt"):
    """Ctrl-C."""


class AskInput(msgspec.Struct, frozen=True, tag="ask-input"):
    """The command reads standard input. The `Answer` is empty at its end."""

    number: int
    size: int


class AskFile(msgspec.Struct, frozen=True, kw_only=True, tag="ask-file"):
    """The command does something with a file of the caller."""

    number: int
    verb: Verb
    path: bytes
    content: bytes = b""
    mode: int = 0
    is_dry: bool = False


class Answer(msgspec.Struct, frozen=True, tag="answer"):
    """For the question with this number. After Ctrl-C, the command may have stopped waiting for an earlier one."""

    number: int
    data: bytes = b""
    refusal: bytes = b""
    is_unwritten: bool = False
    """The refusal is the reason why the file cannot be written."""


class GoOn(msgspec.Struct, frozen=True, tag="go-on"):
    """The host is about to reboot. This command finishes the work afterwards."""

    words: tuple[str, ...]


class Exit(msgspec.Struct, frozen=True, tag="exit"):
    """The command has ended. The code is negative if a signal has ended it."""

    code: int


Frame = Request | Ready | Down | Go | Output | Keys | Resize | Interrupt | AskInput | AskFile | Answer | GoOn | Exit


class Closed(Exception):
    """The other end is gone, or does not speak this protocol."""


class Channel:
    """Frames on two descriptors: each is its length, and then MessagePack."""

    def __init__(self, source: int, sink: int) -> None:
        self.source = source
        self._sink = sink
        self._unread = bytearray()
        self._frames: deque[Frame] = deque()
        self._decoder: msgspec.msgpack.Decoder[Frame] = msgspec.msgpack.Decoder(Frame)

    def send(self, frame: Frame) -> None:
        """Send a frame, or raise `Closed`."""
        data = msgspec.msgpack.encode(frame)
        try:
            write_all(self._sink, len(data).to_bytes(_LENGTH_BYTES) + data)
        except OSError:
            raise Closed from None

    def receive(self, limit_s: float | None = None) -> Frame | None:
        """The next frame; None if none is complete within the limit. Raises `Closed` after the last one."""
        ends = None if limit_s is None else time.monotonic() + limit_s
        while not self._frames:
            if not readable([self.source], None if ends is None else ends - time.monotonic()):
                return None
            self._take()
        return self._frames.popleft()

    def _take(self) -> None:
        try:
            piece = os.read(self.source, PIECE_BYTES)
        except OSError:
            piece = b""
        if not piece:
            raise Closed
        self._unread += piece
        while len(self._unread) >= _LENGTH_BYTES:
            end = _LENGTH_BYTES + int.from_bytes(self._unread[:_LENGTH_BYTES])
            if end > _FRAME_BYTES_MAX:
                raise Closed
            if len(self._unread) < end:
                return
            try:
                self._frames.append(self._decoder.decode(self._unread[_LENGTH_BYTES:end]))
            except (ValueError, msgspec.DecodeError, RecursionError):
                raise Closed from None
            del self._unread[:end]


def readable(descriptors: list[int], limit_s: float | None = None) -> list[int]:
    """Wait until some of these can be read or have ended, and return them; none after the limit."""
    poll = select.poll()
    for descriptor in descriptors:
        poll.register(descriptor, select.POLLIN)
    return [one for one, _event in poll.poll(None if limit_s is None else max(limit_s, 0) * 1000)]


def write_all(descriptor: int, data: bytes) -> None:
    """Write all of it, also where another program has made the descriptor non-blocking, as ssh does."""
    rest = memoryview(data)
    while rest:
        try:
            rest = rest[os.write(descriptor, rest) :]
        except BlockingIOError:
            select.select([], [descriptor], [])


def as_bytes(text: str) -> bytes:
    """An argument or a path for a frame."""
    return text.encode(errors="surrogateescape")


def as_text(data: bytes) -> str:
    """The reverse of `as_bytes`."""
    return data.decode(errors="surrogateescape")
