"""Adding and removing a remote node, what is refused, and how it is shown."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashelld.cib.edit import Delete
from hashelld.model.ids import NodeId
from hashelld.takeover.coverage import Coverage
from hashelld.wire.client import AgentAsk, AgentTold, ChangeQuorum, MakeCommit, Refused
from tests.sim.features.remote.steps import APP, REST_MS, Site
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import finish, leave, shots, shown_by, stand_alone, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

N3 = NodeId("n3")


def test_it_is_added_to_a_pair_which_stays_one_and_removed_again() -> None:
    site = Site(is_added=False)
    world = site.world
    site.rewrite(is_remote=True)
    assert "configure node n3:remote" in site.notices()
    site.configure("node n3:remote")
    world.run(5 * REST_MS)
    assert (shots(world), "n3 is configured, and is added once" in site.notices()) == ([], True)
    site.boot_remote()
    quorum = status_of(world, N3).quorum
    assert (quorum.two_node, quorum.voters, quorum.remotes) == (True, {"n1": 1, "n2": 1}, (N3,))
    assert (world.active_on(APP), site.notices(), site.notices(N3)) == ([N3], "", "")
    assert "n3 was added as a remote node" in site.told("history log")

    refused = world.answer("n1", MakeCommit(id="early", base=shown_by(world, "n1").version, edits=(Delete("node:n3"),)))
    assert "cannot be deleted: it is in the cluster" in str(refused)
    leave(world, N3)
    world.committed("n1", Delete("node:n3"))
    world.host(world.dc()).power_cut()
    stand_alone(world, next(name for name in site.full if world.host(name).is_powered))
    assert status_of(world, world.dc()).quorum.remotes == ()
    assert N3 not in {target for _, target in shots(world)}


def test_a_cluster_is_founded_without_it_and_then_accounts_for_it() -> None:
    world = SimWorld(3, remotes=1)
    world.boot("n1", "n2")
    configure(world)
    assert world.checkers.starts == []
    world.until(lambda: bool(world.checkers.starts))
    assert [target for _, target in shots(world)] == [N3]
    finish(world)


def test_it_needs_no_quorum_disk() -> None:
    site = Site(2, Mode.DISK)
    assert site.world.qdisk is not None
    sector, status = site.world.qdisk.sector(N3), status_of(site.world, N3)
    assert sector is None or not sector.node
    assert (status.quorum.votes, status.quorum.total, status.notices) == (3, 3, ())


def test_it_comes_back_with_a_damaged_store() -> None:
    site = Site()
    site.world.host(N3).disk.is_damaged = True
    site.world.host(N3).crash_daemon(restart_after_ms=100)
    finish(site.world)
    assert (site.story, shots(site.world), site.notices(N3)) == ([], [], "")


@pytest.mark.parametrize(
    ("is_remote_in_file", "line", "notice"),
    [(True, "node n3", "but not in the configuration"), (False, "node n3:remote", "lacks remote = true")],
)
def test_it_is_not_added_while_file_and_configuration_disagree(
    line: str, notice: str, *, is_remote_in_file: bool
) -> None:
    site = Site(is_added=False)
    site.rewrite(is_remote=is_remote_in_file)
    site.configure(line)
    site.boot_remote()
    quorum = status_of(site.world, "n1").quorum
    assert (quorum.two_node, len(quorum.voters), quorum.remotes) == (True, 2, ())
    assert not site.world.host(N3).agents.active()
    assert notice in site.notices()
    assert "is added once" not in site.notices()


def test_files_do_not_make_it_a_full_node() -> None:
    site = Site()
    site.rewrite(is_remote=False)
    for name in site.full:
        site.world.host(name).power_cut()
    site.world.run(5 * REST_MS)
    assert site.world.dcs() == []
    assert "makes n3 a full node, but in the cluster it is a remote node" in site.notices(N3)


def test_a_file_does_not_make_a_full_node_remote() -> None:
    site = Site()
    host = site.world.host("n2")
    founding = replace(host.settings.founding, votes={NodeId("n1"): 1}, two_node=False)
    host.settings = replace(host.settings, founding=founding, remotes=(host.name, N3))
    host.crash_daemon(restart_after_ms=100)
    finish(site.world)
    assert "makes n2 a remote node, but in the cluster it is a full node" in site.notices("n2")
    site.world.host("n1").power_cut()
    stand_alone(site.world, "n2")


@pytest.mark.parametrize(("line", "advice"), [("node n3", "cluster add n3"), ("node n2:remote", "add --remote n2")])
def test_a_commit_does_not_change_the_kind_of_a_member(line: str, advice: str) -> None:
    refused = Site().commit(line)
    assert isinstance(refused, Refused)
    assert advice in str(refused)


@pytest.mark.parametrize(
    ("wish", "reason"),
    [
        (ChangeQuorum(votes={N3: 1}), "n3 is a remote node"),
        (ChangeQuorum(tie_order=(N3,)), "n3 is a remote node"),
        (ChangeQuorum(arbiter=N3), "may run resources, so it cannot be the arbiter"),
    ],
    ids=["votes", "tie-breaker", "arbiter"],
)
def test_it_gets_no_part_in_a_quorum(wish: ChangeQuorum, reason: str) -> None:
    refused = Site().world.answer("n1", wish)
    assert isinstance(refused, Refused)
    assert reason in refused.text


def test_clones_run_on_it_and_fencing_devices_do_not() -> None:
    site = Site()
    site.world.cloned.add("copy")
    probed: set[str] = set()

    def note_probe(node, process, _rc) -> None:
        if node == N3:
            probed.add(process.instance)

    site.world.on_ended.append(note_probe)
    site.configure("primitive copy Dummy\nclone copies copy\nlocation near fencing inf: n3")
    site.told("resource refresh")
    site.world.run(REST_MS)
    there = next(view for view in status_of(site.world, "n1").nodes if view.node == N3)
    assert site.world.active_on("copy") == list(site.world.names)
    assert {"alpha", "copy"} <= probed
    assert "fencing" not in {done.resource for done in there.status.operations}


def test_the_shell_plans_as_the_dc_does() -> None:
    site = Site()
    assert "'actions': []" in site.told("simulate")
    leave(site.world, N3)
    site.world.run(REST_MS)
    assert f"['{APP}', 'n3', 'Started']" in site.told("simulate --node-up n3")


def test_shells_and_agents_on_it_change_attributes() -> None:
    site = Site()
    for words in ("crm_attribute -l forever -n disk -v fast", "attrd_updater -n load -U 3"):
        assert not isinstance(site.world.answer(N3, AgentAsk(tuple(words.split()), APP)), Refused)
    assert not site.told("node standby n3", N3).startswith("error")
    site.world.run(REST_MS)
    there = next(view for view in status_of(site.world, "n1").nodes if view.node == N3)
    assert (there.status.attributes["load"], site.story[0]) == ("3", "stop n3")
    assert "fast" in str(shown_by(site.world, "n1").cib.node(N3))


def test_the_document_of_cibadmin_gives_the_same_plan(tmp_path: Path) -> None:
    site, file = Site(), tmp_path / "cib.xml"
    file.write_text(answered(LiveCluster(site.session()), "cibadmin", ("--query",)).out)
    assert f"['{APP}', 'n3', 'Started']" in site.told(f"simulate {file}")


def test_pacemakers_commands_show_it_as_a_remote_node() -> None:
    site = Site()
    cluster = LiveCluster(site.session(N3))
    assert "* RemoteOnline: [ n3 ]" in answered(cluster, "crm_mon", ("-1",)).out
    lines = answered(cluster, "crm_mon", ("--output-as=xml",)).out.splitlines()
    assert ['type="remote"' in line for line in lines if "expected_up" in line] == [False, False, True]
    assert site.world.answer(N3, AgentAsk(("crm_node", "-p"))) == AgentTold(out="n1 n2 \n")
    assert site.world.answer(N3, AgentAsk(("crm_node", "-n"))) == AgentTold(out="n3\n")


@pytest.mark.parametrize(("full", "listed", "unfenceable"), [(2, "n1 n2", ["n3"]), (1, "n2", []), (1, "n1", ["n2"])])
def test_it_has_to_be_fenceable_and_the_only_full_node_need_not(full: int, listed: str, unfenceable: list[str]) -> None:
    site = Site(full)
    site.configure(f'primitive fencing stonith:fence_sim params pcmk_host_list="{listed}"')
    coverage = Coverage(shown_by(site.world, "n1").cib, status_of(site.world, "n1"))
    assert [cover.node for cover in coverage.unfenceable()] == unfenceable
