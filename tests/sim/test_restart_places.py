"""A restart brings everything back to where it ran, moves nothing else, and still lets a failure move a service."""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from hashell.compat.crmsh import lines
from hashell.configuration.restarts import pin_edits, stop_edits, stopped_for_restart
from hashell.run import run_line
from hashelld.wire.client import GetCib
from tests.sim.obstacles.site import NODES, Site, site_after
from tests.sim.scenarios.promotable.role_steps import say
from tests.sim.scenarios.steps import starts


pytestmark = pytest.mark.gate

NAMES = ("store", "disk", "web", "proxy", "lone", "db")
AWAY = ("resource move shop n2", "resource move store n2")


def places(site: Site) -> dict[str, list[str]]:
    return {name: site.nodes(name) for name in NAMES} | {"promoted": site.promoted()}


@pytest.mark.parametrize(
    "line",
    [
        "resource restart shop",
        "resource restart disk",
        "resource restart store",
        "resource restart lone shop",
        "pcs resource restart shop",
    ],
)
def test_services_that_are_away_from_home_come_back_with_their_dependents(line):
    site = site_after(*AWAY)
    before, cib, begun_ms = places(site), site.world.answer("n1", GetCib()).cib, site.world.timeline.now
    site.do(line)
    assert places(site) == before
    assert (starts(site.world, "web", begun_ms), starts(site.world, "proxy", begun_ms)) == (["n2"], ["n2"])
    assert site.world.answer("n1", GetCib()).cib == cib


def test_the_restart_of_several_resources_by_crm_does_the_same():
    site = site_after(*AWAY)
    before = places(site)
    assert lines.run(site.session(), "resource restart shop lone")
    site.rest()
    assert places(site) == before


def test_the_preview_has_no_move():
    planned = run_line(site_after(*AWAY).session(), "resource restart store --dry-run").outcome
    assert {(one.verb, one.nodes) for one in planned.changes} == {("restart", ("n2",))}


def test_a_service_without_stickiness_does_not_move_to_the_node_that_looks_empty():
    site = site_after("configure primitive loose ocf:test:Dummy meta resource-stickiness=0")
    assert site.nodes("loose") != ["n1"]
    begun_ms = site.world.timeline.now
    site.do("resource restart shop")
    assert not starts(site.world, "loose", begun_ms)


def test_a_clone_comes_back_on_its_nodes():
    site = site_after("configure primitive cache ocf:test:Dummy", "configure clone caches cache meta clone-max=2")
    site.do(f"resource ban caches {site.nodes('cache')[0]}", "resource clear caches")
    before = site.nodes("cache")
    site.do("resource restart caches")
    assert site.nodes("cache") == before


@pytest.mark.parametrize(("score", "promoted"), [(100, "n3"), (-1, "n2")])
def test_the_promoted_role_comes_back_unless_its_agent_objects(score, promoted):
    site = site_after("resource move dbs n3 --keep")
    for node in NODES:
        say(site.world, node, "crm_attribute -p -v 100")
    site.do("resource clear dbs")
    assert site.promoted() == ["n3"]
    session = site.session()
    stop = stop_edits(session.applied().cib, ("dbs",))
    with stopped_for_restart(session, stop, pin_edits(session, stop)):
        say(site.world, "n3", f"crm_attribute -p -v {score}")
    site.rest()
    assert site.promoted() == [promoted]


def test_a_role_that_another_instance_has_taken_over_is_not_switched_back():
    site = site_after()
    for node in NODES:
        say(site.world, node, "crm_attribute -p -v 100")
    site.do("resource restart dbs n1")
    assert site.nodes("db") == list(NODES)
    assert site.promoted() != ["n1"]


def test_a_restarted_standby_does_not_draw_the_promoted_role():
    site = site_after()
    begun_ms = site.world.timeline.now
    site.do("resource restart dbs n2")
    assert (starts(site.world, "db", begun_ms), site.promoted()) == (["n2"], ["n1"])


def test_a_start_that_fails_there_moves_the_service():
    site = site_after(*AWAY)
    site.world.host("n2").agents.broken.add(("web", "start"))
    site.do("resource restart shop")
    assert site.nodes("web") == site.nodes("disk") == site.nodes("proxy") == ["n1"]


def test_restarts_that_begin_together_and_have_the_same_dependent_do_not_conflict():
    site = site_after(*AWAY)
    before, session = places(site), site.session()
    stop = stop_edits(session.applied().cib, ("store",))
    pins = pin_edits(session, stop)
    site.do("resource restart shop")
    with stopped_for_restart(session, stop, pins):
        pass
    assert places(site) == before


@pytest.mark.parametrize("second", ["shop", "proxy"])
def test_a_restart_that_begins_during_another_one_and_ends_later_comes_back_too(second):
    site = site_after(*AWAY, "configure delete proxy-with-shop", "configure location proxy-home proxy 10: n1")
    before, first, session = places(site), site.session(), site.session()
    stop = stop_edits(first.applied().cib, ("store",))
    with ExitStack() as later, stopped_for_restart(first, stop, pin_edits(first, stop)):
        stop = stop_edits(session.applied().cib, (second,))
        later.enter_context(stopped_for_restart(session, stop, pin_edits(session, stop)))
    assert places(site) == before


def test_a_move_before_the_end_of_a_restart_leaves_no_constraint():
    site = site_after(*AWAY)
    session, cib = site.session(), site.world.answer("n1", GetCib()).cib
    stop = stop_edits(cib, ("shop",))
    with stopped_for_restart(session, stop, pin_edits(session, stop)):
        site.do("resource start shop", "resource move shop n3")
    assert site.nodes("web") == ["n3"]
    assert site.world.answer("n1", GetCib()).cib.constraints == cib.constraints


def test_the_preview_gives_the_restart_as_the_reason():
    planned = run_line(site_after().session(), "resource restart store --dry-run").outcome
    assert {one.reason for one in planned.changes} == {"store is being restarted", "store stops", "web stops"}
