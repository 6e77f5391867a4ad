"""`resource failback RESOURCE auto|manual`, and its window."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hashell.configuration.failback_rules import DAY_MINUTES, Hours
from hashell.errors import HashellError, Refused
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.outcomes import Planned
from hashelld.cib.view import ClusterView, Stack
from hashelld.policy.plan import plan
from hashelld.policy.rules import Facts, holds, next_change_ms
from tests.shell.conftest import Run
from tests.shell.planning.failback.scene import APPS, BASE, DB, WEB, Cluster


HOUR_MS = 3_600_000
VIP = "primitive vip ocf:test:Dummy\n"


@pytest.fixture(autouse=True)
def zone(request: pytest.FixtureRequest) -> Iterator[None]:
    """The time zone of the machine. The cluster's clock begins at 08:00 UTC."""
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("TZ", getattr(request, "param", "UTC0"))
        time.tzset()
        yield
    time.tzset()


def shown(cluster: Cluster, *names: str) -> str:
    return " ".join(cluster.run(f"configure show {' '.join(names)}").text.replace("\\\n", "").split())


def test_with_auto_the_cluster_moves_it_back_with_what_must_run_with_it():
    members = APPS.replace("Dummy", "Dummy meta resource-stickiness=500", 1)
    cluster = Cluster(WEB + members + "colocation together inf: apps web\n")
    said = cluster.said("resource failback web auto")
    assert "resource-stickiness of cache is now 0 (it was 500)." in said
    assert "This also applies to apps" in said
    cluster.visit_standby("node1")
    assert cluster.places("web") == cluster.places("queue") == ["node1"]


@pytest.mark.parametrize("score", ["100", "5000", "inf"])
def test_with_manual_it_stays_until_the_failback(score: str):
    cluster = Cluster(WEB.replace("100:", f"{score}:"), BASE.replace("=1000", "=10"))
    cluster.run("resource failback web manual")
    cluster.visit_standby("node1")
    assert cluster.places("web") == ["node2"]
    cluster.run("failback")
    assert cluster.places("web") == ["node1"]


def test_manual_changes_nothing_if_the_stickiness_is_enough():
    assert Cluster(WEB).said("resource failback web manual").startswith("Nothing to change")


def test_auto_names_a_home_that_only_the_past_knew_and_manual_deletes_it():
    cluster = Cluster(APPS)
    cluster.visit_standby("node1")
    assert "apps-failback-home now prefers node1" in cluster.said("resource failback queue auto")
    assert cluster.places("cache") == ["node1"]
    cluster.run("resource failback apps manual")
    assert not cluster.client.cib.constraints


def test_the_cluster_wakes_up_in_the_window_and_manual_deletes_it():
    cluster = Cluster(WEB)
    before = cluster.client.cib
    cluster.run("resource failback web auto --between 23:30 04:00")
    assert "date spec hours=23 minutes=30-59 or date spec hours=0-3" in shown(cluster, "web")
    cluster.visit_standby("node1")
    assert cluster.places("web") == ["node2"]
    wake_ms = plan(cluster.session.view()).wake_ms
    assert wake_ms is not None
    assert wake_ms % (24 * HOUR_MS) == 23.5 * HOUR_MS
    cluster.client.pass_time(wake_ms - cluster.client.now_ms)
    cluster.client.settle()
    assert cluster.places("web") == ["node1"]
    cluster.run("resource failback web manual")
    assert cluster.client.cib == before


def test_a_second_window_replaces_the_first_and_manual_turns_it_round():
    cluster = Cluster(WEB)
    cluster.run("resource failback web --between 02:00 04:00")
    assert "only between 18:00 and 08:00" in cluster.said("resource failback web manual --between 8:00 18:00")
    assert shown(cluster, "web").count("rule") == 1
    assert "hours=18-23 or date spec hours=0-7" in shown(cluster, "web")


def test_manual_finds_a_window_that_was_written_out_and_read_again():
    first = Cluster(WEB)
    first.run("resource failback web auto --between 02:00 04:00")
    cluster = Cluster(first.run("configure show").text, base="")
    cluster.run("resource failback web manual")
    assert "rule" not in shown(cluster, "web")


def test_another_meta_attribute_does_not_get_into_the_window():
    cluster = Cluster(WEB)
    cluster.run("resource failback web auto --between 02:00 04:00")
    cluster.run("resource stop web")
    assert cluster.places("web") == []


@pytest.mark.parametrize("zone", ["IST-5:30"], indirect=True)
def test_the_hours_are_local_but_hashelld_reads_rules_in_utc():
    cluster = Cluster(WEB)
    assert "between 20:30 and 22:30 UTC" in cluster.said("resource failback web auto --between 02:00 04:00")
    assert "hours=20 minutes=30-59 or date spec hours=21 or" in shown(cluster, "web")


@pytest.mark.parametrize("zone", ["IST-5:30"], indirect=True)
def test_pacemaker_reads_local_hours_and_is_made_to_look_often_enough():
    cluster = Cluster(WEB)
    view = ClusterView(cib=cluster.client.cib, now_ms=cluster.client.now_ms).under(Stack.PACEMAKER)
    cluster.client.status = replace(cluster.client.status, view=view)
    before = cluster.client.cib
    assert "every 15min" in cluster.said("resource failback web auto --between 02:00 04:00")
    assert "hours=2-3" in shown(cluster, "web")
    assert "every 1min" in cluster.said("resource failback web auto --between 02:00 02:10")
    cluster.run("resource failback web manual")
    assert cluster.client.cib == before
    cluster.run("configure property cluster-recheck-interval=1h")
    with pytest.raises(Refused, match="could miss these hours"):
        cluster.run("resource failback web auto --between 02:00 02:10")


