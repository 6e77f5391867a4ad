"""A resource that fails again soon after each start is restarted after growing pauses, which hold up nothing else."""

from __future__ import annotations

from itertools import pairwise
from typing import Final

import pytest

from hashell.outcomes import Checked, Finding, StatusReport
from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.core.lrm.crash_loops import PROVEN_MS
from hashelld.model.ids import Millis, NodeId
from tests.sim.machines.agents import Process
from tests.sim.options.trial import DATABASE, WATCHED, Trial, web
from tests.sim.scenarios.steps import leave, say, status_of
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate

PROMPT_MS: Final = 2_000
"""A recovery that does not pause takes less."""
LONG_MS: Final = 16_000
"""The pause in which these tests act."""


class Loop(Trial):
    """A resource dies on `n2`, 300 ms after each start or promotion there."""

    def __init__(self, text: str = web(WATCHED), resource: str = "web", after: str = "start") -> None:
        super().__init__(text)
        self.resource, self._after = resource, after
        self.is_mended = False
        self.world.on_ended.append(self._doom)

    def _doom(self, node: NodeId, process: Process, _rc: int | None) -> None:
        if (node, process.instance, process.operation) == ("n2", self.resource, self._after) and not self.is_mended:
            self.world.timeline.after(300, lambda: self.agents(node).let_die(self.resource))

    def pause_ms(self) -> Millis:
        """The pause that n2 reports."""
        return sum(one.pause_ms for one in self.world.daemon("n2").node.machines.lrm.status().failures)

    def begin(self) -> Loop:
        """Let it fail until a long pause has just begun."""
        self.crash(self.resource, "n2", 0)
        return self.until_paused()

    def until_paused(self) -> Loop:
        self.world.until(lambda: self.pause_ms() == LONG_MS, 90_000, "a long pause begins")
        self.world.run(1_500)
        return self

    def pauses_s(self, first: str = "stop", then: str = "start") -> list[int]:
        """The time between these operations on n2, to the nearest second."""
        calls = [one for one in self.called(first, then) if (one.node, one.resource) == ("n2", self.resource)]
        return [round((b.began_ms - a.began_ms) / 1_000) for a, b in pairwise(calls) if b.operation == then]

    def do(self, line: str) -> None:
        """Run a command, and give the cluster a moment."""
        self.watch()
        say(self.world, f"{line} --force" if " set " in line else line)  # The agent is not installed here.
        self.world.run(PROMPT_MS)

    def findings(self, label: str) -> list[Finding]:
        report = say(self.world, "status")
        assert isinstance(report, StatusReport)
        return [one for one in report.findings if one.label == label]


@built_once
def paused() -> Loop:
    return Loop().begin()


def test_the_pauses_grow_to_their_limit_and_the_first_recovery_has_none() -> None:
    loop = Loop(web(f"{WATCHED} op start timeout=1s")).begin()
    loop.world.run(LONG_MS + 2 * PAUSE_MAX_MS + 4_000)
    assert loop.pauses_s() == [0, 1, 2, 4, 8, 16, 30, 30]
    assert {call.rc for call in loop.called("start")} == {0}


def test_the_status_says_what_it_waits_for_and_check_is_not_ok_when_the_resource_has_worked_for_a_while() -> None:
    loop = paused()
    (looping,), (down,) = loop.findings("LOOPING"), loop.findings("DOWN")
    assert looping.text == (
        "web has failed 6 times in a row on n2, each time soon after its start; the next attempt is delayed by "
        "16s. Last time, monitor failed on n2: not running. "
        "Fix the cause and run resource cleanup web, or set migration-threshold to let it move"
    )
    reason = "it keeps failing on n2, so the next attempt is delayed by 16s"
    assert reason in down.text
    assert reason in repr(say(loop.world, "resource why web"))
    assert status_of(loop.world, "n3").phase == "idle"

    loop.is_mended = True
    loop.world.run(LONG_MS)
    checked = say(loop.world, "check")
    assert isinstance(checked, Checked)
    assert (loop.places("web"), checked.state.exit_code) == ("n2", 1)
    assert "6 times in a row" in checked.summary
    loop.world.run(PROVEN_MS)
    assert [one.text[:23] for one in loop.findings("LOOPING")] == ["web has crashed 6 times"]
    loop.crash("web", "n2")
    assert loop.pauses_s() == [0]


