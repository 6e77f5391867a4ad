"""What is guarded: all that certainly starts a resource, and nothing that may be another server."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.io.boot.guard import generator_of
from hashelld.io.boot.guarded import Guard
from hashelld.io.boot.units import GUARD_DROP_IN
from tests.io.boot.trees import OWN, PACKAGED, Tree


DATA = "/var/lib/pgsql/15/data"
PGSQL = f"pgsql pgdata={DATA}"
FS = "Filesystem device=/dev/sdb1 directory=/var/lib/shared"
MOUNT, FSCK = "var-lib-shared.mount", "systemd-fsck@dev-sdb1.service"


@pytest.mark.parametrize(
    ("resource", "unit"),
    [
        (PGSQL, f"Environment=PGDATA={DATA}/\nExecStart=/usr/pgsql-15/bin/postmaster -D ${{PGDATA}}"),
        (PGSQL, f'ExecStart=/bin/sh -c "sleep 1; exec postgres -D {DATA}"'),
        ("pgsqlms pgdata=/etc/postgresql/15/main", "ExecStart=/usr/bin/pg_ctlcluster 15 main start"),
        ("galera", "ExecStart=/usr/sbin/mariadbd"),
        ("nginx", "ExecStart=/usr/sbin/nginx -g 'daemon off;'"),
        ("shop binary=/opt/till config=/srv/shop.ini", "ExecStart=/opt/till --config /srv/shop.ini"),
        ("Process 'command=/opt/app --db /srv/a' user=ann", "User=ann\nExecStart=/opt/app --db /srv/a"),
        ("podman image=shop name=web", "ExecStart=/usr/bin/podman run --rm --name=web shop"),
    ],
)
def test_a_unit_that_serves_the_same_data_is_guarded_even_if_it_is_disabled(tree: Tree, resource: str, unit: str):
    tree.write(f"{PACKAGED}/any.service", unit)
    assert tree.guards(resource).keys() == {"any.service"}
    tree.enable("any.service")
    assert tree.unguarded(resource) == []


@pytest.mark.parametrize(
    ("resource", "unit"),
    [
        (PGSQL, f"ExecStart=/bin/sh -c 'pg_ctl -D {DATA} start; /opt/other'"),
        (PGSQL, f"RootDirectory=/srv/jail\nExecStart=/usr/bin/postgres -D {DATA}"),
        ("mysql config=/etc/mysql/my.cnf datadir=/srv/shared/mysql", "ExecStart=/usr/sbin/mariadbd"),
        ("ocf:local:sftpd port=2222", "ExecStart=/usr/sbin/sftpd"),
        ("Process 'command=/opt/app -w'", "ExecStart=/opt/app -s"),
        ("Process command=/opt/app", "Environment=QUEUE=sms\nExecStart=/opt/app"),
        ("Process command=/opt/app", "StateDirectory=second\nExecStart=/opt/app"),
        (FS, "ExecStart=/bin/mount /dev/sdb1 /mnt"),
    ],
)
def test_what_may_be_another_server_or_has_other_jobs_is_only_reported(tree: Tree, resource: str, unit: str) -> None:
    tree.enable("any.service", unit)
    assert (tree.guards(resource), tree.unguarded(resource)) == ({}, ["any.service"])


@pytest.mark.parametrize(
    ("resource", "name", "start"),
    [
        ("systemd:mariadb", "mysite", "/opt/plain --name x"),
        ("mysql", "my-server", "/usr/bin/java -jar app.jar"),
        ("systemd:mysite", "mariadb", "/usr/sbin/mariadbd"),
        ("apache", "http-server", "/usr/bin/python3 -m http.server"),
        ("apache", "hook", "/usr/bin/http POST example.org"),
        ("named", "name-server", "/opt/names"),
        ("ocf:local:mysite", "mariadb", "/usr/sbin/mariadbd"),
        ("redis", "redis", "/opt/proxy"),
    ],
)
def test_a_similar_name_proves_nothing(tree: Tree, resource: str, name: str, start: str) -> None:
    tree.write(f"{PACKAGED}/mariadb.service", "ExecStart=/usr/sbin/mariadbd")
    tree.write(f"{PACKAGED}/mysite.service", "ExecStart=/opt/plain")
    tree.enable(f"{name}.service", f"ExecStart={start}")
    assert f"{name}.service" not in tree.guards(resource)


def test_a_unit_with_the_exact_name_of_a_server_may_start_it_through_a_shell(tree: Tree) -> None:
    tree.enable("nfs-server.service", "ExecStart=/bin/sh -c '/usr/sbin/nfsdctl autostart || /usr/sbin/rpc.nfsd'")
    assert tree.guards("nfsserver nfs_shared_infodir=/srv/nfs/state").keys() == {"nfs-server.service"}


def test_a_unit_may_start_what_it_needs_if_the_cluster_keeps_both_on_one_node(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/front.service", "Wants=between.target\nExecStart=/opt/front")
    tree.write(f"{PACKAGED}/between.target", "BindsTo=back.service")
    tree.write(f"{PACKAGED}/back.service", "ExecStart=/opt/back")
    both = ("systemd:front", "systemd:back")
    assert tree.guards(*both)["back.service"].keys == {"back.service"}
    together = tree.guards(*both, are_together=True)
    assert together["back.service"].keys == {"back.service", "front.service"}
    assert together["front.service"].keys == {"front.service"}


def test_the_whole_starts_the_parts_that_a_boot_would_have_started(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/suite.service", "ExecStart=/bin/true")
    tree.enable("one.service", "PartOf=suite.service\nExecStart=/opt/one")
    tree.write(f"{PACKAGED}/spare.service", "PartOf=suite.service\nExecStart=/opt/spare")
    assert tree.guards("systemd:suite")["suite.service"].wants == {"one.service"}
    assert not tree.guards("systemd:suite", "systemd:one")["suite.service"].wants


def test_rc_local_is_only_reported(tree: Tree) -> None:
    tree.write("/etc/rc.local", f"#!/bin/sh\n/opt/other\nexec postgres -D {DATA}\n")
    assert (tree.guards(PGSQL), tree.unguarded(PGSQL)) == ({}, ["/etc/rc.local"])


def test_the_own_unit_is_guarded_under_its_real_name_with_its_parts_and_sockets(tree: Tree) -> None:
    tree.enable("app.service", "PartOf=shop.target\nExecStart=/opt/app")
    tree.link(f"{OWN}/alias.service", f"{PACKAGED}/app.service")
    tree.enable("app.socket", "ListenStream=80", "sockets.target")
    tree.enable("app.timer", "OnBootSec=1", "timers.target")
    keys = {"alias.service"}
    assert tree.guards("systemd:alias") == {
        "app.service": Guard(keys, wants={"app.socket"}),
        "app.socket": Guard(keys, part_of="app.service"),
    }
    assert tree.guards("systemd:shop.target").keys() == {"shop.target", "app.service", "app.socket"}
    assert tree.guards("systemd:app.timer").keys() == {"app.timer", "app.service", "app.socket"}
    assert tree.guards("systemd:app.timer", "systemd:app")["app.service"].keys == {"app.service"}
    assert tree.guards("systemd:later").keys() == tree.guards("lsb:later").keys() == {"later.service"}


@pytest.mark.parametrize(
    ("unit", "text", "as_single", "as_clone"),
    [
        ("haproxy.service", "ExecStart=/usr/sbin/haproxy", True, True),
        ("multipathd.service", "DefaultDependencies=no", True, False),
        ("wg.service", "Before=network.target", True, False),
        ("docker.service", "ExecStart=/usr/bin/dockerd", True, False),
        ("home.mount", "What=nas:/home", True, False),
        ("ssh.service", "ExecStart=/usr/sbin/sshd", False, False),
    ],
)
def test_no_guard_stands_in_the_way_of_a_boot_or_a_login(
    tree: Tree, unit: str, text: str, *, as_single: bool, as_clone: bool
) -> None:
    tree.enable(unit, text)
    tree.enable("wiki.service", "Requires=docker.service")
    assert (unit in tree.guards(f"systemd:{unit}")) is as_single
    assert (unit in tree.guards(f"systemd:{unit}", are_clones=True)) is as_clone


@pytest.mark.parametrize(
    ("resource", "line", "guarded", "is_reported"),
    [
        (FS, "/dev/sdb1 /var/lib/shared ext4 defaults 0 2", {MOUNT, FSCK}, False),
        (FS, "/dev/sdb1 /mnt ext4 ro,noauto", {"mnt.mount", FSCK}, False),
        (FS, "/dev/sdb1 /mnt ext4 x-systemd.automount", {"mnt.mount", "mnt.automount", FSCK}, False),
        (FS, "/dev/sdb1 /home ext4 defaults", set(), True),
        (FS, "/dev/sdc1 /var/lib/shared ext4 defaults", set(), True),
        (FS, "/dev/sdc1 /mnt ext4 defaults", set(), False),
        ("Filesystem device=nas:/shop directory=/srv", "nas:/shop/ /srv nfs defaults", {"srv.mount"}, False),
        ("Filesystem device=nas:/shop directory=/srv", "nas:/shop /mnt/backup nfs ro", set(), False),
    ],
)
def test_a_line_of_fstab(tree: Tree, resource: str, line: str, guarded: set[str], *, is_reported: bool) -> None:
    tree.write("/proc/self/mounts", "/dev/sdb1 /home ext4 rw 0 0\n")
    tree.write("/etc/fstab", f"{line}\n")
    assert (tree.guards(resource).keys(), bool(tree.unguarded(resource))) == (guarded, is_reported)


def test_a_disk_that_was_mounted_elsewhere_is_guarded_once_it_is_unmounted(tree: Tree) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /mnt ext4 defaults\n")
    tree.write("/proc/self/mounts", "/dev/sdb1 /mnt ext4 rw 0 0\n")
    assert not tree.guards(FS)
    tree.write("/proc/self/mounts")
    assert "mnt.mount" in tree.guards(FS)


@pytest.mark.parametrize(
    ("unit", "text", "waits"),
    [
        ("a.service", "StateDirectory=shared/a", True),
        ("a.service", "WorkingDirectory=/var/lib/shared", True),
        ("a.service", "RequiresMountsFor=/srv /var/lib/shared/a", True),
        ("a.service", f"BindsTo={MOUNT}", True),
        ("a.socket", "ListenStream=/var/lib/shared/a.sock", True),
        ("a.path", "PathChanged=/var/lib/shared/in", True),
        ("var-lib-shared-logs.mount", "What=/dev/sdc", True),
        ("a.service", "WorkingDirectory=-/var/lib/shared", False),
        ("a.service", "StateDirectory=shared2", False),
        ("a.service", f"After={MOUNT}\nExecStart=/usr/bin/restic backup /etc /var/lib/shared", False),
        ("a.target", f"Requires={MOUNT}", False),
    ],
)
def test_what_requires_the_mount_is_skipped_with_it(tree: Tree, unit: str, text: str, *, waits: bool) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /var/lib/shared ext4 noauto\n")
    tree.write(f"{PACKAGED}/{unit}", text)
    assert tree.guards(FS).get(unit) == (Guard(mounted={"/var/lib/shared"}) if waits else None)


@pytest.mark.parametrize(
    ("options", "is_required", "fails"), [("noauto", False, True), ("defaults", False, False), ("noauto", True, False)]
)
def test_only_a_mount_that_no_boot_needs_fails_aloud(tree: Tree, options: str, *, is_required: bool, fails: bool):
    tree.write("/etc/fstab", f"/dev/sdb1 /mnt ext4 {options}\n")
    tree.enable("a.service", "RequiresMountsFor=/mnt" if is_required else "")
    assert tree.guards(FS)["mnt.mount"].fails is fails


def test_a_mount_that_a_boot_needs_through_a_bind_mount_does_not_fail(tree: Tree) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /mnt ext4 noauto\n/mnt/www /srv/www none bind,noauto\n")
    tree.enable("web.service", "WorkingDirectory=/srv/www")
    assert not tree.guards(FS)["mnt.mount"].fails


def test_so_is_what_requires_a_mount_that_requires_it(tree: Tree) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /var/lib/shared ext4 noauto\n/var/lib/shared/www /srv/www none bind\n")
    tree.enable("web.service", "WorkingDirectory=/srv/www")
    guards = tree.guards(FS)
    assert (guards["srv-www.mount"].mounted, guards["web.service"].mounted) == ({"/var/lib/shared"}, {"/srv/www"})


@pytest.mark.needs("pg_createcluster", "nginx", "apache2", "mariadbd", "redis-server", "heartbeat:nginx")
@pytest.mark.gate
def test_on_debian_each_resource_guards_only_the_units_of_its_server(tree: Tree) -> None:
    shutil.copytree("/lib/systemd/system", tree.path(PACKAGED), symlinks=True)
    for name in ("main", "reports"):
        tree.write(f"/etc/postgresql/15/{name}/postgresql.conf", f"data_directory = '/var/lib/postgresql/15/{name}'")
    agents = {path.name for path in Path("/usr/lib/ocf/resource.d").glob("*/[!.]*")}
    guards = tree.guards(*agents, "pgsql pgdata=/var/lib/postgresql/15/main")
    assert {"nginx.service", "apache2.service", "mariadb.service", "postgresql@15-main.service"} <= guards.keys()
    servers = ("nginx", "apache2", "mariadb", "redis-server", "nfs-server", "postgresql@15-main", "named", "slapd")
    assert [unit for unit in guards if not unit.startswith(servers)] == []


@pytest.mark.needs("root")
def test_the_generator_guards_while_the_bind_mount_with_hashell_is_missing(tmp_path: Path) -> None:
    for name in ("kept", "venv", "out"):
        (tmp_path / name).mkdir()
    (tmp_path / "kept/code.py").touch()
    write = (
        "import sys, pathlib; from hashelld.io.boot.guard import Guard, generator_of;"
        "print(generator_of({'a.service': Guard({'a'})}, pathlib.Path(sys.argv[1])))"
    )
    bound = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0/kept" "$0/venv"; "$1" -c "$2" "$0/venv/code.py"']
    script = subprocess.run([*bound, tmp_path, sys.executable, write], check=True, capture_output=True).stdout
    subprocess.run(["/bin/sh", "-ec", script, "generator", "", tmp_path / "out"], check=True)
    assert (tmp_path / "out/a.service.d" / GUARD_DROP_IN).exists()


def test_the_generator_takes_any_name_and_does_nothing_once_hashell_is_gone(tmp_path: Path) -> None:
    code, unit = tmp_path / "it's $here.py", "srv-my\\x2ddata.mount"
    code.touch()
    script = generator_of({unit: Guard({"a"}), "a@$b.service": Guard(mounted={"/srv/100% it's"})}, code)

    def generated(name: str) -> dict[str, str]:
        (folder := tmp_path / name).mkdir()
        subprocess.run(["/bin/sh", "-ec", script, "generator", "", folder], check=True)
        return {path.parent.name: path.read_text() for path in folder.glob(f"*/{GUARD_DROP_IN}")}

    made = generated("installed")
    assert made[f"{unit}.d"].endswith(
        "ConditionPathExists=/run/systemd/system/hashell-guard.srv-my_x2ddata.mount.touch-this-to-start\n"
    )
    assert made["a@$b.service.d"].endswith("ConditionPathIsMountPoint=/srv/100%% it's\n")
    code.unlink()
    assert generated("removed") == {}
