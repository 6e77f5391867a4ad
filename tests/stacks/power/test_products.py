"""The real agents can use the stand-ins."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.stacks.power.products import IDENTITY_FILE, NEEDS, Libvirt, Proxmox, Redfish, Vcenter


CALLS = {
    Proxmox: "fence_pve --pve-node-auto --plug=102",
    Vcenter: "fence_vmware_rest --ssl-secure --plug=vm2",
    Redfish: "fence_redfish",
    Libvirt: f"fence_virsh --identity-file={IDENTITY_FILE} --plug=vm2",
}
pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *NEEDS)]


def test_each_agent_reboots_a_host(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, Setup(names=("node1", "node2"))) as lab:
        lab.stop("node1")
        for kind, call in CALLS.items():
            lab.run("node2", "systemctl", "disable", "hashelld").ok()
            with kind(lab) as api:
                api.trust()
                login = f"--ip={api.host_name.format(2)} --username={api.user} --password={api.password}"
                lab.run("node1", *f"{call} {login} --disable-timeout=1 --action=reboot".split()).ok()
                assert api.switched == ["off node2", "on node2"]
                lab["node2"].await_up()
        assert lab["node2"].boots == 1 + len(CALLS)
