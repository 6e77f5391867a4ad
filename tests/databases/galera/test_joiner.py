"""The members of Galera fail while a crashed node is joining them. The agent needs all nodes to begin again."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.accidents import broken_replication, killed_server
from tests.databases.day import morning
from tests.databases.galera.galera import Galera
from tests.labs.stacks.servers import HashelldLab


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Galera.needs)
def test_the_joiner_does_not_wait_for_its_former_peers_until_its_promotion_times_out(tmp_path: Path) -> None:
    with morning(Galera, HashelldLab, tmp_path, deadtime_s=6) as day:
        stack = day.stack
        joiner, *members = stack.names

        def joins() -> int:
            return stack.run(joiner, "sh", "-c", "cat /var/log/mysql/*").out.count("gcomm: connecting to group")

        before = joins()
        cut = broken_replication(day, joiner)
        killed_server(day, joiner)
        day.wait(lambda: joins() > before, f"{joiner} tries to join")

        for node in members:
            killed_server(day, node)
        cut.end()
        day.settle()
        day.check_rows()
