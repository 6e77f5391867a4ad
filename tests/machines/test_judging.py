"""The lab notices what the stories forbid."""

from __future__ import annotations

import io

import pytest

from tests.machines.lab import Lab
from tests.machines.timeline import Power, Timeline
from tests.machines.writer import Ack, Writer, longest_wait_s


def lab_after(*reports: str) -> Lab:
    """A lab without machines that has heard these lines of the service, each after its machine's name."""
    timeline = Timeline(io.StringIO())
    for report in reports:
        machine, _, line = report.partition(" ")
        timeline.reported(machine, f"{line}\r\n")
    return Lab([], timeline, Writer(timeline))


def test_one_copy_after_the_other_is_fine():
    lab = lab_after("node1 a started", "node1 a runs", "node1 a stopped", "node2 b started", "node2 b runs")
    lab.judge()
    lab.assert_stopped_in_order()
    with pytest.raises(AssertionError, match="restarted"):
        lab.assert_undisturbed()


def test_a_paused_copy_that_goes_on_has_run_twice():
    lab = lab_after("node1 a started", "node2 b started", "node2 b runs", "node1 a runs")
    with pytest.raises(AssertionError, match=r"ran twice: node1 from .* and node2 from"):
        lab.judge()


def test_a_service_that_lost_its_disk_before_its_end_is_a_failure():
    lab = lab_after("node1 a started", "node1 a stopped /srv/data")
    with pytest.raises(AssertionError, match="lost /srv/data before it had stopped"):
        lab.judge()


def test_a_killed_copy_has_not_stopped_in_order():
    lab = lab_after("node1 a started", "node1 a runs", "node2 b started")
    with pytest.raises(AssertionError, match="killed"):
        lab.assert_stopped_in_order()


def test_half_a_line_before_a_reset_does_not_hide_the_next_start():
    lab = lab_after("node1 0a0a0a0a started", "node1 0a0a0a0a ru1b1b1b1b started", "node1 1b1b1b1b runs")
    assert len(lab.timeline.copies()) == 2


def test_the_resets_of_one_reboot_count_once():
    lab = lab_after()
    for machine in ("node1", "node1", "node2"):
        lab.timeline.happened(machine, Power.RESET)
    assert lab.power() == [("node1", Power.RESET), ("node2", Power.RESET)]


def test_a_wait_counts_for_the_story_in_which_it_ends():
    acks = [Ack(1, 0.0, "node1"), Ack(2, 30.0, "node2"), Ack(3, 31.0, "node2"), Ack(4, 36.0, "node1")]
    assert longest_wait_s(acks, 0.0) == 30.0
    assert longest_wait_s(acks, 32.0) == 5.0
