"""A pytest plug-in that selects a tier of tests (hashell-development(7), Tiers), and says what it left out.

Markers decide the tier of a test:

- `needs` (root or a system package): gate.
- `slow` (real daemons, namespaces or terminals): gate, or release if it needs root.
- `timed` (a slow test that measures time or needs short timers): release.
- `default`, `gate` and `release` beat the others, and a test's marker beats that of its file.

A test that hangs fails after 5, 15 or 60 minutes, according to its tier.
"""

from __future__ import annotations

import os
from collections import Counter
from enum import StrEnum
from typing import Any, Final

import pytest


class Tier(StrEnum):
    """From the cheapest to the costliest. The values are also markers."""

    DEFAULT = "default"
    GATE = "gate"
    RELEASE = "release"


TIMEOUT_S: Final = {Tier.DEFAULT: 300, Tier.GATE: 900, Tier.RELEASE: 3_600}
"""A test that takes longer hangs, and fails."""
PROCESSORS: Final = min(len(os.sched_getaffinity(0)), 4)
"""More workers gain little, as each loads all tests. And a container may see processors that it cannot use."""
_LEFT_OUT: Final = pytest.StashKey[dict[str, int]]()


def tier_of(item: pytest.Item) -> Tier:
    """A test's marker beats that of its file; of several, the costliest counts. Without one, its demands decide."""
    for node in item.iter_parents():
        if marked := [tier for tier in Tier if any(marker.name == tier for marker in node.own_markers)]:
            return marked[-1]
    needs = {thing for marker in item.iter_markers("needs") for thing in marker.args}
    is_slow = item.get_closest_marker("slow") is not None
    if item.get_closest_marker("timed") or (is_slow and "root" in needs):
        return Tier.RELEASE
    return Tier.GATE if is_slow or needs else Tier.DEFAULT


def pytest_addoption(parser: pytest.Parser) -> None:
    text = "run only this tier; without it, pytest runs the default tier, or all tests in the paths that are given"
    parser.addoption("--tier", choices=[tier.value for tier in Tier], help=text)


def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """A whole tier uses the processors. The gate gets one more worker, because its real daemons mostly wait."""
    if _has_paths(config) or config.getoption("--tier") == Tier.RELEASE:
        return 0
    return PROCESSORS + (config.getoption("--tier") == Tier.GATE)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    tiers = {item: tier_of(item) for item in items}
    for item, tier in tiers.items():
        item.add_marker(pytest.mark.timeout(config.getoption("--timeout") or TIMEOUT_S[tier]))
    if wanted := config.getoption("--tier") or (None if _has_paths(config) else Tier.DEFAULT):
        left_out = [item for item in items if tiers[item] != wanted]
        config.hook.pytest_deselected(items=left_out)
        config.stash[_LEFT_OUT] = dict(Counter(tiers[item].value for item in left_out))
        getattr(config, "workeroutput", {})["left_out"] = config.stash[_LEFT_OUT]
        items[:] = [item for item in items if tiers[item] == wanted]
        items.sort(key=lambda item: not item.get_closest_marker("slow"))  # Or the run would end with one worker busy.


def pytest_testnodedown(node: Any) -> None:
    """Only the workers have collected the tests."""
    if left_out := getattr(node, "workeroutput", {}).get("left_out"):
        node.config.stash[_LEFT_OUT] = left_out


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    ways = {Tier.DEFAULT: "pytest", Tier.GATE: "pytest --tier gate", Tier.RELEASE: "python -m tests.check --all"}
    for tier, count in sorted(config.stash.get(_LEFT_OUT, {}).items()):
        terminalreporter.line(f"Left out: {count} of the {tier} tier. To run them: {ways[tier]}")


def _has_paths(config: pytest.Config) -> bool:
    return config.args_source is pytest.Config.ArgsSource.ARGS
