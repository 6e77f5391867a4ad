"""Two nodes and a remote one, on servers with systemd, sshd and fencing. Each test leaves the cluster whole."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from hashelld.config.file import DEFAULT_PATH
from hashelld.wire.client import StatusIs
from tests.e2e.remote_nodes.labs import APP, FAR, NAMES, PAIR, PairLab, Witness, await_app
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PairLab.needs, "heartbeat:Dummy")]
SETUP = Setup(names=NAMES, deadtime_s=6, restart_grace_s=60)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PairLab]:
    with PairLab(tmp_path_factory.mktemp("remote"), SETUP) as made:
        made.configure(f"{APP}rsc_defaults resource-stickiness=10\n")
        await_app(made, *PAIR)
        made.await_idle()
        files = made.run("node2", "cat", DEFAULT_PATH).out
        assert "restart their daemons" in made.shell("node1", "cluster", "add", "--remote", FAR, "--dry-run").ok().out
        assert (made.run("node2", "cat", DEFAULT_PATH).out, made.run(FAR, "cat", DEFAULT_PATH).code) == (files, 1)
        with Witness(made) as witness:
            added = add(made)
        assert (added["changed"], added["by_hand"], added["unfenced"]) == (True, [], [])
        assert len(witness.places) == 1, "the daemons were restarted, but not the resource"
        made.is_far_new = False
        made.configure("location outside app rule 100: #kind eq remote\n")
        await_whole(made)
        yield made
        assert not [line for line in made.log(FAR).read_text().splitlines() if "this node became DC" in line]


def add(lab: PairLab) -> dict:
    ran = lab.shell("node1", "--json", "cluster", "add", "--remote", f"{FAR}={lab[FAR].address}").ok()
    return json.loads(ran.out)["data"]


def await_whole(lab: PairLab) -> None:
    lab.await_idle(*NAMES)
    await_app(lab, FAR)
    lab.await_idle(*NAMES)
    assert lab.dc() in PAIR


def status_of(lab: PairLab, name: str) -> StatusIs:
    return wait_until(lambda: lab.status(name), LIMIT_S, f"{name} answers")


def other_than(name: str) -> str:
    return next(one for one in PAIR if one != name)


def test_the_pair_stays_a_pair_and_every_display_says_that_far_is_remote(lab: PairLab):
    for name in NAMES:
        quorum = status_of(lab, name).quorum
        assert (quorum.two_node, sorted(quorum.voters), quorum.remotes) == (True, list(PAIR), (FAR,))
    assert lab.run(FAR, "systemctl", "is-enabled", "hashelld").ok().out == "enabled\n"
    assert add(lab)["changed"] is False
    assert [FAR, "online", "remote"] in [line.split()[1:4] for line in lab.shell(FAR, "status").ok().out.splitlines()]
    assert f"remote   {FAR} (no vote)" in lab.shell("node2", "cluster", "quorum").ok().out
    assert "would survive the loss of any one node" in lab.shell("node2", "cluster", "readiness").ok().out
    assert f'node="{FAR}",status="online",type="remote"}} 1' in lab.shell("node2", "metrics").ok().out
    lab.shell(FAR, "check").ok()
    asked = lab.shell("node1", "cluster", "health", "--fencing").ok().out
    assert "The devices answer node1 and node2." in asked


def test_the_resource_runs_on_while_each_daemon_restarts_and_the_dc_is_lost(lab: PairLab):
    fenced = len(lab.fenced)
    with Witness(lab) as witness:
        for name in NAMES:
            before = lab[name].run("systemctl", "show", "-p", "MainPID", "hashelld").out
            lab.kill(name)
            wait_until(
                lambda name=name, before=before: (
                    lab[name].run("systemctl", "show", "-p", "MainPID", "hashelld").out not in (before, "MainPID=0\n")
                ),
                LIMIT_S,
                f"{name} has a new daemon",
                LOOK_S,
            )
            await_whole(lab)
        assert lab.fenced[fenced:] == []
        dc = lab.dc()
        lab.cut_power(dc)
        lab.await_fenced(dc, fenced)
        lab.await_idle(other_than(dc), FAR)
        assert status_of(lab, FAR).dc == other_than(dc)
        lab.boot(dc)
        await_whole(lab)
    assert (witness.places, lab.fenced[fenced:]) == ([[FAR]], [dc])


def test_a_remote_node_that_is_cut_off_is_fenced_before_its_resource_starts_elsewhere(lab: PairLab):
    fenced = len(lab.fenced)
    with Witness(lab) as witness:
        lab.cut(FAR)
        await_app(lab, *PAIR)
        assert not lab[FAR].pid
        lab.await_idle(*PAIR)
    assert (max(map(len, witness.places)), lab.fenced[fenced:]) == (1, [FAR])
    lab.mend()
    lab.boot(FAR)
    await_whole(lab)


def test_alone_with_one_node_of_a_split_pair_it_changes_no_quorum(lab: PairLab):
    """Only fencing decides between the two. While the device knows neither, both wait."""
    fenced, dc = len(lab.fenced), lab.dc()
    lab.shell(dc, "--force", "resource", "param", "power", "set", "pcmk_host_list", FAR).ok()
    lab.await_idle(*NAMES)
    with Witness(lab) as witness:
        lab.cut(other_than(dc), FAR)
        for name in NAMES:
            wait_until(
                lambda name=name: not status_of(lab, name).quorum.has_quorum, LIMIT_S, f"{name} has no quorum", LOOK_S
            )
        seen = {name: status_of(lab, name).quorum for name in PAIR}
        assert {(one.votes, one.total, one.decision) for one in seen.values()} == {(1, 2, "claim")}
        lab.mend()
        await_whole(lab)
    assert (max(map(len, witness.places)), lab.fenced[fenced:]) == (1, [])
    lab.configure("primitive power stonith:fence_dummy\n")


def test_it_has_a_turn_in_a_rolling_run_and_is_in_a_backup(lab: PairLab):
    with Witness(lab) as witness:
        lab.shell("node1", "--yes", "cluster", "rolling", f"hostname >>{lab.shared}/turns").ok()
        await_whole(lab)
    assert sorted((lab.shared / "turns").read_text().split()) == sorted(NAMES)
    assert max(map(len, witness.places)) == 1
    saved = lab.shell("node1", "configure", "show").ok().out
    lab.shell("node1", "cluster", "backup", f"{lab.shared}/all").ok()
    for name in NAMES:
        lab.cut_power(name)
    for name in NAMES:
        lab.wipe(name)
    lab.shell("node2", "--yes", "cluster", "restore", f"{lab.shared}/all").ok()
    lab.shell("node2", "maintenance", "off").ok()
    await_whole(lab)
    assert status_of(lab, FAR).quorum.remotes == (FAR,)
    assert f"{FAR}:remote" in saved
    assert f"{FAR}:remote" in lab.shell(FAR, "configure", "show").ok().out


def test_it_is_removed_and_added_again(lab: PairLab):
    assert f"{FAR} is online" in lab.shell("node1", "--yes", "node", "delete", FAR).err
    with Witness(lab) as witness:
        removed = lab.shell("node1", "pcs", "cluster", "node", "remove-remote", FAR).ok()
        lab.await_idle(*PAIR)
        quorum = status_of(lab, "node2").quorum
        assert (quorum.remotes, quorum.two_node) == ((), True)
        assert "still holds the cluster's key" in removed.out
        assert FAR not in lab.run("node2", "cat", DEFAULT_PATH).out
        lab.shell("node1", "resource", "param", "power", "set", "pcmk_host_list", " ".join(PAIR)).ok()
        added = add(lab)
        assert (added["changed"], added["unfenced"]) == (True, [FAR])
        lab.configure("primitive power stonith:fence_dummy\n")
        await_whole(lab)
    assert max(map(len, witness.places)) == 1
