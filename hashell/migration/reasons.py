"""Why statements have no effect in hashelld: the reasons that several importers give."""

from __future__ import annotations

from typing import Final


LOGS: Final = "logs go to the journal"
NEW_KEY: Final = "all messages are encrypted with a new key"
UNICAST: Final = "hashelld uses unicast on all links at once"
TUNING: Final = "this tunes corosync's own protocol"
TOTEM_TUNING: Final = (
    *("join", "send_join", "hold", "merge", "downcheck", "fail_recv_const", "seqno_unchanged_const"),
    *("token_retransmit", "token_retransmits_before_loss_const", "token_warning", "max_messages", "window_size"),
    *("heartbeat_failures_allowed", "max_network_delay", "miss_count_const", "vsftype", "threads"),
    "cancel_token_hold_on_retransmit",
)
"""The settings of totem to which TUNING applies."""
