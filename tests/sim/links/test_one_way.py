"""Both sides of a one-way link lose each other at the same time, so a fencing delay decides who wins."""

from __future__ import annotations

import pytest

from hashelld.config.timers import OFFERED_TIMERS, TIMER_KEYS
from hashelld.model.duration import parse_duration
from hashelld.model.ids import Millis
from tests.sim.machines.network import MESSAGES, PLANES
from tests.sim.scenarios.steps import finish, pair, say, settled, shots
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def pair_with(timers: str) -> SimWorld:
    spans = {f"{key}_ms": parse_duration(getattr(OFFERED_TIMERS[timers], key)) or 0 for key in TIMER_KEYS}
    return settled(2, timers=spans | {"restart_grace_ms": max(3_000, spans["deadtime_ms"])})


@pytest.mark.parametrize("timers", ["lan", "standard", "vm", "cloud"])
@pytest.mark.parametrize("protected", ["n1", "n2"])
@pytest.mark.parametrize("is_deaf", [True, False])
@pytest.mark.parametrize("planes", [PLANES, (MESSAGES,)], ids="+".join)
def test_the_delay_decides_whichever_node_hears_nothing(
    timers: str, protected: str, planes: tuple[str, ...], *, is_deaf: bool
) -> None:
    world, other = pair_with(timers), "n2" if protected == "n1" else "n1"
    world.boots_fenced = False
    say(world, f"resource param fencing set pcmk_delay_base {protected}:1500ms --force")
    world.run(2_000)
    world.cut_way(*((other, protected) if is_deaf else (protected, other)), planes)
    world.run(12 * world.deadtime_ms + 2_000)
    assert shots(world) == [(protected, other)]
    finish(world, within_ms=300_000)


@pytest.mark.parametrize("timers", ["lan", "standard", "cloud"])
@pytest.mark.parametrize("phase_ms", [0, 37, 71, 143])
def test_a_short_one_way_loss_costs_nothing(timers: str, phase_ms: Millis) -> None:
    world = pair_with(timers)
    lost = world.timeline.watch("note peer.lost")
    world.run(phase_ms)
    world.cut_way("n1", "n2")
    world.run(OFFERED_TIMERS[timers].pause_ms - 50)
    world.heal()
    world.run(3 * world.deadtime_ms)
    assert not lost


@pytest.mark.parametrize(("planes", "is_dc_deaf"), [(PLANES, True), (PLANES, False), ((MESSAGES,), True)])
@pytest.mark.parametrize("line", ["pcmk_delay_base 0", "pcmk_delay_base 2s"])
def test_without_a_delay_that_decides_only_one_node_fences(planes, is_dc_deaf, line) -> None:
    """If only the DC's messages stand still, no answers come either. That is a cut in both directions."""
    world = pair_with("lan")
    world.boots_fenced = False
    say(world, f"resource param fencing set {line} --force")
    dc, member = pair(world)
    world.cut_way(*((member, dc) if is_dc_deaf else (dc, member)), planes)
    world.run(30_000)
    assert len(shots(world)) == 1


@pytest.mark.parametrize("is_deaf", [True, False])
def test_priorities_decide_like_a_delay(*, is_deaf: bool) -> None:
    world = pair_with("lan")
    world.boots_fenced = False
    say(world, "configure property priority-fencing-delay=3s --force")
    say(world, "resource meta alpha set priority 10 --force")
    world.run(2_000)
    [favoured] = world.active_on("alpha")
    other = "n2" if favoured == "n1" else "n1"
    world.cut_way(*((other, favoured) if is_deaf else (favoured, other)))
    world.run(30_000)
    assert shots(world) == [(favoured, other)]


def test_the_delay_of_an_agent_is_no_tie() -> None:
    """The simulated agent does not wait. A real one would end its delay when the wait for a tie ends."""
    world = pair_with("lan")
    for name, delay in (("n1", "delay=10"), ("n2", "")):
        say(world, f"configure primitive of-{name} stonith:fence_sim params pcmk_host_list={name} {delay} --force")
    say(world, "configure delete fencing --force")
    world.run(2_000)
    world.cut_way("n1", "n2")
    world.run(world.deadtime_ms + 300)
    assert ("n1", "n2") in shots(world)
