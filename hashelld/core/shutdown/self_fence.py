"""When this node's watchdog is to reset it: as soon as the node breaks the promise that others rely on.

Rule: other nodes consider a node off a fixed time after they lost it. So the time is counted from the last moment at
which a DC with a quorum said that it hears this node, whatever happened since: a blocked daemon, or resources that do
not stop.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.cib.properties import properties
from hashelld.core.effects import Arm
from hashelld.core.watchdog_promises import binds
from hashelld.model.ids import Millis
from hashelld.takeover.watchdog import AT_ONCE


if TYPE_CHECKING:
    from hashelld.core.machines import Machines
    from hashelld.core.shutdown.no_quorum import NoQuorum


KEEPING: Final = frozenset({"freeze", "ignore"})


class SelfFencing:
    """The part of one node. It is armed when a DC first includes this incarnation: before, nothing was ordered here.

    Until then, the watchdog that an earlier incarnation left armed is responsible for what that one left running.
    This one may not know all of that before it has the DC's log.
    """

    def __init__(self, machines: Machines, no_quorum: NoQuorum) -> None:
        self._machines = machines
        self._state = machines.state
        self._no_quorum = no_quorum
        self._quorate_ms: Millis = 0
        self._joined_ms: Millis = 0

    @property
    def ends_itself(self) -> bool:
        """Does this node promise to run nothing some time (`Settings.ended_ms`) after it has lost its quorum?

        The promise is for the newest stored version, so it must not end when the node applies what it has stored.
        """
        state, applied = self._state, self._state.log.applied
        if not state.is_armed or applied is None:
            return False  # Without a watchdog, the configuration need not be searched at every turn.
        return all(binds(one, state.node, state.settings) for one in (applied, *state.log.unapplied))

    @property
    def may_receive(self) -> bool:
        """May a live migration bring a resource here unnoticed, while others count on this node's promise?"""
        state, applied = self._state, self._state.log.applied
        is_bound = state.is_armed and applied is not None and binds(applied, state.node, state.settings)
        return is_bound and state.may_get_migration

    def on_time(self, now: Millis) -> None:
        """Keep the watchdog quiet, or let it reset this node."""
        state = self._state
        if state.settings.watchdog is None or state.ended:
            return
        self._heed_join(now)
        if self._is_counted_in():
            self._quorate_ms = now
            if not state.is_armed and (self._machines.role.dc or self._machines.member_replication.has_caught_up):
                state.is_armed = True
                state.note("lifeline.armed")
                state.emit(Arm())
        elif state.is_armed and not self._machines.claim.freezes:
            reason = self._overdue(now)
            if reason:
                state.end(reason)

    def deadline(self, now: Millis) -> Millis | None:
        """When everything has to be stopped, if there is no quorum."""
        is_waiting = self._state.is_armed and not self._state.ended and not self._is_counted_in()
        return self._end_ms() if is_waiting and self._end_ms() > now else None

    def _heed_join(self, now: Millis) -> None:
        """Begin the time anew if this node has kept its promise, and a DC asks it to join.

        That DC hears it, and sends orders before its next beat says so. They would count as not stopped in time.
        """
        joined_ms, seen_ms = self._machines.member.joined_ms, self._joined_ms
        self._joined_ms = joined_ms
        was_outside = self._state.is_armed and (self._no_quorum.is_applied or now >= self._end_ms())
        if joined_ms == seen_ms or not was_outside or self.may_receive:
            return
        if not self._is_running(now, properties(self._state.log.cib).no_quorum_policy):
            self._quorate_ms = joined_ms

    def _is_counted_in(self) -> bool:
        """Is this node DC, or does the DC hear it? If messages or beats go in one direction only, the DC has lost this
        node.
        """
        role = self._machines.role
        if role.dc is not None:
            return True
        content = None if role.heard is None else self._state.membership.content(role.heard)
        return content is not None and self._state.node in content.hears

    def _end_ms(self) -> Millis:
        settings = self._state.settings
        assert settings.watchdog is not None
        # Beside a pair, nobody counts on this watchdog, and the time to stop begins when the claim is heard no more.
        since_ms = max(self._quorate_ms, self._no_quorum.held_ms if self._no_quorum.is_beside_pair else 0)
        return since_ms + settings.deadtime_ms + settings.watchdog.stop_budget_ms

    def _overdue(self, now: Millis) -> str:
        machines, cib = self._machines, self._state.log.cib
        policy = properties(cib).no_quorum_policy
        is_late = now >= self._end_ms()
        if policy in KEEPING or properties(cib).is_in_maintenance or not (self._no_quorum.is_applied or is_late):
            return ""
        if self._is_cut_off():
            if policy in AT_ONCE and properties(cib).has_fencing:
                return f"no quorum, and no-quorum-policy={policy}"
            if machines.stop_all.has_failed_stop:
                return "without quorum, and a resource could not be stopped"
        if is_late and self._is_running(now, policy):
            return "without quorum, and not everything was stopped in time"
        return "without quorum, and a live migration may be arriving" if is_late and self.may_receive else ""

    def _is_cut_off(self) -> bool:
        """Are there too few nodes for a quorum? If there are enough, one of them is about to become DC."""
        state = self._state
        return not state.has_quorum(frozenset({state.node, *state.membership.heard}))

    def _is_running(self, now: Millis, policy: str) -> bool:
        """Is anything still active? Until all resources are probed, what an earlier incarnation started may be."""
        stop_all = self._machines.stop_all
        is_active = stop_all.is_owing(only_demote=True) if policy == "demote" else stop_all.is_needed()
        return is_active or stop_all.is_unsure(now, at_once=True)
