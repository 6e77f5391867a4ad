"""Ablation: a run without one of the core's guards, which the simulator has to find.

The product has no code for this. The tests remove a guard for one run: they replace a method of the simulated world
if that is enough (what a store returns, when the outbox sends), and otherwise a method of the core. Checkers that only
repeat a guard are silenced with it, so that the run finds the damage.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from enum import Enum
from types import ModuleType
from typing import Any, Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.core.attributes.own import OwnAttributes
from hashelld.core.consensus.disk_sectors import Sectors
from hashelld.core.dc.disk_wait import DiskWait
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.dc.notifications import Notifications
from hashelld.core.effects import Effect, Stored
from hashelld.core.events import MessageHeard
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.pills import Pills
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.lrm.attributes import Attributes
from hashelld.core.lrm.devices import StartedDevices
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.member import Member, is_cleanup
from hashelld.core.lrm.queues import OrderKey
from hashelld.core.message_checks import MessageChecks
from hashelld.core.node import Node
from hashelld.core.outbox import Outbox
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.state import NodeState
from hashelld.core.transitions import transition
from hashelld.model.action import Action
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Epoch, Incarnation, Millis, NodeId, ResourceId, Version
from hashelld.policy.history.migrations import Migrating
from hashelld.policy.ordering import collectives
from hashelld.policy.ordering.make_steps import Maker, under_way
from hashelld.policy.ordering.steps import BUSY, RUNNABLE, Step
from hashelld.policy.ordering.under_way import hold_back
from hashelld.policy.state.items import Item
from hashelld.policy.transition import choose_steps
from hashelld.wire.peer import BeatContent, Order
from hashelld.wire.sector import DiskHeader
from tests.sim.checks.checkers import Checkers
from tests.sim.checks.promises import Promises
from tests.sim.features.arbiters import unguarded as arbiters
from tests.sim.features.remote import unguarded as remote
from tests.sim.features.tickets.unguarded import WITHOUT_BOOTS, WITHOUT_EXPIRY, WITHOUT_OWN_STOPS, WITHOUT_PROMPT_STOPS
from tests.sim.machines.disk import Disk
from tests.sim.machines.qdisk import QuorumDisk, Round


class Guard(Enum):
    """A guard that keeps a cluster safe, and what happens without it."""

    VOTE_PERSISTENCE = "vote-persistence"
    """A daemon that starts has lost its promise and its vote."""
    EPOCH_CHECK = "epoch-check"
    """Orders of a deposed DC are carried out."""
    FENCE_BEFORE_TAKEOVER = "fence-before-takeover"
    """A lost node counts as off at once; no device is called."""
    QUORUM_GATE = "quorum-gate"
    """Any number of nodes is a quorum."""
    PERSIST_BEFORE_ACK = "persist-before-ack"
    """Messages and answers do not wait for the disk."""
    MESSAGE_DEADLINE = "message-deadline"
    """Old messages count, however late they arrive."""
    DISK_MEMORY = "disk-memory"
    """The quorum disk votes for a candidate that lacks entries that the disk vouched for."""
    DISK_PROMISE = "disk-promise"
    """The quorum disk vouches in spite of a higher promise."""
    DISK_WRITE_FIRST = "disk-write-first"
    """A node reads the others' sectors before it writes its own."""
    UNDER_WAY = "under-way"
    """The actions of a new plan do not wait for those under way."""
    BEHIND_UNDER_WAY = "behind-under-way"
    """Only actions directly after one under way wait for it, and not those after them."""
    BEHIND_DEMOTE = "behind-demote"
    """A demote waits for an action under way, but the stop and the promotion after it do not."""
    ONE_AGENT = "one-agent"
    """Operations of a resource do not wait for each other."""
    OWED_NOTIFICATIONS = "owed-notifications"
    """A new plan does not wait for the notifications of the old one."""
    PROBES_FIRST = "probes-first"
    """Resources stop while probes are under way on other nodes."""
    PROBED_MAY_RUN = "probed-may-run"
    """While a resource is probed, it counts as unable to start."""
    AWAIT_JOIN = "await-join"
    """The DC plans as usual while a node has not joined yet, and its stops do not wait for that node's fencing."""
    DC_BY_JOIN = "dc-by-join"
    """A restarted daemon stops what it finds until it hears the heartbeat of a DC."""
    PAST_MIGRATION = "past-migration"
    """A live migration counts as failed when the daemon on its target has forgotten it."""
    GRANT_EXPIRY = "grant-expiry"
    """The grant of a ticket counts until somebody revokes it."""
    GRANT_WITHOUT_DC = "grant-without-dc"
    """Only a DC stops what needs a ticket that has ended."""
    GRANT_WHILE_WAITING = "grant-while-waiting"
    """While a new DC waits for a node, it keeps resources running whose ticket has ended."""
    GRANT_OUTLIVES_SITE = "grant-outlives-site"
    """A grant in the log counts although every node has booted since."""
    KEPT_DEVICES = "kept-devices"
    """A restarted daemon has forgotten which fencing devices are started."""
    KEPT_ATTRIBUTES = "kept-attributes"
    """A restarted daemon has forgotten its transient attributes."""
    ARBITER_LOG_FIRST = "arbiter-log-first"
    """A new arbiter gets its vote whether or not it has the log."""
    DISK_READY_FIRST = "disk-ready-first"
    """A new quorum disk gets its vote whether or not the nodes write to it."""
    NODES_REMOVE_ARBITER = "nodes-remove-arbiter"
    """One entry may remove an arbiter or a disk, and name a tie-breaker."""
    ARBITER_BY_FILE = "arbiter-by-file"
    """Only the log says that a node is an arbiter."""
    REMOTE_NEVER_DC = "remote-never-dc"
    """A remote node is in the electorate, with no votes."""
    REMOTE_ACCOUNTED = "remote-accounted"
    """A DC takes a remote node that it does not hear for off."""
    REMOTE_WAITS = "remote-waits"
    """A remote node applies no-quorum-policy while a full node claims, or waits for the quorum disk."""
    REMOTE_STOPS = "remote-stops"
    """A remote node waits with every full node that it hears, also with one that has a DC."""
    OLDER_DAEMONS = "older-daemons"
    """A daemon that lacks a feature which the log uses takes part like any other."""
    PILL_READER = "pill-reader"
    """A poison pill counts for every node, whether its sbd runs or not."""
    OWN_CLUSTER = "own-cluster"
    """The heartbeats of a node of another cluster count like any others."""
    HELD_WRITES = "held-writes"
    """What agents write for a node whose daemon is away is lost."""


