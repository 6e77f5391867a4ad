"""One dependency gives the same answers, whether it is written as pairs, as a set, with a tag or with a template."""

import pytest
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.planning.obstacles.implied import implied_goals
from hashell.session.goals import Want
from hashelld.cib.diff import difference
from hashelld.cib.verify.configuration import verify
from hashelld.model.ids import NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from tests.build import configuration
from tests.shell.memory import NODES, Shell


BASE = """node node1
node node2
node node3
primitive pw stonith:fence_x params pcmk_host_list="node1 node2 node3"
rsc_template database ocf:test:Dummy
primitive fs ocf:test:Dummy
primitive db @database
primitive web ocf:test:Dummy
tag data db
"""
SPELLINGS = {
    "pairs": "order o Mandatory: fs db\norder p Mandatory: db web\n",
    "set": "order o Mandatory: fs db web\n",
    "tag": "order o Mandatory: fs data\n",
    "template": "order o Mandatory: fs database\n",
}


def loops(text: str) -> list[str]:
    return [one.message for one in verify(configuration(text)) if one.code == "order-loop"]


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_all_commands_know_the_dependency(spelling: str) -> None:
    text = BASE + SPELLINGS[spelling]
    shell = Shell(text + "location cli-ban-fs fs rule -inf: #uname ne node1")
    setup = Setup(
        electorate=Electorate(votes=dict.fromkeys(map(NodeId, NODES), 1)),
        timers=Timers(deadtime_ms=600, election_ms=100),
    )
    shell.client.status = replace(shell.client.status, setup=setup)
    (loss,) = shell.run("cluster readiness node1").losses
    assert {
        "tree": [one.name for one in shell.run("resource tree db").trees[0].needs],
        "constraints": [row[0] for row in shell.run("resource constraints db").rows[:1]],
        "advice": [one.advice for one in loss.services if one.service == "db"],
        "loops": loops(text + "order back db fs"),
    } == {
        "tree": ["fs"],
        "constraints": ["o"],
        "advice": ["run resource clear fs"],
        "loops": ["back closes a loop: start fs, then start db, then start fs"],
    }


@pytest.mark.parametrize(
    ("text", "row"),
    [
        ("order x fs db web pw", ("order", "Mandatory", "fs before db; db before web")),
        ("order x [ fs web ] db", ("order", "Mandatory", "fs or web before db")),
        ("order x Optional: fs data", ("order", "Optional", "fs before db")),
        ("colocation x inf: fs db web", ("colocation", "inf", "db with fs; web with db")),
        ("colocation x inf: ( fs db ) web", ("colocation", "inf", "db with web")),
        ("colocation x 0: db fs", ("colocation", "0", "db with fs")),
        ("tag t fs\ncolocation x inf: data t", ("colocation", "inf", "no effect on db")),
        ("location x data 5: node1", ("location", "5", "db on node1")),
        ("location x { fs db } 5: node1", ("location", "5", "db on node1")),
        ("location x /^d/ 5: node1", ("location", "5", "/^d/ on node1")),
        ("location x /!^w/ 5: node1", ("location", "5", "/!^w/ on node1")),
        ("group g db\nlocation x /^g/ 5: node1", ("location", "5", "/^g/ on node1")),
        ("rsc_ticket x site: fs database", ("rsc_ticket", "", "db needs ticket site")),
        ("group g db\nlocation x /^d/ 5: node1", None),
        ("location x /^w/ 5: node1\norder y fs web pw\nrsc_ticket z site: fs", None),
    ],
)
def test_every_kind_of_constraint_is_listed(text: str, row: tuple[str, ...] | None) -> None:
    assert Shell(BASE + text).run("resource constraints db").rows == ((("x", *row),) if row else ())


@pytest.mark.parametrize(
    "text",
    [
        "tag all fs db web\norder o fs all",
        "tag s fs db\ntag t db web\norder o s t",
        "tag t fs db\norder o t web\norder p db fs",
        "group g fs db meta ordered=false\norder o db fs",
        "order o [ fs data ] web\norder p web db",
        "order o fs data\norder p Optional: db fs",
        "order o fs:start data:start\norder p db:start fs:promote",
    ],
)
def test_these_are_no_loops(text: str) -> None:
    assert loops(BASE + text) == []


def test_a_loop_between_large_tags_is_told_once() -> None:
    text = "order o s t\norder p t s"
    for tag in "st":
        names = [f"{tag}{number}" for number in range(500)]
        text += "".join(f"\nprimitive {name} Dummy" for name in names) + f"\ntag {tag} {' '.join(names)}"
    assert loops(text) == ["p closes a loop: start s0, then start t0, then start s0"]


def test_only_a_new_loop_prevents_a_commit() -> None:
    stopped = "rsc_defaults target-role=Stopped\n"
    shell = Shell(BASE + stopped + "order entry web db\norder o fs data\norder back db fs")
    shell.run("configure delete entry")  # The search now enters the loop elsewhere, and tells it in other words.
    shell.run("configure rename back reverse")
    shell.run("configure order p web pw")
    assert shell.client.serial == 4
    with pytest.raises(Refused, match="q closes a loop"):
        shell.run("configure order q pw web")


@pytest.mark.parametrize("names", ["db fs", "fs db web", "data fs", "fs database", "( web db ) fs"])
def test_only_a_new_contradiction_prevents_a_commit(names: str) -> None:
    text = f"{BASE}rsc_defaults target-role=Stopped\ncolocation x inf: {names}\n"
    with pytest.raises(Refused, match="y forbids what x requires"):
        Shell(text).run("configure colocation y -inf: fs pw db")
    shell = Shell(f"{text}colocation again inf: {names}\ncolocation y -inf: db fs")
    shell.run("configure delete x")
    shell.run("configure rename y apart")
    shell.run("configure colocation z -inf: pw db")
    assert shell.client.serial == 4


@pytest.mark.parametrize("names", ["db fs", "( db ) ( fs )", "data fs", "database fs", "new fs\ntag new db"])
def test_a_colocation_is_a_goal_of_its_commit(names: str) -> None:
    before, after = configuration(BASE), configuration(f"{BASE}colocation x inf: {names}")
    goals = implied_goals(before, difference(before, after))
    assert [(one.want, one.resource) for one in goals] == [(Want.TOGETHER, "db")]
