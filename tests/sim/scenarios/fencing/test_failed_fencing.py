"""Fencing that fails, on the DC or on all nodes, and fencing that does not help."""

from __future__ import annotations

from itertools import pairwise

import pytest

from hashell.outcomes import Message
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from hashelld.wire.client import Cleanup, FenceNode
from hashelld.wire.self_check import AGENT
from tests.shell.memory import TestAgents, TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import CHANGES, DATABASE, Trial, web
from tests.sim.scenarios.steps import shots, status_of


pytestmark = pytest.mark.gate
N2, N3 = NodeId("n2"), NodeId("n3")


def refusing(trial: Trial, target: str, *callers: str) -> None:
    for node in callers:
        trial.agents(node).broken.add((target, "reboot"))


def unfenced(text: str) -> Trial:
    """n3 is lost, and no node can fence it."""
    trial = Trial(text)
    refusing(trial, "n3", "n1", "n2")
    trial.watch()
    trial.world.host("n3").power_cut()
    trial.world.run(10_000)
    return trial


def shell(trial: Trial, line: str) -> object:
    client, options = SimClient(trial.world, N2), Options(yes=True, wait_ms=100, tells_effects=True)
    return run_line(Session(client, options, agents=TestAgents(), programs=TestPrograms()), line).outcome


@pytest.mark.parametrize("is_by_hand", [False, True])
def test_the_only_member_that_can_use_the_device_fences_the_node(is_by_hand: bool) -> None:
    trial = Trial(web() + "property stonith-timeout=2s", nodes=4)
    trial.agents("n1").slow_ms |= {("n2", "reboot"): 600_000, ("n2", "status"): 600_000}
    trial.agents("n3").slow_ms["n2", "reboot"] = 200
    refusing(trial, "n2", "n3")
    if is_by_hand:
        trial.world.checkers.excused.add(N2)
        trial.world.answer("n1", FenceNode(N2))
    else:
        trial.world.host("n2").power_cut()
    trial.world.until(lambda: trial.places("web") == "n3", 20_000, "web is taken over")
    assert [by for by, _ in shots(trial.world)] == ["n1", "n3", "n3", "n4"]
    status = status_of(trial.world, "n1")
    assert (status.dc, [(one.by, one.ok) for one in status.fenced]) == ("n1", [("n4", True)])


def test_status_tells_the_failures_so_far_while_a_member_has_its_turn() -> None:
    trial = Trial(web())
    refusing(trial, "n2", "n1")
    trial.agents("n3").slow_ms["n2", "reboot"] = 5_000
    trial.world.host("n2").power_cut()
    for expected in (True, False):
        trial.world.run(4_000)
        notices = " ".join(status_of(trial.world, "n3").notices)
        assert ("waits for n3 to fence n2, which has failed so far (" in notices) == expected


def test_a_dc_that_never_had_the_agent_has_a_member_call_it() -> None:
    trial = Trial(web())
    trial.world.host("n1").equipment.take(AGENT, "stonith:fence_new")
    trial.configure("primitive power stonith:fence_new params pcmk_host_list=n2\nfencing_topology n2: power")
    trial.world.host("n2").power_cut()
    trial.world.until(lambda: trial.places("web") == "n3", 5_000, "web is taken over")
    assert shots(trial.world)[-1] == ("n3", "n2")


def test_the_next_member_tries_when_a_delegate_is_lost() -> None:
    trial = Trial(web(), nodes=5)
    refusing(trial, "n2", "n1")
    trial.agents("n3").slow_ms["n2", "reboot"] = 50_000
    trial.world.host("n2").power_cut()
    trial.world.until(lambda: ("n3", "n2") in shots(trial.world), 10_000, "n3 calls the device")
    trial.world.host("n3").power_cut()
    trial.world.until(lambda: bool(trial.places("web")), 10_000, "web is taken over")


