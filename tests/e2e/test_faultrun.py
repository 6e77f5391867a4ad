"""A short run with random faults. HASHELL_FAULT_SEED and HASHELL_FAULT_MINUTES choose a different one."""

from __future__ import annotations

import os

import pytest

from tests.e2e.faultrun import run_seed


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "nginx", "heartbeat:IPaddr2", "fence_ipmilan", "ipmitool", "ipmi_sim"),
]

SEED = int(os.environ.get("HASHELL_FAULT_SEED", "1"))
MINUTES = float(os.environ.get("HASHELL_FAULT_MINUTES", "1.5"))


def test_with_random_faults_nothing_runs_twice_and_no_commit_is_lost():
    run_seed(SEED, MINUTES)
