"""Lines of the shell that somebody in a browser runs: foretold, confirmed, run, and taken back."""

from __future__ import annotations

import pytest

from hashell.grammar.registry import Command, all_commands
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.outcomes import Planned
from hashell.web import actions
from hashell.web.actions import Ran
from hashell.web.pages.dialogs import question
from hashell.web.values import Question, Viewer
from hashelld.model.resource import value_of
from hashelld.wire import client as wire
from tests.shell.lines import LINES
from tests.shell.memory import WEB, MemoryClient, Pacemaker, TestAgents
from tests.web.pages.scene import FENCED


AGENTS = TestAgents()
CHANGES = (wire.MakeCommit, wire.Cleanup, wire.SetAttribute, wire.FenceNode, wire.ChangeQuorum, wire.SetTicket)


def foretell(client: MemoryClient, *lines: str) -> Question:
    return actions.foretell(client, lines, AGENTS)


def run(client: MemoryClient, *lines: str, seen: str = "", confirmed: str | None = "", key: str = "") -> Ran:
    return actions.run(client, lines, seen=seen, confirmed=confirmed, key=key, agents=AGENTS)


def changes(client: MemoryClient) -> list[wire.Request]:
    is_question = wire.ForceStart(is_question=True)
    return [one for one in client.asked if isinstance(one, (*CHANGES, wire.ForceStart)) and one != is_question]


@pytest.mark.parametrize(
    ("line", "verbs"),
    [
        ("node standby node1", {"move"}),
        ("resource stop web", {"stop"}),
        ("resource move web node2", {"move"}),
        ("resource restart web", {"restart"}),
        ("configure primitive more ocf:test:Dummy", {"start"}),
        ("configure delete web --cascade", {"stop"}),
        ("node fence node1", {"fence", "start", "move"}),
    ],
)
def test_a_question_shows_what_would_happen_and_changes_nothing(line: str, verbs: set[str]) -> None:
    client = MemoryClient(FENCED if "fence" in verbs else WEB)
    asked = foretell(client, line)
    assert not asked.refusal
    assert isinstance(asked.changes, Planned)
    assert {change.verb for change in asked.changes.changes} <= verbs
    assert asked.changes.changes
    assert asked.version == "3.node1:1"
    assert not changes(client)


def test_a_text_is_split_into_commands() -> None:
    statement = "# A page\r\nconfigure update primitive web ocf:test:Web \\\r\n\tparams port=81\r\n"
    assert actions.lines_in(f"{statement}\nnode standby node1\n  --force\n") == (
        "configure update primitive web ocf:test:Web params port=81",
        "node standby node1 --force",
    )


@pytest.mark.parametrize(("cluster", "undo"), [(MemoryClient, "undo"), (Pacemaker, "configure revert")])
def test_what_is_run_is_what_was_shown_and_can_be_taken_back(cluster: type[MemoryClient], undo: str) -> None:
    client = cluster()
    asked = foretell(client, "resource stop web")
    done = run(client, asked.command, seen=asked.version)
    assert done.result.is_done
    assert done.result.text == "Stopping web.\nThe cluster will now: stop web on node1."
    assert done.result.undo == f"{undo} 3.node1:2"
    assert "target-role=Stopped" in format_cib(client.cib)
    undone = run(client, done.result.undo, seen=foretell(client, done.result.undo).version)
    assert undone.result.is_done
    assert "target-role" not in format_cib(client.cib)


@pytest.mark.parametrize("line", ["resource param web set port 82", "configure set web.port 82"])
def test_nothing_is_done_if_somebody_else_changed_the_same_since(line: str) -> None:
    client = MemoryClient()
    asked = foretell(client, line)
    client.by_somebody_else(read_cib(WEB.replace("port=80", "port=81"))[0])
    done = run(client, line, seen=asked.version)
    assert not done.result.is_done
    assert "eve changed the same objects in the meantime" in done.result.text
    assert "port=81" in format_cib(client.cib)


