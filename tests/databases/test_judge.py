"""The judge of a day finds lost rows and two primaries, and measures how long the client waited."""

from __future__ import annotations

import pytest

from tests.databases.judge import Broken, Server, Write, check_rows, is_whole, longest_wait, rivals


NODES = ("a", "b", "c")
WRITES = [Write(1, 10.0), Write(2, 10.5), Write(5, 17.5), Write(6, 18.0), Write(7, 20.0)]
STANDBY = Server()


def writer(members: str, feeds: str = "", *, is_ready: bool = True) -> Server:
    return Server(frozenset(members), frozenset(feeds), is_ready)


@pytest.mark.parametrize("lost", [1, 5, 7])
def test_a_lost_row_is_found(lost: int) -> None:
    with pytest.raises(Broken, match=rf"rows are missing on b: {lost} \(1 in all\)"):
        check_rows(WRITES, {1, 2, 3, 4, 5, 6, 7} - {lost}, "b")


def test_an_empty_table_is_told_briefly() -> None:
    with pytest.raises(Broken, match=r": 0, 1, .*, 9 … \(500 in all\)"):
        check_rows([Write(row, row) for row in range(500)], set(), "a")


@pytest.mark.parametrize("unanswered", [set(), {3}, {3, 4, 8}])
def test_a_row_without_an_answer_may_be_there_or_not(unanswered: set[int]) -> None:
    check_rows(WRITES, {1, 2, 5, 6, 7} | unanswered, "a")


@pytest.mark.parametrize(
    ("servers", "found"),
    [
        ({"a": writer("a", "bc"), "b": STANDBY, "c": STANDBY}, []),
        ({"a": writer("a"), "b": writer("b", "c"), "c": STANDBY}, [("a", "b")]),
        ({"a": writer("abc"), "b": writer("bc"), "c": writer("bc")}, []),  # a has not noticed yet that it is cut off.
        ({"a": writer("a"), "b": writer("bc"), "c": writer("bc")}, [("a", "b"), ("a", "c")]),
    ],
)
def test_two_primaries_are_found(servers: dict[str, Server], found: list[tuple[str, str]]) -> None:
    assert rivals(servers) == found


@pytest.mark.parametrize(
    ("servers", "is_well"),
    [
        ({"a": writer("a", "bc"), "b": STANDBY, "c": STANDBY}, True),
        ({"a": writer("a", "b"), "b": STANDBY, "c": STANDBY}, False),
        ({"a": writer("a", "bc"), "b": STANDBY}, False),
        ({"a": writer("a", "bc"), "b": writer("b", "ac"), "c": STANDBY}, False),
        (dict.fromkeys(NODES, STANDBY), False),
        (dict.fromkeys(NODES, writer("abc")), True),
        ({"a": writer("abc"), "b": writer("abc"), "c": writer("abc", is_ready=False)}, False),
    ],
)
def test_a_database_is_whole_when_every_server_replicates(servers: dict[str, Server], is_well: bool) -> None:
    assert is_whole(servers, NODES) == is_well


@pytest.mark.parametrize(("since", "wait"), [(0.0, 7.0), (12.0, 7.0), (17.5, 2.0), (20.0, 0.0)])
def test_a_wait_counts_from_the_last_acknowledgement_before_it(since: float, wait: float) -> None:
    assert longest_wait(WRITES, since) == wait
