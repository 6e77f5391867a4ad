"""The files for other clusters: accepted by their programs, and imported again without loss."""

from __future__ import annotations

import subprocess
import tomllib
from ipaddress import ip_address
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.config_files import timer_set_in
from hashell.errors import Refused
from hashell.migration.export.origin import read_origin
from hashell.migration.heartbeat.translate import HeartbeatFiles
from hashelld.cib.document import Cib
from hashelld.config.file import parse
from tests.shell.memory import Shell
from tests.shell.migration.convert import convert
from tests.shell.migration.heartbeat.clusters import FENCED, SHARED_FOLDER, UNICAST, imported
from tests.shell.migration.leave import accepted_by, export
from tests.shell.migration.vrrp import BOTH, instance


def cluster(quorum: str = "", *, more: str = "", third: str = "", links: int = 1, timers: str = "") -> str:
    """The text of hashelld.toml for n1, n2 and perhaps n3."""
    names = ("n1", "n2", "n3") if third else ("n1", "n2")
    nodes = [
        f'[[nodes]]\nname = "{name}"\naddresses = {[f"10.{link}.0.{at}" for link in range(links)]}\n'
        for at, name in enumerate(names, start=1)
    ]
    return (
        f'[node]\nname = "n1"\n[cluster]\nname = "web"\n{timers}\n{"".join(nodes)}{third}\n[quorum]\n{quorum}\n{more}'
    )


NODES = "node n1\nnode n2\n"
CLUSTERS = {
    "a pair": cluster("two_node = true"),
    "timers and port": cluster("two_node = true", timers='port = 5600\ndeadtime = "6s"'),
    "links and votes": cluster(third="votes = 3", links=2),
    "the lowest name": cluster('auto_tie_breaker = "lowest"'),
    "named tie-breakers": cluster('auto_tie_breaker = ["n2", "n1"]'),
    "last man standing": cluster(
        'wait_for_all = true\nlast_man_standing = true\nlast_man_standing_window = "20s"', third="votes = 1"
    ),
    "an arbiter": cluster(third="arbiter = true"),
}


def imported_again(folder: Path, kind: str, path: str, *words: str, own: str = "n1") -> tuple[str, str]:
    """hashelld.toml and the configuration that come of the exported files."""
    Shell().run(f"cluster import {kind} {folder}/left/{path} {' '.join(words)} --own {own} --dir {folder}/back")
    crm = folder / "back" / f"{kind}.crm"
    return (folder / "back" / "hashelld.toml").read_text(), crm.read_text() if crm.exists() else ""


@pytest.mark.parametrize("toml", CLUSTERS.values(), ids=CLUSTERS)
def test_corosync_conf_is_imported_again_without_loss(tmp_path: Path, toml: str):
    export(tmp_path, "corosync", toml, NODES)
    arbiter = ("n3=10.0.0.3",) if "arbiter" in toml else ()
    text, _ = imported_again(tmp_path, "corosync", "corosync.conf", *arbiter)
    before, after = (parse(one, "/etc/hashell/hashelld.toml", "n1") for one in (toml, text))
    assert after.founding == before.founding
    assert after.nodes == before.nodes
    assert after.cluster_name == before.cluster_name
    token_ms = before.deadtime_ms if "deadtime" in toml else 3_000  # Corosync's own default.
    token_ms += 650 if "votes" in toml else 0  # For a third node.
    assert timer_set_in(text).pause_ms == round(2.2 * token_ms), "corosync also waited for consensus"


@pytest.mark.needs("root", "ip", "corosync")
@pytest.mark.parametrize("toml", CLUSTERS.values(), ids=CLUSTERS)
def test_corosync_accepts_the_file(tmp_path: Path, toml: str):
    export(tmp_path, "corosync", toml, NODES)
    assert accepted_by("corosync", tmp_path / "left") == ""


@pytest.mark.needs("crm_verify")
def test_pacemaker_accepts_the_configuration(tmp_path: Path):
    crm = f"{NODES}primitive fence stonith:fence_x\nprimitive web ocf:hashell:Check params command=true\n"
    said = export(tmp_path, "corosync", CLUSTERS["a pair"], crm)
    cib = tmp_path / "left" / "cib.xml"
    ran = subprocess.run(["crm_verify", "-V", "-x", cib], capture_output=True, text=True, check=False)
    assert (ran.returncode, ran.stderr) == (0, "")
    assert '<node id="2" uname="n2"/>' in cib.read_text()
    assert "web: ocf:hashell:Check: copy resource.d/hashell" in "\n".join(said.warnings)
    assert (tmp_path / "left" / "resource.d" / "hashell" / "Check").stat().st_mode & 0o111


