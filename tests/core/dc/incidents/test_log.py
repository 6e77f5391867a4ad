"""The incidents that the DC takes for lasting are those that the record has."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.core.dc.incidents.log import IncidentLog
from hashelld.core.incidents import OF_A_KIND_MAX
from hashelld.model.incident import OUTAGE, Incident
from tests.core.alone import Alone


def test_outages_that_the_record_has_dropped_do_not_last_for_ever() -> None:
    state = Alone().node.state
    log = IncidentLog(state)
    for number in range(1, OF_A_KIND_MAX + 10):
        log.write(Incident(id=f"outage.{number}", kind=OUTAGE, at_ms=number, resource=f"r{number}"))
    assert log.lasting(OUTAGE) == state.incidents.lasting()
    assert [one.id for one in log.lasting(OUTAGE, "r20")] == ["outage.20"]
    for incident in log.lasting(OUTAGE):
        log.write(replace(incident, ended_ms=1_000))
    assert log.lasting(OUTAGE) == log.lasting(OUTAGE, "r20") == ()
