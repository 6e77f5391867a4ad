"""What a newcomer meets first: completion, values for scripts, and the words of everyday answers."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.errors import Usage
from hashell.grammar.completion.complete import narrowed
from hashell.grammar.completion.shells import answer
from hashell.outcomes import Candidate
from hashell.views.render import written
from hashell.views.theme import Theme
from hashelld.model.history import ActionResult, OpStatus
from tests.shell.memory import Shell
from tests.tidy.sources import ROOT


PASTED = "source <(hashell completion bash)"


@pytest.mark.parametrize("line", ["help", "help completion", "help bash"])
def test_help_and_the_readme_show_how_to_switch_on_completion(line):
    assert PASTED in Shell().run(line).text
    assert PASTED in (ROOT / "README.md").read_text()


@pytest.mark.parametrize(("shell", "name"), [("bash", "hashell.bash"), ("zsh", "_hashell"), ("fish", "hashell.fish")])
def test_completion_prints_its_script_unchanged(run, shell, name):
    code, out, err = run("completion", shell)
    assert (code, err) == (0, "")
    assert out.startswith((ROOT / "completions" / name).read_text())


def test_an_old_plugin_does_not_hide_the_fence_agent():
    agents = (Candidate("stonith:fence_ipmilan"), Candidate("stonith:ipmilan"))
    choice = narrowed(agents, "stonith:ipmi")
    assert choice.candidates == agents
    assert answer("bash", choice, "x stonith:ipmi", ["ipmi", "9"])[1:] == [*(one.text for one in agents), ""]
    assert answer("fish", choice, "x stonith:ipmi", []) == ["stonith:fence_ipmilan\t"]


@pytest.mark.parametrize(("typed", "reply"), [("#un", r"\#uname"), (r"\#un", r"\#uname"), ("'#un", "#uname")])
def test_tab_in_bash_makes_no_comment(typed, reply):
    choice = narrowed([Candidate("#uname")], "#un")
    assert answer("bash", choice, f"x {typed}", [typed.lstrip("'"), "9"]) == ["space", reply]


@pytest.mark.parametrize(
    "command",
    [
        *(f"resource {kind} web" for kind in ("param", "meta", "utilization")),
        *(f"node {kind} node1" for kind in ("attribute", "utilization", "status-attr")),
    ],
)
def test_a_script_gets_the_bare_value(command):
    shell = Shell()
    shell.run(f"{command} set port 81 --force")
    assert shell.run(f"{command} show port --value").text == "81"
    with pytest.raises(Usage, match="only with show"):
        shell.run(f"{command} delete port --value")


def test_a_script_gets_the_bare_property(run):
    assert run("configure", "get-property", "stonith-enabled", "--value")[1] == "false\n"


def test_a_bare_secret_is_masked_as_in_the_table():
    shell = Shell()
    shell.session.options.shows_secrets = False
    shell.run("node attribute node1 set password x")
    assert shell.run("node attribute node1 show password --value").text == "******"


@pytest.mark.parametrize(("option", "reason"), [("--node-fail", "node1 is lost"), ("--node-down", "node1 has left")])
def test_a_simulation_gives_the_lost_node_as_the_reason(option, reason):
    (plan,) = Shell().run(f"simulate {option} node1").files[0].plans
    assert [one.reason for one in plan.changes if one.resource == "web"] == [reason]


def test_the_question_before_a_deletion_says_that_the_resource_is_running():
    shell = Shell(answers=True)
    shell.run("configure delete web --cascade")
    assert shell.questions == ["web is running. Stop and delete it?"]


def test_describe_shows_the_words_of_an_agent_once_with_its_nodes():
    shell = Shell()
    failed = ActionResult(
        resource="web", operation="start", status=OpStatus.COMPLETE, rc=1, expected_rc=0, call=99, reason="no licence"
    )
    shell.client.views = tuple(
        replace(view, status=replace(view.status, operations=(failed,))) for view in shell.client.views
    )
    shown = written(shell.run("describe web"), Theme(width=500))
    assert shown.count("no licence") == 1
    assert "start of web on node1, node2 and node3" in shown
