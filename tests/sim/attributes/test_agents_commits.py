"""What agents write into the configuration: it is merged with other commits, told apart, and never rolled back."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.errors import Refused as ShellRefused
from hashell.outcomes import Listing, Message, Outcome, Table
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.cib.values import values_of
from hashelld.core.log import COMPACT_AT
from hashelld.model.ids import NodeId
from hashelld.wire.client import AgentAsk, AgentTold, Committed, Conflict, GetHistory, HistoryIs, Refused
from tests.shell.memory import TestAgents
from tests.shell.patience import Hasty
from tests.sim.checks.witness import SimClient
from tests.sim.configuration import mark, with_attribute
from tests.sim.scenarios.promotable.role_steps import add_database, promote, say
from tests.sim.scenarios.steps import settled, shown_by, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

REPL_INFO = "crm_attribute --type crm_config --name db_REPL_INFO -s redis_replication -v"


class Cluster:
    """A simulated cluster with a shell on n1."""

    def __init__(self, nodes: int = 3) -> None:
        self.world: SimWorld = settled(nodes, stonith=False)
        self.session = Session(SimClient(self.world, NodeId("n1")), agents=TestAgents(), patience=Hasty())

    def run(self, line: str) -> Outcome | None:
        self.world.run(100)
        self.session.forget()
        return run_line(self.session, line).outcome

    def agent(self, line: str, resource: str = "db") -> None:
        assert isinstance(say(self.world, "n1", line, resource), Committed)

    def values(self, name: str) -> dict[str, str | None]:
        self.world.run(100)
        return {name: value for (_, name), value in values_of(shown_by(self.world, "n1").cib.find(name)).items()}

    def log(self, options: str = "") -> list[tuple[str, ...]]:
        table = self.run(f"history log --limit 1000 {options}")
        assert isinstance(table, Table)
        return [row[2:] for row in table.rows]

    def fail_over(self, to: str, old: str) -> None:
        self.agent(f"crm_master -N {to} -v 1001")
        self.agent(f"crm_master -N {old} -v -1000")
        self.agent(f"crm_attribute -l forever -N {to} -n has-copy -v newest")
        self.agent(f"{REPL_INFO} {to}")


@pytest.fixture
def cluster() -> Cluster:
    return Cluster()


def assert_n2_is_primary(cluster: Cluster) -> None:
    assert cluster.values("n2") == {"master-db": "1001", "has-copy": "newest"}
    assert cluster.values("n1") == {"master-db": "-1000"}
    assert cluster.values("redis_replication") == {"db_REPL_INFO": "n2"}


def test_a_rollback_takes_back_the_user_s_last_change_and_nothing_of_agents(cluster: Cluster) -> None:
    cluster.fail_over("n1", "n2")
    cluster.run("configure property batch-limit=5")
    cluster.run("node attribute n2 set rack 7")
    cluster.agent("crm_attribute -l forever -N n1 -n has-copy -D")
    cluster.fail_over("n2", "n1")
    said = cluster.run("configure rollback -2")
    assert isinstance(said, Message)
    names = "db_REPL_INFO, has-copy of n1, has-copy of n2, master-db of n1 and master-db of n2"
    assert said.notes == (f"Kept the values that agents wrote: {names}.",)
    assert_n2_is_primary(cluster)
    assert cluster.values("cib-bootstrap-options")["batch-limit"] == "5"


def test_a_rollback_to_the_time_before_agents_wrote_anything_leaves_their_values(cluster: Cluster) -> None:
    cluster.run("configure property batch-limit=5")
    cluster.fail_over("n2", "n1")
    cluster.run("configure rollback -2")
    assert_n2_is_primary(cluster)
    assert "batch-limit" not in cluster.values("cib-bootstrap-options")


def test_a_commit_is_reverted_although_agents_have_written_to_its_node_since(cluster: Cluster) -> None:
    cluster.run("node attribute n2 set rack 7")
    cluster.fail_over("n2", "n1")
    cluster.run("configure revert -1")
    assert_n2_is_primary(cluster)


@pytest.mark.parametrize("line", ["load replace {}", "load update {}", "load push {}", "apply {}", "apply {} --prune"])
def test_a_saved_file_does_not_bring_old_scores_back(cluster: Cluster, tmp_path: Path, line: str) -> None:
    cluster.fail_over("n1", "n2")
    cluster.run(f"configure save {tmp_path}/all.crm")
    cluster.agent("crm_attribute -l forever -N n1 -n has-copy -D")
    cluster.fail_over("n2", "n1")
    cluster.run("node attribute n2 set rack 7")
    said = cluster.run(f"configure {line.format(tmp_path / 'all.crm')} --force")
    assert isinstance(said, Message)
    assert "master-db of n1" in said.notes[0]
    assert_n2_is_primary(cluster)


def test_a_file_sets_scores_that_no_agent_has_written(cluster: Cluster, tmp_path: Path) -> None:
    for score in ("5", "10"):
        (tmp_path / "scores.crm").write_text(f"node n1 attributes master-db={score}\n")
        cluster.run(f"configure load update {tmp_path}/scores.crm")
        assert cluster.values("n1") == {"master-db": score}


def test_a_draft_is_undone_and_committed_after_agents_have_written_to_the_same_node(cluster: Cluster) -> None:
    cluster.session.enter("configure")
    cluster.run("node n2 attributes rack=7")
    cluster.run("node n1 attributes rack=8")
    cluster.fail_over("n2", "n1")
    for line in ("merge", "undo", "undo", "commit"):
        cluster.run(line)
    assert cluster.values("n1") == {"master-db": "-1000"}
    assert cluster.values("n2") == {"rack": "7", "master-db": "1001", "has-copy": "newest"}


@pytest.mark.parametrize("made_by", ["cib new later", "cib import {}/all.crm later"])
def test_a_shadow_is_committed_without_its_old_scores(cluster: Cluster, tmp_path: Path, made_by: str) -> None:
    cluster.session.shadows = FileShadows(tmp_path / "shadows")
    cluster.fail_over("n1", "n2")
    cluster.run(f"configure save {tmp_path}/all.crm")
    cluster.agent("crm_master -N n2 -v 990")
    cluster.run(made_by.format(tmp_path))
    cluster.run("node attribute n2 set rack 7")
    cluster.fail_over("n2", "n1")
    cluster.run("cib commit")
    assert cluster.values("n2") == {"rack": "7", "master-db": "1001", "has-copy": "newest"}


def test_agents_and_a_user_write_to_one_node_at_once_and_nothing_is_lost(cluster: Cluster) -> None:
    world = cluster.world
    before = shown_by(world, "n1")
    asked = [
        world.ask(node, AgentAsk(("crm_attribute", "-l", "forever", "-N", "n2", "-n", f"by-{node}", "-v", "1"), "db"))
        for node in world.names
    ]
    world.run(500)
    asked.append(world.commit("n3", with_attribute(before.cib, NodeId("n2"), "rack", "7"), base=before.version))
    late = world.commit("n3", with_attribute(before.cib, NodeId("n2"), "by-n1", "2"), base=before.version)
    world.run(500)
    assert [type(one.answer) for one in (*asked, late)] == [Committed] * 4 + [Conflict]
    assert cluster.values("n2") == {"by-n1": "1", "by-n2": "1", "by-n3": "1", "rack": "7"}


def test_the_log_shows_commits_of_agents_only_if_asked_and_names_their_resource(cluster: Cluster) -> None:
    before = cluster.log()
    cluster.agent("crm_master -N n2 -v 5", "db:0")
    cluster.agent("crm_attribute -N n2 -n rack -v 7", "")
    by_hand = (before[-1][0], "n1", "crm_attribute -N n2 -n rack -v 7")
    assert cluster.log() == [*before, by_hand]
    assert cluster.log("--agents") == [*before, ("agent of db", "n1", "crm_master -N n2 -v 5"), by_hand]


def test_a_shell_cannot_pass_its_commit_off_as_an_agent_s(cluster: Cluster) -> None:
    asked = cluster.world.commit("n1", mark("hidden"), commit="agent-n1-x-1/db")
    cluster.world.run(500)
    assert isinstance(asked.answer, Refused)


def test_agents_push_no_version_of_a_user_out_of_the_history() -> None:
    cluster = Cluster(1)
    cluster.run("configure property batch-limit=5")
    cluster.run("node attribute n1 set rack 7")
    before = cluster.log()
    cluster.session.enter("configure")
    cluster.run("property batch-limit=6")
    for score in range(2 * COMPACT_AT):
        cluster.world.ask("n1", AgentAsk(("crm_master", "-v", str(score)), "db"))
        cluster.world.run(20)
    cluster.world.host("n1").crash_daemon(restart_after_ms=100)
    cluster.world.run(5_000)
    everything = cluster.world.answer("n1", GetHistory(1_000, with_agents=True))
    assert isinstance(everything, HistoryIs)
    assert len(everything.entries) < COMPACT_AT
    cluster.run("commit")
    cluster.session.enter("")
    assert cluster.log()[:-1] == before
    change = cluster.run("history diff -2")
    assert isinstance(change, Listing)
    assert "rack=7" in change.text
    assert "master-db" not in change.text
    cluster.run("configure rollback -3")
    assert cluster.values("n1") == {"master-db": str(2 * COMPACT_AT - 1)}
    assert cluster.values("cib-bootstrap-options")["batch-limit"] == "5"


def test_a_revert_is_refused_if_an_agent_has_changed_the_same_value_since(cluster: Cluster) -> None:
    cluster.run("node attribute n2 set master-db 7")
    cluster.agent("crm_master -N n2 -v 1001")
    with pytest.raises(ShellRefused, match="n2 was changed again"):
        cluster.run("configure revert -1")


@pytest.mark.parametrize("words", ["-N n2 -D", "-N n2 -v off -l reboot", "-N n3 -v on", "-v on -l reboot"])
def test_only_the_command_of_an_agent_may_cross_a_procedure(words: str) -> None:
    cluster, line = Cluster(), f"crm_attribute -n standby {words}"
    cluster.run("node standby n2")
    cluster.run("configure property hashell-rolling: rolling-node=n2")
    cluster.world.run(100)
    told = say(cluster.world, "n1", line, resource="")
    assert isinstance(told, AgentTold)
    assert (told.code, "it is the turn of n2" in told.err) == (1, True)
    assert "rolling" not in repr(say(cluster.world, "n1", line))


@pytest.mark.parametrize("waits_for_commit", [True, False])
def test_a_monitor_that_waits_for_a_dc_has_not_failed(*, waits_for_commit: bool) -> None:
    """pgsql repeats `crm_attribute` until the survivor of a pair has fenced its peer. Other timeouts count."""
    world = settled(2)
    add_database(world)
    promote(world, "n1", 100)
    agents = world.host("n1").agents
    agents.slow_ms["n2", "reboot"] = 30_000
    world.host("n2").power_cut()
    world.run(3_000)
    agents.slow_ms["db", "monitor"] = 60_000
    for _ in range(20):
        world.run(1_000)
        if waits_for_commit:
            assert isinstance(say(world, "n1", "crm_attribute -l forever -N n2 -n data -v DISCONNECT"), Refused)
    del agents.slow_ms["db", "monitor"]
    world.run(30_000)
    own = next(view.status for view in status_of(world, "n1").nodes if view.node == "n1")
    assert [one.operation for one in own.failures] == ([] if waits_for_commit else ["monitor"])
