"""The cases of the walk, and how one is run and judged."""

from __future__ import annotations

import signal
from pathlib import Path

import msgspec

from tests.labs.waiting import wait_until
from tests.procedures.clusters import Cluster, found
from tests.procedures.procedures import NEW, PROCEDURES, WITH_NEW_MACHINE
from tests.procedures.site import DISKS, Site
from tests.stacks.sbd.lab import loop_devices


LEFT_BEHIND = frozenset({"procedure", "maintenance", "standby"})
"""Kinds of findings."""
READY_S = 60.0
SIGNALS = {"kill": signal.SIGKILL, "ctrl-c": signal.SIGINT}


class Case(msgspec.Struct, frozen=True):
    procedure: str
    cluster: Cluster
    interruption: str

    def __str__(self) -> str:
        return f"{self.procedure}/{self.cluster}/{self.interruption}"


CASES = tuple(
    Case(procedure, cluster, how)
    for how in SIGNALS
    for cluster in Cluster
    for procedure in PROCEDURES
    if (procedure, how) != ("key", "ctrl-c")  # Its steps are given by hand, so no command gets a signal.
)


def walk(case: Case, folder: Path) -> int:
    """Run a case on new machines, and return the number of interruptions."""
    names = (*case.cluster.hosts, *[NEW] * (case.procedure in WITH_NEW_MACHINE))
    with loop_devices(folder, len(DISKS)) as devices, Site(folder, names, devices) as site:
        site.interruption = SIGNALS[case.interruption] if case.procedure == "init" else None
        found(site, case.cluster)
        site.interruption = SIGNALS[case.interruption]
        PROCEDURES[case.procedure](site, case.cluster)
        _assert_ended_well(site)
        return site.interruptions


def _assert_ended_well(site: Site) -> None:
    site.await_whole()
    assert len(site.serving()) == 1
    assert [one["text"] for one in site.findings() if one["kind"] in LEFT_BEHIND] == []
    wait_until(lambda: site.give("cluster", "readiness").code == 0, READY_S, "the cluster is ready", 5)
    site.assert_unharmed()
