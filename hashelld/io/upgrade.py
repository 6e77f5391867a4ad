"""Stops an upgrade that leaves out a release, before it begins (hashelld-safety(7), An older daemon takes no part).

The first daemon of a new version listens before it sends anything. If it ends then, the other nodes have not noticed
it: for them, its node is still off, as the last daemon has left it. Once they have heard it, they would wait for it to
join, and fence it when it ends.

If a daemon that is too old is heard later, both sides only show each other that they are alive. It is not followed as
DC, and not fenced after `node-pending-timeout`.
"""

from __future__ import annotations

import os
import select
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Final

from hashelld import __version__
from hashelld.config.limits import DATAGRAMS_PER_TURN_MAX
from hashelld.config.reading import text_in
from hashelld.config.values import DaemonConfig
from hashelld.io.clock import Clock
from hashelld.io.peers import keys
from hashelld.io.peers.beats import unpack
from hashelld.io.peers.datagrams import arrived, receiver
from hashelld.io.store import FILE_NAME
from hashelld.model.ids import NodeId
from hashelld.wire.features import refusal_text
from hashelld.wire.peer import BeatContent


_VERSION_FILE: Final = "last-version"


class UpgradeRefused(Exception):
    """The cluster has daemons that are too old for this one. The text says what to do."""


def check_upgrade(config: DaemonConfig, clock: Clock) -> None:
    """Raise `UpgradeRefused` if this version is new here, and a peer runs a daemon that is too old.

    A daemon that was killed has left its socket. The other nodes wait for the next one, and would fence it if it ended.
    """
    if not _is_new_version(Path(config.state)) or os.path.exists(config.socket):
        return
    try:
        heard = _listen(config, clock)
    except OSError:
        return  # The start will fail for the same reason, and tell it.
    if too_old := sorted(peer for peer, content in heard.items() if content.is_too_old):
        raise UpgradeRefused(refusal_text(config.node, too_old))


def note_version(state: Path) -> None:
    """Note that this version has run here. If that fails, the next daemon listens first again."""
    with suppress(OSError):
        if _is_new_version(state):
            (state / _VERSION_FILE).write_text(__version__, encoding="utf-8")


def _is_new_version(state: Path) -> bool:
    try:
        return text_in(state / _VERSION_FILE) != __version__
    except OSError:
        return os.path.exists(state / FILE_NAME)


def _listen(config: DaemonConfig, clock: Clock) -> dict[NodeId, BeatContent]:
    """What the heartbeats of the peers say. It waits until it has heard all, but no longer than `warntime`."""
    accepted, peers = keys.load(config.keys), {entry.name for entry in config.peers}
    marks = [key.mark for key in accepted]
    heard: dict[NodeId, BeatContent] = {}
    with ExitStack() as opened:
        sockets = [opened.enter_context(receiver(one, config.own.port, marks)) for one in config.own.addresses]
        end_ms = clock.now() + config.warntime_ms
        while heard.keys() != peers and (left_ms := end_ms - clock.now()) > 0:
            readable, _, _ = select.select(sockets, [], [], left_ms / 1000)
            for one in readable:
                datagrams, _ = arrived(one, DATAGRAMS_PER_TURN_MAX)
                unpacked = filter(None, (unpack(datagram, config.node, accepted) for datagram in datagrams))
                heard |= {beat.sender: beat.content for beat, _ in unpacked if beat.sender in peers}
    return heard
