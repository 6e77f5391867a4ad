"""The command gets a signal after each of its steps in turn, and is given again, until it comes to its end."""

from __future__ import annotations

import shlex
import signal
import sys
from pathlib import Path

import pytest

from tests.e2e.imports.lab import NAMES, HeartbeatPair, KeepalivedPair, OldPair
from tests.labs.hosts.client import Watch
from tests.labs.hosts.sudo_user import as_user
from tests.labs.loopback import Ran
from tests.procedures.site import STEPS_MAX


pytestmark = pytest.mark.slow
HEARTBEAT = pytest.param(HeartbeatPair, marks=pytest.mark.needs(*HeartbeatPair.needs))
KEEPALIVED = pytest.param(KeepalivedPair, marks=pytest.mark.needs(*KeepalivedPair.needs))
STEPS = "/srv/steps"


def walk(pair: OldPair, number: signal.Signals) -> tuple[Ran, list[str]]:
    """The last run, which was not interrupted, and the steps after which the others were."""
    pair.sh("node1", f": >{STEPS}")
    program = ("sudo", sys.executable, "-m", "tests.procedures.interrupted_shell", number.name, STEPS)
    with Watch(pair.network) as watch:
        for count in range(STEPS_MAX):
            ran = as_user(pair["node1"], shlex.join((*program, "--yes", *pair.words)))
            steps = pair.sh("node1", f"cat {STEPS}").splitlines()
            print("after", steps[-1:])
            assert "Traceback" not in ran.err
            assert (len(pair.managers()) <= 1, watch.most_at_once() <= 1, pair.fenced) == (True, True, [])
            if len(steps) == count:
                return ran, steps
            if number is not signal.SIGKILL:
                assert pair.serving() == ["node1"], "only a killed command may leave the service down"
    raise AssertionError("it does not come to an end")


@pytest.mark.parametrize("kind", [HEARTBEAT, KEEPALIVED])
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT], ids=lambda number: number.name)
def test_the_move_ends_with_hashelld_alone(kind: type[OldPair], number: signal.Signals, tmp_path: Path) -> None:
    with kind(tmp_path) as pair:
        ran, steps = walk(pair, number)
        ran.ok()
        pair.assert_moved()
    assert any(step.startswith("stop.sh") for step in steps)


@pytest.mark.needs(*HeartbeatPair.needs)
def test_the_way_back_ends_with_the_old_cluster_alone(tmp_path: Path) -> None:
    """Neither the start nor the stop of the script works under hashelld."""
    with HeartbeatPair(tmp_path) as pair:
        for name in NAMES:
            pair.sh(
                name,
                """sed -i 's,^dir=.*,&\\n[ "$1" = status ] || [ -n "$HA_FUNCS" ] || exit 1,' /etc/init.d/httpd""",
            )
        ran, steps = walk(pair, signal.SIGKILL)
        assert (ran.code, "httpd: start failed on node1" in ran.err) == (1, True)
        assert pair.serving() == ["node1"], "the command waits for that"
        pair.assert_old_alone()
    assert any(step.startswith("start.sh") for step in steps)
