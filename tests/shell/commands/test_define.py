"""`resource create`, `update` and `delete`, and what they share with `constraint` and `stonith`."""

from __future__ import annotations

import pytest

from hashell.errors import HashellError, Refused
from hashell.grammar.completion.complete import complete
from hashell.grammar.mistake import BadLine
from hashell.session.options import Options
from hashelld.model.resource import value_of
from tests.shell.memory import WEB, Shell


TIED = f"""{WEB}
primitive db ocf:test:Dummy
clone dbs db
order db-first Mandatory: dbs web
tag all web apps
"""


def ids(shell: Shell) -> set[str]:
    return {one.id for one in shell.client.cib.objects}


@pytest.mark.parametrize("words", ["", "meta priority=3 op monitor interval=7s", "--group apps"])
def test_a_new_resource_is_that_of_configure_primitive(words: str):
    ours, theirs = Shell(), Shell()
    said = ours.run(f"resource create shop ocf:test:Web port=81 {words}")
    theirs.run(f"configure primitive shop ocf:test:Web port=81 {words}")
    assert ours.client.cib == theirs.client.cib
    assert said.text.startswith("Added shop")
    assert said.effect.startswith("The cluster will now: start shop")


def test_a_group_that_does_not_exist_is_created():
    shell = Shell()
    assert "the new group store" in shell.run("resource create disk ocf:test:Dummy --group store").text
    assert shell.run("resource create db ocf:test:Dummy --group store").text == "Added db, as a member of store."
    assert shell.client.cib.find("store").members == ("disk", "db")


@pytest.mark.parametrize("value", ["a b", 'say "x"', "a=b", "meta", "# x", "a;b", "back\\slash", "$HOME"])
def test_a_value_is_stored_as_it_was_typed(value: str):
    shell = Shell()
    shell.run(f"resource create new ocf:test:Dummy 'fake={value}' --force")
    shell.run(f"resource update cache 'fake={value}' --force")
    assert [value_of(shell.client.cib.find(name).params, "fake") for name in ("new", "cache")] == [value, value]


def test_a_script_that_forces_a_resource_into_a_file_gets_a_monitor(run):
    assert run("--force", "resource", "create", "unit", "systemd:nginx")[0] == 0
    assert "op monitor" in run("configure", "show", "unit")[1]


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("resource create web ocf:test:Dummy --force", "web already exists. To change it: resource update web"),
        ("resource create apps ocf:test:Dummy", "already used by a group"),
        ("resource create new ocf:test:Nosuch", "is not installed"),
        ("resource create new ocf:test:Web prot=80", "has no parameter 'prot'"),
        ("resource create new ocf:test:Dummy --group web", "not a group"),
        ("resource create new ocf:test:Dummy clone", "makes no clone"),
        ("resource create new ocf:test:Dummy promotable meta notify=true", "makes no promotable"),
        ("resource update web prot=81", "has no parameter 'prot'"),
        ("resource update web op monitor timeout 30s", "at least one option"),
        ("resource update apps priority=3", "resource update apps meta NAME=VALUE"),
        ("resource update dbs fake=3", "resource update dbs meta NAME=VALUE"),
        ("resource delete apps", "also deletes cache and queue"),
        ("resource delete web", "also deletes db-first"),
        ("resource delete cache", "queue is later in the group apps, and may need cache"),
        ("resource create 1st ocf:test:Dummy", "not a valid resource id"),
        ("resource create new ocf:test:Web port = 80", "resource create new ocf:test:Web port"),
        ("resource create new ocf:test:Web op interval=5s", "resource create new ocf:test:Web op"),
        ("resource create new ocf:test:Web port=1 port=2", "resource create new ocf:test:Web port=1"),
        ("resource create new ocf:test:Web op monitor interval=5s port=81", "port is no option of an operation"),
        ("resource update web op monitr interval=5s", "does not support the operation 'monitr'"),
        ("constraint location web prefers score=5 node1", "is not a node|no resource or node"),
        ("constraint order web then apps then dbs", "constraint order set"),
    ],
)
def test_a_refusal_changes_nothing_and_does_not_name_pcs(line: str, text: str):
    shell = Shell(TIED)
    with pytest.raises(HashellError, match=text) as refusal:
        shell.run(line)
    assert "pcs" not in str(refusal.value)
    assert (shell.client.serial, shell.session.is_dirty) == (1, False)


def test_an_error_points_into_the_line_as_it_was_typed():
    with pytest.raises(Refused) as refusal:
        Shell().run("resource create new ocf:test:Web prot=80 secret=hunter2")
    line, marks = str(refusal.value).splitlines()[1:3]
    assert "resource create new ocf:test:Web prot=80" in line
    assert marks.index("^") == line.index("prot")
    assert "hunter2" not in str(refusal.value)


def test_a_question_does_not_call_deleted_what_only_changes():
    shell = Shell(f"{WEB}primitive db ocf:test:Dummy\norder o Mandatory: web db apps\n")
    with pytest.raises(Refused, match="This also deletes or changes o"):
        shell.run("resource delete db")


