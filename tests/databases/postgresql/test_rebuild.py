"""`resource rebuild` under a writer, with PAF. Each test leaves the cluster whole."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.databases.controls import hashell
from tests.databases.database import CLONE
from tests.databases.day import Day, morning
from tests.databases.postgresql.postgresql import CONFIG, DATA, PROGRAMS, PSQL, Paf
from tests.databases.steps import STEPS
from tests.labs.loopback import Ran
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.troubles import FAILING, SLOW_START, Trouble


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *Paf.needs)]
DIVERGE = f"""\
cd / && export PGPORT=5433
control() {{ runuser -u postgres -- {PROGRAMS}/pg_ctl --pgdata={CONFIG} --log=/dev/null "$@"; }}
rm {DATA}/standby.signal
control start --options='--port=5433 --listen_addresses= --synchronous_commit=local'
{" ".join(PSQL)} --command='CREATE TABLE own ()' --command='SELECT pg_switch_wal()'
control stop
"""
"""Afterwards the server is ahead of the primary, and cannot follow it."""


@pytest.fixture(scope="module")
def day(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Day]:
    with morning(Paf, HashelldLab, tmp_path_factory.mktemp("rebuild"), deadtime_s=8) as day:
        yield day


def rebuild(day: Day, *words: str) -> Ran:
    return hashell(day.stack, "resource", "rebuild", CLONE, *words)


def interrupt_rebuild(day: Day, node: str, signal: str) -> None:
    until_it_copies = f"while kill -0 $! && [ ! -e {DATA}.hashell-new ]; do sleep 0.05; done"
    line = f"env --default-signal=HUP /usr/local/bin/hashell resource rebuild {CLONE} {node} --yes"
    day.database.sh(node, f"{line} & {until_it_copies}; kill -{signal} $!; ! wait $!")
    assert f"resource rebuild {CLONE} {node}" in hashell(day.stack, "status").out


def test_the_primary_and_a_good_standby_are_left_alone(day: Day) -> None:
    assert "is the primary" in rebuild(day, day.primary, "--yes", "--force").err
    assert "already replicates" in rebuild(day, day.successors[0]).ok().out


def test_a_running_standby_that_cannot_follow_is_rebuilt_also_if_the_shell_is_killed(day: Day) -> None:
    node = day.successors[0]
    day.hashell("resource", "ban", CLONE, node, "--wait")
    day.database.sh(node, f"{DIVERGE}touch {DATA}/precious\nmount --bind {DATA} {DATA}")
    assert "is a mount point" in rebuild(day, node, "--yes").err
    day.database.sh(node, f"umount {DATA}")
    day.hashell("resource", "clear", CLONE, "--wait")
    assert f"stop {CLONE} on {node}" in rebuild(day, node, "--dry-run").ok().out
    assert "add --yes" in rebuild(day, node).err

    interrupt_rebuild(day, node, "KILL")
    kept = json.loads(rebuild(day, node, "--yes", "--json").ok().out)["data"]["kept"][node]
    assert node in day.servers.look()[day.primary].feeds
    assert "BEHIND" not in hashell(day.stack, "status").out
    day.database.sh(node, f"test -e {kept[-1]}/precious")
    day.live("rebuild", Day.settle)
    assert not day.failures


@pytest.mark.parametrize("trouble", [SLOW_START, FAILING])
def test_a_rebuild_ends_beside_a_trouble_and_status_tells_of_a_hang_up(day: Day, trouble: str) -> None:
    node = day.successors[0]
    with Trouble(day.stack, node, trouble).lasting():
        day.hashell("resource", "ban", CLONE, node, "--wait")
        interrupt_rebuild(day, node, "HUP")
        assert f"{node} now replicates" in rebuild(day, node, "--yes").ok().out
    day.live("rebuild", Day.settle)


def test_a_copy_that_has_finished_in_the_background_is_used(day: Day) -> None:
    node = day.successors[0]
    day.hashell("resource", "ban", CLONE, node, "--wait")
    interrupt_rebuild(day, node, "HUP")
    day.wait(lambda: day.stack.run(node, "test", "-d", f"{DATA}.hashell-ready").code == 0, "the copy has finished")
    day.database.sh(node, f"touch {DATA}.hashell-ready/first")
    assert f"{node} now replicates" in rebuild(day, node, "--yes").ok().out
    day.database.sh(node, f"rm {DATA}/first")
    day.live("rebuild", Day.settle)


def test_a_held_node_with_another_database_needs_force_and_gets_its_daemon_started(day: Day) -> None:
    node = day.primary
    day.live("power-cut", STEPS["power-cut"])
    day.may_be_fenced.clear()
    day.stack.boot(node)
    day.stack.await_idle(*day.stack.names)
    day.stack.stop(node)
    day.database.sh(node, f"rm -r {DATA} && runuser -u postgres -- {PROGRAMS}/initdb --no-sync {DATA}")
    assert "holds another database" in rebuild(day, node, "--yes").err
    print(rebuild(day, node, "--yes", "--force").ok().out)
    day.live("rebuild", Day.settle)
    assert "HELD" not in hashell(day.stack, "status").out
