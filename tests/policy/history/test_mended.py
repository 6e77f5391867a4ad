"""A wrong parameter is fixed after an operation failed: it is tried again, and once only."""

from __future__ import annotations

import msgspec
import pytest

from hashelld.cib.view import ClusterView
from hashelld.policy.active import whereabouts
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from tests.build import cluster


TEXT = """
cluster nodes=n1,n2
  primitive web ocf:test:web params port={port} op start timeout=20s {on_fail} op monitor interval=10s
"""
ROUNDS_MAX = 10


def settled(view: ClusterView, failures: dict[str, int]) -> ClusterView:
    """Carry out plans until there is nothing left to do."""
    for _ in range(ROUNDS_MAX):
        transition = plan(view)
        if not transition.actions:
            return view
        view = carry_out(view, transition, failures)
    raise AssertionError(f"no end after {ROUNDS_MAX} plans")


def with_port(view: ClusterView, port: str, on_fail: str = "") -> ClusterView:
    return msgspec.structs.replace(view, cib=cluster(TEXT.format(port=port, on_fail=on_fail)).cib)


def places(view: ClusterView) -> list[str]:
    return [found.node for found in whereabouts(view)]


@pytest.mark.parametrize("on_fail", ["", "on-fail=stop"])
@pytest.mark.parametrize("rc", [1, 2, 4, 5, 6])
def test_a_failed_start_is_tried_again_when_a_parameter_was_mended(rc: int, on_fail: str) -> None:
    failures = {f"web_start_0@{node}": rc for node in ("n1", "n2")}
    view = settled(cluster(TEXT.format(port="wrong", on_fail=on_fail)), failures)
    assert places(view) == []
    assert places(settled(view, {})) == [], "with the same parameters it stays down"
    again = settled(with_port(view, "wrong, too", on_fail), failures)
    assert places(again) == []
    assert len(places(settled(with_port(again, "80", on_fail), {}))) == 1


@pytest.mark.parametrize("rc", [2, 5])
def test_a_first_look_that_failed_bans_nothing_once_a_parameter_was_mended(rc: int) -> None:
    failures = {f"web_monitor_0@{node}": rc for node in ("n1", "n2")}
    unknown = "unknown web on n1\nunknown web on n2"
    view = settled(cluster(TEXT.format(port="wrong", on_fail="") + unknown), failures)
    assert places(view) == []
    assert len(places(settled(with_port(view, "80"), {}))) == 1
