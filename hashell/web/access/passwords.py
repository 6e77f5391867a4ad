"""The program that checks names and passwords: the only part of the web page that runs as root.

systemd listens at its socket, which only the web service can open, and starts it when somebody signs in. It answers
with an access token of the user. Whether the user does not exist, the password is wrong or the account is locked: the
answer has the same words and comes after the same time. root signs in with a link only.
"""

from __future__ import annotations

import os
import pwd
import sys
import threading
import time
from collections.abc import Callable
from socket import AF_UNIX, SOCK_STREAM, socket
from typing import Final

import msgspec

from hashell.client.zmq import ZmqClient
from hashell.errors import HashellError
from hashell.web.access.pam import Pam
from hashell.web.access.tries import FORGOTTEN_MS, Tries, network_of
from hashell.web.access.values import BYTES_MAX, SignedIn, SignIn
from hashelld.config.reading import TooLong, all_of
from hashelld.wire import client as wire
from hashelld.wire.access_tokens import MakeToken, TokenIs
from hashelld.wire.undecodable import UNDECODABLE


SERVICE: Final = "hashell"
DAEMON: Final = "/run/hashell/hashelld.sock"
LISTENER: Final = 3
"""The first file descriptor that systemd passes on."""
WRONG: Final = "The name or the password is wrong, or the account may not sign in."
FAILURE_MS: Final = 2_000
"""A failure is told after this time, or a multiple of it if the check took longer."""
READ_S: Final = 5.0
AT_ONCE_MAX: Final = 32


class Clock:
    """A clock that nobody sets."""

    def now(self) -> int:
        """Milliseconds since some moment."""
        return time.monotonic_ns() // 1_000_000

    def sleep(self, span_ms: int) -> None:
        """Let this thread wait."""
        time.sleep(span_ms / 1000)


class Passwords:
    """Answers sign-ins. `check` is `Pam.user_of`; `token_of` makes an access token for a user."""

    def __init__(
        self, check: Callable[[str, str, str], str | None], token_of: Callable[[str], str], clock: Clock | None = None
    ) -> None:
        self._check = check
        self._token_of = token_of
        self._clock = clock or Clock()
        self._tries = Tries()
        self._one_at_a_time = threading.Lock()
        self._places = threading.BoundedSemaphore(AT_ONCE_MAX)

    def serve(self, listener: socket) -> None:
        """Answer until nobody has signed in for some time, and nobody has to wait: systemd starts the program again."""
        listener.settimeout(FORGOTTEN_MS / 1000)
        while True:
            try:
                connection, _ = listener.accept()
            except TimeoutError:
                if self._tries.is_forgotten(self._clock.now()):
                    return
                continue
            except OSError:
                if listener.fileno() < 0:
                    return  # Whoever opened it has closed it.
                raise
            if self._places.acquire(blocking=False):
                threading.Thread(target=self._serve_one, args=(connection,), daemon=True).start()
            else:
                connection.close()

    def _serve_one(self, connection: socket) -> None:
        with connection:
            try:
                connection.settimeout(READ_S)
                answer = self.answer(_read(connection))
                connection.sendall(msgspec.json.encode(answer))
            except (OSError, *UNDECODABLE):
                return  # The web service says that passwords cannot be checked.
            finally:
                self._places.release()

    def answer(self, asked: SignIn) -> SignedIn:
        """Check one user and password."""
        begun, network = self._clock.now(), network_of(asked.address)
        with self._one_at_a_time:
            wait_ms = self._tries.wait_ms(self._clock.now(), asked.user, network)
            if wait_ms:
                return SignedIn(refusal=f"Too many failed attempts. Wait {-(-wait_ms // 1000)} s, then try again.")
            user = self._check(asked.user, asked.password, asked.address)
            if user is None:
                self._tries.failed(self._clock.now(), asked.user, network)
            else:
                self._tries.succeeded(asked.user, network)
        if user is None:
            sys.stderr.write(f"<5>a sign-in from {asked.address!r} failed\n")
            self._clock.sleep(FAILURE_MS - (self._clock.now() - begun) % FAILURE_MS)
            return SignedIn(refusal=WRONG)
        try:
            return SignedIn(token=self._token_of(user))
        except HashellError as error:
            return SignedIn(refusal=str(error))


def is_ordinary(user: str) -> bool:
    """Does this machine know the user, other than as root? Everybody tries to guess root's password."""
    try:
        return pwd.getpwnam(user).pw_uid != 0
    except KeyError:
        return False


def token_from(path: str, user: str) -> str:
    """Have the daemon make an access token for a user."""
    client = ZmqClient(path)
    try:
        answer = client.ask(MakeToken(user=user))
    finally:
        client.close()
    if isinstance(answer, TokenIs):
        return answer.token
    raise HashellError(answer.text if isinstance(answer, wire.Refused) else "hashelld gave no access token")


def _read(connection: socket) -> SignIn:
    try:
        data = all_of(connection.recv, BYTES_MAX)
    except TooLong:
        raise msgspec.ValidationError("too long") from None
    return msgspec.json.decode(data, type=SignIn)


def _check(pam: Pam) -> Callable[[str, str, str], str | None]:
    def check(user: str, password: str, address: str) -> str | None:
        found = pam.user_of(user, password, address)
        return found if found is not None and is_ordinary(found) else None

    return check


def entry() -> int:
    """The program `hashell-sign-in`, started by systemd."""
    if os.environ.get("LISTEN_FDS") != "1":
        sys.stderr.write("hashell-sign-in is started by systemd: systemctl enable --now hashell-sign-in.socket\n")
        return 2
    with socket(AF_UNIX, SOCK_STREAM, fileno=LISTENER) as listener:
        Passwords(_check(Pam(SERVICE)), lambda user: token_from(DAEMON, user)).serve(listener)
    return 0
