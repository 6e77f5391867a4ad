"""What a boot would start in spite of the guard is reported. The advice is followed as printed."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "heartbeat:Filesystem", "heartbeat:pgsql")]

NODES = ("node1", "node2")
DATA = "/var/lib/pgsql/15/data"
RPM = f"""[Service]
User=postgres
Environment=PGDATA={DATA}/
ExecStart=/bin/sh -c '/opt/other & /usr/pgsql-15/bin/pg_ctl -D ${{PGDATA}} start'
[Install]
WantedBy=multi-user.target
"""
RESOURCES = f"""
primitive disk-fs ocf:heartbeat:Filesystem params device=/dev/sdb1 directory=/srv/shared fstype=ext4 \\
    op monitor interval=20s meta target-role=Stopped
primitive db ocf:heartbeat:pgsql params pgdata={DATA} op monitor interval=20s
clone db-ha db meta promotable=true hold-lost-primary=true target-role=Stopped
"""
RECIPE = """#: A database
#: needs fencing
primitive reports ocf:heartbeat:pgsql params pgdata=/var/lib/pgsql/15/reports op monitor interval=20s
"""


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/postgresql-15.service", RPM)
    host.write(f"{UNITS}/second.service", RPM.replace(DATA, "/var/lib/pgsql/15/reports"))
    host.write("/etc/hashell/scripts/reports.crm", RECIPE)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(names=NODES, deadtime_s=20, prepare=prepare)) as made:
        made.configure(RESOURCES)
        made.await_idle()
        made.run("node2", "systemctl", "enable", "second").ok()
        yield made


def shown(lab: HashelldLab, line: str) -> str:
    return " ".join(lab.shell("node1", *line.split()).out.split())


@pytest.mark.parametrize(
    ("command", "told"),
    [
        ("systemctl enable postgresql-15", "postgresql-15.service is enabled on node2, so a boot would start db there"),
        (
            "echo /dev/sdc1 /srv/shared ext4 defaults 0 0 >>/etc/fstab",
            "/etc/fstab is enabled on node2, so a boot would start disk-fs",
        ),
    ],
    ids=["unit", "fstab"],
)
def test_it_is_reported_until_the_advice_is_followed(lab: HashelldLab, command: str, told: str) -> None:
    assert "ENABLED" not in shown(lab, "status")
    lab.run("node2", "sh", "-c", command).ok()
    deep = shown(lab, "cluster readiness --deep")
    assert told in deep
    assert "may run a second copy of" in deep
    wait_until(lambda: told in shown(lab, "check"), LIMIT_S, told, 1)
    (mend,) = re.findall(r"run ((?:systemctl|sed) .*?) on node2", shown(lab, "status full"))
    lab.run("node2", "sh", "-c", mend).ok()
    assert told not in shown(lab, "cluster readiness --deep")
    wait_until(lambda: "ENABLED" not in shown(lab, "status"), LIMIT_S, "the end of the finding", 1)


def test_the_deep_check_does_not_rely_on_the_last_report_of_a_daemon(lab: HashelldLab) -> None:
    lab.run("node2", "systemctl", "kill", "--signal=STOP", "hashelld").ok()
    try:
        lab.run("node2", "systemctl", "enable", "postgresql-15").ok()
        assert "postgresql-15.service is enabled on node2" in shown(lab, "cluster readiness --deep")
    finally:
        lab.run("node2", "systemctl", "disable", "postgresql-15").ok()
        lab.run("node2", "systemctl", "kill", "--signal=CONT", "hashelld").ok()


def test_a_recipe_with_data_is_refused_unless_the_guard_will_help(lab: HashelldLab) -> None:
    told = "on node2: second.service is enabled, so a boot would start"
    refused = lab.shell("node1", "script", "run", "reports")
    assert (refused.code, told in refused.err, "systemctl disable second.service" in refused.err) == (1, True, True)
    guarded = lab.shell(
        "node1", "script", "run", "service", "id=app", "unit=second", f"ip={FLOATING}", "--dry-run"
    ).ok()
    assert told not in guarded.out + guarded.err
