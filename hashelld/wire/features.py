"""What a daemon understands. It says so in every heartbeat, so every node knows it of each incarnation that it hears.

A name is never reused, and a daemon ignores the names that it does not know.
"""

from __future__ import annotations

from typing import Final


ATTRIBUTES: Final = "attributes"
"""It knows the messages of `wire.attributes`."""
CHOSEN_FENCING: Final = "chosen-fencing"
"""It obeys `FenceNode.operation`."""
DIFFERENCES: Final = "differences"
"""It knows `Report`, `ReportMissed`, `PictureChange` and `PictureMissed`."""
ADDRESS_AND_PROCESS: Final = "address-and-process"
"""It has the agents ocf:hashell:Address and ocf:hashell:Process."""

FEATURES: Final = frozenset({ADDRESS_AND_PROCESS, ATTRIBUTES, CHOSEN_FENCING, DIFFERENCES})
"""Those of this release."""
FLAGGED: Final = frozenset({ATTRIBUTES, CHOSEN_FENCING})
"""Heartbeats have a field for each of these, which older daemons read."""
