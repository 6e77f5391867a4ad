"""A machine that does not start again is fenced all the same, although the real agent waits for it forever."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.stacks.power.products import Proxmox


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *Proxmox.needs)]


class WithoutStorage(Proxmox):
    def switch(self, plug: str, *, to_on: bool) -> None:
        if not to_on:
            super().switch(plug, to_on=False)


def test_the_survivor_goes_on(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, Setup(names=("node1", "node2"))) as lab, WithoutStorage(lab) as api:
        api.trust()
        login = f"ip={api.host_name} username={api.user} password={api.password} pve_node_auto=true"
        device = f"primitive pve stonith:fence_pve params {login} pcmk_host_map=node2:102 pcmk_reboot_timeout=10s"
        lab.configure(f"{device}\nfencing_topology node2: pve\nproperty stonith-action=reboot\n")
        lab.await_idle(*lab.names)
        lab.cut_power("node2")
        lab.await_idle("node1")
        assert "pve: timed out after 10s" in lab.log("node1").read_text()