def test_changes_of_other_objects_are_no_obstacle() -> None:
    client = MemoryClient()
    asked = foretell(client, "resource stop web")
    client.by_somebody_else(read_cib(WEB.replace("resource-stickiness=10", "resource-stickiness=20"))[0])
    assert run(client, "resource stop web", seen=asked.version).result.is_done
    assert "resource-stickiness=20" in format_cib(client.cib)


def test_several_lines_are_one_commit_or_none() -> None:
    client = MemoryClient()
    lines = ("configure primitive more ocf:test:Dummy", "configure group both more", "resource stop web")
    asked = foretell(client, *lines)
    assert isinstance(asked.changes, Planned)
    assert {change.resource for change in asked.changes.changes} == {"more", "web"}
    done = run(client, *lines, seen=asked.version)
    assert done.result.is_done, done.result.text
    assert client.serial == 2
    assert client.entries[-1].author is not None
    assert client.entries[-1].author.command == "; ".join(lines)
    failed = run(client, "resource start web", "resource start nothing")
    assert failed.result.text.startswith("command 2, resource start nothing: ")
    assert client.serial == 2


def test_what_takes_effect_at_once_cannot_be_one_of_several() -> None:
    client = MemoryClient()
    failed = run(client, "resource stop web", "resource cleanup web")
    assert "command 2, resource cleanup web: this takes effect at once" in failed.result.text
    assert not changes(client)


def test_fencing_needs_the_name_of_the_node() -> None:
    assert "fencing is disabled" in foretell(MemoryClient(), "node fence node2").refusal
    client = MemoryClient(FENCED)
    asked = foretell(client, "node fence node2")
    assert asked.type_to_confirm == "node2"
    assert asked.warnings == ("Fence node2? All resources that it runs are interrupted.",)
    for typed in ("", "node1"):
        assert run(client, asked.command, confirmed=typed).result.text == "Nothing was done: to confirm, type node2."
    assert not changes(client)
    assert run(client, asked.command, confirmed="node2").result.is_done
    assert foretell(client, "cluster quorum force-start").type_to_confirm == "node1"


def test_a_program_agrees_as_in_the_shell() -> None:
    client = MemoryClient()
    assert "add --yes" in run(client, "node fence node2", confirmed=None).result.text
    assert not changes(client)
    assert run(client, "node fence node2 --yes", confirmed=None).result.is_done


def test_the_same_key_makes_the_same_commit() -> None:
    client = MemoryClient()
    for _again in range(2):
        run(client, "resource stop web", key="a")
        run(client, "resource start web", key="b")
    ids = [one.id for one in client.asked if isinstance(one, wire.MakeCommit)]
    assert len(ids) == 4
    assert len(set(ids)) == 2


@pytest.mark.parametrize(
    "line",
    [
        "configure save /tmp/x",
        "configure load update /etc/passwd",
        "cluster run id",
        "resource secret web stash port",
        "configure edit",
        "configure show --show-secrets",
        "node power node1 off",
        "maintenance action web start",
        "report /tmp/x",
        "status",
        "help",
    ],
)
def test_files_programs_and_everything_that_only_reads_stay_in_the_shell(line: str) -> None:
    client = MemoryClient()
    assert "possible only in the shell" in foretell(client, line).refusal
    assert "possible only in the shell" in run(client, line).result.text


@pytest.mark.parametrize("line", ["", "resource", "resource stopp web", "resource stop nothing", "#", "'"])
def test_wrong_lines_are_refused_with_the_words_of_the_shell(line: str) -> None:
    client = MemoryClient()
    assert foretell(client, line).refusal
    done = run(client, line)
    assert not done.result.is_done
    assert done.result.text


