"""The host's side of --host. It runs the command in a child, whose streams are of the same kinds as the caller's.

The child is an ordinary hashell. This process carries its output, its questions and the keys between it and ssh.
"""

from __future__ import annotations

import fcntl
import io
import os
import select
import signal
import socket
import sys
import termios
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from pathlib import PurePath
from typing import Any, Final, Literal, NoReturn

from hashell.api.host.frames import (
    ERR,
    GREETING,
    OUT,
    PIECE_BYTES,
    PROTOCOL,
    Answer,
    AskFile,
    AskInput,
    Channel,
    Closed,
    Down,
    Exit,
    Frame,
    Go,
    GoOn,
    Interrupt,
    Keys,
    Output,
    Ready,
    Request,
    Resize,
    Screen,
    as_bytes,
    as_text,
    readable,
    write_all,
)
from hashell.api.host.own_files import is_among
from hashell.caller import CALLER, Verb
from hashell.client.connect import BackEnd, connect
from hashell.client.pacemaker.find import is_running
from hashell.errors import HashellError, Refused, Unreachable
from hashell.files import NotWritten, name_of
from hashell.settings import HOST, PACEMAKER
from hashell.start import run_program
from hashelld.config.reading import text_in
from hashelld.utf8 import as_path
from hashelld.wire.client import GetStatus


_BOOT_ID: Final = "/proc/sys/kernel/random/boot_id"
_GRACE_S: Final = 10.0
"""How long an interrupted command keeps its streams when the caller is gone."""
_LAST_READS: Final = 32
"""Enough to empty a pipe. A process that the command has left behind may go on filling it."""
_PASSED_ON: Final = Answer(0)
"""The relay's own answer to `GoOn`. Questions have numbers from 1."""
_OUTPUT_MODES: Final = 1
_IUTF8: Final = 0o40000


def serve(main: Callable[[list[str]], int], back_end_of: Callable[[list[str]], BackEnd]) -> int:
    """Run the command that the caller sends, with `main`. `back_end_of` says which cluster a command line is for."""
    channel = Channel(os.dup(0), sink := os.dup(OUT))
    nothing = os.open(os.devnull, os.O_RDWR)
    for descriptor in (0, OUT, ERR):  # Nothing else may get between the frames.
        os.dup2(nothing, descriptor)
    write_all(sink, b"\n%b %d %b\n" % (GREETING, PROTOCOL, _boot().encode()))
    with suppress(Closed):
        request = channel.receive()
        if not isinstance(request, Request):
            return 1
        argv = [as_text(word) for word in request.argv]
        os.environ.update({name: as_text(value) for name, value in request.environment.items()})
        os.environ.pop(HOST, None)
        trouble = _trouble(lambda: back_end_of(argv)) if request.needs_cluster else ""
        channel.send(Down(trouble) if trouble else Ready())
        if not trouble and isinstance(channel.receive(), Go):
            _Relay(channel, request.screen).run(request, lambda: main(argv), (channel.source, sink))
    return 0


def _boot() -> str:
    try:
        return text_in(_BOOT_ID).strip()
    except OSError:
        return "unknown"


def _trouble(chosen: Callable[[], BackEnd]) -> str:
    """Why no cluster answers here; empty if one does. Any other error is the command's to tell."""
    try:
        back_end = chosen()
        if back_end.kind == PACEMAKER:
            return "" if is_running() else "Pacemaker does not run there."
        with closing(connect(back_end)) as client:
            client.ask(GetStatus())
    except Unreachable as silence:
        return str(silence).partition(". ")[0]  # The advice that follows is for somebody on this machine.
    except HashellError:
        return ""
    return ""


