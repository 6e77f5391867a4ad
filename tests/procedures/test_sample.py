"""One case of each procedure. `python -m tests.procedures` runs all cases."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.procedures.clusters import Cluster
from tests.procedures.procedures import PROCEDURES
from tests.procedures.site import NEEDS
from tests.procedures.walk import SIGNALS, Case, walk


SAMPLE = (
    Case("init", Cluster.SBD, "kill"),
    Case("add-remove", Cluster.DISK, "kill"),
    Case("add-ssh", Cluster.SBD, "kill"),
    Case("remote", Cluster.TICKET, "kill"),
    Case("replace", Cluster.SBD, "kill"),
    Case("rolling", Cluster.ARBITER, "ctrl-c"),
    Case("reconfigure", Cluster.REMOTE, "kill"),
    Case("address", Cluster.DISK, "kill"),
    Case("arbiter", Cluster.DISK, "kill"),
    Case("key", Cluster.ARBITER, "kill"),
    Case("sbd", Cluster.TICKET, "kill"),
    Case("backup-restore", Cluster.TICKET, "kill"),
)


def test_the_sample_meets_each_procedure_cluster_and_signal() -> None:
    assert {one.procedure for one in SAMPLE} == {*PROCEDURES}
    assert {one.cluster for one in SAMPLE} == {*Cluster}
    assert {one.interruption for one in SAMPLE} == {*SIGNALS}


@pytest.mark.slow
@pytest.mark.needs(*NEEDS)
@pytest.mark.parametrize("case", SAMPLE, ids=str)
def test_it_ends_well_although_it_is_interrupted_after_each_step(case: Case, tmp_path: Path) -> None:
    try:
        assert walk(case, tmp_path) > 1
    finally:
        print(*(file.read_text()[-20_000:] for file in sorted(tmp_path.glob("*.txt"))))
