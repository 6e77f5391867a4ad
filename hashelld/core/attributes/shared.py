"""The transient attributes of all nodes, as the agents of this node read and write them.

- Each attribute lives on its own node. Reads and writes go there, so a write that has returned is seen by every later
  read on any node, with or without a DC.
- A write for a node that is away is held by all connected nodes, which deliver it when the node is back. Until then,
  that node and this one do not join each other, so that no plan sees the value from before (hashelld-safety(7),
  Attributes last as long as services).
- Of a node that is away, reads see what the DC has reported last.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from functools import partial
from typing import Final, TypeAlias

import msgspec

from hashelld.core.attributes.own import ATTRIBUTES_MAX, OwnAttributes, counted_up, flaw_of
from hashelld.core.attributes.questions import Questions
from hashelld.core.dc.role import DcRole
from hashelld.core.effects import KeepAttributes
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.member import Goodbye, Member
from hashelld.core.lrm.queues import LrmOutput
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.attributes import AttributeAnswer, KeptAttributes, ReadAttribute, Reading, Write, WriteAttribute
from hashelld.wire.client import SetAttribute


REMEMBERED_WRITES_MAX: Final = 256

Written: TypeAlias = Callable[[str], None]
"""What follows a write; it gets the reason of a refusal, or nothing."""
Read: TypeAlias = Callable[[Millis, dict[NodeId, Reading]], None]


class SharedAttributes:
    """One node's part in the transient attributes of the cluster."""

    def __init__(self, state: NodeState, lrm: Lrm, member: Member, role: DcRole, kept: KeptAttributes | None) -> None:
        self._state = state
        self._lrm = lrm
        self._member = member
        self._role = role
        self.own = OwnAttributes(state, lrm, self._report, kept)
        self.questions = Questions(state)
        self._held = {} if kept is None else {node: dict(writes) for node, writes in kept.held.items()}
        self._held_changes = 0
        self._delivering: set[tuple[NodeId, str]] = set()
        self._done: deque[tuple[NodeId, int]] = deque(maxlen=REMEMBERED_WRITES_MAX)
        """The newest writes of peers, by ticket. One that is repeated must not undo what was written since."""
        self._kept: tuple[int, int, int] | None = None

    def _report(self, now: Millis, outcomes: list[LrmOutput]) -> None:
        if self._role.dc is not None:
            self._role.dc.controller.on_own(now, [*outcomes])
        else:
            self._member.on_outcomes(now, [*outcomes])

    # -- agents of this node

    def read(self, now: Millis, nodes: Iterable[NodeId], name: str, then: Read) -> None:
        """Read an attribute of these nodes."""
        wanted = tuple(nodes)

        def answered(later: Millis, answers: dict[NodeId, AttributeAnswer]) -> None:
            then(later, {one: answers[one].reading if one in answers else self._known(one, name) for one in wanted})

        self.questions.ask(now, wanted, ReadAttribute(0, name), answered)

    def _known(self, node: NodeId, name: str) -> Reading:
        """What this node knows of an attribute without asking."""
        if node == self._state.node:
            return self.own.read(name)
        held = self._held.get(node, {}).get(name)
        if held is not None:
            return Reading(None if held.is_private else held.change.value, held.change.value, is_known=True)
        value = next((view.status.attributes.get(name) for view in self._role.picture if view.node == node), None)
        return Reading(value, value, is_known=value is not None)

    def write(self, now: Millis, change: SetAttribute, then: Written, *, is_private: bool) -> None:
        """Change an attribute of any node."""
        state = self._state
        if change.node == state.node:
            then(self.own.write(now, change, is_private=is_private))
        elif flaw := flaw_of(counted_up(change, None)):
            then(flaw)
        else:
            write = Write(change, is_private, state.incarnation_of(change.node).counter, now + state.wall_offset_ms)
            self.questions.ask(now, (change.node,), WriteAttribute(0, write), partial(self._written, write, then))

    def _written(self, write: Write, then: Written, now: Millis, answers: dict[NodeId, AttributeAnswer]) -> None:
        node = write.change.node
        if node in answers:
            then(answers[node].refusal)
            return
        # Several nodes will deliver it, so it must not add anything by then.
        change = counted_up(write.change, self._known(node, write.change.name).newest)
        write = msgspec.structs.replace(write, change=change)
        if refusal := self._hold(write):
            then(refusal)
        else:
            others = self._state.membership.heard - {node}
            self.questions.ask(now, others, WriteAttribute(0, write, is_late=True), lambda _now, _answers: then(""))

    # -- peers

    def on_message(self, now: Millis, peer: NodeId, message: ReadAttribute | WriteAttribute | AttributeAnswer) -> None:
        """A peer asks or answers."""
        match message:
            case AttributeAnswer():
                self.questions.on_answer(now, peer, message)
            case ReadAttribute(ticket=ticket, name=name):
                self._state.send(peer, AttributeAnswer(ticket, self.own.read(name)))
            case WriteAttribute(ticket=ticket):
                refusal = "" if (peer, ticket) in self._done else self._take(now, peer, message)
                if not refusal:
                    self._done.append((peer, ticket))
                self._state.send(peer, AttributeAnswer(ticket, refusal=refusal))

    def _take(self, now: Millis, peer: NodeId, message: WriteAttribute) -> str:
        write = msgspec.structs.replace(message.write, at_ms=self._state.own_wall_ms(peer, message.write.at_ms))
        if write.change.node != self._state.node:
            return flaw_of(write.change) or self._hold(write)
        if message.is_late:
            self.own.write_late(now, write)
            return ""
        return self.own.write(now, write.change, is_private=write.is_private)

    # -- nodes that are away

    def holds_for(self, node: NodeId) -> bool:
        """Has this node yet to deliver a write to that one?"""
        return node in self._held

    def _hold(self, write: Write) -> str:
        node, name = write.change.node, write.change.name
        if node not in self._state.configured:
            return f"no node '{node}' in this cluster"
        held = self._held.setdefault(node, {})
        if name not in held and len(held) >= ATTRIBUTES_MAX:
            return f"{ATTRIBUTES_MAX} transient attributes are set already"
        held[name] = write
        self._held_changes += 1
        if self._role.dc is not None:
            self._role.dc.nodes.on_not_joined(node)
        return ""

    def _deliver(self, now: Millis, node: NodeId) -> None:
        if node not in self._state.configured:
            del self._held[node]
            self._held_changes += 1
        elif self._state.membership.is_heard(node):
            for name, write in self._held[node].items():
                if (node, name) not in self._delivering:
                    self._delivering.add((node, name))
                    message = WriteAttribute(0, write, is_late=True)
                    self.questions.ask(now, (node,), message, partial(self._delivered, write))

    def _delivered(self, write: Write, _now: Millis, answers: dict[NodeId, AttributeAnswer]) -> None:
        node, name = write.change.node, write.change.name
        self._delivering.discard((node, name))
        if answers and self._held.get(node, {}).get(name) == write:
            del self._held[node][name]
            if not self._held[node]:
                del self._held[node]
            self._held_changes += 1

    # -- time

    def on_time(self, now: Millis) -> None:
        """Repeat messages, and deliver what is held. Call it before this node joins or plans."""
        self.questions.on_time(now)
        for node in list(self._held):
            self._deliver(now, node)
        self.own.on_off(now, self._state.off_nodes.outlived(self._state.node))

    def keep(self, *, is_serving: Callable[[], bool]) -> None:
        """Have what has changed noted for the next daemon; or nothing, if this one ends without services."""
        state = self._state
        is_ending = self._member.goodbye is Goodbye.GRANTED
        changes = (self.own.since, self._lrm.transient.changes, self._held_changes)
        if is_ending and not is_serving() and not state.off_nodes.is_in_maintenance(state.node):
            state.emit(KeepAttributes(None))
        elif changes != self._kept:
            self._kept = changes
            held = {node: dict(writes) for node, writes in self._held.items()}
            state.emit(KeepAttributes(msgspec.structs.replace(self._lrm.transient.kept(self.own.since), held=held)))