def test_what_corosync_does_not_know_is_named_with_its_line(tmp_path: Path):
    more = '[quorum.ping]\naddresses = ["10.0.0.254"]\n[watchdog]\nmode = "device"\ntimeout = "9s"\n'
    crm = f"{NODES}primitive db ocf:test:Dummy params password=secret:db meta fencing-device=f\n"
    crm += "primitive pg ocf:test:Dummy\nclone pgs pg meta promotable=true hold-lost-primary=true\n"
    said = export(tmp_path, "corosync", cluster("two_node = true", more=more, timers='initdead = "40s"'), crm)
    told = "\n".join(said.warnings)
    lines = (tmp_path / "etc" / "hashelld.toml").read_text().splitlines()
    for key, header in (("ping", "[quorum.ping]"), ("watchdog", 'mode = "device"'), ("initdead", 'initdead = "40s"')):
        assert f"hashelld.toml:{lines.index(header) + 1}: {key}: " in told
    assert "db: password=secret:db: on one node, run cibsecret set db password" in told
    assert "db: fencing-device=f has no effect" in told
    assert "pgs: hold-lost-primary has no effect" in told


def test_a_quorum_disk_and_short_timers_have_no_counterpart_in_corosync(tmp_path: Path):
    timers = 'keepalive = "50ms"\nwarntime = "150ms"\ndeadtime = "300ms"'
    said = export(tmp_path, "corosync", cluster(more='[quorum.disk]\npath = "/dev/q"', timers=timers), NODES)
    assert "disk: install sbd" in "\n".join(said.warnings)
    assert "token: 1000" in (tmp_path / "left" / "corosync.conf").read_text()


def test_keepalived_conf_is_imported_again_without_loss(tmp_path: Path):
    (tmp_path / "n2.conf").write_text(instance("BACKUP", 90))
    before = convert(tmp_path, "keepalived", instance(), *BOTH, f"n2={tmp_path}/n2.conf")
    export(tmp_path, "keepalived", (tmp_path / "out" / "hashelld.toml").read_text(), before.text)
    others = f"n2={tmp_path}/left/n2/keepalived.conf"
    toml, text = imported_again(tmp_path, "keepalived", "n1/keepalived.conf", *BOTH, others)
    assert text == before.text
    assert tomllib.loads(toml)["nodes"] == before.toml["nodes"]


def test_an_address_that_never_runs_on_a_node_is_not_in_its_file(tmp_path: Path):
    crm = (
        "node n1\nnode n2\nprimitive vip IPaddr2 params ip=192.0.2.9 cidr_netmask=24 nic=eth0 "
        "meta resource-stickiness=INFINITY\nlocation l vip -inf: n1\nproperty stonith-enabled=false\n"
    )
    export(tmp_path, "keepalived", CLUSTERS["a pair"], crm)
    assert "vrrp_instance" not in (tmp_path / "left" / "n1" / "keepalived.conf").read_text()
    assert "nopreempt" in (tmp_path / "left" / "n2" / "keepalived.conf").read_text()
    _, text = imported_again(
        tmp_path, "keepalived", "n1/keepalived.conf", *BOTH, f"n2={tmp_path}/left/n2/keepalived.conf"
    )
    assert "-inf: n1" in text
    assert "resource-stickiness=INFINITY" in text


@pytest.mark.needs("root", "ip", "keepalived")
def test_keepalived_accepts_the_file(tmp_path: Path):
    crm = convert(tmp_path, "keepalived", instance().replace('pidof haproxy"', 'test -e /"\nuser root'), *BOTH).text
    export(tmp_path, "keepalived", CLUSTERS["a pair"], crm)
    assert accepted_by("keepalived", tmp_path / "left") == ""


def test_what_keepalived_cannot_do_is_named_with_its_object(tmp_path: Path):
    crm = f"""{NODES}
primitive vip IPaddr2 params ip=192.0.2.9 arp_bg=false
primitive web systemd:nginx
primitive db ocf:test:Dummy
group site vip web meta target-role=Stopped
clone dbs db
order first dbs site
property stonith-enabled=true
"""
    told = "\n".join(export(tmp_path, "keepalived", CLUSTERS["a pair"], crm).warnings)
    for text in (
        "vip: arp_bg=false: there is no counterpart",
        "vip: no cidr_netmask is configured",
        "web: systemd:nginx: keepalived runs no services",
        "dbs: keepalived runs no services",
        "site: target-role=Stopped",
        "first: instances are independent",
        "stonith-enabled=true: keepalived does not fence",
    ):
        assert text in told


