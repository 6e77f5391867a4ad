"""`cluster qdisk`: create a quorum disk, or show its contents. No daemon is needed."""

from __future__ import annotations

import os
import stat
import time
from contextlib import suppress
from pathlib import Path as FilePath
from typing import Annotated, Final

from hashell.cluster.config_files import tables_text
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import Use, choice, number, path, span, word
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.views.times import local_time
from hashelld.model.duration import format_duration
from hashelld.model.ids import NO_EPOCH, NO_VERSION
from hashelld.wire.codec import ProtocolError
from hashelld.wire.sector import (
    BLOCK_BYTES,
    INTERVAL_MS,
    PLACES,
    PLACES_MAX,
    TKO,
    DiskHeader,
    Image,
    Sector,
    decode_header,
    decode_image,
    image,
    image_bytes,
)


CREATE, DUMP = "create", "dump"
_UNREADABLE: Final = "UNREADABLE: nobody gets the disk's vote until its node has rewritten it"
Disk = Annotated[str, path("a block device or file that all nodes can access", Use.NODE)]
Places = Annotated[int, number(f"how many nodes can use it (default: {PLACES})", PLACES)]
Interval = Annotated[int, span(f"how often each node writes to it (default: {format_duration(INTERVAL_MS)})")]
Missed = Annotated[int, number(f"a node is dead after this many missed writes (default: {TKO})", TKO)]
Owner = Annotated[str, word("only the cluster with this name can use it", "name")]
DiskAction = Annotated[
    str, choice(f"{CREATE}:create a quorum disk (existing data is lost)", f"{DUMP}:show the contents")
]


@command(
    "cluster",
    "qdisk",
    examples=(
        "cluster qdisk create /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --cluster web",
        "cluster qdisk create /srv/shared/qdisk --nodes 4 --interval 1s --tko 8",
        "cluster qdisk dump /dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
    ),
    changes=True,
)
def cluster_qdisk(
    session: Session,
    action: DiskAction,
    path: Disk,
    *,
    nodes: Places = PLACES,
    interval: Interval = INTERVAL_MS,
    tko: Missed = TKO,
    cluster: Owner = "",
) -> Outcome:
    """Create or show a quorum disk.

    A quorum disk is a shared block device or file whose vote breaks a tie between the nodes. For a new cluster, create
    it on one node and add it to hashelld.toml on every node. For a running cluster, use `cluster quorum set disk PATH`.
    The command asks before it overwrites a device that is not empty.
    """
    if action == DUMP:
        return _dump(FilePath(path))
    if not 1 <= nodes <= PLACES_MAX:
        raise Usage(f"--nodes: 1 to {PLACES_MAX} are possible")
    if interval < 1 or tko <= 2:
        raise Usage("--interval must be longer than 0, --tko more than 2")
    header = DiskHeader(
        uuid=os.urandom(16).hex(),
        cluster=cluster,
        places=nodes,
        interval_ms=interval,
        tko=tko,
        created_ms=time.time_ns() // 1_000_000,
    )
    return _create(session, FilePath(path), header)


def _create(session: Session, path: FilePath, header: DiskHeader) -> Outcome:
    content = image(header)
    try:
        found = _begin(path, len(content))
        path.absolute().parent.stat()
        used = f"not empty ({_called(found)})" if any(found) else ""
        session.intend(
            f"write a quorum disk for {header.places} nodes to {path}" + (f", which is {used}" if used else ""),
            question=f"{path} is {used}: overwrite it?" if used and not session.options.force else "",
        )
        _write(path, content)
    except OSError as failure:
        raise Refused(f"{path}: {failure.strerror or failure}") from failure
    where = path.absolute()
    disk = {"path": str(where), "interval": format_duration(header.interval_ms), "tko": header.tko}
    lines = tables_text({"quorum": {"disk": disk}}).splitlines()
    text = (
        f"Created a quorum disk on {where}: uuid {header.uuid}, {header.places} nodes. "
        "Add to hashelld.toml on every node:\n\n"
    ) + "\n".join(f"  {line}" for line in lines)
    return Message(text=text, data={"path": str(where), **_header_data(header)})


