"""Types the examples of the help into a node's shell, and watches what becomes of a service."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.labs.hosts.client import Watch
from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.servers import HashelldLab, Lab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.shell.memory import Shell
from tests.stacks.power.api import Api
from tests.stacks.power.products import Libvirt, Proxmox, Redfish, Vcenter


TOPICS = {Redfish: "redfish", Proxmox: "proxmox", Vcenter: "vmware", Libvirt: "libvirt"}
PAIR = ("node1", "node2")
SERVICE = f"primitive web ocf:hashell:Address params ip={FLOATING} meta resource-stickiness=100\n"


@contextmanager
def without_device(folder: Path, names: tuple[str, ...] = PAIR) -> Iterator[Lab]:
    """A cluster that has a service, and lacks the lab's own device."""
    with HashelldLab(folder, Setup(names=names)) as lab:
        lab.configure(SERVICE)
        type_in(lab, "--yes --force configure delete power")
        yield lab


def commands_of(api: Api) -> list[str]:
    """The commands in the product's help, as they are printed. A pointer to another topic is no step of it."""
    page = Shell().run(f"help {TOPICS[type(api)]}").text
    return re.findall(r"(?m)^  (?!help )((?:.*\\\n)*.*)", page)


def type_in(lab: Lab, line: str) -> None:
    lab.run("node1", "bash", "-c", f"hashell {line}").ok()


def problems(lab: Lab) -> str:
    """What `cluster health --fencing` finds wrong."""
    ran = lab.shell("node1", "--json", "cluster", "health", "--fencing")
    assert ran.code == 1, ran
    return "\n".join(one["text"] for one in json.loads(ran.out)["findings"] if one["state"] == "critical")


def freeze(lab: Lab, node: str) -> None:
    """The node is lost, but its service runs until its power is cut."""
    lab.run(node, "systemctl", "kill", "--kill-whom=main", "--signal=STOP", "hashelld").ok()


@contextmanager
def failover(api: Api) -> Iterator[None]:
    """The body loses node2, which has the service. It must start once on node1, and only node2 may boot."""
    lab = api.lab
    if lab.network.holders() != ["node2"]:
        type_in(lab, "--yes --wait resource move web node2")
    lab.await_idle(*lab.names)
    assert lab.network.holders() == ["node2"]
    boots = {name: lab[name].boots + (name == "node2") for name in lab.names}
    api.switched.clear()
    lab.run("node2", "systemctl", "disable", "hashelld").ok()  # Or it could be back before the agent has ended.
    with Watch(lab.network) as watch:
        yield
        wait_until(lambda: api.switched, LIMIT_S, "a machine is switched", LOOK_S)
        assert api.switched[0].endswith(" node2"), api.switched
        wait_until(lambda: "node1" in watch.held, LIMIT_S, "the service is back", LOOK_S)
        api.login_s = 0
        lab["node2"].await_up()
        lab.mend()
        lab.start("node2")
        lab.await_idle(*lab.names)
    assert [len(held) for _at, held in watch.changes] == [0, 1], watch.changes
    assert {name: lab[name].boots for name in lab.names} == boots