@pytest.mark.parametrize("files", [SHARED_FOLDER, UNICAST, FENCED], ids=["folder", "unicast", "fenced"])
def test_heartbeats_files_are_imported_again_without_loss(tmp_path: Path, files: HeartbeatFiles):
    without_ipfail = replace(files, ha_cf=(files.ha_cf or "").replace("respawn", "# respawn"))
    before = imported(without_ipfail, {"node1": "10.0.0.1", "node2": "10.0.0.2"})
    export(tmp_path, "heartbeat", before.toml, before.configuration)
    toml, text = imported_again(tmp_path, "heartbeat", "", "node1=10.0.0.1", "node2=10.0.0.2", own="node1")
    assert text == before.configuration
    old, new = tomllib.loads(before.toml), tomllib.loads(toml)
    assert timer_set_in(toml).pause_ms == timer_set_in(before.toml).deadtime_ms
    assert new["cluster"]["initdead"] in (old["cluster"]["initdead"], new["cluster"]["deadtime"])
    apart = dict.fromkeys(("key", "deadtime", "initdead"))
    assert {**new, "cluster": new["cluster"] | apart} == {**old, "cluster": old["cluster"] | apart}
    assert (tmp_path / "left" / "authkeys").stat().st_mode & 0o777 == 0o600


def test_parameters_of_ocf_agents_survive(tmp_path: Path):
    crm = f"{NODES}primitive web ocf:test:Web params port=80 page='a b.html'\nlocation l web 100: n2\n"
    crm += "primitive vip IPaddr2 params ip=2001:db8::9 cidr_netmask=64 nic=eth0\n"
    export(tmp_path, "heartbeat", CLUSTERS["a pair"], crm)
    assert "n2 OCF::Web::web" in (tmp_path / "left" / "haresources").read_text()
    _, text = imported_again(tmp_path, "heartbeat", "", *BOTH)
    assert 'primitive web ocf:test:Web \\\n\tparams port=80 page="a b.html"' in text
    assert 'params ip="2001:db8::9" cidr_netmask=64 nic=eth0' in text


@pytest.mark.parametrize(
    ("kind", "file", "text"),
    [
        ("pacemaker", "cib.xml", 'provider="heartbeat" type="IPaddr2"'),
        ("heartbeat", "haresources", "IPaddr2::192.0.2.9/24"),
        ("keepalived", "n1/keepalived.conf", "192.0.2.9/24 dev eth0"),
    ],
)
def test_hashells_address_is_exported_as_ipaddr2(tmp_path: Path, kind: str, file: str, text: str):
    crm = f"{NODES}rsc_template any ocf:hashell:Address params cidr_netmask=24\n"
    crm += "primitive vip @any params ip=192.0.2.9 watch_link=true\nlocation l vip 100: n1\n"
    told = "\n".join(export(tmp_path, kind, CLUSTERS["a pair"], crm).warnings)
    written = (tmp_path / "left" / file).read_text()
    assert text in written
    assert "watch_link" not in written + told
    assert ("stays on a node that has lost its link" in told) == (kind != "keepalived")
    assert not (tmp_path / "left" / "resource.d").exists()


def test_haresources_is_for_two_nodes(tmp_path: Path):
    with pytest.raises(Refused, match=r"hashelld.toml:\d+: haresources is for two nodes, and this cluster has 3"):
        export(tmp_path, "heartbeat", CLUSTERS["links and votes"], NODES)


def test_existing_files_are_kept_unless_forced(tmp_path: Path):
    export(tmp_path, "corosync", CLUSTERS["a pair"], NODES)
    key = (tmp_path / "left" / "authkey").read_bytes()
    with pytest.raises(Refused, match=r"corosync.conf.* already exist"):
        export(tmp_path, "corosync", CLUSTERS["a pair"], NODES)
    assert (tmp_path / "left" / "authkey").read_bytes() == key
    said = export(tmp_path, "corosync", CLUSTERS["a pair"], NODES, "--force")
    assert f"replaced {tmp_path}/left/corosync.conf" in said.warnings


def test_a_dry_run_writes_nothing_and_shows_no_key(tmp_path: Path):
    said = export(tmp_path, "heartbeat", CLUSTERS["a pair"], NODES, "--dry-run")
    assert not (tmp_path / "left").exists()
    assert "(a new random key)" in said.text
    assert [file["path"] for file in said.data["files"]] == ["ha.cf", "haresources", "authkeys"]


@pytest.mark.parametrize(("written", "interface"), [("fd00::a", "ens3"), ("FD00:0::000A", "ens3"), ("fd00::b", "")])
def test_the_interface_is_found_however_an_address_is_written(written: str, interface: str):
    toml = cluster("two_node = true").replace("10.0.0.1", written).replace("10.0.0.2", "fd00::2")
    origin = read_origin(
        toml, "/etc/hashelld.toml", "n1", Cib(()), quorum=None, interfaces={ip_address("fd00::a"): "ens3"}
    )
    assert origin.interface == interface


@pytest.mark.parametrize("written", ["", "pcmk_delay_max=9"])
def test_the_default_delay_of_a_pair_has_to_be_written_for_pacemaker(tmp_path: Path, written: str):
    crm = f'{NODES}primitive fence stonith:fence_x params pcmk_host_list="n1 n2" {written}\n'
    told = "\n".join(export(tmp_path, "corosync", CLUSTERS["a pair"], crm).warnings)
    assert ("set pcmk_delay_base=n1:13s in the device that fences n1" in told) == (not written)
