"""Reaches the first host that can run a command, through the system's ssh, and starts the command there."""

from __future__ import annotations

import os
import shutil
import subprocess  # noqa: TID251 - the shell runs what its user asks for
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import cache
from typing import Final

import msgspec

from hashell.api.host.frames import (
    GREETING,
    PIECE_BYTES,
    PROTOCOL,
    Channel,
    Closed,
    Down,
    Go,
    Ready,
    Request,
    Screen,
    as_bytes,
    readable,
)
from hashell.api.host.needs import Needs
from hashell.client.output import output_of
from hashell.cluster.ssh import lockouts
from hashell.cluster.ssh.options import SSH, age_question, hashell_line, is_too_old, ssh_options
from hashell.cluster.ssh.routes import server_in, settings_in
from hashell.errors import HashellError, Refused, TimedOut, Unreachable, Usage
from hashell.settings import SERVE
from hashelld.model.names import DESTINATION


_LINE: Final = hashell_line(SERVE)
"""All that a shell on the host ever reads."""
_SHIELDED: Final = ("/bin/sh", "-c", 'trap "" INT; exec "$@"', "sh")
"""Ctrl-C reaches ssh and its jump hosts, too. They must stay, to carry it to the command and its last words back."""
_OPTIONS: Final = ("ServerAliveInterval=15", "ServerAliveCountMax=3")
"""A host that has lost its power is noticed, and one that its cloud pauses for 30 s is not given up."""
_NOT_FOUND: Final = 127
_OF_SSH: Final = 255
_END_S: Final = 5.0
_CLOSE_S: Final = 1.0
_SAID_SHOWN_MAX: Final = 1000
_LOOKS: Final = (
    *("TERM", "COLORTERM", "NO_COLOR", "HASHELL_THEME", "HASHELL_EDITING", "HASHELL_SORT"),
    *("HASHELL_WAIT", "HASHELL_DEBUG", "CIB_shadow"),
)
"""The variables that the command gets from the caller."""


class Manner(msgspec.Struct, frozen=True, kw_only=True):
    """How hosts are tried."""

    may_ask: bool = False
    """May ssh ask for a password, or about a new host key?"""
    shows_ssh: bool = False
    """ssh writes to our standard error: it may tell the user to touch a key, or to open a page."""
    connect_s: int = 5
    last_connect_s: int = 20
    """There is no hurry to give up the last host."""
    limit_s: float = 120.0
    """For each host, until it is ready. This includes the time to type a password."""
    tell: Callable[[str], None] | None = None
    """Is told why a host is passed over, or waited for."""
    may_pause: bool = True
    """Is a host that shuts this address out tried again after a pause, if no other is left?"""


class NotBegun(Exception):
    """A host has certainly not started the command."""

    def __init__(self, host: str, why: str, *, is_up: bool = False, errors: str | None = None) -> None:
        super().__init__(f"{host}: {why}")
        self.is_up = is_up
        """It could run commands, but no cluster answers there."""
        self.errors = errors
        """What ssh has said, if it could not log in; empty if that went to the terminal."""


def names_of(hosts: str) -> tuple[str, ...]:
    """The names in NAME[,NAME…]. Raises `Usage` for one that ssh could take for something else."""
    names = tuple(dict.fromkeys(name.strip() for name in hosts.split(",")))
    for name in names:
        if not DESTINATION.accepts(name):
            raise Usage(f"{name[:80]!r} is not a host: write NAME or USER@NAME as for ssh, and commas between several.")
    return names


def request_for(argv: Sequence[str], needs: Needs, screen: Screen, more: Mapping[str, str] | None = None) -> Request:
    """The request for a command line; `more` are further variables."""
    variables = {**{name: os.environ[name] for name in _LOOKS if name in os.environ}, **(more or {})}
    return Request(
        argv=tuple(map(as_bytes, argv)),
        environment={name: as_bytes(value) for name, value in variables.items()},
        screen=screen,
        paths=tuple(sorted({as_bytes(path) for path, _use in needs.files})),
        names_file=needs.names_file,
    )


