"""All lists of the history leave out routine, say when they are cut, and name the person behind sudo."""

from __future__ import annotations

import re

import pytest

from hashell.errors import HashellError
from hashell.run import run_line
from hashell.views.as_json import plain
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.model.ids import NodeId
from tests.shell.commands.undo.site import Site, User
from tests.shell.status.findings.situations import Scene
from tests.sim.options.trial import Trial, web


pytestmark = pytest.mark.gate


def text(user: User, line: str) -> str:
    return "\n".join(render(run_line(user.session, line).outcome, Theme(width=200)))


@pytest.fixture(scope="module")
def reader() -> User:
    """After three people have worked, and n3 was fenced twice."""
    site = Site()
    User(site, "root", sudo="anna").run("resource move web n2", "resource cleanup web")
    User(site, "root", sudo="bob").run("resource move web n1")
    User(site, "eve", sudo="anna").run("resource stop apps")
    for _ in range(2):
        site.world.isolate("n3")
        site.world.run(15_000)
        site.world.heal()
        site.world.run(30_000)
    return User(site)


@pytest.mark.parametrize(
    "line",
    ["events --since 1h", "history events", "history log", "history node n3", "history resource web",
     "history transitions", "history outages", "history fencings", "history splits"],
)  # fmt: skip
def test_only_a_list_that_is_cut_says_so(reader: User, line: str) -> None:
    assert "Only the newest 1 of" in text(reader, f"{line} --limit 1")
    note = plain(run_line(reader.session, f"{line} --limit 1").outcome)["note"]
    advised = max(map(int, re.findall(r"--limit (\d+)", note)))
    assert "Only the newest" not in text(reader, f"{line} --limit {advised}")


@pytest.mark.parametrize("line", ["history node n3", "history resource web"])
def test_probes_are_listed_only_on_request(reader: User, line: str) -> None:
    assert "not running" not in text(reader, line)
    assert "not running" in text(reader, f"{line} --all")


def test_the_description_of_a_node_has_its_loss_and_fencing(reader: User) -> None:
    events, _, fencings = text(reader, "describe n3").partition("\nEvents")[2].partition("\nFencings")
    assert re.search(r"(?s)lost.*fenc", events)
    assert "reboot" in fencings


@pytest.mark.parametrize("line", ["history log", "events --limit 500"])
def test_the_login_stands_for_root_but_for_nobody_else(reader: User, line: str) -> None:
    shown = text(reader, line)
    for row in ("anna .*move web n2", "anna .*clean", "bob .*move web n1", "eve .*stop apps"):
        assert re.search(row, shown), row


def test_an_outage_names_the_login(reader: User) -> None:
    assert "move by bob" in text(reader, "history outages web")


def test_a_conflict_names_the_login() -> None:
    site = Site()
    anna = User(site, "root", sudo="anna")
    anna.run("configure", "set web.port 81")
    User(site, "root", sudo="bob").run("resource param web set port 82")
    with pytest.raises(HashellError, match="bob on n1 changed the same objects"):
        anna.run("commit")


@pytest.mark.parametrize("name", ["web", "apps"])
def test_a_restart_is_a_planned_outage_but_a_stop_is_none(name: str) -> None:
    user = User(Site(), "root", sudo="anna")
    user.run(f"resource stop {name}", f"resource start {name}")
    assert text(user, f"history outages {name}") == "Nothing is recorded."
    user.run(f"resource restart {name}")
    planned = text(user, f"history outages {name}").partition("Planned")[2]
    assert planned.count("restart by anna") == 1, planned


@pytest.mark.parametrize("lost", ["n1", "n2"])
@pytest.mark.parametrize("line", ["history fencings", "stonith history"])
def test_a_pair_that_cannot_fence_says_where_its_attempts_are(line: str, lost: str) -> None:
    trial = Trial(web(), nodes=2)
    scene = Scene(world=trial.world)
    scene.viewer = NodeId("n2" if lost == "n1" else "n1")
    survivor = trial.agents(scene.viewer)

    def screen(typed: str) -> str:
        return "\n".join(render(scene.ask(typed), Theme(width=200)))

    survivor.broken |= {(lost, "reboot"), (lost, "off")}
    trial.world.host(lost).power_cut()
    trial.world.run(30_000)
    assert "node fence-history" in screen(line)
    assert "node fence-history" in plain(scene.ask(line))["note"]
    assert "failed" in screen("node fence-history")
    survivor.broken.clear()
    trial.world.run(120_000)
    assert "FAILED" in screen(line)
    assert "node fence-history" not in screen(line)
