"""A recurring monitor reports between a cleanup and the next plan. The resource is probed all the same."""

from __future__ import annotations

import pytest

from hashell.session.session import Session
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.active import observed
from hashelld.wire.client import Cleanup
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import DATABASE, REST_MS, WATCHED, Trial, web


pytestmark = pytest.mark.gate


def cleaned_up(text: str, resource: str, node: str, meanwhile: str = "") -> Trial:
    """The plan waits for the answer of n3, which is paused until a monitor on the node has reported."""
    trial = Trial(text)
    world, lrm = trial.world, trial.world.daemon(node).node.machines.lrm
    trial.agents(node).slow_ms[resource, "monitor"] = 100
    world.run(REST_MS)
    trial.watch()
    world.until(lambda: any(call.node == node for call in trial.called("monitor")), REST_MS, "a monitor ends")
    (interval_ms,) = (one.interval_ms for one in lrm.table.of(ResourceId(resource)) if one.interval_ms)
    world.run(interval_ms - 80)
    world.host("n3").pause()
    world.ask("n1", Cleanup(resource=ResourceId(resource)))
    world.run(200)
    assert [one.interval_ms for one in lrm.table.of(ResourceId(resource))] == [interval_ms]
    trial.configure(meanwhile, rest_ms=0)
    world.host("n3").resume()
    return trial


@pytest.mark.parametrize("node", ["n1", "n2"])
@pytest.mark.parametrize("kind", ["primitive", "clone", "promotable"])
def test_it_is_probed_once_and_keeps_running(kind: str, node: str) -> None:
    text, resource = {
        "primitive": (web(WATCHED, node), "web"),
        "clone": (f"primitive web Dummy {WATCHED}\nclone webs web", "web"),
        "promotable": (f"{DATABASE}\nclone dbs db meta promotable=true", "db"),
    }[kind]
    trial = cleaned_up(text, resource, node)
    trial.world.run(REST_MS)
    assert sorted(call.node for call in trial.called("probe")) == ["n1", "n2", "n3"]
    assert not trial.changes(resource)
    trial.crash(resource, node)
    assert f"start {node}" in trial.changes(resource)


@pytest.mark.parametrize("node", ["n1", "n2"])
def test_a_later_change_of_its_parameters_restarts_it(node: str) -> None:
    trial = cleaned_up(web(f"params state=/a {WATCHED}", node), "web", node)
    trial.world.run(REST_MS)
    trial.configure(web(f"params state=/b {WATCHED}", node))
    assert trial.changes("web") == f"stop {node}, start {node}"


@pytest.mark.parametrize("is_at_once", [False, True])
@pytest.mark.parametrize("change", ["property stop-all-resources=true", "location away web inf: n3"])
@pytest.mark.parametrize("node", ["n1", "n2"])
def test_it_counts_as_active_until_its_stop_has_ended(node: str, change: str, *, is_at_once: bool) -> None:
    trial = cleaned_up(web(WATCHED, node), "web", node, change if is_at_once else "")
    trial.slow("web", "stop", 5_000)
    trial.world.run(1_000)
    trial.configure("" if is_at_once else change, rest_ms=1_000)
    situation = observed(Session(SimClient(trial.world, NodeId("n3"))).applied_view())
    (item,) = (one for one in situation.primitives() if one.base_id == "web")
    assert (item.pending, list(map(situation.node_id, item.active))) == ("stop", [node])