@pytest.mark.parametrize("nodes", [2, 3])
def test_attempts_slow_down_and_a_repaired_device_is_used_in_half_a_minute(nodes: int) -> None:
    trial = Trial("primitive web Dummy\nlocation home web 100: n2", nodes)
    refusing(trial, "n2", *trial.world.names)
    trial.world.host("n2").power_cut()
    trial.world.run(115_000)
    began = [at for at, by, _, _ in trial.world.checkers.fencings if by == "n1"][::2]
    assert [round((then - first) / 1000) for first, then in pairwise(began)][2:] == [20, 30, 30]
    trial.agents("n3" if nodes == 3 else "n1").broken.clear()
    trial.world.until(lambda: bool(trial.places("web")), 35_000, "web is taken over")


def test_a_pause_holds_up_neither_a_stop_nor_a_confirmation() -> None:
    trial = unfenced(web(node="n3") + "primitive other Dummy\nlocation there other 100: n2")
    trial.world.run(36_000)
    trial.configure("primitive other Dummy meta target-role=Stopped", 2_000)
    assert (trial.places("other"), status_of(trial.world, "n1").phase) == ("", "waiting")
    trial.world.answer("n1", FenceNode(N3, confirm=True))
    trial.world.until(lambda: bool(trial.places("web")), 2_000, "web is taken over")


@pytest.mark.parametrize("line", ["node standby n2", "resource ban web n2", "resource param web set fake 2 --force"])
def test_a_healthy_service_stays_until_the_fencing_has_succeeded_and_the_command_says_so(line: str) -> None:
    trial = unfenced(web())
    foreseen, said = shell(trial, f"{line} --dry-run"), shell(trial, line)
    trial.world.run(10_000)
    assert trial.changes("web") == ""
    assert isinstance(said, Message)
    assert all("fencing of n3" in str(one) for one in (foreseen, said))
    assert "n3 has to succeed first" in str(shell(trial, "cluster readiness"))
    trial.agents("n2").broken.clear()
    trial.world.until(lambda: trial.changes("web").startswith("stop n2, start"), 35_000, "the change is carried out")


def test_a_promoted_instance_keeps_its_role_and_its_monitor_meanwhile() -> None:
    role = "location role dbs role=Promoted 5000:"
    trial = unfenced(f"{DATABASE}\nclone dbs db meta promotable=true notify=true\n{role} n2")
    trial.watch()
    trial.configure(f"{role} n1", 10_000)
    assert (trial.promoted(), trial.called(*CHANGES, "notify")) == (["n2"], [])
    assert sum(call.node == "n2" for call in trial.called("monitor")) > 5


@pytest.mark.parametrize(("nodes", "bad"), [(2, "n1"), (2, "n2"), (3, "n1")])
def test_a_node_whose_stop_fails_after_each_boot_is_left_off_and_then_not_fenced_again(nodes: int, bad: str) -> None:
    trial = Trial(nodes=nodes)
    world, host, good = trial.world, trial.world.host(bad), "n2" if bad == "n1" else "n1"
    trial.configure(f"primitive web Dummy\nlocation next web 50: {good}")
    host.agents.broken.update({("web", "start"), ("web", "stop")})
    trial.configure(f"location home web 100: {bad}", 0)
    for _ in range(3):
        world.until(lambda: not host.is_running, 20_000, "it is fenced")
        world.run(5_000)
        assert trial.places("web") == good
        notices = status_of(world, good).notices
        host.boot()
    assert trial.fenced() == [f"reboot {bad}", f"reboot {bad}", f"off {bad}"]
    assert any(f"node power {bad} on" in text for text in notices)
    world.run(10_000)
    world.host(world.dc()).crash_daemon(restart_after_ms=300)
    world.run(10_000)
    assert (len(trial.fenced()), good in trial.places("web")) == (3, False)
    assert any("resource cleanup web" in text for text in status_of(world, good).notices)
    host.agents.broken.clear()
    world.answer(good, Cleanup(None, None))
    world.run(5_000)
    assert (trial.places("web"), status_of(world, good).notices) == (bad, ())
