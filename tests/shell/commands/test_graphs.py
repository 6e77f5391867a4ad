"""Graphs of transitions and configurations: as text, in dot's language, and as .svg from graphviz."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashell.language.lower import read_cib
from hashell.outcomes import Listing, Message
from hashell.views.graphs.configuration import configuration_graph
from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot, quoted, to_dot
from hashell.views.graphs.transition import transition_graph
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.model.action import Action, ActionKind
from hashelld.model.constraint import Colocation
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.policy.graph import Transition
from tests.shell.memory import Shell


ROOT = Path(__file__).parents[3]


def run(operation: str, *after: int, node: str = "n1", resource: str | None = "a", reason: str = "") -> Action:
    return Action(
        kind=ActionKind.RESOURCE, node=node, resource=resource, operation=operation, after=after, reason=reason
    )


def event(operation: str, *after: int) -> Action:
    return Action(kind=ActionKind.PSEUDO, resource="g", operation=operation, after=after)


def text_of(*actions: Action) -> list[str]:
    return transition_graph(Transition(actions)).text.splitlines()


def configuration(text: str) -> Cib:
    cib, found = read_cib(text)
    assert not errors(found), found
    return cib


# Transitions.


def test_an_action_is_below_the_last_one_that_it_waits_for():
    assert text_of(
        run("stop", reason="because"),
        run("start", 0, node="n2"),
        run("stop", node="n3", resource="b"),
        run("start", 1, 2, node="n3"),
    ) == [
        "1  stop a on n1                 because",
        "2    start a on n2  after 1",
        "3  stop b on n3",
        "4    start a on n3  after 2, 3",
    ]


def test_redundant_dependencies_are_left_out():
    graph = transition_graph(Transition((run("stop"), run("start", 0), run("promote", 0, 1))))
    assert [(line.tail, line.head) for line in graph.lines] == [("a0", "a1"), ("a1", "a2")]


def test_events_are_removed_unless_that_needs_more_arrows():
    few = (run("stop"), event("stopped", 0), run("start", 1, node="n2"))
    assert text_of(*few) == ["1  stop a on n1", "2    start a on n2  after 1"]
    firsts = [run("stop", node=f"n{number}") for number in range(3)]
    thens = [run("start", 3, node=f"n{number}") for number in range(3)]
    graph = transition_graph(Transition((*firsts, event("stopped", 0, 1, 2), *thens)))
    assert len(graph.lines) == 6
    assert "stopped of g" in graph.text


def test_chains_of_events_are_removed():
    assert text_of(run("stop"), event("stopped", 0), event("start", 1), run("start", 2)) == [
        "1  stop a on n1",
        "2    start a on n1  after 1",
    ]


def test_nothing_to_do():
    assert text_of() == ["nothing to do"]


# For graphviz.


@pytest.mark.parametrize(
    ("text", "said"),
    [("a", '"a"'), ('a"b', r'"a\"b"'), ("a\\", r'"a\\"'), ("a\nb", r'"a\nb"'), ("a\x1b[1mb", '"a [1mb"'), ("", '""')],
)
def test_quoting(text: str, said: str):
    assert quoted(text) == said


def test_arrows_end_at_frames():
    inner = Frame(id="g", label="group g", spots=(Spot(id="a", label="a"), Spot(id="b", label="b")))
    drawing = Drawing(
        title="t",
        text="",
        frames=(Frame(id="c", label="clone c", frames=(inner,)), Frame(id="empty", label="empty")),
        spots=(Spot(id="z", label="z", note="last"),),
        lines=(
            Line(tail="c", head="z", label="inf"),
            Line(tail="g", head="a"),
            Line(tail="z", head="empty", style={"color": "red"}),
        ),
    )
    dot = to_dot(drawing)
    assert '"a" -> "z" [label="inf", ltail="cluster_0"]' in dot
    assert '"a" -> "a"\n' in dot
    assert '"z" -> "empty" [color="red", lhead="cluster_1"]' in dot
    assert "subgraph cluster_0_0 {" in dot
    assert '"z" [label="z", tooltip="last"]' in dot


# Configurations.


def test_a_colocation_without_a_score_is_shown_with_the_score_0_that_it_has():
    shell = Shell("primitive a ocf:test:Dummy\nprimitive b ocf:test:Dummy\nproperty stonith-enabled=false")
    bare = Colocation(id=ConstraintId("c"), resource=ResourceId("a"), with_resource=ResourceId("b"))
    shell.client.by_somebody_else(apply(shell.client.cib, (Put(bare),)))
    assert shell.run("configure show c").text.strip() == "colocation c 0: a b"
    assert shell.run("resource constraints a").rows == (("c", "colocation", "0", "a with b"),)
    assert [line.label for line in configuration_graph(shell.client.cib).lines] == ["0"]


EVERYTHING = """
node n1
node n2
primitive a ocf:test:Dummy
primitive b ocf:test:Dummy
primitive c ocf:test:Dummy
primitive d ocf:test:Dummy
primitive e ocf:test:Dummy
group g a b
clone cl c meta promotable=true
tag both d e
location l1 g 100: n1
location l2 d -inf: n2
location l3 e rule 50: #uname eq n2
location l4 cl rule $role=Promoted 0: pingd gt 3
colocation c1 inf: g cl:Promoted
colocation c2 -10: d e
colocation c3 inf: a d e
order o1 cl:promote g:start
order o2 Optional: d e
order o3 d e symmetrical=false
rsc_ticket t1 T: both
"""
AS_TEXT = """\
d  ocf:test:Dummy
    avoids n2 (-inf)  l2
    not with e (-10)  c2
