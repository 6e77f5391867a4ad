"""The features that have random runs of their own."""

from __future__ import annotations

from typing import Final

from tests.sim.reach.arbiters import play as arbiters
from tests.sim.reach.play import Play
from tests.sim.reach.remote.runs import REMOTE
from tests.sim.reach.sbd.runs import PILLS
from tests.sim.reach.tickets.play import PLAY as TICKETS


PLAYS: Final[dict[str, Play]] = {
    "remote": REMOTE,
    "arbiters": arbiters.PLAY,
    "sbd": PILLS,
    "tickets": TICKETS,
}
