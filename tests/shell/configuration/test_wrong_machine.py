"""A fencing device that would switch the wrong machine is named wherever the user looks."""

from __future__ import annotations

import pytest

from hashell.configuration.checks import check_all
from hashell.grammar.completion.complete import complete
from hashell.run import run_line
from tests.build import configuration
from tests.shell.configuration.gate.steps import said, shown
from tests.shell.memory import WEB, Shell


ON = WEB.replace("=false", "=true")
ALL = "pcmk_host_list=node1,node2,node3"
MAP = 'pcmk_host_map="node1:1;node2:2;node3:3"'


def each(device: str) -> list[str]:
    return [f"{device} pcmk_host_list=nodeN".replace("N", number) for number in "123"]


def is_named(devices: list[str]) -> bool:
    cib = configuration(ON + "".join(f"primitive f{at} stonith:{text}\n" for at, text in enumerate(devices)))
    return any(one.code == "wrong-machine" for one in check_all(Shell().session, cib).warnings)


@pytest.mark.parametrize(
    "devices",
    [
        [f"fence_ipmilan ip=b {ALL}"],
        [f"fence_redfish ip=b {MAP}"],
        ["fence_ilo4 ip=b pcmk_host_check=none"],
        [f"external/ipmi ipaddr=b {ALL}"],
        ["fence_pve ip=host plug=101", "fence_pve ip=host plug=102"],
        ["fence_virsh ip=host plug=node1 pcmk_host_list=node2"],
        each("fence_ipmilan ip=b password=pN delay=N"),
        ["fence_ipmilan ip=b ipport=623 pcmk_host_list=node1", "fence_idrac ipaddr=B pcmk_host_list=node2"],
        [f"fence_virsh ip=host plug=guest {ALL}"],
        each("fence_apc ip=pdu plug=1 delay=N"),
        ['fence_apc ip=pdu pcmk_host_map="node1:1,2;node2:2,3;node3:4"'],
    ],
)
def test_these_are_wrong(devices: list[str]) -> None:
    assert is_named(devices)


@pytest.mark.parametrize(
    "devices",
    [
        each("fence_ipmilan ip=bN") + each("fence_redfish ip=bN"),
        each("fence_ipmilan ip=host ipport=623N"),
        each("fence_ipmilan ip=chassis target=0xN"),
        each("fence_redfish ip=host systems_uri=/N"),
        each("fence_virsh ip=hostN plug=guest"),
        each("fence_apc ip=pdu plug=N"),
        [f"fence_ipmilan port_as_ip=1 {MAP}"],
        [f"fence_ipmilan ip=host pcmk_host_argument=ipport {MAP}"],
        [f"fence_ipmilan ip=b {ALL} meta target-role=Stopped"],
        [f"fence_apc ip=left {MAP}", 'fence_apc ip=right pcmk_host_map="node1:3;node2:1;node3:2"'],
        [f"fence_{name} ip=host {ALL}" for name in ("virsh", "vmware", "pve", "xvm", "powerman", "kdump")],
        [f"fence_sbd devices=/dev/x {ALL}", "external/sbd", f"fence_scsi {ALL}", f"external/libvirt {ALL}"],
    ],
)
def test_these_are_right(devices: list[str]) -> None:
    assert not is_named(devices)


@pytest.mark.gate
def test_the_commit_check_and_readiness_name_it() -> None:
    shell = Shell(f"{ON}primitive f stonith:fence_ipmilan ip=b pcmk_host_list=node2")
    assert "configure another device for node3" in " ".join(shown(shell.run("check")).split())
    text = "f would switch the same machine for node1, node2 and node3"
    assert text in " ".join(said(shell, "configure set f.pcmk_host_list node1,node2,node3 --force").warnings)
    for line in ("check", "cluster readiness"):
        assert text in " ".join(shown(shell.run(line)).split())
        assert run_line(shell.session, line).exit_code == 1


@pytest.mark.gate
def test_a_device_whose_node_is_unclear_is_named_although_another_one_fences() -> None:
    shell = Shell(f"{ON}primitive pdu stonith:fence_apc ip=pdu {MAP}")
    assert run_line(shell.session, "cluster readiness").exit_code == 0
    warnings = " ".join(said(shell, "configure primitive f stonith:fence_x plug=101 --force").warnings)
    assert "so it is not used" in warnings
    assert "name only the node of plug 101 in pcmk_host_list" in warnings
    assert [run_line(shell.session, line).exit_code for line in ("check", "cluster readiness")] == [1, 1]


@pytest.mark.parametrize(("agent", "is_offered"), [("fence_ipmilan", False), ("fence_apc", True)])
def test_all_nodes_are_not_offered_for_a_board(agent: str, is_offered: bool) -> None:
    line = f"configure primitive f stonith:{agent} pcmk_host_list="
    offered = [one.text for one in complete(line, len(line), Shell().session)]
    assert any("node2" in text for text in offered)
    assert any("node1 node2" in text for text in offered) == is_offered