Replacement = tuple[type | ModuleType, str, Callable[..., Any] | property]
"""A class or module, the name of its method or function, and the replacement."""

BEGUN_WITHOUT: Final = "order.unguarded"
"""In the trace: an order that the guard would have refused."""

_load = Disk.load
_reason = MessageChecks._reason
_on_order = Member.on_order
_read_one = QuorumDisk._read_one
_pump = Lrm._pump
_is_possible = Maker.is_possible
_view = ClusterNodes.view


def _load_without_vote(disk: Disk, token: str) -> Stored:
    disk.content.promised, disk.content.voted = 0, None
    return _load(disk, token)


def _reason_of_any_epoch(inbox: MessageChecks, now: Millis, event: MessageHeard) -> str | None:
    reason = _reason(inbox, now, event)
    return None if reason == "older epoch" and isinstance(event.envelope.body, Order) else reason


def _on_order_of_any_epoch(member: Member, now: Millis, peer: NodeId, epoch: Epoch, call: int, action: Action) -> None:
    """Like the method that it replaces, but for orders of any DC."""
    state, lrm = member._state, member._lrm
    is_guarded = (epoch, peer) == (member.joined, member.dc) or member.joined == NO_EPOCH
    if is_guarded or action.node != state.node or is_cleanup(action):
        _on_order(member, now, peer, epoch, call, action)
        return
    state.note(BEGUN_WITHOUT, action=action.label, epoch=str(epoch))
    member.on_outcomes(now, lrm.on_order(now, now + state.wall_offset_ms, OrderKey(epoch, call), action))


def _request_that_succeeds(
    stonith: Fencer,
    now: Millis,
    cib: Cib,
    target: NodeId,
    incarnation: Incarnation,
    operation: str,
    *rest: object,
    **more: object,
) -> list[Effect | FencingDone]:
    del stonith, now, cib, rest, more
    return [FencingDone(target=target, incarnation=incarnation, operation=operation, ok=True, device="nobody")]


def _always(state: NodeState, names: frozenset[NodeId]) -> bool:
    del state, names
    return True


