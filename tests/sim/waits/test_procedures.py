"""What a procedure still has to wait for, or to refuse, although it passes over unrelated troubles."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Failed, Refused
from hashell.planning.disturbance import keeps_failing, unproven
from hashelld.model.ids import NodeId
from tests.sim.obstacles.site import Site
from tests.sim.waits.commands import CRASH_LOOP, QUIET, SCORED, SLOW_START, site_beside
from tests.sim.waits.machines import Client, Shell


pytestmark = pytest.mark.gate

ROLLING, SPLIT = "cluster rolling true n1", "cluster crash-test split"


def run(site: Site, line: str, folder: Path) -> int:
    """Returns the virtual time that it took."""
    began_ms = site.world.timeline.now
    assert not Shell(site.world, Client(site.world, NodeId("n1")), folder).run(line).is_bad
    return site.world.timeline.now - began_ms


@pytest.mark.parametrize("line", [ROLLING, SPLIT])
def test_the_last_good_copy_is_not_taken_away(line: str, tmp_path: Path) -> None:
    site = site_beside(CRASH_LOOP, *SCORED)
    for node in ("n2", "n3"):
        site.world.host(node).agents.broken.add(("db", "monitor"))
    site.world.run(15_000)
    with pytest.raises(Refused, match="db has failed on n2"):
        run(site, line, tmp_path)
    assert site.promoted() == ["n1"]


def test_a_run_passes_over_an_earlier_crash_and_its_slow_recovery(tmp_path: Path) -> None:
    assert run(site_beside(SLOW_START, *SCORED), ROLLING, tmp_path) < 30_000


def test_a_run_waits_for_a_copy_that_starts_on_another_node(tmp_path: Path) -> None:
    site = site_beside(QUIET, *SCORED, "resource ban dbs n3")
    site.world.host("n3").agents.slow_ms["db", "start"] = 10_000
    site.run("resource clear dbs")
    site.world.run(500)
    promoted: list[str] = []
    site.world.timeline.after(9_000, lambda: promoted.extend(site.promoted()))
    run(site, ROLLING, tmp_path)
    assert promoted == ["n1"]


def test_a_run_answers_for_a_service_that_it_has_moved(tmp_path: Path) -> None:
    site = site_beside(CRASH_LOOP, *SCORED)
    for node in ("n2", "n3"):
        site.world.host(node).agents.broken.add(("web", "start"))
    with pytest.raises(Failed, match="did not work without n1, so its standby is ended"):
        run(site, ROLLING, tmp_path)


def test_a_start_counts_also_under_a_new_dc(tmp_path: Path) -> None:
    site = site_beside(QUIET, *SCORED, "resource stop proxy", "configure op_defaults timeout=2min --force")
    site.world.host("n1").agents.slow_ms["proxy", "start"] = 60_000
    site.run("resource start proxy")
    site.world.run(500)
    site.world.host(site.world.dc()).crash_daemon(restart_after_ms=100)
    site.world.run(5_000)
    with pytest.raises(Refused, match="starting proxy on n1"):
        run(site, SPLIT, tmp_path)


def test_a_service_counts_as_failing_with_its_dependents_until_it_has_worked_for_a_while() -> None:
    site = site_beside(CRASH_LOOP, "configure order lone-last Mandatory: others lone")
    failing = keeps_failing(site.session().view())
    assert failing == {"other", "lone"}
    site.world.host("n2").agents.broken.clear()
    site.world.run(10_000)
    assert unproven(site.session().view(), failing) == failing
    site.world.run(30_000)
    assert not unproven(site.session().view(), failing)


def test_a_first_start_on_a_node_is_no_retry() -> None:
    site = site_beside(SLOW_START, *SCORED)
    assert not keeps_failing(site.session().view())
    site = site_beside(QUIET, *SCORED)
    site.world.host("n2").agents.broken.add(("other", "start"))
    site.world.host("n3").agents.slow_ms["other", "start"] = 60_000
    site.world.host("n2").agents.let_die("other")
    site.world.run(5_000)
    assert site.session().status().in_flight == ("other_start_0@n3",)
    assert not keeps_failing(site.session().view())
