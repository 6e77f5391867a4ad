"""`node power`: switch or ask a fencing device by hand."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.client.device_calls import DeviceCaller
from hashell.cluster.machines import machines_of
from hashell.configuration.outlets import devices_for, switch
from hashell.errors import NoSuch, Refused
from hashell.grammar.kinds import Kind, NodeRef, choice
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome, Table
from hashell.planning import whatif
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.resources import fencing_devices
from hashelld.model.ids import NodeId, ResourceId
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.owners import Unclear
from hashelld.takeover.pills import pill_devices


def _devices(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(name, "fencing device") for name in fencing_devices(scope.cib()) if name not in before]


Action = Annotated[
    str,
    choice(
        "status:ask whether the node has power",
        "monitor:check that the device works",
        "off:switch the node off",
        "on:switch the node on",
    ),
]
_ASKS: Final = frozenset({"status", "monitor"})
DeviceRef = Annotated[str, Kind(name="device", help="a fencing device", offer=_devices)]


@command(
    "node",
    "power",
    destroys=True,
    examples=("node power node3 status", "node power node3 off ipmi3", "node power node3 monitor"),
)
def node_power(session: Session, node: NodeRef, action: Action, *devices: DeviceRef) -> Outcome:
    """Call the fencing devices of a node by hand.

    The command calls the given devices, or all devices that can fence the node, from this machine. The exit code is 1
    if a device fails.

    Use it for tests and repairs: the cluster does not consider the node fenced afterwards. To fence a node, use `node
    fence`. With ACLs, `off` and `on` need the same rights as that.
    """
    cib, status = session.applied().cib, session.status()
    is_hidden = status.is_restricted and cib.node(NodeId(node)) is None
    if action not in _ASKS and (is_hidden or not status.may_change or node in status.may_not_fence):
        raise Refused(f"You may not switch {node} {action}: that needs the right to fence it.", code="permission")
    known = fencing_devices(cib)
    unknown = next((name for name in devices if name not in known), None)
    if unknown is not None:
        raise NoSuch(f"'{unknown}' is not a fencing device that is in use.")
    caller = machines_of(session).device_caller()
    chosen = devices or _chosen(session, caller, cib, node, action)
    named = " ".join(chosen)
    if action != "monitor":
        _refuse_other_plugs(session, cib, node, devices)
    if action == "off":
        _refuse_unread_pills(session, cib, node, chosen)
        session.intend(
            f"switch {node} off with {named}",
            events=(lambda view: whatif.node_failed(view, node),),
            question=f"Switch {node} off with {named}? Everything that runs there is interrupted.",
        )
    else:
        session.intend(f"ask {named} about {node} ({action})" if action in _ASKS else f"switch {node} on with {named}")
    with session.progress.waiting(f"waiting for {named}"):
        answers = [switch(session, caller, cib, device, action, node) for device in chosen]
    failed = [f"{answer.device}: {answer.reason}" for answer in answers if answer.reason]
    if failed:
        raise Refused("\n".join(failed))
    return Table(columns=("device", "node", "state"), rows=tuple((one.device, node, one.state) for one in answers))


def _refuse_other_plugs(session: Session, cib: Cib, node: str, devices: tuple[str, ...]) -> None:
    for name, owner in Coverage(cib, session.status()).owners(NodeId(node)).items():
        if name in devices and not isinstance(owner, Unclear) and owner != node:
            raise Refused(f"{name} has the plug or address of {owner}, so it cannot be used for {node}.")


def _refuse_unread_pills(session: Session, cib: Cib, node: str, chosen: tuple[str, ...]) -> None:
    """Such a device would say that the node is off while it runs on."""
    pills = [one.id for one in pill_devices(cib) if one.id in chosen]
    if pills and (why := session.status().pills.get(NodeId(node))):
        raise Refused(f"{pills[0]} cannot switch {node} off: {why}. Start sbd there, or name another device.")


def _chosen(session: Session, caller: DeviceCaller, cib: Cib, node: str, action: str) -> tuple[str, ...]:
    """The devices for a node. If nothing tells which they are, all are asked, but none switches anything."""
    found, unsure = devices_for(session, caller, cib, node)
    owners = Coverage(cib, session.status()).owners(NodeId(node))
    unclear = [name for name, one in owners.items() if isinstance(one, Unclear) and node in one.nodes]
    own = (name for name in fencing_devices(cib) if owners.get(ResourceId(name)) == node)
    found = (*own, *(name for name in found if name not in owners))
    unsure = (*unclear, *(name for name in unsure if name not in owners))
    if not found and not unsure:
        raise Refused(f"No fencing device is for {node}.")
    if not found and len(unsure) > 1 and action not in _ASKS:
        raise Refused(f"It is not known which of {' '.join(unsure)} is for {node}: name the device.")
    if not found and unclear and action not in _ASKS:
        raise Refused(f"It is not known whether {unsure[0]} is for {node}: if it is, name the device.")
    return found or unsure
