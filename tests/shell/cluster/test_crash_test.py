"""Crash tests on a cluster in memory: refusals, questions and results."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from io import StringIO

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster.crash_test.run import crash_test
from hashell.errors import Refused, TimedOut, Unreachable, Usage
from hashell.outcomes import Message
from hashell.session.options import Options
from hashell.views.progress import Progress
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire import client as wire
from tests.shell.memory import NOON_MS, WEB, MemoryClient, Shell


FENCED = WEB.replace("stonith-enabled=false", "stonith-enabled=true") + "primitive f stonith:fence_x\n"
PID = 100


class Clock:
    """Every pause is a tenth of a second, in which the next event happens."""

    def __init__(self, happenings: Iterable[Callable[[], object]] = ()) -> None:
        self._happenings = iter(happenings)
        self._now = 0.0

    def now(self) -> float:
        return self._now

    def rest(self) -> None:
        self._now += 0.1
        next(self._happenings, lambda: None)()


class Cluster(MemoryClient):
    """A cluster whose daemon can stop answering, and that accepts the requests of crash tests."""

    def __init__(self, text: str = WEB) -> None:
        super().__init__(text)
        self.is_silent = False

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if self.is_silent:
            raise Unreachable("nobody answers")
        if isinstance(request, wire.Isolate):
            self.asked.append(request)
            self.hear("lost")
            return wire.Done()
        if isinstance(request, wire.FenceNode):
            self.asked.append(request)
            return wire.Done()
        return super().ask(request, timeout_ms)

    def hear(self, presence: str, *, incarnation: str = "1.x", has_quorum: bool | None = None) -> None:
        is_led = presence == "alive" if has_quorum is None else has_quorum
        links = tuple(replace(one, presence=presence, incarnation=incarnation) for one in self.status.links)
        quorum = replace(self.status.quorum, has_quorum=is_led, voters=dict.fromkeys(NODES, 1))
        self.status = replace(self.status, links=links, quorum=quorum)

    def change(self, node: str, **fields: object) -> None:
        self.views = tuple(replace(one, **fields) if one.node == node else one for one in self.views)  # type: ignore[arg-type]

    def ended(self, node: str, resource: str, operation: str, at_ms: int) -> None:
        done = ActionResult(resource=ResourceId(resource), operation=operation, ended_ms=at_ms)
        self.views = tuple(
            replace(view, status=replace(view.status, operations=(*view.status.operations, done)))
            if view.node == node
            else view
            for view in self.views
        )

    def fenced(self, node: str, *, ok: bool) -> None:
        told = wire.Fenced(
            target=NodeId(node),
            operation="reboot",
            by=NodeId("node1"),
            device="f",
            ok=ok,
            ended_ms=NOON_MS,
            reason="no",
        )
        self.status = replace(self.status, fenced=(*self.status.fenced, told))


NODES = tuple(map(NodeId, ("node1", "node2", "node3")))


class Scenario:
    """A shell and its cluster, to run one crash test."""

    def __init__(self, text: str = WEB, *, force: bool = False) -> None:
        self.shell = Shell(text, options=Options(yes=True, force=force))
        self.cluster = Cluster(text)
        self.cluster.hear("alive")
        self.shell.session.client = self.cluster
        self.printed = StringIO()
        self.shell.session.progress = Progress(self.printed)

    def run(self, test: str, target: str = "", *happenings: Callable[[], object], for_ms: int = 2_000) -> Message:
        clock = Clock(happenings)
        outcome = crash_test(self.shell.session, test, target, clock, for_ms=for_ms, within_ms=3_000)
        assert isinstance(outcome, Message)
        return outcome

    def killed(self, _pid: int) -> str:
        self.cluster.is_silent, self.cluster.pid = True, None
        return ""

    def back(self) -> None:
        self.cluster.is_silent, self.cluster.pid = False, PID + 1


def wrong(said: Message) -> list[str]:
    found = said.data["wrong"]
    assert isinstance(found, list)
    assert said.is_bad == bool(found) == (not said.data["passed"])
    return found


def test_a_killed_daemon_comes_back() -> None:
    scenario = Scenario()
    scenario.shell.programs.on_kill = scenario.killed
    said = scenario.run("kill", "", lambda: None, scenario.back)
    assert wrong(said) == []
    assert scenario.shell.programs.killed == [PID]
    assert " its resources kept running: nothing was started, stopped or moved\n" in scenario.printed.getvalue()


def test_a_restarted_resource_fails_the_test() -> None:
    scenario = Scenario()
    scenario.shell.programs.on_kill = scenario.killed
    restarted = lambda: scenario.cluster.ended("node1", "web", "start", NOON_MS + 5)  # noqa: E731 - one of a list of events
    said = scenario.run("kill", "", restarted, scenario.back)
    assert wrong(said) == ["start of web on node1"]
    assert "FAILED" in said.text


def test_a_killed_daemon_that_is_not_restarted() -> None:
    scenario = Scenario()
    scenario.shell.programs.on_kill = scenario.killed
    (told,) = wrong(scenario.run("kill"))
    assert "does a supervisor such as systemd run it?" in told
    assert "does not answer" in told


def test_a_process_that_cannot_be_killed() -> None:
    scenario = Scenario()
    scenario.shell.programs.on_kill = lambda _pid: "not permitted"
    with pytest.raises(Refused, match="not killed: not permitted"):
        scenario.run("kill")
    scenario.cluster.pid = None
    with pytest.raises(Refused, match="cannot be seen from here"):
        scenario.run("kill")


def test_a_node_that_was_cut_off_comes_back() -> None:
    scenario = Scenario()
    said = scenario.run("split", "", lambda: None, lambda: scenario.cluster.hear("alive"))
    assert wrong(said) == []
    assert wire.Isolate(2_000) in scenario.cluster.asked
    texts = [step["text"] for step in said.data["steps"]]  # type: ignore[union-attr, attr-defined]
    assert texts[:2] == ["no contact with any other node", "node1 has lost its quorum: no-quorum-policy applies"]


def test_a_cut_that_does_not_end() -> None:
    (told,) = wrong(Scenario().run("split"))
    assert "the cut ends by itself" in told


def test_a_resource_that_is_lost_in_a_split() -> None:
    scenario = Scenario()

    def heal() -> None:
        scenario.cluster.hear("alive")
        scenario.cluster.by_somebody_else(scenario.cluster.cib)
        kept = tuple(one for one in scenario.cluster.views[0].status.operations if one.resource != "web")
        scenario.cluster.change("node1", status=NodeStatus(node=NodeId("node1"), operations=kept))
        scenario.shell.run("resource unmanage web")

    assert any("web (Started) has 0 active instances" in text for text in wrong(scenario.run("split", "", heal)))


@pytest.mark.gate
def test_a_fenced_node_comes_back() -> None:
    scenario = Scenario(FENCED)

    def off() -> None:
        scenario.cluster.fenced("node2", ok=True)
        scenario.cluster.hear("alive", incarnation="2.y")
        scenario.cluster.lose("node2")

    said = scenario.run("fence", "node2", lambda: None, off, lambda: scenario.cluster.change("node2", online=True))
    assert wrong(said) == []
    assert wire.FenceNode(NodeId("node2")) in scenario.cluster.asked
    assert "f says that node2 is off" in scenario.printed.getvalue()


def test_recovery_is_reported_after_the_fenced_daemon_has_stopped() -> None:
    """Recovery is reported only after the daemon of the fenced node has stopped for the DC, too."""
    scenario = Scenario(FENCED)

    def off() -> None:
        scenario.cluster.fenced("node2", ok=True)
        scenario.cluster.hear("suspect", has_quorum=True)
        scenario.cluster.change("node2", online=False, pending=True)

    assert wrong(scenario.run("fence", "node2", off)) == ["did not happen within 3 s: the daemon of node2 stops"]


@pytest.mark.parametrize("two_node", [False, True])
def test_with_two_nodes_the_other_one_may_be_fenced(two_node: bool) -> None:
    scenario = Scenario()

    def heal() -> None:
        scenario.cluster.fenced("node2", ok=True)
        scenario.cluster.hear("alive")
        quorum = replace(scenario.cluster.status.quorum, two_node=two_node)
        scenario.cluster.status = replace(scenario.cluster.status, quorum=quorum)

    found = wrong(scenario.run("split", "", heal))
    assert found == ([] if two_node else ["node2 was fenced (reboot, f: done)"])


def test_older_fencings_from_a_new_dc_do_not_count() -> None:
    scenario = Scenario()
    old = wire.Fenced(target=NODES[1], operation="off", by=NODES[0], device="f", ok=True, ended_ms=NOON_MS - 3_600_000)

    def heal() -> None:
        scenario.cluster.hear("alive")
        scenario.cluster.status = replace(scenario.cluster.status, fenced=(old,))

    assert wrong(scenario.run("split", "", heal)) == []


def test_a_device_that_fails() -> None:
    scenario = Scenario(FENCED)
    assert wrong(scenario.run("fence", "node2", lambda: scenario.cluster.fenced("node2", ok=False))) == [
        "f could not fence node2: no"
    ]


def test_a_resource_with_processes_is_killed() -> None:
    scenario = Scenario()
    scenario.shell.programs.running["web"] = (7, 8)
    said = scenario.run("resource", "web", lambda: scenario.cluster.fail("web", "node1"))
    assert wrong(said) == []
    assert scenario.shell.programs.killed == [7, 8]
    assert wire.Cleanup(ResourceId("web")) in scenario.cluster.asked


def test_a_resource_without_processes_is_stopped_by_its_agent() -> None:
    scenario = Scenario()
    said = scenario.run("resource", "web", lambda: scenario.cluster.fail("web", "node1"))
    assert wrong(said) == []
    assert scenario.shell.programs.ran == [("ocf:test:Web", "stop")]
    scenario.shell.programs.answers["stop"] = Ended(code=1, err="it does not want to\n")
    with pytest.raises(Refused, match="it does not want to"):
        scenario.run("resource", "web")


def test_a_failure_that_is_not_detected() -> None:
    (told,) = wrong(Scenario().run("resource", "web"))
    assert "a monitor of web detects the failure" in told


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("kill", "node1"), "takes no target"),
        (("fence",), "needs a node"),
        (("resource",), "needs a primitive"),
    ],
)
def test_a_test_takes_the_right_target(words: tuple[str, ...], expected: str) -> None:
    with pytest.raises(Usage, match=expected):
        Scenario().run(*words)


def test_the_duration_of_a_split_is_limited() -> None:
    with pytest.raises(Usage, match="1s to 60s"):
        Scenario().run("split", for_ms=61_000)


@pytest.mark.parametrize(
    ("test", "target", "expected"),
    [
        ("fence", "node1", "the node that this shell talks to"),
        ("fence", "nosuch", "no node 'nosuch'"),
        ("fence", "node2", "fencing is disabled"),
        ("resource", "cache", "no recurring monitor"),
        ("resource", "apps", "not a primitive"),
    ],
)
def test_unsuitable_targets_are_refused(test: str, target: str, expected: str) -> None:
    scenario = Scenario(WEB + "location cache-prefers-node1 apps inf: node1\n")
    with pytest.raises(Refused, match=expected):
        scenario.run(test, target)


def test_a_resource_is_tested_on_its_own_node() -> None:
    scenario = Scenario(WEB.replace("100: node1", "100: node2"))
    with pytest.raises(Refused, match="Run the test on node2"):
        scenario.run("resource", "web")


def test_an_unhealthy_cluster_is_not_tested_unless_forced() -> None:
    for spoil, expected in (
        (lambda c: c.hear("lost", has_quorum=True), "node1 does not hear node2"),
        (lambda c: c.hear("alive", has_quorum=False), "no DC with a quorum"),
        (lambda c: c.fail("web", "node1"), "web has failed on node1"),
        (lambda c: c.change("node3", unclean=True), "node3 is lost, and not fenced yet"),
    ):
        scenario = Scenario()
        spoil(scenario.cluster)
        with pytest.raises(Refused, match=expected) as refused:
            scenario.run("split")
        assert "--force" in str(refused.value)
        assert wire.Isolate(2_000) not in scenario.cluster.asked
    scenario = Scenario(force=True)
    scenario.cluster.fail("web", "node1")
    assert wrong(scenario.run("split", "", lambda: scenario.cluster.hear("alive"))) == []


@pytest.mark.parametrize(
    ("test", "target", "expected"),
    [
        ("kill", "", "kills hashelld on node1 .process 100.. It runs web"),
        ("split", "", "cuts off node1 from the other nodes for 2s.*node1 stops its resources"),
        ("resource", "web", "without telling the cluster"),
    ],
)
def test_nothing_is_done_without_confirmation(test: str, target: str, expected: str) -> None:
    scenario = Scenario()
    scenario.shell.session.options = Options()
    with pytest.raises(Refused, match=expected):
        scenario.run(test, target)
    assert scenario.shell.programs.killed == []
    assert wire.Isolate(2_000) not in scenario.cluster.asked


def test_the_question_warns_of_fencing() -> None:
    scenario = Scenario(FENCED)
    scenario.shell.session.options = Options()
    with pytest.raises(Refused, match="the other nodes FENCE node1, which also ends this shell"):
        scenario.run("split")
    with pytest.raises(Refused, match="POWERS OFF or restarts node2 with f"):
        scenario.run("fence", "node2")


def test_a_slow_daemon_counts_as_not_answering() -> None:
    scenario = Scenario()

    def slow() -> None:
        def ask(request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            raise TimedOut("slow")

        scenario.cluster.ask = ask  # type: ignore[method-assign]

    assert "does not answer" in wrong(scenario.run("split", "", slow))[0]
