"""PostgreSQL with PAF: a failback works, and the service waits where a promotion would lose rows."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import Day, morning
from tests.databases.postgresql.postgresql import PROGRAMS, PSQL, Paf
from tests.databases.steps import power_cut, standby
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


@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_a_standby_that_lags_far_is_behind_but_a_burst_prevents_no_failover(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=8) as day:
        standbys = day.successors
        receivers = {node: _patient_receiver(day, node) for node in standbys}
        day.settle()

        slow = standbys[0]
        day.database.sh(slow, f"kill -STOP {receivers[slow]}")
        _write_burst(day)
        _await_status(day, f"on {slow} is not up to date")
        assert slow in day.servers.look()[day.primary].feeds
        assert hashell(day.stack, "check").code == 1
        assert "Not ready" in hashell(day.stack, "cluster", "readiness").out
        day.database.sh(slow, f"kill -CONT {receivers[slow]}")
        day.wait(lambda: "BEHIND" not in hashell(day.stack, "status").out, f"{slow} has caught up")
        day.await_readiness()

        receivers = {node: _patient_receiver(day, node) for node in standbys}
        for node in standbys:
            day.database.sh(node, f"kill -STOP {receivers[node]}")
        _write_burst(day)
        for node in standbys:
            _await_status(day, f"on {node} is not up to date")
        day.may_be_fenced.add(day.primary)
        day.stack.cut_power(day.primary)
        for node in standbys:
            day.database.sh(node, f"kill -CONT {receivers[node]}")
        print(day.live("power-cut", power_cut))


@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_a_cluster_without_maxlag_gets_it_by_the_command_that_readiness_names(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=8) as day:
        day.hashell("--wait", "resource", "param", "db", "delete", "maxlag")
        day.settle()
        notes = json.loads(hashell(day.stack, "--json", "cluster", "readiness").out)["notes"]
        (command,) = (note.rpartition(": ")[2] for note in notes if "maxlag" in note)
        day.hashell("--wait", *command.split())
        day.settle()
        assert "maxlag" not in hashell(day.stack, "cluster", "readiness").out
        assert day.check_rows()
        assert not day.failures


def _sql(day: Day, node: str, *statements: str) -> str:
    return day.stack.run(node, *PSQL, *(f"--command={one}" for one in statements)).ok().out.strip()


def _patient_receiver(day: Day, node: str) -> str:
    """The process of a new receiver, whose connection lasts however long it is silent."""
    connection = f"host={FLOATING} application_name={node} keepalives_idle=1 options=--wal_sender_timeout=0"
    _sql(day, node, f"ALTER SYSTEM SET primary_conninfo = '{connection}'", "SELECT pg_reload_conf()")
    question = "SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming' AND conninfo LIKE '%sender_timeout=0%'"
    day.wait(lambda: _sql(day, node, question), f"{node} has connected again")
    return _sql(day, node, question)


def _write_burst(day: Day) -> None:
    """60 MB of WAL, for which no standby is awaited."""
    _sql(day, day.primary, "SELECT pg_logical_emit_message(false, 'burst', repeat('x', 60000000))", "CHECKPOINT")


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
