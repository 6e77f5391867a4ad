"""A lost node counts as reset by its watchdog only if it has promised that, and cannot have been released from it.

The processes of the resource say where it runs. `status` is asked only for the reason and the way out.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashell.client.zmq import ZmqClient
from hashelld.wire.client import Committed, GetCib, MakeCommit
from tests.e2e.watchdogs.lab import LIMIT_S, NAMES, STEP_S, Lab, running
from tests.e2e.watchdogs.supervisor import FENCING, FIRED, RESET_S
from tests.labs.waiting import let_pass, wait_until
from tests.sim.configuration import properties


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip")]

WATCH_S = RESET_S + 3
"""A DC that counted on the watchdog of a lost node would have started the resource by then."""
HEARD_S = 2.0
"""`deadtime`: by then, the peers of a node have heard what it promises."""


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with running(tmp_path_factory.mktemp("watchdogs")) as made:
        yield made


def is_taken_over_only_when_confirmed(lab: Lab, home: str) -> None:
    """The resource runs on, alone, on its lost node. It moves when that node is switched off and confirmed."""
    dc = lab.await_loss(home)
    way_out = f"node fence {home} --confirm"
    wait_until(lambda: way_out in str(lab[dc].status()) or len(lab.places()) > 1, LIMIT_S, way_out, STEP_S)
    let_pass(WATCH_S)
    assert lab.places() == [home]
    lab.await_signer(home)
    for name in lab.others(home):
        assert way_out in str(lab[name].status())
    lab[home].cut_power()
    lab.run(dc, f"{way_out} --yes")
    heir = lab.await_signer(*lab.others(home))
    assert lab.places() == [home, heir]


def await_maintenance(lab: Lab, *names: str) -> None:
    wait_until(
        lambda: all(lab[name].status().get("is_in_maintenance") for name in names), LIMIT_S, f"{names} in maintenance"
    )


def test_a_daemon_that_does_not_start_after_an_upgrade_in_maintenance_is_not_taken_for_reset(lab: Lab) -> None:
    home, dc, third = lab.begin()
    lab.run(dc, "maintenance on")
    await_maintenance(lab, *NAMES)
    for name in (home, third, dc):
        lab.end(name, signal.SIGTERM)
    lab.start(dc, third)
    lab.run(lab.await_loss(home), "maintenance off")
    is_taken_over_only_when_confirmed(lab, home)


def test_a_frozen_node_is_not_taken_for_reset_by_daemons_that_have_restarted(lab: Lab) -> None:
    home, dc, third = lab.begin(f"{FENCING} no-quorum-policy=freeze")
    lab.isolate(home)
    lab.await_loss(home)
    for name in (dc, third):  # Both, so that the next DC is one that has never heard the node.
        lab.end(name, signal.SIGKILL)
    lab.start(dc, third)
    is_taken_over_only_when_confirmed(lab, home)


def test_a_node_without_power_is_taken_over_after_a_cold_start_of_the_others(lab: Lab) -> None:
    home, dc, third = lab.begin()
    let_pass(HEARD_S)
    for name in NAMES:
        lab[name].cut_power()
    for name in (dc, third):
        lab[name].boot()
    lab.start(dc, third)
    heir = lab.await_signer(dc, third)
    assert lab.places() == [home, heir]


def test_a_node_that_hears_of_maintenance_but_is_not_heard_is_not_taken_for_reset(lab: Lab) -> None:
    home, dc, _ = lab.begin()
    with closing(ZmqClient(lab.socket(dc))) as client:
        # The commit has to come within `deadtime` of the cut, so it is made without the shell's preview.
        shown = client.ask(GetCib())
        edit = properties(stonith_enabled="true", stonith_watchdog_timeout="-1", maintenance_mode="true")
        lab.mute(home)
        assert isinstance(client.ask(MakeCommit(id="maintenance", base=shown.version, edits=(edit,))), Committed)
    await_maintenance(lab, home)
    lab.await_loss(home)
    lab.isolate(home)
    lab.run(dc, "maintenance off")
    is_taken_over_only_when_confirmed(lab, home)


def test_without_fencing_a_node_that_was_cut_off_in_maintenance_is_not_taken_for_reset(lab: Lab) -> None:
    home, dc, _ = lab.begin("stonith-enabled=false")
    assert "UNSAFE" not in lab[dc].shell("status").ok().out
    lab.run(dc, "maintenance on")
    await_maintenance(lab, *NAMES)
    lab.isolate(home)
    lab.await_loss(home)
    lab.run(dc, "maintenance off")
    is_taken_over_only_when_confirmed(lab, home)


def test_a_node_on_which_a_migration_arrives_after_it_was_cut_off_is_reset(lab: Lab) -> None:
    source, dc, target = lab.begin(agent="ocf:test:Guest", meta="meta allow-migrate=true")
    resets = lab.log(target).count(FIRED)
    lab.receive_guest(target)
    lab.run(dc, f"configure location away tick 200: {target}")
    wait_until(Path(f"{lab.file}.copying").exists, LIMIT_S, "the migration has begun")
    lab.isolate(target)
    Path(f"{lab.file}.copied").touch()
    wait_until(lambda: len(lab.intervals()) > 2, LIMIT_S, "the resource has arrived, and is taken over", STEP_S)
    heir = lab.await_signer(source, dc)
    assert lab.places() == [source, target, heir]
    assert lab.log(target).count(FIRED) == resets + 1