def test_failures_after_long_runs_never_pause() -> None:
    loop = Loop()
    loop.is_mended = True
    for _ in range(3):
        loop.crash("web", "n2", PROVEN_MS + 5_000)
        assert loop.pauses_s() == [0]


def test_a_long_interval_does_not_hide_a_loop() -> None:
    loop = Loop(web("op monitor interval=40s"))
    loop.crash("web", "n2", 125_000)
    assert loop.pauses_s() == [0, 1, 2]


@pytest.mark.parametrize(
    ("line", "changes"),
    [
        ("resource cleanup web", "start n2"),
        ("resource param web set state /run/web", "start n2"),
        ("resource move web n3", "start n3"),
        ("resource meta web set migration-threshold 3", "start n3"),
        ("node standby n2", "start n3"),
    ],
)
def test_a_command_ends_the_pause(line: str, changes: str) -> None:
    loop = paused()
    loop.is_mended = True
    loop.do(line)
    assert loop.changes("web") == changes
    is_repair = "cleanup" in line or "param" in line
    crashes = [] if is_repair else ["web has crashed 6 times"]
    assert [one.text[:23] for one in loop.findings("LOOPING")] == crashes


def test_a_fail_over_back_to_the_node_does_not_wait() -> None:
    loop = paused()
    loop.is_mended = True
    loop.do("resource move web n3")
    loop.do("resource clear web")
    assert loop.changes("web") == "stop n3, start n2"


def test_a_resource_keeps_its_node_through_the_pauses() -> None:
    loop = Loop(web(f"{WATCHED} meta resource-stickiness=200"))
    loop.configure("location home web 0: n2")
    loop.begin().world.run(LONG_MS)
    assert {call.node for call in loop.called("start")} == {"n2"}


def test_the_node_leaves_without_waiting() -> None:
    loop = paused()
    leave(loop.world, "n2", PROMPT_MS)
    loop.world.run(PROMPT_MS)
    assert loop.places("web") == "n3"


def test_fencing_and_other_resources_do_not_wait() -> None:
    loop = Loop(web(WATCHED) + "primitive db Dummy\nlocation first db 100: n3\nlocation next db 50: n2").begin()
    loop.world.host("n3").power_cut()
    loop.world.until(lambda: loop.places("db") == "n2", 8_000, "db is taken over")
    assert (loop.fenced(), loop.pause_ms(), loop.places("web")) == (["reboot n3"], LONG_MS, "")


def test_the_next_dc_keeps_the_pause_and_ends_it() -> None:
    loop = paused()
    leave(loop.world, "n1")
    loop.world.run(LONG_MS + 1_000)
    assert loop.pauses_s() == [0, 1, 2, 4, 8, 16]


def test_a_restarted_daemon_begins_anew() -> None:
    loop = paused()
    loop.watch()
    loop.world.host("n2").crash_daemon(200)
    loop.world.until(lambda: bool(loop.called("start")), 5_000, "web starts")
    assert loop.until_paused().pauses_s() == [0, 1, 2, 4, 8]


def test_in_a_group_only_the_later_members_wait() -> None:
    text = f"primitive disk Dummy\nprimitive web Dummy {WATCHED}\nprimitive ip Dummy\ngroup site disk web ip"
    loop = Loop(f"{text}\nlocation home site 100: n2").begin()
    assert (loop.changes("disk"), loop.places("disk"), loop.places("web"), loop.places("ip")) == ("", "n2", "", "")
    loop.is_mended = True
    loop.world.run(LONG_MS)
    assert (loop.places("web"), loop.places("ip")) == ("n2", "n2")


