"""Words that the schema of Pacemaker 3 has dropped are written in its way, or named with what replaces them."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.pacemaker.schemas import refusal_by_schema
from hashell.editing.upgrade.dropped import dropped, rewritten
from hashell.language.lower import read_cib
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.tree import Element, read_tree
from hashelld.cib.xml.write import configuration
from tests.labs.loopback import run_program


EMPTY = """<cib validate-with="pacemaker-{}" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes/><resources>{}</resources><constraints>{}</constraints></configuration><status/></cib>"""
DUMMY = "ocf:hashell:Dummy"
RULES = "rule 10: #uname eq node1 rule 20: defined x"


def said(schema: str, text: str) -> str:
    cib = read_xml(text) if text.startswith("<") else read_cib(text)[0]
    refusal = refusal_by_schema(Element("cib", {"validate-with": f"pacemaker-{schema}"}), cib)
    return repr(refusal)


@pytest.mark.gate
@pytest.mark.parametrize(
    ("schema", "tag", "ids"), [("3.9", "master", ["l"]), ("4.0", "clone", ["l-part-1", "l-part-2"])]
)
def test_a_file_gets_what_its_schema_takes(tmp_path: Path, schema: str, tag: str, ids: list[str]) -> None:
    file = tmp_path / "cib.xml"
    file.write_text(EMPTY.format(schema, "", ""))
    for text in (f"primitive s {DUMMY}\nms m s\nlocation l m {RULES} rule 30: defined y", f"location l m {RULES}"):
        run_program("hashell", "--cib", str(file), "--force", "configure", "load", "update", "-", text=text).ok()
    written = read_tree(file.read_text()).child("configuration")
    assert [one.tag for one in written.child("resources").children] == [tag]
    assert ('name="promotable" value="true"' in file.read_text()) == (tag == "clone")
    locations = written.child("constraints").children
    assert [one.get("id") for one in locations] == ids
    assert [rule.get("score") for one in locations for rule in one.children] == ["10", "20"]


def test_a_location_is_not_divided_if_another_object_has_the_id_of_a_part() -> None:
    text = f"primitive l-part-2 {DUMMY}\nlocation l l-part-2 {RULES}"
    cib = read_cib(text)[0]
    assert rewritten(cib) == (cib, ())
    assert "l: Pacemaker 3 does not take several rules" in said("4.0", text)


@pytest.mark.parametrize(
    ("text", "word", "successor"),
    [
        ("property stonith-action=poweroff", "stonith-action=poweroff", "stonith-action=off"),
        ("property crmd-transition-delay=1", "crmd-transition-delay", "use transition-delay"),
        ("property crmd-integration-timeout=1", "crmd-integration-timeout", "join-integration-timeout"),
        ("property crmd-finalization-timeout=1", "crmd-finalization-timeout", "join-finalization-timeout"),
        ("property remove-after-stop=true", "remove-after-stop", "nothing replaces it"),
        ("rsc_defaults restart-type=restart", "restart-type", "an order"),
        ("op_defaults can_fail=true", "can_fail", "on-fail=ignore"),
        ("op_defaults role_after_failure=Stopped", "role_after_failure", "on-fail"),
        ("node n:ping", "ping", "a member"),
        ("primitive a upstart:x", "upstart", "systemd"),
        ("primitive a nagios:x", "nagios", "OCF"),
        (f"primitive a {DUMMY} params state", "state without a value", 'state=""'),
        (f"primitive a {DUMMY}\nlocation l a rule 1: date spec moon=1", "moon", "nothing replaces it"),
        (EMPTY.format("4.0", '<bundle id="b"><rkt image="i"/></bundle>', ""), "rkt", "podman"),
        (EMPTY.format("4.0", '<bundle id="b"><docker image="i" masters="1"/></bundle>', ""), "masters", "promoted-max"),
    ],
)
def test_a_dropped_word_is_named_with_its_successor(text: str, word: str, successor: str) -> None:
    answer = said("4.0", text)
    assert word in answer.partition("does not take")[2]
    assert successor in answer
    assert "--upgrade" not in answer + said("3.9", text)


def test_the_same_words_are_allowed_elsewhere() -> None:
    text = f"primitive a {DUMMY} params restart-type=x moon=1 meta can_fail=x\nproperty stonith-action=off"
    assert list(dropped(configuration(read_cib(text)[0]))) == []


@pytest.mark.needs("/usr/share/pacemaker/pacemaker-3.7.rng")
def test_an_upgrade_is_advised_if_it_helps() -> None:
    text = f"primitive a {DUMMY} op monitor interval=1 role=Promoted"
    assert "It needs pacemaker-3.7. To get it: cibadmin --upgrade" in said("3.0", text)
