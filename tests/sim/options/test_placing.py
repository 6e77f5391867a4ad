"""Cluster properties and node attributes that decide whether resources run, and where."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from hashelld.wire.client import AgentAsk
from tests.sim.machines.daemon import WALL_MS
from tests.sim.options.trial import WATCHED, Trial, outcomes, services, web
from tests.sim.scenarios.steps import status_of


pytestmark = pytest.mark.gate


@outcomes("property", {"maintenance-mode=false": ("stop n2, start n2", True), "maintenance-mode=true": ("", False)})
def test_maintenance_mode(setting: str, expected: tuple[str, bool]) -> None:
    trial = Trial(web(WATCHED))
    trial.configure(f"property {setting}")
    trial.crash("web", "n2")
    assert (trial.changes("web"), bool(trial.called("monitor"))) == expected


@outcomes("node", {"maintenance=false": ("stop n2, start n2", True), "maintenance=true": ("", False)})
def test_maintenance_of_a_node(setting: str, expected: tuple[str, bool]) -> None:
    trial = Trial(web(WATCHED))
    trial.configure(f"node n2 attributes {setting}")
    trial.crash("web", "n2")
    assert (trial.changes("web"), bool(trial.called("monitor"))) == expected


@outcomes("node", {"standby=off": "n2", "standby=on": "n3"})
def test_standby(setting: str, expected: str) -> None:
    trial = Trial(web())
    trial.configure(f"node n2 attributes {setting}")
    assert trial.places("web") == expected


@outcomes("property", {"stop-all-resources=false": "n2", "stop-all-resources=true": ""})
def test_stop_all_resources(setting: str, expected: str) -> None:
    trial = Trial(web())
    trial.configure(f"property {setting}")
    assert trial.places("web") == expected


@outcomes("property", {"symmetric-cluster=true": "n1", "symmetric-cluster=false": "", "symmetric_cluster=false": ""})
def test_symmetric_cluster(setting: str, expected: str) -> None:
    trial = Trial(f"property {setting}\n{web()}node n2 attributes standby=on\nnode n3 attributes standby=on")
    assert trial.places("web") == expected


@outcomes("property", {"cluster-name=north": "n1", "cluster-name=south": "n2"})
def test_cluster_name(setting: str, expected: str) -> None:
    rule = "location north web rule inf: #cluster-name eq north and #uname eq n1"
    assert Trial(f"property {setting}\n{web()}{rule}").places("web") == expected


@outcomes("property", {"start-failure-is-fatal=true": 1, "start-failure-is-fatal=false": 3})
def test_start_failure_is_fatal(setting: str, expected: int) -> None:
    trial = Trial(f"property {setting}")
    trial.agents("n2").broken.add(("web", "start"))
    trial.configure(web("meta migration-threshold=3"))
    assert [call.node for call in trial.called("start")] == ["n2"] * expected + ["n3"]


@outcomes(
    "property",
    {
        "placement-strategy=default": [2, 2, 2],
        "placement-strategy=utilization": [1, 3, 2],
        "placement-strategy=minimal": [1, 5, 0],
        "placement-strategy=balanced": [0, 0, 6],
    },
)
def test_placement_strategy(setting: str, expected: list[int]) -> None:
    """How many of six resources run on nodes with room for one, five and twenty."""
    nodes = "node n1 utilization cpu=1\nnode n2 utilization cpu=5\nnode n3 utilization cpu=20"
    trial = Trial(f"property {setting}\n{nodes}\n{services(6, 'utilization cpu=1')}")
    counts = [len(trial.agents(node).active()) for node in ("n1", "n2", "n3")]
    assert counts == expected


def health(trial: Trial, colours: str) -> str:
    """Where `web` runs while its node has each of these colours."""
    found = []
    for colour in colours.split():
        trial.world.answer("n2", AgentAsk(("attrd_updater", "-n", "#health-disk", "-U", colour), "web"))
        trial.world.run(2_000)
        found.append(trial.places("web"))
    return " ".join(found)


@outcomes(
    "property",
    {
        "node-health-strategy=none": "n2 n2 n2",
        "node-health-strategy=migrate-on-red": "n2 n2 n3",
        "node-health-strategy=only-green": "n2 n3 n3",
        "node-health-strategy=progressive": "n2 n2 n3",
        "node-health-strategy=progressive node-health-green=-60": "n3 n2 n3",
        "node-health-strategy=progressive node-health-yellow=-60": "n2 n3 n3",
        "node-health-strategy=progressive node-health-red=-40": "n2 n2 n2",
        "node-health-strategy=custom node-health-red=0 node-health-yellow=-60": "n2 n3 n2",
    },
)
def test_node_health(setting: str, expected: str) -> None:
    assert health(Trial(f"property {setting}\n{web()}"), "green yellow red") == expected


@outcomes("property", {"node-health-base=0": "", "node-health-base=200": "n2"})
def test_node_health_base(setting: str, expected: str) -> None:
    others = "node n1 attributes standby=on\nnode n3 attributes standby=on"
    trial = Trial(f"property node-health-strategy=progressive node-health-red=-150 {setting}\n{web()}{others}")
    assert health(trial, "red") == expected


@outcomes("meta", {"allow-unhealthy-nodes=false": "n3", "allow-unhealthy-nodes=true": "n2"})
def test_allow_unhealthy_nodes(setting: str, expected: str) -> None:
    assert health(Trial(f"property node-health-strategy=migrate-on-red\n{web(f'meta {setting}')}"), "red") == expected


@outcomes(
    "property",
    {"stop-orphan-resources=true": 0, "stop-orphan-resources=false": 1, "stop-removed-resources=false": 1},
)
def test_stop_orphan_resources(setting: str, expected: int) -> None:
    trial = Trial(f"property {setting}\nprimitive web Dummy")
    trial.delete("web")
    assert len(trial.places("web").split()) == expected


@outcomes(
    "property",
    {"stop-orphan-actions=true": False, "stop-orphan-actions=false": True, "cancel-removed-actions=false": True},
)
def test_stop_orphan_actions(setting: str, *, expected: bool) -> None:
    trial = Trial(f"property {setting}\n{web(WATCHED)}")
    trial.configure(web())
    trial.watch()
    trial.world.run(2_000)
    assert bool(trial.called("monitor")) is expected


@outcomes("property", {"remove-after-stop=false": True, "remove-after-stop=true": False})
def test_remove_after_stop(setting: str, *, expected: bool) -> None:
    """Does the node remember the stop?"""
    trial = Trial(f"property {setting}\n{web()}")
    trial.configure("node n2 attributes standby=on")
    status = status_of(trial.world, "n1")
    history = next(node.status.operations for node in status.nodes if node.node == "n2")
    assert any((result.resource, result.operation) == ("web", "stop") for result in history) is expected
    assert trial.places("web") == "n3"


@pytest.mark.parametrize("night", ["property night: {} stop-all-resources=true", "rsc_defaults {} target-role=Stopped"])
def test_a_rule_in_a_set_takes_effect_on_time(night: str) -> None:
    """Nothing but the time changes, and no cluster-recheck-interval has to pass."""
    trial = Trial(web())
    soon = datetime.fromtimestamp((WALL_MS + trial.world.timeline.now) // 1_000 + 6, UTC)
    trial.configure(night.format(f"rule date gt {soon:%Y-%m-%dT%H:%M:%SZ}"))
    assert trial.places("web") == "n2"
    trial.world.run(4_000)
    assert trial.places("web") == ""
