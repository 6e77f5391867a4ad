"""Finds the login that reaches a node, and remembers it.

- Each of `ssh_users` is tried in turn.
- A node has a name and an address. If ssh cannot resolve the one that it was given, or knows no host key for it, the
  other is tried. ssh checks the host key in every case, and one that has changed ends that user's attempts.
- Another login is tried only if the script has certainly not begun.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec

from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.users import OWN, SshUser


_UNRESOLVED: Final = re.compile(r"Could not resolve hostname|Name or service not known|failure in name resolution")
_UNVERIFIED: Final = "Host key verification failed"
_CHANGED: Final = re.compile(r"Host key for .* has changed")


class Login(msgspec.Struct, frozen=True):
    """One way to call ssh for a node."""

    user: SshUser
    host: str
    options: tuple[str, ...] = ()


class Logins:
    """The logins of one session. Any thread may use it."""

    def __init__(self, users: tuple[SshUser, ...] = (OWN,)) -> None:
        self._users = users
        self._working: dict[str, Login] = {}

    @property
    def sudo_user(self) -> SshUser | None:
        """The user who has called sudo."""
        return next((user for user in self._users if user.name), None)

    def user_for(self, way: str) -> SshUser:
        """The user whose ssh has reached this name or address; else the one who should get a key for it."""
        return self._working[way].user if way in self._working else self.sudo_user or OWN

    def call(self, way: str, addresses: Callable[[], Mapping[str, str]], attempt: Callable[[Login], Answer]) -> Answer:
        """The answer of the first login on which the script begins; else why none works."""
        known = self._working.get(way)
        failures: dict[Login, Answer] = {}
        for login in self._candidates(way, addresses, known, failures):
            if login not in failures:
                answer = attempt(login)
                if not answer.is_unbegun:
                    self._working[way] = login
                    return answer
                failures[login] = answer
        return _most_telling(failures)

    def _candidates(
        self,
        way: str,
        addresses: Callable[[], Mapping[str, str]],
        known: Login | None,
        failures: Mapping[Login, Answer],
    ) -> Iterator[Login]:
        """Each login has its entry in `failures` before the next one is asked for."""
        if known is not None:
            yield known
            if failures[known].is_unreachable:  # The node is off, or reboots.
                return
        for user in self._users:
            yield (first := Login(user, way))
            if _is_unknown(failures[first].err):
                for other in _other_spellings(user, way, addresses()):
                    yield other
                    if _CHANGED.search(failures[other].err):
                        break


def destination(host: str) -> str:
    """The word for ssh: HOST or USER@HOST."""
    user = os.environ.get("HASHELL_SSH_USER", "")
    return f"{user}@{host}" if user else host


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
