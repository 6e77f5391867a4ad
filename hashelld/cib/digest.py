"""Digests of documents and log entries: canonical bytes, hashed with BLAKE2b."""

from __future__ import annotations

from _blake2 import blake2b  # The same as in `hashlib`, whose OpenSSL would cost every `status` 5 % more.

import msgspec

from hashelld.model.resource import Agent


_ENCODER = msgspec.msgpack.Encoder(order="deterministic")


def digest(value: object) -> str:
    """The digest of any model value: 16 bytes of BLAKE2b over its canonical encoding, in hexadecimal."""
    return blake2b(_ENCODER.encode(value), digest_size=16).hexdigest()


def restart_digest(agent: Agent | None, parameters: dict[str, str], reloadable: str) -> str:
    """The digest of what a resource was started with, without the parameters that its agent can reload.

    `reloadable` has their names, separated by spaces.
    """
    names = frozenset(reloadable.split())
    return digest((agent, {name: value for name, value in parameters.items() if name not in names}))
