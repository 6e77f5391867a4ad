"""The effect of failures: on-fail, failed stops, and return codes that ban a resource."""

from __future__ import annotations

import pytest

from hashelld.policy.history.on_fail import on_fail_of
from hashelld.policy.state.expand import expand
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from tests.build import cluster
from tests.policy.history.build import DUMMY, FENCED, HEAD, node, places, read_alone, result, seen


@pytest.mark.parametrize(
    ("operation", "on_fail", "fencing", "expected"),
    [
        ("monitor", "", "no", "restart"),
        ("stop", "", "no", "block"),
        ("stop", "", "yes", "fence"),
        ("stop", "standby", "yes", "fence"),
        ("monitor", "fence", "no", "stop"),
        ("monitor", "fence", "yes", "fence"),
        ("monitor", "migrate", "no", "ban"),
        ("monitor", "nothing", "no", "ignore"),
        ("monitor", "nonsense", "no", "restart"),
        ("monitor", "demote", "no", "restart"),
        ("monitor", "restart-container", "no", "restart"),
    ],
)
def test_the_default_and_the_configured_on_fail(operation: str, on_fail: str, fencing: str, expected: str):
    interval = "10s" if operation == "monitor" else "0"
    written = f"on-fail={on_fail}" if on_fail else ""
    text = f"cluster nodes=n1 fencing={fencing}\n  primitive a {DUMMY} op {operation} interval={interval} {written}"
    found = expand(cluster(text))
    assert on_fail_of(found, found.by_id["a"], operation, 10_000 if operation == "monitor" else 0) == expected


def test_demote_takes_on_fail_from_the_monitor_of_the_promoted_role():
    text = f"cluster nodes=n1\n  primitive a {DUMMY} op monitor interval=9s role=Promoted on-fail={{}}"
    for word, expected in (("standby", "standby"), ("demote", "restart")):
        found = expand(cluster(text.format(word)))
        assert on_fail_of(found, found.by_id["a"], "demote", 0) == expected


def with_on_fail(word: str) -> Situation:
    text = f"cluster nodes=n1,n2 fencing=yes\n  primitive a {DUMMY} op monitor interval=10s on-fail={word}"
    return seen(f"{text}\nactive a on n1\nfailed a monitor on n1")


def test_on_fail_ignore_counts_as_success():
    item = with_on_fail("ignore").by_id["a"]
    assert (item.is_failed, item.is_failure_ignored, item.stage) == (False, True, Stage.STARTED)


def test_on_fail_block_blocks_the_resource():
    item = with_on_fail("block").by_id["a"]
    assert (item.is_blocked, item.is_managed, item.is_failed) == (True, False, True)
    assert not item.is_recovering


def test_on_fail_stop_keeps_it_stopped():
    item = with_on_fail("stop").by_id["a"]
    assert item.target is Stage.STOPPED
    assert item.banned_everywhere == "monitor failed on n1: error"
    assert item.stays_stopped == "monitor failed on n1: error, on-fail stop"


def test_on_fail_standby_and_fence_affect_the_node():
    found = with_on_fail("standby")
    assert node(found, "n1").is_standby
    found = with_on_fail("fence")
    assert node(found, "n1").is_unclean
    assert found.by_id["a"].is_failed


def test_on_fail_ban_bans_the_resource_from_that_node():
    assert list(with_on_fail("ban").by_id["a"].bans) == [0]


def test_on_fail_demote_demotes_the_resource():
    found = seen(f"""
cluster nodes=n1,n2
  primitive a {DUMMY} op monitor interval=10s role=Promoted on-fail=demote
  clone c a meta promotable=true
active a on n1 watched=no
did a promote on n1
failed a monitor on n1
""")
    item = found.by_id["a:0"]
    assert (item.stage, item.is_failed, item.is_recovering) == (Stage.PROMOTED, True, False)
    assert list(item.forced_demotes) == [0]


def test_a_failure_on_a_node_that_will_be_fenced_needs_no_action():
    found = seen(f"{FENCED}\nactive a on n1\nfailed a stop on n1\nnode n1 unclean")
    assert not found.by_id["a"].is_failed
    assert places(found, "a") == {"n1": Stage.STARTED}


def test_on_pacemaker_a_failed_stop_fences_the_node_or_blocks_the_resource():
    found = seen(f"{FENCED.replace('fencing=yes', 'fencing=yes pacemaker=yes')}\nactive a on n1\nfailed a stop on n1")
    assert node(found, "n1").fence_reason == "stop of a failed there"
    assert 0 in found.by_id["a"].bans
    found = seen(f"{HEAD}\nactive a on n1\nfailed a stop on n1")
    assert found.by_id["a"].is_blocked


@pytest.mark.parametrize(("rc", "banned"), [(5, True), (6, True), (1, False)])
def test_some_return_codes_ban_the_resource_from_the_node(rc: int, banned: bool):
    _, item = read_alone(result("start", 1, rc))
    assert (0 in item.bans, item.banned_everywhere) == (banned, "")


def test_an_unsupported_monitor_does_not_ban_the_resource():
    _, item = read_alone(result("start", 1), result("monitor", 2, 3, 10_000))
    assert item.is_failed
    assert item.bans == {}


def test_a_failure_of_one_instance_bans_the_whole_clone():
    found = seen(f"cluster nodes=n1,n2\n  primitive a {DUMMY}\n  clone c a\nfailed a start on n2 rc=5")
    assert list(found.by_id["c"].bans) == [1]
