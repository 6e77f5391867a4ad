"""`cluster stop` and `cluster restart` of several nodes move nothing between them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from hashell.client.port import Ended
from hashell.errors import Failed, Refused
from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.cib.procedures import records_in
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, Request, SetAttribute
from hashelld.wire.leaving import LEAVING, LEAVING_MS
from hashelld.wire.log import Author
from tests.sim.checks.witness import runs_on
from tests.sim.configuration import device, watched
from tests.sim.machines.agents import Process
from tests.sim.modes import Mode
from tests.sim.scenarios.fencing.watchdog_steps import WATCHDOG
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on, say
from tests.sim.waits.machines import Client, Shell
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

CONFIGURATION = """
rsc_defaults resource-stickiness=1000
primitive web ocf:test:Dummy
primitive store ocf:test:Dummy
order store-first Mandatory: store web
location web-home web 10: n1
location store-home store 10: n2
"""
UP = ("start", "promote")


class Scene:
    """`web` runs on n1, where `db` is promoted, and after `store` on n2. `web` is slow to stop."""

    def __init__(self, folder: Path, nodes: int = 3, agent: str = "Silent", **options: Any) -> None:
        self.world = world = SimWorld(nodes, **options)
        self._folder = folder
        world.boot()
        world.run(5_000)
        fencing = watched() if world.watchdog else Put(device(world.names))
        world.committed("n1", fencing, *map(Put, read_cib(CONFIGURATION)[0].objects))
        add_database(world, agent=agent, notify=True)
        promote(world, "n1", 100)
        say(world, "n2", "crm_attribute -p -v 10")
        world.run(2_000)
        world.host("n1").agents.slow_ms["web", "stop"] = 1_000
        self.done: list[str] = []
        """The operations that have ended since."""
        world.on_ended.append(self._note)

    def shell(self, node: str = "n1") -> Shell:
        return Shell(self.world, Client(self.world, NodeId(node)), self._folder)

    def run(self, line: str, node: str = "n1") -> None:
        self.shell(node).run(line)
        self.world.run(6_000)

    def begun(self) -> list[str]:
        return [one for one in self.done if one.startswith(UP)]

    def is_as_before(self) -> bool:
        return [runs_on(self.world, "web"), runs_on(self.world, "store"), promoted_on(self.world)] == [
            ["n1"],
            ["n2"],
            ["n1"],
        ]

    def is_held(self) -> bool:
        cib = self.shell().session.applied().cib
        assert properties(cib).is_in_maintenance == bool(records_in(cib))
        return properties(cib).is_in_maintenance

    def _note(self, node: NodeId, process: Process, _rc: int | None) -> None:
        if process.operation in (*UP, "stop", "demote"):
            self.done.append(f"{process.operation} {process.instance} on {node}")


CLUSTERS = {
    "pair": {"nodes": 2},
    "three": {},
    "shrinking": {"nodes": 4, "mode": Mode.SHRINKING},
    "quorum-disk": {"nodes": 2, "mode": Mode.DISK},
    "watchdog": {"watchdog": WATCHDOG},
    "remote": {"nodes": 4, "remotes": 1},
}


@pytest.mark.parametrize("cluster", CLUSTERS)
def test_all_nodes_stop_in_order_and_nothing_starts(cluster: str, tmp_path: Path) -> None:
    scene = Scene(tmp_path, **CLUSTERS[cluster])
    scene.run("cluster stop --all")
    assert (scene.begun(), scene.world.running(), scene.world.resets) == ([], [], [])
    assert scene.done.index("stop web on n1") < scene.done.index("stop store on n2")
    assert all(host.is_powered and not host.agents.active() for host in scene.world.hosts.values())

    for host in scene.world.hosts.values():
        host.start_daemon()
    scene.world.run(10_000)
    assert (runs_on(scene.world, "web"), runs_on(scene.world, "store")) == (["n1"], ["n2"])


def test_services_go_straight_to_the_nodes_that_stay(tmp_path: Path) -> None:
    scene = Scene(tmp_path, 5)
    scene.world.host("n1").agents.slow_ms["web", "stop"] = 12_000
    scene.run("cluster stop n1 n2", "n5")
    assert sorted(one.split()[1] for one in scene.begun()) == ["store", "web"]
    assert not [one for one in scene.begun() if one.endswith(("n1", "n2"))]


@pytest.mark.parametrize("line", ["cluster stop n1 n2", "cluster stop n3 n1"])
def test_nothing_starts_on_a_node_that_is_left_without_quorum(line: str, tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.run(line)
    assert scene.begun() == []


def test_an_announcement_ends_without_its_shell(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.world.answer("n1", SetAttribute(node=NodeId("n3"), name=LEAVING, value="n1 n2 n3"))
    scene.world.run(LEAVING_MS - 5_000)
    assert (runs_on(scene.world, "web"), len(scene.world.running())) == ([], 3)
    scene.world.run(15_000)
    assert scene.is_as_before()


def test_a_node_that_ssh_does_not_reach_serves_again(tmp_path: Path) -> None:
    scene = Scene(tmp_path, 2)
    shell = scene.shell()
    shell.machines.unreachable.add("n2")
    with pytest.raises(Refused, match=r"n2: .*No route"):
        shell.run("cluster stop --all")
    scene.world.until(lambda: runs_on(scene.world, "web") == ["n2"], LEAVING_MS + 10_000)
    scene.run("cluster stop --all", "n2")
    assert scene.world.running() == []


def test_a_stop_that_fails_moves_nothing(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.world.host("n2").agents.broken.add(("store", "stop"))
    scene.run("cluster stop --all")
    assert (scene.begun(), scene.world.running()) == ([], ["n2"])  # It was fenced, and has booted.


def test_older_daemons_are_stopped_at_once(tmp_path: Path) -> None:
    scene = Scene(tmp_path, 2)
    scene.world.downgrade("n2", without=LEAVING)
    scene.run("maintenance on --wait; cluster restart n2; cluster wait")
    scene.run("maintenance off --wait")
    assert scene.shell().session.status().lacked_by[LEAVING] == ("n2",)
    scene.run("cluster stop --all")
    assert scene.world.running() == []


def test_the_primary_of_pgsql_is_demoted_after_its_standbys_have_stopped(tmp_path: Path) -> None:
    scene = Scene(tmp_path, 2, agent="pgsql")
    scene.run("cluster stop --all")
    assert [one for one in scene.done if " db" in one] == ["stop db on n2", "demote db on n1", "stop db on n1"]


def test_the_last_primary_of_redis_is_promoted_after_a_start_of_all_nodes(tmp_path: Path) -> None:
    scene = Scene(tmp_path, 2, agent="redis")
    say(scene.world, "n1", "crm_attribute --type crm_config --name db_REPL_INFO -s redis_replication -v n2")
    scene.run("node attribute n1 set master-db 102; node attribute n2 set master-db 101; cluster stop --all")
    for host in scene.world.hosts.values():
        host.start_daemon()
    scene.world.run(10_000)
    assert [one for one in scene.done if one.startswith("promote")][:1] == ["promote db on n2"]


@pytest.mark.parametrize(("cluster", "line"), [("pair", "--all"), ("watchdog", "n2 n1"), ("three", "--all --force")])
def test_a_restart_leaves_everything_running(cluster: str, line: str, tmp_path: Path) -> None:
    scene = Scene(tmp_path, **CLUSTERS[cluster])
    before = scene.world.daemon("n2")
    scene.run(f"cluster restart {line}")
    assert (scene.done, scene.world.resets, scene.is_held()) == ([], [], False)
    assert scene.world.daemon("n2") is not before


def test_a_restart_that_ssh_refuses_ends_its_maintenance(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    shell = scene.shell()
    shell.machines.unreachable.add("n2")
    with pytest.raises(Failed, match="n3 was not restarted"):
        shell.run("cluster restart --all")
    assert not scene.is_held()


def test_the_maintenance_lasts_until_a_daemon_is_back(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.world.host("n2").is_wanted = False
    with pytest.raises(Failed, match="n2 was restarted, but it has not joined"):
        scene.run("cluster restart --all")
    assert scene.is_held()
    scene.world.host("n2").is_wanted = True
    scene.run("cluster restart --all")
    assert (scene.done, scene.is_held()) == ([], False)


class Restricted(Client):
    """It sets attributes as a user with ACLs."""

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        if not isinstance(request, SetAttribute):
            return super().ask(request, timeout_ms)
        asked = self._world.ask(self._node, request, Author(user="ups", uid=1000, groups=("haclient",)))
        self._world.until(lambda: asked.answer is not None, timeout_ms, "the daemon answers")
        return asked.answer


def test_a_user_who_may_only_read_the_cluster_still_stops_its_daemons(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.run("configure role look read cib; configure acl_target ups look; configure property enable-acl=true")
    Shell(scene.world, Restricted(scene.world, NodeId("n1")), tmp_path).run("cluster stop --all")
    assert (scene.world.running(), scene.world.resets) == ([], [])


def test_no_daemon_is_restarted_while_one_would_refuse_its_files(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    shell, before = scene.shell(), scene.world.daemon("n1")
    shell.machines.answers["n2:check_files"] = Ended(code=78, err="hashelld: hashelld.toml:21: unknown key 'bogus'")
    with pytest.raises(Refused, match=r"n2 would not start again: .*unknown key 'bogus'"):
        shell.run("cluster restart --all")
    assert scene.world.daemon("n1") is before
    assert not scene.is_held()


def test_a_restart_has_a_preview_while_a_node_is_offline(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.run("cluster stop n3")
    before = scene.world.daemon("n1")
    scene.run("cluster restart --all --dry-run")
    assert scene.world.daemon("n1") is before


def test_a_maintenance_of_the_user_stays(tmp_path: Path) -> None:
    scene = Scene(tmp_path)
    scene.run("maintenance on; cluster restart --all")
    assert properties(scene.shell().session.applied().cib).is_in_maintenance
