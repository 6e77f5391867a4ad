"""Stores who is the primary of a clone, and who is held (hashelld-safety(7), A lost primary is held).

- A promotion is ordered only when a quorum has stored its node as the primary, and the hold of the one that was lost.
- A node leaves only when its clean demotion is stored: its history goes with it.
- No plan is made while such a commit waits for its acknowledgement. It would probe a node that is about to be held.

The DC keeps the holds in every commit except a release. An instance that is known to be running on a held node is
stopped. A node that boots without quorum does not probe such a clone.
"""

from __future__ import annotations

from collections.abc import Collection

from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.holds import LOST, OPTION, holding, marks_of, with_holds_of, with_marks, without_scores
from hashelld.cib.resources import effective_agent
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.state import NodeState
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.databases import PGSQL
from hashelld.model.ids import NO_VERSION, Millis, NodeId
from hashelld.policy.placing.succession import after_starts, with_unrated
from hashelld.policy.primaries import as_reported, before_promotion, promoted_by
from hashelld.wire.log import BY_TOOL, FOR_RESOURCE, Author, Commit, Entry


class Holds:
    """The part of one DC. Its commits count as those of agents, so no shell takes them for a user's."""

    def __init__(self, state: NodeState, nodes: ClusterNodes, lrm: Lrm) -> None:
        self._state, self._nodes, self._lrm = state, nodes, lrm
        self._awaited = NO_VERSION
        self._held: dict[int, list[tuple[str, NodeId]]] = {}
        """The holds that each commit under way begins, by its serial."""
        self._unused: set[tuple[str, NodeId]] = set()
        """The marks for promotions that were not ordered yet."""
        self._waiting: dict[int, Action] = {}

    @property
    def is_storing(self) -> bool:
        """Is a commit under way for which plans and promotions wait?"""
        return self._state.log.acknowledged < self._awaited

    def store(self, now: Millis, promoted: tuple[str, NodeId] | None = None) -> bool:
        """Bring the marks up to date, perhaps for a promotion. Returns whether a quorum has them."""
        state, cib = self._state, self._state.log.cib
        if not self.is_storing and (holding(cib) or marks_of(cib)):
            self._unused.intersection_update(marks_of(cib))
            view = self._nodes.view(now, now + state.wall_offset_ms, self._lrm.status(), is_leaving=state.is_leaving)
            wanted = as_reported(cib, tuple(map(self._nodes.orders.shown, view.nodes)), self._unused)
            if promoted is not None:
                self._unused |= {promoted}.difference(marks_of(wanted))
                wanted = before_promotion(wanted, *promoted)
            self._commit(now, wanted)
        return not self.is_storing

    def on_plan(self, now: Millis, actions: Collection[Action]) -> None:
        """Take back the marks for promotions that are no longer planned, and the scores of standbys that start."""
        cib = self._state.log.cib
        if self._unused and (dropped := self._unused.difference(promoted_by(cib, one) for one in actions)):
            self._commit(now, with_marks(cib, {key: one for key, one in marks_of(cib).items() if key not in dropped}))
        for name in holding(cib):
            tail = self._state.log.tail
            if tail is not None and (wanted := after_starts(tail.cib, name, actions)) is not tail.cib:
                self._order(now, wanted, name, [])

    def delays(self, now: Millis, index: int, action: Action) -> bool:
        """Does an action have to wait for a commit? Then `take_ready` returns it later."""
        promoted = promoted_by(self._state.log.cib, action)
        if promoted is None and action.kind is not ActionKind.SHUTDOWN:
            return False
        if any(one.action.label == action.label for one in self._nodes.orders) or self.store(now, promoted):
            self._unused -= {promoted}
            return False
        self._waiting[index] = action
        return True

    def take_ready(self) -> tuple[int, Action] | None:
        """An action whose commit is acknowledged, with its index."""
        return self._waiting.popitem() if self._waiting and not self.is_storing else None

    def drop(self) -> None:
        """The transition is abandoned."""
        self._waiting.clear()

    def on_acknowledged(self, entry: Entry) -> bool:
        """Is it one of these commits, and may the transition go on? A held instance that runs has to stop first."""
        held = self._held.pop(entry.version.serial, None)
        for name, node in held or ():
            self._state.note("primary.held", resource=name, peer=node)
        return held is not None and not any(self._may_run(*key) for key in held)

    def _may_run(self, name: str, node: NodeId) -> bool:
        """The agent pgsql stops its server in a demotion, so the promotion need not wait for its stop."""
        cib = self._state.log.cib
        agent = effective_agent(cib, cib.find(name))
        return self._nodes.is_there(node) and (agent is None or agent.type != PGSQL)

    def _commit(self, now: Millis, wanted: Cib) -> None:
        log = self._state.log
        if wanted is log.cib or wanted == log.cib:
            return
        assert log.tail is not None
        before, after = marks_of(log.cib), marks_of(wanted)
        if log.tail.cib is not log.cib and marks_of(log.tail.cib) != before:  # A release or a rename is under way.
            self._awaited = log.version
            return
        changed = sorted(key for key in {*before, *after} if before.get(key) != after.get(key))
        held = [key for key in changed if after.get(key) == LOST]
        wanted = with_holds_of(wanted, log.tail.cib)
        for key in held:  # The old score says that the node has the newest data.
            wanted = with_unrated(without_scores(wanted, *key), key[0], [node.id for node in wanted.nodes])
        self._order(now, wanted, changed[0][0] if changed else OPTION, held)

    def _order(self, now: Millis, wanted: Cib, name: str, held: list[tuple[str, NodeId]]) -> None:
        state, log = self._state, self._state.log
        assert log.tail is not None
        commit = Commit(
            id=f"{BY_TOOL}{OPTION}-{state.epoch.number}-{log.version.serial}{FOR_RESOURCE}{name}",
            author=Author(user="hashelld", node=state.node, command=OPTION),
            edits=difference(log.tail.cib, wanted),
            base=log.version,
        )
        self._awaited = self._nodes.replication.order(commit, now + state.wall_offset_ms)
        self._held[self._awaited.serial] = held
