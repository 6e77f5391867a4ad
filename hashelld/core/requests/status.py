"""The status of the cluster, as one node reports it to its shells."""

from __future__ import annotations

from collections.abc import Iterator
from collections.abc import Set as AbstractSet
from typing import TYPE_CHECKING

import msgspec

from hashelld import __version__
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, parameters_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.consensus.quorum_disk import NOTICE as DISK_NOTICE
from hashelld.core.consensus.remotes import told_of_remotes
from hashelld.core.consensus.two_node import SILENT_NOTICE
from hashelld.core.dc.summary import NO_SUMMARY, Phase, Summary, last_summary
from hashelld.core.fencing.failed_stops import told_of_failed_stops
from hashelld.core.fencing.watchdog_options import remarks
from hashelld.core.log import members_of
from hashelld.core.membership.presence import Presence
from hashelld.core.properties import counts_on_watchdogs, self_fence_ms, unsafe_reasons
from hashelld.core.quorum.electorate import awaited, disagreements, is_pair_without_mode
from hashelld.core.requests.lost_stores import notices_of_stores, without_vote
from hashelld.core.requests.setup import is_disk_answering, setup_of
from hashelld.core.requests.unknown import is_told, nodes_of, unknown_of
from hashelld.core.requests.work import blocked_of, replanning_of, under_way_of, unplanned_of, waiting_takeovers
from hashelld.core.settings import SBD_MODE
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.duration import format_duration
from hashelld.model.ids import NO_INCARNATION, Millis, NodeId, ResourceId
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.votes import NOBODY, Verdict, judge, quorum_status, waits_for_all
from hashelld.takeover.watchdog import way_out
from hashelld.wire.client import Fenced, LinkStatus, StatusIs, WatchdogStatus
from hashelld.wire.drops import Dropped
from hashelld.wire.features import FEATURES, OF_ALL_NODES, OLDEST_VERSION, SERVICE_LOGS, refusal_text
from hashelld.wire.leaving import LEAVING
from hashelld.wire.work import FENCING_FAILED, NO_CLAIM, NO_PROMISE, SILENT_PINGS, Notice, UnderWay


if TYPE_CHECKING:
    from hashelld.core.machines import Machines
    from hashelld.core.state import NodeState


def addresses_of(cib: Cib, active: AbstractSet[ResourceId]) -> tuple[tuple[str, str], ...]:
    """Addresses (and interfaces) of active resources on this node."""
    found = []
    for resource in cib.resources:
        if not isinstance(resource, Primitive) or resource.id not in active:
            continue
        agent = effective_agent(cib, resource)
        if agent is None or (name := address_parameter(agent)) is None:
            continue
        parameters = parameters_of(cib, resource)
        if address := parameters.get(name):
            found.append((address.partition("/")[0], parameters.get("nic", "")))
    return tuple(found)


def _lacking(state: NodeState, feature: str) -> tuple[NodeId, ...]:
    beats = {peer: state.membership.content(peer) for peer in sorted(state.membership.heard)}
    return tuple(peer for peer, content in beats.items() if content is not None and not content.has(feature))


def _told_phase(machines: Machines, now: Millis, under_way: tuple[UnderWay, ...]) -> str:
    """A new DC has no orders for the operations that the last one has begun, but its plans wait for them."""
    phase = _phase(machines, now)
    is_waiting = phase == Phase.IDLE.value and any(one.operation != "monitor" for one in under_way)
    return Phase.WAITING.value if is_waiting else phase


def _phase(machines: Machines, now: Millis) -> str:
    """What the node is doing, in one word."""
    if machines.state.is_leaving:
        return Phase.LEAVING.value
    if machines.role.dc is not None:
        return machines.role.dc.controller.phase(now).value
    if machines.role.heard is not None:
        summary = summary_of(machines)
        is_current = summary.version >= machines.state.log.acknowledged
        return summary.phase if summary.phase and is_current else Phase.FOLLOWING.value
    if machines.claim.is_wanted():
        return Phase.CLAIMING.value
    return Phase.STARTING.value if machines.state.log.is_empty else Phase.ELECTING.value


