"""What would let a service run twice needs --force when it is new. A stored configuration hinders nothing."""

from __future__ import annotations

import pytest

from hashell.configuration.checks import check_change
from hashell.errors import Refused
from hashell.run import run_line
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.risks import risks
from tests.build import configuration
from tests.shell.memory import Shell


PAIR = "node node1\nnode node2\n"
OFF = f"{PAIR}property stonith-enabled=false\n"
DISK = "primitive fs Filesystem params device=/dev/sdb1 directory=/a\n"
AGAIN = "primitive fs2 Filesystem params device=/dev/sdb1 directory=/b\n"
IP = "primitive ip IPaddr2 params ip=192.0.2.9"
SAN = "primitive san stonith:fence_scsi\n"


def objected(text: str) -> str:
    return " ".join(one.object for one in risks(Cib(), configuration(text), is_pacemaker=False) if one.is_objection)


@pytest.mark.parametrize(
    ("text", "names"),
    [
        (PAIR + DISK, ""),
        (f"node node1\nproperty stonith-enabled=false\n{DISK}", ""),
        (f"{OFF}{IP}\nprimitive web systemd:nginx\nprimitive cache ocf:heartbeat:redis\nclone caches cache", ""),
        *((OFF + DISK.replace("/dev/sdb1", one), "") for one in ("nas:/a", "//nas/a", "/srv/a", "none")),
        *((OFF + DISK.replace("/dev/sdb1", one), "fs") for one in ("/dev/drbd0", "UUID=1", "'-L data'")),
        (f"{OFF}rsc_template t Filesystem params device=/dev/sdb1\nprimitive fs @t", "fs"),
        (f"{OFF}primitive vm VirtualDomain\nprimitive vg LVM-activate", "vm vg"),
        (f"{OFF}primitive r0 ocf:linbit:drbd\nms all r0", "r0"),
        (f"{DISK}{AGAIN}group both fs fs2", ""),
        (f"{DISK}{AGAIN}colocation both inf: fs2 fs", ""),
        (f"{DISK}{AGAIN}{IP}\ncolocation a inf: fs ip\ncolocation b inf: fs2 ip", ""),
        (f"{DISK}{AGAIN}colocation both 100: fs2 fs", "fs fs2"),
        ((DISK + AGAIN).replace("/dev/sdb1", "nas:/a"), ""),
        ("primitive a systemd:app@1\nprimitive b systemd:app@2\nprimitive c systemd:app@1.socket", ""),
        ("primitive a systemd:app\nprimitive b service:app.service\ngroup both a b", "a b"),
        (f"{IP} nic=eth0\nprimitive b IPaddr2 params ip=192.0.2.9 nic=eth1", ""),
        ("primitive a IPaddr2\nprimitive b IPaddr2", ""),
        (f"{IP}\nprimitive b ocf:hashell:Address params ip=192.0.2.9", "ip b"),
        (f"{SAN}{DISK.strip()} meta fencing-device=san\n{IP}\ngroup all fs ip", ""),
        (f"{SAN.replace('scsi', 'ifmib')}{IP} meta fencing-device=san", ""),
        (f"{SAN}{IP} meta fencing-device=san", "ip"),
        (f"{SAN}{DISK}{IP}\ngroup all fs ip meta fencing-device=san", "ip"),
        ("primitive share exportfs params options=rw,sync,no_subtree_check", ""),
        ("primitive share exportfs params options=rw,async", "share"),
    ],
)
def test_only_what_can_run_twice_is_objected_to(text: str, names: str) -> None:
    assert objected(text) == names


def test_fencing_is_switched_off_under_a_disk_only_by_force() -> None:
    shell = Shell(f"{PAIR}primitive power stonith:fence_dummy\n{DISK}")
    with pytest.raises(Refused, match=r"(?s)fs: with stonith-enabled=false.*--force"):
        shell.run("configure property stonith-enabled=false")
    shell.run("configure property stonith-enabled=false --force")
    for line in ("resource stop fs", "configure property stonith-enabled=true"):
        assert run_line(shell.session, f"{line} --yes").exit_code == 0


@pytest.mark.parametrize(
    ("stored", "line"),
    [
        ('fence_apc ip=pdu pcmk_host_map="node1:1;node2:2"', "configure set f.pcmk_host_map 'node1:1;node2:1'"),
        (
            "fence_ipmilan ip=b pcmk_host_list=node1",
            "configure primitive g stonith:fence_idrac ip=b pcmk_host_list=node2",
        ),
    ],
)
def test_two_nodes_get_one_machine_only_by_force(stored: str, line: str) -> None:
    shell = Shell(f"{PAIR}primitive f stonith:{stored}")
    with pytest.raises(Refused, match=r"(?s)same machine for node1 and node2.*--force"):
        shell.run(line)
    shell.run(f"{line} --force")
    stored_cib = shell.client.cib
    shell.run("configure rename f power --yes --force")
    objections = check_change(shell.session, stored_cib, shell.client.cib).objections
    assert "risky-setting" not in [one.code for one in objections]


def test_scripts_for_pacemaker_may_switch_fencing_off() -> None:
    """They often do so while they build a cluster, and switch it on at their end."""
    text = f"{PAIR}primitive power stonith:fence_dummy\n{DISK}"
    assert run_line(Shell(text).session, "pcs property set stonith-enabled=false").exit_code == 0
    crm = Shell(text)
    crm.session.options.is_crm = True
    crm.run("configure property stonith-enabled=false")
    assert not properties(crm.client.cib).has_fencing
