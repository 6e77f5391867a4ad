"""The imported cluster puts the address where keepalived's priorities would."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.shell.migration.keepalived.files import block, imported, instance, params, place, script, told


GOOD, BAD = "check-a=1", "check-a=0"
STORY = ((GOOD, GOOD), (BAD, GOOD), (BAD, BAD), (GOOD, BAD), (GOOD, GOOD), (BAD, GOOD), (GOOD, GOOD))
NEVER = "can never move anything"


def file(lines: str, weight: str = "0") -> str:
    return script("a", f"weight {weight}") + instance(
        f"{lines}; track_script {{ a }}", addresses="192.0.2.10; 192.0.2.11"
    )


def story(*texts: str) -> str:
    """The number of the node that has the address after each step; `-` if none has."""
    made, holder, found = imported(*texts), None, ""
    for attributes in STORY:
        holder = place(made, *attributes, holder=holder)
        found += holder[1] if holder else "-"
    return found


@pytest.mark.parametrize(
    ("first", "second", "weight", "expected"),
    [
        ("priority 101", "priority 100", "2", "1211121"),
        ("priority 110", "priority 100", "-20", "1211121"),
        ("priority 110", "priority 100", "0", "12-1121"),
        ("priority 150", "priority 100", "-20", "1111111"),
        ("priority 110", "priority 100", "-10", "1111111"),
        ("priority 100", "priority 90", "-200", "1221121"),
        ("priority 250", "priority 240", "20", "1211122"),
        ("priority 100", "priority 100; state MASTER", "2", "2221122"),
        ("priority 100; state MASTER", "priority 100", "2", "1221122"),
        ("priority 100", "priority 100", "2", "2221122"),
        ("nopreempt", "nopreempt", "0", "22-1122"),
        ("priority 255", "priority 100", "-200", "1111111"),
        ("state MASTER", "priority 100", "200", "1111111"),
        ("priority 110; nopreempt", "priority 100; nopreempt", "-20", "1111111"),
        ("priority 110; nopreempt", "priority 100; nopreempt", "0", "12-1122"),
        ("priority 110; nopreempt", "priority 100", "0", "12-1122"),
        ("priority 110; nopreempt; state MASTER", "priority 100; nopreempt", "0", "12-1121"),
        ("priority 110", "priority 100", "20 reverse", "1112111"),
        ("priority 110", "priority 100", "-20 reverse", "1112111"),
        ("priority 110", "priority 100", "0 reverse", "-112-1-"),
    ],
)
def test_the_address_follows_the_priorities(first: str, second: str, weight: str, expected: str):
    assert story(file(first, weight), file(second, weight)) == expected


@pytest.mark.parametrize(
    ("lines", "weight", "expected"),
    [
        ("state MASTER; priority 101", "2", "1211121"),
        ("state MASTER; priority 110", "-20", "1211121"),
        ("state MASTER; priority 110; nopreempt", "-5", "1211121"),
        ("state MASTER; priority 6", "-20", "1221121"),
        ("state MASTER; priority 100", "1", "1221122"),
        ("state BACKUP; priority 100", "-20", "1221122"),
    ],
)
def test_with_one_file_a_failed_check_moves_the_address_by_a_guess(lines: str, weight: str, expected: str):
    assert story(file(lines, weight)) == expected
    assert "for n2 is a guess" in told(imported(file(lines, weight)))


@pytest.mark.parametrize(
    ("first", "second", "weight", "is_useless"),
    [
        ("priority 150", "priority 100", "2", True),
        ("priority 110", "priority 100", "-10", True),
        ("priority 110", "priority 100", "-11", False),
        ("priority 255", "priority 100", "-200", True),
        ("priority 110; nopreempt", "priority 100; nopreempt", "-20", True),
        ("priority 110; nopreempt", "priority 100", "-20", False),
    ],
)
def test_a_weight_that_moves_nothing_is_named(first: str, second: str, weight: str, is_useless: bool):
    assert (NEVER in told(imported(file(first, weight), file(second, weight)))) is is_useless


def test_weights_that_move_the_address_together_are_of_use():
    both = script("a", "weight -30") + script("b", "weight -30")
    made = imported(*(both + instance(f"priority {each}; track_script {{; a; b; }}") for each in (150, 100)))
    assert NEVER not in told(made)
    assert place(made, "check-a=0 check-b=1", "check-a=1 check-b=1", holder="n1") == "n1"
    assert place(made, "check-a=0 check-b=0", "check-a=1 check-b=1", holder="n1") == "n2"


@pytest.mark.parametrize("weight", ["0", "20", "-20"])
def test_a_node_gets_the_address_only_after_its_first_check(weight: str):
    made = imported(file("priority 110", weight), file("priority 100", weight))
    assert place(made, "", GOOD, holder="n2") == "n2"


def grouped(priority: int, own: str, group: str, second: str = "") -> str:
    instances = instance(f"priority {priority}; {own}") + instance(
        f"priority {priority}; {second}", "two", "192.0.2.20"
    )
    return script("a", "weight -20") + instances + block("vrrp_sync_group all", f"group {{; one; two; }}; {group}")


TRACKS, WEIGHTS = "track_script { a }", "sync_group_tracking_weight"


@pytest.mark.parametrize(
    ("own", "group", "second", "expected"),
    [
        (TRACKS, "", TRACKS, "1111111"),
        (TRACKS, WEIGHTS, TRACKS, "1211121"),
        (TRACKS, WEIGHTS, "", "1111111"),
        ("", TRACKS, "", "1211121"),
        ("", "", "track_script { a weight 0 }", "12-1121"),
    ],
)
def test_weights_in_a_sync_group(own: str, group: str, second: str, expected: str):
    texts = [grouped(priority, own, group, second) for priority in (110, 100)]
    assert story(*texts) == expected
    assert (NEVER in told(imported(*texts))) is ("2" not in expected)


@pytest.mark.parametrize(("line", "delays"), [("preempt_delay 2.5", "n1=2.5"), ("nopreempt", "n1=never")])
def test_an_agent_holds_the_address_while_the_better_node_waits(line: str, delays: str):
    made = imported(file(f"priority 110; {line}", "-20"), file("priority 100", "-20"))
    assert params(made, "one-state", "n2")["preempt_delays"] == delays
    assert place(made, GOOD, f"{GOOD} one-state-holds=1", holder="n2") == "n2"
    assert place(made, GOOD, f"{GOOD} one-state-holds=0", holder="n2") == "n1"


def test_an_agent_adds_up_what_rules_cannot():
    offset = block("track_file offset", "file /run/offset; weight 2")
    made = imported(*(offset + instance(f"priority {each}; track_file {{ offset }}") for each in (110, 100)))
    assert params(made, "one-state")["track"] == "check-offset:2:file check-link-eth0:0:present"
    for points, node in (("-100", "n1"), ("-120", "n2"), ("-INFINITY", "n2")):
        assert place(made, f"one-state-points={points}", "one-state-points=0", holder="n1") == node


@pytest.mark.gate
@settings(max_examples=60, deadline=None)
@given(
    priorities=st.lists(st.sampled_from([1, 90, 100, 101, 110, 250, 254]), min_size=3, max_size=3),
    weights=st.lists(st.sampled_from([-253, -100, -10, -1, 0, 1, 10, 150]), min_size=1, max_size=4),
    steps=st.lists(st.integers(0, 2**12 - 1), min_size=1, max_size=4),
)
def test_the_best_priority_wins_and_an_equal_one_does_not_take_over(
    priorities: list[int], weights: list[int], steps: list[int]
):
    names = [f"c{at}" for at in range(len(weights))]
    scripts = "".join(script(name, f"weight {weight}") for name, weight in zip(names, weights, strict=True))
    tracks = block("track_script", "; ".join(names))
    made, holder = imported(*(scripts + instance(f"priority {each}; {tracks}") for each in priorities), nodes=3), None
    for bits in steps:
        results = [[bits >> (4 * node + at) & 1 for at in range(len(names))] for node in range(3)]
        effective = {
            f"n{node + 1}": max(1, min(254, base + sum(w for w, ok in zip(weights, own, strict=True) if ok == (w > 0))))
            for node, (base, own) in enumerate(zip(priorities, results, strict=True))
            if all(ok or weight for weight, ok in zip(weights, own, strict=True))
        }
        best = [node for node, priority in effective.items() if priority == max(effective.values())]
        allowed = [holder] if holder in best else best or [None]
        attributes = [" ".join(f"check-c{at}={ok}" for at, ok in enumerate(own)) for own in results]
        holder = place(made, *attributes, holder=holder)
        assert holder in allowed