def summary_of(machines: Machines) -> Summary:
    """What the DC last reported about its work."""
    return NO_SUMMARY if machines.role.heard is None else last_summary(machines.role.summary)


def status_of(machines: Machines, now: Millis) -> StatusIs:
    """The answer to `GetStatus`."""
    status = _status(machines, now)
    if not any(status.pills.values()):
        return status
    unsafe = (*status.quorum.unsafe, *Coverage(machines.state.log.cib, status).unsafe())
    return msgspec.structs.replace(status, quorum=msgspec.structs.replace(status.quorum, unsafe=unsafe))


def _status(machines: Machines, now: Millis) -> StatusIs:
    state = machines.state
    summary, nodes = summary_of(machines), nodes_of(machines)
    electorate = state.electorate
    has_quorum = machines.role.heard is not None
    cib, settings = state.log.cib, state.settings
    fenced = summary.fenced or machines.fencer.history.told(state.wall_offset_ms)
    unsafe = (*_survived(machines, fenced), *unsafe_reasons(cib, two_node=electorate.two_node, settings=settings))
    quorum = quorum_status(electorate, _verdict(machines), has_quorum=has_quorum, unsafe=unsafe)
    under_way = under_way_of(machines, now, nodes, summary)
    notices = _notices(machines, now, summary)
    return StatusIs(
        cluster=state.settings.cluster_name,
        node=state.node,
        dc=machines.role.heard,
        epoch=state.epoch,
        phase=_told_phase(machines, now, under_way),
        version=state.log.acknowledged,
        quorum=msgspec.structs.replace(
            quorum,
            pings=state.ping_nodes.answering(now),
            disk=state.notices.get(DISK_NOTICE, ""),
            changing=not (state.log.is_empty or state.log.is_settled),
            remotes=state.remotes,
        ),
        links=tuple(_link(machines, now, peer) for peer in state.membership.peers),
        nodes=nodes,
        unknown=unknown_of(machines, nodes, summary),
        in_flight=summary.in_flight,
        under_way=under_way,
        takeovers=waiting_takeovers(machines, summary),
        replanning=replanning_of(machines, summary),
        unplanned=unplanned_of(machines, summary),
        pending=summary.pending,
        blocked=blocked_of(machines, summary),
        blocks=summary.blocks,
        fencing=summary.fencing or machines.fencer.in_progress(),
        fenced=fenced,
        incidents=state.incidents.recent(now + state.wall_offset_ms),
        can_forecast=has_quorum,
        lacked_by=dict.fromkeys(sorted(FEATURES), ()) | {new: _lacking(state, new) for new in (LEAVING, SERVICE_LOGS)},
        refusals=dict.fromkeys(OF_ALL_NODES, ""),
        pills=machines.pills.known(),
        unpromised=summary.unpromised,
        notices=tuple(one.text if isinstance(one, Notice) else one for one in notices),
        known_notices=tuple(one for one in notices if isinstance(one, Notice)),
        outside=_outside(state),
        left_out=summary.left_out if is_told(machines) else (),
        watchdog=_watchdog(machines),
        drops=drops_of(machines),
        wall_ms=now + state.wall_offset_ms,
        daemon_version=__version__,
        setup=setup_of(machines),
        view=view_of(machines, now, Cib(), ()) if state.log.tickets or summary.new else None,
    )


def _notices(machines: Machines, now: Millis, summary: Summary) -> tuple[Notice | str, ...]:
    state, picture = machines.state, machines.role.picture
    return (
        *(Notice(NO_CLAIM, text) if key == SILENT_NOTICE else text for key, text in state.notices.items()),
        *notices_of_stores(machines),
        *machines.slowness.notices(now),
        *(Notice(SILENT_PINGS, text) for text in state.ping_nodes.notices(now)),
        *remarks(state.log.cib, state.settings, is_pair=state.electorate.two_node),
        *_unpromised(machines, summary),
        *_cut_off(picture),
        *_vain(picture, summary),
        *told_of_failed_stops(state, picture),
        *_told_of_nodes(machines),
        *_waits_for(machines),
        *(summary.waits if is_told(machines) else ()),
        *_unled(machines),
        *_foreign(machines, summary.left_out if is_told(machines) else ()),
    )