def _begin(path: FilePath, length: int) -> bytes:
    """What is there now, where the disk would be; empty where nothing is."""
    if not path.exists():
        return b""
    mode = path.stat().st_mode
    if not (stat.S_ISREG(mode) or stat.S_ISBLK(mode)):
        raise Refused(f"{path} is neither a file nor a block device")
    with path.open("rb") as file:
        size = file.seek(0, os.SEEK_END)
        if stat.S_ISBLK(mode) and size < length:
            raise Refused(f"{path} is too small: {size} bytes, a quorum disk of this many nodes needs {length}")
        file.seek(0)
        found = file.read(length)
        if any(found) or size <= length:
            return found
        return b"\1" if stat.S_ISREG(mode) else b""  # A longer file does not count as empty.


def _called(content: bytes) -> str:
    """What it looks like that would be lost."""
    with suppress(ProtocolError):
        header = decode_header(content[:BLOCK_BYTES])
        made = local_time(header.created_ms)
        return f"a quorum disk, made {made}{f' for {header.cluster}' if header.cluster else ''}"
    return "it is not a quorum disk"


def _write(path: FilePath, content: bytes) -> None:
    """The header last: what is interrupted is not a quorum disk. A device that is mounted is refused by the kernel."""
    is_device = path.is_block_device()
    flags = os.O_RDWR | os.O_CLOEXEC | os.O_SYNC | (os.O_EXCL if is_device else os.O_CREAT)
    handle = os.open(path, flags, 0o600)
    try:
        if not is_device:
            os.ftruncate(handle, len(content))
        for offset, part in ((0, bytes(BLOCK_BYTES)), (BLOCK_BYTES, content[BLOCK_BYTES:]), (0, content[:BLOCK_BYTES])):
            written = os.pwrite(handle, part, offset)
            if written != len(part):
                raise OSError(f"only {written} of {len(part)} bytes were written")
            os.fsync(handle)
    finally:
        os.close(handle)


def _dump(path: FilePath) -> Outcome:
    try:
        with path.open("rb") as file:
            found = decode_image(file.read(image_bytes(PLACES_MAX)))
    except OSError as failure:
        raise Refused(f"{path}: {failure.strerror or failure}") from failure
    except ProtocolError as failure:
        raise Refused(f"{path}: {failure}") from failure
    return Message(text=_text(found), data=_data(found))


def _text(image: Image) -> str:
    header = image.header
    every = f"every {format_duration(header.interval_ms)}, tko {header.tko}"
    lines = [
        f"uuid     {header.uuid}",
        f"cluster  {header.cluster or 'any'}",
        f"made     {local_time(header.created_ms)}, for {header.places} nodes, {every}",
    ]
    for place, sector in enumerate(image.sectors, 1):
        if sector is None:
            lines.append(f"place {place:<2} {_UNREADABLE}")
        elif sector.node:
            lines.append(f"place {place:<2} {sector.node}: {_sentence(sector)}")
    return "\n".join(lines)


def _sentence(sector: Sector) -> str:
    """What a node said last."""
    words = [f"counter {sector.counter}", f"incarnation {sector.incarnation}"]
    if sector.is_quorate_dc:
        words.append("DC")
    if sector.promised != NO_EPOCH:
        words.append(f"promised {sector.promised}")
    if sector.vouched != NO_VERSION:
        words.append(f"vouched for {sector.vouched}")
    return ", ".join([*words, f"stored {sector.stored}"])


def _data(image: Image) -> dict[str, object]:
    places: list[object] = []
    for place, sector in enumerate(image.sectors, 1):
        if sector is None:
            places.append({"place": place, "readable": False})
        elif sector.node:
            told = {
                "place": place,
                "readable": True,
                "node": sector.node,
                "counter": sector.counter,
                "incarnation": str(sector.incarnation),
                "is_dc": sector.is_quorate_dc,
                "promised": str(sector.promised),
                "vouched": str(sector.vouched),
                "stored": str(sector.stored),
            }
            places.append(told)
    return {**_header_data(image.header), "places": places}


def _header_data(header: DiskHeader) -> dict[str, object]:
    return {
        "uuid": header.uuid,
        "cluster": header.cluster,
        "nodes": header.places,
        "interval_ms": header.interval_ms,
        "tko": header.tko,
        "created_ms": header.created_ms,
    }
