"""node3 is the arbiter of a pair, gives way to a quorum disk, and becomes a remote node. The tests are steps."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.e2e.logins.lab import APP, NAMES, NEEDS, Walk
from tests.e2e.logins.table import OF_VOTES
from tests.labs.stacks.hashelld import FENCING
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import WIDE
from tests.stacks.sbd.lab import NewMachines


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *NEEDS)]
TOML = "cat /etc/hashell/hashelld.toml"
DAEMONS = "systemctl list-units --plain --no-legend --state=running 'hashelld*' | cut -d ' ' -f 1"


@pytest.fixture(scope="module")
def walk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Walk]:
    with NewMachines(tmp_path_factory.mktemp("logins"), Setup(world=WIDE)) as lab:
        made = Walk(lab, OF_VOTES)
        made.install(*NAMES)
        yield made


def votes(walk: Walk) -> tuple[int, str | None, list[str]]:
    """How many votes node2 hears, its arbiter and its remote nodes."""
    told = json.loads(walk.lab.shell("node2", "--json", "cluster", "quorum").ok().out)["data"]
    return told["votes"], told["arbiter"], told["remote_nodes"]


def await_votes(walk: Walk, *expected: object) -> None:
    wait_until(lambda: votes(walk) == expected, LIMIT_S, f"node2 has the votes {expected}", 1)


def test_init_sets_an_arbiter_up(walk: Walk) -> None:
    walk.text("cluster", "init", *walk.members(*NAMES), "--arbiter", "node3", "--ssh", "--timers", "vm")
    await_votes(walk, 3, "node3", [])
    assert walk.sh("node3", DAEMONS).startswith("hashelld")
    walk.lab.configure(FENCING + APP, "node1")
    wait_until(walk.started, LIMIT_S, "app runs", LOOK_S)


def test_a_quorum_disk_takes_its_place(walk: Walk) -> None:
    disk = str(walk.lab.shared / "disk")
    walk.text("cluster", "quorum", "set", "disk", disk)
    await_votes(walk, 3, None, [])
    assert (disk in walk.sh("node2", TOML), walk.sh("node3", DAEMONS)) == (True, "")


def test_the_arbiter_is_added_and_removed(walk: Walk) -> None:
    running = walk.started()
    walk.text("cluster", "add", "--arbiter", *walk.members("node3"))
    await_votes(walk, 3, "node3", [])
    assert ("node3" in walk.sh("node2", TOML), walk.sh("node3", DAEMONS)) == (True, "hashelld@hashell.service")

    walk.text("cluster", "remove", "node3")
    await_votes(walk, 2, None, [])
    assert ("node3" in walk.sh("node2", TOML), walk.sh("node3", DAEMONS)) == (False, "")
    assert walk.started() == running


def test_a_remote_node_is_added_and_stopped(walk: Walk) -> None:
    added = walk.json("cluster", "add", "--remote", *walk.members("node3"))["data"]
    assert (added["changed"], added["by_hand"]) == (True, [])
    walk.lab.await_idle(*NAMES)
    await_votes(walk, 2, None, ["node3"])
    assert ("node3" in walk.sh("node2", TOML), walk.sh("node3", DAEMONS)) == (True, "hashelld.service")

    walk.text("cluster", "stop", "node3")
    assert walk.sh("node3", DAEMONS) == ""


def test_the_remote_node_is_replaced_and_its_store_is_kept(walk: Walk) -> None:
    walk.lab.await_idle("node1", "node2")
    (kept,) = walk.json("cluster", "replace", "node3")["data"]["kept"]
    assert "hashelld.sqlite" in walk.sh("node3", f"ls {kept}")
    await_votes(walk, 2, None, ["node3"])


def test_a_full_node_is_replaced(walk: Walk) -> None:
    walk.lab.await_idle(*NAMES)
    walk.text("cluster", "quorum", "set", "two_node", "on")
    walk.text("cluster", "stop", "node2")
    walk.lab.await_idle("node1", "node3")
    assert "it has joined, and votes" in walk.text("cluster", "replace", "node2")
    await_votes(walk, 2, None, ["node3"])


def test_every_command_has_met_every_kind_of_login(walk: Walk) -> None:
    assert (walk.unmet(), walk.lab.fenced) == ([], [])