def view_of(machines: Machines, now: Millis, cib: Cib, nodes: tuple[NodeView, ...]) -> ClusterView:
    """The input of a plan, as this node sees it, with this configuration and these nodes."""
    state = machines.state
    return ClusterView(
        cib=cib,
        nodes=nodes,
        has_quorum=machines.role.heard is not None,
        now_ms=now + state.wall_offset_ms,
        dc=machines.role.heard,
        tickets=state.leases.shown(now, state.wall_offset_ms),
        has_watchdog=counts_on_watchdogs(state.log.cib, state.settings, state.electorate),
        can_unfence=True,
        new=last_summary(machines.role.summary).new,
    )


def _watchdog(machines: Machines) -> WatchdogStatus:
    state, watchdog = machines.state, machines.state.settings.watchdog
    if watchdog is None:
        return WatchdogStatus(mode=SBD_MODE) if state.settings.needs_sbd else WatchdogStatus()
    cib = state.log.cib
    is_counted_on = counts_on_watchdogs(cib, state.settings, state.electorate)
    return WatchdogStatus(
        mode=watchdog.mode,
        timeout_ms=watchdog.timeout_ms,
        stop_budget_ms=watchdog.stop_budget_ms,
        is_armed=state.is_armed,
        has_nowayout=watchdog.has_nowayout,
        ended=state.ended,
        fenced_after_ms=self_fence_ms(cib, state.settings) if is_counted_on else None,
    )


def drops_of(machines: Machines) -> tuple[Dropped, ...]:
    """What this node has dropped, when it arrived or later."""
    own = (
        Dropped("stale_messages", machines.message_checks.refused),
        Dropped("refused_requests", machines.clients.refused),
    )
    return tuple(one for one in (*machines.message_checks.drops, *own) if one.count)


def _verdict(machines: Machines) -> Verdict:
    """What the connected nodes may do together, as far as this node knows."""
    state = machines.state
    tail = state.log.tail
    previous = tail.previous_electorate if tail is not None and not state.log.is_settled else None
    is_waiting = machines.role.heard is None and not machines.election.seen_all
    present = state.compatible | _disk_here(machines)
    if machines.role.heard is None:
        present -= without_vote(state)
    return judge(state.electorate, present, previous=previous, unseen=state.unseen if is_waiting else NOBODY)


def _told_of_nodes(machines: Machines) -> Iterator[str]:
    """Which nodes are still to be added, and what hashelld.toml on this node says that has no effect."""
    applied = machines.state.log.applied
    if applied is not None:
        yield from awaited(applied, machines.state.settings.remotes)
        for name in sorted(filter(machines.state.is_spare_arbiter, machines.state.membership.heard)):
            if applied.cib.node(name) is not None:
                yield f"{name} cannot join: its hashelld.toml makes it an arbiter; remove arbiter = true there"
        yield from disagreements(machines.state.settings.founding, applied, machines.state.settings.remotes)
        yield from told_of_remotes(machines.state, applied)
        if properties(applied.cib).no_quorum_policy == "ignore" and is_pair_without_mode(applied.electorate):
            yield (
                "no-quorum-policy=ignore keeps resources running, but does not take over from a lost node;"
                " for that, run: cluster quorum set two_node on"
            )


def _outside(state: NodeState) -> tuple[NodeId, ...]:
    """The full and remote nodes of hashelld.toml that are neither members nor configured."""
    applied, file = state.log.applied, state.settings.founding
    if applied is None:
        return ()
    known = {*members_of(applied), file.network_arbiter, applied.electorate.network_arbiter}
    named = sorted({*file.votes, *state.settings.remotes})
    return tuple(name for name in named if name not in known and applied.cib.node(name) is None)


