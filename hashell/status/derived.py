"""What the policy engine has made of one state of the cluster, as plain values that can be kept."""

import msgspec

from hashell.outcomes import Finding
from hashell.outcomes.status import Instance
from hashell.status.blocks import Block


class Derived(msgspec.Struct, kw_only=True):
    """It grows as findings are asked for."""

    from_ms: int
    until_ms: int | None
    """Between these times no failure or lock expires."""
    instances: tuple[Instance, ...]
    blocks: dict[str, Block]
    findings: dict[str, tuple[Finding, ...]] = {}
    """By the name of their source."""
    readiness: bytes = b""
    """It is encoded, because `status` has no use for it."""

    def holds_at(self, now_ms: int) -> bool:
        """Has nothing expired, and was the clock not set back?"""
        return self.from_ms <= now_ms and (self.until_ms is None or now_ms < self.until_ms)
