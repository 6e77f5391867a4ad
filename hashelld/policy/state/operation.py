"""One configured operation of an item."""

from __future__ import annotations

from hashelld.policy.settings import DEFAULT_TIMEOUT_MS


class Op:
    """One configured operation, with its options parsed."""

    __slots__ = ("has_default_timeout", "interval_ms", "is_enabled", "meta", "name", "on_fail", "params", "role",
                 "start_delay_ms", "timeout_ms")  # fmt: skip

    def __init__(
        self,
        name: str,
        interval_ms: int,
        *,
        timeout_ms: int = DEFAULT_TIMEOUT_MS,
        start_delay_ms: int = 0,
        role: str = "",
        on_fail: str = "",
        is_enabled: bool = True,
        params: dict[str, str] | None = None,
        meta: dict[str, str] | None = None,
    ) -> None:
        self.name = name
        self.interval_ms = interval_ms
        self.timeout_ms = timeout_ms
        self.has_default_timeout = False
        """On hashelld: the user has written none, so the unit or the agent may get more time."""
        self.start_delay_ms = start_delay_ms
        self.role = role
        """As written, in lower case; empty if not set."""
        self.on_fail = on_fail
        """As written, in lower case; empty if not set."""
        self.is_enabled = is_enabled
        self.params = params or {}
        """The operation's own parameters."""
        self.meta = meta or {}
        """All options of the operation, including defaults."""

    @property
    def origin(self) -> str:
        """The interval-origin of a recurring operation, as written; empty if it has none."""
        return self.meta.get("interval-origin", "") if self.interval_ms else ""