@pytest.mark.parametrize("before", [(), ("resource stop web",)])
def test_what_hashelld_cannot_run_is_refused(before: tuple[str, ...]) -> None:
    client = MemoryClient()
    done = run(client, *before, "configure primitive far ocf:pacemaker:remote")
    assert (done.result.is_done, client.cib.find("far")) == (False, None)
    assert "hashelld cannot run a connection" in done.result.text


def test_a_command_that_takes_paths_is_never_in_web() -> None:
    def takes_paths(found: Command) -> bool:
        return any(one.kind.is_path for one in found.parameters)

    found = list(all_commands())
    assert any(takes_paths(one) for one in found)
    assert not [one.path for one in found if one.in_web and takes_paths(one)]


def test_secrets_are_masked_in_questions_and_results() -> None:
    client = MemoryClient()
    asked = foretell(client, "configure set web.params.password geheim --force")
    assert isinstance(asked.changes, Planned)
    assert "password=" in asked.changes.diff
    assert "geheim" not in asked.changes.diff
    done = run(client, "resource param web set password geheim --force")
    assert done.result.is_done
    assert "geheim" not in done.result.text
    web = next(one for one in client.cib.resources if one.id == "web")
    assert value_of(web.params, "password") == "geheim"


def test_dry_run_changes_nothing() -> None:
    client = MemoryClient()
    done = run(client, "resource stop web --dry-run")
    assert not done.result.is_done
    assert isinstance(done.outcome, Planned)
    assert not changes(client)


def test_the_field_takes_statements_as_the_page_shows_them() -> None:
    client = MemoryClient()
    text = "primitive x ocf:test:Dummy \\\n\tmeta priority=1\nlocation l x 5: node2\nnode node1 \\\n\tattributes rack=7"
    assert run(client, *actions.lines_in(text)).result.is_done
    assert all(word in format_cib(client.cib) for word in ("primitive x", "location l", "rack=7"))


@pytest.mark.parametrize(
    "line", ["node standby node1", "node stanby", "node utilization n1 set a 1", "resource stop a"]
)
def test_a_command_is_not_taken_for_a_statement(line: str) -> None:
    assert actions.lines_in(line) == (line,)


@pytest.mark.parametrize(
    ("line", "is_offered"), [("primitiv x Dummy", False), ("resource stop none", False), ("configure edit", True)]
)
def test_a_refusal_offers_the_shell_only_if_it_has_the_command(line: str, *, is_offered: bool) -> None:
    shown = question(foretell(MemoryClient(), line), Viewer(user="adam", cluster="test"))
    assert (f"hashell {line}" in shown) == is_offered


def test_deleting_the_last_fencing_device_leads_to_the_properties() -> None:
    client = MemoryClient("primitive f stonith:fence_x\nproperty stonith-enabled=true\n")
    shown = question(foretell(client, "configure delete f"), Viewer(user="anna", cluster="web", may_act=True))
    assert 'href="/settings/property"' in shown
    assert "--force" not in shown


@pytest.mark.gate
@pytest.mark.parametrize("path", [one.path for one in all_commands() if one.in_web])
def test_the_question_shows_the_plan_of_the_dry_run(path: str) -> None:
    client = MemoryClient()
    *before, line = LINES[path]
    for one in before:
        run(client, one, confirmed="node2")
    serial, asked = client.serial, foretell(client, line)
    planned = run(client, f"{line} --dry-run", confirmed="node2").outcome
    if asked.refusal:
        run(client, line, confirmed="node2")
        assert client.serial == serial, "only what changes nothing may be refused"
    elif isinstance(planned, Planned):
        shown = asked.changes
        assert shown is not None
        assert (shown.changes, shown.nowhere, shown.diff) == (planned.changes, planned.nowhere, planned.diff)


def test_a_deletion_names_what_goes_with_it() -> None:
    client = MemoryClient(f"{WEB}order first Optional: cache web")
    asked = foretell(client, "configure delete cache --cascade")
    assert asked.warnings[0] == "This also deletes first, and changes apps."
