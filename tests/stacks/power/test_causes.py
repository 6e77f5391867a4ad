"""What `cluster health --fencing` and `status` say when a real agent fails."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.labs.hosts.bmc import PASSWORD, USER, Bmcs
from tests.labs.hosts.netns import ip
from tests.labs.stacks.servers import HashelldLab, Lab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.stacks.power.api import Api
from tests.stacks.power.products import IDENTITY_FILE, NEEDS, Libvirt, Proxmox, Redfish, Vcenter


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *NEEDS, "ipmi_sim", "ipmitool", "fence_ipmilan")]
AGENTS = {
    Proxmox: "fence_pve params pve_node_auto=true",
    Vcenter: "fence_vmware_rest params ssl_secure=true",
    Redfish: "fence_redfish params",
    Libvirt: f"fence_virsh params identity_file={IDENTITY_FILE}",
}
REFUSED = "answers, but the login fails"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(names=("node1", "node2"), deadtime_s=30)) as made:
        yield made


def answer(lab: Lab, device: str) -> str:
    """Why the device fails for node2, or else the state that it reports."""
    ran = lab.shell("node1", "--json", "cluster", "health", "--fencing", "--local")
    assert ran.out, ran.err
    (found,) = (one for one in json.loads(ran.out)["answers"] if one["device"] == device)
    return found["reason"] or found["state"]


def asked(api: Api, **changed: str) -> str:
    usual = {"ip": api.host_name.format(2), "username": api.user, "password": api.password}
    usual["pcmk_host_map"] = f"node2:{api.plug.format(2)}"
    words = " ".join(f"{name}={value}" for name, value in (usual | changed).items())
    api.lab.configure(f"primitive api stonith:{AGENTS[type(api)]} {words} meta is-managed=false\n")
    try:
        return answer(api.lab, "api")
    finally:
        api.lab.shell("node1", "--force", "configure", "delete", "api").ok()


@pytest.mark.parametrize("kind", AGENTS)
def test_each_fault_of_an_api_has_its_own_cause(lab: Lab, kind: type[Api]) -> None:
    lab.run("node1", "sed", "-i", "d", "/etc/ssl/certs/ca-certificates.crt").ok()  # Earlier CAs have the same name.
    with kind(lab) as api:
        if kind is not Libvirt:
            assert "has a certificate that this node does not accept" in asked(api)
        api.trust()
        assert REFUSED in (asked(api, username="nobody") if kind is Libvirt else asked(api, password="guess-1234"))
        if kind is not Redfish:
            assert "reports no state for the plug 999" in asked(api, pcmk_host_map="node2:999")
        assert "port 9 cannot be reached: Connection refused" in asked(api, ipport="9")
        with api.away():
            assert "does not answer" in asked(api, pcmk_status_timeout="3s")
        api.login_s = 10
        assert asked(api) == "on"
        slow = asked(api, pcmk_status_timeout="3s")
        assert "did not finish within 3 s" in slow
        assert REFUSED not in slow
        assert not api.switched


def test_a_board_of_the_recipe_refuses_the_password_or_is_silent(lab: Lab) -> None:
    with Bmcs(lab.network, lab.folder / "bmc") as bmcs:
        address = bmcs.of["node2"][0].address
        ip(lab.network.switch, f"rule add from {address} blackhole")
        recipe = f"script run ipmi-fencing node=node2 ip={address} user={USER} password=not-{PASSWORD}"
        lab.shell("node1", "--yes", *recipe.split())
        assert answer(lab, "fence-node2") == f"{address} port 623 does not answer"

        def is_told() -> bool:
            return "the board refuses the user or password" in " ".join(lab.shell("node1", "status").out.split())

        wait_until(is_told, LIMIT_S, "the status has the cause, not a timeout", 2)
        ip(lab.network.switch, f"rule delete from {address} blackhole")
        assert REFUSED in answer(lab, "fence-node2")
