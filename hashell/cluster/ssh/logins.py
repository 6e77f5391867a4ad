"""Finds the login that reaches a node, and remembers it.

- Each of `ssh_users` is tried in turn. The login that has worked for the last command comes first.
- A node has a name and an address. If ssh cannot resolve the one that it was given, or knows no host key for it, the
  other is tried. ssh checks the host key in every case, and one that has changed ends that user's attempts.
- Another login is tried only if the script has certainly not begun, and not if one has worked for this command.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec

from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.history import LoginHistory
from hashell.cluster.ssh.peer import Peer
from hashell.cluster.ssh.routes import Login
from hashell.cluster.ssh.users import OWN, SshUser


_UNRESOLVED: Final = re.compile(r"Could not resolve hostname|Name or service not known|failure in name resolution")
_UNVERIFIED: Final = "Host key verification failed"
_CHANGED: Final = re.compile(r"Host key for .* has changed")


class Logins:
    """The logins and the connections of one command. Any thread may use it."""

    def __init__(
        self, users: tuple[SshUser, ...] = (OWN,), folder: str = "", tell: Callable[[str], None] = lambda _text: None
    ) -> None:
        """`folder` has the histories, and `tell` shows a warning."""
        self._users, self._folder, self._tell = users, folder, tell
        self._working: dict[str, Login] = {}
        self._peers: dict[str, Peer] = {}
        """By the first address of the node."""
        self._lock = threading.Lock()

    @property
    def sudo_user(self) -> SshUser | None:
        """The user who has called sudo."""
        return next((user for user in self._users if user.name), None)

    def user_for(self, way: str) -> SshUser:
        """The user whose ssh has reached this name or address; else the one who should get a key for it."""
        return self._working[way].user if way in self._working else self.sudo_user or OWN

    def peer(self, way: str, addresses: Mapping[str, str]) -> Peer:
        """The machine that this name or address stands for."""
        address = addresses.get(way, way)
        name = next((name for name in addresses if addresses[name] == address), way)
        with self._lock:
            if address not in self._peers:
                self._peers[address] = Peer(name, address, self._folder, self._tell)
            return self._peers[address]

    def call(self, way: str, addresses: Mapping[str, str], attempt: Callable[[Peer, Login], Answer]) -> Answer:
        """The answer of the first login on which the script begins; else why none works."""
        peer = self.peer(way, addresses)
        failures: dict[Login, Answer] = {}
        for login in self._candidates(way, addresses, peer.history, failures):
            if login not in failures:
                answer = attempt(peer, login)
                if not answer.is_unbegun:
                    self._working[way] = login
                    peer.note_working(way, login)
                    return answer
                failures[login] = answer
        return _most_telling(failures)

    def close(self) -> None:
        """End all connections."""
        for peer in tuple(self._peers.values()):
            peer.close()

    def _candidates(
        self, way: str, addresses: Mapping[str, str], history: LoginHistory, failures: Mapping[Login, Answer]
    ) -> Iterator[Login]:
        """Each login has its entry in `failures` before the next one is asked for."""
        if (known := self._working.get(way)) is not None:
            yield known
            if not (_is_unknown(failures[known].err) or failures[known].no_root):  # The node is off, or reboots.
                return
        for user in sorted(self._users, key=lambda user: user.name != history.user):
            others = tuple(_other_spellings(user, way, addresses))
            if user.name == history.user:
                yield from (one for one in others if (one.host, *one.options) == history.spellings.get(way))
            yield (first := Login(user, way))
            if _is_unknown(failures[first].err):
                for other in others:
                    yield other
                    if _CHANGED.search(failures[other].err):
                        break


def _is_unknown(error: str) -> bool:
    """Does ssh lack the address or the host key?"""
    return bool(_UNRESOLVED.search(error)) or (_UNVERIFIED in error and not _CHANGED.search(error))


def _other_spellings(user: SshUser, way: str, addresses: Mapping[str, str]) -> Iterator[Login]:
    """The node's address with the settings and the host key of its name, and then with its own."""
    for name, address in addresses.items():
        if way in (name, address) and name != address:
            yield Login(user, name, (f"HostName={address.replace('%', '%%')}", f"HostKeyAlias={name}"))
            yield Login(user, address)


def _most_telling(failures: dict[Login, Answer]) -> Answer:
    """The failure that has got furthest. If two users have got equally far, it tells of both."""
    furthest = max(map(_progress, failures.values()))
    best = {login.user: answer for login, answer in reversed(failures.items()) if _progress(answer) == furthest}
    some = next(iter(best.values()))
    if some.no_root or len({answer.err for answer in best.values()}) == 1:
        return some
    told = (f"as {user.name or 'root'}: {answer.err.rstrip('.')}" for user, answer in best.items())
    return msgspec.structs.replace(some, err="; ".join(told))


def _progress(failed: Answer) -> tuple[bool, bool, bool]:
    return bool(failed.no_root), not _is_unknown(failed.err), not _UNRESOLVED.search(failed.err)
