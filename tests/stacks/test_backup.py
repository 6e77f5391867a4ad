"""`cluster backup` and `cluster restore` on servers with systemd and sshd."""

from __future__ import annotations

import json
import stat
from collections.abc import Iterator

import pytest

from hashell.cluster.backup.contents import Backup, backup_text, read_backup
from hashell.language.lower import read_cib
from hashelld.wire.log import DISK
from tests.labs.loopback import Ran
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import SMALL
from tests.shell.cluster.backups import toml_of, with_configuration, with_file, with_votes


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "heartbeat:Dummy")]
STATE, KEY = "/var/lib/hashell", "/etc/hashell/cluster.key"
CONFIGURATION = """\
primitive app ocf:heartbeat:Dummy params fake=secret:token op monitor interval=10s timeout=120s
primitive each ocf:heartbeat:Dummy params fake="größer, 'quoted'"
clone everywhere each
location at-home app 100: node2
role watcher read xpath:"/cib"
acl_target anna watcher
"""
RUNNING = {"app": ["node2"], "each": ["node1", "node2", "node3"]}
FILES = (
    "cd /etc/hashell && stat -c '%n %a %U' cluster.key secrets secrets/* web.key && cat cluster.key secrets/* web.key"
)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    """A cluster in the middle of a change of its key, whose votes are not those of its files."""
    with HashelldLab(tmp_path_factory.mktemp("backup"), Setup(world=SMALL, deadtime_s=20)) as made:
        for name in made.names:
            files = f"echo of {name} >secrets/token; echo tls >web.key; chown nobody web.key; echo {'A' * 42}E= >>{KEY}"
            sh(made, name, f"umask 077; cd /etc/hashell; mkdir -p secrets; {files}")
        made.shell("node1", "--force", "configure", "load", "update", "-", text=CONFIGURATION).ok()
        made.shell("node1", "node", "attribute", "node3", "set", "rack", "7").ok()
        made.shell("node1", "cluster", "quorum", "votes", "node1", "3").ok()
        made.shell("node1", "--wait", "resource", "start", "app", "everywhere").ok()
        made.shell("node1", "cluster", "backup", f"{made.shared}/all").ok()
        yield made


def sh(lab: HashelldLab, name: str, line: str) -> str:
    return lab.run(name, "sh", "-ec", line).ok().out


def restore(lab: HashelldLab, file: str, *options: str, on: str = "node1") -> Ran:
    return lab.shell(on, "--yes", "--json", "cluster", "restore", f"{lab.shared}/{file}", *options, limit_s=4 * LIMIT_S)


def saved(lab: HashelldLab, file: str = "all") -> Backup:
    return read_backup((lab.shared / file).read_bytes(), file)


def quorum(lab: HashelldLab) -> dict:
    return json.loads(lab.shell("node1", "--json", "cluster", "quorum").ok().out)["data"]


def places(running: list[dict]) -> dict[str, list[str]]:
    return {one["resource"]: sorted(one["nodes"]) for one in running if one["resource"] != "power"}


def stop_daemons(lab: HashelldLab) -> None:
    """The resources run on."""
    lab.shell("node1", "maintenance", "on").ok()
    version = wait_until(lambda: lab.status("node1"), LIMIT_S, "node1 answers").version
    for name in lab.running():
        wait_until(
            lambda name=name: (told := lab.status(name)) and told.version >= version,
            LIMIT_S,
            f"{name} is in maintenance",
        )
    lab.stop(*lab.running())


def state_of(lab: HashelldLab) -> tuple[object, ...]:
    configuration = lab.shell("node1", "configure", "save", "-").ok().out
    return configuration, quorum(lab)["voters"], [sh(lab, name, FILES) for name in lab.names]


def test_a_backup_is_private_replaces_nothing_and_says_what_it_lacks(lab: HashelldLab) -> None:
    path = lab.shared / "all"
    before = path.read_bytes()
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert saved(lab).missing == ()
    assert "--force replaces it" in lab.shell("node2", "cluster", "backup", str(path)).err
    from_afar = "hashell --host node1 cluster backup /root/mine"
    assert sh(lab, "node2", f"{from_afar} >/dev/null; {from_afar} || stat -c %a /root/mine") == "600\n"
    assert path.read_bytes() == before
    sh(lab, "node3", "systemctl stop ssh")
    try:
        piped = lab.shell("node2", "cluster", "backup", "-")
        nightly = lab.shell("node2", "cluster", "backup", str(path), "--force")
        partial = lab.shell("node2", "cluster", "backup", f"{lab.shared}/partial", "--force")
        refused = restore(lab, "all", "--force")
    finally:
        sh(lab, "node3", "systemctl start ssh")
    for ran in (piped, nightly, partial):
        assert (ran.code, "secrets of node3 are missing" in ran.err) == (1, True), ran.err
    assert path.read_bytes() == before
    assert read_backup((lab.shared / "partial").read_bytes(), "the file").unread == ("node3",)
    assert read_backup(piped.out.encode(), "the pipe").nodes == {
        name: saved(lab).nodes[name] for name in ("node1", "node2")
    }
    assert refused.code == 1
    assert "node3 cannot be checked" in refused.err
    assert "hashelld runs on node1 and node2" in refused.err


