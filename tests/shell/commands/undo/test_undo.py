"""`undo`, `configure revert` and the page's button, on a simulated cluster."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.shadow import FileShadows
from hashell.compat.crmsh import lines as crm
from hashell.errors import Refused, Unreachable
from hashell.outcomes import Planned, Table
from hashell.run import run_line
from hashell.web import actions
from hashelld.core.clients.earlier_nodes import COMMANDS_MAX
from hashelld.core.log import COMPACT_AT
from hashelld.wire import client as wire
from tests.shell.commands.undo.site import Site, User
from tests.shell.conftest import Run
from tests.shell.memory import Shell
from tests.sim.configuration import mark
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on, say
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate

MOVE = "resource move web n3"


@pytest.fixture
@built_once
def site() -> Site:
    return Site()


@pytest.fixture
def anna(site: Site) -> User:
    return User(site)


def as_older_shell(request: wire.Request) -> wire.Request:
    return replace(request, id=request.id[:32]) if isinstance(request, wire.MakeCommit) else request


def cut_off_after_commit(user: User, error: BaseException, *, is_lasting: bool) -> None:
    """The request after the next commit raises the error; with `is_lasting`, all further ones do."""
    seen: list[wire.Request] = []

    def on_request(request: wire.Request) -> wire.Request:
        if seen or isinstance(request, wire.MakeCommit):
            seen.append(request)
        if len(seen) == 2 or (is_lasting and len(seen) > 2):
            raise error
        return request

    user.client.on_request = on_request


def test_each_undo_goes_one_command_further_back(site: Site, anna: User) -> None:
    lines = ("resource move web n2", MOVE, "resource stop web", "resource ban apps", "resource ban apps")
    states = []
    for line in lines:
        states.append(site.state())
        anna.run(line)
    for line in reversed(lines):
        assert anna.undo().text.startswith(f"Took back: {line}")
        assert site.state() == states.pop()
    with pytest.raises(Refused, match=r"nothing to undo.*anna"):
        anna.undo()


def test_an_undo_is_taken_back_by_its_version(site: Site, anna: User) -> None:
    before = site.state()
    anna.run(MOVE, "undo --yes", "undo -1 --yes")
    assert site.world.active_on("web") == ["n3"]
    anna.undo()
    assert site.state() == before


def test_the_commands_of_others_and_of_agents_are_not_mine(site: Site) -> None:
    User(site, "root", sudo="anna").run("node attribute n2 set rack 7")
    User(site, "root", sudo="bob").run("resource stop apps", "resource cleanup web")
    User(site, "eve", sudo="anna").run("resource stop alpha")
    agent = User(site, "root", sudo="anna")
    agent.session.marking.is_automatic = True
    agent.run("resource stop beta")
    say(site.world, "n2", "crm_attribute -l forever -N n2 -n has-copy -v newest")
    assert User(site, "root", "n3", sudo="anna").undo().data["command"] == "node attribute n2 set rack 7"
    assert "has-copy=newest" in site.state()[0]
    assert "rack" not in site.state()[0]


@pytest.mark.parametrize(
    ("mine", "theirs"),
    [
        ("configure set web.port 81", "configure set web.port 82"),
        (MOVE, "resource move web n2"),
        ("configure primitive x ocf:test:Dummy", "configure location l x 5: n1"),
    ],
)
def test_a_later_change_of_the_same_object_is_named(site: Site, anna: User, mine: str, theirs: str) -> None:
    first, bob = site.state(), User(site, "bob", "n2")
    anna.run(mine)
    bob.run(theirs)
    before = site.state()
    with pytest.raises(Refused, match=rf"{theirs}.* \(by bob on n2, .*\d\d:\d\d:\d\d\)"):
        anna.undo()
    assert site.state() == before
    bob.undo()
    anna.undo()
    assert site.state() == first


def test_nothing_happens_without_consent_and_previews_hide_secrets(
    site: Site, anna: User, capsys: pytest.CaptureFixture[str]
) -> None:
    anna.run("configure set web.params.password hunter2old --force", "configure set web.password hunter2new --force")
    before = site.state()
    with pytest.raises(Refused, match="add --yes") as refused:
        anna.run("undo")
    with pytest.raises(Refused, match="Nothing was done"):
        User(site, ask=lambda _question: False).run("undo")
    planned, shown = run_line(anna.session, "undo --dry-run").outcome, capsys.readouterr().out
    assert isinstance(planned, Planned)
    assert "password" in shown
    assert "hunter2" not in f"{shown}{planned}{refused.value}"
    assert site.state() == before


def test_a_slow_answer_still_moves_back(site: Site, anna: User) -> None:
    def slowly(_question: str) -> bool:
        site.world.run(200_000)
        return True

    before = site.state()
    anna.run(MOVE)
    User(site, ask=slowly).run("undo --wait")
    assert site.state() == before


def test_a_command_during_the_question_is_not_taken_back_unseen(site: Site, anna: User) -> None:
    anna.run(MOVE)
    with pytest.raises(Refused, match="changed since the preview"):
        User(site, ask=lambda _question: bool(anna.run("resource stop apps"))).run("undo")


def test_what_cannot_go_back_is_told_with_the_command_that_helps(site: Site, anna: User) -> None:
    anna.run("resource ban web")
    User(site, "bob").run("node standby n1")
    said = anna.undo()
    assert said.is_bad
    assert "web cannot go back to n1: n1 is in standby. Next: node online n1" in said.text
    assert "cli-" not in site.state()[0]


def test_what_has_moved_for_another_reason_stays(site: Site, anna: User) -> None:
    anna.run("configure property batch-limit=5")
    User(site, "bob").run("node standby n1", "node online n1")
    before = site.state()[1]
    assert not anna.undo().is_bad
    assert site.state()[1] == before


@pytest.mark.parametrize("is_allowed", [True, False])
def test_a_switchover_goes_back_only_if_the_agent_allows_it(site: Site, anna: User, *, is_allowed: bool) -> None:
    add_database(site.world)
    promote(site.world, "n1", 10)
    say(site.world, "n2", "crm_attribute -p -v 10")
    site.rest()
    anna.run("resource move dbs n2")
    if is_allowed:
        anna.undo()
    else:
        say(site.world, "n1", "crm_attribute -p -D")
        site.rest()
        with pytest.raises(Refused, match="does not allow a promotion on n1"):
            anna.undo()
    assert promoted_on(site.world) == ["n1" if is_allowed else "n2"]


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_a_command_without_a_commit_is_not_passed_over(site: Site, node: str) -> None:
    user = User(site, node=node)
    user.run("configure set web.port 81")
    run_line(user.session, "node standby n3 for reboot")
    with pytest.raises(Refused, match="node online") as refused:
        user.undo()
    log = run_line(user.session, "history log").outcome
    assert isinstance(log, Table)
    assert "node standby n3 for reboot" in log.rows[-1]
    user.run(f"{str(refused.value).rpartition(': ')[2]} --yes")
    assert "port=80" in site.state()[0]


@pytest.mark.parametrize("line", [MOVE, "resource restart web"])
def test_an_interrupted_command_is_taken_back(site: Site, anna: User, line: str) -> None:
    before = site.state()
    cut_off_after_commit(anna, Unreachable("killed"), is_lasting=True)
    with pytest.raises(Unreachable):
        anna.run(line)
    assert site.state() != before
    User(site).undo()
    assert site.state() == before


@pytest.mark.parametrize("is_killed", [True, False])
def test_an_interrupted_undo_is_continued(site: Site, anna: User, *, is_killed: bool) -> None:
    anna.run("configure set web.port 81")
    before = site.state()
    anna.run("node standby n1")
    cut_off_after_commit(anna, Unreachable("killed") if is_killed else KeyboardInterrupt(), is_lasting=is_killed)
    with suppress(Unreachable, KeyboardInterrupt):
        anna.undo()
    assert ("cli-" in site.state()[0]) is is_killed
    assert User(site).undo().data["command"] == "node standby n1"
    assert site.state() == before
    assert User(site).undo().data["command"] == "configure set web.port 81"


def test_a_forgotten_placement_and_a_short_log_are_told(site: Site, anna: User) -> None:
    anna.run(MOVE, "resource ban apps")
    for number in range(COMMANDS_MAX):
        site.world.committed("n1", mark(f"m{number}"))
    assert "does not know where resources ran" in anna.undo().warnings[0]
    with pytest.raises(Refused, match=r"does not know where resources ran.*resource move"):
        anna.undo()
    for _ in range(COMPACT_AT):
        site.world.committed("n1", mark("m"))
    with pytest.raises(Refused, match="the log has no command of anna left"):
        anna.undo()


def test_the_move_of_an_older_shell_is_one_step(site: Site) -> None:
    before, older = site.state(), User(site, "root")
    older.client.on_request = as_older_shell
    older.run(MOVE)
    with pytest.raises(Refused, match="whether that was you"):
        User(site, "root", sudo="anna").undo()
    User(site, "root").undo()
    assert site.state() == before


def test_access_rights_hold(site: Site, anna: User) -> None:
    root = User(site, "root")
    root.run("configure role r write ref:web read xpath:/cib", "configure acl_target anna r")
    theirs = root.run("configure property enable-acl=true", "resource stop apps").data["version"]
    before = site.state()
    anna.run("configure set web.port 81", "undo --yes")
    with pytest.raises(Refused, match="not permitted"):
        anna.run(f"undo {theirs} --yes")
    assert site.state() == before


def test_a_user_who_may_not_move_gets_the_configuration_back(site: Site, anna: User) -> None:
    root = User(site, "root")
    root.run(MOVE, "configure role r write ref:web read xpath:/cib", "configure acl_target anna r")
    root.run("configure property enable-acl=true")
    before = site.state()[0]
    said = anna.run("resource stop web", "undo --yes")
    assert "web cannot go back to n3: access rights" in said.text
    assert site.state()[0] == before


def test_the_button_of_the_page_takes_back_a_whole_move(site: Site, anna: User) -> None:
    before = site.state()
    line = actions.run(anna.client, (MOVE,), confirmed="", key="k").result.undo
    question = actions.foretell(anna.client, (line,))
    assert question.changes is not None
    assert [(one.resource, one.to) for one in question.changes.changes] == [("web", "n1")]
    assert "needs a version" in actions.run(anna.client, ("undo --yes",), key="l").result.text
    assert actions.run(anna.client, (line,), seen=question.version, confirmed="").result.is_done
    assert site.state() == before
    assert "taken back already" in actions.foretell(anna.client, (line,)).refusal


@pytest.mark.parametrize("is_older", [True, False])
@pytest.mark.parametrize("line", [MOVE, "resource restart web"])
def test_revert_never_takes_back_half_a_command(site: Site, anna: User, line: str, *, is_older: bool) -> None:
    if is_older:
        anna.client.on_request = as_older_shell
    anna.run(line)
    before = site.state()
    for version in (-1, -2):
        with pytest.raises(Refused, match=rf"(?s){line}.*: undo \d"):
            anna.run(f"configure revert {version}")
    assert site.state() == before


def test_revert_and_rollback_say_what_a_version_was(anna: User) -> None:
    anna.run("configure set web.port 81", "resource stop apps")
    text = anna.run("configure rollback -1").text
    assert "-1 is the present configuration, after: resource stop apps" in text
    assert text.endswith("configure rollback -2")
    assert anna.run("configure revert -2").text.endswith(": configure set web.port 81")
    assert anna.run(MOVE, "configure rollback -1").text.endswith("configure rollback -3")


def test_the_undo_of_the_draft_and_of_crm_never_change_the_cluster(site: Site, anna: User) -> None:
    anna.run("configure property batch-limit=5")
    before, anna.session.options.yes = site.state(), True
    assert not crm.run(anna.session, "undo")
    for lines in (("configure undo",), ("configure", "undo")):
        with pytest.raises(Refused, match=r"nothing to undo in the draft.*hashell undo"):
            anna.run(*lines)
    with pytest.raises(Refused, match="uncommitted changes"):
        anna.run("set web.port 81", "hashell undo")
    assert site.state() == before


def test_a_file_and_a_shadow_have_no_commands(run: Run, tmp_path: Path) -> None:
    assert "needs a running cluster" in run("undo", "--yes")[2]
    shell = Shell(shadows=FileShadows(tmp_path / "shadows"))
    shell.run("cib new s")
    with pytest.raises(Refused, match="cib reset"):
        shell.run("undo --yes")


def test_the_daemon_refuses_a_record_without_a_mark_or_a_right_to_write(site: Site, anna: User) -> None:
    assert isinstance(anna.client.ask(wire.RecordCommand("resource cleanup", "no mark")), wire.Refused)
    lines = ("configure role r read xpath:/cib", "configure acl_target anna r", "configure property enable-acl=true")
    User(site, "root").run(*lines)
    assert isinstance(anna.client.ask(wire.RecordCommand("resource cleanup", ":a:0::0:")), wire.Refused)
