"""Only the machine of the lost node is switched."""

from __future__ import annotations

import pytest

from tests.labs.hosts.fenced import THREE
from tests.labs.stacks.servers import HashelldLab
from tests.stacks.power.examples import PAIR, commands_of, failover, freeze, type_in, without_device
from tests.stacks.power.products import Proxmox, Vcenter


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *Proxmox.needs, *Vcenter.needs)]


def test_a_device_with_the_plug_of_the_survivor_is_not_used(tmp_path):
    with without_device(tmp_path) as lab, Vcenter(lab, {name: name for name in PAIR}) as api:
        api.trust()
        login = f"ip={api.host_name} ssl_secure=true username={api.user} password={api.password}"
        for at in (1, 2):
            type_in(lab, f"configure primitive f{at} stonith:fence_vmware_rest params {login} plug=node{at}")
        with failover(api):
            freeze(lab, "node2")
        assert api.switched == ["off node2", "on node2"]


def test_three_nodes_with_a_host_map_pass_the_crash_test(tmp_path):
    with without_device(tmp_path, THREE) as lab, Proxmox(lab) as api:
        api.trust()
        _install, add, check = commands_of(api)
        type_in(lab, add.replace("node2:102", "node2:102;node3:103"))
        type_in(lab, check)
        type_in(lab, "cluster crash-test fence node2 --yes")
        assert api.switched == ["off node2", "on node2"]