class _Relay:
    """Starts the command, and carries all between it and the caller."""

    def __init__(self, caller: Channel, screen: Screen) -> None:
        self._caller = caller
        self._screen = screen
        self._child = 0
        self._keys = b""
        """Typed, and not yet taken by the terminal."""
        self._outputs: dict[int, Literal[1, 2]] = {}
        """Our ends of the command's output, each with the caller's stream. That of standard output is the first."""
        self._sinks: list[int] = []
        """The command's ends. They stay open here, so that a terminal does not end before the command does."""
        self._open(OUT)
        if not screen.is_joined:
            self._open(ERR)
        self._resize(screen.size)

    def run(self, request: Request, main: Callable[[], int], of_ssh: Sequence[int]) -> None:
        """Return when the command has ended, or the caller is gone."""
        ours, theirs = (end.detach() for end in socket.socketpair())
        self._child = os.fork()
        if not self._child:
            for descriptor in (ours, *of_ssh, *self._outputs):
                os.close(descriptor)
            _become_command(request, self._sinks, Channel(theirs, theirs), main)
        os.close(theirs)
        try:
            self._until_exit(Channel(ours, ours))
        except (Closed, KeyboardInterrupt):
            self._abandon(ours)
            return
        code = os.waitstatus_to_exitcode(os.waitpid(self._child, 0)[1])
        self._flush()
        self._caller.send(Exit(code))

    def _open(self, stream: Literal[1, 2]) -> None:
        source, sink = os.openpty() if stream in self._screen.terminals else os.pipe()
        os.set_blocking(source, False)
        self._outputs[source] = stream
        self._sinks.append(sink)
        if os.isatty(sink):
            modes = termios.tcgetattr(sink)
            modes[0] |= _IUTF8
            if not self._screen.sends_keys:
                modes[_OUTPUT_MODES] &= ~termios.OPOST  # The caller's terminal does that.
            termios.tcsetattr(sink, termios.TCSANOW, modes)

    def _resize(self, size: tuple[int, int]) -> None:
        for source in filter(os.isatty, self._outputs):
            termios.tcsetwinsize(source, size)

    def _until_exit(self, command: Channel) -> None:
        """The command's end of `command` closes when it ends. Raises `Closed` if the caller is gone."""
        keyboard = next(iter(self._outputs))
        while True:
            while (frame := self._caller.receive(0)) is not None:
                self._take(frame, command)
            try:
                asked = command.receive(0)
            except Closed:
                return
            if asked is not None:
                self._flush()  # A question is on the screen before its answer is read.
                self._caller.send(asked)
                if isinstance(asked, GoOn):
                    with suppress(Closed):
                        command.send(_PASSED_ON)
                continue
            watched = [self._caller.source, command.source, *self._outputs]
            ready, has_room, _ = select.select(watched, [keyboard] if self._keys else [], [])
            for source in self._outputs.keys() & ready:
                self._pass_output(source)
            if has_room:
                with suppress(BlockingIOError):
                    self._keys = self._keys[os.write(keyboard, self._keys) :]

    def _take(self, frame: Frame, command: Channel) -> None:
        if isinstance(frame, Keys) and self._screen.sends_keys:
            self._keys += frame.data
        elif isinstance(frame, Resize):
            self._resize(frame.size)
        elif isinstance(frame, Interrupt):
            self._interrupt()
        elif isinstance(frame, Answer):
            with suppress(Closed):
                command.send(frame)

    def _interrupt(self) -> None:
        """As a terminal does it: the programs that the command has started get the signal, too."""
        try:
            os.killpg(self._child, signal.SIGINT)
        except ProcessLookupError:  # It has no group of its own yet.
            os.kill(self._child, signal.SIGINT)

    def _pass_output(self, source: int) -> bool:
        data = _available(source)
        if data:
            self._caller.send(Output(self._outputs[source], data))
        return bool(data)

    def _flush(self) -> None:
        for source in self._outputs:
            for _ in range(_LAST_READS):
                if not self._pass_output(source):
                    break

    def _abandon(self, command: int) -> None:
        """Nobody sees the command any more. Every command is made to stop safely at Ctrl-C, so it gets that."""
        self._interrupt()
        ends = time.monotonic() + _GRACE_S
        while (left_s := ends - time.monotonic()) > 0:
            for source in readable([command, *self._outputs], left_s):
                if not _available(source) and source == command:
                    return


