"""All parts of a node, created in order: each gets those of the earlier ones that it uses."""

from __future__ import annotations

from hashelld.agents.kinds import Read
from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.view import NodeView, Unmanaged
from hashelld.core.alerts.alerts import Alerts
from hashelld.core.attributes.shared import SharedAttributes
from hashelld.core.clients.access_tokens import AccessTokens
from hashelld.core.clients.connections import Clients
from hashelld.core.consensus.arbiter import Arbiter
from hashelld.core.consensus.election import Election
from hashelld.core.consensus.force_start import ForcedStart
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import MemberReplication
from hashelld.core.consensus.two_node import TwoNodeClaim
from hashelld.core.dc.moves import Moves
from hashelld.core.dc.role import DcRole
from hashelld.core.dc.summary import last_summary
from hashelld.core.effects import Stored
from hashelld.core.fencing.delegates import DelegatedCalls, Delegates
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.pills import Pills
from hashelld.core.fencing.watchdog import WatchdogFencing
from hashelld.core.lrm.held import HeldPrimaries
from hashelld.core.lrm.hidden_parameters import with_secrets
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.member import Member
from hashelld.core.lrm.without_dc.stop_all import StopAll
from hashelld.core.message_checks import MessageChecks
from hashelld.core.networks.watch import NetworkWatch
from hashelld.core.numbering import Numbering
from hashelld.core.planning import Planning
from hashelld.core.self_check.guarding import GuardedResources
from hashelld.core.self_check.own import OwnCheck
from hashelld.core.self_check.shared import SelfChecks
from hashelld.core.settings import Settings
from hashelld.core.slowness import Slowness
from hashelld.core.state import Draw, NodeState
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.takeover.priority_delay import claim_delay_ms


class Machines:
    """The parts of one node. Requests, messages and shutdown need most of the others: the node itself creates them."""

    def __init__(
        self, now: Millis, settings: Settings, stored: Stored, draw: Draw, read: Read, planning: Planning
    ) -> None:
        self.runs = runs = Numbering()
        self.state = state = NodeState(now, settings, stored, draw, planning)
        self.disk = disk = QuorumDiskVote(state)
        self.message_checks = MessageChecks(state)
        self.clients = Clients(state)
        self.tokens = AccessTokens(state, stored.tokens)
        self.arbiter = Arbiter(state)
        self.election = Election(state, disk)
        self.slowness = Slowness(state, self.election)
        self.force = ForcedStart(state, self.election, self.clients)
        self.member_replication = MemberReplication(state)
        inherited = with_secrets(stored.started, (stored.checkpoint, stored.entries))
        self.lrm = Lrm(
            settings,
            runs.take,
            read,
            stored.devices,
            inherited,
            self._is_unmanaged,
            self._has_dc,
            expects_migration=lambda: bool(state.expects_migration),
        )
        self.pills = Pills(state)
        self.delegates = Delegates(state, self._is_joined)
        self.fencer = Fencer(
            state,
            runs.take,
            lambda high_ms: draw(0, high_ms),
            WatchdogFencing(state),
            self._unread,
            self.delegates,
        )
        self.delegated_calls = DelegatedCalls(state, self.fencer.agents, runs.take, self._followed)
        self.alerts = Alerts(state, runs.take)
        self.claim = TwoNodeClaim(state, self.fencer, self._claim_delay_ms)
        self.stop_all = StopAll(state, self.lrm)
        self.member = Member(
            state, self.lrm, self.stop_all, self.member_replication, lambda: last_summary(self.role.summary).unmanaged
        )
        self.role = DcRole(now, state, disk, self.election, self.arbiter, self.clients)
        self.attributes = SharedAttributes(state, self.lrm, self.member, self.role, stored.attributes)
        self.held = HeldPrimaries(state, self.lrm, runs.take, self._told_nodes)
        guarded = GuardedResources(state, self._told_unmanaged)
        self.own_check = OwnCheck(state, self.lrm, disk, self.pills, self.alerts, self.held, guarded)
        self.checks = SelfChecks(state, self.own_check)
        self.networks = NetworkWatch(state, self.lrm, self.attributes.own, self.own_check, self.checks.of_peer)
        self.moves = Moves(state, self._last_node)

    def _is_unmanaged(self, resource: ResourceId) -> bool:
        told = last_summary(self.role.summary).unmanaged
        is_told = resource in told.resources and resource not in told.resumed
        return is_told or is_in_maintenance(self.state.log.cib, self.state.node)

    def _told_unmanaged(self) -> Unmanaged | None:
        return last_summary(self.role.summary).unmanaged if self._has_dc() else None

    def _has_dc(self) -> bool:
        return self._followed() is not None

    def _unread(self, node: NodeId) -> str:
        return self.pills.objection(node)

    def _is_joined(self, node: NodeId) -> bool:
        return self.role.dc is not None and self.role.dc.nodes.is_joined(node)

    def _followed(self) -> NodeId | None:
        return self.member.dc if self.member.dc == self.role.heard else None

    def _told_nodes(self) -> tuple[NodeView, ...]:
        return self.role.picture if self._has_dc() and self.role.told_by == self.role.heard else ()

    def _last_node(self, name: str) -> NodeId | None:
        return None if self.role.dc is None else self.role.dc.recorder.last_node(name)

    def _claim_delay_ms(self, now: Millis, target: NodeId) -> Millis:
        """How long the other node of the pair waits before it fences the target, which may be this node."""
        wall_ms, picture, caller = now + self.state.wall_offset_ms, self.role.picture, self.lrm.status()
        if target == self.state.node:
            peer = self.claim.peer or target
            caller = next((one.status for one in picture if one.node == peer), NodeStatus(node=peer))
        return self.stop_all.plans.make(lambda cib: claim_delay_ms(cib, wall_ms, caller, target, picture))