@pytest.mark.gate
@settings(max_examples=50, deadline=None)
@given(st.integers(0, DAY_MINUTES - 1), st.integers(1, DAY_MINUTES - 1))
def test_the_rule_holds_in_exactly_these_minutes(begin: int, length: int):
    rule = Hours(begin, (begin + length) % DAY_MINUTES).rule()
    inside = {(begin + minute) % DAY_MINUTES for minute in range(length)}
    assert {minute for minute in range(DAY_MINUTES) if holds(rule, Facts(minute * 60_000))} == inside
    before_ms = (DAY_MINUTES + begin) * 60_000 - 1000
    assert next_change_ms(rule, before_ms) == before_ms + 1000


def test_stickiness_cannot_hold_a_promoted_role_against_its_location():
    with pytest.raises(Refused, match="the location first decides"):
        Cluster(DB + "location first dbs role=Promoted 50: node1\n").run("resource failback dbs manual")


def test_a_resource_named_auto_is_moved_if_it_comes_first():
    cluster = Cluster(WEB.replace("web", "auto"))
    cluster.visit_standby("node1")
    assert cluster.said("resource failback auto").startswith("auto is back on node1")
    assert cluster.said("resource failback auto auto").startswith("auto goes back to its home by itself")


def test_a_pattern_stands_for_resources():
    cluster = Cluster(WEB)
    cluster.visit_standby("node1")
    assert cluster.said("resource failback 'w*'").startswith("web is back on node1")


def test_a_dry_run_shows_the_move_that_auto_causes():
    cluster = Cluster(WEB)
    cluster.visit_standby("node1")
    planned = cluster.run("resource failback web auto --dry-run")
    assert isinstance(planned, Planned)
    assert [one.to for one in planned.changes] == ["node1"]
    assert cluster.places("web") == ["node2"]


def test_the_rules_can_be_written_to_a_file(run: Run):
    assert run("configure", "location", "home", "web", "100:", "node1")[0] == 0
    assert run("resource", "failback", "web", "auto", "--between", "02:00", "04:00")[0] == 0
    assert "hours=2-3" in run("configure", "show", "web")[1]


@pytest.mark.parametrize(
    ("words", "told"),
    [
        ("auto", "auto comes last, after one resource"),
        ("web atuo", "no resource 'atuo'.*auto"),
        ("web vip auto", "takes one resource"),
        ("web auto --node node1", "no --node"),
        ("web auto 02:00 04:00", "need --between"),
        ("web auto --between 02:00", "'auto' is not a time of day"),
        ("web auto --between 25:00 04:00", "'25:00' is not a time of day"),
        ("web auto --between 00:00 24:00", "two different times"),
        ("--between 02:00 04:00", "one resource and two times"),
        ("--between", "one resource and two times"),
    ],
)
def test_wrong_words_are_explained(words: str, told: str):
    with pytest.raises(HashellError, match=told) as error:
        Cluster(WEB + VIP).run(f"resource failback {words}")
    assert error.value.exit_code == 2


@pytest.mark.parametrize(
    "zone",
    ["CET-1CEST,M3.5.0,M10.5.0/3", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "EST5EDT,M3.2.0,M11.1.0"],
    indirect=True,
)
@pytest.mark.parametrize(("words", "hours"), [("02:00 04:00", (2, 3)), ("23:00 01:00", (23, 0))])
def test_the_hours_stay_local_when_the_clocks_change(words: str, hours: tuple[int, ...]):
    first = Cluster(WEB)
    first.run(f"resource failback web auto --between {words}")
    assert "Nothing to change" in first.said(f"resource failback web auto --between {words}")
    cluster = Cluster(first.run("configure show").text, base="")
    (rule,) = (rule for one in cluster.client.cib.find("web").meta for rule in one.rules)
    start_s, day_s = cluster.client.now_ms // 1000, 86_400
    days = range(start_s, start_s + 9 * 365 * day_s, day_s)
    changes = [day for day in days if time.localtime(day).tm_gmtoff != time.localtime(day + day_s).tm_gmtoff]
    for day in (*changes[:2], *changes[-2:]):
        for at in range(day - day_s, day + 2 * day_s, 1800):
            assert holds(rule, Facts(at * 1000)) == (time.localtime(at).tm_hour in hours), time.ctime(at)
    cluster.run("resource failback web manual")
    assert "rule" not in shown(cluster, "web")


@pytest.mark.parametrize("zone", ["CET-1CEST,M3.5.0,M10.5.0/3"], indirect=True)
def test_the_rule_for_daylight_saving_time_is_shown_in_lines_that_can_be_read_again():
    cluster = Cluster(WEB)
    cluster.run("resource failback web auto --between 02:00 04:00")
    text = cluster.run("configure show web").text
    assert max(map(len, text.splitlines())) <= 160
    cib, found = read_cib(text)
    assert not found
    assert format_cib(cib).split() == text.split()
