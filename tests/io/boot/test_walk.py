"""The ways in which a boot reaches a unit, and the advice for each."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from hypothesis import given
from hypothesis import strategies as st

from hashelld.io.boot.machine import Machine
from tests.io.boot.trees import OWN, PACKAGED, Tree, service


APP = "[Service]\nExecStart=/opt/app\n"


def test_links_lead_to_a_unit_from_a_target_of_the_boot(tree: Tree) -> None:
    wanted = {"app": "multi-user.target", "db": "multi-user.target", "db@1": "db.service", "part": "shop.target"}
    for name, by in wanted.items():
        tree.enable(f"{name}.service", f"ExecStart=/opt/{name}", by)
    tree.link(f"{OWN}/alias.service", f"{PACKAGED}/app.service")
    found = [bool(tree.starters(f"systemd:{name}")) for name in ("alias", "db@1", "db@2", "part")]
    assert found == [True, True, False, False]
    assert tree.starters("systemd:app")[0].why == f"{OWN}/multi-user.target.wants/app.service"


def test_a_masked_unit_and_one_that_is_enabled_until_the_next_boot_do_not_start(tree: Tree) -> None:
    tree.enable("app.service", APP)
    tree.link(f"{OWN}/app.service", "/dev/null")
    tree.write(f"{PACKAGED}/db.service", "ExecStart=/opt/db")
    tree.link("/run/systemd/system/multi-user.target.wants/db.service", f"{PACKAGED}/db.service")
    assert tree.mends("systemd:app") == tree.mends("systemd:db") == []


def test_a_unit_that_another_one_needs_starts_although_it_is_disabled(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/app.service", APP)
    tree.enable("watch.service", "[Unit]\nAfter=app.service\nPartOf=app.service\n[Service]\nExecStart=/opt/watch")
    assert tree.mends("systemd:app") == []
    tree.write(f"{OWN}/watch.service.d/a.conf", "[Unit]\nRequires=network.target app.service\n")
    edit = f"remove app.service from Requires= in {OWN}/watch.service.d/a.conf"
    assert tree.mends("systemd:app") == [f"{edit}, or run systemctl disable watch.service"]


def test_nobody_is_advised_to_disable_the_cluster(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/app.service", APP)
    tree.enable("hashelld.service", "Wants=app.service")
    assert tree.mends("systemd:app") == [f"remove app.service from Wants= in {PACKAGED}/hashelld.service"]


def test_a_socket_or_a_timer_starts_its_service(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/app.service", APP)
    tree.enable("app.socket", "[Socket]\nListenStream=80", "sockets.target")
    tree.write(f"{PACKAGED}/job.service", "ExecStart=/opt/job")
    tree.enable("nightly.timer", "[Timer]\nUnit=job.service", "timers.target")
    assert tree.mends("systemd:app") == ["run systemctl disable app.socket"]
    assert tree.mends("systemd:job") == ["run systemctl disable nightly.timer"]


def test_a_target_is_started_with_any_of_its_parts(tree: Tree) -> None:
    tree.write(f"{OWN}/shop.target", "Wants=app.service")
    tree.enable("app.service", f"PartOf=shop.target\n{APP}")
    assert tree.mends("systemd:shop.target") == ["run systemctl disable app.service"]


def test_the_files_are_read_again_only_after_a_change_that_matters(tree: Tree) -> None:
    tree.enable("app.service", "ExecStart=/opt/app --data /srv/app.db")
    tree.write("/srv/app.db")
    services = (service("systemd:app"),)
    first = tree.watch.starters(services)
    tree.write("/srv/app.db", "a row")
    tree.write("/etc/passwd")
    tree.write("/run/systemd/system/app.service.d/50-hashelld.conf")
    assert tree.watch.starters(services) is first
    tree.path(f"{OWN}/multi-user.target.wants/app.service").unlink()
    assert tree.watch.starters(services) == {}


def test_no_file_is_opened_that_could_hang_or_that_the_cluster_mounts(tree: Tree) -> None:
    tree.write("/proc/self/mounts", "nas:/a /mnt/n\\040s nfs4 rw 0 0\nnas:/root / nfs rw 0 0\n")
    for path in ("/mnt/n s/up", "/srv/shared/up", "/opt/up"):
        tree.write(path, "text")
    tree.link("/opt/link", "/srv/shared")
    os.mkfifo(tree.path("/opt/fifo"))
    machine = Machine(str(tree.root), ["/srv/shared"])
    paths = ("/mnt/n s/up", "/srv/shared/up", "/opt/link/up", "/opt/fifo", "/opt/up")
    assert [machine.text(path) for path in paths] == ["", "", "", "", "text"]


def test_loops_and_floods_end(tree: Tree) -> None:
    tree.link("/opt/loop", "loop")
    tree.write("/opt/up", "#!/bin/sh\nA='a a'\n" + 'A="$A $A"\n' * 99 + "/opt/up $A\n" * 9_000)
    tree.enable("app.service", "Wants=app.service\nExecStart=/opt/loop/a\nExecStart=/opt/up")
    tree.enable("n\udcffme.service", "ExecStart=/usr/sbin/nginx")
    assert tree.starters("nginx")[0].name == "n?me.service"


WORDS = st.sampled_from(
    [
        *(
            "ExecStart=",
            "Environment=",
            "EnvironmentFile=",
            "Wants=",
            "RequiresMountsFor=",
            "Unit=",
            "What=",
            "\n",
            "\\",
        ),
        *(
            " ",
            "'",
            '"',
            "$",
            "${",
            "}",
            "%i",
            "%",
            ";",
            "#",
            "=",
            "-",
            "--",
            "-c",
            "/",
            "..",
            "\0",
            "@",
            ".",
            "é",
            "\r",
        ),
        *("sh ", "su ", "start-stop-daemon ", "--start ", "--exec ", "mount ", "systemctl start ", "pg_ctlcluster "),
        *("/etc/rc.local", "/etc/fstab", "a.service", "a.mount", "UUID=", "-U ", "/dev/", "nginx", "\\040", "noauto"),
    ]
)


@given(st.lists(WORDS, max_size=30).map("".join))
def test_no_text_breaks_the_look(text: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        tree = Tree(Path(folder))
        tree.enable("a.service", f"ExecStart=/usr/sbin/nginx\nExecStart=/opt/b {text}")
        for name in ("b@c.service", "a.mount", "b.socket"):
            tree.enable(name, f"ExecStart={text}")
        for path in ("/etc/fstab", "/etc/rc.local"):
            tree.write(path, text)
        named = (("command", text), ("device", text), ("directory", text), ("config", text))
        agents = ("systemd:a", "Process", "Filesystem", "pgsql", "VirtualDomain", "lsb:b")
        services = [service(agent)._replace(parameters=named) for agent in agents]
        assert services[0] in tree.watch.starters(services)
