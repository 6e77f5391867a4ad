"""The transient attributes of this node.

- Plans and the status see the effective ones, which stand in the history. A change with a delay becomes effective
  later, so that other nodes have time to see the same. A private attribute never does.
- They outlive the daemon, like the services that set them (hashelld-safety(7), Attributes last as long as services).
"""

from __future__ import annotations

from typing import Final

from hashelld.core.lrm.history import OperationHistory
from hashelld.model.action import Action
from hashelld.model.agents.device import DIGESTS_ALL, DIGESTS_SECURE, UNFENCED
from hashelld.model.cut_off import cut_off_from
from hashelld.model.ids import Millis
from hashelld.wire.attributes import KeptAttributes, Reading
from hashelld.wire.leaving import LEAVING, LEAVING_MS


_NOT_KEPT: Final = frozenset({LEAVING, UNFENCED, DIGESTS_ALL, DIGESTS_SECURE})
"""A new daemon does not leave, and a device may have cut off the node's access while no daemon was there."""


class Attributes:
    """The private attributes and the changes that are not effective yet, in front of the attributes of the history."""

    def __init__(self, history: OperationHistory) -> None:
        self._history = history
        self._effective = history.table.attributes.items
        self._private: dict[str, str] = {}
        self._delayed: dict[str, tuple[Millis, str | None]] = {}
        """What is to change, and when."""
        self.changes = 0
        """Rises whenever `kept` changes."""

    def restore(self, kept: KeptAttributes) -> None:
        """Begin with what the last daemon has left."""
        self._private, self._delayed = dict(kept.private), dict(kept.delayed)
        verdicts = {one.name: self._private.pop(one.name) for one in cut_off_from(kept.private)}
        for name, value in (kept.effective | verdicts).items():
            self._history.set_attribute(name, value)

    def kept(self, since: int) -> KeptAttributes:
        """What the next daemon begins with. Verdicts on networks are stored among the private ones, as in 0.5.0."""
        effective = {name: value for name, value in self._effective.items() if name not in _NOT_KEPT}
        private = self._private | {one.name: effective.pop(one.name) for one in cut_off_from(effective)}
        return KeptAttributes(since=since, effective=effective, private=private, delayed=dict(self._delayed))

    def set(self, now: Millis, name: str, value: str | None, delay_ms: Millis, *, is_private: bool = False) -> None:
        """Set an attribute, or (None) delete it, once no other value was set for so long.

        As with Pacemaker, the write that creates an attribute decides whether it is private.
        """
        before = (self.read(name), name in self._delayed)
        if name in self._private or (is_private and not before[0].is_known):
            self._private.pop(name, None)
            if value is not None:
                self._private[name] = value
        elif not delay_ms:
            self._delayed.pop(name, None)
            self._history.set_attribute(name, value)
            if name == LEAVING and value is not None:
                self._delayed[name] = (now + LEAVING_MS, None)
        elif before[0].newest != value:
            self._delayed[name] = (now + delay_ms, value)
        self.changes += before != (self.read(name), name in self._delayed)

    def read(self, name: str) -> Reading:
        """One attribute. It is known while it has a value."""
        effective = self._history.attribute(name)
        newest = self._delayed[name][1] if name in self._delayed else self._private.get(name, effective)
        return Reading(effective, newest, is_known=effective is not None or newest is not None)

    def note_access(self, action: Action, wall_ms: int) -> None:
        """All devices have given this node access: plans learn this, and with which parameters."""
        self._history.set_attribute(UNFENCED, str(wall_ms // 1000))
        for name in (DIGESTS_ALL, DIGESTS_SECURE):
            self._history.set_attribute(name, action.meta.get(name) or None)

    def on_time(self, now: Millis) -> None:
        """Set the attributes whose delay is over."""
        for name in [name for name, (at, _) in self._delayed.items() if at <= now]:
            self._history.set_attribute(name, self._delayed.pop(name)[1])
            self.changes += 1

    def deadline(self) -> Millis | None:
        """When the next change becomes effective."""
        return min(at for at, _ in self._delayed.values()) if self._delayed else None

    def told(self) -> dict[str, str]:
        """All attributes, with the private ones and the changes that are not effective yet."""
        told = self._effective | self._private
        for name, (_, value) in self._delayed.items():
            if value is None:
                told.pop(name, None)
            else:
                told[name] = value
        return told
