"""What happens when some nodes are lost: quorum decides first, then fencing, then the policy engine."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import copy
from functools import partial, reduce
from itertools import product

import msgspec
from msgspec.structs import replace

from hashell.outcomes.readiness import Fate, FateKind, Wait
from hashell.planning import whatif
from hashell.planning.heard import heard_nodes
from hashell.planning.lacks import Lacks, Missing, with_unanswered
from hashell.planning.readiness.causes import Causes
from hashell.planning.readiness.durations import Durations
from hashell.planning.readiness.recovery import Recovery, recover, scored_by_agents, unprobed, with_found_copies
from hashell.planning.readiness.sbd_disks import SbdDisks
from hashell.planning.readiness.services import Running, fates, running_in, running_of
from hashell.planning.readiness.voters import Voters
from hashell.planning.stale_copies import (
    blocked_by_loss,
    blocked_writes,
    mirrored,
    stale_copies,
    with_stale_unpromotable,
    with_unjudged_promotable,
)
from hashelld.cib.migratable import migratable
from hashelld.cib.properties import NoQuorum, properties
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, without_number
from hashelld.model.wording import listed, stated
from hashelld.policy.no_quorum import demote_everything, stop_everything
from hashelld.policy.pending import unfinished_migrations
from hashelld.policy.simulate import carry_out
from hashelld.policy.state.situation import Situation
from hashelld.takeover.coverage import Cover, Coverage, Means
from hashelld.takeover.devices import configured_devices
from hashelld.takeover.pills import pill_devices
from hashelld.takeover.priority_delay import claim_delay_ms
from hashelld.takeover.votes import Decision
from hashelld.takeover.watchdog import way_out
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import Lack
from hashelld.wire.setup import Timers


class Obstacle(msgspec.Struct, frozen=True):
    """Why no node takes over, or only at the cost of another. `cause` is that of a `Loss`."""

    cause: str
    text: str
    advice: str
    is_midway: bool = False
    """It ends a takeover that has begun, which may leave any service stopped."""


class Takeover(msgspec.Struct, frozen=True, kw_only=True):
    """What becomes of the services."""

    fates: tuple[Fate, ...] = ()
    waits: tuple[Wait, ...] = ()
    obstacle: Obstacle | None = None
    asked: tuple[str, ...] = ()
    """The devices on which it relies, although no host list says that they know the node."""
    missing: tuple[Missing, ...] = ()
    """What makes operations fail on the way."""


class Cluster:
    """A cluster as it is once it has done what it is about to do."""

    def __init__(
        self,
        view: ClusterView,
        status: StatusIs,
        *,
        is_quick: bool = False,
        idle: Situation | None = None,
        more_lacks: Mapping[NodeId, Sequence[Lack]] | None = None,
    ) -> None:
        """With `is_quick`, one plan is enough if it brings all services back.

        `idle` is the view with its histories read, if it is known that nothing is left to do.
        """
        self.status = status
        self.lacks = Lacks(status, with_unanswered(status, more_lacks or {}))
        self.is_pacemaker = view.is_of_pacemaker
        self.has_fencing = properties(view.cib).has_fencing
        self.coverage = Coverage(view.cib, status)
        self.durations = Durations(view, status, self.coverage.default_delay)
        self._is_quick = is_quick
        self._timers = Timers() if status.setup is None else status.setup.timers
        self._scored = scored_by_agents(view) - view.cib.derived(mirrored)
        """A copy of DRBD that only starts may be far behind."""
        self._present = view
        self.view = _joined(view, status)
        if idle is not None and self.view is view:
            self.running = running_of(idle)
        else:
            covers = {cover.node: cover for cover in self.coverage.unfenceable()}
            self.view = recover(self.view, self.durations, covers, scored=self._scored).view
            self.durations.assumed.clear()
            self.running = running_in(self.view)
        self.view = with_found_copies(self.view)
        self.stale = stale_copies(self.view.cib, self.view.nodes)
        """The copies that cannot take over, whatever their scores say."""
        self.view = with_unjudged_promotable(with_stale_unpromotable(self.view, self.stale))
        self.nodes = tuple(node.node for node in self.view.nodes if node.online and not node.is_remote)
        """The nodes that are online."""
        self.full_nodes = tuple(name for name in self.nodes if not _is_remote(self.view, name))
        """Those of them that can be DC."""
        self.voters = Voters(status, frozenset(self.nodes))
        self.disks = SbdDisks(status, self.nodes)
        self.broken = self._broken()
        """The fencing devices that have failed, and could not be started again."""

    def _broken(self) -> frozenset[str]:
        """A failure says nothing about the device if its node lacks something, or one of SBD's disks."""
        cib = self.view.cib
        pills = {one.id for one in pill_devices(cib)}
        failures = (
            (node.node, without_number(one.resource)) for node in self.view.nodes for one in node.status.failures
        )
        failed = {
            name
            for node, name in failures
            if not self.lacks.of(node, name) and not (name in pills and self.disks.unread(node))
        }
        results = (one for node in self.view.nodes for one in node.status.operations) if failed else ()
        retried = {without_number(one.resource) for one in results if one.operation == "start" and one.is_under_way}
        working = self.running.devices - retried
        return frozenset(one.id for one in configured_devices(cib) if one.id in failed) - working

    def without_disk(self, name: str) -> Cluster:
        """The same cluster at the moment when no node reads this SBD disk any more."""
        after = copy(self)
        after.disks = SbdDisks(self.status, self.nodes, name)
        return after

    def cover(self, node: NodeId, side: frozenset[NodeId], broken: Iterable[str] = ()) -> Cover:
        """How these voters would fence a node. With hashelld the most able one counts, otherwise the DC."""
        if shared := next((one for one in self.coverage.shared if node in one.nodes), None):
            return Cover(node=node, means=Means.NONE, why=shared.text, advice=shared.advice)
        failed, off = self.broken.union(broken), frozenset(self.coverage.nodes) - side
        whole = self.coverage.of(node, failed, off)
        used = [device.id for level in whole.levels for device in level]

        def cover_by(caller: NodeId) -> Cover:
            unusable = {name: found for name in used if (found := self._why_unusable(caller, name))}
            cover = self.coverage.of(node, failed.union(unusable), off) if unusable else whole
            if unusable and cover.means is Means.NONE:
                why, advice = next(iter(unusable.values()))
                return replace(cover, why=why, advice=advice)
            return cover

        dcs = self.voters.possible_dcs(side)
        callers = self.voters.calling_devices(side - {node})
        best = max(map(cover_by, callers), key=lambda one: len(one.levels), default=whole)
        covers = [best if dc in callers else cover_by(dc) for dc in [one for one in dcs if one != node] or dcs]
        worst = min(covers, key=lambda one: len(one.levels), default=whole)
        is_chance = worst.means is Means.NONE and any(one.levels for one in covers)
        return replace(worst, why=f"{worst.why}, and it may be the next DC") if is_chance else worst

    def _why_unusable(self, caller: NodeId, device: str) -> tuple[str, str] | None:
        """Why a node cannot call a device, and what to do."""
        if missing := self.lacks.of(caller, device):
            return missing.text, missing.advice
        if self.disks.can_write_pill(caller) or all(one.id != device for one in pill_devices(self.view.cib)):
            return None
        return self.disks.unread_text(caller), f"repair the disk, or the path to it from {caller}; see: cluster sbd"

    def going_on_with(self, side: frozenset[NodeId], *before: Wait) -> Takeover:
        """All voters but these are lost, after the waits `before`."""
        lost = tuple(node for node in dict.fromkeys((*self.full_nodes, *self.nodes)) if node not in side)
        obstacle = self.without_quorum(side)
        if obstacle is not None:
            return self._stopped(side, lost, obstacle)
        covers = {node: self.cover(node, side) for node in lost} if self.has_fencing else {}
        unfenced = next((cover for cover in covers.values() if cover.means is Means.NONE), None)
        obstacle = None if unfenced is None else Obstacle("fencing", unfenced.text, unfenced.advice)
        is_claim = bool(lost) and self.voters.verdict(side).decision is Decision.CLAIM and not self.is_pacemaker
        obstacle = obstacle if self.has_fencing else self._unpromised(lost)
        if obstacle is not None and (is_claim or not self.has_fencing):
            return self._outcome(Recovery(view=self.view), lost, obstacle)
        waits = [*before, *self._waits(side, lost)]
        if is_claim and covers:
            waits.append(Wait("fencing", self.durations.fencing_ms(covers[lost[0]]) + self._claim_delay_ms(lost[0])))
        view = reduce(partial(self._lost, side) if covers and not is_claim else whatif.node_down, lost, self.view)
        began_ms = sum(wait.ms for wait in waits)
        view = view if view.dc in side else replace(view, dc=min(side.intersection(self.full_nodes)))
        found = self.recovered(self._probed_again(view), lost, covers, began_ms, obstacle)
        asked = (cover.levels[0] for cover in covers.values() if cover.means is Means.ASKED)
        return replace(found, waits=(*waits, *found.waits), asked=tuple(one.id for level in asked for one in level))

    def _probed_again(self, view: ClusterView) -> ClusterView:
        """The DC probes for what a lost node may have been migrating, and so finds a missing agent before any start.

        That counts as "stopped", except on the target of a migration.
        """
        if not self.lacks.nodes:
            return view
        online = {node.node for node in view.nodes if node.online}
        active = {one.resource for found in self.running.services.values() for one in found if one.node in online}
        sought = tuple(sorted(view.cib.derived(migratable) - active))
        probed = online & self.lacks.nodes
        view = replace(
            view, nodes=tuple(replace(one, outdated=sought) if one.node in probed else one for one in view.nodes)
        )
        sent = (one for node in self._present.nodes for one in unfinished_migrations(node.status).values())
        expecting = () if self.is_pacemaker else sorted(probed.intersection(one.migrate_target for one in sent))
        for node, name in product(expecting, sought):
            if (missing := self.lacks.of(node, name)) and missing.is_uncallable:
                view = unprobed(view, name, missing)
        return view

    def _unpromised(self, lost: tuple[NodeId, ...]) -> Obstacle | None:
        """Without fencing, `takeover_delay` does not end for a node whose watchdog would not count."""
        node = next((node for node in lost if node in self.status.unpromised), None)
        if node is None:
            return None
        return Obstacle("fencing", self.status.unpromised[node], way_out(node))

    def fallen_apart(self) -> Takeover:
        """All nodes run on, but no side has a quorum."""
        return self._stopped(frozenset(self.nodes), (), Obstacle("quorum", "no node has a quorum", ""))

    def recovered(
        self,
        view: ClusterView,
        lost: tuple[NodeId, ...] = (),
        covers: dict[NodeId, Cover] | None = None,
        began_ms: int = 0,
        obstacle: Obstacle | None = None,
    ) -> Takeover:
        """What the policy engine makes of a view in which something is lost."""
        side = self.voters.present.difference(lost)
        lacking = side.intersection(self.lacks.nodes, self.nodes) if self.has_fencing else ()
        all_covers = {node: self.cover(node, side) for node in lacking} | (covers or {})
        planned = partial(
            recover, view, self.durations, all_covers, began_ms=began_ms, scored=self._scored, lacks=self.lacks
        )
        recovery = planned(rounds=1) if self._is_quick else planned()
        after = self._running_after(recovery, lost)
        if self._is_quick and (recovery.failed or any(fate.kind.is_down for fate in fates(self.running, after, {}))):
            recovery = planned()
            after = self._running_after(recovery, lost)
        found = self._with_fenced(self._outcome(recovery, lost, obstacle, after), recovery, lost)
        fenced_ms = max(recovery.fenced_ms, began_ms)
        end_ms = max((fate.after_ms or 0 for fate in found.fates), default=0)
        is_watchdog = any(cover.means is Means.WATCHDOG for cover in (covers or {}).values())
        waits = (
            Wait("watchdog" if is_watchdog else "fencing", fenced_ms - began_ms),
            Wait("starts", end_ms - fenced_ms),
        )
        return replace(found, waits=tuple(wait for wait in waits if wait.ms > 0))

    def _running_after(self, recovery: Recovery, lost: tuple[NodeId, ...]) -> Running:
        return self.running.moved(recovery.planner.observed(recovery.view)).without(lost, recovery.broken)

    def _with_fenced(self, found: Takeover, recovery: Recovery, lost: tuple[NodeId, ...]) -> Takeover:
        """A node is fenced for a stop that fails, or with on-fail=fence for a start. That may cost the quorum."""
        missing = tuple(dict.fromkeys(recovery.failed.values()))
        off = {node.node for node in recovery.view.nodes if not node.online}
        fenced = {node: why for node, why in self._dangers(recovery) if node in off and node not in lost}
        if fenced and found.obstacle is None:
            (why, advice), side = next(iter(fenced.values())), self.voters.present.difference(lost, fenced)
            text = f"{why}, so {stated(fenced, 'is fenced')}"
            if obstacle := self.without_quorum(side):
                obstacle = Obstacle("lack", f"{text}, and {obstacle.text}", advice, is_midway=True)
                found = self._stopped(side, (*lost, *fenced), obstacle)
            else:
                found = replace(found, obstacle=Obstacle("lack", text, advice))
        return replace(found, missing=missing)

    def _dangers(self, recovery: Recovery) -> Iterator[tuple[NodeId, tuple[str, str]]]:
        """Why a recovery may fence nodes, and what to do. A stop may have failed while nothing waited for it."""
        for one in dict.fromkeys(recovery.failed.values()):
            operation = "stop" if one.node in recovery.failed_stops else "start"
            yield one.node, (f"{one.text}; the {operation} fails there", one.advice)
        for view in (view for view in self.view.nodes if view.online):
            for stop in (one for one in view.status.operations if one.is_failed_stop):
                name, node = without_number(stop.resource), view.node
                advice = f"repair the stop of {name} on {node}, then run resource cleanup {name} {node}"
                yield node, (f"the stop of {name} has failed on {node}", advice)

    def without_quorum(self, side: frozenset[NodeId], silent_ping: str = "") -> Obstacle | None:
        """Why these voters may not go on by themselves; None if they may."""
        voters = self.voters
        if side.isdisjoint(self.full_nodes):
            absent = [
                node for node in self.coverage.nodes if node not in self.nodes and not _is_remote(self.view, node)
            ]
            text = "no other node is online" if side.isdisjoint(self.nodes) else "only remote nodes are left"
            return Obstacle("quorum", text, f"bring {absent[0]} back" if absent else "add a node")
        if not voters.has_quorum(side):
            verdict = voters.verdict(side)
            text = f"the remaining nodes have no quorum ({verdict.votes} of {verdict.expected} votes)"
            if voters.arbiter in side and (apart := voters.without_arbiter(side)):
                text += f": {listed(apart)} cannot reach {voters.arbiter_called}"
                advice = f"repair the path from {apart[0]} to {voters.arbiter_called}; see cluster quorum on {apart[0]}"
                return Obstacle("quorum", text, advice)
            return Obstacle("quorum", text, self._more_votes())
        if voters.lacks_pings(side, silent_ping):
            text = f"too few ping nodes answer {listed(node for node in self.full_nodes if node in side)}"
            return Obstacle("quorum", text, "make the ping nodes answer again")
        return None

    def _more_votes(self) -> str:
        voters = self.voters
        absent = [name for name, votes in voters.electorate.votes.items() if votes and name not in voters.present]
        if absent:
            return f"bring {listed(absent, 'or')} back"
        if voters.disk is not None and not voters.is_arbiter_heard:
            return "repair the quorum disk, or replace it: cluster quorum set disk PATH"
        if sorted(voters.electorate.votes.values()) == [1, 1] and voters.electorate.tie_breaker is None:
            return "add a third voter, or " + (
                "set two_node" if self.is_pacemaker else "run cluster quorum set two_node on"
            )
        return "add a node or an arbiter, so that no node's votes are needed for a quorum"

    def _lost(self, side: frozenset[NodeId], view: ClusterView, node: NodeId) -> ClusterView:
        """A node is lost. hashelld offers the plan the devices that resources name as their own.

        A DC knows only what nodes have reported to it, so its successor does not know what the lost DC ran.
        """
        if node == self.status.dc and not self.is_pacemaker:
            view = whatif.node_down(view, node)
        view = whatif.node_failed(view, node)
        own = () if self.is_pacemaker else self.coverage.cutting(node)
        callers = self.voters.possible_dcs(side)
        can_cut = tuple(
            name for name in own if name not in self.broken and not any(self.lacks.of(one, name) for one in callers)
        )
        return replace(view, nodes=tuple(replace(n, can_cut=can_cut) if n.node == node else n for n in view.nodes))

    def _claim_delay_ms(self, node: NodeId) -> int:
        """How long the survivor of a pair waits: by default, or because the lost node ran more important resources."""
        view, default = self.view, self.coverage.default_delay
        if default is not None and default.winner == node:
            return default.ms
        own = next(one.status for one in view.nodes if one.node in self.full_nodes and one.node != node)
        return claim_delay_ms(view.cib, view.now_ms, own, node, view.nodes)

    def _waits(self, side: frozenset[NodeId], lost: tuple[NodeId, ...]) -> list[Wait]:
        """What passes before the first plan."""
        timers, has_dc = self._timers, self.status.dc in side
        delay_ms = max(timers.takeover_ms, 0 if {*lost} <= {*self.full_nodes} else timers.remote_takeover_ms)
        waits = [
            Wait("token" if self.is_pacemaker else "deadtime", timers.deadtime_ms),
            Wait("consensus", timers.membership_ms),
            Wait(
                "quorum disk", timers.disk_ms - timers.deadtime_ms if self.voters.needs_disk(side) and not has_dc else 0
            ),
            Wait("election", 0 if has_dc else timers.election_ms),
            Wait("takeover delay", 0 if self.has_fencing else delay_ms),
            Wait("transition delay", properties(self.view.cib).transition_delay_ms if has_dc else 0),
        ]
        return [wait for wait in waits if wait.ms > 0 and lost]

    def _stopped(self, side: frozenset[NodeId], lost: tuple[NodeId, ...], obstacle: Obstacle) -> Takeover:
        """The voters that are left have no quorum: no-quorum-policy decides."""
        if self.is_pacemaker and not side.isdisjoint(self.nodes):
            view = reduce(whatif.node_failed if self.has_fencing else whatif.node_down, lost, self.view)
            covers = {node: self.cover(node, side) for node in lost} if self.has_fencing else {}
            waits = self._waits(side, lost)
            found = self.recovered(replace(view, has_quorum=False), lost, covers, sum(w.ms for w in waits), obstacle)
            is_ignored = properties(view.cib).no_quorum is NoQuorum.IGNORE and not any(
                f.kind.is_down for f in found.fates
            )
            return replace(found, waits=(*waits, *found.waits), obstacle=None if is_ignored else obstacle)
        view, policy = self.view, properties(self.view.cib).no_quorum
        if policy in (NoQuorum.FREEZE, NoQuorum.IGNORE):
            return self._outcome(Recovery(view=view), lost, obstacle, self.running.without(lost))
        stopping = [node for node in view.nodes if node.online and node.node in side]
        if policy is not NoQuorum.DEMOTE and not self.running.unmanaged:  # Then no plan would leave anything running.
            after = self.running.without({*lost, *(node.node for node in stopping)})
            return self._outcome(Recovery(view=view), lost, obstacle, after)
        down = demote_everything if policy is NoQuorum.DEMOTE else stop_everything
        for node in stopping:
            view = carry_out(view, down(view.cib, node.status, node.node))
        return self._outcome(Recovery(view=view), lost, obstacle)

    def _outcome(
        self, recovery: Recovery, lost: tuple[NodeId, ...], obstacle: Obstacle | None, after: Running | None = None
    ) -> Takeover:
        """The fates of the services. Those that stay down get their own reason, unless there is one for all."""
        after = after or self._running_after(recovery, lost)
        causes = Causes(recovery, lost, self.stale, self.lacks) if obstacle is None else None
        blocked = (
            {} if self.status.is_restricted else blocked_writes(recovery.view) | blocked_by_loss(self._present, lost)
        )
        found = []
        for fate in fates(self.running, after, recovery.up_ms):
            why = advice = ""
            if not fate.kind.is_down and (one := blocked.get(fate.service)):
                found.append(replace(fate, kind=FateKind.DOWN, nodes=(), after_ms=None, why=one.why, advice=one.advice))
                continue
            if fate.kind.is_down and obstacle is not None:
                why, advice = obstacle.text, obstacle.advice
            elif fate.kind is FateKind.DOWN and causes is not None:
                why, advice = causes.of_stopped(fate.service, self.running.missing(after, fate.service))
            elif fate.kind is FateKind.NOT_PROMOTED and causes is not None:
                why, advice = causes.of_unpromoted(fate.service)
            after_ms = None if self.status.setup is None else fate.after_ms
            found.append(replace(fate, why=why, advice=advice, after_ms=after_ms))
        return Takeover(fates=tuple(found), obstacle=obstacle)


def _is_remote(view: ClusterView, name: NodeId) -> bool:
    node = view.node(name)
    return node is not None and node.is_remote_member


def _joined(view: ClusterView, status: StatusIs) -> ClusterView:
    """Nodes that are pending have joined if they are heard, and otherwise count as off."""
    heard = heard_nodes(status)
    for node in view.nodes:
        if node.pending and node.node in heard:
            joined = replace(node, online=True, pending=False)
            view = replace(view, nodes=tuple(joined if one.node == node.node else one for one in view.nodes))
        elif node.pending:
            view = whatif.node_down(view, node.node)
    return view
