"""Several ways to one node, and several jobs at once."""

from __future__ import annotations

import threading

import pytest

from hashell.cluster.ssh.at_once import watch_each
from hashell.cluster.ssh.ways import first_fitting
from hashell.errors import Refused


def test_the_first_way_that_fits_counts_and_else_the_first_refusal() -> None:
    tried = []

    def look(way: str) -> str:
        tried.append(way)
        if not way.startswith("right"):
            raise Refused(f"{way} is another machine")
        return way.upper()

    assert first_fitting(("name", "name", "right", "right too"), look) == "RIGHT"
    assert tried == ["name", "right"]
    with pytest.raises(Refused, match="name is another"):
        first_fitting(("name", "address"), look)


def test_results_keep_the_order_of_their_jobs() -> None:
    only_slow_is_left = threading.Event()

    def waiting_for(nodes: list[str]) -> None:
        if nodes == ["slow"]:
            only_slow_is_left.set()

    assert watch_each([("slow", lambda: only_slow_is_left.wait(60)), ("fast", lambda: 2)], waiting_for) == [True, 2]


def test_an_interrupt_does_not_wait_for_a_job() -> None:
    has_begun, may_end, has_ended = threading.Event(), threading.Event(), threading.Event()

    def job() -> None:
        has_begun.set()
        may_end.wait(60)
        has_ended.set()

    def interrupt(_nodes: list[str]) -> None:
        has_begun.wait(60)
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        watch_each([("node1", job)], interrupt)
    assert not has_ended.is_set()
    may_end.set()
