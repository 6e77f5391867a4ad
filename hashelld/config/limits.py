"""All limits and intervals of the daemon, and how they depend on each other."""

from __future__ import annotations

import os
import select
from collections.abc import Iterator, Mapping
from typing import Final

from hashelld.cib.verify.environments import DEVICE_BYTES_MAX
from hashelld.model.duration import format_duration
from hashelld.model.ids import Millis
from hashelld.wire.client import ASK_BYTES_MAX
from hashelld.wire.codec import BEAT_ROOM_BYTES, ENVELOPE_BYTES_MAX, FRAME_BYTES, FRAMES, LARGE_PACKET_BYTES


# Configuration.
NODES_MAX: Final = 32
NODE_NAME_LENGTH_MAX: Final = 63
LINKS_MAX: Final = 4
KEYS_MAX: Final = 4
CONFIG_BYTES_MAX: Final = 1 << 20
TOML_DOTS_MAX: Final = 4_000
"""The time and memory that tomllib takes for a dotted key grow with the square of its parts."""
TOML_HEADER_DOTS_MAX: Final = 50
"""tomllib walks through the name of a table again for each of its keys."""
SOCKET_PATH_LENGTH_MAX: Final = 100
"""The kernel allows 107 bytes for an AF_UNIX path; libzmq needs a few of them."""
PATH_BYTES_MAX: Final = 450
"""SQLite takes paths of up to 512 bytes, with the names of its own files."""
CLUSTER_NAME_BYTES_MAX: Final = 255
ENVIRONMENT_BYTES_MAX: Final = 64 * 1024
"""All of [agents] environment. The kernel limits what a program is given, and an agent's parameters need room."""
DURATION_MS_MAX: Final = 10_000 * 86_400_000
"""Enough for "never". A watchdog device takes its seconds as a C integer."""
FILE_NAME_BYTES_HIGHEST: Final = 255
DEFAULT_PORT: Final = 5409
KEEPALIVE_MS_MIN: Final = 10
"""The least that the file may ask for: the thread of the beats cannot keep a quicker pace."""

# Beats.
BEAT_TAG_BYTES: Final = 16
BEAT_MARK_BYTES: Final = 4
DATAGRAM_ROOM_BYTES: Final = 1 + BEAT_MARK_BYTES + BEAT_TAG_BYTES + LARGE_PACKET_BYTES
DATAGRAMS_BUFFER_BYTES: Final = 4 << 20
DATAGRAMS_PER_TURN_MAX: Final = 256
"""How many are read from one socket before the thread sends again, so that a flood cannot stop it from sending."""

# The loop.
INBOX_QUEUE_MAX: Final = 10_000
MESSAGES_PER_TURN_MAX: Final = 256
CLIENT_REQUESTS_PER_TURN_MAX: Final = 128
TURN_SHARE_MS: Final = 10
"""How long the loop handles the events of one source before it looks at the others."""
POLL_MS_HIGHEST: Final = 2**31 - 1
"""The longest wait that `poll` takes."""
WALL_JUMP_MS: Final = 1_000
"""The core is told of a step of the wall clock that is larger than this. No timer uses that clock."""
DROPS_REPORTED_EVERY_MS: Final = 1_000
"""How often the counts of dropped messages are renewed. They are only shown."""
MEMORY_RETURNED_EVERY_MS: Final = 5_000
"""How often free memory goes back to the system while messages are being dropped. It only sets a pace."""
DROPS_NOTED_EVERY_MS: Final = 60_000
"""Dropped messages are logged this often at most, so that a flood does not fill the log."""
FLUSH_MS: Final = 300
"""How long libzmq may go on sending queued messages after the loop has ended. One that is not sent by then is like any
lost message.
"""

LINES_KEPT: Final = 1_000
"""Log lines kept in memory for `hashell report`."""
LINE_BYTES_MAX: Final = 4_000
"""The longest log line. A writable pipe takes this much (PIPE_BUF) without blocking."""

# Messages between nodes.
PEER_SEND_QUEUE_MAX: Final = 256
PEER_RECEIVE_QUEUE_MAX: Final = 256
HANDSHAKE_MS: Final = 2_000
"""The least time for a handshake; see `handshake_ms`."""
HEARTBEAT_TTL_MS_HIGHEST: Final = 6_553_599
"""ZMTP sends it as 16 bits, in tenths of a second."""
RECONNECT_MS: Final = 50
"""The pause after a failed connection attempt. The attempts never end, so it only sets their pace."""
REBIND_TRIES: Final = 100
REBIND_WAIT_MS: Final = 2
"""Between two tries. The loop is blocked meanwhile: all tries together must be shorter than any sensible deadtime."""
CONNECT_MS: Final = 300
"""Give up a connection attempt after this time; see `connect_ms`. If the network was down, TCP would wait seconds
before its next SYN.
"""

