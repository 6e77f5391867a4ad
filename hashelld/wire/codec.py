"""Encodes and decodes messages. Decoding any input either succeeds or raises `ProtocolError`, nothing else."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import accumulate, takewhile
from typing import Final, TypeVar

import msgspec

from hashelld.wire.client import ASK_BYTES_MAX, PROTOCOL, Ask, MakeCommit, Tell
from hashelld.wire.peer import Beat, Envelope
from hashelld.wire.undecodable import UNDECODABLE


FRAME_BYTES: Final = 1 << 20
"""Limit for one ZeroMQ frame. libzmq closes a connection that announces a longer one."""
FRAMES: Final = 16
"""Limit for the frames of one message, including the routing id."""
ENVELOPE_BYTES_MAX: Final = FRAME_BYTES * (FRAMES - 1)
"""Limit for a message between nodes. The longest ones are checkpoints, which are split into frames."""
TELL_BYTES_MAX: Final = 64 << 20
"""What a shell takes. A configuration that an earlier release let grow past a message can still be read and fixed."""
BEAT_ROOM_BYTES: Final = 4096
LARGE_PACKET_BYTES: Final = 9216
"""The largest jumbo frame of most switches. A beat is padded to this size at most."""


class ProtocolError(Exception):
    """The bytes are not a valid message; the text says why."""


_Message = TypeVar("_Message")

_ENCODER: Final = msgspec.msgpack.Encoder()
_ENVELOPES: Final = msgspec.msgpack.Decoder(Envelope)
_BEATS: Final = msgspec.msgpack.Decoder(Beat)
_ASKS: Final = msgspec.msgpack.Decoder(Ask)


def encode_envelope(envelope: Envelope) -> bytes:
    """Encode a message between nodes; raises `ProtocolError` if it is longer than receivers accept."""
    return _bounded(_ENCODER.encode(envelope), ENVELOPE_BYTES_MAX)


def decode_envelope(data: bytes) -> Envelope:
    """Decode a message between nodes."""
    return _decode(_ENVELOPES, data, ENVELOPE_BYTES_MAX)


def encode_beat(beat: Beat) -> bytes:
    """Encode a heartbeat, without its authentication tag."""
    return _bounded(_ENCODER.encode(beat), LARGE_PACKET_BYTES if beat.padding else BEAT_ROOM_BYTES)


def decode_beat(data: bytes) -> Beat:
    """Decode a heartbeat. Check its authentication tag first."""
    return _decode(_BEATS, data, LARGE_PACKET_BYTES)


def decode_ask(data: bytes) -> Ask:
    """Decode a shell's request."""
    ask = _decode(_ASKS, data, ASK_BYTES_MAX)
    if ask.protocol != PROTOCOL:
        raise ProtocolError(f"the shell uses protocol {ask.protocol}, this daemon {PROTOCOL}")
    if not isinstance(ask.request, MakeCommit):
        _bounded(data, FRAME_BYTES)
    return ask


def encode_tell(tell: Tell) -> bytes:
    """Encode a daemon's answer."""
    return _bounded(_ENCODER.encode(tell), TELL_BYTES_MAX)


def fitting(parts: Iterable[msgspec.Struct], room: int) -> int:
    """How many of the first parts fit into so many bytes."""
    sums = accumulate(len(_ENCODER.encode(part)) for part in parts)
    return sum(1 for _ in takewhile(lambda size: size <= room, sums))


def _bounded(data: bytes, bytes_max: int) -> bytes:
    if len(data) > bytes_max:
        raise ProtocolError(f"the message has {len(data)} bytes; the limit is {bytes_max}")
    return data


def _decode(decoder: msgspec.msgpack.Decoder[_Message], data: bytes, bytes_max: int) -> _Message:
    _bounded(data, bytes_max)
    try:
        return decoder.decode(data)
    except UNDECODABLE as failure:
        raise ProtocolError(str(failure)) from failure
