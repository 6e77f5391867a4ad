"""Which partitions keep running: every row of the table in tests/cases/arbitration for the schemes of hashelld."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.takeover.votes import Decision, holds_most, judge
from hashelld.wire.log import DISK, LOWEST, Electorate
from tests.takeover.matrix import DISK_SCHEME, FENCED, PING, TIE_BREAKER, UNFENCED, Row, rows


ARBITER = NodeId(DISK + "uuid")


def electorate_of(row: Row) -> Electorate:
    """The electorate of a scheme; with more than two nodes `two_node` is a plain majority."""
    names = {NodeId(str(number)): 1 for number in range(1, int(row["nodes"]) + 1)}
    is_pair = row["scheme"] in (UNFENCED, FENCED, PING) and len(names) == 2
    order = (LOWEST,) if row["scheme"] == TIE_BREAKER else ()
    arbiter = ARBITER if row["scheme"] == DISK_SCHEME else None
    return Electorate(votes={}, two_node=is_pair, tie_order=order, arbiter=arbiter).with_votes(names)


def arbiter_choice(row: Row, parts: list[str]) -> str:
    """The partition that gets the arbiter's vote: the largest that reaches it (of equal ones the first), or none."""
    seeing = parts[1:] if row["context"].startswith("side of node 1") else parts
    if row["scheme"] != DISK_SCHEME or row["context"].startswith("nobody"):
        return ""
    return max(seeing, key=len, default="")


def is_qualified(row: Row, electorate: Electorate, part: str) -> bool:
    """Does this partition reach the ping node? One with more than half of the votes need not."""
    is_cut_off = row["context"].startswith("nobody") or (row["context"].startswith("side of node 1") and "1" in part)
    return row["scheme"] != PING or not is_cut_off or holds_most(electorate, frozenset(map(NodeId, part)))


def survivors(row: Row) -> list[str]:
    """The partitions that keep running: by quorum, or by a claim, which without fencing always succeeds (UNSAFE).

    With fencing the table assumes that node 1 fences first, since it has no delay.
    """
    electorate = electorate_of(row)
    parts = [part for part in row["live_partitions"].split("|") if is_qualified(row, electorate, part)]
    voting = {part: [*part, ARBITER] if part == arbiter_choice(row, parts) else [*part] for part in parts}
    decisions = {part: judge(electorate, frozenset(map(NodeId, voting[part]))).decision for part in parts}
    claims = [part for part in parts if decisions[part] is Decision.CLAIM]
    winners = claims if row["scheme"] == UNFENCED else claims[:1]
    return [part for part in parts if decisions[part] is Decision.QUORUM or part in winners]


def test_the_table_is_complete() -> None:
    assert len(rows()) == 180
    assert {row["scheme"] for row in rows()} == {"majority", UNFENCED, FENCED, TIE_BREAKER, PING, DISK_SCHEME}


@pytest.mark.parametrize("row", rows(), ids=lambda row: f"{row['scheme']} {row['live_partitions']} {row['context']}")
def test_the_surviving_partitions_match_the_table(row: Row) -> None:
    found = survivors(row)
    assert ("+".join(found) or "-") == row["survivors"]
    assert (len(found) > 1) is (row["remark"] == "SPLIT-BRAIN")
