"""Everyday events on a healthy node fence nobody, run nothing twice, and restart only what they have interrupted."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

import hashell
from tests.e2e.systemd.everyday import AGENT, ALL, APP, BACKEND, CONFIGURATION, DB, EVENTS, SECRET, SERVERS, UNIT
from tests.labs.hosts.server import UNITS
from tests.labs.loopback import answer_at, places_of
from tests.labs.stacks.hashelld import SOCKET
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LOOK_S, Setup
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "heartbeat:IPaddr2")]

LIMIT_S = 90.0
MONITORS_S = 3.0
SERVE = """\
#!/bin/sh
exec 8</srv/shared/$1
flock -n 8 || echo $1 >>/srv/shared/twice
exec /srv/bin/$1 100000
"""
"""All hosts share the locks, so that even the shortest second copy is seen."""
INSTALL = """\
useradd job
install -d -o job /srv/work /srv/bin
for one in app job db; do cp /bin/sleep /srv/bin/$one; done
cd /srv/shared; touch app job db twice; chmod 666 twice
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    folder = tmp_path_factory.mktemp("lab")
    share = f"mount --mkdir --bind {folder}/shared /srv/shared"
    with HashelldLab(folder, Setup(names=("node1", "node2"), deadtime_s=20, restart_grace_s=60, at_boot=share)) as made:
        for name in made.names:
            host = made[name]
            host.write(UNIT, APP)
            host.write(f"{UNITS}/backend.service", BACKEND)
            host.write("/srv/serve", SERVE, 0o755)
            host.write(AGENT, DB, 0o755)
            host.write(SECRET, "s3cret\n", 0o600)
            made.run(name, "sh", "-ec", INSTALL).ok()
        made.configure(CONFIGURATION)
        yield made


@pytest.fixture
def home(lab: HashelldLab, request: pytest.FixtureRequest) -> Iterator[str]:
    """The node that runs everything. After a failed test, both nodes are booted anew."""
    failed = request.session.testsfailed
    yield wait_until(lambda: serving(lab), LIMIT_S, "one node runs everything", LOOK_S)
    if request.session.testsfailed > failed:
        print(lab.logs(30))
        for name in lab.names:
            lab.cut_power(name)
        (lab.shared / "twice").write_text("")
        for name in lab.names:
            lab.boot(name, with_daemon=False)
        lab.await_idle(*lab.names)
        lab.configure(CONFIGURATION)
        say(lab, "node1", "node online node1 node2")
    say(lab, "node1", "resource cleanup")


@pytest.mark.parametrize("name", EVENTS)
def test_the_event_does_no_harm(lab: HashelldLab, home: str, name: str):
    event, fenced, began_ms = EVENTS[name], lab.fenced, time.time() * 1000
    (other,) = set(lab.names) - {home}

    def settle(*nodes: str) -> None:
        wait_until(lambda: harm() or serving(lab) in nodes, LIMIT_S, "everything runs, and status says where", LOOK_S)
        assert not harm()

    def harm() -> list[str]:
        return lab.fenced[len(fenced) :] + (lab.shared / "twice").read_text().split()

    try:
        lab.run(home, "sh", "-ec", event.do).ok()
        let_pass(MONITORS_S)
        if event.then_moves:
            settle(home)
            assert not interrupted(lab, began_ms)
            say(lab, other, f"node standby {home}")
            settle(other)
            say(lab, other, f"node online {home}")
    finally:
        if not lab[home].pid and harm():
            lab.boot(home, with_daemon=False)
        if event.undo:
            lab.run(home, "sh", "-ec", event.undo).ok()
    settle(*lab.names)
    assert event.then_moves or interrupted(lab, began_ms) <= set(event.restarts)


def socket_of(lab: HashelldLab, node: str) -> Path:
    return Path(f"/proc/{lab[node].pid}/root{SOCKET}")


def say(lab: HashelldLab, node: str, line: str) -> None:
    with hashell.connect(socket=socket_of(lab, node)) as cluster:
        cluster.run(line)


def serving(lab: HashelldLab) -> str:
    """The one node that really runs everything, if the cluster is idle and every status agrees; else empty."""
    if not lab.is_idle(*lab.names) or len(holders := lab.network.holders()) != 1:
        return ""
    for node in lab.names:
        running = lab.run(node, "ps", "-o", "comm=", "-C", ",".join(SERVERS)).out.split()
        status = answer_at(socket_of(lab, node), "status")
        is_shown = all(places_of(status, one) == holders for one in ALL)
        if not is_shown or sorted(running) != sorted(SERVERS if node in holders else ()):
            return ""
    return holders[0]


def interrupted(lab: HashelldLab, since_ms: float) -> set[str]:
    """The resources that the cluster has started or stopped since then."""
    status = wait_until(lambda: lab.status("node1"), LIMIT_S, "node1 answers")
    recent = (one for view in status.nodes for one in view.status.operations if one.started_ms >= since_ms)
    return {one.resource for one in recent if one.operation in ("start", "stop")} & set(ALL)
