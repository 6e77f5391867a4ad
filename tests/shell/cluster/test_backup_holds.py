"""A restore keeps the holds of the old stores. It leaves out those of the backup, which may hide the primary."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.programs import LocalPrograms
from hashell.cluster.backup.holds import OldCluster, old_cluster
from hashell.cluster.backup.survey import Machine
from hashell.cluster.backup.words import about_agents, about_hold
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.holds import CURRENT, LOST, held_nodes, last_primaries, with_marks
from hashelld.core.effects import Persist
from hashelld.io.store import FILE_NAME, Store
from hashelld.model.resource import value_of
from hashelld.wire.log import Entry, Founding
from tests.io.build import CLOCK
from tests.io.stored.steps import ELECTORATE, run, version
from tests.shell.cluster.backups import sample, with_configuration


DATABASE = "primitive db ocf:heartbeat:pgsqlms\nclone dbs db meta promotable=true hold-lost-primary=true\n"
SAVED = read_cib(f"node n1 attributes master-db=1001 rack=1\nnode n2 attributes master-db=1000\n{DATABASE}")[0]
FAILED_OVER = with_marks(
    read_cib(f"node n1 attributes rack=2\nnode n2 attributes master-db=1001\n{DATABASE}")[0],
    {("db", "n1"): LOST, ("db", "n2"): CURRENT},
)
REBUILT = with_marks(FAILED_OVER, {("db", "n2"): CURRENT})
BACKUP = replace(with_configuration(sample(), SAVED), made_ms=1000, version=str(version(1, 3)))


def store(folder: Path, cib: Cib, epoch: int, at_ms: int = 2000, cluster: str = "first") -> None:
    entry = Entry(
        version=version(1, epoch), change=Founding(cluster, ELECTORATE, cib), previous="", document="", at_ms=at_ms
    )
    made = Store(str(folder), CLOCK)
    run(made, Persist(token=1, entries=(entry,)))


def found_in(folder: Path, *, has_daemon: bool = False) -> OldCluster:
    machines = {name: Machine(states=(str(folder / name),), has_daemon=has_daemon) for name in ("n1", "n2")}
    runner = Runner(own="n1", probes=LocalPrograms(), programs=LocalPrograms)
    return old_cluster(BACKUP, machines, lambda place, script: runner.read(place, script, rights=Rights.LOGIN))


def held(folder: Path, *, has_daemon: bool = False) -> list[str]:
    return [one.node for one in found_in(folder, has_daemon=has_daemon).holds(SAVED)]


def test_a_restore_names_the_holds_that_it_leaves_out() -> None:
    backup = with_configuration(sample(), FAILED_OVER)
    assert "was held on n1, which is not restored" in about_agents(backup, ())
    assert about_agents(backup, OldCluster(FAILED_OVER).holds(SAVED)) == ""


def test_the_newest_store_tells_the_hold_the_primary_and_the_scores(tmp_path: Path) -> None:
    store(tmp_path / "n1", SAVED, 4, at_ms=9000)  # Its clock was ahead.
    store(tmp_path / "n2", FAILED_OVER, 5)
    old = found_in(tmp_path)
    cib = old.applied_to(SAVED)
    assert (held_nodes(cib, "dbs"), last_primaries(cib, "dbs")) == (("n1",), ("n2",))
    assert [value_of(node.attributes, "master-db") for node in cib.nodes] == [None, "1001"]
    assert value_of(cib.nodes[0].attributes, "rack") == "1"
    (hold,) = old.holds(SAVED)
    assert "resource rebuild dbs n1" in about_hold(hold)
    assert "resource release dbs n1" in about_hold(hold)


def test_a_hold_that_has_ended_does_not_come_back(tmp_path: Path) -> None:
    store(tmp_path / "n1", REBUILT, 6)
    store(tmp_path / "n2", FAILED_OVER, 5)
    assert held(tmp_path) == []


@pytest.mark.parametrize(("epoch", "expected"), [(2, []), (3, ["n1"])], ids=["older", "unchanged"])
def test_a_store_counts_unless_it_is_older_than_the_backup(tmp_path: Path, epoch: int, expected: list[str]) -> None:
    store(tmp_path / "n2", FAILED_OVER, epoch, at_ms=500)
    assert held(tmp_path) == expected


def test_the_stores_from_before_an_earlier_restore_give_way(tmp_path: Path) -> None:
    store(tmp_path / "n1/before-restore-1", FAILED_OVER, 9)
    store(tmp_path / "n2", REBUILT, 1, at_ms=3000, cluster="second")
    assert held(tmp_path) == []


@pytest.mark.parametrize("has_daemon", [False, True])
def test_an_interrupted_restore_finds_what_it_has_set_aside(tmp_path: Path, *, has_daemon: bool) -> None:
    store(tmp_path / "n2/before-restore-1", REBUILT, 4)
    store(tmp_path / "n2/before-restore-2", FAILED_OVER, 5)
    store(tmp_path / "n2", Cib(), 1, at_ms=3000, cluster="second")
    assert held(tmp_path, has_daemon=has_daemon) == ["n1"]


def test_absent_and_damaged_stores_stop_nothing(tmp_path: Path) -> None:
    assert (found_in(tmp_path).applied_to(SAVED), found_in(tmp_path).unread) == (SAVED, ())
    store(tmp_path / "n1", SAVED, 6)
    store(tmp_path / "n2", FAILED_OVER, 5)
    (tmp_path / "n1" / FILE_NAME).write_bytes(b"damaged" * 1000)
    (unread,) = found_in(tmp_path).unread
    assert unread.startswith("The store of n1 cannot be read")
    assert held(tmp_path) == ["n1"]
