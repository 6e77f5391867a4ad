"""Makes the status of the cluster from the CIB of a running Pacemaker."""

from __future__ import annotations

import os
import time
from typing import Final

import msgspec

from hashell.client.pacemaker import fencing_history
from hashell.client.pacemaker.cli import reading
from hashell.client.pacemaker.corosync import Votes, votes_here
from hashell.client.pacemaker.setup import QDEVICE, setup_here
from hashell.client.pacemaker.snapshot import Snapshot
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import stopped_by
from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.cib.xml.status import view_of
from hashelld.io.plans.effort import bounded
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED, ActionResult
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.resource import Primitive
from hashelld.policy.pending import pending_operations
from hashelld.takeover.votes import NOBODY, needed
from hashelld.wire import client as wire
from hashelld.wire.log import Electorate
from hashelld.wire.unknown import Unknown
from hashelld.wire.work import UnderWay


IDLE, EXECUTING, ELECTING = "idle", "executing", "electing"
HISTORY_S: Final = 5.0
DC_S: Final = 1.5
"""How long the DC may take to answer. `crmadmin` itself would wait for a lost one for ever."""
_RUNNING: Final = (OCF_OK, OCF_RUNNING_PROMOTED)
_AT_END: Final = {"stop": OCF_OK, "monitor": OCF_NOT_RUNNING}
"""How the last operation on a node ends after which a resource does not run there."""
_AT_REST: Final = ("S_IDLE", "S_NOT_DC")


class StatusReader:
    """Reports the status. It remembers the name of this node."""

    def __init__(self) -> None:
        self._here: NodeId | None = None

    def status(self, snapshot: Snapshot) -> wire.StatusIs:
        """The status, from a CIB that was just read."""
        now_ms = time.time_ns() // 1_000_000
        view = view_of(snapshot.root, snapshot.cib, now_ms).under(Stack.PACEMAKER)
        fenced, begun, phase = _at_work(view)
        here, votes = self.here(view), votes_here()
        in_flight = tuple(
            _label(node.node, one) for node in view.nodes for one in node.status.operations if one.is_under_way
        )
        members = tuple(node for node in view.nodes if not node.is_remote)
        return wire.StatusIs(
            cluster=properties(snapshot.cib).cluster_name or votes.cluster or "pacemaker",
            node=here,
            dc=view.dc,
            epoch=snapshot.version.epoch,
            phase=phase,
            version=snapshot.version,
            quorum=_quorum(view, members, votes),
            links=tuple(_link(node) for node in members if node.node != here),
            nodes=view.nodes,
            unknown=tuple(
                Unknown(node=node.node, has_history=node.unclean and bool(node.status.operations))
                for node in members
                if node.unclean or node.pending
            ),
            in_flight=in_flight,
            under_way=_under_way(view) if in_flight else (),
            blocked=_blocked(view),
            notices=tuple(_lost(node.node) for node in members if node.unclean and not node.online and not begun),
            fencing=begun,
            fenced=fenced,
            wall_ms=now_ms,
            daemon_version=properties(snapshot.cib).dc_version or "",
            setup=setup_here(votes, here),
            view=msgspec.structs.replace(view, cib=Cib(), nodes=()),
        )

    def here(self, view: ClusterView) -> NodeId:
        """The name of this node in the cluster."""
        if self._here is None:
            names = {node.node for node in view.nodes}
            host = os.uname().nodename
            likely = (NodeId(name) for name in (host, host.partition(".")[0]) if name in names)
            self._here = next(likely, None) or NodeId(reading(("crm_node", "--name"))(HISTORY_S).out.strip())
        return self._here


def _at_work(view: ClusterView) -> tuple[tuple[wire.Fenced, ...], tuple[str, ...], str]:
    """What the fencer did and does, and what the DC is doing. Both are asked at the same time.

    A DC that has just died is still named in the CIB, and does not answer.
    """
    history = reading(fencing_history.COMMAND)
    dc = None if view.dc is None else reading(("crmadmin", f"--status={view.dc}"))
    fenced, under_way = fencing_history.events_in(history(HISTORY_S))
    told = "" if dc is None else dc(DC_S).out
    if "S_" not in told:
        return fenced, under_way, ELECTING
    return fenced, under_way, IDLE if any(state in told for state in _AT_REST) else EXECUTING


def _quorum(view: ClusterView, members: tuple[NodeView, ...], votes: Votes) -> wire.QuorumStatus:
    voters = votes.voters or {node.node: 1 for node in members}
    present = sum(voters.get(node.node, 0) for node in members if _is_member(node))
    total = sum(voters.values())
    device = f" without the quorum device ({votes.device})" if votes.device else ""
    is_pair = "two_node" in votes.modes
    return wire.QuorumStatus(
        has_quorum=view.has_quorum,
        votes=present,
        total=total,
        reason=f"{present} of {total} votes{device}{', two_node' if is_pair else ''}",
        two_node=is_pair,
        unsafe=_unsafe(view.cib),
        needed=1 if is_pair else needed(Electorate(votes={**voters, QDEVICE: votes.device_votes}), NOBODY),
        rule="two_node" if is_pair else "majority",
        voters=voters,
        modes=votes.modes,
    )


def _unsafe(cib: Cib) -> tuple[str, ...]:
    """Why two copies of a resource can be active at the same time."""
    if properties(cib).has_fencing:
        return ()
    return ("stonith-enabled=false: the resources of a lost node start elsewhere although it is not fenced",)


def _blocked(view: ClusterView) -> tuple[str, ...]:
    """What should run or stop and cannot, with the reason. Where everything is as wanted, no plan is needed to know."""
    newest = [result for node in view.nodes if node.online for result in _newest(node).values()]
    running = {without_number(one.resource) for one in newest if one.operation != "stop" and one.rc in _RUNNING}
    uncertain = {without_number(one.resource) for one in newest if one.rc != _AT_END.get(one.operation)}
    if view.has_quorum and all(
        one.id in running or (one.id not in uncertain and stopped_by(view.cib, one.id))
        for one in view.cib.resources
        if isinstance(one, Primitive)
    ):
        return ()
    from hashelld.policy.plan import plan

    return tuple(f"{one.resource}: {one.reason}" for one in bounded(lambda: plan(view)).blocked)


def _newest(node: NodeView) -> dict[ResourceId, ActionResult]:
    """The last result of each resource on a node, without recurring monitors."""
    results = sorted((one for one in node.status.operations if not one.interval_ms), key=lambda one: one.call)
    return {one.resource: one for one in results}


def _is_member(node: NodeView) -> bool:
    return node.online or node.pending


def _lost(name: NodeId) -> str:
    return (
        f"{name} is lost and may still run its resources. Once you have made sure that it is off: "
        f"node fence {name} --confirm"
    )


def _link(node: NodeView) -> wire.LinkStatus:
    presence = "alive" if _is_member(node) else "lost" if node.unclean else "left"
    return wire.LinkStatus(node=node.node, presence=presence)


def _under_way(view: ClusterView) -> tuple[UnderWay, ...]:
    return pending_operations(view.cib, (node for node in view.nodes if node.online), view.now_ms, is_own=False)


def _label(node: NodeId, result: ActionResult) -> str:
    """As the actions of a plan are called: `web_start_0@node1`."""
    return f"{result.resource}_{result.operation}_{result.interval_ms}@{node}"
