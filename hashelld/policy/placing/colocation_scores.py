"""How colocations change node scores.

The dependent follows its primary ("this with"). The primary takes its dependents' preferences into account ("with
this"), multiplied by the constraint's score.
"""

from __future__ import annotations

from math import floor
from typing import Final

from hashelld.model.score import INFINITY, Score, add
from hashelld.policy.placing.read_colocations import rank
from hashelld.policy.state.items import UNAME, ColocationPair, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.state.table import Table


_UNUSABLE: Final = -100 * INFINITY
"""Marks a node while preferences are added: with `only_positive`, its score would have become negative."""
_REPEATS_IN_PLAN: Final = 200_000
_REPEATS_LEAST: Final = 100
"""A dependent's preferences count once for each path of colocations that leads to it, as in Pacemaker. Among n
resources that all keep apart there are 2^n paths. So each colocation follows only its share of the paths that lead
somewhere for a second time."""


class Colocations:
    """The colocations of each item in the order in which they apply, and their effect on scores."""

    def __init__(self, situation: Situation) -> None:
        self._situation = situation
        self._this_with: dict[int, list[ColocationPair]] = {}
        self._with_this: dict[int, list[ColocationPair]] = {}
        self._values: dict[str, list[str | None]] = {}
        self._usable = [node.is_usable for node in situation.nodes]
        self.count = len(situation.nodes)
        ties = sum(len(item.ties_of) for item in situation.items)
        self._share = max(_REPEATS_LEAST, _REPEATS_IN_PLAN // max(1, ties))
        self._depth = self._repeats = 0
        self._reached: set[int] = set()
        self.may_have_cut = False
        """Did a search follow so many paths that its share, which depends on all colocations, may have ended it?"""

    def refresh(self) -> None:
        """Look again at which nodes are usable: placing a connection changes that of its remote node."""
        self._usable = [node.is_usable for node in self._situation.nodes]

    def forget(self, *items: Item) -> None:
        """Forget what was gathered for these items: they have new colocations."""
        for item in items:
            self._this_with.pop(item.index, None)
            self._with_this.pop(item.index, None)

    # -- The colocations of an item

    def this_with(self, item: Item) -> list[ColocationPair]:
        """The colocations in which the item is the dependent, also through the group or clone that it belongs to."""
        found = self._this_with.get(item.index)
        if found is None:
            found = self._gather(item, item, as_dependent=True)
            found.sort(key=lambda tie: rank(tie.primary))
            self._this_with[item.index] = found
        return found

    def with_this(self, item: Item) -> list[ColocationPair]:
        """The colocations in which the item is the primary, also through the group or clone that it belongs to."""
        found = self._with_this.get(item.index)
        if found is None:
            found = self._gather(item, item, as_dependent=False)
            found.sort(key=lambda tie: rank(tie.dependent))
            self._with_this[item.index] = found
        return found

    def _gather(self, item: Item, asking: Item, *, as_dependent: bool) -> list[ColocationPair]:
        own = item.ties_with if as_dependent else item.ties_of
        if item.kind is Kind.GROUP:
            return self._of_group(item, asking, own, as_dependent=as_dependent)
        found = list(own)
        if item is not asking:  # A clone or bundle, for one of its instances.
            return found
        parent = item.parent
        if item.kind is not Kind.PRIMITIVE or parent is None:
            return found
        if parent.kind is Kind.BUNDLE and not item.is_bundle_container:
            return found  # A bundle's colocations apply to its containers; the other parts follow them.
        return found + self._gather(parent, item, as_dependent=as_dependent)

    def _of_group(
        self, group: Item, asking: Item, own: list[ColocationPair], *, as_dependent: bool
    ) -> list[ColocationPair]:
        """A group's colocations apply to its first member (as dependent) or its last (as primary)."""
        if asking is not group and asking is not group.children[0 if as_dependent else -1]:
            return self._behind_unmanaged(group, asking) if as_dependent else []
        found = list(own)
        if group.parent is not None:
            found += self._gather(group.parent, asking, as_dependent=as_dependent)
        if group.is_collocated:
            for member in group.children:
                if member is not asking:
                    ties = member.ties_with if as_dependent else member.ties_of
                    found += [tie for tie in ties if tie.is_explicit]
        return found

    def _behind_unmanaged(self, group: Item, member: Item) -> list[ColocationPair]:
        earlier = group.children[: group.children.index(member)]
        if all(each.is_managed for each in earlier):
            return []
        return [tie for tie in group.ties_with if tie.score >= INFINITY]

    def for_role(self, instance: Item) -> list[ColocationPair]:
        """The colocations that decide the role of a placed instance; inside a bundle, also those of the bundle."""
        found = self.this_with(instance)
        clone = instance.clone
        if clone is None or clone.parent is None or clone.parent.kind is not Kind.BUNDLE:
            return found
        return [*found, *clone.parent.ties_with]

    def host_of(self, node: int) -> int | None:
        """The node where the container of a guest node will run; None for other nodes."""
        connection = self._situation.nodes[node].connection
        container = None if connection is None else connection.container
        return None if container is None else container.home

    def seat_of(self, item: Item, node: int) -> int:
        """The node that counts for colocations: for a resource inside a bundle, the host of its container."""
        host = self.host_of(node) if item.is_isolated else None
        return node if host is None else host

    # -- The dependent follows its primary

    def any_usable(self, table: Table) -> bool:
        """Is there a usable node with a score that is not negative?"""
        if not table.scores:
            return table.default is not None and table.default >= 0 and any(self._usable)
        return any(usable and table.score(node) >= 0 for node, usable in enumerate(self._usable))

    def value(self, node: int, tie: ColocationPair) -> str | None:
        """The node's value of the colocation's node attribute."""
        return self.attribute(node, tie.attribute)

    def attribute(self, node: int, name: str) -> str | None:
        """A node's attribute in lower case."""
        values = self._values.get(name)
        if values is None:
            found = [state.id if name == UNAME else state.attributes.get(name) for state in self._situation.nodes]
            values = self._values[name] = [None if value is None else value.lower() for value in found]
        return values[node]

    def matching(self, node: int, tie: ColocationPair) -> list[int]:
        """The nodes with the same value of the colocation's node attribute."""
        if tie.attribute == UNAME:
            return [node]
        value = self.value(node, tie)
        return [at for at in range(self.count) if self.value(at, tie) == value]

    def follow(self, dependent: Item, tie: ColocationPair, primary: Item, home: int | None) -> None:
        """Change the dependent's scores now that the primary is placed on `home` (None: on no node)."""
        work = dependent.table.copy()
        if home is None:
            if tie.score < 0:
                return
            work.shift_all(-tie.score)
        else:
            matching = self.matching(home, tie)
            if tie.score < INFINITY:
                for node in matching:
                    work.shift(node, tie.score)
            else:
                keep_on(work, matching)
        if tie.is_mandatory or self.any_usable(work):
            dependent.table = work
            if self._situation.ledger is not None:
                self._note(dependent, tie, primary, home)

    def _note(self, dependent: Item, tie: ColocationPair, primary: Item, home: int | None) -> None:
        tell = self._situation.tell
        if home is None:
            tell(dependent, f"{primary.id} runs nowhere", None, -tie.score)
        elif tie.score >= INFINITY:
            matching = self.matching(home, tie)
            for node in range(self.count):
                if node not in matching:
                    tell(dependent, f"must run with {primary.id}", node, -INFINITY)
        else:
            tell(dependent, f"colocation {tie.id} with {primary.id}", home, tie.score)

    # -- The primary heeds its dependents

    def add_preferences(self, primary: Item, tie: ColocationPair, *, only_positive: bool = False) -> None:
        """Add a dependent's preferences to the table of the primary."""
        if not has_influence(tie, tie.primary):
            return
        before = primary.table
        after = self.with_preferences(
            before, tie.dependent, tie, tie.score / INFINITY, is_optional=True, only_positive=only_positive
        )
        primary.table = after
        if self._situation.ledger is not None and after is not before:
            for node in range(self.count):
                change = after.score(node) - before.score(node)
                if change and after.allows(node):
                    self._situation.tell(primary, f"for {tie.dependent.id}", node, change)

    def with_preferences(
        self,
        table: Table,
        source: Item,
        tie: ColocationPair,
        factor: float,
        *,
        is_optional: bool,
        only_positive: bool = False,
        makes_room: bool = False,
        is_upward: bool = False,
    ) -> Table:
        """The table with the preferences of `source` and its dependents added.

        The table stays the same if no usable node would be left (`is_optional`), or if `source` is being added already.
        `makes_room`: a primary moves away for a dependent that avoids it and can run on one node only. `is_upward`:
        `source` is a primary, and its own primaries come next instead of its dependents.
        """
        if source.is_merging or not self._may_reach(source):
            return table
        source.is_merging = True
        self._depth += 1
        try:
            if source.kind is Kind.GROUP:
                return self.with_preferences(
                    table,
                    source.children[0],
                    tie,
                    factor,
                    is_optional=is_optional,
                    only_positive=only_positive,
                    makes_room=makes_room,
                    is_upward=is_upward,
                )
            if tie.score < 0:
                makes_room = tie.has_influence and tie.primary.stickiness < -tie.score
            skips = factor < 0 and not (makes_room and self._is_bound(tie.dependent))
            work = self._added(table, source, tie, factor, skips=skips, only_positive=only_positive)
            if is_upward and factor > 0:
                self._give_up_unusable(work)
            if self.any_usable(work):
                for further in self.this_with(source) if is_upward else self.with_this(source):
                    if is_upward or has_influence(further, further.primary):
                        work = self.with_preferences(
                            work,
                            further.primary if is_upward else further.dependent,
                            further,
                            factor * further.score / INFINITY,
                            is_optional=True,
                            only_positive=only_positive,
                            makes_room=makes_room,
                            is_upward=is_upward,
                        )
            elif is_optional:
                return table
            if only_positive:
                _unmark(work)
            return work
        finally:
            source.is_merging = False
            self._depth -= 1

    def _may_reach(self, source: Item) -> bool:
        """May the search that is under way take this item, perhaps once more?"""
        if not self._depth:
            self._reached, self._repeats = set(), 0
        if source.index in self._reached:
            self._repeats += 1
            self.may_have_cut |= self._repeats > _REPEATS_LEAST
            return self._repeats <= self._share
        self._reached.add(source.index)
        return True

    def _added(
        self, table: Table, source: Item, tie: ColocationPair, factor: float, *, skips: bool, only_positive: bool
    ) -> Table:
        theirs = self._preferences(source, tie)
        work = table.copy()
        if tie.attribute != UNAME:
            for node, best in self._best_by_attribute(theirs, tie.attribute).items():
                before = work.scores.get(node, work.default)
                if before is not None:
                    work.scores[node] = _weighted(before, best, factor, skips=skips, only_positive=only_positive)
            return work
        elsewhere = -INFINITY if theirs.default is None else theirs.default
        if not elsewhere:
            for node, best in theirs.scores.items():
                before = work.scores.get(node, work.default)
                if before is not None and best:
                    work.scores[node] = _weighted(before, best, factor, skips=skips, only_positive=only_positive)
            return work
        for node in theirs.scores.keys() | work.scores.keys():
            before = work.scores.get(node, work.default)
            if before is not None:
                best = theirs.score(node)
                work.scores[node] = _weighted(before, best, factor, skips=skips, only_positive=only_positive)
        if work.default is not None:
            work.default = _weighted(work.default, elsewhere, factor, skips=skips, only_positive=only_positive)
        return work

    def _give_up_unusable(self, work: Table) -> None:
        """Ban unusable nodes, because no primary can run there. This matters when the present node is compared."""
        for node, is_usable in enumerate(self._usable):
            if not is_usable and work.allows(node):
                work.set(node, -INFINITY)

    def _preferences(self, source: Item, tie: ColocationPair) -> Table:
        """The scores of the source. A later group member that a constraint names also has the group's locations."""
        own = source.table
        if not tie.is_explicit or tie.dependent is not source or source.parent is None:
            return own
        group = source.parent
        if group.kind is not Kind.GROUP or group.children[0] is source:
            return own
        both = own.copy()
        for node, score in group.table.scores.items():
            both.shift(node, score)
        return both

    def _is_bound(self, dependent: Item) -> bool:
        """Can it run on exactly one node?"""
        theirs = dependent.table
        return sum(theirs.score(node) >= 0 for node in range(self.count)) == 1

    def _best_by_attribute(self, theirs: Table, attribute: str) -> dict[int, Score]:
        """For each node, the dependent's best score on the usable nodes with the same attribute value."""
        values = [self.attribute(node, attribute) for node in range(self.count)]
        best: dict[str | None, Score] = {}
        for node, value in enumerate(values):
            if self._usable[node]:
                best[value] = max(best.get(value, -INFINITY), theirs.score(node))
        return {node: best.get(value, -INFINITY) for node, value in enumerate(values)}


def has_influence(tie: ColocationPair, primary: Item) -> bool:
    """Does the primary take the dependent's preferences into account? While it is not active, it always does.

    A healthy container does not move for its connection, because the connection can move without an interruption.
    """
    dependent = tie.dependent
    is_of_bundle = dependent.is_remote_connection and dependent.parent is not None
    if is_of_bundle and not primary.is_failed and len(primary.active) == 1:
        return False
    if primary.is_promotable and tie.primary_stage is not Stage.PROMOTED and _is_pinned(dependent):
        return False  # The node scores of a clone count for its promotion, so the pin would move the primary.
    return tie.has_influence or not primary.is_active()


def _is_pinned(dependent: Item) -> bool:
    """Does it, or what runs with it, have to stay on its node because a probe has failed on another?"""
    found, pending = {dependent}, [dependent]
    while pending:
        item = pending.pop()
        following = {*item.children, *(tie.dependent for tie in item.ties_of)} - found
        found |= following
        pending += following
    return any(item.suspected_on for item in found)


def keep_on(table: Table, nodes: list[int]) -> None:
    """Set every node except these to -INFINITY."""
    kept = {node: table.score(node) for node in nodes if table.allows(node)}
    table.scores = {**dict.fromkeys(table.scores, -INFINITY), **kept}
    table.default = None if table.default is None else -INFINITY


def applies_to(tie: ColocationPair, dependent: Item, primary: Item) -> str:
    """What a colocation decides at this point: `location`, `role`, or nothing (an empty text)."""
    if not primary.is_assigned:
        return ""
    if _is_about_role(tie, dependent):
        return "role"
    return "location" if not dependent.is_assigned and _are_roles_met(tie, dependent, primary) else ""


def applies_in_advance(tie: ColocationPair, dependent: Item, primary: Item) -> bool:
    """Would the colocation decide where the dependent runs if the primary were placed?"""
    return not _is_about_role(tie, dependent) and _are_roles_met(tie, dependent, primary)


def _is_about_role(tie: ColocationPair, dependent: Item) -> bool:
    """Does the colocation decide the role of an instance that has a node already?"""
    bearer, clone = _bearer_of_role(dependent), dependent.clone
    is_promotable = clone is not None and clone.is_promotable
    return tie.dependent_stage >= Stage.UNPROMOTED and is_promotable and bearer.is_assigned


def _are_roles_met(tie: ColocationPair, dependent: Item, primary: Item) -> bool:
    dependent_next, primary_next = _bearer_of_role(dependent).next, _bearer_of_role(primary).next
    return tie.dependent_stage in {Stage.UNKNOWN, dependent_next} and tie.primary_stage in {Stage.UNKNOWN, primary_next}


def _bearer_of_role(item: Item) -> Item:
    return item.parent if item.parent is not None and item.parent.kind is Kind.GROUP else item


def _weighted(before: Score, theirs: Score, factor: float, *, skips: bool, only_positive: bool) -> Score:
    """A node's score with a weighted preference added. It is rounded half away from zero, but never to zero."""
    if not theirs or before == _UNUSABLE or (skips and theirs < 0):
        return before
    product = factor * theirs
    delta = floor(product + 0.5) if product >= 0 else -floor(-product + 0.5)
    if not delta:
        delta = 1 if factor > 0 else -1
    after = add(before, max(-INFINITY, min(INFINITY, delta)))
    if only_positive and after < 0:
        if before > 0:
            return _UNUSABLE
        if before == 0:
            return before
    return after


def _unmark(table: Table) -> None:
    table.scores = {node: 1 if score == _UNUSABLE else score for node, score in table.scores.items()}
    if table.default == _UNUSABLE:
        table.default = 1
