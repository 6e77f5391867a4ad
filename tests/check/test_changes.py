"""`--changed` finds the tests that a change can make fail, and leaves the others out."""

from __future__ import annotations

import pytest

from tests.check.changes import OF_EVERY_TEST, Unknown, files_since, reached_by
from tests.tidy.sources import OURS, ROOT, modules


ROLLING = "tests/e2e/rolling/test_rolling.py"
SIMULATOR = "tests/sim/test_sim.py"
POLICY = "tests/policy/test_cases.py"
DATABASE = "tests/databases/test_paf.py"
RULES = "tests/tidy/test_layers.py"


def test_no_change_reaches_no_test() -> None:
    assert reached_by(()).files == ()


@pytest.mark.seeds
@pytest.mark.parametrize(
    ("changed", "reached", "spared"),
    [
        ("hashelld/policy/plan.py", (POLICY, SIMULATOR, ROLLING, DATABASE), ("tests/wire/test_sector.py",)),
        ("hashelld/core/node.py", (SIMULATOR, ROLLING), (POLICY,)),
        ("hashell/cluster/rolling/turn.py", (ROLLING, "tests/shell/cluster/rolling/test_run.py"), (POLICY,)),
        ("hashell/cluster/recipes/built_in/postgresql.crm", (DATABASE,), (POLICY,)),
        ("hashelld/agents/ocf/hashell/Tick", ("tests/e2e/test_loopback.py",), ("tests/wire/test_sector.py",)),
        ("tests/cases/plan/new.txt", (POLICY,), (ROLLING, SIMULATOR)),
        ("tests/sim/seeds.txt", (SIMULATOR,), (POLICY, ROLLING)),
        ("tests/install/conftest.py", ("tests/install/test_guide.py",), (ROLLING,)),
        ("man/hashell-guide.7.md", ("tests/install/test_guide.py",), (POLICY, SIMULATOR)),
        (POLICY, (POLICY,), (SIMULATOR, ROLLING)),
    ],
)
def test_a_change_reaches_the_tests_that_use_it(
    changed: str, reached: tuple[str, ...], spared: tuple[str, ...]
) -> None:
    files = set(reached_by([changed]).files)
    assert {*reached, RULES} <= files
    assert files.isdisjoint(spared)


@pytest.mark.seeds
def test_slow_tests_reach_only_the_commands_that_they_name() -> None:
    found = reached_by(["hashell/commands/cluster/rolling.py"])
    assert {ROLLING, "tests/e2e/leaks/test_outputs.py"} <= set(found.in_real_time)
    assert DATABASE in set(found.files) - set(found.in_real_time)


@pytest.mark.seeds
@pytest.mark.parametrize("changed", OF_EVERY_TEST)
def test_the_settings_of_the_tests_reach_all(changed: str) -> None:
    assert (ROOT / changed).exists()
    assert len(reached_by([changed]).in_real_time) == len(list((ROOT / "tests").rglob("test_*.py")))


@pytest.mark.seeds
def test_every_module_of_the_product_reaches_a_test_beside_the_rules() -> None:
    def is_tested(file: str) -> bool:
        return any(not test.startswith(("tests/tidy/", "tests/check/")) for test in reached_by([file]).files)

    assert [module.file for module in modules(*OURS) if not is_tested(module.file)] == []


def test_a_commit_that_git_does_not_know_is_an_error() -> None:
    with pytest.raises(Unknown, match="git"):
        files_since("--no-such-commit")
