"""A cleanup reaches the nodes one after the other, and no plan is made from half of it. None starves the DC."""

from __future__ import annotations

import pytest

from hashell.outcomes import Message
from hashelld.core.dc.cleanups import HELD_MAX_MS
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.wire.client import Cleanup
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.plans.steps import Calls, put, rest
from tests.sim.plans.unplannable import Slow
from tests.sim.scenarios.steps import say, settled


pytestmark = pytest.mark.gate
TWO = f"{web(WATCHED)}\nprimitive other Dummy {WATCHED}\nlocation here other 100: n1"


def under_cleanups(resource: str | None, every_ms: Millis = 200, plan_ms: Millis = 0) -> Trial:
    """A script cleans up without end. Unless plans are slow, the next one comes before n2 and n3 have answered."""
    trial = Trial(TWO)
    world = trial.world
    if plan_ms:
        world.planning = Slow(plan_ms)
    else:
        world.network.delay_ms |= {(NodeId("n1"), NodeId(node)): every_ms + 100 for node in ("n2", "n3")}

    def again() -> None:
        world.ask("n1", Cleanup(resource=resource and ResourceId(resource)))
        world.timeline.after(every_ms, again)

    again()
    world.run(1_000)
    trial.watch()
    return trial


@pytest.mark.parametrize(("number", "times"), [(0, 1), (1, 1), (0, 12)])
def test_a_group_stays_on_its_best_node_when_a_member_that_failed_everywhere_is_cleaned_up(
    number: int, times: int
) -> None:
    world = settled(3)
    home = [node for node in world.names if node != world.dc()][number]
    for node in world.names:
        world.host(node).agents.broken.add(("top", "start"))
    members = "primitive base ocf:heartbeat:Dummy\nprimitive top ocf:heartbeat:Dummy"
    put(world, f"{members}\ngroup both base top\nlocation home both 100: {home}")
    rest(world)
    for node in world.names:
        world.host(node).agents.broken.clear()
    calls = Calls(world)
    world.host(home).pause()
    say(world, "resource cleanup top")
    for _ in range(times - 1):
        world.ask(world.dc(), Cleanup(resource=ResourceId("top")))
    world.run(200)
    world.host(home).resume()
    rest(world)
    assert (calls.of(home, "base"), calls.of(home, "top")) == ([], ["start"])


@pytest.mark.parametrize(("resource", "plan_ms"), [(None, 0), ("other", 0), ("web", 0), ("web", 1_800)])
def test_a_stream_of_cleanups_does_not_keep_a_lost_node_from_being_fenced(resource: str | None, plan_ms: int) -> None:
    trial = under_cleanups(resource, plan_ms=plan_ms)
    trial.world.host("n2").power_cut()
    trial.world.until(lambda: trial.places("web") == "n3", 20_000, "web runs again")
    assert (trial.fenced(), trial.changes("other")) == (["reboot n2"], "")


@pytest.mark.parametrize("probe_ms", [10, pytest.param(7_000, marks=pytest.mark.slow)])
def test_a_resource_is_restarted_although_it_is_cleaned_up_faster_than_it_is_probed(probe_ms: Millis) -> None:
    trial = under_cleanups("web")
    trial.agents("n3").slow_ms["web", "monitor"] = probe_ms
    trial.agents("n2").let_die("web")
    trial.world.until(lambda: trial.places("web") == "n2", 25_000, "web runs again")
    assert not trial.fenced()


def test_a_stream_of_cleanups_does_not_hide_a_failed_stop() -> None:
    trial = under_cleanups(None)
    trial.agents("n2").broken.add(("web", "stop"))
    trial.configure("location away web -inf: n2", rest_ms=0)
    trial.world.until(lambda: trial.places("web") == "n3", 25_000, "web has moved")
    assert trial.fenced() == ["reboot n2"]


def beside_a_slow(operation: str, *cleaned: str) -> Trial:
    """`top` has failed everywhere. These are cleaned up while the DC is busy; `top` is repaired before the last."""
    trial = Trial(TWO)
    for node in trial.world.names:
        trial.agents(node).broken.add(("top", "start"))
    trial.slow("slow", operation, 200_000)
    trial.configure("primitive top Dummy meta keep-trying=false", rest_ms=10_000)
    trial.configure(f"primitive slow Dummy op {operation} interval=0 timeout=300s")
    for name in cleaned[:-1]:
        trial.world.ask("n1", Cleanup(resource=ResourceId(name)))
        trial.world.run(500)
    for node in trial.world.names:
        trial.agents(node).broken.clear()
    trial.world.ask("n1", Cleanup(resource=ResourceId(cleaned[-1])))
    return trial


@pytest.mark.parametrize(("operation", "within_ms"), [("start", 7_000), ("monitor", HELD_MAX_MS + 2_000)])
def test_the_last_of_many_cleanups_takes_effect_while_another_resource_is_slow(operation: str, within_ms: int) -> None:
    trial = beside_a_slow(operation, "top", *["other"] * 12, "top")
    trial.world.run(500)
    assert not trial.places("top")
    trial.world.until(lambda: bool(trial.places("top")), within_ms, "top runs")
    assert trial.changes("other") == "start n1"


def test_a_cleanup_that_waits_is_not_reported_as_done() -> None:
    trial = beside_a_slow("monitor", *["other"] * 12)
    for line, text in (
        ("resource cleanup other", "queued the cleanup of other on n1, n2, n3: it is repeated too often"),
        ("resource refresh other", "queued the refresh of other on n1, n2, n3: it is repeated too often"),
        ("resource cleanup web", "cleaned up web on n1, n2, n3"),
    ):
        trial.world.run(100)
        told = say(trial.world, line)
        assert isinstance(told, Message)
        assert told.text.startswith(text)


@pytest.mark.parametrize("operation", ["start", "monitor"])
def test_a_first_cleanup_never_waits_so_it_is_not_lost_with_the_dc(operation: str) -> None:
    trial = beside_a_slow(operation, *["other"] * 12, "top")
    trial.world.run(100)
    trial.world.host(trial.world.dc()).power_cut()
    trial.world.until(lambda: bool(trial.places("top")), 20_000, "top runs")
