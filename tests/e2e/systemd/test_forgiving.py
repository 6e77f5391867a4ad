"""The defaults for units, and what people and packages do to units, on hosts with systemd."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from hashelld.io.boot.permits import permit_of
from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]

NODES = ("node1", "node2")
APP = """[Service]
ExecStart=/bin/sh -c "sleep 3; test -e /run/no-backend && exit 1; exec sleep 10000"
[Install]
WantedBy=multi-user.target
"""
SLOW = """[Service]
ExecStartPre=/bin/sleep 40
ExecStart=/bin/sleep 10000
ExecStop=/bin/sleep 110
TimeoutStopSec=infinity
"""
DEAF = """[Service]
ExecStart=/bin/sh -c "trap '' TERM; exec sleep 10000"
TimeoutStopSec=0
"""


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/app.service", APP)
    host.write(f"{UNITS}/slow.service", SLOW)
    host.write(f"{UNITS}/deaf.service", DEAF)
    host.write(f"{UNITS}/base.service", APP)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(names=NODES, deadtime_s=20, prepare=prepare)) as made:
        made.configure("rsc_defaults resource-stickiness=100\nprimitive app systemd:app op monitor interval=20s\n")
        made.await_idle()
        yield made


def running(lab: HashelldLab, unit: str = "app") -> dict[str, str]:
    """The main process of a unit on each node that has one."""
    shown = {node: lab.run(node, "systemctl", "show", "--value", "-p", "MainPID", unit).out.strip() for node in NODES}
    return {node: pid for node, pid in shown.items() if pid != "0"}


def await_status(lab: HashelldLab, text: str, *words: str, is_there: bool = True) -> None:
    def shown() -> str:
        return " ".join(lab.shell("node1", "status", *words).out.split())

    wait_until(lambda: (text in shown()) is is_there, LIMIT_S, text, 3)


def test_a_unit_that_a_person_starts_on_the_standby_in_spite_of_the_guard_is_reported(lab: HashelldLab):
    (standby,) = set(NODES) - running(lab).keys()
    told = f"app.service runs on {standby}"
    lab.run(standby, "sh", "-ec", f"touch {permit_of('app.service')}; systemctl start app").ok()
    await_status(lab, told)
    for line in ("check", "cluster health", "cluster readiness"):
        answer = lab.shell("node1", *line.split())
        assert answer.code or line == "cluster health"
        assert told in " ".join(answer.out.split())
    lab.run(standby, "systemctl", "stop", "app").ok()
    await_status(lab, told, is_there=False)


def test_a_unit_that_was_moved_in_maintenance_runs_on(lab: HashelldLab):
    lab.shell("node1", "--wait", "maintenance", "on").ok()
    (old,) = running(lab)
    lab.run(old, "systemctl", "stop", "app").ok()
    lab.run(next(node for node in NODES if node != old), "systemctl", "start", "app").ok()
    before = running(lab)
    lab.shell("node1", "--wait", "maintenance", "off").ok()
    assert running(lab) == before
    assert not {"DOUBLE", "STRAY", "FAILED"} & set(lab.shell("node1", "status", "full").out.split())


def test_the_service_of_the_recipe_returns_with_its_backend(lab: HashelldLab):
    lab.shell("node1", "--wait", "--force", "configure", "delete", "app").ok()
    for node in NODES:
        lab.run(node, "touch", "/run/no-backend").ok()
    lab.shell("node1", "script", "run", "service", "id=shop", "unit=app", f"ip={FLOATING}")
    await_status(lab, "delayed by 30s", "full")
    for node in NODES:
        lab.run(node, "rm", "/run/no-backend").ok()
    await_status(lab, "DOWN", is_there=False)
    assert len(running(lab)) == 1


def test_a_unit_gets_the_time_that_systemd_gives_it(lab: HashelldLab):
    lab.configure("primitive slow systemd:slow op monitor interval=20s\n")
    lab.await_idle()
    (node,) = running(lab, "slow")
    daemons = running(lab, "hashelld")
    lab.shell(node, "resource", "stop", "slow").ok()
    wait_until(lambda: not running(lab, "slow"), 2 * LIMIT_S, "the unit has stopped", 5)
    lab.await_idle()
    assert running(lab, "hashelld") == daemons
    assert "slow:" not in lab.shell(node, "status", "full").out


def test_a_unit_that_never_stops_does_not_hold_up_the_recovery_of_its_group(lab: HashelldLab):
    lab.configure(
        "primitive base systemd:base op monitor interval=5s meta migration-threshold=1\n"
        "primitive deaf systemd:deaf op monitor interval=20s\ngroup g base deaf\n"
    )
    lab.await_idle()
    (node,) = running(lab, "deaf")
    (other,) = set(NODES) - {node}
    lab.run(node, "systemctl", "kill", "--signal=KILL", "base").ok()
    wait_until(lambda: lab.run(other, "systemctl", "is-active", "deaf").code == 0, 240, "the group has moved", 5)
    assert lab.fenced == [node]