# Shells.
CLIENTS_MAX: Final = 256
"""Connections of root and of the daemon's own user. Other users cannot take these."""
USER_CLIENTS_MAX: Final = 64
"""Connections of any other user. One that has presented an access token counts for the token's owner."""
USERS_CLIENTS_MAX: Final = 512
"""Connections of all other users together."""
SILENT_AT_ONCE_MAX: Final = 128
"""Further connections of a user, which have asked for nothing or were refused."""
CLIENT_QUEUE_MAX: Final = 256
CLIENT_RECEIVE_QUEUE_MAX: Final = 8
"""Unread requests of one connection. A shell sends one request at a time."""

# Agents.
OUTPUT_BYTES_MAX: Final = 64 * 1024
STDIN_BYTES_MAX: Final = DEVICE_BYTES_MAX + 1024
"""The size of a pipe's buffer: the whole input is written before the agent starts."""
KILL_AFTER_MS: Final = 2_000
"""The time between SIGTERM and SIGKILL. The agent has had its own timeout, or has lost its daemon."""
ORPHANS_GONE_MS: Final = 5_000
"""How long processes of an earlier daemon may take to end after SIGKILL. If they take longer, and the journal does not
say what they change, the daemon exits, and its next start waits again.
"""
AGENTS_MAX: Final = 1_000
"""At the same time; further ones wait."""

# The store.
ASIDE_ROWS_MAX: Final = 1_000
STORE_QUEUE_MAX: Final = 10_000
STORE_BUSY_MS: Final = 1_000
"""How long SQLite waits for the lock of another program, such as a backup. It does not limit a sync."""

assert DATAGRAM_ROOM_BYTES <= 65_507 - 28, "a beat must fit into one UDP datagram"
assert NODES_MAX * (NODE_NAME_LENGTH_MAX + 2) < BEAT_ROOM_BYTES // 2 + 512, (
    "a beat must have room for the names of all nodes"
)
assert FRAME_BYTES < 2 * ASK_BYTES_MAX < ENVELOPE_BYTES_MAX == FRAME_BYTES * (FRAMES - 1)
assert CLIENTS_MAX <= CLIENT_QUEUE_MAX
assert MESSAGES_PER_TURN_MAX < INBOX_QUEUE_MAX
assert LINE_BYTES_MAX < select.PIPE_BUF
assert CONNECT_MS > RECONNECT_MS
assert HANDSHAKE_MS > CONNECT_MS
assert KILL_AFTER_MS < ORPHANS_GONE_MS


def handshake_ms(deadtime_ms: Millis) -> Millis:
    """The time for a handshake. It needs a turn of the loop, and that may take as long as `deadtime` allows."""
    return min(max(HANDSHAKE_MS, deadtime_ms), POLL_MS_HIGHEST)


def connect_ms(warntime_ms: Millis) -> Millis:
    """The time for a connection attempt. Long timers allow for a long way, or a machine that answers late."""
    return min(max(CONNECT_MS, warntime_ms // 2), POLL_MS_HIGHEST)


def path_problem(path: str) -> str:
    """Why the system cannot use this path; empty if it can."""
    written = os.fsencode(path)
    if b"\0" in written:
        return "a path cannot contain the character NUL"
    if len(written) > PATH_BYTES_MAX:
        return f"the path is longer than {PATH_BYTES_MAX} bytes"
    if any(len(name) > FILE_NAME_BYTES_HIGHEST for name in written.split(b"/")):
        return f"a name in the path is longer than {FILE_NAME_BYTES_HIGHEST} bytes"
    return ""


def duration_problem(key: str, span_ms: Millis) -> str:
    """Why the daemon cannot wait so long; empty if it can."""
    return f"'{key}' is longer than {DURATION_MS_MAX // 86_400_000} days" if span_ms > DURATION_MS_MAX else ""


def timing_problems(timings: Mapping[str, Millis]) -> Iterator[tuple[str, str]]:
    """Check keepalive, warntime, deadtime, initdead and restart_grace; yields the key in [cluster] and the problem."""

    def shown(name: str) -> str:
        return f"{name} ({format_duration(timings[name])})"

    if timings["keepalive"] < KEEPALIVE_MS_MIN:
        yield "keepalive", f"{shown('keepalive')} must be at least {KEEPALIVE_MS_MIN}ms"
    if not 2 * timings["keepalive"] < timings["warntime"]:
        yield "warntime", f"{shown('warntime')} must be more than twice {shown('keepalive')}"
    if not timings["warntime"] < timings["deadtime"]:
        yield "deadtime", f"{shown('deadtime')} must be longer than {shown('warntime')}"
    for name in ("initdead", "restart_grace"):
        if timings[name] < timings["deadtime"]:
            yield name, f"{shown(name)} must be at least {shown('deadtime')}"