@pytest.mark.parametrize("meta", ["", "meta notify=true", "meta ordered=true"])
def test_of_a_clone_only_that_instance_waits(meta: str) -> None:
    loop = Loop(f"primitive web Dummy {WATCHED}\nclone webs web {meta}").begin()
    assert loop.places("web") == "n1 n3"
    assert [one.node for one in loop.findings("LOOPING")] == ["n2"]
    loop.do("node standby n3")
    loop.do("node online n3")
    assert loop.places("web") == "n1 n3"


@pytest.mark.parametrize(
    ("text", "dependent", "elsewhere"),
    [
        ("location home ip 100: n2", "ip", ""),
        ("primitive app Dummy\ngroup site ip app\nlocation home site 100: n2", "site", ""),
        ("clone ips ip", "ips", "n1 n3"),
        ("clone ips ip meta interleave=true", "ips", "n1 n3"),
    ],
)
def test_what_needs_the_instance_beside_it_waits_there(text: str, dependent: str, elsewhere: str) -> None:
    ties = f"colocation beside inf: {dependent} webs\norder behind Mandatory: webs {dependent}"
    loop = Loop(f"primitive web Dummy {WATCHED}\nclone webs web\nprimitive ip Dummy\n{text}\n{ties}").begin()
    assert loop.places("ip") == elsewhere
    loop.is_mended = True
    loop.world.run(LONG_MS + PROMPT_MS)
    assert "n2" in loop.places("ip")


def database(options: str, after: str, **scores: int) -> Loop:
    text = DATABASE.replace("Stateful", "Silent")
    loop = Loop(f"{text} {options}\nclone dbs db meta promotable=true notify=true", "db", after)
    for node, score in scores.items():
        loop.configure(f"node {node} attributes master-db={score}")
    return loop


@pytest.mark.parametrize("heir", ["n2", "n3"])
def test_a_replica_that_waits_holds_up_no_promotion_not_even_its_own(heir: str) -> None:
    loop = database("", "start", n1=10, **{heir: 5}).begin()
    loop.is_mended = True
    loop.do("node standby n1")
    assert loop.promoted() == [heir]


def test_an_instance_that_dies_after_each_promotion_waits() -> None:
    loop = database("", "promote")
    loop.watch()
    loop.configure("node n2 attributes master-db=10", 0)
    assert loop.until_paused().pauses_s() == [0, 1, 2, 4, 8]


def test_a_promotion_that_keeps_failing_waits_and_does_not_pass_to_a_worse_instance() -> None:
    loop = database("", "", n3=5)
    loop.agents("n2").broken.add(("db", "promote"))
    loop.watch()
    loop.configure("node n2 attributes master-db=10", 0)
    assert [call.node for call in loop.until_paused().called("promote")] == ["n2"] * 6


def test_with_on_fail_demote_the_instance_runs_on_while_its_promotion_waits() -> None:
    loop = database("op promote on-fail=demote", "")
    loop.agents("n2").broken.add(("db", "promote"))
    loop.watch()
    loop.configure("node n2 attributes master-db=10", 0)
    assert (len(loop.until_paused().called("promote")), loop.called("stop")) == (6, [])


def test_starts_that_fail_and_are_not_fatal_wait() -> None:
    loop = Loop(f"property start-failure-is-fatal=false\n{web(WATCHED)}")
    loop.agents("n2").broken.add(("web", "start"))
    assert loop.begin().pauses_s() == [0, 1, 2, 4, 8]


def test_ignored_failures_make_no_loop() -> None:
    loop = Loop(web(f"{WATCHED} on-fail=ignore"))
    for _ in range(3):
        loop.crash("web", "n2")
        loop.do("resource restart web")
    assert (loop.pause_ms(), loop.findings("LOOPING")) == (0, [])
