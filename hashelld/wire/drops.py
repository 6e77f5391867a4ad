"""What a node drops: how often, and in words."""

from typing import Final

import msgspec


class Dropped(msgspec.Struct, frozen=True, array_like=True):
    """How many messages of one kind the answering node has dropped since its daemon started."""

    kind: str
    """A key of `DROPS`."""
    count: int


DROPS: Final[dict[str, str]] = {
    "forged_beats": "heartbeats that were damaged or not signed with a key of this cluster",
    "replayed_beats": "heartbeats that were repeated, or older than the newest one",
    "unheard_datagrams": "datagrams that the kernel dropped because they were not heartbeats or the buffer was full",
    "strangers": "connections without a key of this cluster",
    "broken_handshakes": "connections that sent nothing, or did not use ZeroMQ with encryption",
    "malformed_messages": "messages between nodes that were invalid or had a false sender",
    "stale_messages": "messages between nodes that were late, repeated, or meant for an earlier start of the daemon",
    "broken_clients": "local connections that sent nothing, did not use ZeroMQ, or sent too much",
    "malformed_requests": "invalid requests from shells",
    "refused_users": "requests from users who may not talk to the daemon",
    "refused_requests": "requests that access rights did not permit",
    "unread_answers": "answers that the shell did not wait for or did not read",
}
"""The kinds of dropped messages, with their descriptions."""
ROUTINE: Final = frozenset({"stale_messages", "unread_answers"})
"""The kinds that every restart of a daemon and every interrupted shell may cause. They are counted, but no fault."""
