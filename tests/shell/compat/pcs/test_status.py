"""What pcs prints of the state of a cluster, for scripts that read it."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Listing
from hashelld.cib.xml.tree import read_tree
from tests.shell.compat.pacemaker.scene import BUSY, MIXED
from tests.shell.compat.pcs.shown import by_original, check_transcript, pcs, recorded
from tests.shell.memory import Shell


@pytest.mark.gate
@pytest.mark.parametrize("name", ["status.txt", "queries.txt"])
def test_lines(name: str, tmp_path: Path, rewrite: bool):
    check_transcript(name, recorded(tmp_path, MIXED), rewrite=rewrite)


def test_status_xml_is_that_of_crm_mon(tmp_path: Path):
    text = pcs(recorded(tmp_path, MIXED), "status xml").ok().out
    assert "hashell" not in text, "who has written the file is not known"
    root = read_tree(text)
    resources = root.child("resources")
    assert root.tag == "pacemaker-result"
    assert resources is not None
    assert [one.get("id") for one in resources.all("resource")] == ["fencer", "vip", "off"]


def test_full_adds_and_hide_inactive_leaves_out(tmp_path: Path):
    file = recorded(tmp_path, MIXED)
    usual, full, active = (pcs(file, f"status {more}").ok().out for more in ("", "--full", "--hide-inactive"))
    assert "Failed Resource Actions:" in usual
    assert ["fail-count=3" in text for text in (usual, full)] == [False, True]
    assert ["Stopped (disabled)" in text for text in (usual, active)] == [True, False]


@pytest.mark.parametrize(
    ("name", "true", "false"),
    [("up", "starting", "started"), ("down", "stopping", "stopped"), ("vm", "migrating", "started"),
     ("dbs", "promoting", "promoted"), ("watched", "monitoring", "failed")],
)  # fmt: skip
def test_what_is_under_way_is_not_told_as_reached(name: str, true: str, false: str, tmp_path: Path):
    file = recorded(tmp_path, BUSY)
    codes = [pcs(file, f"status query resource {name} is-state {one}").code for one in (true, "pending", false)]
    assert codes == [0, 0, 2]


@pytest.mark.slow
@pytest.mark.needs("pcs", "crm_mon")
def test_pcs_prints_the_same(tmp_path: Path):
    file = recorded(tmp_path, MIXED)
    lines = (
        *("status nodes", "resource status", "resource status a", "resource status node=n1", "stonith status"),
        *("resource failcount show", "resource failcount show vip --full", "resource failcount show a node=n1"),
        "resource failcount show vip operation=monitor interval=10s",
    )
    for line, theirs in zip(lines, by_original((file, line.split()) for line in lines), strict=True):
        assert pcs(file, line).ok().out == theirs.ok().out, line


@pytest.mark.parametrize(
    ("line", "printed"),
    [
        ("quorum status", "Quorate:          Yes"),
        ("status quorum", "Total votes:      3"),
        ("status corosync", "Membership information"),
        ("cluster status", "partition with quorum"),
        ("status nodes", " Online: node1 node2 node3\n"),
        ("resource failcount show", "No failcounts"),
        ("resource list test:w --nodesc", "ocf:test:Web"),
        ("resource agents ocf:test", "Web"),
    ],
)
def test_on_a_cluster(line: str, printed: str):
    found = Shell().run(f"pcs {line}")
    assert isinstance(found, Listing)
    assert printed in found.text


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("resource list nosuch", "No resource agents matching the filter"),
        ("stonith list nosuch", "No stonith agents matching the filter"),
        ("resource agents ocf:nosuch", "No agents found for ocf:nosuch"),
        ("status wait soon", "'soon' is not a valid number of seconds"),
        ("cluster config --output-format=cmd", "keep a copy of hashelld.toml"),
    ],
)
def test_refusals(line: str, told: str):
    with pytest.raises(Refused, match=told):
        Shell().run(f"pcs {line}")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("resource show", "resource status"),
        ("resource show --hide-inactive", "resource status --hide-inactive"),
        ("resource show vip", "resource config vip"),
        ("resource show --full", "resource config"),
        ("resource --full", "resource config"),
        ("resource show --output-format=json", "resource config --output-format=json"),
        ("resource show --groups", "resource group list"),
        ("stonith show", "stonith status"),
        ("stonith show fencer", "stonith config fencer"),
        ("stonith show --full", "stonith config"),
    ],
)
def test_show_means_what_it_meant_in_old_versions(old: str, new: str, tmp_path: Path):
    file = recorded(tmp_path, MIXED)
    assert pcs(file, old).ok().out == pcs(file, new).ok().out
