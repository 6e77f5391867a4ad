"""What Pacemaker's commands answer for a CIB file. These tests need no Pacemaker to compare with."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from hashell.compat.pacemaker.run import run
from hashell.compat.run import Answer
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from tests.shell.compat.pacemaker.scene import BUSY, INHERITING, MIXED, VALUES, view_of


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return written(tmp_path, MIXED)


def written(folder: Path, scene: str) -> Path:
    path = folder / "cib.xml"
    path.write_text(text_of(written_view(view_of(scene), 7)))
    return path


def answer(file: Path, line: str) -> Answer:
    name, *words = line.split()
    return run("no-socket", name, tuple(words), str(file))


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("crm_resource --resource vip --locate", Answer("resource vip is running on: n1\n")),
        ("crm_resource --resource no --locate", Answer(err="crm_resource: Resource 'no' not found\n", code=105)),
        ("crm_failcount --resource vip --node n1 --query", Answer("scope=status  name=fail-count-vip value=3\n")),
        ("crm_verify --live-check", Answer()),
        (
            "cibadmin --query --xpath //rsc_location[@id='l']",
            Answer('<rsc_location id="l" rsc="vip" score="-INFINITY" node="n3"/>\n'),
        ),
    ],
)
def test_short_answers(file: Path, line: str, expected: Answer) -> None:
    assert answer(file, line) == expected


def test_the_status_as_text(file: Path) -> None:
    lines = {" ".join(line.split()) for line in answer(file, "crm_mon -1 -r").out.splitlines()}
    assert lines >= {
        "* Node n3: UNCLEAN (offline)",
        "* Online: [ n1 ]",
        "* vip (ocf:heartbeat:IPaddr2): FAILED n1",
        "* b (ocf:pacemaker:Dummy): Stopped (disabled)",
        "* off (ocf:pacemaker:Dummy): Started n2 (unmanaged)",
        "* Clone Set: dbs [db] (promotable):",
        "* Promoted: [ n1 ]",
    }


def test_the_status_as_xml(file: Path) -> None:
    root = ET.fromstring(answer(file, "crm_mon --output-as=xml").out)
    assert [node.get("name") for node in root.findall("nodes/node[@online='true']")] == ["n1", "n2"]
    assert [node.get("name") for node in root.findall(".//resource[@role='Promoted']/node")] == ["n1"]


@pytest.mark.parametrize(("words", "value"), VALUES.items())
def test_a_query_finds_the_value_that_holds(tmp_path: Path, words: str, value: str | None) -> None:
    found = answer(written(tmp_path, INHERITING), f"crm_resource {words}")
    assert (found.out, found.code) == (("", 105) if value is None else (f"{value}\n", 0))


def test_a_role_that_is_only_ordered_is_not_shown_as_reached(tmp_path: Path) -> None:
    busy = written(tmp_path, BUSY)
    root = ET.fromstring(answer(busy, "crm_mon --output-as=xml").out)
    assert {(one.get("id"), one.get("role")) for one in root.iterfind(".//resource[@active='true']")} == {
        *[("up", "Starting"), ("down", "Stopping"), ("vm", "Migrating"), ("watched", "Started")],
        *[("db", "Promoting"), ("db", "Unpromoted"), ("old", "Demoting"), ("w", "Started"), ("w", "Starting")],
    }
    assert "Promoted" not in answer(busy, "crm_mon -1").out
    assert answer(busy, "crm_resource -W -r db").out == "resource db is running on: n1\nresource db is running on: n2\n"


def test_permanent_attributes_are_shown_unless_a_transient_one_hides_them(tmp_path: Path) -> None:
    root = ET.fromstring(answer(written(tmp_path, BUSY), "crm_mon --output-as=xml").out)
    shown = {one.get("name"): one.get("value") for one in root.iterfind("node_attributes/node[@name='n1']/*")}
    assert shown == {"db-data-status": "LATEST", "master-db": "10", "rack": "2"}


def test_what_the_cluster_would_do(file: Path) -> None:
    summary = answer(file, "crm_simulate --live-check").out.partition("Transition Summary:")[2]
    assert " ".join(summary.split()).startswith("* Fence node ( n3 )")
