"""The simulator itself, a few seeds, and every seed that ever failed (`seeds.txt`)."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.searches import tiered
from tests.sim.modes import SIZES, Mode, clusters
from tests.sim.runs import run_seed


pytestmark = pytest.mark.gate

HERE = Path(__file__).parent
REFORMS = "reforms"


def pinned() -> list[tuple[int, int, Mode, bool]]:
    """Lines `SEED NODES [MODE [reforms]]`, with a comment after `#`. With `reforms` the electorate changes, too."""
    lines = (line.split("#")[0].split() for line in (HERE / "seeds.txt").read_text().splitlines())
    return [(int(words[0]), int(words[1]), Mode((*words, Mode.PLAIN)[2]), REFORMS in words) for words in lines if words]


def check(seed: int, nodes: int, mode: Mode = Mode.PLAIN, *, has_reforms: bool | None = None) -> None:
    verdict = run_seed(seed, nodes, mode, has_reforms=has_reforms)
    flags = " --no-reforms" if has_reforms is False else ""
    replay = f"python -m tests.sim --seed {seed} --nodes {nodes} --mode {mode.value}{flags}"
    assert not verdict.failure, f"{replay}\n{verdict.trace}\n{verdict.failure}"


@pytest.mark.default
@pytest.mark.parametrize("nodes", [2, 3, 5])
@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_seeds(seed: int, nodes: int) -> None:
    check(seed, nodes)


@pytest.mark.release
@pytest.mark.parametrize("nodes", SIZES)
@pytest.mark.parametrize("seed", range(1001, 1051))
def test_more_seeds(seed: int, nodes: int) -> None:
    check(seed, nodes)


@pytest.mark.release
@pytest.mark.parametrize(("seed", "nodes", "mode", "has_reforms"), pinned())
def test_pinned_seeds(seed: int, nodes: int, mode: Mode, has_reforms: bool) -> None:
    check(seed, nodes, mode, has_reforms=has_reforms)


@pytest.mark.parametrize(("nodes", "mode"), tiered(clusters(1)))
def test_reforms(nodes: int, mode: Mode) -> None:
    check(3, nodes, mode, has_reforms=True)


@pytest.mark.release
@pytest.mark.parametrize(("nodes", "mode"), clusters(0))
def test_modes(nodes: int, mode: Mode) -> None:
    check(1, nodes, mode)


@pytest.mark.release
@pytest.mark.parametrize("mode", Mode)
@pytest.mark.parametrize("nodes", SIZES)
@pytest.mark.parametrize("seed", [2001, 2030])
def test_more_modes(seed: int, nodes: int, mode: Mode) -> None:
    check(seed, nodes, mode)


def test_same_seed_same_trace() -> None:
    first, second = run_seed(7, 3, disturbed_ms=10_000), run_seed(7, 3, disturbed_ms=10_000)
    assert (first.trace_hash, first.steps) == (second.trace_hash, second.steps)
    assert run_seed(8, 3, disturbed_ms=10_000).trace_hash != first.trace_hash


def test_the_trace_does_not_depend_on_hash_order() -> None:
    """A core that depends on the order of a set of names could not be replayed."""
    traces = {
        subprocess.run(
            [sys.executable, "-m", "tests.sim", "--seed", "3", "--nodes", "3"],
            env={**os.environ, "PYTHONHASHSEED": hash_seed},
            cwd=HERE.parent.parent,
            capture_output=True,
            text=True,
            check=False,
        ).stdout.split(", ")[0]
        for hash_seed in ("1", "2")
    }
    assert len(traces) == 1, traces
