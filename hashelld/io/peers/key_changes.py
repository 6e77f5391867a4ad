"""Decides whether keys that were read again may be used: they must not cut this node off from a peer that it hears."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import Final

from hashelld.core.events import KeysLoaded
from hashelld.io.peers.keys import ClusterKey
from hashelld.model.ids import Millis, NodeId
from hashelld.model.wording import listed


REPORTS_MS: Final = 5_000
"""Keys wait so long for the peers, or for `deadtime` if that is longer. A script may begin the next step before the
reports of the last one have arrived.
"""
RELOADS_QUEUE_MAX: Final = 8

Keys = tuple[ClusterKey, ...]


class KeyChanges:
    """The keys in use, and those that wait. `key_of` tells with which of the former a peer signs its beats."""

    def __init__(self, keys: Keys, deadtime_ms: Millis, key_of: Callable[[NodeId], int]) -> None:
        self._keys, self._key_of = keys, key_of
        self._wait_ms = max(REPORTS_MS, deadtime_ms)
        self._waiting: deque[Keys] = deque(maxlen=RELOADS_QUEUE_MAX)
        self._until_ms: Millis = 0
        self._is_refused = False
        self._new = ""
        self.accepted: dict[NodeId, tuple[str, ...]] = {}
        """The newest `PeersAccept`."""

    @property
    def is_waiting(self) -> bool:
        """Are there keys that are neither in use nor refused?"""
        return bool(self._waiting)

    @property
    def loaded(self) -> KeysLoaded:
        """For the self-check."""
        names = tuple(key.fingerprint for key in self._keys)
        return KeysLoaded(names, self._is_refused, self._new if self._new in names else "")

    def offer(self, now: Millis, keys: Keys) -> None:
        """The files have these keys now."""
        self._waiting.append(keys)
        self._until_ms = now + self._wait_ms

    def refuse(self) -> None:
        """Keep the keys in use until the next reload."""
        self._waiting.clear()
        self._is_refused = True

    def take(self) -> Keys | None:
        """The newest waiting keys that do no harm, which the caller must use. Earlier ones are dropped."""
        keys = next((one for one in reversed(self._waiting) if not self._objection(one)), None)
        if keys is not None:
            while keys in self._waiting:
                self._waiting.popleft()
            self._new = next((key.fingerprint for key in reversed(keys) if key not in self._keys), self._new)
            self._keys, self._is_refused = keys, False
        return keys

    def overdue(self, now: Millis) -> str:
        """Why the waiting keys have to be refused; empty while there is time."""
        return self._objection(self._waiting[-1]) if self._waiting and now >= self._until_ms else ""

    def _objection(self, keys: Keys) -> str:
        first = keys[0].fingerprint
        deaf = sorted(peer for peer, accepted in self.accepted.items() if accepted and first not in accepted)
        if deaf and keys[0] != self._keys[0]:
            return (
                f"the first key ({first}) is not accepted by {listed(deaf)}: append it to the key file on every node"
                " and reload there, before you make it the first line"
            )
        if unheard := sorted(peer for peer in self.accepted if self._keys[self._key_of(peer)] not in keys):
            return (
                f"a key is missing that is still used for sending by {listed(unheard)}: make the new key the first line"
                " on every node and reload there, before you remove the old one"
            )
        return ""
