"""The life of three nodes whose logins are not root's on a fresh Debian. The tests are steps, in this order."""

from __future__ import annotations

import hashlib
import json
import shlex
from collections.abc import Iterator

import pytest

from hashell.cluster.backup.contents import read_backup
from tests.e2e.logins.lab import APP, ENVIRONMENT, HASHELL, NAMES, NEEDS, OTHERS, USER, Walk
from tests.e2e.logins.table import OF_NODES
from tests.labs.hosts.rack import DEVICE
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import IPV6
from tests.stacks.sbd import lab as sbd


pytestmark = [pytest.mark.slow, pytest.mark.needs(*sbd.NewMachines.needs, *sbd.NEEDS, *NEEDS)]
TOML, KEY = "/etc/hashell/hashelld.toml", "/etc/hashell/cluster.key"
SECRET, PASSWORD = "/etc/hashell/secrets/power-password", "it's $HOME!"
DISK = "/dev/disk0"
PID = "systemctl show --value -p MainPID hashelld"
LOCKED = f"""\
#!/bin/sh
# The power switch of the lab, behind a password.
[ $# = 0 ] || exec {DEVICE} "$@"
input=$(cat)
echo "$input" | grep -qxF -e action=metadata -e password={shlex.quote(PASSWORD)} && echo "$input" | {DEVICE}
"""
RECIPE = """\
#: A resource that needs a file which only root can see
#: id: its name
#: needs file /srv/private/app.conf
primitive {id} ocf:heartbeat:Dummy meta target-role=Stopped
"""


@pytest.fixture(scope="module")
def walk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Walk]:
    folder = tmp_path_factory.mktemp("logins")
    with sbd.loop_devices(folder, 1) as (device,):
        setup = Setup(
            world=IPV6, at_boot=sbd.making(DISK, device), prepare=lambda host: host.write(sbd.FILE, sbd.OWN_LINES)
        )
        with sbd.NewMachines(folder, setup) as lab:
            made = Walk(lab, OF_NODES)
            made.install("node1")
            yield made


def test_the_logins_get_in_the_way_of_a_plain_ssh(walk: Walk) -> None:
    def said(*words: str) -> str:
        ran = walk.lab.run("node1", "ssh", "-o", "BatchMode=yes", *words)
        return ran.out + ran.err

    plain = ("-o", "RemoteCommand=none", f"{USER}@node3")
    assert "only/dev/pts/" in said(f"{USER}@node2", "status fish-path >/dev/null; and tty")
    assert "Cannot execute command-line and remote command" in said(f"{USER}@node3", "true")
    assert "onlytcsh " in said(*plain, "echo $version")
    assert "Permission denied" in said(*plain, "touch /etc/hosts")
    assert "Permission denied (publickey)" in said("-o", "ProxyJump=none", *plain, "true")
    assert "Permission denied (publickey)" in said("-o", "RemoteCommand=none", "root@node3", "true")


def test_init_installs_the_environment_and_keeps_the_last_line_of_the_hosts_file(walk: Walk) -> None:
    lab = walk.lab
    for name in OTHERS:
        lab[name].write("/etc/hosts", f"127.0.0.1 localhost\n{IPV6.address(9)} storage")
    told = walk.attempt("cluster", "init", *walk.members(*NAMES), "--ssh", "--timers", "vm").ok()
    assert "clock differs" not in told.out + told.err
    lab.await_idle(*NAMES)
    assert (
        walk.on_others("getent hosts storage node1 | tr -s ' '")
        == [f"{IPV6.address(9)} storage\n{lab['node1'].address} node1"] * 2
    )
    assert (
        walk.on_others(f"stat -c %u:%a {KEY} {HASHELL}; ls /usr/local/bin | grep -c hashell || true")
        == ["0:600\n0:755\n0"] * 2
    )
    assert walk.on_others(f"cat {KEY}") == [walk.sh("node1", f"cat {KEY}")] * 2
    assert all(f"{ENVIRONMENT}/bin/" in unit for unit in walk.on_others("systemctl cat hashelld"))
    for name in NAMES:
        lab[name].write("/usr/sbin/fence_locked", LOCKED, 0o755)
    device = f'primitive power stonith:fence_locked params password="{PASSWORD}"\nproperty stonith-enabled=true\n'
    lab.shell("node1", "--force", "--wait", "configure", "load", "update", "-", text=device + APP).ok()


