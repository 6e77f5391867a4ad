"""The format of a quorum disk: a header, then two copies of each node's sector, which are written alternately.

A block contains a frame (magic, position, length, CRC) and one msgpack value, padded with zeros. Only a node's own
daemon writes its sector. It always overwrites the older copy, so that an interrupted write leaves the newer one
intact. A block of zeros is invalid; `image` writes valid empty sectors for all places.
"""

from __future__ import annotations

import struct
import zlib
from typing import Final, TypeVar

import msgspec

from hashelld.model.ids import NO_EPOCH, NO_INCARNATION, NO_VERSION, Epoch, Incarnation, Millis, NodeId, Version
from hashelld.wire.codec import ProtocolError
from hashelld.wire.undecodable import UNDECODABLE


BLOCK_BYTES: Final = 4096
"""Writes of this size are aligned on every device, including those with sectors of 512 bytes."""
FORMAT: Final = 1
HEADER_MAGIC: Final = b"HSQD"
SECTOR_MAGIC: Final = b"HSQS"
COPIES: Final = 2
PLACES_MAX: Final = 32
"""For how many nodes a disk can have places."""
PLACES: Final = 16
INTERVAL_MS: Final[Millis] = 1_000
"""The default of the quorum disk's `interval`; hashelld.toml changes it."""
TKO: Final = 8
_FRAME: Final = struct.Struct(">4sHHHHI")
"""Magic, format, place, copy, length of the value; CRC of the whole block with this field zero."""


class DiskHeader(msgspec.Struct, frozen=True, kw_only=True):
    """The header that `cluster qdisk create` writes. It never changes."""

    uuid: str
    cluster: str
    """The name of the cluster for which the disk was created; empty for any cluster."""
    places: int
    """The number of nodes for which there is room."""
    interval_ms: Millis
    tko: int
    created_ms: int
    """Wall-clock milliseconds, for people."""
    block_bytes: int = BLOCK_BYTES


class Sector(msgspec.Struct, frozen=True, array_like=True, kw_only=True):
    """A node's sector: its current state, and what the disk must remember about the node."""

    node: NodeId = NodeId("")
    """The node to which the place belongs; empty if it is free."""
    cluster: str = ""
    """The cluster's id from its founding; empty while the node's store is empty."""
    counter: int = 0
    """Increases with every write, which shows that the node is alive."""
    incarnation: Incarnation = NO_INCARNATION
    promised: Epoch = NO_EPOCH
    """The highest epoch for which the node, as a candidate, asked for the disk's vote."""
    vouched: Version = NO_VERSION
    """The newest version for which the node asked for the disk's vote. Nodes with an older one do not get that vote."""
    stored: Version = NO_VERSION
    """The newest version in the node's store when the sector was written."""
    is_quorate_dc: bool = False


class Image(msgspec.Struct, frozen=True):
    """The content of a disk at one time. A place is None if both copies are unreadable."""

    header: DiskHeader
    sectors: tuple[Sector | None, ...]


_ENCODER: Final = msgspec.msgpack.Encoder()
_HEADERS: Final = msgspec.msgpack.Decoder(DiskHeader)
_SECTORS: Final = msgspec.msgpack.Decoder(Sector)
_Value = TypeVar("_Value")


def image_bytes(places: int) -> int:
    """The size of a disk with this many places."""
    return BLOCK_BYTES * (1 + COPIES * places)


def offset_of(place: int, copy: int) -> int:
    """The offset at which a copy of a place begins."""
    return BLOCK_BYTES * (1 + COPIES * place + copy)


def copy_of(counter: int) -> int:
    """Which copy a sector with this counter overwrites."""
    return counter % COPIES


def image(header: DiskHeader) -> bytes:
    """The content of a new disk: the header, and free places."""
    assert 1 <= header.places <= PLACES_MAX
    blocks = [encode_header(header)]
    blocks += [_block(SECTOR_MAGIC, place, copy, Sector()) for place in range(header.places) for copy in range(COPIES)]
    return b"".join(blocks)


def encode_header(header: DiskHeader) -> bytes:
    """Encode the first block."""
    return _block(HEADER_MAGIC, 0, 0, header)


def encode_sector(place: int, sector: Sector) -> bytes:
    """Encode a sector as the block for the copy that its counter selects."""
    return _block(SECTOR_MAGIC, place, copy_of(sector.counter), sector)


def decode_header(block: bytes) -> DiskHeader:
    """Decode the header; raises `ProtocolError`, which says why this is not a quorum disk."""
    if len(block) < BLOCK_BYTES:
        raise ProtocolError("it is too small for a quorum disk")
    if not any(block):
        raise ProtocolError("it contains only zeros: create the quorum disk first")
    if block[: len(HEADER_MAGIC)] != HEADER_MAGIC:
        raise ProtocolError("it is not a quorum disk")
    header = _value(block, HEADER_MAGIC, 0, 0, _HEADERS)
    is_sound = 1 <= header.places <= PLACES_MAX and header.interval_ms > 0 and header.block_bytes == BLOCK_BYTES
    if not is_sound or not header.uuid:
        raise ProtocolError("the header of the quorum disk has invalid values")
    return header


def decode_sector(place: int, copies: bytes) -> Sector | None:
    """Decode the newest readable copy of a place; None if no copy is readable."""
    found = []
    for copy in range(COPIES):
        try:
            block = copies[copy * BLOCK_BYTES : (copy + 1) * BLOCK_BYTES]
            sector = _value(block, SECTOR_MAGIC, place, copy, _SECTORS)
        except ProtocolError:
            continue
        if not sector.node or copy_of(sector.counter) == copy:
            found.append(sector)
    return max(found, key=lambda sector: sector.counter, default=None)


def decode_image(data: bytes) -> Image:
    """Decode a complete disk; raises `ProtocolError` if its header is unreadable."""
    header = decode_header(data[:BLOCK_BYTES])
    places = range(header.places)
    sectors = (decode_sector(place, data[offset_of(place, 0) : offset_of(place, COPIES)]) for place in places)
    return Image(header, tuple(sectors))


def _block(magic: bytes, place: int, copy: int, value: object) -> bytes:
    body = _ENCODER.encode(value)
    if len(body) > BLOCK_BYTES - _FRAME.size - 4:
        raise ProtocolError(f"{len(body)} bytes do not fit into one block of a quorum disk")
    rest = body.ljust(BLOCK_BYTES - _FRAME.size, b"\0")
    blank = _FRAME.pack(magic, FORMAT, place, copy, len(body), 0)
    return _FRAME.pack(magic, FORMAT, place, copy, len(body), zlib.crc32(blank + rest)) + rest


def _value(block: bytes, magic: bytes, place: int, copy: int, decoder: msgspec.msgpack.Decoder[_Value]) -> _Value:
    """The value in a block, if the block is intact and in the right position."""
    if len(block) != BLOCK_BYTES:
        raise ProtocolError("the quorum disk is too small")
    found, form, *where, length, crc = _FRAME.unpack_from(block)
    rest = block[_FRAME.size :]
    blank = _FRAME.pack(found, form, *where, length, 0)
    if found != magic or zlib.crc32(blank + rest) != crc:
        raise ProtocolError("a block of the quorum disk is damaged or was only partly written")
    if form != FORMAT:
        raise ProtocolError(f"the quorum disk has format {form}, but this version of hashell supports only {FORMAT}")
    if where != [place, copy]:
        raise ProtocolError("a block of the quorum disk is in the wrong position")
    try:
        return decoder.decode(rest[:length])
    except UNDECODABLE as failure:
        raise ProtocolError(f"a block of the quorum disk has invalid content: {failure}") from failure
