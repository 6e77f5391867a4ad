"""Nodes leave for good, and come back under other names: REMOVE A NODE and RENAME A NODE in hashell-nodes(7).

The tests with `site` are steps, in this order.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import ROOT
from tests.labs.stacks.stack import LIMIT_S
from tests.labs.waiting import wait_until
from tests.procedures.clusters import EXTRA, Cluster, found
from tests.procedures.procedures import NEW, TOML
from tests.procedures.site import DISKS, HERE, NEEDS, Site
from tests.stacks.sbd.lab import loop_devices


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]
FENCING = """\
primitive power stonith:fence_dummy params pcmk_host_list="node1 node2 node3"
primitive power-node3 stonith:fence_dummy params pcmk_host_list=node3
location power-node3-elsewhere power-node3 -inf: node3
fencing_topology node3: power-node3 power
"""
GUARD = "/etc/systemd/system-generators/hashell-guard"
UNIT = "primitive unit systemd:app.service meta target-role=Stopped\n"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("removal"), ("node1", "node2", NEW), []) as made:
        for name in made.names:
            made[name].write(
                "/etc/systemd/system/app.service", "[Service]\nRestart=always\nExecStart=/bin/sleep 86400\n"
            )
        found(made, Cluster.TICKET)
        add(made, NEW)
        made.configure(FENCING + UNIT, HERE)
        made.move_service(NEW)
        made.await_whole()
        yield made


def add(site: Site, name: str) -> None:
    site.give("cluster", "add", site.named(name), "--ssh").ok()
    site.members.append(name)
    site.await_whole()


def assert_gone(site: Site, name: str) -> None:
    site.await_whole()
    for other in site.members:
        assert name not in site.sh(other, f"cat {TOML}")
        assert name not in site.give("status", on=other).out
        assert site.status(other).notices == ()
    assert name not in site.give("configure", "show").ok().out


def await_check(site: Site) -> None:
    wait_until(lambda: site.give("check").code == 0, LIMIT_S / 4, "check is OK", 2)


@pytest.mark.parametrize("cluster", [Cluster.SBD, Cluster.ARBITER, Cluster.DISK, Cluster.REMOTE])
def test_a_node_leaves_each_kind_of_cluster(cluster: Cluster, tmp_path: Path) -> None:
    leaving = EXTRA if cluster is Cluster.REMOTE else NEW
    names = tuple(dict.fromkeys((*cluster.hosts, leaving)))
    with loop_devices(tmp_path, len(DISKS)) as devices, Site(tmp_path, names, devices) as site:
        found(site, cluster)
        if leaving == NEW:
            add(site, NEW)
        if cluster is Cluster.DISK:
            preview = site.give("cluster", "remove", "node2", "--cascade", "--dry-run")
            assert "first use cluster quorum set disk off" in preview.err
        with site.undisturbed():
            site.give("cluster", "remove", leaving).ok()
            site.members.remove(leaving)
        assert_gone(site, leaving)
        await_check(site)
        assert site.status(HERE).quorum.two_node == (cluster in (Cluster.SBD, Cluster.REMOTE))
        assert site.sh(leaving, "systemctl is-active hashelld sbd || :").split() == ["inactive", "inactive"]
        if site.arbiter:
            assert leaving not in site.sh(site.arbiter, "cat /etc/hashell/*.toml")


def test_a_preview_and_a_refusal_change_nothing(site: Site) -> None:
    with site.undisturbed():
        preview = site.give("cluster", "remove", NEW, "--dry-run").ok()
        assert "add --yes" in site.shell(HERE, "cluster", "remove", NEW).err
        assert "on another one" in site.give("cluster", "remove", HERE).err
        assert "Stop it first" in site.give("pcs", "cluster", "node", "clear", NEW).err
        site.give("maintenance", "on").ok()
        assert "would leave resources running" in site.give("--force", "cluster", "remove", NEW).err
        site.give("maintenance", "off").ok()
    for words in (f"stop hashelld on {NEW}", "two_node", "-primitive power-node3", f"{NEW} → node2"):
        assert words in preview.out
    assert preview.err == ""


def test_an_online_node_leaves_although_the_command_is_killed_after_each_step(site: Site) -> None:
    starts = site.lines("starts")
    site.members.remove(NEW)
    site.interruption = signal.SIGKILL
    site.carry_out("cluster", "remove", NEW, is_shown=True)
    site.interruption = None
    assert_gone(site, NEW)
    assert len(site.lines("starts")) == len(starts) + 1
    assert site.status(HERE).quorum.two_node
    await_check(site)
    assert "Nothing was changed" in site.give("cluster", "remove", NEW).ok().out


def test_its_machine_starts_neither_the_daemon_nor_a_service(site: Site) -> None:
    assert site.sh(NEW, "systemctl is-enabled hashelld || :; systemctl is-active hashelld || :") == "disabled\ninactive"
    assert site.run(NEW, "systemctl", "start", "hashelld").code != 0
    assert site.sh(NEW, f"test -x {GUARD}; systemctl start app || :; systemctl is-active app || :") == "inactive"


def test_a_dead_node_is_removed_and_does_no_harm_when_it_boots(site: Site) -> None:
    site.sh(NEW, "systemctl stop hashelld")
    add(site, NEW)
    site.configure(FENCING, HERE)
    site.wiped[NEW] += 2
    site.cut_power(NEW)
    site.members.remove(NEW)
    wait_until(lambda: NEW in site.fenced, LIMIT_S, "the node is fenced", 1)
    site.await_idle(*site.members)
    with site.undisturbed():
        assert "ssh does not reach it" in site.give("cluster", "remove", NEW).ok().out
        site.give("acknowledge").ok()
        site.boot(NEW)
        wait_until(lambda: site.status(NEW), LIMIT_S, "its daemon runs", 1)
        assert_gone(site, NEW)
        await_check(site)
        site.give("cluster", "remove", NEW).ok()
    assert not site.is_running(NEW)


def test_a_node_of_a_pair_gets_another_name(site: Site) -> None:
    site.give("cluster", "remove", "node2", "--cascade").ok()
    site.members.remove("node2")
    assert_gone(site, "node2")
    site.give("cluster", "add", f"berlin={site['node2'].address}", "--ssh").ok()
    site.give("stonith", "update", "power", "pcmk_host_list=node1 berlin").ok()
    await_check(site)
    for name in ("node1", "node2"):
        status = site.status(name)
        assert (status.quorum.voters, status.quorum.two_node, status.notices) == ({"node1": 1, "berlin": 1}, True, ())
    site.assert_unharmed()


def test_a_purge_in_maintenance_gives_a_running_unit_back_to_systemd(site: Site) -> None:
    site.give("configure", "location", "unit-here", "unit", "inf:", HERE).ok()
    site.give("--wait", "resource", "start", "unit").ok()
    site.give("maintenance", "on").ok()
    restart = "systemctl show --value -p Restart app; systemctl is-active app"
    assert site.sh(HERE, restart) == "no\nactive"
    site.sh(HERE, f"systemctl stop hashelld; sh {ROOT}/hashell/packaging/debian/postrm purge")
    assert site.sh(HERE, restart) == "always\nactive"
