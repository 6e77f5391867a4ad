"""What the old cluster's stores know of primaries (hashelld-safety(7), A lost primary is held).

A backup from before a failover has the best score on the lost primary. Without the hold, that would be promoted.

A restore has no present values of agents. So it leaves out the saved bans and holds, names the other saved values, and
leaves the cluster in maintenance.

The backup's own holds are not restored, nor those of a store that is older than the backup.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

import msgspec

from hashell.cluster.backup import scripts
from hashell.cluster.backup.contents import Backup
from hashell.cluster.backup.survey import Machine
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.planning.holds import Hold, holds_in
from hashelld.cib.agents_values import usual_writer
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.holds import marks_of, with_marks
from hashelld.cib.values import values_of, with_values
from hashelld.io.stored.copies import last_state
from hashelld.model.resource import Primitive
from hashelld.wire.log import Checkpoint


_STORES_TRIED: Final = 5
"""Each interrupted restore may have left an empty store before the one of the old cluster."""


Read = Callable[[str | None, Script], Answer]
"""Runs a script that only reads, at the place of a machine."""


class OldCluster(msgspec.Struct, frozen=True):
    """What the stores tell."""

    cib: Cib = msgspec.field(default_factory=Cib)
    """The newest configuration; empty if no store has one that is as new as the backup."""
    unread: tuple[str, ...] = ()
    """A sentence for each store that cannot be read."""

    def applied_to(self, saved: Cib) -> Cib:
        """The saved configuration with the holds and last primaries, and what the agents of those clones wrote."""
        marks = {key: mark for key, mark in marks_of(self.cib).items() if isinstance(saved.find(key[0]), Primitive)}
        names = {name for name, _ in marks}
        edits = []
        if marks:
            for node in saved.nodes:
                old = self.cib.node(node.id)
                values = {**dict.fromkeys(values_of(node)), **(values_of(old) if old else {})}
                of_agents = {name: value for name, value in values.items() if usual_writer(node, name) in names}
                edits.append(Put(with_values(node, of_agents)))
        return with_marks(apply(saved, tuple(edits)), marks)

    def holds(self, saved: Cib) -> tuple[Hold, ...]:
        """Those that the restored cluster gets."""
        return tuple(holds_in(self.applied_to(saved)))


class _Found(msgspec.Struct, frozen=True):
    state: Checkpoint
    changed_ms: int


def old_cluster(backup: Backup, machines: Mapping[str, Machine], read: Read) -> OldCluster:
    """Read the stores, also those that an interrupted restore has set aside. None of them is needed."""
    states: list[_Found] = []
    unread = []
    for name, machine in machines.items():
        for folder in machine.states:
            try:
                if found := _state_in(backup, machine, folder, read):
                    states.append(found)
            except ValueError as failure:
                unread.append(f"The store of {name} cannot be read ({failure}), so holds that only it has are lost.")
    # Versions can be compared only within one founding, and each restore is a new one.
    last = max(states, key=lambda one: one.changed_ms, default=None)
    alike = (one.state for one in states if last and one.state.cluster == last.state.cluster)
    newest = max(alike, key=lambda state: state.version, default=None)
    return OldCluster(newest.cib if newest else Cib(), tuple(unread))


def _state_in(backup: Backup, machine: Machine, folder: str, read: Read) -> _Found | None:
    """The latest store with resources, unless the backup knows better. A daemon that runs is of the new cluster."""
    first = 2 if machine.has_daemon and folder == machine.states[0] else 1
    for number in range(first, first + _STORES_TRIED):
        answer = read(machine.place, scripts.reading_store(folder, number))
        if answer.code != 0:
            raise ValueError(answer.error)
        if not answer.has("database"):
            break
        state, changed_ms = last_state(answer.data("database"), answer.data("wal"))
        if state is not None and state.cib.resources:
            is_current = changed_ms >= backup.made_ms or str(state.version) == backup.version
            return _Found(state, changed_ms) if is_current else None
    return None
