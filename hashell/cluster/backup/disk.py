"""The quorum disk in a restore.

No cluster is founded on a disk that has traces of another, so the disk is created again. It gets a new uuid, and a node
with a store of the old cluster never gets its vote.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from hashell.cluster.backup import scripts
from hashell.cluster.backup.scripts import Read, succeeded
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.settings import HASHELLD
from hashelld.config.values import DaemonConfig
from hashelld.model.duration import format_duration
from hashelld.wire.codec import ProtocolError
from hashelld.wire.sector import PLACES, Image, decode_image


_CREATE: Final = Script.beside(__file__, "create_disk.sh")
_WATCHED_ROUNDS: Final = 3
"""A daemon writes to the disk in each interval."""


def content_at(read: Read, place: str, path: str) -> bytes:
    """The beginning of the disk as a node sees it; empty if it is a file that can be created. Else `Refused`."""
    answer = succeeded(read(place, scripts.reading_disk(path)))
    if not answer.has("disk") and (not answer.has("absent") or path.startswith("/dev/")):
        raise Refused("it does not exist")
    content = answer.data("disk")
    if (answer.number("size") or 0) > len(content):
        raise Refused("it is a larger file than a quorum disk")
    return content


def image_in(content: bytes) -> Image | None:
    """The quorum disk, if it is one."""
    with suppress(ProtocolError):
        return decode_image(content)
    return None


def unused_content(read: Read, place: str, config: DaemonConfig) -> bytes:
    """What the disk holds. `Refused` unless it is empty, or this cluster's and no daemon writes to it."""
    disk = config.disk
    assert disk is not None
    content = content_at(read, place, disk.path)
    image = image_in(content)
    if image is None:
        if any(content):
            raise Refused(f"it holds other data. If that may be lost, run: cluster qdisk create {disk.path}")
        return content
    names = {image.header.cluster, *(one.cluster.rpartition("-")[0] for one in image.sectors if one is not None)}
    if others := names - {"", config.cluster_name}:
        raise Refused(f"it belongs to the cluster {min(others)}")
    if is_written_to(lambda: content_at(read, place, disk.path), content, disk.interval_ms):
        raise Refused(f"a daemon still writes to it. To see which one, run: cluster qdisk dump {disk.path}")
    return content


def is_written_to(content_now: Callable[[], bytes], content: bytes, interval_ms: int) -> bool:
    """Watch a disk for as long as it takes a daemon with this interval to change it."""
    interval_s = interval_ms / 1000

    def look() -> NotYet | None:
        return NotYet() if content_now() == content else None

    return wait_until(look, _WATCHED_ROUNDS * interval_s, Clock(interval_s)) is None


def creation(config: DaemonConfig, before: bytes) -> Script:
    """The script that creates the disk on this machine, as large as it was."""
    disk, image = config.disk, image_in(before)
    assert disk is not None
    return _CREATE.given(
        python=sys.executable,
        kind=HASHELLD,
        path=disk.path,
        nodes=max(len(config.nodes), PLACES if image is None else image.header.places),
        cluster=config.cluster_name,
        interval=format_duration(disk.interval_ms),
        tko=disk.tko,
    )
