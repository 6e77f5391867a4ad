"""The gate: what a dry run holds back and refuses, who is asked, and what is said afterwards."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell import files
from hashell.api.cli.scripts import run_script
from hashell.client.draft_files import draft_store_of
from hashell.configuration.gate.dry_run import rehearse
from hashell.configuration.gate.gate import Gate
from hashell.errors import Refused
from hashell.outcomes import Listing, Planned
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashell.views.render import show
from hashell.web import actions
from hashelld.cib.edit import Delete
from hashelld.model.history import OpStatus
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from tests.shell.configuration.gate.lines import FENCING, PINNED, PROMOTABLE
from tests.shell.configuration.gate.steps import foreseen, prepared, said, shown, state
from tests.shell.conftest import Run
from tests.shell.memory import NODES, MemoryClient, Shell


def after(*lines: str, answers: bool | None = None) -> Shell:
    shell = Shell(answers=answers)
    prepared(shell, (*lines, ""), Path())
    return shell


@pytest.mark.parametrize(
    ("act", "told"),
    [
        (lambda session, _: session.ask(wire.Cleanup()), "clear the failures of all resources"),
        (lambda session, _: session.ask(wire.Isolate(2_000)), "cut this node off for 2s"),
        (lambda session, _: session.commit((Delete("web-prefers-node1"),)), "-location web-prefers-node1"),
        (lambda session, _: session.edit((Delete("web-prefers-node1"),)), "-location web-prefers-node1"),
        (lambda session, _: session.programs.run(("ssh", "node2", "a b")), "run ssh node2 'a b'"),
        (lambda session, _: session.programs.kill(7, lambda: True), "kill the process 7"),
        (lambda session, _: session.programs.keep_secret("s", "hidden"), "write the file of the secret s"),
        (lambda _, path: files.write_file(path, "x", files.Writing.REPLACE), "write "),
        (lambda _, path: files.write_file(path, "x"), "write "),
        (lambda _, path: files.write_file(path, "x", files.Writing.CREATE), "write "),
        (lambda _, path: (files.make_folder(path), files.write_file(path / "x", "x", files.Writing.INSTALL)), "write "),
    ],
)
def test_a_command_that_knows_nothing_of_dry_runs_changes_nothing(
    act: Callable[[Session, Path], object], told: str, tmp_path: Path
) -> None:
    shell = Shell(options=Options(dry_run=True))
    shell.session.running.gate = Gate().admit
    before = state(shell, tmp_path)

    def command() -> None:
        act(shell.session, tmp_path / "new")

    outcome = rehearse(shell.session, command, has_own_preview=False)
    assert isinstance(outcome, Planned)
    assert told in " ".join(shown(outcome).split())  # A long path is on a line of its own.
    assert state(shell, tmp_path) == before


def test_a_session_without_a_gate_refuses_a_change_in_a_dry_run() -> None:
    shell = Shell(options=Options(dry_run=True))
    with pytest.raises(Refused, match="not possible with --dry-run"):
        shell.session.ask(wire.Cleanup())
    assert shell.client.asked == []


@pytest.mark.parametrize(
    "line",
    [
        "configure primitive t Dummy meta target-role=Stopped --dry-run",
        "configure primitive t Dummy meta target-role=Stopped --dry-run=yes",
        "configure primitive t Dummy --dry-run meta target-role=Stopped",
        "configure primitive --dry-run t Dummy meta target-role=Stopped --wait 5s",
    ],
)
def test_a_statement_with_dry_run_is_a_preview(line: str) -> None:
    shell = Shell()
    diff = foreseen(shell, line).diff
    assert "+primitive t " in diff
    assert "dry-run" not in diff
    assert shell.client.serial == 1


def test_dry_run_can_stand_before_the_command(run: Run, tmp_path: Path) -> None:
    before = (tmp_path / "cib.crm").read_text()
    code, out, _ = run("--dry-run", "resource", "stop", "web")
    assert (code, "+\tmeta target-role=Stopped" in out) == (0, True)
    assert run("--dry-run", "pcs", "-f", str(tmp_path / "cib.crm"), "resource", "disable", "web")[0] == 0
    assert (tmp_path / "cib.crm").read_text() == before
    assert [run("--dry-run", *words)[0] for words in ((), ("configure",), ("-f", "script"))] == [2, 2, 2]


def test_in_configure_a_dry_run_leaves_the_draft_its_undo_and_its_saved_copy(tmp_path: Path) -> None:
    shell = Shell()
    shell.session.draft_store = draft_store_of({"XDG_STATE_HOME": str(tmp_path)}, "cluster")
    prepared(shell, ("configure", "set web.port 81", "location l web 200: node3", "undo", ""), tmp_path)
    before = state(shell, tmp_path)
    planned = foreseen(shell, "delete web-prefers-node1 --dry-run")
    assert [line for line in planned.diff.splitlines()[2:] if line[0] in "+-"] == [
        "-location web-prefers-node1 web 100: node1"
    ]
    assert [change.verb for change in planned.changes] == ["restart"], "the plan is that of the whole draft"
    for line in ("commit", "discard", "undo", "redo"):
        foreseen(shell, f"{line} --dry-run")
    assert state(shell, tmp_path) == before
    assert said(shell, "redo").text.startswith("Done again: location l web 200: node3\n")


@pytest.mark.parametrize(
    "line",
    [
        "configure primitive x ocf:test:Web",
        "configure location l nosuch 5: node1",
        "configure delete web",
        "configure save /nowhere/a.crm",
        "configure save {tmp}",
        "configure apply {tmp}/wrong.crm",
        "resource meta web set resource-stickiness much",
        "resource move web node1",
        "resource promote web",
        "cluster remove node2 --yes",
        "cluster qdisk create /nowhere/disk",
        "cluster copy /nowhere",
        "report {tmp}/wrong.crm",
        "tools install {tmp}/wrong.crm",
    ],
)
def test_a_dry_run_is_refused_as_the_command_is(line: str, tmp_path: Path) -> None:
    (tmp_path / "wrong.crm").write_text("location l nosuch 5: node1\n")
    shell, typed = Shell(), line.replace("{tmp}", str(tmp_path))
    with pytest.raises(Refused) as tried:
        shell.run(f"{typed} --dry-run")
    with pytest.raises(Refused) as real:
        shell.run(typed)
    assert str(tried.value).partition(":")[0] == str(real.value).partition(":")[0]


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("node fence node2", "fencing is disabled"),
        ("node clearstate node2", "node2 is alive"),
        ("resource cleanup web node3", "'node3' is not online"),
        ("node standby node3 for reboot", "'node3' is not online"),
        ("configure delete node2", "it is in the cluster"),
        ("cluster quorum set two_node on", "two_node is for two nodes"),
        ("cluster quorum votes node3 5", "would have no quorum"),
    ],
)
def test_a_dry_run_refuses_what_the_daemon_would(line: str, reason: str) -> None:
    shell = Shell()
    shell.client.lose("node3")
    setup = Setup(electorate=Electorate(votes=dict.fromkeys(map(NodeId, NODES), 1)), timers=Timers())
    shell.client.status = replace(shell.client.status, setup=setup)
    with pytest.raises(Refused, match=reason):
        shell.run(f"{line} --dry-run")


@pytest.mark.parametrize(("field", "reason"), [({"dc": None}, "no DC"), ({"may_change": False}, "not permitted")])
def test_a_dry_run_needs_a_quorum_and_the_right_to_change(field: dict[str, object], reason: str) -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, **field)
    with pytest.raises(Refused, match=reason):
        shell.run("resource stop web --dry-run")


def test_a_dry_run_of_a_commit_finds_a_conflict() -> None:
    shell = after("configure", "set web.port 81")
    other = after("configure set web.port 82")
    shell.client.by_somebody_else(other.client.cib)
    with pytest.raises(Refused, match="Changed by others and in the draft: web"):
        shell.run("commit --dry-run")


def test_a_dry_run_does_not_refuse_what_the_command_accepts() -> None:
    shell = after("configure primitive x ocf:test:Web --force")
    assert [change.verb for change in foreseen(shell, "resource stop x --dry-run").changes] == ["stop"]


@pytest.mark.parametrize(
    ("lines", "line", "deed", "changes"),
    [
        ((), "resource restart web", "stop web, wait", ["restart web"]),
        ((), "node standby node1 node2 for reboot", "set the transient", ["move web", "move queue", "move cache"]),
        (FENCING, "node fence node1", "have node1 fenced", ["fence ", "move web"]),
        (FENCING, "node power node1 off", "switch node1 off with f", ["fence ", "move web"]),
        ((), "cluster stop node1", "stop hashelld on node1", ["move web", "let go "]),
        (("node fence node1",), "cluster start node1", "start hashelld on node1", ["move web"]),
        ((), "cluster run 'uname -r'", "run this on node1, node2 and node3: uname -r", []),
        ((), "cluster enable --all", "have hashelld start at every boot of node1, node2 and node3", []),
        ((), "cluster quorum force-start", "continue without a quorum", []),
    ],
)
def test_a_change_that_is_no_commit_has_its_plan(
    lines: tuple[str, ...], line: str, deed: str, changes: list[str]
) -> None:
    planned = foreseen(after(*lines), f"{line} --dry-run")
    assert planned.deeds[0].startswith(deed)
    assert [f"{change.verb} {change.resource}" for change in planned.changes] == changes


def test_a_cleanup_shows_that_the_resource_goes_back() -> None:
    shell = after("resource meta web set migration-threshold 1")
    shell.client.fail("web", "node1")
    shell.client.settle()
    assert [(one.resource, one.to) for one in foreseen(shell, "resource cleanup web --dry-run").changes] == [
        ("web", "node1")
    ]
    assert said(shell, "resource cleanup web").effect == "The cluster will now: move web from node2 to node1."


def test_stopping_the_daemons_of_a_majority_loses_all_services_and_asks_once() -> None:
    shell = Shell(answers=False)
    assert foreseen(shell, "cluster stop node1 node3 --dry-run").nowhere == ("cache", "queue", "web")
    with pytest.raises(Refused):
        shell.run("cluster stop node1 node3")
    (question,) = shell.questions
    assert question.startswith("apps and web would run nowhere. Stop 2 of 3 nodes?")
    assert shell.programs.ran == []


@pytest.mark.parametrize("line", ["cluster stop node2", "node standby node2"])
def test_what_waits_for_a_start_under_way_is_not_lost(line: str) -> None:
    shell = Shell()
    one, two, three = shell.client.views
    results = tuple(
        replace(result, status=OpStatus.PENDING)
        if (result.resource, result.operation) == ("cache", "start")
        else result
        for result in two.status.operations
    )
    shell.client.views = (one, replace(two, status=replace(two.status, operations=results)), three)
    planned = foreseen(shell, f"{line} --dry-run")
    assert planned.nowhere == ()
    assert {change.resource for change in planned.changes if change.to == "node3"} == {"cache", "queue"}


def test_a_restart_of_several_daemons_moves_nothing() -> None:
    planned = foreseen(after(*PINNED), "cluster restart node1 node2 --dry-run")
    assert (planned.nowhere, planned.changes) == ((), ())


def test_standby_of_all_nodes_says_what_stops() -> None:
    shell = Shell(answers=True)
    done = said(shell, "node standby node1 node2 node3")
    assert shell.questions == ["apps and web would run nowhere. Do it anyway?"]
    assert shown(done) == (
        "node1, node2 and node3 are in standby.\n"
        "The cluster will now: stop web on node1; stop apps on node2. Then apps and web\n"
        "run nowhere."
    )


def test_a_standby_until_reboot_asks_before_its_first_node() -> None:
    shell = Shell(answers=False)
    with pytest.raises(Refused):
        shell.run("node standby node1 node2 node3 for reboot")
    assert not any(view.status.attributes for view in shell.client.views)


@pytest.mark.parametrize(
    ("lines", "line"),
    [
        ((), "resource stop web"),
        ((), "resource stop apps"),
        (("resource stop web",), "configure delete web --cascade"),
        (("configure primitive f stonith:fence_x --force",), "configure delete f"),
        (("maintenance on",), "node standby --all"),
        (PROMOTABLE, "resource demote db-clone"),
        ((), "pcs node standby --all"),
    ],
)
def test_nobody_is_asked_about_what_is_meant_or_loses_no_service(lines: tuple[str, ...], line: str) -> None:
    shell = after(*lines, answers=False)
    assert said(shell, line).data["changed"]
    assert shell.questions == []


def test_a_service_that_stops_anyway_is_not_asked_about() -> None:
    shell = Shell(answers=False)
    shell.client.by_somebody_else(after("resource stop web").client.cib)
    said(shell, "node attribute node2 set rack 7")
    assert shell.questions == []


def test_the_loss_of_the_promoted_role_is_asked_about() -> None:
    shell = after(*PROMOTABLE, answers=False)
    assert "These would have no promoted instance\n  db" in shown(foreseen(shell, "node standby node2 --dry-run"))
    with pytest.raises(Refused):
        shell.run("node standby node2")
    assert shell.questions == ["db would have no promoted instance. Do it anyway?"]


def test_a_terminal_is_told_that_nothing_moves() -> None:
    assert said(Shell(answers=True), "node standby node3").effect == "No resource starts, stops or moves."
    assert said(Shell(), "node standby node3").effect == ""


@pytest.mark.parametrize("line", ["resource cleanup web", "configure alert mail /bin/true"])
def test_it_is_not_told_where_nobody_expects_a_move(line: str) -> None:
    assert said(Shell(answers=True), line).effect == ""


def test_scripts_get_the_effect_beside_standard_output(capsys: pytest.CaptureFixture[str]) -> None:
    done = said(Shell(), "node standby node1")
    show(done, sys.stdout)
    assert capsys.readouterr() == ("node1 is in standby.\n", "The cluster will now: move web from node1 to node2.\n")
    assert json.loads(to_json(done))["data"]["actions"] == ["move web from node1 to node2"]


def test_apply_gives_scripts_the_difference_and_beside_it_the_plan(tmp_path: Path) -> None:
    (tmp_path / "a.crm").write_text("location never web rule -inf: defined #uname\n")
    listing = Shell().run(f"configure apply {tmp_path}/a.crm --dry-run")
    assert isinstance(listing, Listing)
    assert listing.told == "The cluster would: stop web on node1. web would run nowhere."
    assert foreseen(Shell(answers=True), f"configure apply {tmp_path}/a.crm --dry-run").nowhere == ("web",)


def test_programs_of_other_clusters_neither_ask_nor_tell() -> None:
    shell = Shell(answers=False, options=Options(tells_effects=False))
    assert said(shell, "node standby --all").effect == ""
    assert shell.questions == []


def test_a_file_of_commands_and_the_http_api_are_scripts(tmp_path: Path) -> None:
    (tmp_path / "script").write_text("node standby --all\n")
    shell = Shell(answers=False)
    assert run_script(shell.session, str(tmp_path / "script")) == 0
    assert shell.questions == []
    ran = actions.run(MemoryClient(), ("node standby --all",))
    assert ran.result.is_done
    assert ran.result.text.endswith("Then apps and web run nowhere.")


@pytest.mark.parametrize(
    "line",
    [
        "resource stop web",
        "resource param web set password other-word",
        "resource param web set password other-word --json",
        "configure property ldap_password=other-word",
    ],
)
def test_a_dry_run_masks_secrets_also_in_a_pipe(line: str) -> None:
    shell = after(
        "resource param web set password old-word --force", "configure property ldap_password=old-word --force"
    )
    assert shell.session.options.shows_secrets
    told = repr(foreseen(shell, f"{line} --force --dry-run"))
    assert "******" in told
    assert "-word" not in told
    shell.session.options.asks_for_secrets = True
    assert "old-word" in foreseen(shell, f"{line} --force --dry-run").diff
