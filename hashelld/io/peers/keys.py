"""The cluster key: one secret, from which the cluster's CURVE key pair and the key for signing beats are derived."""

from __future__ import annotations

import hashlib
import os
import stat
from base64 import b64decode, b64encode
from hmac import compare_digest
from typing import Final

import msgspec
import zmq
from zmq.utils import z85

from hashelld.config.limits import BEAT_MARK_BYTES, BEAT_TAG_BYTES, KEYS_MAX
from hashelld.model.text import LINES, TextRefused, text_of


KEY_BYTES: Final = 32
_FILE_BYTES_MAX: Final = 4096


class KeyFileError(Exception):
    """The key file cannot be used. The text says what to do."""


class ClusterKey(msgspec.Struct, frozen=True):
    """The keys derived from one secret. CURVE keys are in Z85, as libzmq expects them."""

    curve_secret: bytes
    curve_public: bytes
    beat_key: bytes
    mark: bytes
    """The first bytes of datagrams signed with this key. Anybody on the network can see them, so they prove nothing."""

    def __repr__(self) -> str:
        return f"ClusterKey({self.curve_public.decode()})"

    @property
    def fingerprint(self) -> str:
        """A name for people. It tells no more of the secret than each datagram does."""
        return self.mark.hex()

    def tag(self, receiver: str, payload: bytes) -> bytes:
        """The signature (tag) of a beat's payload. It is only valid for this receiver."""
        name = receiver.encode()
        return hashlib.blake2b(
            len(name).to_bytes(2) + name + payload, key=self.beat_key, digest_size=BEAT_TAG_BYTES
        ).digest()

    def fits(self, receiver: str, payload: bytes, tag: bytes) -> bool:
        """Is this tag correct? Compared in constant time."""
        return compare_digest(self.tag(receiver, payload), tag)


def derive(secret: bytes) -> ClusterKey:
    """Derive the keys from a secret of 32 bytes."""
    assert len(secret) == KEY_BYTES
    curve_secret = z85.encode(
        hashlib.blake2b(b"messages", key=secret, digest_size=32, person=b"hashell-curve").digest()
    )
    beat_key = hashlib.blake2b(b"beats", key=secret, digest_size=32, person=b"hashell-beats").digest()
    mark = hashlib.blake2b(b"mark", key=secret, digest_size=BEAT_MARK_BYTES, person=b"hashell-mark").digest()
    return ClusterKey(curve_secret, zmq.curve_public(curve_secret), beat_key, mark)


def generate(path: str) -> None:
    """Write a new key file that only its owner can read. Never overwrites a file."""
    try:
        handle = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    except FileExistsError:
        raise KeyFileError(
            f"{path}: already exists and was not overwritten (if no node uses this key, remove the file first)"
        ) from None
    except OSError as failure:
        raise KeyFileError(f"{path}: {failure.strerror}") from failure
    try:
        os.fchmod(handle, 0o600)
        os.write(handle, b64encode(os.urandom(KEY_BYTES)) + b"\n")
        os.fsync(handle)
    finally:
        os.close(handle)


def load(paths: tuple[str, ...]) -> tuple[ClusterKey, ...]:
    """Load the accepted keys, in the order of the files and their lines. The first one is the active key."""
    _check_blake2()
    secrets: list[bytes] = []
    for path in paths:
        secrets.extend(secret for secret in _secrets_of(path) if secret not in secrets)
    if len(secrets) > KEYS_MAX:
        raise KeyFileError(f"{paths[0]}: {len(secrets)} keys; at most {KEYS_MAX} can be in use at once")
    return tuple(derive(secret) for secret in secrets)


def _check_blake2() -> None:
    """The keys do protect the cluster, so a system that forbids their algorithm is obeyed."""
    try:
        hashlib.blake2b(key=bytes(KEY_BYTES))
    except (AttributeError, TypeError, ValueError):
        raise KeyFileError(
            "this system forbids BLAKE2, with which nodes sign their messages: hashelld cannot run in FIPS mode "
            "(use a machine without it)"
        ) from None


def _secrets_of(path: str) -> list[bytes]:
    secrets = []
    try:
        lines = text_of(_read_checked(path), LINES).splitlines()
    except TextRefused as refused:
        raise KeyFileError(f"{path}: {refused}") from None
    for number, line in enumerate(lines, start=1):
        text = line.strip()
        if not text or text.startswith("#"):
            continue
        try:
            secret = b64decode(text, validate=True)
        except ValueError:
            secret = b""
        if len(secret) != KEY_BYTES or not any(secret):
            raise KeyFileError(
                f"{path}:{number}: not a key of 32 bytes in base64 (create one with 'hashelld keygen PATH')"
            )
        secrets.append(secret)
    if not secrets:
        raise KeyFileError(f"{path}: contains no key (create one with 'hashelld keygen PATH')")
    return secrets


def _read_checked(path: str) -> bytes:
    try:
        handle = os.open(path, os.O_RDONLY | os.O_CLOEXEC | os.O_NONBLOCK)
    except FileNotFoundError:
        raise KeyFileError(
            f"{path}: no such file (create it with 'hashelld keygen {path}' and copy it to every node)"
        ) from None
    except OSError as failure:
        raise KeyFileError(f"{path}: {failure.strerror}") from failure
    try:
        _check(path, os.fstat(handle))
        return os.read(handle, _FILE_BYTES_MAX)
    finally:
        os.close(handle)


def _check(path: str, status: os.stat_result) -> None:
    if not stat.S_ISREG(status.st_mode):
        raise KeyFileError(f"{path}: not a regular file")
    if status.st_mode & 0o077:
        mode = stat.S_IMODE(status.st_mode)
        raise KeyFileError(f"{path}: mode {mode:04o} lets other users access the cluster key (run 'chmod 600 {path}')")
    if status.st_uid not in (0, os.geteuid()):
        raise KeyFileError(
            f"{path}: belongs to user {status.st_uid}, not to root or the daemon's user (run 'chown root {path}')"
        )
    if status.st_size > _FILE_BYTES_MAX:
        raise KeyFileError(
            f"{path}: too long for a key file ({status.st_size} bytes, more than {_FILE_BYTES_MAX}); "
            "it has one short line for each key"
        )
