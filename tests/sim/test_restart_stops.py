"""The stop of a restart ends without its shell, but not too early, and a stop that someone orders meanwhile stays."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashell.compat.crmsh import lines
from hashell.errors import Failed, Refused
from hashell.run import run_line
from hashell.status.command_steps import steps_of
from hashelld.cib.document import Cib
from hashelld.cib.restarts import target_role_of
from hashelld.model.ids import NodeId
from hashelld.model.resource import value_of
from hashelld.wire.client import Answer, Committed, GetCib, GetHistory, HistoryIs, MakeCommit, Request
from hashelld.wire.log import Author
from tests.sim.checks.witness import SimClient
from tests.sim.obstacles.site import NODES, Site
from tests.sim.scenarios.steps import starts


pytestmark = pytest.mark.release

SOON_MS = 6_000


class Killed(BaseException):
    """The shell does not exist any more."""


class Disturbed(SimClient):
    """Something happens right after the first commit. If that raises `Killed`, no request gets through any more."""

    def __init__(self, site: Site, event: Callable[[], object], author: Author | None) -> None:
        super().__init__(site.world, NodeId("n1"))
        self._events, self._author = [event], author
        self._is_dead = False

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        if self._is_dead:
            raise Killed
        if not (isinstance(request, MakeCommit) and self._events):
            return super().ask(request, timeout_ms)
        asked = self._world.ask("n1", request, self._author)
        self._world.until(lambda: asked.answer is not None)
        if not isinstance(asked.answer, Committed):
            return asked.answer
        self._is_dead = True
        self._events.pop()()
        self._is_dead = False
        return asked.answer


@pytest.fixture
def site() -> Site:
    return Site()


def disturb(site: Site, line: str, event: Callable[[], object], author: Author | None = None) -> str:
    session = site.session()
    session.talk_to(Disturbed(site, event, author))
    return run_line(session, line).outcome.text


def kill() -> None:
    raise Killed


def kill_during(site: Site, line: str, author: Author | None = None) -> None:
    with pytest.raises(Killed):
        disturb(site, line, kill, author)


def cib_of(site: Site) -> Cib:
    return site.world.answer(site.world.running()[0], GetCib()).cib


def slow_down(site: Site, name: str, operation: str, span_ms: int) -> None:
    site.do(f"configure op_defaults timeout={2 * span_ms}ms --force")
    for host in site.world.hosts.values():
        host.agents.slow_ms[name, operation] = span_ms


@pytest.mark.parametrize(
    ("words", "started"),
    [("shop", "disk"), ("web", "web"), ("store proxy", "store"), ("dbs", "db"), ("dbs n2", "db")],
)
def test_the_dc_ends_the_stop_of_a_killed_shell_beside_a_slow_start(site, words, started):
    site.do("resource start shop", "resource stop lone")
    slow_down(site, "lone", "start", 300_000)
    site.run("resource start lone")
    before, begun_ms = cib_of(site), site.world.timeline.now
    kill_during(site, f"resource restart {words}")
    site.world.run(SOON_MS)
    assert starts(site.world, started, begun_ms)
    assert cib_of(site).resources == before.resources
    site.world.run(300_000)
    assert cib_of(site) == before


@pytest.mark.gate
def test_the_log_has_one_command_and_another_restart_can_follow(site):
    kill_during(site, "resource restart lone")
    with pytest.raises(Refused, match="a restart that has not ended"):
        site.run("resource restart lone")
    site.world.run(2 * SOON_MS)
    entries = site.session().expect(GetHistory(with_commands=True), HistoryIs).entries
    assert len(steps_of(entries)[-1].commits) == 3
    assert "lone was restarted" in site.run("resource restart lone").text


@pytest.mark.parametrize(("is_node_lost", "node"), [(False, "n3"), (True, "n2")])
@pytest.mark.gate
def test_the_service_of_a_killed_shell_comes_back_unless_its_node_is_lost(site, is_node_lost, node):
    site.do("resource move lone n3")
    before = cib_of(site)
    slow_down(site, "lone", "start", 10_000)
    kill_during(site, "resource restart lone")
    if is_node_lost:
        site.world.host("n3").power_cut()
    site.world.run(60_000)
    assert site.nodes("lone") == [node]
    assert cib_of(site).constraints == before.constraints


@pytest.mark.parametrize("is_dc_lost", [False, True])
@pytest.mark.gate
def test_a_stop_that_has_to_wait_is_not_cut_short_whatever_the_clocks_say(site, is_dc_lost):
    world, dc = site.world, site.world.dc()
    for name in ("store", "shop"):
        site.do(f"resource ban {name} {dc}")
    slow_down(site, "proxy", "stop", 60_000)
    begun_ms = world.timeline.now
    kill_during(site, "resource restart store")
    world.run(1_000)
    for hours, node in enumerate(NODES, start=1):
        world.host(node).jump_wall(hours * 3_600_000)
    if is_dc_lost:
        world.host(dc).power_cut()
    world.run(60_000 + SOON_MS)
    assert len(starts(world, "store", begun_ms)) == 1
    assert site.nodes("proxy")


@pytest.mark.gate
def test_a_stop_that_cannot_finish_is_taken_back(site):
    before = cib_of(site)
    site.world.host("n1").agents.broken.add(("web", "stop"))
    kill_during(site, "resource restart shop")
    site.world.run(2 * SOON_MS)
    assert cib_of(site) == before


@pytest.mark.parametrize("line", ["resource stop web", "resource stop shop", "pcs resource disable front"])
@pytest.mark.gate
def test_a_restart_keeps_a_stop_that_was_ordered_meanwhile_and_says_so(site, line):
    with pytest.raises(Failed, match="web stays stopped, because someone stopped"):
        disturb(site, "resource restart web lone", lambda: site.run(line))
    site.world.run(SOON_MS)
    assert (site.nodes("web"), site.nodes("lone")) == ([], ["n2"])


@pytest.mark.gate
def test_the_dc_keeps_what_was_changed_meanwhile(site):
    kill_during(site, "resource restart web lone")
    site.run("resource stop lone; configure set web.port 81")
    site.world.run(SOON_MS)
    assert (site.nodes("web"), site.nodes("lone")) == (["n1"], [])
    assert value_of(cib_of(site).find("web").params, "port") == "81"


@pytest.mark.gate
def test_no_dc_ends_a_stop_that_only_looks_like_that_of_a_restart(site):
    site.do("resource restart lone", "resource meta lone set target-role STOPPED")
    site.world.run(SOON_MS)
    site.world.host(site.world.dc()).crash_daemon(restart_after_ms=300)
    site.world.run(2 * SOON_MS)
    assert target_role_of(cib_of(site).find("lone")) == "STOPPED"


@pytest.mark.parametrize("words", ["shop", "dbs n2"])
def test_a_shell_that_was_suspended_finds_its_restart_done(site, words):
    assert "was restarted" in disturb(site, f"resource restart {words}", lambda: site.world.run(SOON_MS))


@pytest.mark.parametrize(("words", "line"), [("store", "resource start store"), ("dbs n2", "resource clear dbs")])
def test_a_restart_fails_if_its_stop_is_ended_before_it_begins(site, words, line):
    site.do("configure order db-first Mandatory: dbs proxy", "resource ban dbs n1", "resource ban dbs n3")
    slow_down(site, "proxy", "stop", 3_000)
    with pytest.raises(Failed, match="was not restarted"):
        disturb(site, f"resource restart {words}", lambda: site.run(line))


def test_the_right_to_write_the_target_role_is_enough(site):
    site.do(
        "resource start lone",
        "configure role operator read xpath:/cib write meta:lone:target-role",
        "configure acl_target anna operator",
        "configure property enable-acl=true",
    )
    begun_ms = site.world.timeline.now
    kill_during(site, "resource restart lone", Author(user="anna", uid=1000, groups=("haclient",)))
    site.world.run(SOON_MS)
    assert starts(site.world, "lone", begun_ms) == ["n2"]


def test_crm_restarts_a_tag_and_a_resource_even_if_it_is_killed(site):
    line, session, begun_ms = "resource restart front lone", site.session(), site.world.timeline.now
    assert lines.run(session, line)
    site.rest()
    session.talk_to(Disturbed(site, kill, None))
    with pytest.raises(Killed):
        lines.run(session, line)
    site.world.run(SOON_MS)
    assert [len(starts(site.world, name, begun_ms)) for name in ("web", "lone")] == [2, 2]


def test_crm_restarts_resources_that_are_all_stopped(site):
    site.do("resource stop web lone")
    assert lines.run(site.session(), "resource restart web lone")
    site.rest()
    assert (site.nodes("web"), site.nodes("lone")) == (["n1"], ["n2"])
