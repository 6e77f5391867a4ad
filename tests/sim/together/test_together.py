"""The runs that draw all features together: a few seeds, what they draw, and what a search prints."""

from __future__ import annotations

from itertools import combinations

import pytest

from tests.sim.__main__ import main
from tests.sim.modes import Mode
from tests.sim.runs import Verdict
from tests.sim.together.cluster import make_world
from tests.sim.together.features import Feature, Wishes, can_meet, draw
from tests.sim.together.run import run_together
from tests.sim.together.search import replay
from tests.sim.together.summary import Summary


pytestmark = pytest.mark.gate

SEEDS = (1, 2, 5, 71008, 10200219)
"""In 71008, a monitor fails just before maintenance cancels it. In 10200219, a migration's source returns."""
DRAWS = 500


def only(*features: Feature) -> Wishes:
    """Three nodes with a fencing device, and nothing else but these features."""
    on = frozenset({Feature.STOP, Feature.DEVICES, *features})
    return Wishes(on=on, off=frozenset(Feature) - on, size=3)


def verdict(seed: int, *features: Feature, failure: str = "") -> Verdict:
    names = tuple(one.value for one in features)
    return Verdict(
        seed=seed,
        nodes=3,
        mode=Mode.PLAIN,
        steps=0,
        trace_hash=0,
        virtual_ms=0,
        cpu_s=0,
        failure=failure,
        features=names,
    )


def test_every_pair_that_can_meet_is_drawn_and_no_other() -> None:
    setups = [draw(seed, Wishes()) for seed in range(DRAWS)]
    drawn = {frozenset(pair) for setup in setups for pair in combinations(setup.possible, 2)}
    assert drawn == {frozenset(pair) for pair in combinations(Feature, 2) if can_meet(*pair)}


@pytest.mark.parametrize("seed", SEEDS)
def test_seeds(seed: int) -> None:
    found = run_together(seed)
    assert not found.failure, f"{replay(seed, Wishes())}\n{found.trace}\n{found.failure}"
    assert {Feature(name) for name in found.features} <= draw(seed, Wishes()).possible


def test_a_seed_repeats_its_run_and_a_skipped_disturbance_leaves_the_others_in_place() -> None:
    wishes = only(Feature.CUTS, Feature.STANDBY)
    first, second = run_together(7, wishes), run_together(7, wishes)
    assert (first.trace_hash, first.steps, first.features) == (second.trace_hash, second.steps, second.features)
    third = run_together(7, Wishes(on=wishes.on, off=wishes.off, size=3, skipped=frozenset({first.deeds[0][0]})))
    assert third.trace_hash != first.trace_hash
    assert [number for number, _, _ in third.deeds] == [number for number, _, _ in first.deeds[1:]]


def test_a_feature_that_has_no_effect_has_not_occurred() -> None:
    """Nothing is fenced, and no node loses its quorum."""
    assert run_together(1, only(Feature.GROUPS, Feature.LASTING_FAULTS)).features == ("groups",)


def test_switching_a_feature_leaves_the_others_as_they_are() -> None:
    for seed in range(20):
        usual = draw(seed, Wishes()).features
        wishes = Wishes(on=frozenset({Feature.TICKETS}), off=frozenset({Feature.CUTS}))
        assert draw(seed, wishes).features == (usual | wishes.on) - wishes.off


def test_every_cluster_that_is_drawn_can_be_built() -> None:
    for setup in (draw(seed, Wishes()) for seed in range(100)):
        world = make_world(setup)
        assert len(world.founding.votes) == setup.size
        assert bool(world.remotes) is (Feature.REMOTE_NODES in setup)
        assert not world.is_unsafe


def test_pairs_are_counted_by_runs_and_those_that_never_met_are_named() -> None:
    summary = Summary()
    summary.add(verdict(1, Feature.GROUPS, Feature.CLONES, Feature.SBD))
    summary.add(verdict(2, Feature.GROUPS, Feature.CLONES))
    assert summary.met(Feature.CLONES, Feature.GROUPS) == 2
    assert summary.met(Feature.GROUPS, Feature.SBD) == 1
    missed = {words[2]: words[4:] for line in summary.lines() if (words := line.replace(",", "").split())[0] == "never"}
    assert "roles" in missed["groups"]
    assert "clones" not in missed["groups"]
    assert "no-fencing" not in missed["sbd"]


def test_failures_are_grouped_by_kind() -> None:
    summary = Summary()
    summary.add(verdict(1, failure="Violation: invariant 4 (S1 S7): n1 starts a2, which is active on ['n3']"))
    summary.add(verdict(2, failure="Violation: invariant 5 (S6): n1 starts beta without a quorum"))
    summary.add(verdict(3, failure="Violation: invariant 4 (S1 S7): n2 starts beta_7, which is active on ['n1']"))
    assert list(summary.failures.values()) == [[1, 3], [2]]


@pytest.mark.parametrize("words", ["--on sbd,no-fencing", "--on cuts --basic", "--off nothing"])
def test_wishes_that_cannot_be_met_are_refused(words: str) -> None:
    with pytest.raises(SystemExit, match="2"):
        main(words.split())
