"""A running group is not dissolved unasked, and a service can leave the cluster while it keeps running."""

from __future__ import annotations

import pytest

from hashell.compat.crmsh import lines
from hashell.errors import Refused
from hashell.outcomes import CheckState
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.core.events import Terminate
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, MakeCommit, Request
from tests.shell.memory import TestAgents, TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.obstacles.site import NODES, Site, site_after
from tests.sim.scenarios.steps import starts


pytestmark = pytest.mark.release

ALONE = ("configure delete store-first proxy-last proxy-with-shop shop-home front",)
LOOSE = (*ALONE, "configure rsc_defaults resource-stickiness=0")
LEAVE = "configure delete shop --keep-running --cascade"


def without_yes(site: Site, questions: list[str] | None = None) -> Session:
    """A script, or with `questions` a user at a terminal who says no."""

    def say_no(question: str) -> bool:
        questions.append(question)
        return False

    client, ask_user = SimClient(site.world, NodeId("n1")), None if questions is None else say_no
    return Session(client, Options(), ask_user=ask_user, agents=TestAgents(), programs=TestPrograms())


def known(site: Site) -> set[str]:
    return {one.resource for one in instances(site.session())}


@pytest.mark.parametrize(
    ("before", "line"),
    [
        (ALONE, "configure delete shop"),
        ((), "configure delete shop --cascade"),
        (ALONE, "configure; delete shop; commit"),
        (LOOSE, "configure ungroup shop"),
        (LOOSE, "pcs resource ungroup shop"),
    ],
)
def test_a_script_does_not_dissolve_a_running_group_without_a_confirmation(before, line):
    site = site_after(*before)
    session, (*earlier, last) = without_yes(site), line.split("; ")
    for one in earlier:
        run_line(session, one)
    with pytest.raises(Refused, match="group shop is running"):
        run_line(session, last)
    assert site.session().applied().cib.find("shop")


@pytest.mark.gate
def test_crm_does_not_scatter_a_group(capsys):
    assert not lines.run(without_yes(site_after(*LOOSE)), "configure delete shop")
    assert "group shop is running" in capsys.readouterr().err


def test_the_group_of_a_clone_counts_too():
    site = site_after(*ALONE)
    site.world.cloned.update(("disk", "web"))
    site.do("configure clone shops shop")
    with pytest.raises(Refused, match="group shop is running"):
        run_line(without_yes(site), "configure delete shops shop")


@pytest.mark.gate
def test_a_user_at_a_terminal_is_asked_once_and_told_what_would_move():
    questions: list[str] = []
    with pytest.raises(Refused):
        run_line(without_yes(site_after(*LOOSE), questions), "configure delete shop")
    (question,) = questions
    assert "disk and web" in question
    assert "would: move" in question


def test_the_question_about_an_unmanaged_resource_names_the_way_to_keep_it():
    questions: list[str] = []
    with pytest.raises(Refused):
        run_line(
            without_yes(site_after(*ALONE, "resource unmanage store"), questions), "configure delete store --force"
        )
    assert "--keep-running" in questions[0]


@pytest.mark.parametrize(
    ("before", "line"),
    [
        (ALONE, "configure delete shop --yes"),
        (ALONE, "configure ungroup shop"),
        (ALONE, "configure rename shop store2"),
        (ALONE, "configure delete shop disk web"),
        ((*ALONE, "resource stop shop"), "configure delete shop"),
    ],
)
def test_what_is_confirmed_or_harmless_goes_through(before, line):
    site = site_after(*before)
    run_line(without_yes(site), line)
    assert site.session().applied().cib.find("shop") is None


def assert_has_left(site: Site, begun_ms: int) -> None:
    site.rest()
    assert (site.nodes("disk"), site.nodes("web")) == (["n1"], ["n1"])
    assert not starts(site.world, "disk", begun_ms)
    assert not known(site) & {"disk", "web"}
    assert not [one.text for one in site.run("check").findings if {"disk", "web"} & set(one.text.split())]


def test_a_group_leaves_with_its_members_and_no_later_daemon_stops_it():
    site = site_after()
    world, begun_ms = site.world, site.world.timeline.now
    assert "keep running on n1" in site.run(LEAVE).text
    assert_has_left(site, begun_ms)
    for node in NODES:
        world.host(node).crash_daemon(restart_after_ms=300)
        world.run(10_000)
    site.do("maintenance on", "maintenance off", "resource refresh", "node standby n1")
    assert_has_left(site, begun_ms)