def test_wiped_nodes_become_the_cluster_that_was_saved(lab: HashelldLab) -> None:
    before = state_of(lab)
    for name in lab.names:
        lab.cut_power(name)
    for name in lab.names:
        lab.wipe(name)
    whole = (lab.shared / "all").read_bytes()
    (lab.shared / "damaged").write_bytes(whole[:999] + bytes([whole[999] ^ 1]) + whole[1000:])
    assert "is damaged" in restore(lab, "damaged").err
    assert json.loads(restore(lab, "all", "--dry-run").ok().out)["data"]["obstacles"] == []
    assert [sh(lab, name, f"ls -A /etc/hashell {STATE} 2>/dev/null | grep '[^:]$' || true") for name in lab.names] == [
        ""
    ] * 3

    sh(lab, "node3", "ln -s /dev/null /etc/systemd/system/hashelld.service; systemctl daemon-reload")
    failed = restore(lab, "all", on="node2")
    assert (failed.code, "Repeat the command" in failed.err) == (1, True), failed.err
    sh(lab, "node3", "rm /etc/systemd/system/hashelld.service; systemctl daemon-reload")
    done = json.loads(restore(lab, "all", "--end-maintenance").ok().out)["data"]

    assert (places(done["found"]), places(done["running"])) == ({}, RUNNING)
    assert state_of(lab) == before
    assert [sh(lab, name, "systemctl is-enabled hashelld") for name in lab.names] == ["enabled\n"] * 3
    assert "Nothing was changed" in restore(lab, "all").ok().out
    lab.shell("node1", "node", "attribute", "node1", "set", "later", "1").ok()
    assert "hashelld runs on node1, node2 and node3" in restore(lab, "all").err
    lab.shell("node1", "configure", "revert", "-1").ok()
    assert lab.fenced == []


def test_a_node_that_joined_after_the_backup_loses_its_store_too(lab: HashelldLab) -> None:
    """node3 could go on alone. The policy `ignore` would switch `two_node` on, which the saved pair had off."""
    write_pair(lab, "pair", saved(lab), "property no-quorum-policy=ignore")
    lab.shell("node1", "cluster", "quorum", "votes", "node1", "1", "node3", "5").ok()
    stop_daemons(lab)
    sh(lab, "node2", "touch /etc/hashell/reconfigure.json")

    done = json.loads(restore(lab, "pair").ok().out)["data"]

    assert done["is_in_maintenance"]
    assert places(done["found"]) == {"each": ["node1", "node2"]}
    assert (quorum(lab)["voters"], quorum(lab)["modes"]) == ({"node1": 1, "node2": 1}, [])
    assert sh(lab, "node3", f"test ! -e {STATE}/hashelld.sqlite; systemctl is-enabled hashelld || true") == "disabled\n"
    for name in lab.names:
        assert "hashelld.sqlite" in sh(lab, name, f"ls {done['kept'][name]}").split()
    assert "reconfigure.json" in sh(lab, "node2", f"ls {done['kept']['node2']}").split()
    assert "node3" in sh(lab, "node1", f"cat {done['kept']['node1']}/files/etc/hashell/hashelld.toml")


def test_a_quorum_disk_is_made_again_and_an_old_store_changes_nothing(lab: HashelldLab) -> None:
    disk, backup = lab.shared / "disk", saved(lab)
    for name in backup.nodes:
        backup = with_file(backup, name, "hashelld.toml", f'{toml_of(backup, name)}\n[quorum.disk]\npath = "{disk}"\n')
    write_pair(lab, "with-disk", backup, "", arbiter=f"{DISK}old")
    stop_daemons(lab)
    disk.write_text("somebody's data")
    assert "it holds other data" in restore(lab, "with-disk", "--force").err
    lab.shell("node1", "--force", "cluster", "qdisk", "create", str(disk)).ok()
    old_disk = disk.read_bytes()

    kept = json.loads(restore(lab, "with-disk").ok().out)["data"]["kept"]

    assert lab["node1"].path(f"{kept['node1']}/quorum-disk").read_bytes() == old_disk
    wait_until(lambda: quorum(lab)["votes"] == 3, LIMIT_S, "the disk votes")
    configuration = lab.shell("node1", "configure", "save", "-").ok().out
    lab.stop("node2")
    sh(lab, "node2", f"cd {STATE}; rm hashelld.sqlite*; cp {kept['node2']}/hashelld.sqlite* .")
    lab.start("node2")
    wait_until(lambda: is_foreign(lab, "node1", "node2") and is_foreign(lab, "node2", "node1"), LIMIT_S, "both tell")
    new, old = (lab.status(name) for name in ("node1", "node2"))
    assert [(told.dc, told.quorum.has_quorum) for told in (new, old) if told] == [("node1", True), (None, False)]
    assert lab.shell("node2", "configure", "save", "-").ok().out != configuration
    assert lab.shell("node1", "configure", "save", "-").ok().out == configuration


def is_foreign(lab: HashelldLab, peer: str, asked: str) -> bool:
    told = lab.status(asked)
    return told is not None and any(text.startswith(f"{peer} belongs to another cluster") for text in told.notices)


def write_pair(lab: HashelldLab, file: str, backup: Backup, more: str, **modes: object) -> None:
    """A backup from the time when the cluster had two nodes."""
    text = f"node node1\nnode node2\nprimitive each ocf:heartbeat:Dummy\nclone everywhere each\n{more}\n"
    pair = with_configuration(with_votes(backup, {"node1": 1, "node2": 1}, **modes), read_cib(text)[0])
    (lab.shared / file).write_text(backup_text(pair))