def _feed_at_once(outbox: Outbox, effects: list[Effect]) -> list[Effect]:
    del outbox
    return effects


def _nothing_held(outbox: Outbox, token: int) -> list[Effect]:
    del outbox, token
    return []


def _reason_of_any_age(inbox: MessageChecks, now: Millis, event: MessageHeard) -> str | None:
    reason = _reason(inbox, now, event)
    return _reason(inbox, now, msgspec.structs.replace(event, beat_sent_ms=now)) if reason == "stale" else reason


def _nothing_vouched(sectors: Sectors) -> Version:
    del sectors
    return NO_VERSION


def _nothing_promised(sectors: Sectors) -> int:
    del sectors
    return 0


def _writes_last(disk: QuorumDisk, found: Round) -> bool:
    """Only when all sectors are read."""
    return not found.is_written and len(found.sectors) == len(disk.names)


def _read_as_if_written(disk: QuorumDisk, found: Round, header: DiskHeader) -> None:
    """The node's own sector already looks as if it was written."""
    _read_one(disk, found, header)
    if found.asked.sector is not None and found.asked.place in found.sectors:
        found.sectors[found.asked.place] = found.asked.sector


def _holds_nothing_back(kept: dict[int, Step], before: dict[int, set[int]]) -> bool:
    del before
    busy = [index for index, step in kept.items() if step.flags & BUSY]
    for index in busy:
        kept.pop(index).flags &= ~RUNNABLE
    return bool(busy)


def _holds_next_back(kept: dict[int, Step], before: dict[int, set[int]]) -> bool:
    busy = {index for index, step in kept.items() if step.flags & BUSY}
    for index in [index for index in kept if index in busy or busy & before[index]]:
        kept.pop(index).flags &= ~RUNNABLE
    return bool(busy)


def _holds_back_until_demote(kept: dict[int, Step], before: dict[int, set[int]]) -> bool:
    demotes = {i for i, step in kept.items() if step.task == ("demoted" if step.is_pseudo else "demote")}
    return hold_back(kept, {index: firsts - demotes for index, firsts in before.items()})


def _pump_at_once(lrm: Lrm, now: Millis, wall_ms: int, resource: ResourceId) -> None:
    lrm._queue(resource).run = None
    _pump(lrm, now, wall_ms, resource)


def _none_unfinished(notifications: Notifications) -> tuple[()]:
    del notifications
    return ()


def _all_prompt(actions: tuple[Action, ...], unlock: list[list[int]]) -> frozenset[int]:
    del unlock
    return frozenset(range(len(actions)))


def _is_possible_unless_probed(maker: Maker, item: Item, task: str, node: int | None) -> bool:
    is_probed = "monitor" in under_way(maker.situation, item).values()
    return _is_possible(maker, item, task, node) and not (is_probed and task == "start")


def _view_without_waiting(nodes: ClusterNodes, *given: Any, **named: Any) -> ClusterView:
    return msgspec.structs.replace(_view(nodes, *given, **named), may_start=True)


def _due_at_once(no_quorum: NoQuorum) -> Millis | None:
    return None if no_quorum.is_applied else no_quorum._machines.role.missed_ms


def _never(*asked: object) -> bool:
    del asked
    return False


def _silent(*said: object) -> None:
    del said


