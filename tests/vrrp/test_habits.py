"""An imported cluster reacts as keepalived did. `python -m tests.vrrp` runs the set-ups that are left out here."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import pytest

from tests.vrrp import habit
from tests.vrrp.side import Side
from tests.vrrp.verdict import Verdict, judge, table


pytestmark = [pytest.mark.slow, pytest.mark.needs(*Side.needs)]
HABITS = (
    "unicast-three",
    "kubernetes",
    "sync-group",
    "user-and-quotes",
    "cloud",
    "haproxy",
    "nopreempt",
    "track-process",
)
"""The longest first."""
AT_ONCE = 4
"""Each one mostly waits for its checks."""


@pytest.fixture(scope="module")
def verdicts(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[dict[str, Future[Verdict]]]:
    """Runs the set-ups of all selected tests side by side."""
    selected = [item.callspec.params["name"] for item in request.session.items if item.path == request.path]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        yield {name: pool.submit(judge, habit.read(name), tmp_path_factory.mktemp(name)) for name in selected}
        pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("name", HABITS)
def test_the_same_node_has_the_address_and_the_same_scripts_are_called(
    verdicts: dict[str, Future[Verdict]], name: str
) -> None:
    verdict = verdicts[name].result()
    assert not any(verdict.faults()), "\n".join([table([verdict]), *verdict.faults()])
