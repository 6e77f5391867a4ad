"""The layouts and the faults, and which of them go together."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial

import msgspec

from tests.labs.hosts.faulty import FaultyNetwork, Wiring
from tests.labs.hosts.fenced import THREE


ACTIVE = "node1"
SIDES = {"active": ACTIVE, "standby": "node2"}
LOSS_PERCENT = 40


class Layout(msgspec.Struct, frozen=True):
    """The hosts and their networks."""

    text: str
    names: tuple[str, ...]
    wiring: Wiring


class Fault(msgspec.Struct, frozen=True):
    """What happens to a network."""

    text: str
    cause: Callable[..., object]
    """Takes the network, and the name of a host if the fault has a side."""
    has_side: bool = True
    needs_gateway: bool = False
    networks_min: int = 1


class Case(msgspec.Struct, frozen=True):
    """A row of the table, by the names of its parts."""

    layout: str
    fault: str
    side: str = ""

    def __str__(self) -> str:
        return ".".join(filter(None, (self.layout, self.fault, self.side)))

    def begin(self, network: FaultyNetwork) -> None:
        """Cause the fault."""
        FAULTS[self.fault].cause(network, *([SIDES[self.side]] if self.side else []))


LAYOUTS = {
    "pair-1": Layout("Two nodes in one network", THREE[:2], Wiring()),
    "pair-2": Layout("Two nodes in two networks", THREE[:2], Wiring(networks=2)),
    "pair-2-bare": Layout("Two nodes in two networks, no gateway", THREE[:2], Wiring(networks=2, has_gateway=False)),
    "three-1": Layout("Three nodes in one network", THREE, Wiring()),
    "three-2": Layout("Three nodes in two networks", THREE, Wiring(networks=2)),
}
FAULTS = {
    "deaf": Fault("The service's switch sends nothing to the node", FaultyNetwork.deafen),
    "mute": Fault("The service's switch takes nothing from the node", FaultyNetwork.mute),
    "drop-input": Fault("The node drops all input but ARP", partial(FaultyNetwork.drop_input, everywhere=True)),
    "drop-output": Fault("The node drops all output but ARP", partial(FaultyNetwork.drop_output, everywhere=True)),
    "firewall": Fault("A stateful firewall on the node lets in only answers and ssh", FaultyNetwork.switch_on_firewall),
    "vlan": Fault("The node's port in the service's network is in the wrong VLAN", FaultyNetwork.put_in_wrong_vlan),
    "cable": Fault("The node's cable to the service's network is pulled", FaultyNetwork.pull_cable),
    "loose": Fault("That cable loses its carrier for 2 s in every 5 s", FaultyNetwork.loosen_cable),
    "loose-silent": Fault("The same, but the carrier stays", partial(FaultyNetwork.loosen_cable, keeps_carrier=True)),
    "loss": Fault(
        f"That cable loses {LOSS_PERCENT}% of the frames", partial(FaultyNetwork.lose_frames, percent=LOSS_PERCENT)
    ),
    "full-port": Fault(
        "30 clients fill the port of the node with the address", FaultyNetwork.fill_port, has_side=False
    ),
    "ping-filter": Fault("The node drops all ICMP that comes in", FaultyNetwork.drop_icmp),
    "lost-gateway": Fault("Only this node cannot reach the gateway", FaultyNetwork.hide_gateway, needs_gateway=True),
    "dead-gateway": Fault("The gateway dies", FaultyNetwork.kill_gateway, has_side=False, needs_gateway=True),
    "switch": Fault(
        "The service's switch restarts: 5 s without a carrier, then 4 s of silence",
        FaultyNetwork.restart_switch,
        has_side=False,
    ),
    "switches": Fault(
        "The switches of both networks restart at once",
        partial(FaultyNetwork.restart_switch, everywhere=True),
        has_side=False,
        networks_min=2,
    ),
}


def cases(layouts: Iterable[str], faults: Iterable[str], sides: Iterable[str]) -> list[Case]:
    """Each fault on each side, in the layouts that have what it breaks."""
    return [
        Case(layout, fault, side)
        for layout in dict.fromkeys(layouts)
        for fault in dict.fromkeys(faults)
        if _fits(FAULTS[fault], LAYOUTS[layout].wiring)
        for side in (dict.fromkeys(sides) if FAULTS[fault].has_side else ("",))
    ]


def _fits(fault: Fault, wiring: Wiring) -> bool:
    return wiring.networks >= fault.networks_min and (wiring.has_gateway or not fault.needs_gateway)