def _available(source: int) -> bytes:
    try:
        return os.read(source, PIECE_BYTES)
    except OSError:
        return b""


def _become_command(request: Request, sinks: list[int], relay: Channel, main: Callable[[], int]) -> NoReturn:
    def command() -> int:
        signal.signal(signal.SIGINT, signal.default_int_handler)
        os.setsid()
        screen, caller = request.screen, _Caller(relay, request)
        terminal = next(filter(os.isatty, sinks), None)
        if terminal is not None and (screen.is_foreground or screen.sends_keys):
            fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
        os.dup2(sinks[0], OUT)
        os.dup2(sinks[-1], ERR)
        if screen.sends_keys:
            os.dup2(sinks[0], 0)
        source = io.FileIO(0, closefd=False) if screen.sends_keys else _Input(caller, is_terminal=0 in screen.terminals)
        sys.stdin = io.TextIOWrapper(io.BufferedReader(source, PIECE_BYTES), screen.encoding, "surrogateescape")
        sys.stdout = _text_stream(OUT, screen.encoding, sys.stdout.errors)
        sys.stderr = _text_stream(ERR, screen.encoding, sys.stderr.errors)
        CALLER.set(caller)
        return main()

    run_program(command)


def _text_stream(descriptor: int, encoding: str, errors: str | None) -> io.TextIOWrapper:
    stream = io.BufferedWriter(io.FileIO(descriptor, "w", closefd=False))
    return io.TextIOWrapper(stream, encoding, errors, line_buffering=descriptor == ERR or os.isatty(descriptor))


class _Caller:
    """The `hashell.caller.Caller` of the command."""

    def __init__(self, relay: Channel, request: Request) -> None:
        self._relay = relay
        self._paths = frozenset(PurePath(as_path(as_text(path))) for path in request.paths)
        self._names_file = request.names_file
        self._number = 0

    def has(self, path: str) -> bool:
        return is_among(path, self._paths, names_file=self._names_file)

    def on_file(self, verb: Verb, path: str, content: bytes, mode: int, *, is_dry: bool) -> bytes:
        self._number += 1
        ask = AskFile(number=self._number, verb=verb, path=as_bytes(path), content=content, mode=mode, is_dry=is_dry)
        return self._answer(ask, path)

    def go_on_with(self, words: Sequence[str]) -> None:
        """It waits for the relay, which would otherwise pass on later output first."""
        with suppress(Closed):
            self._relay.send(GoOn(tuple(words)))
            while self._relay.receive() != _PASSED_ON:
                continue

    def read(self, size: int) -> bytes:
        self._number += 1
        return self._answer(AskInput(self._number, size), "-")

    def _answer(self, ask: AskFile | AskInput, path: str) -> bytes:
        try:
            self._relay.send(ask)
            while not (isinstance(answer := self._relay.receive(), Answer) and answer.number == ask.number):
                continue
        except Closed:
            raise Refused("The connection to the caller was lost.") from None
        if answer.is_unwritten:
            raise NotWritten(path, as_text(answer.refusal))
        if answer.refusal:
            raise Refused(as_text(answer.refusal), code="not-read", file=name_of(path))
        return answer.data


class _Input(io.RawIOBase):
    """The caller's standard input. It is read only as far as the command reads."""

    def __init__(self, caller: _Caller, *, is_terminal: bool) -> None:
        self._caller = caller
        self._is_terminal = is_terminal

    def readable(self) -> bool:
        return True

    def isatty(self) -> bool:
        return self._is_terminal

    def readinto(self, buffer: Any, /) -> int:  # noqa: ANN401 - Python 3.11 has no name for its type
        room = memoryview(buffer)
        data = self._caller.read(len(room))
        room[: len(data)] = data
        return len(data)
