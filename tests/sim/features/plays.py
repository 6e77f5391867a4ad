"""The features that have random runs of their own."""

from __future__ import annotations

from typing import Final

from tests.sim.features.arbiters import play as arbiters
from tests.sim.features.play import Play
from tests.sim.features.remote.runs import REMOTE
from tests.sim.features.sbd.runs import PILLS
from tests.sim.features.tickets.play import PLAY as TICKETS
from tests.sim.lasting.play import PLAY as LASTING


PLAYS: Final[dict[str, Play]] = {
    "remote": REMOTE,
    "arbiters": arbiters.PLAY,
    "sbd": PILLS,
    "tickets": TICKETS,
    "lasting-faults": LASTING,
}
