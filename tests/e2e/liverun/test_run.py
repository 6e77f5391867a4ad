"""Short runs of random changes and faults on real daemons, judged by the log of their agents."""

from __future__ import annotations

import pytest

from tests.e2e.liverun.run import run_seed
from tests.searches import tiered


pytestmark = pytest.mark.release


@pytest.mark.slow
@pytest.mark.parametrize("seed", tiered([1, 3]))
def test_promises_hold_while_everything_changes(seed):
    run_seed(seed)
