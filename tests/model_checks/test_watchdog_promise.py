"""The rule of the watchdog's promise is safe in its model, needs each of its conditions, and allows takeovers."""

from __future__ import annotations

import re

import pytest

from tests.model_checks.searches import CONDITIONS, DEVICE, MAINTENANCE_ON_AND_OFF, MIGRATION, TAKEOVERS, Bounds
from tests.model_checks.verifier import MODEL, NEEDS, Verdict, Verifier, result_of


SAFE_WITHIN = (MAINTENANCE_ON_AND_OFF, MIGRATION, DEVICE)

pytestmark = [pytest.mark.gate, pytest.mark.needs(*NEEDS)]


@pytest.fixture(scope="module")
def verifier(tmp_path_factory: pytest.TempPathFactory) -> Verifier:
    return Verifier(tmp_path_factory.mktemp("spin"))


@pytest.mark.parametrize("bounds", SAFE_WITHIN, ids=["maintenance", "migration", "device"])
def test_the_model_of_the_promise_never_has_two_copies(verifier: Verifier, bounds: Bounds) -> None:
    assert verifier.search(bounds).verdict is Verdict.SAFE, verifier.steps()[-5_000:]


@pytest.mark.parametrize("name", CONDITIONS)
def test_the_model_fails_without_any_one_condition(verifier: Verifier, name: str) -> None:
    """The whole rule is safe within the same bounds, so the missing condition is the cause."""
    bounds = CONDITIONS[name].bounds
    alike = [safe for safe in SAFE_WITHIN if safe.has_device == bounds.has_device]
    assert any(bounds.commits <= safe.commits and bounds.has_migration <= safe.has_migration for safe in alike)
    assert verifier.search(bounds, without=name).verdict is Verdict.UNSAFE


@pytest.mark.parametrize("name", ["promised", "unbroken", "silence", "same_dc", "still_lost", "armed_before_start"])
def test_a_device_replaces_no_condition(verifier: Verifier, name: str) -> None:
    assert verifier.search(DEVICE, without=name).verdict is Verdict.UNSAFE


@pytest.mark.parametrize("name", TAKEOVERS)
def test_the_model_takes_over_from_a_node_without_power(verifier: Verifier, name: str) -> None:
    assert verifier.search(TAKEOVERS[name].bounds, takeover=name).verdict is Verdict.TAKEN_OVER


@pytest.mark.parametrize("name", [name for name, takeover in TAKEOVERS.items() if takeover.needs])
def test_the_takeover_is_lost_without_the_part_of_the_rule_that_allows_it(verifier: Verifier, name: str) -> None:
    takeover = TAKEOVERS[name]
    assert verifier.search(takeover.bounds, without=takeover.needs, takeover=name).verdict is Verdict.SAFE


def test_every_switch_of_the_model_is_tried() -> None:
    tried = {*CONDITIONS, *(takeover.needs for takeover in TAKEOVERS.values() if takeover.needs)}
    assert set(re.findall(r"\bwithout_(\w+)", MODEL.read_text(encoding="utf-8"))) == tried


@pytest.mark.parametrize("warning", ["error: max search depth too small", "Warning: Search not completed"])
def test_a_search_that_reached_a_limit_does_not_count_as_safe(warning: str) -> None:
    report = "State-vector 52 byte, depth reached 9999, errors: 0\n   231715 states, stored\n"
    assert result_of(report).verdict is Verdict.SAFE
    with pytest.raises(RuntimeError, match="no verdict"):
        result_of(f"{warning}\n{report}")
