"""The real fence_scsi and fence_mpath: nodes register with a shared disk, and cut each other off.

Only the programs that talk to the disk, sg_persist and mpathpersist, are replaced.
"""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from hashelld.agents.fence import fencing, invocation
from hashelld.agents.kinds import Invocation
from hashelld.model.agents.abilities import abilities_of
from hashelld.model.agents.metadata import parse_metadata
from hashelld.model.ids import NodeId
from hashelld.model.resource import Primitive
from hashelld.takeover.devices import Device, path_devices
from hashelld.takeover.hosts import Caller
from hashelld.wire.client import AgentAsk, AgentTold
from tests.agents.build import Around, action, agent
from tests.core.alone import ROOT, Alone
from tests.core.fencing.fencing_rig import asked_device, cib


BLOCK_DEVICE = "/dev/loop0"
"""The agents only check that it is one."""
pytestmark = [
    pytest.mark.needs("root", "fence_scsi", "fence_mpath"),
    pytest.mark.skipif(not Path(BLOCK_DEVICE).is_block_device(), reason="needs a block device"),
]

HERE = Path(__file__).resolve().parent
SCSI = asked_device(
    "disk",
    agent("stonith:fence_scsi"),
    devices=BLOCK_DEVICE,
    sg_persist_path=str(HERE / "sg_persist"),
    sg_turs_path="/bin/true",
)
KEYS = {"n1": "1a", "n2": "2b"}
MPATH = {
    "devices": BLOCK_DEVICE,
    "mpathpersist_path": str(HERE / "mpathpersist"),
    "pcmk_host_map": ";".join(f"{node}:{key}" for node, key in KEYS.items()),
}


class Nodes:
    """Machines with a /run of their own, and one disk."""

    def __init__(self, folder: Path, device: Primitive) -> None:
        self._folder = folder
        self._device = device
        assert device.agent is not None
        self._agent = device.agent
        shown = subprocess.run([device.agent.type, "-o", "metadata"], capture_output=True, text=True, check=True)
        self._abilities = abilities_of(parse_metadata(shown.stdout))
        (folder / "disk").mkdir()
        cluster = Alone(absent=["n2"])
        told = [cluster.ask(ROOT, AgentAsk(("corosync-cmapctl", key))) for key in ("totem.cluster_name", "nodelist")]
        assert all(isinstance(one, AgentTold) for one in told)
        map_ = folder / "corosync-cmapctl"
        texts = "".join(one.out for one in told if isinstance(one, AgentTold))
        map_.write_text(f"#!/bin/sh\ngrep \"^$1\" <<'MAP'\n{texts}MAP\n")
        map_.chmod(0o755)
        self._around = Around(shims_dir=str(folder))

    def _seen(self, by: str, target: str) -> Device:
        (device,) = path_devices(cib(self._device), NodeId(target), Caller(NodeId(by), lambda _: self._abilities))
        return device

    def call(self, by: str, operation: str, target: str) -> int:
        """A node calls the device for another node; returns the agent's exit code."""
        device = self._seen(by, target)
        given = (self._agent, device.parameters, operation, NodeId(target), device.plug, NodeId(by))
        return self._run(by, fencing(*given, self._around, 20_000))

    def monitor(self, by: str) -> int:
        """A node checks that the device works."""
        asked = action(str(self._agent), "monitor", **self._seen(by, by).parameters)
        return self._run(by, invocation(asked, NodeId(by), self._around))

    def _run(self, by: str, called: Invocation) -> int:
        run = self._folder / by
        run.mkdir(exist_ok=True)
        alone = ("unshare", "--mount", "sh", "-c", f'mount --bind "{run}" /run && exec "$@"', "sh")
        path = "/usr/sbin:/usr/bin:/sbin:/bin"
        environment = {"PATH": path, "DISK": str(self._folder / "disk"), "OWN_KEY": KEYS[by]}
        ended = subprocess.run(
            [*alone, *called.argv], input=called.stdin, env=environment, capture_output=True, text=True, check=False
        )
        print(ended.stderr)
        return ended.returncode


@pytest.mark.parametrize(
    "device",
    [
        SCSI,
        asked_device("disk", agent("stonith:fence_mpath"), **MPATH),
        asked_device("disk", agent("stonith:fence_mpath"), **MPATH, pcmk_host_argument="key", pcmk_reboot_action="off"),
    ],
    ids=["scsi", "mpath", "mpath-key"],
)
def test_a_node_is_cut_off_from_a_disk_and_gets_its_access_again(tmp_path: Path, device: Primitive):
    nodes = Nodes(tmp_path, device)
    assert [nodes.call(name, "on", name) for name in ("n1", "n2")] == [0, 0]
    assert [nodes.call("n1", "status", name) for name in ("n1", "n2")] == [0, 0]
    assert [nodes.monitor(name) for name in ("n1", "n2")] == [0, 0]
    assert nodes.call("n1", "off", "n2") == 0
    assert [nodes.call("n1", "status", name) for name in ("n1", "n2")] == [0, 2]
    assert nodes.call("n2", "on", "n2") == 0
    assert nodes.call("n1", "status", "n2") == 0
