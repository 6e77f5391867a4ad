"""The outages of a rolling run, from incidents and from Pacemaker's records of operations."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.cluster.rolling.outages import Outage, incidents_of, outages_of, places_of, with_gaps
from hashell.cluster.rolling.record import RollingRecord, as_object, record_in
from hashell.cluster.rolling.snapshot import RollingSnapshot
from hashell.cluster.rolling.summary import Summary, message_of
from hashelld.cib.document import Cib
from hashelld.model.incident import FAILURE, OUTAGE, Incident
from tests.shell.cluster.rolling.site import Site
from tests.shell.memory import NODES, NOON_MS


def outage(resource: str, at_s: int, ended_s: int, kind: str = OUTAGE) -> Incident:
    return Incident(id="", kind=kind, resource=resource, at_ms=NOON_MS + at_s * 1000, ended_ms=NOON_MS + ended_s * 1000)


def after(site: Site, line: str, **seconds: tuple[int, int]) -> RollingSnapshot:
    """The cluster after a command. `seconds` has the beginning and duration of each kind of new operation."""
    old = {(view.node, one) for view in site.client.views for one in view.status.operations}
    site.shell.run(line)
    views = []
    for view in site.client.views:
        results = [
            one
            if (view.node, one) in old or one.operation not in seconds
            else replace(
                one, started_ms=NOON_MS + seconds[one.operation][0] * 1000, duration_ms=seconds[one.operation][1] * 1000
            )
            for one in view.status.operations
        ]
        views.append(replace(view, status=replace(view.status, operations=tuple(results))))
    site.client.views = tuple(views)
    return site.snapshot()


def test_overlapping_outages_of_a_group_are_one_and_earlier_ones_do_not_count() -> None:
    incidents = (
        *(outage("web", -9, -5), outage("web", 1, 50, FAILURE)),
        *(outage("queue", 1, 5), outage("cache", 2, 4), outage("cache", 10, 11)),
    )
    outages = outages_of(incidents, Site().snapshot(), NOON_MS)
    assert set(outages) == {
        Outage(service="web"),
        Outage(service="apps", count=2, outage_ms=5000, longest_ms=4000),
        Outage(service="dbs"),
    }
    text = message_of(Summary(began_ms=NOON_MS, ended_ms=NOON_MS, done=NODES, rebooted=True, outages=outages)).text
    assert text.splitlines()[-3:-1] == ["  apps  5.0 s (2 times, at most 4.0 s)", "Not interrupted: web and dbs."]


def test_operations_show_each_gap_once_also_across_a_reboot() -> None:
    site = Site()
    site.shell.run("configure location only web rule -inf: '#uname' ne node1")
    record = RollingRecord(began_ms=NOON_MS, nodes=NODES, homes=places_of(site.snapshot()), moved_ms=NOON_MS + 10_500)
    snapshot = after(site, "node standby node1 node3", stop=(12, 1), promote=(14, 2))
    record = with_gaps(with_gaps(record, snapshot), snapshot)
    assert record_in(Cib((as_object(record),))) == record
    site.client.lose("node1")
    site.join("node1")
    record = replace(record, moved_ms=NOON_MS + 60_000)
    snapshot = after(site, "node online node1", start=(61, 3))
    record = with_gaps(with_gaps(record, snapshot), snapshot)
    spans = {one.service: (one.count, one.outage_ms) for one in outages_of(incidents_of(record), snapshot, NOON_MS)}
    assert spans == {"web": (1, 52_000), "dbs": (1, 6000), "apps": (0, 0)}
