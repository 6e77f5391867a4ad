"""The level `constraint`."""

from __future__ import annotations

import json

import pytest

from hashell.errors import Refused, Usage
from hashell.grammar.completion.complete import complete
from hashell.grammar.mistake import BadLine
from hashell.outcomes import Message, Planned
from tests.shell.memory import WEB, Shell


MORE = f"""{WEB}
primitive db ocf:test:Dummy
primitive vip ocf:test:Dummy
primitive pg ocf:test:Dummy
clone pgs pg meta promotable=true
tag both: db vip
"""
MEANINGS = {
    "location c db 100: node1": "db prefers node1 (100)",
    "location c db -5: node1": "db avoids node1 (-5)",
    "location c db inf: node1": "db runs on node1 whenever possible",
    "location c db -inf: node1": "db never runs on node1",
    "location c db 0: node1": "db may run on node1 (0)",
    "location c both -inf: node1": "db and vip never run on node1",
    "location c /^d/ 5: node1": "each resource that matches /^d/ prefers node1 (5)",
    "location c pgs role=Promoted -inf: node1": "the promoted pgs never runs on node1",
    "location c pgs rule $role=Promoted 50: rack eq a": "the promoted pgs prefers nodes where rack eq a (50)",
    "location c db rule -inf: not_defined up or up lt 1": "db never runs on nodes where not_defined up or up lt 1",
    "location c db rule ping: defined ping": "db prefers nodes where defined ping, by their ping",
    "location c db rule 5: password eq sesame77": 'db prefers nodes where password eq "******" (5)',
    "colocation c inf: db web": "db runs only where web runs",
    "colocation c -inf: db web": "db never runs where web runs",
    "colocation c 50: db web": "db prefers to run where web runs (50)",
    "colocation c -50: db web": "db prefers not to run where web runs (-50)",
    "colocation c inf: vip pgs:Master": "vip runs only where the promoted pgs runs",
    "colocation c inf: db web vip": "web runs only where db runs; vip runs only where web runs",
    "colocation c inf: db web node-attribute=dc": "db runs only where web runs; nodes with the same dc count as one",
    "colocation c inf: db:Stopped web": "db as Stopped is colocated with web as Started (inf)",
    "order c Mandatory: db web": "web starts only after db",
    "order c Optional: db web": "web starts after db, if both are due (optional)",
    "order c Serialize: db web": "db and web never start or stop at the same time",
    "order c pgs:promote vip:start": "vip starts only after pgs has been promoted",
    "order c vip:stop pgs:demote symmetrical=false": "pgs is demoted after vip has stopped; the reverse is not ordered",
    "order c Mandatory: [ db vip ] web": "web starts only after db or vip",
    "rsc_ticket c site: db loss-policy=fence": "db needs the ticket site; without it, its node is fenced",
}
CHANGES = (
    "location db prefers node2=5 node3=2",
    "location db avoids node3",
    "location db rule score=-INFINITY rack eq b",
    "location add mine db node2 -100",
    "location remove web-prefers-node1",
    "colocation add db with web",
    "colocation add vip with master pgs -INFINITY id=apart",
    "colocation set db vip web setoptions score=50",
    "order db then web",
    "order promote pgs then start vip kind=Optional",
    "order set db vip web",
    "ticket add site db loss-policy=freeze",
    "remove web-prefers-node1",
)


def offered(line: str) -> list[str]:
    return [one.text for one in complete(line, len(line), Shell(MORE).session)]


@pytest.mark.parametrize("statement", MEANINGS)
def test_a_constraint_is_put_into_words(statement: str):
    assert Shell(f"{MORE}{statement}\n").run("constraint").told[-1] == ("c", MEANINGS[statement])


DATED = {
    "rule -inf: #uname eq node1 and date lt 2001-01-01": " (expired)",
    "rule -inf: date gt 2999-01-01": " (not yet in effect)",
    "rule -inf: #uname eq node1 and date lt 2999-01-01": "",
    "rule -inf: #uname eq node1 or date lt 2001-01-01": "",
    "rule -inf: date lt 2001-01-01 rule 5: defined rack": "",
    "rule -inf: date spec hours=3": "",
}


@pytest.mark.parametrize("line", ["constraint", "constraint location", "resource constraints db"])
@pytest.mark.parametrize("rules", DATED)
def test_a_constraint_whose_time_is_over_or_has_not_come_is_marked(line: str, rules: str):
    meaning = Shell(f"{MORE}location c db {rules}\n").run(line).rows[-1][-1]
    assert "".join(mark for mark in set(DATED.values()) if meaning.endswith(mark)) == DATED[rules]


