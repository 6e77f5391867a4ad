"""A machine that cannot become a node as it is, is refused before anything changes, or mended. The tests are steps."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import FLOATING
from tests.labs.loopback import Ran
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.procedures.procedures import TOML
from tests.procedures.site import HERE, NEEDS, Site


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]
FILES = "/etc/hashell /var/lib/hashell /etc/systemd/system/hashelld.service"
STATE = f"cat {TOML}; systemctl show -p MainPID hashelld"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("unfit"), ("node1", "node2", "node3"), []) as made:
        init(made, "node1", "node2").ok()
        made.await_whole()
        yield made


def init(site: Site, *names: str, force: tuple[str, ...] = ()) -> Ran:
    return site.give(*force, "cluster", "init", *map(site.named, names), "--ssh", "--timers", "vm")


def add(site: Site, *options: str) -> Ran:
    return site.give(*options, "cluster", "add", site.named("node3"), "--ssh")


def refusal(site: Site, *options: str) -> str:
    before = site.sh(HERE, STATE)
    ran = add(site, *options)
    assert (ran.code, site.sh(HERE, STATE)) == (1, before), ran
    assert not [one for one in site.findings() or () if one["kind"] == "procedure"]
    return ran.out + ran.err


def clone(site: Site) -> None:
    """Give node3 the files of node1. Its daemon waits for the address of node1, and fails, again and again."""
    site.sh(HERE, f"tar -P -c -f {site.shared}/disk.tar {FILES} || [ $? = 1 ]")
    site.sh("node3", f"rm -rf {FILES}; tar -P -x -f {site.shared}/disk.tar; systemctl daemon-reload")
    site.sh("node3", "systemctl enable --now --no-block hashelld")
    is_locked = "flock -n /var/lib/hashell true || echo yes"
    wait_until(lambda: site.sh("node3", is_locked), LIMIT_S, "the daemon of the copy is starting", LOOK_S)


def test_a_masked_service(site: Site) -> None:
    site.sh("node3", "systemctl mask hashelld")
    told = refusal(site, "--force")
    site.sh("node3", "systemctl unmask hashelld")
    assert "systemctl unmask hashelld" in told


@pytest.mark.parametrize(("folder", "options"), [("/etc/hashell", "ro"), ("/var/lib/hashell", "size=4k")])
def test_a_folder_that_takes_no_files(site: Site, folder: str, options: str) -> None:
    site.sh("node3", f"mkdir -p {folder}; mount -t tmpfs -o {options} tmpfs {folder}")
    told = refusal(site, "--force")
    site.sh("node3", f"umount {folder}")
    assert f"node3: {folder} is read-only or full" in told


def test_the_host_name_of_another_node(site: Site) -> None:
    site.sh("node3", "hostname node1")
    told = refusal(site)
    site.sh("node3", "hostname node3")
    assert "hostnamectl set-hostname node3" in told


def test_a_stopped_node_at_another_of_its_addresses_is_no_clone(site: Site) -> None:
    where = f"{FLOATING} dev {site.network.world.interface}"
    site.give("--force", "cluster", "stop", "node2").ok()
    site.sh("node2", f"ip address add {where}")
    site.sh(HERE, f"ssh -o StrictHostKeyChecking=accept-new {FLOATING} true")
    state = f"{STATE}; ls -R /var/lib/hashell*"
    before = site.sh("node2", state)
    ran = site.give("--force", "cluster", "add", f"node4={FLOATING}", "--ssh")
    assert (ran.code, site.sh("node2", state)) == (1, before)
    assert "so it is node2 itself" in ran.out + ran.err
    site.sh("node2", f"ip address del {where}")
    site.give("cluster", "start", "node2").ok()
    site.await_whole()


def test_a_clone_is_called_that_and_force_makes_it_a_node(site: Site) -> None:
    clone(site)
    told = refusal(site)
    assert ("a copy of node1" in told, "--force" in told, "cluster init" in told) == (True, True, False)
    assert "its old store is kept" in add(site, "--force").ok().out
    site.members.append("node3")
    site.await_whole()


def test_a_clone_that_has_the_present_files_is_no_node_yet(site: Site) -> None:
    if "node3" not in site.members:
        add(site).ok()
        site.members.append("node3")
    site.give("cluster", "stop", "node3").ok()
    clone(site)
    assert "If it is a copy of node1" in site.give("--force", "cluster", "replace", "node3").err
    on_clone = site.give("--force", "cluster", "init", *map(site.named, site.names), "--ssh", on="node3")
    assert (on_clone.code, "cluster replace node3" in on_clone.out + on_clone.err) == (1, True)
    assert "a copy of node1" in init(site, *site.names).err
    assert "node3: its old store is kept" in init(site, *site.names, force=("--force",)).ok().out
    site.await_whole()
