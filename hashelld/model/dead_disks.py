"""When a disk counts as dead: which errors show it, and how long they have to last."""

from __future__ import annotations

import errno
import re
from typing import Final

from hashelld.model.ids import Millis


_OF_DEVICES: Final = frozenset({errno.EIO, errno.ENXIO, errno.ENODATA, errno.ENOLINK, errno.EREMOTEIO})
"""A read past the cache tells errors of the medium, the link and the target apart."""
ERRORS: Final = _OF_DEVICES | {errno.EROFS, errno.EUCLEAN, errno.EBADMSG}
"""The last two mean a damaged file system. A file that is missing or forbidden says nothing about its disk."""
LASTING_MS: Final[Millis] = 2_500
"""A controller that resets, or a path that fails over, is back sooner. That depends on hardware, not on timers."""
LASTING_FOR_STOP_MS: Final[Millis] = 10_000
"""A unit that is stopping waits longer for its disk, because data is lost otherwise. That does not depend on timers."""
LOOK_PAUSE_MS: Final[Millis] = 1_000
"""The time between two looks at a disk. It only sets a pace."""
_FOR_LOGS: Final = re.compile(r"(.*_)?(err|error|stdout|stderr)?log_?(file|dir|path)?", re.IGNORECASE)


def is_for_logs(parameter: str) -> bool:
    """Does an agent's parameter of this name say where messages go? A service works without them."""
    return _FOR_LOGS.fullmatch(parameter) is not None


class ErrorSeries:
    """The looks at one disk that have failed in a row."""

    def __init__(self, lasting_ms: Millis = LASTING_MS) -> None:
        self._lasting_ms = lasting_ms
        self._since_ms: Millis | None = None

    def has_lasted(self, began_ms: Millis, ended_ms: Millis, *, is_error: bool) -> bool:
        """Add a look, and say whether the disk is dead. A slow look may have seen its error only at its end."""
        if not is_error:
            self._since_ms = None
        elif self._since_ms is None:
            self._since_ms = ended_ms
        return self._since_ms is not None and began_ms >= self._since_ms + self._lasting_ms
