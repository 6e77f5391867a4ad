"""`cluster health --fencing` with ssh, fence_ipmilan and simulated controllers."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.labs.hosts.bmc import PASSWORD, Bmcs
from tests.labs.stacks.servers import HashelldLab, Lab, PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import IPV6, USUAL, World


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerLab.needs, "ipmi_sim", "ipmitool", "fence_ipmilan")]
SECRETS = {
    HashelldLab: ("secret:ipmi", "/etc/hashell/secrets/ipmi"),
    PacemakerLab: ("lrm://", "/var/lib/pacemaker/lrm/secrets/fence-{node}-1/password"),
}


def await_check(lab: Lab, is_expected: Callable[[dict], object]) -> dict:
    """On a busy machine, ipmitool may give up. And the check is refused while a node is being fenced."""

    def check() -> dict | None:
        ran = lab.shell("node1", "--json", "cluster", "health", "--fencing")
        print(ran.out, ran.err)  # pytest shows this if the test fails.
        assert PASSWORD not in ran.out + ran.err
        told = json.loads(ran.out or "null")
        assert told is None or ran.code == (not told["is_working"]) == bool(problems(told))
        return told if told and is_expected(told) else None

    return wait_until(check, LIMIT_S, "the devices answer as expected", 1)


def answers(told: dict) -> dict[tuple[str, str], str]:
    return {(one["asked_from"], one["node"]): one["state"] for one in told["answers"] if one["device"] != "power"}


def problems(told: dict) -> list[str]:
    return [one["text"] for one in told["findings"] if one["state"] == "critical"]


@pytest.mark.parametrize(("kind", "world"), [(HashelldLab, IPV6), (PacemakerLab, USUAL)], ids=["hashelld", "pacemaker"])
def test_every_node_asks_every_device(kind: type[Lab], world: World, tmp_path: Path) -> None:
    with kind(tmp_path, Setup(world=world, deadtime_s=20)) as lab, Bmcs(lab.network, tmp_path / "bmc") as bmcs:
        reference, file = SECRETS[kind]
        for path in {file.format(node=node) for node in lab.names}:
            for name in lab.names:
                lab[name].write(path, f"{PASSWORD}\n", 0o600)
        devices = bmcs.devices(password=reference, power_timeout="120", pcmk_status_timeout="180s")
        lab.configure(f"{devices}location away fence-node3-1 -inf: node2\n".replace(" op monitor interval=60s", ""))
        lab.await_idle(*lab.names)
        pairs = {(asks, about) for asks in lab.names for about in lab.names if asks != about}
        pairs -= {("node2", "node3")} if kind is PacemakerLab else set()

        good = dict.fromkeys(pairs, "on")
        told = await_check(lab, lambda told: answers(told) == good and told["is_working"])
        assert [one["at_ms"] for one in told["last_fenced"]] == [0, 0, 0]

        lab.run("node3", "ip", "route", "add", "unreachable", bmcs.of["node2"][0].address).ok()
        bmcs.of["node1"][0].supply.write_text("0\n")  # As if it were the controller of a machine that is off.
        wrong = {("node3", "node2"): "failed", ("node2", "node1"): "off", ("node3", "node1"): "off"}
        off, failed = problems(await_check(lab, lambda told: answers(told) == good | wrong))
        assert off.startswith("fence-node1-1 says that node1 is off, but node1 is online")
        assert failed.startswith("fence-node2-1 fails for node2 when asked from node3: ")
        assert (lab.fenced, [lab[name].boots for name in lab.names]) == ([], [1, 1, 1])

        bmcs.of["node1"][0].supply.write_text("1\n")
        lab.configure("fencing_topology node3: power\n")
        if kind is PacemakerLab:  # Else Corosync waits for its token. hashelld does not fence a node that has left.
            lab.stop("node3")
        lab.await_idle()
        lab.shell("node1", "--yes", "node", "fence", "node3", "--off").ok()
        lab.await_fenced("node3")
        lab.await_idle("node1", "node2")
        lab.run("node2", "systemctl", "stop", "ssh").ok()
        told = await_check(lab, lambda told: told["last_fenced"][2]["at_ms"] and len(problems(told)) == 1)
        assert problems(told)[0].startswith("it is not known whether node2 reaches the devices: ssh: connect to host")
        assert (told["asked_from"], lab.fenced) == (["node1"], ["node3"])

        lab.shell("node1", "--yes", "node", "fence", "node3", "--confirm").ok()
        assert await_check(lab, bool)["last_fenced"] == told["last_fenced"]
