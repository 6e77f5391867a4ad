"""What a move between Pacemaker and hashelld decides; tests/pacemaker/test_live_migration.py carries one out."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.config_files import Member
from hashell.configuration.files import as_xml
from hashell.errors import Refused, Usage
from hashell.language.lower import read_cib
from hashell.migration.live import record as records
from hashell.migration.live.nodes import MoveSnapshot, Nodes, missing, read_snapshot
from hashell.migration.live.record import MoveRecord
from hashell.migration.live.run import acts, turned
from hashell.migration.live.stacks import HASHELLD_STACK, PACEMAKER_STACK, Stack
from hashell.migration.live.steps import Move, steps_of, unwanted
from hashell.migration.live.targets import bound_resources, lasting_toml
from hashell.migration.membership import Membership, Peer, toml_of
from hashell.views.as_json import to_json
from tests.labs.worlds import SMALL
from tests.shell.memory import Shell


PLACES = {"web Started": ["node1"], "db Promoted": ["node2"]}


def record(**more: object) -> MoveRecord:
    return MoveRecord(to="hashelld", own="node1", members=(Member("node1", ("10.0.0.1",)),), **more)


def snapshot(node2: dict[str, bool] | None = None, **more: object) -> MoveSnapshot:
    """A cluster at rest, but for the state of node2 and these fields of the status."""
    status = Shell().session.status()
    nodes = tuple(replace(view, **node2 or {}) if view.node == "node2" else view for view in status.nodes)
    return MoveSnapshot(status=replace(status, nodes=nodes, **more), places=PLACES, attributes={}, troubles=())


def test_the_snapshot_is_that_of_status():
    shell = Shell()
    shell.client.fail("cache", "node2")
    shell.run("node status-attr node1 set pingd 100")
    outcome = shell.run("status")
    assert outcome is not None
    seen = read_snapshot(to_json(outcome))
    assert seen.online == {"node1", "node2", "node3"}
    assert seen.places["web Started"] == ["node1"]
    assert seen.attributes["node1"] == {"pingd": "100"}


@pytest.mark.parametrize(
    ("state", "told"),
    [
        ({}, ""),
        ({"blocked": ("db: no node may run it",)}, ""),
        ({"node2": {"online": False}}, "node2 is not online"),
        ({"node2": {"is_leaving": True}}, "node2 is leaving"),
        ({"phase": "executing"}, "the cluster is not idle: executing"),
        ({"fencing": ("node3 is being fenced",)}, "node3 is being fenced"),
        ({"dc": None}, "there is no DC with a quorum"),
    ],
)
def test_a_move_waits_for_a_cluster_that_is_fit(state: dict, told: str):
    assert missing(snapshot(**state), ("node1", "node2"), PLACES) == told


def test_only_the_nodes_that_are_waited_for_count_and_a_connection_stands_for_its_node():
    seen = snapshot({"online": False})
    assert missing(seen, ("node1",), PLACES) == ""
    assert missing(replace(seen, connected=frozenset({"node2"})), ("node1", "node2"), PLACES) == ""


@pytest.mark.parametrize(
    ("places", "told"),
    [
        ({"web Started": ["node1"]}, "db Promoted ran on node2, and now runs on no node"),
        ({**PLACES, "x Started": ["node1"]}, "x Started ran on no node, and now runs on node1"),
    ],
)
def test_what_is_not_as_it_was_is_named(places: dict[str, list[str]], told: str):
    assert missing(replace(snapshot(), places=places), ("node1", "node2"), PLACES) == told


class Asked(Nodes):
    """Nodes that answer with the cluster of this session."""

    def hashell(self, _stack: Stack, *words: str, **_how: object) -> str:
        session = self._session
        return to_json(Shell().run("status")).decode() if "status" in words else as_xml(session.applied().cib)


class Ready:
    """Software that has no objections of its own."""

    stack = PACEMAKER_STACK

    def obstacles(self, *_about: object) -> tuple[str, ...]:
        return ()


def test_no_move_begins_during_a_rolling_run():
    session = Shell("property hashell-rolling: run=1\n").session
    nodes = Asked(session, record().members, "node1")
    with pytest.raises(Refused, match=r"Nothing was changed.*\na rolling run is unfinished"):
        Move(session, nodes, record(), HASHELLD_STACK, Ready())._check()


def test_only_starts_of_what_ran_nowhere_are_accepted():
    changes = (
        {"verb": "start", "resource": "fence", "reason": "it is stopped"},
        {"verb": "start", "resource": "web", "reason": "it is stopped"},
        {"verb": "move", "resource": "db", "reason": "a better node"},
        {"verb": "fence", "nodes": ["node2"], "reason": "lost"},
    )
    assert [line.partition(":")[0] for line in unwanted(changes, PLACES)] == ["start web", "move db", "fence ['node2']"]


@pytest.mark.parametrize(
    ("text", "is_acting"),
    [
        ("primitive web Dummy", True),
        ("primitive web Dummy\nproperty maintenance-mode=true stonith-enabled=false", False),
        ("primitive web Dummy\nproperty maintenance-mode=true", True),
        ("property stonith-enabled=false", False),
    ],
)
def test_who_acts(text: str, is_acting: bool):
    assert acts(read_cib(text)[0]) is is_acting
    assert not acts(None)


def test_a_move_that_turns_round_stays_frozen():
    begun = record(original="<cib/>", frozen="<cib/>", places=PLACES, done=["check", "prepare", "freeze", "stop"])
    back = turned(begun, "pacemaker")
    assert back is not None
    assert (back.to, back.original, back.done) == ("pacemaker", "<cib/>", ["check", "freeze"])
    assert turned(begun, "hashelld") is begun
    assert turned(record(), "pacemaker") is None


def test_the_old_software_ends_before_the_new_one_starts():
    names = [step.name for step in steps_of(PACEMAKER_STACK, HASHELLD_STACK, ("node1",))]
    assert names == ["check", "prepare", "freeze", "stop", "start", "compare", "release"]


def test_what_needs_the_old_software_cannot_move():
    cib, _ = read_cib("primitive dlm ocf:pacemaker:controld\nprimitive web Dummy\nproperty have-watchdog=true")
    assert [text.partition(" ")[0] for text in bound_resources(cib)] == ["dlm:"]


@pytest.mark.world(SMALL)
def test_the_record_is_for_root_alone(tmp_path: Path):
    """Its folder is not: that gets hashelld.toml, too."""
    path = tmp_path / "hashell" / "move.json"
    assert records.load(path, MoveRecord) is None
    records.save(record(original="<cib/>"), path)
    assert [one.stat().st_mode & 0o777 for one in (path.parent, path)] == [0o755, 0o600]
    assert records.load(path, MoveRecord) == record(original="<cib/>")
    records.forget(path)
    path.write_text("{")
    with pytest.raises(Refused, match=r"move\.json: "):
        records.load(path, MoveRecord)


def test_files_are_not_taken_for_running_clusters():
    with pytest.raises(Usage, match=r"configure load replace cib\.xml"):
        Shell().run("cluster import pacemaker cib.xml")
    with pytest.raises(Usage, match="cluster export keepalived DIR"):
        Shell().run("cluster export keepalived")


def test_a_file_from_an_earlier_time_keeps_its_timers_and_quicker_ones_are_warned_of():
    peers = [Peer(name="node1", addresses=("10.0.0.1",))]
    quick, slow = (toml_of(Membership(source="", peers=peers, pause_ms=span), "node1") for span in (400, 6_600))
    assert lasting_toml(slow, "") == lasting_toml(slow, slow) == lasting_toml(quick, slow) == (slow, ())
    kept, (warning,) = lasting_toml(slow, quick)
    assert kept == quick
    assert "a shorter pause than corosync (6600 ms)" in warning
