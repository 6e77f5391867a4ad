"""Two nodes with the last release, IPMI and watchdogs, which get today's package in both ways of the manual."""

from __future__ import annotations

from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.machine import Machine
from tests.machines.stories.setting import Setting
from tests.machines.stories.steps import add_watchdogs, create_cluster, ipmi, removal, start_service, wait_until_whole


INSTALL = "apt-get -y install /root/hashell_*.deb"


def prepare(lab: Lab) -> None:
    create_cluster(lab)
    add_watchdogs(lab)
    start_service(lab, ipmi(lab))


def in_maintenance(lab: Lab) -> None:
    """The update in maintenance: the service is not interrupted."""
    first = lab.machines[0]
    first.run("hashell maintenance on")
    lab.on_all(lambda machine: machine.run(INSTALL))
    first.run("hashell cluster restart --all; hashell --wait maintenance off")
    _assert_updated(lab)
    lab.assert_undisturbed()


def node_by_node(lab: Lab) -> None:
    """The update by the old `cluster rolling`: the service moves, and old and new daemons work together."""
    lab.machines[0].run(f"hashell cluster rolling '{INSTALL} && systemctl restart hashelld'")
    _assert_updated(lab)
    lab.assert_stopped_in_order()


def _assert_updated(lab: Lab) -> None:
    wait_until_whole(lab)
    lab.on_all(_assert_runs_todays_package)
    lab.assert_power()


def _assert_runs_todays_package(machine: Machine) -> None:
    """The installed files are the package's, and the daemon was started after they were."""
    machine.run(
        """
        dpkg-deb --fsys-tarfile /root/hashell_*.deb | tar --compare -C / ./usr/lib/hashell
        started=$(date -d "$(systemctl show -P ExecMainStartTimestamp hashelld)" +%s)
        test "$started" -ge "$(stat -c %Z /var/lib/dpkg/info/hashell.list)"
        """
    )


UPDATE = Setting("update", Kind.RELEASED, 2, prepare, (in_maintenance, removal))
ROLLING = Setting("rolling-update", Kind.RELEASED, 2, prepare, (node_by_node,))
