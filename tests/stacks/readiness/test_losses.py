"""One node lacks something. Readiness is the same on every node, and the real loss then goes as it said.

With READINESS_CASES=all, every case runs; otherwise a sample.
"""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from typing import Any

import pytest

from hashell.status.findings.fencing import failed_fencings
from hashelld.model.ids import NodeId
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.stacks.readiness.cases import CASES, SAMPLE, Case
from tests.stacks.readiness.lab import DEADTIME_S, WATCHDOG_S, CaseLab, lab_of
from tests.stacks.sbd.lab import NEEDS, answer, sh


pytestmark = [pytest.mark.slow, pytest.mark.needs(*CaseLab.needs, *NEEDS, "heartbeat:IPaddr2")]
APP = """\
primitive app {} op monitor interval=10s timeout=120s
location first app 100: node1
location second app 50: node2
"""


@pytest.mark.parametrize("name", CASES if os.environ.get("READINESS_CASES") == "all" else SAMPLE)
def test_all_nodes_foresee_what_the_loss_then_does(tmp_path: Path, name: str) -> None:
    case = CASES[name]
    with lab_of(tmp_path, case) as lab:
        prepare(lab, case)
        loss = foreseen(lab, case)
        after = (
            [node for fate in loss["services"] for _, node, _ in fate["placement"]] if loss["services"] else ["node1"]
        )
        assert (after, loss["survival"] == "fails") == (case.ends_on.split(), not case.ends_on)
        off = {case.lost, *(["node2"] if loss["cause"] in ("lack", "reset") else [])}
        left = tuple(node for node in lab.members if node not in off)

        began_s = time.monotonic()
        if case.lost in lab.names:
            lab.cut_power(case.lost)
        else:
            for node in lab.names:
                lab.take_disk(node, int(case.lost[-1]))
        wait_until(lambda: lab.alive() == left and has_ended(lab, loss), LIMIT_S, "the loss has had its effect", LOOK_S)
        took_ms = 1000 * (time.monotonic() - began_s)
        print(f"{name}: said {loss['after_ms']} ms, ended after {took_ms:.0f} ms")
        assert (lab.serving(), lab.alive()) == (after, left)
        if case.sbd_disks and loss["after_ms"]:  # A loaded machine may take any time longer.
            assert 1000 * (DEADTIME_S + 2 * WATCHDOG_S) <= loss["after_ms"] <= 1.25 * took_ms


def prepare(lab: CaseLab, case: Case) -> None:
    """Start the service, harm node2, and wait until all nodes know of that."""
    if case.is_early:
        sh(lab, "node2", case.harm)
    lab.shell("node1", "--force", "configure", "load", "update", "-", text=APP.format(case.app) + case.more).ok()
    wait_until(lambda: lab.is_idle() and lab.serving() == ["node1"], LIMIT_S, "app runs on node1", LOOK_S)
    if not case.harm:
        lab.take_disk("node2", -1)
    elif not case.is_early:
        sh(lab, "node2", case.harm)
    wait_until(lambda: all(knows(lab, case, node) for node in lab.members), LIMIT_S, "all know the harm", LOOK_S)
    lab.await_idle()


def knows(lab: CaseLab, case: Case, node: str) -> bool:
    status = lab.status(node)
    check = status.setup.checks.get(NodeId("node2")) if status and status.setup else None
    if check is None:
        return False
    if case.arbiter or case.has_quorum_disk:
        return not check.is_arbiter_heard
    return bool(check.lacks or check.unreached_pings) or not all(disk.is_readable for disk in check.sbd_disks)


def foreseen(lab: CaseLab, case: Case) -> Any:
    """What all nodes say of the loss. Each names the link by its own address."""
    texts = [
        lab.shell(node, "--json", "cluster", "readiness").out.replace(lab[node].address, "own") for node in lab.members
    ]
    first, *others = map(json.loads, texts)
    checks = [answer(lab, node, "check", "--timeout", "120s") for node in lab.members]
    found = [sorted(one["text"] for one in check["findings"]) for check in checks]
    print(first, *found, sep="\n")
    assert others == [first] * len(others)
    assert found == [found[0]] * len(found)
    assert case.named in texts[0]
    assert any(case.named in text and "node2" in text for text in found[0]) if case.named else not found[0]
    return next(loss for loss in first["losses"] if loss["name"] == case.lost)


def has_ended(lab: CaseLab, loss: Any) -> bool:
    """Has the cluster come to rest, or is it stuck for the reason that was foreseen?"""
    alive = lab.alive()
    if not alive:
        return True
    if loss["survival"] != "fails" or not loss["cause"]:
        return lab.is_idle(*alive)
    status = lab.status(alive[0])
    if status is None:
        return False
    if loss["cause"] == "fencing":
        return loss["name"] in failed_fencings(status)
    silence_ms = next(link.silence_ms or 0 for link in status.links if link.node == loss["name"])
    return not status.quorum.has_quorum and silence_ms > 4_000 * DEADTIME_S
