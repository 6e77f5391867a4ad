"""Encodes and decodes messages. Decoding any input either succeeds or raises `ProtocolError`, nothing else."""

from __future__ import annotations

from typing import Final, TypeVar

import msgspec

from hashelld.wire.client import PROTOCOL, Ask, Tell
from hashelld.wire.peer import Beat, Envelope


FRAME_BYTES_MAX: Final = 1 << 20
"""Limit for one ZeroMQ frame. libzmq closes a connection that announces a longer one."""
FRAMES_MAX: Final = 16
"""Limit for the frames of one message, including the routing id."""
ENVELOPE_BYTES_MAX: Final = FRAME_BYTES_MAX * (FRAMES_MAX - 1)
"""Limit for a message between nodes. The longest ones are checkpoints, which are split into frames."""
ASK_BYTES_MAX: Final = FRAME_BYTES_MAX - 4096
"""Limit for a request: it must fit into one frame, also as part of a log entry."""
TELL_BYTES_MAX: Final = ENVELOPE_BYTES_MAX
BEAT_ROOM_BYTES: Final = 4096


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
    return _bounded(_ENCODER.encode(beat), BEAT_ROOM_BYTES)


def decode_beat(data: bytes) -> Beat:
    """Decode a heartbeat. Check its authentication tag first."""
    return _decode(_BEATS, data, BEAT_ROOM_BYTES)


def decode_ask(data: bytes) -> Ask:
    """Decode a shell's request."""
    ask = _decode(_ASKS, data, ASK_BYTES_MAX)
    if ask.protocol != PROTOCOL:
        raise ProtocolError(f"the shell uses protocol {ask.protocol}, this daemon {PROTOCOL}")
    return ask


def encode_tell(tell: Tell) -> bytes:
    """Encode a daemon's answer."""
    return _bounded(_ENCODER.encode(tell), TELL_BYTES_MAX)


def _bounded(data: bytes, bytes_max: int) -> bytes:
    if len(data) > bytes_max:
        raise ProtocolError(f"the message has {len(data)} bytes; the limit is {bytes_max}")
    return data


def _decode(decoder: msgspec.msgpack.Decoder[_Message], data: bytes, bytes_max: int) -> _Message:
    _bounded(data, bytes_max)
    try:
        return decoder.decode(data)
    except (msgspec.MsgspecError, ValueError, OverflowError, RecursionError) as failure:
        # ValueError: text that is not UTF-8. RecursionError: nested more deeply than any valid message.
        raise ProtocolError(str(failure)) from failure
