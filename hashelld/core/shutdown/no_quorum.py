"""no-quorum-policy: what this node does with its resources when it has not heard a DC with a quorum for too long.

Resources that the policy keeps go down if their ticket is not granted, with what is ordered after them on this node. If
only the promoted role needs the ticket, and `loss-policy` is demote or fence, the instance is demoted instead. Nobody
is fenced, and `loss-policy=freeze` prevents no stop.

The wait of a remote node is safe. With fencing, its resources start elsewhere only after it is fenced. Beside a pair,
it does not promise that its watchdog would reset it; in other clusters, its watchdog does not wait. Without fencing,
`takeover_delay` begins no earlier than the election, which also ends the wait.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.cib.properties import properties
from hashelld.core import clean_stops
from hashelld.core.effects import Level
from hashelld.model.ids import without_number
from hashelld.policy.state.ticket_needs import needs_of


if TYPE_CHECKING:
    from hashelld.core.machines import Machines
    from hashelld.model.ids import Millis


class NoQuorum:
    """The policy on one node. A node that may continue alone freezes instead, whatever the policy says.

    A node stops its resources in any case if others may count a poison pill for it that it would not read.
    """

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self.is_applied = False
        self._is_exposed = False
        self._is_warning_owed = False
        """The lack of a quorum was expected when the policy was applied, so it was not logged as an error."""
        self._has_had_dc = False
        self.held_ms: Millis = 0
        """On a remote node: when a voter was last heard to be deciding whether it becomes DC."""

    @property
    def is_deciding(self) -> bool:
        """Should remote nodes wait with this one? They can neither follow a claim nor read the quorum disk."""
        machines, missed_ms = self._machines, self._machines.role.missed_ms
        if not machines.state.remotes or missed_ms is None or machines.role.dc is not None or self.is_applied:
            return False
        return machines.claim.freezes or self._is_disk_awaited(missed_ms)

    @property
    def is_beside_pair(self) -> bool:
        """Is this a remote node whose resources keep running for as long as a node of the pair claims?"""
        state = self._machines.state
        return state.electorate.two_node and state.node in state.remotes

    def deadline(self, now: Millis) -> Millis | None:
        """When to apply the policy, and then when to check again what is still active.

        While resources are frozen, these times pass and nothing is done.
        """
        if self._machines.role.dc is not None:
            return None
        due_ms = self._machines.stop_all.deadline() if self.is_applied else self._due_ms()
        return due_ms if due_ms is not None and due_ms > now else None

    def _due_ms(self) -> Millis | None:
        """Deadtime after a DC with a quorum was heard last, or later if there may soon be one again.

        Restart_grace later if enough nodes for a quorum are connected, or are just restarting: they are about to elect
        a DC. If a quorum disk may give its vote to this side, it has as long to decide as its votes last.
        """
        state = self._machines.state
        missed_ms = self._machines.role.missed_ms
        if missed_ms is None or self.is_applied:
            return None
        near, due_ms = frozenset({state.node, *state.membership.near}), missed_ms + state.settings.deadtime_ms
        held_ms = self._held_for_ms(missed_ms)
        if state.has_quorum(near):
            return due_ms + max(state.settings.restart_grace_ms, held_ms)
        return due_ms + (state.settings.lapse_ms if self._is_disk_awaited(missed_ms) else held_ms)

    def _is_disk_awaited(self, missed_ms: Millis) -> bool:
        state, disk = self._machines.state, self._machines.disk
        return state.has_quorum(state.membership.near | {state.node} | disk.name) and disk.is_undecided(missed_ms)

    def _held_for_ms(self, missed_ms: Millis) -> Millis:
        """How much longer a remote node waits (hashelld-safety(7), A remote node waits with the node that it hears).

        For the quorum disk no longer than a voter would, because `takeover_delay` allows for no more.
        """
        held_ms = max(0, self.held_ms - missed_ms)
        return held_ms if self.is_beside_pair else min(held_ms, self._machines.state.settings.lapse_ms)

    def _is_held(self) -> bool:
        state = self._machines.state
        if state.node not in state.remotes or self.is_applied:
            return False
        contents = map(state.membership.content, state.membership.heard & state.electorate.votes.keys())
        return any(content is not None and content.is_deciding for content in contents)

    def end(self) -> None:
        """A DC is heard."""
        self.is_applied = self._is_exposed = self._is_warning_owed = False
        self._has_had_dc = True

    def on_time(self, now: Millis) -> None:
        """No DC is heard: apply the policy when it is time."""
        machines, state = self._machines, self._machines.state
        if self._is_held():
            self.held_ms = now
        policy, due_ms = properties(state.log.cib).no_quorum_policy, self._due_ms()
        is_due = due_ms is not None and now >= due_ms
        if (is_due or self.is_applied) and not self._is_exposed:
            self._is_exposed = machines.claim.confirmed is None and machines.pills.is_exposed
            if self._is_exposed:
                state.note("sbd.exposed")
        policy = "stop" if self._is_exposed else policy
        if is_due and (self._is_exposed or not machines.claim.freezes):
            self.is_applied = True
            if not state.log.is_empty:
                self._note(now, policy)
        elif self._is_warning_owed and not self._is_expected(now):
            self._note(now, policy)
        is_keeping = policy in ("freeze", "ignore")
        if self.is_applied and not is_keeping:
            only_demote = policy == "demote" and not state.is_leaving
            if machines.stop_all.is_needed() or machines.lrm.advice.is_awaited(now) or self._is_unsure(now):
                lacking = self._lacking(now) if only_demote else frozenset()
                machines.member.stop_alone(now, only_demote=only_demote, lacking=lacking)
        elif (is_keeping or machines.claim.freezes) and not state.is_leaving and (lacking := self._lacking(now)):
            machines.member.stop_alone(now, lacking=lacking)

    def _note(self, now: Millis, policy: str) -> None:
        self._is_warning_owed = self._is_expected(now)
        self._machines.state.note("quorum.lost", Level.INFO if self._is_warning_owed else None, policy=policy)

    def _is_expected(self, now: Millis) -> bool:
        """Is the whole cluster being stopped, or has this node just started, with nothing that it has to stop?"""
        state = self._machines.state
        if state.is_leaving:
            return clean_stops.explains_lost_quorum(state)
        is_starting = not self._has_had_dc and now < state.started_ms + state.settings.initdead_ms
        return is_starting and (
            state.off_nodes.is_in_maintenance(state.node) or not self._machines.stop_all.is_serving()
        )

    def _lacking(self, now: Millis) -> frozenset[str]:
        """The tickets that resources may be running without, once an election has had its time.

        Resources that are kept without quorum would otherwise run on beside those of the ticket's next owner.
        """
        machines, state = self._machines, self._machines.state
        missed_ms = machines.role.missed_ms
        if not state.log.tickets or missed_ms is None or now < missed_ms + state.settings.deadtime_ms:
            return frozenset()
        held = state.leases.usable(now)
        needs = [need for need in needs_of(state.log.cib) if need.ticket not in held]
        here = set(map(without_number, machines.lrm.active()))
        is_due = any(need.primitive in here for need in needs) or (needs and self._is_unsure(now))
        return frozenset(need.ticket for need in needs if is_due)

    def _is_unsure(self, now: Millis) -> bool:
        """Is anything unknown? A daemon that has just started first gives the others time to elect a DC."""
        machines, settings = self._machines, self._machines.state.settings
        patience_ms = settings.initdead_ms + settings.deadtime_ms + settings.restart_grace_ms
        is_starting = not machines.lrm.table.results.items and now < machines.state.started_ms + patience_ms
        return not is_starting and machines.stop_all.is_unsure(now)