@pytest.mark.parametrize(
    ("stored", "typed", "interval"),
    [("role=Unpromoted", "", "11s"), ("", "role=Unpromoted", "11s"), ("", "role=Master", "10s")],
)
def test_an_update_finds_the_monitor_of_a_role_however_it_is_written(stored: str, typed: str, interval: str):
    monitors = f"op monitor interval=10s role=Promoted op monitor interval=11s {stored}"
    shell = Shell(f"{WEB}primitive db ocf:test:Dummy {monitors}\nclone dbs db meta promotable=true\n")
    shell.run(f"resource update db op monitor timeout=50s {typed} --force")
    timeouts = {one.option("interval"): one.option("timeout") for one in shell.client.cib.find("db").operations}
    assert timeouts == {"10s": None, "11s": None, interval: "50s"}


def test_a_location_that_prevents_a_move_is_deleted_with_the_verb_of_its_level():
    shell = Shell(f"{WEB}location never apps -inf: node2\n")
    planned = shell.run("resource move apps node2 --dry-run")
    assert [one.command for one in planned.obstacles] == ["constraint delete never"]


def test_the_last_fencing_device_names_the_command_that_lets_it_go():
    shell = Shell(f"{WEB}primitive power stonith:fence_dummy\nproperty stonith-enabled=true\n")
    with pytest.raises(Refused, match="configure property stonith-enabled=false"):
        shell.run("resource delete power")


@pytest.mark.parametrize("name", ["all", "'*'", "db-first", "node1"])
def test_only_resources_are_deleted_and_only_by_name(name: str):
    with pytest.raises(BadLine, match="no resource"):
        Shell(TIED).run(f"resource delete {name} --yes")


def test_an_update_keeps_what_it_does_not_name():
    shell = Shell()
    shell.run("resource update web op monitor timeout=50s meta priority=3")
    shell.run("resource update web op monitor on-fail=restart meta priority=")
    assert "op monitor interval=10s timeout=50s on-fail=restart" in (text := shell.run("configure show web").text)
    assert "port=80" in text
    assert "priority" not in text


@pytest.mark.parametrize("name", ["apps", "dbs"])
def test_groups_and_clones_have_meta_attributes(name: str):
    shell = Shell(TIED)
    assert shell.run(f"resource update {name} meta priority=3").text == f"Changed {name}."
    assert value_of(shell.client.cib.find(name).meta, "priority") == "3"


@pytest.mark.parametrize(
    ("name", "gone"),
    [("apps", "apps cache queue"), ("dbs", "dbs db db-first"), ("web", "web web-prefers-node1 db-first")],
)
def test_one_question_names_what_else_is_deleted(name: str, gone: str):
    shell = Shell(TIED, answers=True)
    before = ids(shell)
    shell.run(f"resource remove {name}")
    assert before - ids(shell) == set(gone.split())
    (question,) = shell.questions
    assert gone.split()[-1] in question


@pytest.mark.parametrize("words", ["web", "queue", "apps --cascade"])
def test_a_script_needs_no_confirmation_for_what_it_names(words: str):
    shell = Shell()
    assert "stop" in shell.run(f"resource delete {words}").effect
    assert words.split()[0] not in ids(shell)


def test_inside_configure_they_change_the_draft():
    shell = Shell()
    shell.enter("configure")
    for line in ("create new ocf:test:Dummy --group g", "update new meta priority=3", "delete apps"):
        assert "in the draft" in shell.run(f"resource {line}").text
    assert shell.client.serial == 1
    shell.run("commit")
    assert ids(shell) & {"new", "g", "apps", "cache"} == {"new", "g"}


@pytest.mark.parametrize("words", ["create new ocf:test:Dummy --group apps", "update web port=81", "delete apps"])
def test_undo_takes_them_back(words: str):
    shell = Shell(options=Options(yes=True))
    before = shell.client.cib
    shell.run(f"resource {words}")
    shell.run("undo -1")
    assert set(shell.client.cib.objects) == set(before.objects)


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("resource create new Dum", "ocf:test:Dummy"),
        ("resource create new ocf:test:Web ", "port="),
        ("resource create new ocf:test:Web port=1 ", "meta"),
        ("resource create new ocf:test:Web --group ", "apps"),
        ("resource update web op monitor ", "timeout="),
        ("resource update apps meta target-role=", "target-role=Stopped"),
        ("resource delete ", "apps"),
    ],
)
def test_tab_offers_the_next_word(line: str, offered: str):
    words = [one.text for one in complete(line, len(line), Shell().session)]
    assert offered in words
    assert "clone" not in words


def test_what_only_changes_its_place_is_not_told():
    shell = Shell(f"{WEB}primitive db ocf:test:Dummy\norder o Mandatory: web db apps\nlocation l db 5: node2\n")
    assert shell.run("constraint order delete db").text == "Changed o: apps starts only after web."


def test_a_group_is_not_defined_with_fewer_members_without_a_question():
    shell = Shell()
    with pytest.raises(Refused, match="cache and queue may end up on different nodes"):
        shell.run("configure update group apps cache")


def test_a_member_that_would_move_does_not_leave_its_group_without_a_question():
    shell = Shell(f"{WEB}location home apps 500: node2\nlocation away queue 100: node3\n")
    with pytest.raises(Refused, match="cache and queue may end up on different nodes"):
        shell.run("configure modgroup apps remove queue")


def test_a_file_has_no_dc(run):
    run("configure", "property", "stonith-enabled=false")
    assert "DC" not in run("cluster", "quorum")[1]


def test_the_name_of_a_unit_as_the_agent_gets_its_class_as_advice():
    with pytest.raises(Refused, match=r"for a unit, write systemd:shop\.service"):
        Shell().run("resource create shop shop.service")
