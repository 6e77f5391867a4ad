"""Lists the steps that the user has to take on the nodes. Pure."""

from __future__ import annotations

from typing import Final


Step = tuple[str, str]
"""Where, and what to do there."""

RESTARTS: Final = (
    ("once", "hashell maintenance on"),
    ("on each, one by one", "systemctl restart hashelld"),
    ("once", "hashell maintenance off"),
)
"""The daemons read their new files, while the resources run on."""


def table_of(*steps: Step) -> str:
    """One line for each step."""
    return "\n".join(f"  {where:<26} {what}" for where, what in steps)
