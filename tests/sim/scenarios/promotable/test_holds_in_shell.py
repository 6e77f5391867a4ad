"""What the shell says about the hold of a lost primary, and that only `resource release` ends it."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.errors import Refused
from hashell.outcomes import Outcome, StatusReport
from hashell.run import run_line
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from tests.sim.scenarios.promotable.hold_steps import MONITORS, Database, after_failover
from tests.sim.scenarios.steps import leave


pytestmark = pytest.mark.gate

COMMANDS = (
    "undo",
    "configure rollback -2",
    "configure load replace {saved}",
    "configure load update {saved}",
    "apply {saved} --prune",
    "configure erase --nodes; configure load replace {saved}",
    "configure delete dbs --cascade; undo",
    "resource clear dbs; resource cleanup; resource cleanup dbs n2; resource refresh",
    "resource meta dbs set hold-lost-primary false",
    "configure rename dbs other; configure rename db data; configure rename other dbs",
    "cib commit earlier",
)


def commands_in(status: Outcome | None, label: str) -> list[str]:
    assert isinstance(status, StatusReport)
    return [one.command or one.advice for one in status.findings if one.label == label]


@pytest.mark.parametrize("lines", COMMANDS)
def test_no_other_command_ends_a_hold(lines: str, tmp_path: Path) -> None:
    cluster, saved = Database(meta=""), tmp_path / "saved.crm"
    cluster.shadows = FileShadows(tmp_path)
    cluster.world.cloned.add("data")
    cluster.run("resource meta dbs set hold-lost-primary true", f"configure save {saved}")
    session = cluster.session()
    for line in ("cib new earlier", "resource meta dbs delete hold-lost-primary"):
        run_line(session, line)
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.boot("n2")
    cluster.run(*lines.format(saved=saved).split("; "))
    assert (len(commands_in(cluster.run("status"), "HELD")), cluster.calls_on("n2")) == (1, [])


def test_the_dc_keeps_a_hold_whatever_a_shell_sends() -> None:
    cluster = after_failover()
    for line in ("configure delete hashell-held-db-on-n2", "node attribute n2 delete hashell-primary-db"):
        with pytest.raises(Refused, match="resource release"):
            cluster.run(line)
    cluster.world.committed("n1", Put(Node(id=NodeId("n2"), description="new")))
    with pytest.raises(Refused, match="First make sure"):
        run_line(cluster.session(yes=False), "resource release dbs n2")
    assert (cluster.held(), cluster.calls_on("n2")) == ("n2", [])


def test_a_held_node_can_be_deleted() -> None:
    cluster = after_failover()
    leave(cluster.world, "n2")
    cluster.run("configure delete n2 --cascade")
    assert cluster.held() == ""


def test_the_shell_foresees_the_hold_and_names_the_way_out() -> None:
    cluster = Database()
    for line in ("node fence n2 --dry-run", "simulate --node-fail n2", "cluster readiness"):
        assert "until you run: resource release dbs n2" in repr(cluster.run(line))
    assert "resource release" not in repr(cluster.run("node standby n2 --dry-run"))
    cluster = after_failover()
    assert commands_in(cluster.run("status"), "HELD") == ["resource release dbs n2"]
    for line in ("check", "cluster readiness", "resource why dbs n2", "resource move dbs n2 --dry-run"):
        assert "resource release dbs n2" in repr(cluster.run(line)), line
    with pytest.raises(Refused, match="resource release dbs n2"):
        cluster.run("failback")
    assert "when a primary runs again" in commands_in(cluster.run("resource stop dbs", "status"), "HELD")[0]


def test_postgresql_without_the_option_is_told_the_command() -> None:
    cluster = Database(meta="")
    cluster.configure(f"primitive db ocf:heartbeat:pgsqlms {MONITORS}")
    (command,) = commands_in(cluster.run("status"), "UNSAFE")
    assert commands_in(cluster.run(command, "status"), "UNSAFE") == []
    cluster.cut("n2")
    cluster.await_primary("n1")
    assert commands_in(cluster.run("status"), "HELD") == ["resource rebuild dbs n2"]


@pytest.mark.parametrize("setting", ["promotable false", "promoted-max 2", "globally-unique true"])
def test_the_option_is_refused_where_it_would_protect_nothing(setting: str) -> None:
    with pytest.raises(Refused, match="hold-lost-primary needs"):
        run_line(Database().session(yes=False), f"resource meta dbs set {setting}")
