"""hashell's own commands take the forms of crmsh that cannot be misunderstood."""

from __future__ import annotations

import bz2
from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.configuration.lifetimes import lifetime_ms
from hashell.errors import HashellError, Refused
from hashell.files import Writing, read_file, write_file
from hashell.grammar.bind import call_at
from hashell.grammar.registry import all_commands
from hashell.grammar.spellings import SPELLINGS
from hashell.grammar.words import join
from hashelld.model.resource import value_of
from tests.shell.memory import WEB, Shell


TAGGED = f"{WEB}tag both: web apps\n"
SAME_CALL = {
    "configure commit force": "configure commit --force",
    "configure load xml update xml": "configure load update xml",
    "configure delete -f web": "configure delete web --force",
    "configure ptest nograph vv actions": "configure preview",
    "configure cib new trial withstatus empty": "cib new trial --empty",
    "co show": "configure show",
    "conf ra classes": "ra classes",
    "cluster wait-for-startup": "cluster wait_for_startup",
    "cluster init -q -n shop": "cluster init --name shop",
    "resource cleanup web force": "resource cleanup web",
    "resource stop both": "resource stop web apps",
    "site ticket grant east": "cluster ticket grant east",
    "status detail": "status full",
}
SAME_EFFECT = {
    "resource migrate web node2 PT2M": "resource move web node2 for 2min",
    "resource ban web P0Y0M0DT0H2M": "resource ban web for 2min",
    "resource move web force": "resource move web",
    "resource move web node2 forever": "resource move web node2 --keep",
    "resource param web set port=81": "resource param web set port 81",
    "node standby node2 reboot": "node standby node2 for reboot",
    "node standby node2 forever": "node standby node2",
    "configure show related:Dummy": "configure show cache queue",
    "configure show related:ocf:test:Web": "configure show web",
    "configure show type:ms": "configure show type:clone",
    "configure graph dot": "configure graph",
    "ra info Web ocf test": "ra info ocf:test:Web",
    "configure get_property -t no-quorum-policy": "configure get-property --value stonith-enabled",
    "cd conf": "cd configure",
}


@pytest.mark.parametrize("line", SAME_CALL)
def test_the_words_of_crmsh_give_the_same_call(line: str):
    session = Shell(TAGGED).session
    assert call_at(line, "", session) == call_at(SAME_CALL[line], "", session)


@pytest.mark.parametrize("line", SAME_EFFECT)
def test_the_form_of_crmsh_has_the_same_effect(line: str):
    assert Shell().run(line) == Shell().run(SAME_EFFECT[line])


def test_all_spellings_belong_to_commands():
    assert SPELLINGS.keys() <= {one.path for one in all_commands()}


@pytest.mark.parametrize("name", ["force", "forever", "reboot", "PT2M"])
def test_a_name_goes_before_a_word_of_crmsh(name: str):
    shell = Shell(f"{WEB}node {name}\n", nodes=("node1", "node2", "node3", name))
    shell.run(f"resource ban web {name}")
    assert shell.client.cib.find(f"cli-ban-web-on-{name}")
    assert call_at(f"cib new {name}", "", shell.session).arguments == (name,)


def test_a_unit_is_described_without_metadata():
    assert "It takes no parameters" in Shell().run("ra info systemd:nginx").text


def test_a_lifetime_counts_months_by_the_calendar():
    assert lifetime_ms("P1MT1H", 0) == (31 * 24 + 1) * 3_600_000
    assert lifetime_ms("P1Mx", 0) is None


def test_several_resources_stop_before_one_starts_again():
    shell = Shell()
    before = shell.client.cib
    shell.run("resource restart web apps")
    assert {value_of(shell.client.earlier[2].find(name).meta, "target-role") for name in ("web", "apps")} == {"STOPPED"}
    assert shell.client.cib == before


def test_a_restart_of_several_starts_none_that_was_stopped():
    shell = Shell()
    shell.run("resource stop apps")
    with pytest.raises(Refused, match="apps is stopped"):
        shell.run("resource restart web apps")


def test_yes_does_not_stand_for_cascade():
    with pytest.raises(Refused, match="--cascade"):
        Shell(f"{WEB}order first Mandatory: apps web\n", answers=True).run("configure delete apps --yes")


def test_a_stopped_resource_is_deleted_with_its_locations():
    shell = Shell()
    shell.run("resource stop web")
    assert "web-prefers-node1" in shell.run("configure delete web").text


@pytest.mark.parametrize("answer", [None, False, True])
def test_a_person_decides_on_the_deletion_of_what_others_depend_on(answer: bool | None):
    text = f"{WEB}primitive disk ocf:test:Dummy meta target-role=Stopped\norder first Mandatory: disk web\n"
    shell = Shell(text, answers=answer)
    if answer:
        shell.run("configure delete disk")
    else:
        with pytest.raises(Refused):
            shell.run("configure delete disk")
    assert (shell.client.cib.find("first") is None) == bool(answer)


@pytest.mark.parametrize("words", ["xml {}", "xml web {}", "web {}", "type:primitive and w* {}", "{} web"])
def test_the_file_of_save_may_stand_last(words: str, tmp_path: Path):
    Shell().run(f"configure save {words.format(tmp_path / 'saved')}")
    assert ("<primitive" if "xml" in words else "primitive web") in (tmp_path / "saved").read_text()


def test_a_score_attribute_may_begin_with_a_hash():
    shell = Shell()
    shell.run(join(["configure", "location", "fit", "web", "rule", "#health:", "defined", "#uname"]))
    assert shell.client.cib.find("fit").rules[0].score_attribute == "#health"


@pytest.mark.parametrize("agent", ["stonith::fence_test", "lsb::mail", "ocf::test:Dummy"])
def test_a_class_may_have_two_colons(agent: str):
    shell = Shell()
    shell.run(f"configure primitive more {agent} --force")
    assert str(shell.client.cib.find("more").agent) == agent.replace("::", ":")


def test_a_compressed_cib_is_read_and_stays_compressed(tmp_path: Path):
    shell, path = Shell(shadows=FileShadows(tmp_path / "own", tmp_path)), tmp_path / "pe-input-7.bz2"
    path.write_bytes(bz2.compress(shell.run("configure show xml").text.encode()))
    assert not shell.run(f"simulate {path}").files[0].error
    assert shell.run(f"cib import {path}").data["shadow"] == "pe-input-7"
    write_file(path, "<cib/>", Writing.REPLACE)
    assert bz2.decompress(path.read_bytes()) == b"<cib/>"
    path.write_bytes(path.read_bytes()[:-8])
    with pytest.raises(HashellError, match="cannot be decompressed"):
        read_file(str(path))


@pytest.mark.parametrize(
    ("line", "stored"),
    [
        ("stonith defaults update priority=5", "priority=5"),
        ("stonith op defaults update timeout=55s", "timeout=55s"),
        ("constraint location web rule date-spec minutes=0-30 seconds=5", "minutes=0-30"),
        ("constraint location web rule date in_range 2030-01-01 to duration days=3 minutes=90", "days=3"),
    ],
)
def test_the_forms_of_newer_pcs(line: str, stored: str):
    shell = Shell()
    shell.run(f"pcs {line}")
    assert stored in shell.run("configure show").text
