"""What this node says of itself in its heartbeats. The world repeats it until it changes."""

from __future__ import annotations

from hashelld.core.effects import SetBeat
from hashelld.core.fencing.pills import mark_of
from hashelld.core.machines import Machines
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.shutdown.self_fence import SelfFencing
from hashelld.wire.features import ATTRIBUTES, CHOSEN_FENCING, FLAGGED
from hashelld.wire.peer import BeatContent


class OwnBeat:
    """Collects the content of the beats from the parts of the node."""

    def __init__(self, machines: Machines, no_quorum: NoQuorum, self_fencing: SelfFencing) -> None:
        self._machines, self._no_quorum, self._self_fencing = machines, no_quorum, self_fencing
        self._features = tuple(sorted(machines.state.settings.features - FLAGGED))
        self._content: BeatContent | None = None

    def renew(self) -> None:
        """Give the world the content, if it has changed."""
        machines, state = self._machines, self._machines.state
        tail = state.log.tail
        content = BeatContent(
            cluster=tail.cluster if tail is not None else "",
            file=state.settings.file_digest,
            promised=state.epoch,
            stored=state.told_stored,
            hears=tuple(sorted(state.membership.heard)),
            is_quorate_dc=machines.role.dc is not None,
            is_voter=state.is_voter,
            is_leaving=state.is_leaving,
            ends_itself=self._self_fencing.ends_itself,
            timings=state.settings.timings_digest,
            shares_attributes=ATTRIBUTES in state.settings.features,
            chooses_fencing=CHOSEN_FENCING in state.settings.features,
            features=self._features,
            is_deciding=self._no_quorum.is_deciding,
            is_founded=bool(state.cluster),
            reads_pill=machines.pills.reads,
            unread=machines.pills.unread,
            is_arbiter=state.is_marked_arbiter(state.node),
            disk_trial=machines.disk.trial,
            slow_write_ms=machines.slowness.write_ms,
            narrow=tuple(sorted(map(mark_of, state.membership.narrow))),
            networks_serial=machines.own_check.networks_serial,
            misses_messages=machines.claim.is_for_messages,
        )
        if content != self._content and not machines.pills.is_awaited:
            self._content = content
            state.emit(SetBeat(content))
