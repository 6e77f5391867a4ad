"""Lines that agents and scripts have always sent: an option that does no harm must not turn them into refusals."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hashell.compat.run import Answer
from hashelld.core.settings import Watchdog
from tests.shell.compat.walk.scene import HERE, Scene
from tests.sim.scenarios.steps import confirmations, settled


QUERIES = (
    ("crm_mon -1 --include=none,nodes", "-p mon.pid"),
    ("cibadmin -Q -o nodes", "-c"),
    ("cibadmin -Q -o nodes", "-X '<node/>'"),
    ("crmadmin -D", "-B"),
    ("attrd_updater -R", "-d 5s"),
    ("corosync-quorumtool -s", "-l"),
    ("clustat -I", "-l"),
    ("cman_tool nodes", "-w -q -t 5"),
    ("cl_status rscstatus", "-v"),
)
CHANGES = (
    ("attrd_updater -p -n evacuate -N n2 {} -U yes; attrd_updater -p -n evacuate -Q -N n2", "-Q"),  # fence_compute
    ("attrd_updater -n rack -U 2 {}; attrd_updater -n rack -Q", "-A"),
    ("attrd_updater -n rack {} -D; attrd_updater -n rack -Q", "-Q -A"),
    ("crm_attribute -N n1 -n rack {} -v 3", "-G"),
    ("crm_resource -r inner -m -d word {}", "-v meta"),
    ("crm_resource -r alpha -B -N n2 {}", "--meta"),
    ("crm_resource -r alpha {} -R", "-C"),
    ("""cibadmin -C {} -o constraints -X '<rsc_location id="l" rsc="alpha" node="n1" score="1"/>'""", "-c"),
    ("clusvcadm -R alpha {}", "-F"),
)


def test_queries(folder: Path):
    scene = Scene(folder)
    for line, more in QUERIES:
        plain = scene.call(line)
        assert (plain.code, scene.call(f"{line} {more}")) == (0, plain), line


@pytest.mark.gate
def test_changes(folder: Path):
    for line, more in CHANGES:
        plain = Scene(folder).outcome(line.format(""))
        assert plain.answer.code == 0 or "does not exist" in plain.answer.err, line
        assert Scene(folder).outcome(line.format(more)) == plain, line


@pytest.mark.gate
def test_the_handler_of_drbd_has_its_peer_fenced_where_only_watchdogs_do_that(folder: Path):
    scene, line = Scene(folder), "stonith_admin --tolerance 5s --tag drbd --fence n3"
    scene.world = world = settled(3, watchdog=Watchdog(timeout_ms=2_000, stop_budget_ms=5_000))
    world.run(2_000)
    assert "no fencing device can switch n3 off" in scene.call(line).err
    world.isolate("n3")
    world.run(3_000)
    os.environ["DRBD_PEERS"] = "n3"
    try:
        assert scene.call(line) == Answer()
        world.run(6_000)
        assert scene.call(line) == Answer()
    finally:
        del os.environ["DRBD_PEERS"]
    assert [one.by for one in confirmations(world, HERE) if one.node == "n3"] == ["watchdog"]
