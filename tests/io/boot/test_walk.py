"""The ways in which a boot reaches a unit, and the advice for each."""

from __future__ import annotations

import os
import shlex
import subprocess
import tempfile
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hashelld.agents.needs import Guarding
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


def test_the_links_and_drop_ins_of_an_alias_count(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/graphical.target", "[Unit]")
    tree.link(f"{PACKAGED}/default.target", "graphical.target")
    tree.enable("app.service", APP, by="default.target")
    assert tree.mends("systemd:app") == ["run systemctl disable app.service"]
    tree.link(f"{PACKAGED}/old.service", "app.service")
    tree.write(f"{OWN}/old.service.d/web.conf", "ExecStart=\nExecStart=/usr/sbin/nginx")
    assert tree.mends("nginx") == ["run systemctl disable app.service"]


@pytest.mark.needs("systemctl")
@pytest.mark.parametrize(("file", "resource"), [(PACKAGED, "app"), (PACKAGED, "alias"), ("/opt", "app")])
def test_the_advice_leaves_the_unit_of_the_resource_in_its_place(tree: Tree, file: str, resource: str) -> None:
    tree.write(f"{file}/app.service", f"{APP}[Install]\nAlias=alias.service\nWantedBy=multi-user.target\n")
    systemctl = ["systemctl", f"--root={tree.root}"]
    subprocess.run([*systemctl, "enable", f"{file}/app.service"], check=True)
    (mend,) = tree.mends(f"systemd:{resource}")
    _, program, *words = shlex.split(mend)
    subprocess.run([*systemctl, *words] if program == "systemctl" else [program, tree.path(*words)], check=True)
    assert tree.mends(f"systemd:{resource}") == []
    assert any(os.path.lexists(tree.path(f"{folder}/{resource}.service")) for folder in (OWN, PACKAGED))


def test_what_a_generator_adds_to_a_unit_ends_with_that_unit(tree: Tree) -> None:
    link = "/run/systemd/generator/postfix.service.wants/postfix@-.service"
    tree.write(f"{PACKAGED}/postfix@.service", "ExecStart=/usr/sbin/postmulti -i %i -p start")
    tree.link(link, f"{PACKAGED}/postfix@.service")
    tree.enable("postfix.service", "ExecStart=/bin/true")
    mend = f"change what creates {link}, or run systemctl disable postfix.service"
    assert tree.mends("systemd:postfix@-") == tree.mends("postfix config_dir=/etc/postfix") == [mend]
    assert tree.mends("postfix config_dir=/etc/postfix-out") == []


@pytest.mark.parametrize("folder", ["/etc/rc3.d", "/etc/rc.d/rc3.d"], ids=["Debian", "SUSE"])
def test_an_init_script_is_told_as_its_unit_which_older_shells_advise_to_disable(tree: Tree, folder: str) -> None:
    tree.write("/etc/init.d/app", "#!/bin/sh\n")
    tree.link(f"{folder}/S01app", "/etc/init.d/app")
    assert tree.starters("systemd:app") == (("app.service", f"{folder}/S01app", "run systemctl disable app"),)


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


def test_a_backup_that_restarts_a_unit_raises_no_alarm(tree: Tree) -> None:
    tree.write(f"{PACKAGED}/app.service", APP)
    tree.write("/opt/backup", "#!/bin/sh\nsystemctl is-active app || exit 0\nsystemctl stop app\nsystemctl start app\n")
    tree.enable("backup.service", "ExecStart=/opt/backup")
    assert tree.mends("systemd:app") == []


@pytest.mark.parametrize("by", ["cloud-init.target", "sys-subsystem-net-devices-eth0.device"])
def test_a_device_and_the_target_of_an_early_generator_start_units_too(tree: Tree, by: str) -> None:
    tree.link("/run/systemd/generator.early/multi-user.target.wants/cloud-init.target", f"{PACKAGED}/cloud-init.target")
    tree.enable("app.service", APP, by)
    assert tree.mends("systemd:app") == ["run systemctl disable app.service"]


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


def test_a_file_system_of_the_network_that_is_mounted_later_is_left_alone_too(tree: Tree) -> None:
    tree.write("/mnt/up", "#!/bin/sh\nnginx\n")
    tree.enable("app.service", "ExecStart=/mnt/up")
    assert tree.starters("nginx")
    tree.write("/proc/self/mounts", "nas:/a /mnt nfs4 rw 0 0\n")
    assert not tree.starters("nginx")


def test_a_template_that_wants_ever_new_instances_of_itself_ends(tree: Tree) -> None:
    tree.enable("app@a.service", "Wants=app@%ia.service app@%ib.service")
    assert tree.starters("systemd:app@aab")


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
        assert "a.service" in tree.watch.guards(services, Guarding(dict.fromkeys(services, ("key",))))
