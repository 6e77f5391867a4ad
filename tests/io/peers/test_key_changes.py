"""A reload never cuts a node off from a peer that it hears. Each letter stands for a key."""

from __future__ import annotations

import pytest

from hashelld.io.peers.key_changes import REPORTS_MS, KeyChanges, Keys
from hashelld.io.peers.keys import derive
from hashelld.model.ids import NodeId


def keys(letters: str) -> Keys:
    return tuple(derive(letter.encode() * 32) for letter in letters)


def told(letters: str) -> dict[NodeId, tuple[str, ...]]:
    return {NodeId("n2"): tuple(key.fingerprint for key in keys(letters))}


@pytest.mark.parametrize(
    ("own", "peer", "file", "objection"),
    [
        ("a", "a", "ab", ""),
        ("ab", "ab", "ba", ""),
        ("a", "ab", "ba", ""),
        ("ba", "ba", "b", ""),
        ("ab", "ab", "a", ""),
        ("ab", "", "ba", ""),
        ("a", "a", "b", "is not accepted by n2"),
        ("ab", "a", "ba", "is not accepted by n2"),
        ("ba", "ab", "b", "still used for sending by n2"),
        ("ba", "", "b", "still used for sending by n2"),
    ],
)
def test_only_a_skipped_step_is_refused(own: str, peer: str, file: str, objection: str) -> None:
    """A peer that has not reported yet tells no keys. It sends with a."""
    changes = KeyChanges(keys(own), 600, lambda _: own.index(peer[:1] or "a"))
    changes.accepted = told(peer)
    changes.offer(0, keys(file))
    assert changes.take() == (None if objection else keys(file))
    assert not changes.overdue(REPORTS_MS - 1)
    assert objection in changes.overdue(REPORTS_MS)


def test_a_node_that_hears_nobody_takes_any_key() -> None:
    changes = KeyChanges(keys("a"), 600, lambda _: 0)
    changes.offer(0, keys("b"))
    assert changes.take() == keys("b")


def test_steps_that_come_faster_than_the_reports_are_taken_in_turn() -> None:
    changes = KeyChanges(keys("ab"), 600, lambda _: 0)
    changes.accepted = told("a")
    changes.offer(0, keys("ba"))
    changes.offer(1, keys("b"))
    assert changes.take() is None
    changes.accepted = told("ab")
    assert [changes.take(), changes.take(), changes.is_waiting] == [keys("ba"), keys("b"), False]
