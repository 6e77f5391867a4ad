"""`;`, `>`, `!` and `|` in a line, and patterns for resources."""

from __future__ import annotations

import pytest

from hashell.errors import HashellError, Usage
from hashell.grammar.bind import call_of
from hashell.grammar.lines import Step, first_step
from hashell.grammar.registry import all_commands
from hashell.run import run_line
from tests.shell.grammar.places import full_session
from tests.tidy.sources import imports_of, modules


@pytest.mark.parametrize(
    ("line", "step"),
    [
        ("status; node list", Step(command="status", rest="node list")),
        ("status;node list;", Step(command="status", rest="node list;")),
        ("resource stop web ; status", Step(command="resource stop web", rest="status")),
        ("resource move web node1; st", Step(command="resource move web node1", rest="st")),
        ("primitive a Dummy state=x; commit", Step(command="primitive a Dummy state=x", rest="commit")),
        ("show web;commit", Step(command="show web", rest="commit")),
        ("status > file", Step(command="status", file="file")),
        ("status full>>'a b'; show", Step(command="status full", file="a b", appends=True, rest="show")),
        ("show >file", Step(command="show", file="file")),
        ("resource param web show > file", Step(command="resource param web show", file="file")),
        ("status | grep vip | wc -l > x; y", Step(command="status", program="grep vip | wc -l > x; y")),
        (" !ls -l; pwd > x", Step(command="", program="ls -l; pwd > x")),
    ],
)
def test_a_line_is_divided(line, step):
    assert first_step(line, "configure") == step


@pytest.mark.parametrize(
    "line",
    [
        "primitive f stonith:x pcmk_host_map=node1:1;node2:2",
        "primitive f stonith:x pcmk_host_map=node1:1;node2:2; op monitor",
        "primitive f stonith:x pcmk_host_map=node1:1; meta priority=1",
        "primitive a Dummy cmd=a;status sql='x; commit' to=>file end=;",
        "location l web rule 100: memory > 5",
        'xml <primitive id="a" > </primitive>',
        "bundle b podman image=i options=a; primitive web",
        "resource param f set pcmk_host_map node1:1;status",
        "resource param web set separator ;",
        "resource param web set limit >5",
        "set a.b x|y",
        "cluster run 'ps | wc > x; ls'",
        r"cluster run ls\;\>x",
        "# status; status > x",
    ],
)
def test_values_keep_their_signs(line):
    assert first_step(line, "configure") == Step(command=line)


@pytest.mark.parametrize("line", ["status >", "status > a b", "> a", "status > 'a", "!", "status | "])
def test_a_missing_file_or_program_is_refused(line):
    with pytest.raises(Usage):
        first_step(line, "")


def test_every_example_is_one_command():
    for example in (one for command in all_commands() for one in command.examples):
        assert first_step(example, "").command == example.partition(" > ")[0].partition(" | ")[0]


@pytest.mark.parametrize("line", ["status > {}", "status; configure save {}", "!touch {}", "status | tee {}"])
def test_a_line_from_elsewhere_is_one_command(line, tmp_path):
    """The web page, the API and mon give their lines to `run_line`."""
    with pytest.raises(HashellError):
        run_line(full_session(), line.format(tmp_path / "made"))
    assert not (tmp_path / "made").exists()


def test_only_the_prompt_and_scripts_divide_lines():
    users = {one.name for one in modules() if "first_step(" in one.text}
    users.remove("hashell.api.host.needs")  # It only looks for the files of a script.
    assert users == {"hashell.grammar.lines", "hashell.api.cli.scripts", "hashell.terminal.prompt.prompt"}
    web = [one for one in modules() if one.name.startswith("hashell.web")]
    assert not [one for module in web for one in imports_of(module) if one.name == "hashell.terminal.pager"]


@pytest.mark.parametrize(
    ("line", "names"),
    [
        ("resource stop 'ca*'", ("cache",)),
        ("resource start web 'db?' '[wv]*' vip", ("web", "dbs", "vip")),
        ("resource locate 'db*'", ("db", "dbs")),
        ("configure default-timeouts 'db*'", ("db",)),
        ("configure delete 'web*' '*ome'", ("web", "web-here", "apps-home")),
    ],
)
def test_a_pattern_stands_for_the_resources_that_match(line, names):
    assert call_of(line, full_session()).arguments == names


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("resource stop 'x*'", r"no resource matches 'x\*'"),
        ("configure delete 'node*'", "matches"),
        ("resource move 'ca*'", "resource move takes one name, not a pattern"),
    ],
)
def test_a_pattern_without_a_match_or_for_a_single_resource_is_refused(line, told):
    with pytest.raises(HashellError, match=told):
        call_of(line, full_session())