def _waits_for(machines: Machines) -> Iterator[str]:
    """Which nodes a starting cluster waits for, and until when."""
    state, role, settings = machines.state, machines.role, machines.state.settings
    others = state.unheard.union(() if role.heard is None else state.remotes) - {state.node}
    missing = {name for name in others if state.membership.presence(name) is Presence.NEVER}
    if role.heard is not None:
        missing &= {view.node for view in role.picture if view.pending}
    if not missing or machines.pills.is_awaited:
        return
    waiting = f"waiting for {' '.join(sorted(missing))}, not heard since this node started"
    has_votes = state.has_quorum(frozenset({state.node, *state.membership.heard}) - without_vote(state))
    if role.heard is not None:
        span = format_duration(settings.initdead_ms)
        yield f"{waiting}: nothing starts before it has joined or counts as lost, after {span} (initdead)"
    elif has_votes and waits_for_all(state.electorate) and not machines.election.seen_all:
        yield (
            f"{waiting}: with wait_for_all, this node does not become DC without it; if it does not come back, and is"
            " off: cluster quorum force-start"
        )
    elif has_votes:
        yield f"{waiting}: without it there is a DC after {format_duration(machines.election.start_wait_ms())}"
    else:
        yield (
            f"{waiting}: without it there is no quorum, and nothing starts here; if it does not come back, and is off:"
            " cluster quorum force-start"
        )


def _unled(machines: Machines) -> Iterator[str]:
    """That resources run on a remote node which hears no node that could be DC, as after a shutdown of all others."""
    state = machines.state
    is_alone = state.node in state.remotes and state.membership.near <= {
        *state.remotes,
        state.electorate.network_arbiter,
    }
    if is_alone and machines.stop_all.is_needed():
        policy = properties(state.log.cib).no_quorum_policy
        yield (
            f"{state.node} is a remote node and hears no full node: nothing recovers the resources that still run here"
            f" (no-quorum-policy={policy}); start a full node, or stop hashelld here"
        )


def _foreign(machines: Machines, left_out: tuple[NodeId, ...]) -> Iterator[str]:
    """Which nodes cannot join because of their stores, timings, versions or keys.

    The DC's notice about a node that it has `left_out` already says that its daemon is too old.
    """
    state = machines.state
    for peer in sorted(state.membership.foreign):
        yield (
            f"{peer} belongs to another cluster than {state.node}, so nothing starts: on the node with the old store,"
            " stop hashelld, move hashelld.sqlite* out of its state directory, and start it again"
        )
    differing = filter(state.has_other_timings, sorted(state.membership.heard))
    yield from dict.fromkeys(_told_of_timings(machines, peer) for peer in differing)
    if too_old := sorted(filter(state.needs_upgrade, state.membership.heard.difference(left_out))):
        yield _told_of_versions(machines, too_old)
    for peer, address in state.membership.foreign_keys().items():
        yield (
            f"{peer} ({address}) uses another cluster key than this node, so they cannot talk to each other: copy the"
            " key file of a node that is in the cluster to the other one, and restart hashelld there"
        )


def _told_of_versions(machines: Machines, too_old: list[NodeId]) -> str:
    """The side without the DC is the one that cannot join."""
    dc, names = machines.role.heard, listed(too_old)
    if dc is None or dc in too_old:
        return refusal_text(machines.state.node, too_old)
    return f"{names} cannot join: hashelld is older than {OLDEST_VERSION} there; upgrade it, and restart it"


def _told_of_timings(machines: Machines, peer: NodeId) -> str:
    own, dc = machines.state.node, machines.role.heard
    is_outside = dc is not None and machines.state.has_other_timings(dc)
    return (
        f"{own if is_outside else peer} cannot join: its hashelld.toml has other timings than those that the daemon on"
        f" {dc or own} has read, in [cluster] or [watchdog]; to give all nodes one file, run on {dc or own}:"
        " cluster reconfigure FILE"
    )