def test_run_gives_the_line_to_the_shell_of_the_login_and_shows_only_its_output(walk: Walk) -> None:
    """Only fish and tcsh have the variable `version`. On node3, sudo leads to the shell of root."""
    line = """hostname; id -u; test -n "$version" && echo "it's mine"; test -t 1 || echo no terminal"""
    rows = walk.json("cluster", "run", line, *OTHERS)["rows"]
    assert [(row["node"], row["output"]) for row in rows] == [
        *(("node2", text) for text in ("node2", "0", "it's mine", "no terminal")),
        *(("node3", text) for text in ("node3", "0", "no terminal")),
    ]
    failed = walk.attempt("cluster", "run", "sh -c 'echo out of order >&2; exit 3'", *OTHERS)
    assert (failed.code, failed.out.count("out of order")) == (1, 2)


def test_copy_and_diff_carry_every_byte(walk: Walk) -> None:
    path, content = "/srv/it's a file", bytes(range(256)) * 4 + b"\r\n~.\nno line end"
    (walk.lab.shared / "content").write_bytes(content)
    walk.lab.run("node1", "install", "-m", "640", f"{walk.lab.shared}/content", path).ok()
    walk.text("cluster", "copy", path)
    copies = [walk.lab[name].path(path) for name in OTHERS]
    assert [(copy.read_bytes(), copy.stat().st_mode & 0o777) for copy in copies] == [(content, 0o640)] * 2
    sums = walk.json("cluster", "diff", path, "--checksum")["rows"]
    assert sums == [{"node": name, "sha256": hashlib.sha256(content).hexdigest()} for name in NAMES]

    for name in NAMES:
        walk.lab[name].write("/root/motd", "one\ntwo\n", 0o600)
    assert "is the same on node1, node2, node3" in walk.text("cluster", "diff", "/root/motd")
    walk.lab["node1"].write("/root/motd", "one\nthree\n", 0o600)
    lines = walk.text("cluster", "diff", "/root/motd", "node2", "node3", "node1", on="node2").splitlines()
    assert [line for line in lines if line[0] in "+-"] == [
        "--- node2:/root/motd",
        "+++ node1:/root/motd",
        "-two",
        "+three",
    ]


def test_a_report_has_the_journals_of_all_nodes(walk: Walk) -> None:
    told = walk.json("report", "/root/report.tar")["data"]
    assert told["missing"] == []
    assert {f"hashelld started on {name}." for name in NAMES} <= {one["text"] for one in told["timeline"]}


def test_the_key_is_replaced_as_the_manual_says(walk: Walk) -> None:
    old = walk.sh("node1", f"cat {KEY}")
    new = walk.sh("node1", f"{ENVIRONMENT}/bin/hashelld keygen /root/new.key >/dev/null; cat /root/new.key")
    for keys in ((old, new), (new, old), (new,)):
        walk.lab["node1"].write(KEY, "".join(f"{key}\n" for key in keys), 0o600)
        walk.text("cluster", "copy", KEY)
        walk.text("cluster", "run", "sudo -n systemctl reload hashelld")
    assert walk.on_others(f"stat -c %u:%a {KEY}; cat {KEY}") == [f"0:600\n{new}"] * 2


def test_the_service_is_disabled_enabled_and_restarted(walk: Walk) -> None:
    for verb in ("disable", "enable"):
        walk.text("cluster", verb, *OTHERS)
        assert walk.on_others("systemctl is-enabled hashelld || true") == [f"{verb}d"] * 2
    for name in OTHERS:
        before = walk.sh(name, PID)
        walk.text("cluster", "restart", name)
        assert walk.sh(name, PID) not in (before, "0")
        walk.lab.await_idle(*NAMES)


def test_a_script_checks_its_preconditions_on_every_node(walk: Walk) -> None:
    walk.lab["node1"].write("/etc/hashell/scripts/needy.crm", RECIPE)
    walk.sh("node3", "mkdir -m 700 /srv/private")
    for name in NAMES[:2]:
        walk.lab[name].write("/srv/private/app.conf", "text\n")
    refused = walk.attempt("script", "verify", "needy", "id=needy")
    assert (refused.code, "node3" in refused.err, "node2" in refused.err) == (1, True, False)
    walk.lab["node3"].write("/srv/private/app.conf", "text\n")
    done = walk.attempt("script", "run", "needy", "id=needy").ok()
    assert "warning" not in done.err
    assert "primitive needy" in walk.text("configure", "show", "needy")


