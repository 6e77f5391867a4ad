"""Masks what services have printed in small pieces: all at once, it could take longer than `deadtime`."""

from __future__ import annotations

import math
import time
from collections import deque
from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.core.events import AgentEnded
from hashelld.model.ids import LONG_AGO_MS, Millis
from hashelld.model.secrecy.references import Told


_PIECE_LENGTH: Final = 1_000
"""A piece ends with the line in which it reaches this length."""
_RESTS: Final = 3
"""After a piece, the loop is left alone for so many times its duration."""


class Masking:
    """The results of readers whose text is not yet masked."""

    def __init__(self, nodes: tuple[str, ...]) -> None:
        self._nodes = nodes
        self._works: deque[Iterator[AgentEnded | None]] = deque()
        self._due_ms = LONG_AGO_MS

    def begin(self, ended: AgentEnded, told: Told) -> None:
        """Take a result with its standard error as it was written."""
        self._works.append(self._work(ended, told))

    def deadline(self) -> Millis | None:
        """When the next piece is due."""
        return self._due_ms if self._works else None

    def on_time(self, now: Millis) -> AgentEnded | None:
        """Mask one piece if that is due; the results take turns. Returns the result that is then complete."""
        if not self._works or now < self._due_ms:
            return None
        work, began_s = self._works.popleft(), time.thread_time()
        if (ended := next(work)) is None:
            self._works.append(work)
        self._due_ms = now + math.ceil((time.thread_time() - began_s) * 1000 * (1 + _RESTS))
        return ended

    def _work(self, ended: AgentEnded, told: Told) -> Iterator[AgentEnded | None]:
        """A piece is masked without its last newline. So a secret in which a long line was cut is found at its end."""
        text, begin, pieces = ended.stderr, 0, []
        while (end := text.find("\n", begin + _PIECE_LENGTH)) >= 0:
            pieces.append(told.without_secrets(text[begin:end], self._nodes))
            begin = end + 1
            yield None
        pieces.append(told.without_secrets(text[begin:], self._nodes))
        yield replace(ended, stderr="\n".join(pieces))