class Link:
    """One run of ssh. After `close`, the host interrupts a command that still runs."""

    def __init__(self, host: str, manner: Manner, connect_s: int) -> None:
        ssh = shutil.which(SSH)
        if ssh is None:
            raise Refused("--host needs the program ssh, which is not installed: install OpenSSH's client.")
        options = (*_OPTIONS, f"ConnectTimeout={connect_s}", *(() if manner.may_ask else ("BatchMode=yes",)))
        self.host = host
        self.boot = ""
        """Differs after each boot of the host; empty until it has greeted."""
        self._said = b""
        # A jump host does not get BatchMode. Without a terminal and without askpass, it cannot ask either.
        self._process = subprocess.Popen(  # noqa: S603 - the name is checked, and stands after --
            [*_SHIELDED, ssh, *ssh_options(*options, is_old=_is_old(ssh)), host, _LINE],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=None if manner.shows_ssh else subprocess.PIPE,
            env=None if manner.may_ask else {**os.environ, "SSH_ASKPASS_REQUIRE": "never"},
            start_new_session=not manner.may_ask,
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._errors = [] if self._process.stderr is None else [self._process.stderr.fileno()]
        self.channel = Channel(self._process.stdout.fileno(), self._process.stdin.fileno())

    def prepare(self, request: Request, limit_s: float) -> None:
        """Return when the host waits for `Go`, or raise `NotBegun`."""
        ends = time.monotonic() + limit_s
        protocol, _, self.boot = self._greeting(ends).partition(" ")
        if protocol != str(PROTOCOL):
            why = "its hashell version is not compatible with this one for --host: update the older one."
            raise NotBegun(self.host, why)
        try:
            self.channel.send(request)
            answer = self.channel.receive(ends - time.monotonic())
        except Closed:
            raise NotBegun(self.host, self.last_words() or "the connection was lost.") from None
        if isinstance(answer, Down):
            raise NotBegun(self.host, answer.text, is_up=True)
        if not isinstance(answer, Ready):
            raise NotBegun(self.host, "its hashell does not answer.")

    def lost(self, needs: Needs) -> HashellError:
        """The error for a connection that has ended after `Go`."""
        said = self.last_words()
        text = f"The connection to {self.host} was lost{f' ({said})' if said else ''}"
        if not needs.changes:
            return Unreachable(f"{text}.")
        return TimedOut(
            f"{text}. The command had begun, so its result is unknown, and no other host was tried. "
            "Look at status and history log before you repeat it."
        )

    def last_words(self) -> str:
        """The end of what ssh has written to standard error, once it has ended."""
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(_END_S)
        while readable(self._errors, 0) and self._process.returncode is not None:
            self._hear()
        return _last_of(self._said)

    def close(self) -> None:
        """End the call. An ssh that has logged in ends by itself: other sessions may share its connection."""
        if not self.boot:
            self._process.terminate()
        for pipe in (self._process.stdin, self._process.stdout, self._process.stderr):
            if pipe is not None:
                pipe.close()
        self._errors = []
        try:
            self._process.wait(_CLOSE_S)
        except subprocess.TimeoutExpired:
            if not sys.is_finalizing():  # A program may leave its events open until then, when no thread starts.
                threading.Thread(target=self._process.wait, name="hashell-ssh", daemon=True).start()

    def _greeting(self, ends: float) -> str:
        """What follows `GREETING` in its line. The host says nothing more until it is asked."""
        printed = b""
        while True:
            _before, found, after = printed.partition(b"\n%b " % GREETING)
            if found and b"\n" in after:
                return after.partition(b"\n")[0].decode(errors="replace")
            ready = readable([self.channel.source, *self._errors], ends - time.monotonic())
            if time.monotonic() > ends:
                raise NotBegun(self.host, _last_of(self._said) or "it does not answer.")
            if self.channel.source in ready:
                piece = os.read(self.channel.source, PIECE_BYTES)
                if not piece:
                    raise self._ended(_last_of(printed))
                printed = printed[-PIECE_BYTES:] + piece
            elif ready:
                self._hear()

    def _hear(self) -> None:
        piece = os.read(self._errors[0], PIECE_BYTES)
        self._said = self._said[-PIECE_BYTES:] + piece
        if not piece:
            self._errors = []

    def _ended(self, printed: str) -> NotBegun:
        """Why there was no greeting."""
        said, code = self.last_words(), self._process.returncode
        if code == _OF_SSH:
            return NotBegun(self.host, said or "ssh could not log in.", errors=self._said.decode(errors="replace"))
        if code == _NOT_FOUND:
            why = "hashell is not installed there, or is not on the PATH of a login by ssh."
        else:
            why = f"hashell did not start there: {printed or said or f'exit code {code}'}"
        return NotBegun(self.host, why)


@cache
def _is_old(ssh: str) -> bool:
    """Asked beforehand: the errors of a login may go to the user's terminal."""
    return is_too_old(output_of((ssh, *age_question()), timeout_s=_END_S).err)


def _outwaited(failures: Mapping[str, NotBegun], manner: Manner) -> dict[str, str]:
    """If no host is up, pause for those that shut this address out. Returns the likely cause for each."""
    if not manner.may_pause or any(failure.is_up for failure in failures.values()):
        return {}
    causes = {host: cause for host, failure in failures.items() if (cause := _lockout_of(host, failure.errors))}
    if causes:
        if manner.tell is not None:
            manner.tell(f"{'; '.join(map(': '.join, causes.items()))}. Waiting {lockouts.PAUSE_S:g} s.")
        time.sleep(lockouts.PAUSE_S)
    return causes


def _lockout_of(host: str, errors: str | None) -> str:
    """The likely cause, if a host to which ssh could not log in shuts this address out."""
    if errors is None:
        return ""
    if lockouts.is_dropped(errors):
        return lockouts.DROPS
    if errors:
        return lockouts.REJECTS if lockouts.is_rejected(errors) else ""
    server = server_in(settings_in(output_of((SSH, "-G", "--", host), timeout_s=_END_S).out))
    if server is None or server.proxy:
        return ""
    return lockouts.REJECTS if lockouts.rejects(server.host, server.port) else ""


def _last_of(said: bytes) -> str:
    lines = said[-_SAID_SHOWN_MAX:].decode(errors="replace").strip().splitlines()
    return " ".join(line.strip() for line in lines[-2:])


def prepared(host: str, request: Request, manner: Manner, *, is_last: bool = True) -> Link:
    """A link to a host that waits for `Go`, or raise `NotBegun`."""
    link = Link(host, manner, manner.last_connect_s if is_last else manner.connect_s)
    try:
        link.prepare(request, manner.limit_s)
    except BaseException:
        link.close()
        raise
    return link


def go(link: Link) -> Link:
    """Start the command. If the connection has ended just now, whoever reads from it finds that out."""
    with suppress(Closed):
        link.channel.send(Go())
    return link


def begun(hosts: Sequence[str], request: Request, needs: Needs, manner: Manner) -> Link:
    """Start the command on the first host where a cluster answers; without one, on the first that can be reached.

    Some commands are meant for a cluster that is down, and the others then say what is wrong.
    """
    tried = hosts[:1] if needs.only_first else hosts
    failures: dict[str, NotBegun] = {}

    def attempt(host: str, *, needs_cluster: bool) -> Link | None:
        asked = msgspec.structs.replace(request, needs_cluster=needs_cluster)
        try:
            return go(prepared(host, asked, manner, is_last=host == tried[-1]))
        except NotBegun as failure:
            failures[host] = failure
            return None

    for at, host in enumerate(tried):
        if link := attempt(host, needs_cluster=len(tried) > 1):
            return link
        if manner.tell is not None and host != tried[-1]:
            manner.tell(f"{str(failures[host]).rstrip('.')}. Trying {tried[at + 1]}.")
    causes = _outwaited(failures, manner)
    for host in tried:
        if (failures[host].is_up or host in causes) and (link := attempt(host, needs_cluster=False)):
            return link
    told = [
        f"{str(one).rstrip('.')}: {causes[host]}." if host in causes else str(one) for host, one in failures.items()
    ]
    if len(tried) < len(hosts):
        told.append(f"No other host was tried, because {needs.only_first} acts on the machine where it runs.")
    raise Unreachable("\n  ".join(("The command could not be started on any host.", *told)) if told[1:] else told[0])
