"""The level `stonith`: fencing devices, and fencing itself. The words are those of pcs."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec.structs import replace

from hashell.commands.node.fence import Off, Reboot, node_clearstate, node_fence, node_fence_history
from hashell.commands.resource.define import words_of
from hashell.errors import Refused
from hashell.grammar.kinds import Kind, NodeRef, device_candidates, fence_agent_candidates, flag, node_candidates, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome, Table
from hashell.session.session import Session
from hashelld.model.administration import Topology
from hashelld.model.ids import ResourceId
from hashelld.wire.client import GetHistory, HistoryIs


LEVEL: Final = "stonith"
_NO_DEVICE: Final = "There is no fencing device → stonith create"


def _nodes_and_devices(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [*node_candidates(scope, before), *device_candidates(scope, before)]


DeviceRef = Annotated[
    ResourceId, Kind(name="device", help="a fencing device", offer=device_candidates, is_known_only=True)
]
NodeOrDevice = Annotated[
    str, Kind(name="node or device", help="a node or a fencing device", offer=_nodes_and_devices, is_known_only=True)
]
FenceAgent = Annotated[str, Kind(name="agent", help="such as fence_ipmilan", offer=fence_agent_candidates)]
NewDevice = Annotated[str, word("a name for the device, such as fence-node1")]
Filter = Annotated[str, word("a part of the agent's name, such as ipmi", offer=fence_agent_candidates)]
NewSetting = Annotated[str, words_of("stonith create", "NAME=VALUE; after op monitor or meta, their options")]
Setting = Annotated[str, words_of("stonith update", "NAME=VALUE; NAME= removes a parameter")]
LevelWord = Annotated[str, words_of("stonith level")]
Local = Annotated[bool, flag("ask only from this node, without ssh")]


@command(LEVEL, "status", examples=("stonith status", "stonith status node2"))
def stonith_status(session: Session, *names: NodeOrDevice) -> Outcome:
    """Show what would fence each node.

    It also shows when each node was last fenced, and which devices have failed, are disabled, or fence no node. No
    device is asked; `stonith test` does that. `stonith` alone does the same as `stonith status`.
    """
    from hashell.cluster.fence_check.summary import fencing_table
    from hashell.status.overview import instances

    try:
        incidents = session.expect(GetHistory(1, with_incidents=True), HistoryIs).incidents
    except Refused:  # The user may not read them.
        incidents = None
    return fencing_table(session.applied().cib, session.status(), incidents, instances(session), names)


@command(LEVEL, "config", aliases=("show",), examples=("stonith config", "stonith config fence-node1"))
def stonith_config(session: Session, *devices: DeviceRef) -> Outcome:
    """Print the configuration of devices, and the levels.

    It is the same as `configure show` with their names, but always hides passwords.
    """
    from hashell.commands.configure.show import configure_show

    names: list[str] = [*devices] or [*(one.text for one in device_candidates(session)), *_levels(session)]
    return configure_show(session, *names) if names else Message(text=_NO_DEVICE)


@command(LEVEL, "list", examples=("stonith list", "stonith list ipmi"))
def stonith_list(session: Session, filter_: Filter = "") -> Outcome:
    """List the fencing agents that are installed.

    It is the same as `ra list stonith`. To see the devices of the cluster, use `stonith status`.
    """
    from hashell.commands.ra import ra_list

    try:
        found = ra_list(session, "stonith")
    except Refused:
        return Table(
            columns=("agent", "what it is for"), rows=(), note="No fencing agent is installed. See: help fencing"
        )
    assert isinstance(found, Table)
    named = ((agent.removeprefix("stonith:"), title) for agent, title in found.rows)
    rows = tuple(row for row in named if filter_.lower() in row[0].lower())
    return replace(found, rows=rows, note="" if rows else f"No fencing agent has '{filter_}' in its name.")


@command(LEVEL, "describe", examples=("stonith describe fence_ipmilan",))
def stonith_describe(session: Session, agent: FenceAgent) -> Outcome:
    """Describe a fencing agent and its parameters."""
    from hashell.commands.ra import ra_info

    return ra_info(session, f"stonith:{agent.removeprefix('stonith:')}")


@command(
    LEVEL,
    "create",
    examples=(
        "stonith create fence-node2 fence_ipmilan ip=192.0.2.102 username=ha password=PASSWORD pcmk_host_list=node2",
    ),
    in_web=True,
)
def stonith_create(session: Session, name: NewDevice, agent: FenceAgent, *settings: NewSetting) -> Outcome:
    """Add a fencing device.

    pcmk_host_list names the nodes that it can switch off. If the device has other names for them, use pcmk_host_map.
    The device gets the monitor that its agent recommends. See `help fencing` for boards and hypervisors.
    """
    from hashell.compat.pcs import in_levels

    said = in_levels.change(session, (LEVEL, "create", name, agent.removeprefix("stonith:"), *settings), "--force")
    if not session.client.has_cluster or session.is_dirty:
        return said
    return replace(said, effect="To test it without switching anything: stonith test")


@command(LEVEL, "update", examples=("stonith update fence-node2 ip=192.0.2.112",), in_web=True)
def stonith_update(session: Session, device: DeviceRef, setting: Setting, *more: Setting) -> Outcome:
    """Change parameters of a fencing device."""
    from hashell.compat.pcs import in_levels

    return in_levels.change(session, (LEVEL, "update", device, setting, *more), "--force")


@command(LEVEL, "delete", aliases=("remove",), destroys=True, examples=("stonith delete fence-node2",), in_web=True)
def stonith_delete(session: Session, device: DeviceRef, *more: DeviceRef) -> Outcome:
    """Delete fencing devices.

    Their constraints are deleted, too, and they are taken out of the levels.
    """
    from hashell.compat.pcs import in_levels

    return in_levels.change(session, (LEVEL, "delete", device, *more), "--no-stop")


@command(LEVEL, "enable", examples=("stonith enable fence-node2",), in_web=True)
def stonith_enable(session: Session, device: DeviceRef, *more: DeviceRef) -> Outcome:
    """Let the cluster use fencing devices again.

    It is the same as `resource start`. To switch fencing on, use `configure property stonith-enabled=true`.
    """
    from hashell.commands.resource.start_stop import resource_start

    return resource_start(session, device, *more)


@command(LEVEL, "disable", stops=True, examples=("stonith disable fence-node2",), in_web=True)
def stonith_disable(session: Session, device: DeviceRef, *more: DeviceRef) -> Outcome:
    """Keep the cluster from using fencing devices.

    It is the same as `resource stop`.
    """
    from hashell.commands.resource.start_stop import resource_stop

    return resource_stop(session, device, *more)


@command(LEVEL, "cleanup", examples=("stonith cleanup", "stonith cleanup fence-node2"), in_web=True)
def stonith_cleanup(session: Session, device: DeviceRef | None = None, node: NodeRef | None = None) -> Outcome:
    """Clear the failures of a fencing device.

    It is the same as `resource cleanup`. Without a device, it clears the failures of all resources.
    """
    from hashell.commands.resource.failures import resource_cleanup

    return resource_cleanup(session, device, node)


@command(
    LEVEL,
    "level",
    examples=("stonith level add 1 node2 fence-node2", "stonith level add 2 node2 pdu-a pdu-b", "stonith level"),
    in_web=True,
)
def stonith_level(session: Session, *words: LevelWord) -> Outcome:
    """Say which devices fence a node first, and which next.

    The words are add LEVEL NODE DEVICE …, delete LEVEL [NODE] [DEVICE …], or clear [NODE]. All devices of a level have
    to succeed; otherwise the next level is tried. Without words, the command prints the levels.
    """
    from hashell.commands.configure.show import configure_show
    from hashell.compat.pcs import in_levels

    if words and words != ("config",):
        said = in_levels.change(session, (LEVEL, "level", *words))
        return Message(text="The nodes and devices of all levels exist.") if words == ("verify",) else said
    levels = _levels(session)
    return configure_show(session, *levels) if levels else Message(text="There are no fencing levels.")


def _levels(session: Session) -> list[str]:
    return [one.id for one in session.cib().objects if isinstance(one, Topology)]


@command(LEVEL, "test", examples=("stonith test", "stonith test fence-node2"))
def stonith_test(session: Session, *names: NodeOrDevice, local: Local = False) -> Outcome:
    """Ask the devices about the nodes; nothing is switched.

    It is the same as `cluster health --fencing`. With names, it shows only what concerns these devices and nodes.
    """
    from hashell.cluster.fence_check.run import check_fencing
    from hashell.cluster.fence_check.summary import concerning

    return concerning(check_fencing(session, is_local=local), names)


@command(LEVEL, "fence", destroys=True, examples=("stonith fence node2", "stonith fence node2 --off"), in_web=True)
def stonith_fence(session: Session, node: NodeRef, *, off: Off = False, reboot: Reboot = False) -> Outcome:
    """Power a node off, or restart it, by force.

    It is the same as `node fence`.
    """
    return node_fence(session, node, off=off, reboot=reboot)


@command(LEVEL, "confirm", destroys=True, examples=("stonith confirm node2",), in_web=True)
def stonith_confirm(session: Session, node: NodeRef) -> Outcome:
    """Confirm that a lost node is powered off.

    It is the same as `node fence NODE --confirm`. If the node still runs, its resources will run on two nodes at once.
    """
    return node_clearstate(session, node)


@command(LEVEL, "history", examples=("stonith history", "stonith history node2"))
def stonith_history(session: Session, *nodes: NodeRef) -> Outcome:
    """Show which nodes were fenced, and why.

    It is the same as `history fencings`; on Pacemaker, as `node fence-history`.
    """
    from hashell.commands.incidents import history_fencings

    try:
        return history_fencings(session, *nodes)
    except Refused:  # There is no record of incidents, or the user may not read it.
        return node_fence_history(session, *nodes)
