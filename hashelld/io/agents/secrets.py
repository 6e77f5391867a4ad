"""Replaces references to secrets in an agent's parameters with the secrets, right before the agent starts.

The rest of the daemon never sees the secrets: orders, results, the log and the journal contain the references.
"""

from __future__ import annotations

import errno
import os
import stat

from hashelld.core.effects import RunAgent
from hashelld.model.secrecy.references import (
    SECRET_BYTES_MAX,
    SecretRefused,
    Told,
    flaw,
    path_of,
    referred,
    secret_in,
    told,
)


class Secrets:
    """The files of one directory, each with one secret. They are read again for every agent."""

    __slots__ = ("_directory", "nodes")

    def __init__(self, directory: str, nodes: tuple[str, ...] = ()) -> None:
        self._directory = directory
        self.nodes = nodes
        """The names of the nodes. They stay readable in the output of agents, even if one is a password, too."""

    def resolve(self, effect: RunAgent) -> Told:
        """Fill in the secrets. `SecretRefused` says which secret cannot be used, and why."""
        if any(referred(word) is not None for word in effect.argv[1:]):
            raise SecretRefused("a secret cannot be used on a command line, because every user could read it there")
        return told(
            effect.environment, effect.stdin, effect.parameters, lambda name: self._read(path_of(self._directory, name))
        )

    def check(self, name: str) -> None:
        """Raises `SecretRefused` if an agent could not be given this secret."""
        self._read(path_of(self._directory, name))

    def _read(self, path: str) -> str:
        try:
            handle = os.open(path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW | os.O_NONBLOCK)
        except OSError as failure:
            raise SecretRefused(f"secret {path}: {os.strerror(failure.errno or errno.EIO)}") from None
        try:
            found = os.fstat(handle)
            content = os.read(handle, SECRET_BYTES_MAX + 1) if stat.S_ISREG(found.st_mode) else b""
        finally:
            os.close(handle)
        wrong = flaw(found.st_mode, found.st_uid, found.st_size, os.geteuid())
        return secret_in(f"secret {path}", content, wrong)
