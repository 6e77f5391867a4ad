"""The votes and quorum modes of a running cluster, from the quorum in its status."""

from __future__ import annotations

import msgspec

from hashelld.model.duration import parse_duration
from hashelld.wire.client import QuorumStatus
from hashelld.wire.log import Electorate


def present(founding: Electorate, quorum: QuorumStatus) -> Electorate:
    """The votes and modes of a running cluster, which may have changed since hashelld.toml founded it."""
    modes = dict(mode.partition(" ")[::2] for mode in quorum.modes)
    chosen, _, order = modes.get("auto_tie_breaker", "").rstrip(")").partition(" (")
    is_shrinking = "last_man_standing" in modes
    votes = {name: quorum.voters.get(name, count) for name, count in founding.votes.items()}
    return msgspec.structs.replace(
        founding,
        votes=founding.votes if is_shrinking else votes,  # A lost node has no vote for the time being.
        two_node=quorum.two_node,
        wait_for_all="wait_for_all" in modes,
        tie_order=tuple(order.split()) or ((chosen,) if chosen else ()),
        last_man_standing_ms=parse_duration(modes["last_man_standing"]) if is_shrinking else None,
    )
