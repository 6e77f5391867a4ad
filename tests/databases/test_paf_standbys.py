"""PostgreSQL with PAF: a failback works, and the service waits where a promotion would lose rows."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import Day, morning
from tests.databases.postgresql import PROGRAMS, Paf
from tests.databases.steps import standby
from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.servers import HashelldLab


@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_the_only_good_standby_is_lost_with_the_primary(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=6) as day:
        primary = day.primary
        standby(day)
        day.hashell("--yes", "failback")
        day.settle(also=lambda: day.primary == primary)
        day.hashell("cluster", "readiness")

        behind, good = day.successors
        day.database.sh(behind, f"ip route add blackhole {FLOATING}")
        _await_status(day, f"resource rebuild db-ha {behind}")
        assert "Not ready" in hashell(day.stack, "cluster", "readiness").out
        _connect_without_catching_up(day, behind)

        day.may_be_fenced.add(primary)
        for node in (primary, good):
            day.stack.cut_power(node)
        day.database.sh(behind, f"ip route delete blackhole {FLOATING}")
        day.stack.boot(good)
        day.wait(lambda: primary in day.stack.fenced and day.stack.is_idle(), "the primary is fenced")
        _await_status(day, f"it may lack writes of the primary {primary}")
        day.stack.boot(primary)
        day.settle()
        day.check_rows()


def _connect_without_catching_up(day: Day, node: str) -> None:
    """A receiver with the node's name never reports a position. PAF rates it in each monitor, but in vain."""
    connection = f"application_name={node} options=--wal_sender_timeout=0"
    day.database.sh(day.primary, f"systemd-run {PROGRAMS}/pg_receivewal -D $(mktemp -d) -s 0 -d '{connection}'")
    day.wait(lambda: any(node in one.feeds for one in day.servers.look().values()), "the receiver is connected")
    rows = len(day.client.writes)
    day.wait(lambda: len(day.client.writes) > rows + 300, "two monitors have run")
    assert f"resource rebuild db-ha {node}" in hashell(day.stack, "--json", "status").out


def _await_status(day: Day, text: str) -> None:
    day.wait(lambda: text in hashell(day.stack, "--json", "status").out, f"the status says: {text}")