REPLACED: Final[dict[Guard, tuple[Replacement, ...]]] = {
    Guard.VOTE_PERSISTENCE: ((Disk, "load", _load_without_vote),),
    Guard.EPOCH_CHECK: (
        (MessageChecks, "_reason", _reason_of_any_epoch),
        (Member, "on_order", _on_order_of_any_epoch),
    ),
    Guard.FENCE_BEFORE_TAKEOVER: (
        (Fencer, "request", _request_that_succeeds),
        (Promises, "_is_true", _silent),
    ),
    Guard.QUORUM_GATE: ((NodeState, "has_quorum", _always),),
    Guard.PERSIST_BEFORE_ACK: (
        (Outbox, "feed", _feed_at_once),
        (Outbox, "on_persisted", _nothing_held),
        (Checkers, "keeps_word", _silent),
    ),
    Guard.MESSAGE_DEADLINE: ((MessageChecks, "_reason", _reason_of_any_age),),
    Guard.DISK_MEMORY: ((Sectors, "newest_vouched", _nothing_vouched),),
    Guard.DISK_PROMISE: ((Sectors, "promised", _nothing_promised),),
    Guard.DISK_WRITE_FIRST: (
        (QuorumDisk, "_writes_now", _writes_last),
        (QuorumDisk, "_read_one", _read_as_if_written),
    ),
    Guard.UNDER_WAY: ((choose_steps, "hold_back", _holds_nothing_back),),
    Guard.BEHIND_UNDER_WAY: (
        (choose_steps, "hold_back", _holds_next_back),
        (collectives, "_order_successors", _silent),  # It puts a promotion directly after the demote.
    ),
    Guard.BEHIND_DEMOTE: (
        (choose_steps, "hold_back", _holds_back_until_demote),
        (transition.TransitionRun, "heed", _silent),  # It holds the stop back, too.
    ),
    Guard.ONE_AGENT: ((Lrm, "_pump", _pump_at_once),),
    Guard.OWED_NOTIFICATIONS: ((Notifications, "unfinished", _none_unfinished),),
    Guard.PROBES_FIRST: ((transition, "_prompt_restarts", _all_prompt),),
    Guard.PROBED_MAY_RUN: (
        (Maker, "is_possible", _is_possible_unless_probed),
        (transition, "_prompt_restarts", _all_prompt),  # It holds the needless stops back.
    ),
    Guard.AWAIT_JOIN: ((ClusterNodes, "view", _view_without_waiting), (choose_steps, "put_fencing_first", _silent)),
    Guard.DC_BY_JOIN: ((Node, "_on_joined", _silent), (NoQuorum, "_due_ms", _due_at_once)),
    Guard.PAST_MIGRATION: ((Migrating, "_is_own", property(_never)),),
    Guard.ARBITER_LOG_FIRST: arbiters.LOG_FIRST,
    Guard.DISK_READY_FIRST: arbiters.DISK_FIRST,
    Guard.NODES_REMOVE_ARBITER: arbiters.NODES_REMOVE,
    Guard.ARBITER_BY_FILE: arbiters.BY_FILE,
    Guard.REMOTE_NEVER_DC: remote.NEVER_DC,
    Guard.REMOTE_ACCOUNTED: remote.ACCOUNTED,
    Guard.REMOTE_WAITS: ((NoQuorum, "is_deciding", property(_never)),),
    Guard.REMOTE_STOPS: ((NoQuorum, "is_deciding", property(lambda _: True)),),
    Guard.OLDER_DAEMONS: ((NodeState, "needs_upgrade", lambda *_: frozenset()),),
    Guard.PILL_READER: ((Pills, "objection", lambda *_: ""),),
    Guard.OWN_CLUSTER: ((BeatContent, "is_foreign_to", lambda *_: False),),
    Guard.GRANT_EXPIRY: WITHOUT_EXPIRY,
    Guard.GRANT_WITHOUT_DC: WITHOUT_OWN_STOPS,
    Guard.GRANT_WHILE_WAITING: WITHOUT_PROMPT_STOPS,
    Guard.GRANT_OUTLIVES_SITE: WITHOUT_BOOTS,
    Guard.KEPT_DEVICES: ((StartedDevices, "__contains__", _never),),
    Guard.KEPT_ATTRIBUTES: ((Attributes, "restore", _silent),),
    Guard.HELD_WRITES: ((OwnAttributes, "write_late", _silent),),
}
REMOVED: list[Guard] = []
"""The guards that are removed now."""


@contextmanager
def without(guard: Guard | None) -> Iterator[None]:
    """Remove a guard from all nodes of this process for a while."""
    if guard is None:
        yield
        return
    REMOVED.append(guard)
    try:
        with without_disk_wait(), _replacing(*REPLACED[guard]):
            yield
    finally:
        REMOVED.remove(guard)


def without_disk_wait() -> AbstractContextManager[None]:
    """Let plans begin at once. The wait is no guard, and must not hide that one is missing."""
    return _replacing((DiskWait, "on_plan", lambda *_, **__: None))


@contextmanager
def _replacing(*replaced: tuple[type | ModuleType, str, object]) -> Iterator[None]:
    kept = [(owner, name, owner.__dict__[name]) for owner, name, _ in replaced]
    for owner, name, method in replaced:
        setattr(owner, name, method)
    try:
        yield
    finally:
        for owner, name, method in kept:
            setattr(owner, name, method)
