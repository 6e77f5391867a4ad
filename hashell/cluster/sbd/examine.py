"""Look at SBD in a running cluster, for `cluster sbd`, `cluster health` and `cluster readiness`. Nothing is changed."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

import msgspec

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.device import pill_devices
from hashell.cluster.sbd.health import findings, of_deadtime, used_disks
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.service import has_mode
from hashell.cluster.sbd.survey import Machine
from hashell.cluster.service import UNIT
from hashell.outcomes import CRITICAL, NOTE, Finding, Readiness
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


class Examined(msgspec.Struct, frozen=True, kw_only=True):
    """What was found."""

    machines: dict[str, Machine] = {}
    """Those that are online, and have answered."""
    findings: tuple[Finding, ...] = ()


def is_used(session: Session) -> bool:
    """Does a running cluster rely on sbd?"""
    if not session.client.has_cluster:
        return False
    is_ours = session.client.software == HASHELLD
    return bool(pill_devices(session.applied().cib)) or (is_ours and has_mode(machines_of(session).toml()))


def nodes_of(status: StatusIs) -> tuple[NodeId, ...]:
    """The nodes that need sbd: all that run resources."""
    return tuple(one.node for one in status.nodes if not one.is_remote and one.node != status.quorum.arbiter)


def hosts_of(session: Session, nodes: Iterable[str]) -> Hosts:
    """The machines of these nodes, by their names or else their addresses."""
    machines = machines_of(session)
    own, addresses = machines.own_node(), addresses_in(machines.toml())
    return Hosts(session, {node: () if node == own else (node, *addresses.get(node, ())) for node in nodes})


def survey_of(hosts: Hosts, cib: Cib) -> tuple[dict[str, Machine], dict[str, str]]:
    """`Hosts.survey` for the disks of the fencing devices, and those of each machine's own file."""

    def wanted(_node: str, machine: Machine) -> tuple[Sequence[str], str]:
        return tuple(dict.fromkeys((*used_disks(cib, machine), *machine.settings.disks))), machine.settings.watchdog

    return hosts.survey(wanted)


def examine(session: Session, reporting: Collection[str] = ()) -> Examined:
    """Ask the nodes that are online. `reporting` is that of `findings`."""
    status, cib = session.status(), session.applied().cib
    nodes = nodes_of(status)
    online = {status.node, *(one.node for one in status.nodes if one.online)}
    machines, silent = survey_of(hosts_of(session, (node for node in nodes if node in online)), cib)
    unit = UNIT if session.client.software == HASHELLD else "corosync.service"
    found = list(findings(cib, machines, nodes, unit, reporting))
    if unit == UNIT and status.setup is not None:
        found += of_deadtime(machines.values(), status.setup.timers.deadtime_ms)
    for why in dict.fromkeys(silent.values()):
        text = f"sbd was not examined on {listed(node for node in silent if silent[node] == why)}: {why}"
        found.append(Finding(NOTE, "risk", "RISK", text, advice="run this as root on a node, or on each"))
    return Examined(machines=machines, findings=tuple(dict.fromkeys(found)))


def sbd_findings(session: Session) -> tuple[Finding, ...]:
    """What is wrong with SBD, if the cluster relies on it, besides what the status tells."""
    if not is_used(session):
        return ()
    reporting = [node for node, check in session.status().checks.items() if check.sbd_disks]
    return examine(session, reporting).findings


def with_sbd(readiness: Readiness, found: Sequence[Finding]) -> Readiness:
    """The plans take a pill for fencing. A cluster is not ready if the machines say otherwise."""
    grave = [one for one in found if one.state is CRITICAL]
    notes = [f"{one.text}; see: cluster sbd" for one in sorted(found, key=lambda one: one not in grave)]
    told = msgspec.structs.replace(readiness, notes=(*readiness.notes, *notes))
    if not grave or not readiness.is_ready:
        return told
    return msgspec.structs.replace(told, is_ready=False, summary="SBD would not fence a lost node safely")