@pytest.mark.parametrize("words", CHANGES)
def test_a_change_is_that_of_pcs(words: str):
    ours, theirs = Shell(MORE), Shell(MORE)
    assert ours.run(f"constraint {words} --yes").data["changed"]
    theirs.run(f"pcs constraint {words}")
    assert ours.client.cib == theirs.client.cib


def test_the_answer_says_what_the_constraint_means_and_what_follows():
    said = Shell().run("constraint location web avoids node1")
    assert isinstance(said, Message)
    assert "Added location-web-node1--INFINITY: web never runs on node1." in said.text
    assert "move web from node1" in said.effect
    assert not said.notes


def test_a_user_is_asked_before_a_service_would_run_nowhere():
    shell = Shell(answers=False)
    before = shell.client.cib
    with pytest.raises(Refused, match="Nothing was done"):
        shell.run("constraint location web avoids node1 node2 node3")
    assert "web" in shell.questions[0]
    assert shell.client.cib == before


def test_a_dry_run_shows_the_plan():
    shell = Shell()
    planned = shell.run("constraint location web avoids node1 --dry-run")
    assert isinstance(planned, Planned)
    assert planned.transition.actions
    assert shell.client.serial == 1


def test_wrong_words_get_the_usage_without_the_name_of_pcs():
    with pytest.raises(Usage, match=r"usage: constraint order \[ACTION\] RESOURCE then") as caught:
        Shell().run("constraint order web")
    assert "pcs" not in str(caught.value)
    with pytest.raises(BadLine, match="no resource or node 'wbe'"):
        Shell().run("constraint order cache then wbe")


@pytest.mark.parametrize(
    ("line", "ids"),
    [
        *(
            (line, "web-prefers-node1 o")
            for line in ("constraint", "constraint list", "constraints", "constraint show")
        ),
        *((line, "o") for line in ("constraint order", "constraint order show", "constraint ref db")),
        ("constraint location show resources web", "web-prefers-node1"),
        ("constraint location config nodes", "web-prefers-node1"),
        ("constraint location config nodes node2 node1", "web-prefers-node1"),
        ("constraint location show nodes node2", ""),
        ("constraint colocation", ""),
    ],
)
def test_the_list_can_be_narrowed(line: str, ids: str):
    assert [row[0] for row in Shell(f"{MORE}order o db vip\n").run(line).rows] == ids.split()


def test_it_works_on_a_file_and_alone_it_opens_no_prompt(run):
    assert run("constraint", "colocation", "add", "db", "with", "web")[0] == 0
    code, out, _err = run("constraint", "--json")
    assert (code, json.loads(out)["rows"][0]["what"]) == (0, "db runs only where web runs")
    assert "db runs only where web runs" in run("constraint")[1]


def test_inside_configure_a_change_goes_into_the_draft():
    shell = Shell()
    shell.enter("configure")
    shell.run("primitive new ocf:test:Dummy")
    assert "in the draft" in shell.run("constraint order new then web").text
    shell.run("constraint delete web-prefers-node1")
    assert shell.client.serial == 1
    shell.run("commit")
    assert [one.id for one in shell.client.cib.constraints] == ["order-new-web-mandatory"]


def test_only_cd_enters_the_level():
    shell = Shell()
    shell.run("constraint")
    assert shell.session.level == ""
    shell.run("cd constraint")
    shell.run("order web then cache")
    assert len(shell.run("list").rows) == 2


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("constraint colocation ", "add set delete"),
        ("constraint colocation add db ", "with"),
        ("constraint colocation add db with Promoted pg", "pg pgs"),
        ("constraint colocation add db with web ", "INFINITY -INFINITY 100 id="),
        ("constraint order db ", "then"),
        ("constraint order promote pgs ", "then"),
        ("constraint order db then web kind=O", "kind=Optional"),
        ("constraint location db ", "prefers avoids rule"),
        ("constraint location db prefers node1 ", "node2 node3"),
        ("constraint location db prefers node1=1", "node1=100"),
        ("constraint delete ", "web-prefers-node1"),
        ("pcs constraint order db ", "then"),
    ],
)
def test_tab_leads_through_the_words(line: str, words: str):
    assert offered(line) == words.split()