def test_a_secret_reaches_every_node_and_every_node_asks_the_device_with_it(walk: Walk) -> None:
    walk.text("--force", "resource", "secret", "power", "stash", "password")
    assert (
        walk.on_others(f"stat -c %u:%a {SECRET} $(dirname {SECRET}); cat {SECRET}") == [f"0:600\n0:700\n{PASSWORD}"] * 2
    )
    walk.lab.await_idle(*NAMES)
    told = walk.json("cluster", "health", "--fencing")
    assert {(one["asked_from"], one["node"]): one["state"] for one in told["answers"]} == {
        (asks, about): "working" for asks in NAMES for about in NAMES if asks != about
    }
    assert [one for one in told["findings"] if one["state"] == "critical"] == []


def test_every_node_takes_part_in_a_deep_check(walk: Walk) -> None:
    told = json.loads(walk.attempt("--json", "cluster", "readiness", "--deep").out)
    assert told["deep"]["nodes"] == list(NAMES)


def test_reconfigure_restarts_all_daemons_with_the_new_timers(walk: Walk) -> None:
    running, before = walk.started(), walk.on_others(PID)
    walk.text("cluster", "reconfigure", "--timers", "cloud", "--within", "3min")
    assert walk.on_others(f"grep ^timers {TOML}") == ['timers = "cloud"'] * 2
    assert not {*before, "0"} & set(walk.on_others(PID))
    assert (len(running), walk.started()) == (1, running)
    assert "maintenance" not in walk.text("configure", "show", "cib-bootstrap-options")


def test_rolling_patches_and_reboots(walk: Walk) -> None:
    walk.lab.await_idle(*NAMES)
    done = walk.json("cluster", "rolling", "--reboot", 'echo "$(id -u) $(hostname)" >>/srv/patched', *OTHERS)["data"]
    assert (done["state"], sorted(done["done"]), done["in_standby"]) == ("finished", list(OTHERS), [])
    assert walk.on_others("cat /srv/patched") == [f"0 {name}" for name in OTHERS]
    assert [walk.lab[name].boots for name in NAMES] == [1, 2, 2]


def test_a_backup_has_all_nodes_and_brings_their_files_back(walk: Walk) -> None:
    file, files = walk.lab.shared / "backup", f"cat {TOML} {KEY} {SECRET}; stat -c %u:%a {TOML} {KEY} {SECRET}"
    before = walk.on_others(files)
    walk.text("cluster", "backup", str(file))
    saved = read_backup(file.read_bytes(), file.name)
    assert (saved.missing, sorted(saved.nodes)) == ((), list(NAMES))

    walk.text("cluster", "stop", "--all")
    assert walk.on_others(PID) == ["0", "0"]
    walk.on_others(f"rm -r {TOML} {KEY} {SECRET}")
    walk.text("cluster", "restore", str(file), "--end-maintenance")
    assert walk.on_others(files) == before
    walk.lab.await_idle(*NAMES)
    assert len(walk.started()) == 1


def test_start_brings_stopped_daemons_back(walk: Walk) -> None:
    walk.lab.stop(*NAMES)
    walk.text("cluster", "start", "--all")
    assert walk.on_others("systemctl is-active hashelld") == ["active"] * 2
    walk.lab.await_idle(*NAMES)


def test_sbd_is_set_up_shown_and_checked(walk: Walk) -> None:
    walk.text("cluster", "sbd", "setup", DISK, "--watchdog", "/dev/null", "--watchdog-timeout", "30s")
    assert (
        walk.on_others(f". {sbd.FILE}; echo $SBD_DEVICE $SBD_OPTS; systemctl is-active sbd")
        == [f"{DISK} -R\nactive"] * 2
    )
    for node in walk.json("cluster", "sbd")["data"]["nodes"].values():
        assert (node["is_running"], [slot["name"] for slot in node["disks"][DISK]["slots"]]) == (True, list(NAMES))

    wait_until(lambda: (now := walk.lab.status("node1")) and not now.quorum.unsafe, LIMIT_S, "all is safe", LOOK_S)
    walk.on_others(f"sed -i 's:{DISK}:/dev/gone:' {sbd.FILE}")
    for command in ("health", "readiness"):
        told = walk.attempt("--json", "cluster", command).out
        assert [f"{sbd.FILE} on {name} names other disks" in told for name in NAMES] == [False, True, True]


@pytest.mark.parametrize("name", OTHERS)
def test_a_command_runs_on_another_host(walk: Walk, name: str) -> None:
    walk.sh(name, f"ln -s {HASHELL} /usr/local/bin")
    assert walk.json("--host", f"{USER}@{name}", "status")["status"]["node"] == name


def test_every_command_has_met_every_kind_of_login(walk: Walk) -> None:
    assert (walk.unmet(), walk.lab.fenced) == ([], [])
