"""Logs of earlier releases, in which the type `remote` meant nothing."""

from __future__ import annotations

from hashelld.cib.digest import digest
from hashelld.cib.edit import Put
from hashelld.core.consensus.remotes import changed_kind
from hashelld.core.log import advance
from hashelld.core.quorum.upgrades import in_use
from hashelld.model.ids import NO_VERSION, Epoch, NodeId, Version
from hashelld.wire.features import REMOTE_NODES
from hashelld.wire.log import Author, Change, Checkpoint, Commit, Electorate, Entry, Founding, is_newer
from tests.build import configuration


PAIR = Electorate(votes={NodeId("n1"): 1, NodeId("n2"): 1}, two_node=True)


def after(*changes: Change) -> Checkpoint:
    state = None
    for serial, change in enumerate(changes, start=1):
        version = Version(Epoch(1, NodeId("n1")), serial)
        state = advance(state, Entry(version=version, change=change, previous="", document=digest(()), at_ms=0))
    assert state is not None
    return state


def test_the_type_alone_makes_no_node_a_remote_member() -> None:
    founding = Founding("c", PAIR, configuration("node n1\nnode n2"))
    edits = tuple(map(Put, configuration("node n2:remote\nnode far:remote").objects))
    state = after(founding, Commit(id="old", author=Author(user="root"), edits=edits, base=NO_VERSION))
    assert (state.remotes, state.members, in_use(state), is_newer(founding)) == ((), PAIR.votes, frozenset(), False)
    assert changed_kind(state, state.cib, state.cib) is None
    assert changed_kind(state, state.cib, configuration("node n1\nnode n2\nnode far")) is None


def test_a_founding_with_a_remote_node_keeps_older_daemons_out() -> None:
    founding = Founding("c", PAIR, configuration("node n1\nnode n2\nnode far:remote"))
    assert (in_use(after(founding)), is_newer(founding)) == ({REMOTE_NODES}, True)
