"""What a shell needs from a node to foresee a takeover: voters, timers, links, and what fencing agents can do."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.core.consensus.election import FIRST_DELAY_MS, RETRY_MIN_MS
from hashelld.core.consensus.quorum_disk import STILL_ROUNDS
from hashelld.core.dc.summary import last_summary
from hashelld.model.agents.abilities import briefly
from hashelld.model.incident import DISTRUST
from hashelld.wire.setup import Setup, Timers


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


def is_disk_answering(machines: Machines) -> bool:
    """Does the quorum disk answer? A remote node does not read it, and says what its DC reports."""
    if machines.state.is_remote(machines.state.node) and machines.role.heard is not None:
        return last_summary(machines.role.summary).is_disk_answering
    return machines.disk.is_answering


def setup_of(machines: Machines) -> Setup:
    """The part `setup` of the status."""
    state, settings = machines.state, machines.state.settings
    arbiter = state.electorate.network_arbiter
    has_disk = state.electorate.arbiter is not None or state.log.is_empty
    timers = Timers(
        deadtime_ms=settings.deadtime_ms,
        takeover_ms=settings.takeover_ms,
        remote_takeover_ms=state.remote_takeover_ms if state.remotes else 0,
        election_ms=FIRST_DELAY_MS + RETRY_MIN_MS,
        ended_ms=settings.ended_ms,
        disk_ms=0 if settings.disk is None or not has_disk else (STILL_ROUNDS + 1) * settings.disk.interval_ms,
    )
    return Setup(
        electorate=state.electorate,
        timers=timers,
        is_arbiter_heard=(has_disk and is_disk_answering(machines)) or arbiter in state.compatible,
        links=state.membership.links,
        pings={} if settings.ping is None else settings.ping.targets,
        pings_required=0 if settings.ping is None else settings.ping.require,
        agents={name: briefly(abilities) for name, abilities in machines.fencer.agents.known.items()},
        distrusts=tuple(one for one in state.incidents.of_kind(DISTRUST) if not one.is_over),
        checks=machines.checks.known(),
        has_default_delay=machines.claim.has_default_delay,
    )