def _disk_here(machines: Machines) -> AbstractSet[NodeId]:
    """The quorum disk, if it votes with the connected nodes: this DC has its vote, or a candidate would get it.

    Other nodes read the same disk as the DC that they hear; if they cannot read it, they believe the DC.
    """
    disk, state = machines.disk, machines.state
    if machines.role.dc is not None or machines.role.heard is None:
        return disk.held if machines.role.dc is not None else disk.likely
    arbiter = state.electorate.arbiter
    is_needed = not state.has_quorum(frozenset({state.node, *state.membership.heard}))
    is_here = is_needed or is_disk_answering(machines)
    return frozenset({NodeId(arbiter)}) if arbiter is not None and is_here else NOBODY


def _unpromised(machines: Machines, summary: Summary) -> Iterator[Notice]:
    """Which nodes are not taken over without fencing. With fencing, they are among the nodes that cannot be fenced."""
    state = machines.state
    values = properties(state.log.cib)
    if values.has_fencing or values.is_in_maintenance:
        return
    for node, why in summary.unpromised.items():
        yield Notice(NO_PROMISE, f"nothing starts while {node} is lost, because {why}; {way_out(node)}", node)


def _cut_off(nodes: tuple[NodeView, ...]) -> Iterator[str]:
    """Which lost nodes are cut off but may still run, and which connected nodes have no access."""
    for view in nodes:
        devices = " ".join(view.cut if view.unclean else view.closed)
        if devices and view.unclean:
            yield f"{view.node} is lost; {devices} only cut off its storage, the node itself may still run"
        elif devices and view.online:
            yield f"{view.node} has no access through {devices} yet: resources that need it are not started there"


def _survived(machines: Machines, fenced: tuple[Fenced, ...]) -> Iterator[str]:
    """Which devices said that a node is off when it was alive."""
    newest = {one.target: one for one in fenced if one.operation != "on"}
    for node, one in newest.items():
        if one.survived and one.survived == str(machines.state.incarnation_of(node)):
            yield f"{one.reason}: check which machine the device switches"
    yield from dict.fromkeys(one.unsafe for one in machines.fencer.distrust.all())


def _vain(nodes: tuple[NodeView, ...], summary: Summary) -> Iterator[Notice]:
    """Why the fencing of nodes has failed."""
    newest = {one.target: one for one in summary.fenced if one.operation != "on"}
    for view in nodes:
        tried = newest.get(view.node)
        is_wanted = view.unclean or (view.online and view.node in summary.to_fence)
        if is_wanted and tried is not None and not tried.ok:
            text = f"fencing of {view.node} failed ({tried.reason}); its resources are not started elsewhere"
            yield Notice(FENCING_FAILED, text, view.node)


def _link(machines: Machines, now: Millis, peer: NodeId) -> LinkStatus:
    membership = machines.state.membership
    heard_ms = membership.heard_ms(peer)
    incarnation = membership.incarnation(peer)
    presence = membership.presence(peer).value
    if machines.state.off_nodes.is_off(peer) and membership.presence(peer) is not Presence.ALIVE:
        presence = "left" if _left(machines, peer) else "off"
    elif machines.state.absences.left_running(peer) is not None and not membership.is_heard(peer):
        presence = "left"
    wall_offset_ms = membership.wall_offset_ms(peer)
    return LinkStatus(
        node=peer,
        presence=presence,
        silence_ms=now - heard_ms if heard_ms is not None else None,
        incarnation=str(incarnation) if incarnation != NO_INCARNATION else "",
        clock_ahead_ms=wall_offset_ms - machines.state.wall_offset_ms if wall_offset_ms is not None else 0,
        daemon_version=machines.checks.daemon_version(peer),
    )


def _left(machines: Machines, peer: NodeId) -> bool:
    applied = machines.state.log.applied
    return applied is not None and applied.off_by.get(peer) == "left"
