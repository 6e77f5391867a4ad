"""A running pair gets an arbiter or a quorum disk by one command, on servers with systemd and sshd.

The tests share one cluster. Each begins by asking for the arbiter or the disk that it needs.
"""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from hashell.cluster.backup.contents import read_backup
from tests.e2e.arbiters.lab import DUMMY, PAIR, SETUP, ArbiterLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*ArbiterLab.needs, "heartbeat:Dummy")]
OTHERS_FILES = "cd /etc/hashell; sha256sum web.*; systemctl show -p MainPID hashelld@web"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ArbiterLab]:
    with ArbiterLab(tmp_path_factory.mktemp("arbiters"), SETUP) as made:
        made.configure(DUMMY)
        for name in ("third", "fourth"):
            made.boot(name, with_daemon=False)
        wait_until(made.copies, LIMIT_S, "the Dummy runs", LOOK_S)
        yield made


def files_of(lab: ArbiterLab) -> list[str]:
    return [lab.sh(name, "cat /etc/hashell/hashelld.toml") for name in PAIR]


def assert_at_rest(lab: ArbiterLab) -> None:
    """The maintenance has ended, and no daemon finds fault with its file."""
    assert "maintenance" not in lab.shell("node1", "configure", "show", "cib-bootstrap-options").ok().out
    for name in PAIR:
        wait_until(
            lambda name=name: (told := lab.status(name)) and not told.notices, 30, f"{name} has no notice", LOOK_S
        )


def test_an_arbiter_is_added_decides_a_cut_and_is_replaced_when_it_is_dead(lab: ArbiterLab) -> None:
    running, before = lab.copies(), files_of(lab)
    adding = ("add", "--arbiter", f"fourth={lab['fourth'].address}")
    assert "start hashelld@web.service on fourth" in lab.cluster("node1", *adding, "--dry-run").ok().out
    assert (files_of(lab), lab.sh("fourth", "ls -A /etc/hashell")) == (before, "")
    with lab.committing():
        done = lab.data("node1", *adding)
        assert (done["voters"], done["modes"]) == ({"node1": 1, "node2": 1, "fourth": 1}, ["arbiter fourth"])
        assert lab.copies() == running
        assert_at_rest(lab)

        (holder,) = running
        assert lab.survive_a_cut(holder) != holder

        running = lab.copies()
        lab["fourth"].cut_power()
        replaced = lab.cluster("node2", "quorum", "set", "arbiter", "third").ok()
        assert json.loads(replaced.out)["data"]["voters"] == {"node1": 1, "node2": 1, "third": 1}
        assert "hashelld on fourth was not stopped" in replaced.out
        assert "two_node is on until the new one votes" in replaced.err
    assert lab.copies() == running
    assert not any("fourth" in text for text in files_of(lab))
    assert_at_rest(lab)


def test_one_host_is_the_arbiter_of_two_clusters_of_the_same_name(lab: ArbiterLab) -> None:
    lab.data("node1", "quorum", "set", "arbiter", "third")
    ours = lab.sh("third", OTHERS_FILES)
    lab["fourth"].restore_disk()
    lab.boot("fourth", with_daemon=False)
    members = [f"{name}={lab[name].address}" for name in ("fourth", "third")]
    lab.data("fourth", "init", *members, "--arbiter", "third", "--name", "web", "--timers", "vm", "--ssh")

    second = ("--socket", "/run/hashell/hashelld@web-2.sock")
    assert " ".join(second) in lab.shell("third", "--cluster", "hashelld", "status").err
    assert "port = 5410" in lab.sh("fourth", "cat /etc/hashell/hashelld.toml")
    wait_until(lambda: "the DC is fourth" in lab.shell("third", *second, "cluster", "quorum").out, 60, "it follows")
    assert lab.sh("third", "journalctl -t hashelld@web-2 -o cat | grep -c node1 || true") == "0"
    lab.data("fourth", "stop", "third", "--yes")
    assert lab.sh("third", "systemctl is-active hashelld@web hashelld@web-2").split() == ["active", "inactive"]
    lab.shell("third", *second, "cluster", "start").ok()
    lab.data("fourth", "reconfigure", "--timers", "cloud")
    assert 'timers = "cloud"' in lab.sh("third", "cat /etc/hashell/web-2.toml")

    lab.data("fourth", "backup", f"{lab.shared}/second")
    saved = read_backup((lab.shared / "second").read_bytes(), "second")
    assert (saved.missing, saved.nodes["third"].named("keys/")) == ((), saved.nodes["fourth"].named("keys/"))
    lab.data("fourth", "remove", "third", "--yes")
    assert lab.sh("third", "ls /etc/hashell /var/lib/hashell/instances | grep -c web-2 || true") == "0"
    lab.data("fourth", "stop", "--yes")
    lab.data("fourth", "restore", f"{lab.shared}/second", "--yes")
    assert lab.data("fourth", "quorum")["arbiter"] == "third"

    assert lab.sh("third", OTHERS_FILES) == ours
    assert lab.data("node1", "quorum")["votes"] == 3
    lab["fourth"].cut_power()


def test_a_disk_takes_the_place_of_the_arbiter_and_decides_a_cut(lab: ArbiterLab) -> None:
    lab.data("node1", "quorum", "set", "arbiter", "third")
    first = lab.shared / "first"
    first.write_text("somebody's data")
    running = lab.copies()
    asked = lab.cluster("node1", "quorum", "set", "disk", str(first))
    assert (asked.code, "overwrite it?" in asked.err + asked.out, first.read_text()) == (1, True, "somebody's data")
    unshared = lab.cluster("node1", "quorum", "set", "disk", "/srv/disk")
    assert "is not the same disk on node2" in unshared.err + unshared.out
    assert lab.data("node1", "quorum")["arbiter"] == "third"
    with lab.committing():
        done = lab.data("node1", "quorum", "set", "disk", str(first), "--yes")
        assert (done["arbiter"], done["expected"], done["disk"]) == (None, 3, "")
        assert (
            lab.sh("third", "systemctl is-active hashelld@web || ls /etc/hashell/web.* 2>/dev/null || true")
            == "inactive"
        )
        assert lab.copies() == running

        lab.survive_a_cut("node2")


def test_a_broken_disk_is_replaced_and_the_new_one_is_removed(lab: ArbiterLab) -> None:
    first, second = lab.shared / "first", lab.shared / "second-disk"
    lab.data("node1", "quorum", "set", "disk", str(first))
    running = lab.copies()
    with lab.committing():
        first.write_bytes(b"")
        first.unlink()
        wait_until(lambda: (told := lab.status("node1")) and told.quorum.disk, LIMIT_S, "the disk is broken", LOOK_S)
        done = lab.data("node2", "quorum", "set", "disk", str(second))
        assert (done["expected"], done["disk"]) == (3, "")
        assert_at_rest(lab)

        done = lab.data("node1", "quorum", "set", "disk", "off", "two_node", "on")
        assert (done["expected"], done["modes"]) == (2, ["two_node"])
    assert lab.copies() == running
    assert_at_rest(lab)