e  ocf:test:Dummy
    prefers n2 (50)     l3
    after d (Optional)  o2
    after d (one way)   o3
group g
    prefers n1 (100)                l1
    with cl Promoted (inf)          c1
    after cl (start after promote)  o1
  a  ocf:test:Dummy
  b  ocf:test:Dummy
clone cl
    allows pingd gt 3 as Promoted (0)  l4
  c  ocf:test:Dummy
tag both  d e
    needs ticket T  t1

constraints with resource sets
  colocation c3 inf: a d e
"""


def test_a_configuration_as_text():
    assert configuration_graph(configuration(EVERYTHING)).text == AS_TEXT


def test_a_configuration_as_a_drawing():
    dot = to_dot(configuration_graph(configuration(EVERYTHING)))
    for said in (
        'label="group g"',
        'label="clone cl"',
        '"a" -> "b" [color="blue3"]',
        '"a" -> "c" [label="inf", color="darkgreen", style="dashed", ltail="cluster_0", lhead="cluster_1"]',
        '"d" -> "node n2" [label="-inf", color="red3", fontcolor="red3", arrowhead="tee"]',
        '"both" -> "ticket T"',
        '"d" -> "e" [label="Optional", color="blue3", style="dotted"]',
        '"e" -> "d" [label="inf", color="darkgreen", style="dashed"]',
    ):
        assert said in dot, dot


# The commands.


def test_configure_graph(tmp_path: Path):
    shell = Shell()
    found = shell.run("configure graph")
    assert isinstance(found, Listing)
    assert "prefers node1 (100)" in found.text
    path = tmp_path / "c.dot"
    said = shell.run(f"configure graph {path}")
    assert isinstance(said, Message)
    assert said.data == {"file": str(path)}
    assert path.read_text().startswith('digraph "configuration" {')


def hashell(tmp_path: Path, line: str) -> subprocess.CompletedProcess[str]:
    """Runs hashell with `tmp_path` as the only folder in PATH."""
    (tmp_path / "x.crm").write_text("node n1\nprimitive web ocf:heartbeat:Dummy\n")
    return subprocess.run(
        [sys.executable, "-m", "hashell", "--cib", "x.crm", *line.split()],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(ROOT), "PATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )


def dot_program(tmp_path: Path, body: str) -> None:
    program = tmp_path / "dot"
    program.write_text(f"#!/bin/sh\n{body}\n")
    program.chmod(0o755)


def test_graphviz_writes_svg_files(tmp_path: Path):
    dot_program(tmp_path, 'echo "<svg $1>"; while read -r line; do echo "$line"; done; echo "</svg>"')
    done = hashell(tmp_path, "configure graph x.svg")
    assert (done.returncode, done.stderr) == (0, "")
    assert (tmp_path / "x.svg").read_text().startswith('<svg -Tsvg>\ndigraph "configuration" {')


def test_a_dot_that_cannot_be_started_is_reported(tmp_path: Path):
    dot_program(tmp_path, "true")
    (tmp_path / "dot").chmod(0o644)
    done = hashell(tmp_path, "configure graph x.svg")
    assert (done.returncode, "dot cannot be started (Permission denied)" in done.stderr) == (1, True)


@pytest.mark.parametrize(
    ("body", "told"),
    [
        (None, "graphviz is not installed"),
        ('while read -r line; do :; done; echo "syntax error" >&2; exit 1', "dot failed: syntax error"),
    ],
)
def test_errors_of_graphviz_are_reported(tmp_path: Path, body: str | None, told: str):
    if body is not None:
        dot_program(tmp_path, body)
    done = hashell(tmp_path, "configure graph x.svg")
    assert done.returncode == 1
    assert told in done.stderr
    assert not (tmp_path / "x.svg").exists()