def test_the_preview_stops_nothing_and_changes_nothing():
    site = site_after()
    planned = site.run(f"{LEAVE} --dry-run")
    assert (planned.changes, planned.nowhere) == ((), ())
    assert site.is_managed("web")


def test_what_depends_on_it_needs_cascade_but_its_own_constraints_do_not():
    with pytest.raises(Refused, match="proxy-with-shop"):
        site_after().run("configure delete shop --keep-running")
    site = site_after()
    site.do("configure delete lone --keep-running")
    assert (site.nodes("lone"), site.session().applied().cib.find("lone-home")) == (["n2"], None)


def test_a_promoted_clone_is_neither_demoted_nor_stopped():
    site = site_after()
    site.do("configure delete dbs --keep-running")
    assert (site.nodes("db"), site.promoted(), "db" in known(site)) == (list(NODES), ["n1"], False)


class Interrupted(SimClient):
    """The second commit is never sent."""

    commits = 0

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        self.commits += isinstance(request, MakeCommit)
        if self.commits > 1:
            raise KeyboardInterrupt
        return super().ask(request, timeout_ms)


def interrupted_site() -> Site:
    site = site_after()
    session = site.session()
    session.talk_to(Interrupted(site.world, NodeId("n1")))
    with pytest.raises(KeyboardInterrupt):
        run_line(session, LEAVE)
    return site


@pytest.mark.gate
def test_it_can_be_repeated_after_an_interruption():
    site = interrupted_site()
    begun_ms = site.world.timeline.now
    site.run(LEAVE)
    assert_has_left(site, begun_ms)


def test_a_change_of_mind_after_an_interruption_leaves_no_trace():
    site = interrupted_site()
    site.do("maintenance off disk", "maintenance off web", "configure delete shop disk web --cascade")
    assert site.nodes("web") == []


@pytest.mark.parametrize("value", ["ON", "On", "on", "true"])
def test_no_maintenance_of_a_user_lets_a_deleted_resource_run_on(value):
    site = site_after(f"resource meta lone set maintenance {value}")
    site.do("configure delete lone --force")
    assert site.nodes("lone") == []


def test_undo_takes_the_running_service_back():
    site = site_after()
    cib, begun_ms = site.session().applied().cib, site.world.timeline.now
    site.do(LEAVE, "undo")
    assert set(site.session().applied().cib.resources) == set(cib.resources)
    assert (site.nodes("web"), starts(site.world, "web", begun_ms)) == (["n1"], [])


def test_it_is_refused_while_the_daemon_of_its_node_is_away():
    site = site_after("maintenance on")
    site.world.daemon("n2").take(Terminate())
    site.world.run(10_000)
    with pytest.raises(Refused, match="may run on n2"):
        site.run("configure delete lone --keep-running")


@pytest.mark.parametrize("cleanup", ["resource cleanup lone", "pcs resource cleanup lone"])
@pytest.mark.parametrize(
    ("sparing", "ending"),
    [
        ("maintenance on", "maintenance off"),
        ("node maintenance n2", "node ready n2"),
        ("configure property stop-orphan-resources=false", "configure property stop-orphan-resources=true"),
    ],
)
def test_a_cleanup_forgets_a_deleted_resource_that_was_left_running(sparing, ending, cleanup):
    site = site_after(sparing, "configure delete lone --cascade")
    site.do(cleanup, ending)
    assert (site.nodes("lone"), "lone" in known(site)) == (["n2"], False)


@pytest.mark.gate
def test_the_hint_for_a_deleted_resource_that_keeps_running_works():
    site = site_after("configure property stop-orphan-resources=false", "configure delete lone --cascade")
    before = site_after().run("check").state
    (finding,) = (one for one in site.run("check").findings if one.resource == "lone")
    assert finding.state is CheckState.WARNING
    site.do(finding.command)
    assert (site.nodes("lone"), site.run("check").state) == (["n2"], before)


def test_a_cleanup_does_not_forget_what_waits_for_its_stop():
    site = site_after()
    site.world.host("n1").agents.slow_ms["web", "stop"] = 5_000
    site.run("configure delete shop disk web --cascade; resource cleanup disk", tells_effects=False)
    site.world.run(15_000)
    assert site.nodes("disk") == []


def test_the_advice_has_each_node_start_only_what_runs_there():
    lines = site_after().run("configure delete lone dbs --keep-running").text.splitlines()
    assert [[node for node in NODES if node in line] for line in lines[1:] if "lone" in line] == [["n2"]]
