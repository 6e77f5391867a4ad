"""A device that answers its real agent, but does not switch, is called that wherever the failure is shown."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.stacks.servers import HashelldLab, Lab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.stacks.power.api import Answer, Api, Request
from tests.stacks.power.examples import freeze, type_in, without_device
from tests.stacks.power.products import Proxmox, Redfish, Vcenter


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *Proxmox.needs, *Redfish.needs, *Vcenter.needs)]
UNSWITCHED = "the device answers, but does not switch (its user may lack the rights"


class Locked(Proxmox):
    """It accepts the command, whose task then fails."""

    def switch(self, plug: str, *, to_on: bool) -> None:
        pass


class ReadOnlyBoard(Redfish):
    def answer(self, request: Request) -> Answer:
        is_command = request.method == "POST"
        return (403, {"error": {"code": "Base.1.0.InsufficientPrivilege"}}) if is_command else super().answer(request)


class ReadOnlyVcenter(Vcenter):
    def answer(self, request: Request) -> Answer:
        refusal = 403, {"value": {"messages": [{"default_message": "Unable to authorize user."}]}}
        return refusal if "power" in request.path else super().answer(request)


def configure(api: Api, agent: str) -> None:
    api.trust()
    login = f"ip={api.host_name.format(2)} username={api.user} password={api.password}"
    tries = "pcmk_reboot_retries=1 pcmk_off_retries=1"
    api.lab.configure(f"primitive api stonith:{agent} {login} pcmk_host_map=node2:{api.plug.format(2)} {tries}\n")
    api.lab.await_idle(*api.lab.names)


def said(lab: Lab, line: str) -> str:
    ran = lab.shell("node1", "--yes", *line.split())
    return " ".join(f"{ran.out} {ran.err}".split())


def test_every_command_says_that_a_locked_guest_is_not_switched(tmp_path: Path) -> None:
    with without_device(tmp_path) as lab, Locked(lab) as api:
        configure(api, "fence_pve params pve_node_auto=true pcmk_reboot_timeout=12s")
        if lab.network.holders() != ["node2"]:
            type_in(lab, "--yes --wait resource move web node2")
        freeze(lab, "node2")
        wait_until(lambda: UNSWITCHED in said(lab, "status"), LIMIT_S, "status names the cause", LOOK_S)
        for line in ("check", "resource why web", "node fence-history"):
            assert f"{UNSWITCHED}, or a backup may have locked the guest)" in said(lab, line), line
        assert UNSWITCHED in lab.log("node1").read_text()


@pytest.mark.parametrize(
    ("kind", "agent", "line"),
    [
        (ReadOnlyBoard, "fence_redfish params pcmk_off_timeout=15s", "--wait node fence node2 --off"),
        (ReadOnlyBoard, "fence_redfish params power_timeout=2", "cluster crash-test fence node2"),
        (ReadOnlyVcenter, "fence_vmware_rest params ssl_secure=true", "--wait node fence node2"),
    ],
)
def test_a_user_who_may_only_look_is_suspected(tmp_path: Path, kind: type[Api], agent: str, line: str) -> None:
    with without_device(tmp_path) as lab, kind(lab) as api:
        configure(api, agent)
        assert UNSWITCHED in said(lab, line)
        wait_until(lambda: UNSWITCHED in said(lab, "history fencings"), LIMIT_S, "it is recorded", LOOK_S)
