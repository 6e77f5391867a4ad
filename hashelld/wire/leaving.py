"""How the shell announces that several nodes are about to leave (hashelld-safety(7), Nodes leave together).

It lists them in the transient attribute `#leaving` of the last one. The DC lets only those go that have asked. The
attribute ends with its daemon.
"""

from __future__ import annotations

from typing import Final


LEAVING: Final = "#leaving"
"""A transient attribute that lists these nodes, and the feature of the daemons that know it. New since 0.5.0."""
LEAVING_MS: Final = 60_000
"""The attribute ends unless it is set again within this time. It waits for the shell and ssh, not for heartbeats."""
