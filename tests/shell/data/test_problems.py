"""`problems` in the errors of --json."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.shell.data.schema import check_schema


DUMMY = "ocf:hashell:Dummy"


@pytest.fixture
def problems(run):
    """Runs a line with --json, with a text in the file `f`. Returns code, object, file and line of each problem."""

    def of(line: str, text: str | bytes = "") -> list[tuple[str, str, str, int]]:
        Path("f").write_bytes(text if isinstance(text, bytes) else text.encode())
        code, _, err = run("--json", *line.split())
        error = json.loads(err.splitlines()[-1])
        check_schema(error)
        assert error["exit_code"] == code != 0
        assert all(one["text"] for one in error["problems"])
        return [(one["code"], one["object"], one["file"], one["line"]) for one in error["problems"]]

    return of


READERS = [
    "apply f",
    "apply f --dry-run",
    "configure load update f",
    "configure apply f",
    "configure load update f --dry-run",
]


@pytest.mark.parametrize("line", [*READERS, "cib import f"])
def test_syntax_errors(problems, line):
    text = f"# Three mistakes.\nprimitiv a {DUMMY}\nlocation home web \\\n  high: node1\nnode 3: node3:odd\n"
    found = problems(line, text)
    assert [one[1:] for one in found] == [("", "f", 2), ("home", "f", 4), ("node3", "f", 5)]
    assert (found[0][0], found[2][0]) == ("unknown-statement", "unknown-node-kind")


@pytest.mark.parametrize("line", READERS)
def test_diagnostics(problems, line):
    text = f"primitive a {DUMMY}\nprimitive b {DUMMY} \\\n  params stat=1\nlocation home nosuch 1: node1\n"
    assert problems(line, text) == [("unknown-resource", "home", "f", 4), ("unknown-parameter", "b", "f", 3)]


@pytest.mark.parametrize(
    ("line", "text", "expected"),
    [
        (f"configure primitive a {DUMMY} params stat=1", "", ("unknown-parameter", "a", "", 0)),
        (f"configure primitive web {DUMMY}", "", ("id-in-use", "web", "", 0)),
        ("configure group g web nosuch", "", ("unknown-resource", "g", "", 0)),
        ("resource stop nosuch", "", ("not-found", "nosuch", "", 0)),
        ("configure show nosuch", "", ("not-found", "nosuch", "", 0)),
        ("resource stop web --nosuch", "", ("usage", "", "", 0)),
        ("--nosuch", "", ("usage", "", "", 0)),
        ("configure erase", "", ("not-confirmed", "", "", 0)),
        ("resource cleanup", "", ("offline", "", "", 0)),
        ("configure load update none", "", ("not-read", "", "none", 0)),
        ("configure save none/f", "", ("not-written", "", "none/f", 0)),
        ("configure load update f", b"node a\nnode \0b\n", ("bad-text", "", "f", 2)),
        ("configure load update f", "<cib>\n<configuration>\n</cib>", ("bad-xml", "", "f", 3)),
        ("--cib f status", "<cib>\n<configuration>\n</cib>", ("bad-xml", "", "f", 3)),
        ("-f f", "status\n\nresource stop nosuch\n", ("not-found", "nosuch", "f", 3)),
        ("-f f", f"configure\nprimitive a {DUMMY}\n", ("uncommitted", "", "f", 0)),
        ("-f f", f"configure\nprimitive a {DUMMY}\nprimitive a {DUMMY}\n", ("id-in-use", "a", "f", 3)),
        ("-f f", f"status\nconfigure primitive a {DUMMY} params stat=1\n", ("unknown-parameter", "a", "f", 2)),
    ],
)
def test_one_problem(problems, line, text, expected):
    assert problems(line, text) == [expected]


def test_a_commit_in_a_script_points_at_the_lines_that_made_the_mistakes(problems):
    Path("more").write_text(f"\nprimitive c {DUMMY} params stat=1\n")
    script = f"configure\nprimitive a {DUMMY} params stat=1\nload update more\nlocation l nosuch 1: node1\ncommit\n"
    assert sorted(one[1:] for one in problems("-f f", script)) == [("a", "f", 2), ("c", "more", 2), ("l", "f", 4)]


def test_a_file_that_a_script_loads_keeps_its_own_lines(problems):
    Path("more").write_text("\n\nprimitiv a\n")
    assert problems("-f f", "configure load update more\n") == [("unknown-statement", "", "more", 3)]


@pytest.mark.parametrize("line", READERS)
def test_a_refusal_of_the_commit_has_its_diagnostic_and_place(problems, line):
    """Only the back end checks the length of an agent's environment."""
    text = f"primitive a {DUMMY}\nprimitive b {DUMMY} params state={'x' * 200_000}\n"
    assert problems(line, text) == [("too-long", "b", "f", 2)]


@pytest.mark.gate
def test_of_very_many_problems_the_first_are_listed(problems):
    found = problems("configure load update f", "nonsense\n" * 5_000)
    assert 100 < len(found) < 5_000
    assert (found[0][0], found[-1][0]) == ("unknown-statement", "more")


@pytest.mark.parametrize("line", ["resource stop password=hunter22", "configure location a web password=hunter22 1: x"])
def test_secrets_are_masked(run, line):
    code, _, err = run("--json", *line.split())
    assert code
    assert "hunter22" not in err
