"""The rows of `tests/sim/waits/commands.py` that need servers."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.stacks.troubles import FAILING, SLOW_START, Trouble
from tests.procedures.clusters import Cluster, found
from tests.procedures.procedures import BACKUP
from tests.procedures.site import HERE, NEEDS, Site
from tests.procedures.walk import walk_beside
from tests.sim.waits.commands import COMMANDS, Command


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]


@pytest.mark.parametrize("trouble", [SLOW_START, FAILING])
@pytest.mark.parametrize("command", [one for one in COMMANDS if one.procedure], ids=lambda one: one.procedure)
def test_it_ends_well_beside_a_trouble(command: Command, trouble: str, tmp_path: Path) -> None:
    try:
        walk_beside(command.procedure, trouble, tmp_path, is_refused=bool(command.refuses) and trouble == SLOW_START)
    finally:
        print(*(file.read_text()[-20_000:] for file in sorted(tmp_path.glob("*.txt"))))


@pytest.mark.parametrize("kind", [SLOW_START, FAILING])
def test_a_restore_waits_for_its_own_slow_start_but_not_for_a_crash_loop(kind: str, tmp_path: Path) -> None:
    with Site(tmp_path, Cluster.DISK.hosts, []) as site:
        found(site, Cluster.DISK)
        trouble = Trouble(site, HERE, kind)
        with trouble.lasting():
            site.give("cluster", "backup", BACKUP).ok()
            trouble.end_slow_start()
            site.give("cluster", "stop", *site.daemons).ok()
            trouble.arm()
            ran = site.give("--wait=40s", "cluster", "restore", BACKUP, "--end-maintenance")
            assert (ran.code, "other" in ran.err) == (4 if kind == SLOW_START else 1, True), ran
            assert "The cluster is restored" in ran.err
            assert len(site.serving()) == 1
