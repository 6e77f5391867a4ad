"""A commit names an action that the real agent of a device does not have."""

from __future__ import annotations

import pytest

from hashell.main import main


pytestmark = pytest.mark.needs("fence_brocade", "fence_dummy")
SAN = "primitive san stonith:fence_brocade ip=switch username=admin pcmk_host_map=node1:1"
REBOOT = "property stonith-action=reboot"
INSTEAD = "stonith-action=reboot, but fence_brocade has no such action, so the cluster uses off instead"


@pytest.mark.parametrize(
    ("lines", "told"),
    [
        ((SAN, REBOOT), INSTEAD),
        ((REBOOT, SAN), INSTEAD),
        ((f"{SAN} pcmk_reboot_action=reboot",), "no such action, so each reboot fails"),
        ((f"{SAN} pcmk_monitor_action=ping",), "no such action, so each monitor fails"),
        ((f"{SAN} action=reboot",), "remove it"),
        ((SAN,), ""),
        ((SAN, "property stonith-action=off"), ""),
        ((f"{SAN} pcmk_reboot_action=off", REBOOT), ""),
        ((f"{SAN} pcmk_off_action=disable pcmk_status_action=none pcmk_monitor_action=metadata",), ""),
        ((SAN, "primitive data ocf:hashell:Dummy meta fencing-device=san", REBOOT), ""),
        (("primitive power stonith:fence_dummy", REBOOT), ""),
        ((SAN, REBOOT, "property stonith-timeout=90s"), ""),
    ],
)
def test_the_commit_that_brings_it_in_warns(tmp_path, capsys, lines, told):
    for line in lines:
        capsys.readouterr()
        assert main(["--cib", str(tmp_path / "cib.crm"), "configure", *line.split()]) == 0
    printed = " ".join(capsys.readouterr().err.split())
    assert told in printed
    assert ("no such action" in printed) == bool(told)
