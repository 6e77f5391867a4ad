"""The cases of the walk, and how one is run and judged."""

from __future__ import annotations

import signal
from pathlib import Path

import msgspec

from tests.labs.stacks.troubles import SLOW_START, Trouble
from tests.labs.waiting import wait_until
from tests.procedures.clusters import Cluster, found
from tests.procedures.procedures import NEW, PROCEDURES, WITH_NEW_MACHINE
from tests.procedures.site import DISKS, HERE, Site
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


CASES = tuple(Case(procedure, cluster, how) for how in SIGNALS for cluster in Cluster for procedure in PROCEDURES)


def walk(case: Case, folder: Path) -> int:
    """Run a case on new machines, and return the number of interruptions."""
    names = (*case.cluster.hosts, NEW) if case.procedure in WITH_NEW_MACHINE else case.cluster.hosts
    with loop_devices(folder, len(DISKS)) as devices, Site(folder, names, devices) as site:
        site.interruption = SIGNALS[case.interruption] if case.procedure == "init" else None
        found(site, case.cluster)
        site.interruption = SIGNALS[case.interruption]
        PROCEDURES[case.procedure](site, case.cluster)
        _assert_ended_well(site)
        return site.interruptions


def walk_beside(procedure: str, trouble: str, folder: Path, *, is_refused: bool) -> None:
    """Run a procedure beside a trouble on the administrator's node. With the slow start, it also gets SIGHUP."""
    cluster = Cluster.TICKET
    names = (*cluster.hosts, NEW) if procedure in WITH_NEW_MACHINE else cluster.hosts
    hang_up = signal.SIGHUP if trouble == SLOW_START else None
    with loop_devices(folder, len(DISKS)) as devices, Site(folder, names, devices) as site:
        site.interruption = hang_up if procedure == "init" else None
        found(site, cluster)
        site.interruption, site.trouble, site.is_refusal_due = hang_up, Trouble(site, HERE, trouble), is_refused
        with site.trouble.lasting():
            PROCEDURES[procedure](site, cluster)
        assert bool(site.interruptions) == bool(hang_up)
        _assert_ended_well(site)


def _assert_ended_well(site: Site) -> None:
    site.await_whole()
    assert len(site.serving()) == 1
    assert [one["text"] for one in site.findings() if one["kind"] in LEFT_BEHIND] == []
    wait_until(lambda: site.give("cluster", "readiness").code == 0, READY_S, "the cluster is ready", 5)
    site.assert_unharmed()
