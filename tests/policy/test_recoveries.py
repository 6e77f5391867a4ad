"""For which stops of units a recovery waits."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.policy.plan import make_plan
from tests.build import cluster


HEAD = """cluster nodes=n1,n2,n3 fencing=yes
  rsc_defaults resource-stickiness=10
  primitive app systemd:app op monitor interval=10s
  primitive db ocf:hashell:Stateful op monitor interval=10s
active app on n1
"""
MOVING = "  location away app inf: n2\npending app stop on n1\n"
CLONE = """  clone dbs db meta interleave=true
  colocation c inf: app dbs
  order o dbs app
active db on n1 n2 n3
"""
PRIMARY = """  clone dbs db meta promotable=true migration-threshold=1
  location l dbs rule $role=Promoted 5: defined #uname
  order o dbs:promote app:start
active db on n1 n2
promoted db on n3
"""
AWAITED = {
    "it has failed": "failed app monitor on n1",
    "it has failed, and is stopping": "failed app monitor on n1\npending app stop on n1",
    "it runs twice": "active app on n2",
    "the instance below it has failed": CLONE + "failed db monitor on n1",
    "the same during its move": CLONE + MOVING + "failed db monitor on n1",
    "its primary has failed": PRIMARY + "failed db monitor on n3",
    "its primary is lost": PRIMARY + "node n3 unclean",
}
PLANNED = {
    "standby": "node n1 standby",
    "a neighbour has failed": MOVING + "active db on n1\nfailed db monitor on n1",
    "a node with another resource is lost": MOVING + "active db on n3\nnode n3 unclean",
    "an instance that it does not use is lost": CLONE + MOVING + "node n3 unclean",
    "a replica is lost": PRIMARY + "node n1 standby\nnode n2 unclean",
}


@pytest.mark.parametrize("name", [*AWAITED, *PLANNED])
def test_only_a_stop_that_holds_up_a_recovery_is_named(name: str) -> None:
    stops = make_plan(cluster(HEAD + (AWAITED | PLANNED)[name])).recoveries.stops
    assert (("app", "n1") in stops) == (name in AWAITED)


def test_a_start_is_owed_until_it_is_done() -> None:
    owed = (("db", "start"),)
    assert make_plan(replace(cluster(HEAD), recovering=owed)).recoveries.owed == owed
    assert make_plan(replace(cluster(HEAD + "active db on n2"), recovering=owed)).recoveries.owed == ()
