"""Digests of documents and log entries: canonical bytes, hashed with BLAKE2b."""

from __future__ import annotations

import msgspec

from hashelld.model.checksum import checksum
from hashelld.model.resource import Agent


_ENCODER = msgspec.msgpack.Encoder(order="deterministic")


def digest(value: object) -> str:
    """The digest of any model value: 16 bytes of BLAKE2b over its canonical encoding, in hexadecimal."""
    return checksum(_ENCODER.encode(value), 16).hex()


def restart_digest(agent: Agent | None, parameters: dict[str, str], reloadable: str) -> str:
    """The digest of what a resource was started with, without the parameters that its agent can reload.

    `reloadable` has their names, separated by spaces.
    """
    names = frozenset(reloadable.split())
    return digest((agent, {name: value for name, value in parameters.items() if name not in names}))
