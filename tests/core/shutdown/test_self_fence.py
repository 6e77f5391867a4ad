"""When a node arms its watchdog, what it promises, and when it has itself reset to keep that promise."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.agents.kinds import read_nothing
from hashelld.core.dc.dc import Dc
from hashelld.core.effects import Arm, RunAgent, SelfFence
from hashelld.core.events import AgentEnded
from hashelld.core.machines import Machines
from hashelld.core.planning import UNBOUNDED
from hashelld.core.settings import Watchdog
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.shutdown.self_fence import SelfFencing
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Millis, Version
from hashelld.wire.log import Barrier
from hashelld.wire.peer import Append
from tests.core.node_rig import FOUNDED, A, B, C, NodeRig, commit, voters


LIMIT_MS = 600 + 20_000
"""deadtime and the stop budget."""
WEB, DATABASE = "primitive web ocf:test:Web\n", "primitive db ocf:test:Db\nclone dbs db meta promotable=true\n"
MAINTENANCE = "property maintenance-mode=true"
RUNNING, STOPPED, PROMOTED = 0, 7, 8
LATE = "without quorum, and not everything was stopped in time"


class Rig(NodeRig):
    def __init__(self, cib: str = "", settings: dict[str, Any] | None = None, **more: Any) -> None:
        super().__init__(cib=cib, settings={"watchdog": Watchdog()} | (settings or {}), **more)
        self.no_quorum = NoQuorum(self.machines)
        self.fencing = SelfFencing(self.machines, self.no_quorum)

    def make_state(self) -> NodeState:
        self.machines = Machines(self.now, self.settings, self.stored, lambda low, _: low, read_nothing, UNBOUNDED)
        return self.machines.state

    def follow(self, behind: int = 0, **beat: Any) -> None:
        """b is DC, and has acknowledged so many entries more than this node has."""
        self.hear(B, **{"is_quorate_dc": True} | beat)
        log = self.state.log
        append = Append(log.version, log.tail.entry, (), Version(FOUNDED, log.version.serial + behind))
        self.machines.member_replication.on_append(B, FOUNDED, append)

    def probe(self, rc: int) -> None:
        """The only resource is probed, with this result."""
        self.machines.stop_all.begin(self.now)
        (call,) = self.take().of(RunAgent)
        self.machines.lrm.on_agent_ended(self.now, self.now, AgentEnded(run=call.run, rc=rc))

    def after(self, span_ms: Millis) -> list[Arm | SelfFence]:
        self.wait(span_ms)
        self.machines.role.listen(self.now)
        self.fencing.on_time(self.now)
        return [effect for effect in self.take() if isinstance(effect, Arm | SelfFence)]


def armed(cib: str = "", **more: Any) -> Rig:
    """The DC has just said for the last time that it hears this node."""
    rig = Rig(cib, **more)
    rig.follow()
    assert rig.after(0) == [Arm()]
    rig.silence(B)
    return rig


def policy(name: str) -> str:
    return f"property no-quorum-policy={name}"


def reset(reason: str) -> list[SelfFence]:
    return [SelfFence(reason)] if reason else []


@pytest.mark.parametrize(
    ("settings", "dc", "arms"),
    [
        pytest.param({}, {}, True, id="the DC hears it, and it has the log"),
        pytest.param({}, {"behind": 1}, False, id="it lacks an acknowledged entry"),
        pytest.param({}, {"hears": (C,)}, False, id="the DC does not hear it"),
        pytest.param({}, {"is_quorate_dc": False}, False, id="there is no DC"),
        pytest.param({"watchdog": None}, {}, False, id="it has no watchdog"),
    ],
)
def test_a_node_arms_its_watchdog_and_promises_when_a_dc_includes_it(
    settings: dict[str, Any], dc: dict[str, Any], arms: bool
) -> None:
    rig = Rig(WEB, settings)
    rig.state.expects_migration = True
    rig.follow(**dc)
    assert rig.after(0) == ([Arm()] if arms else [])
    assert (rig.fencing.ends_itself, rig.fencing.may_receive, rig.fencing.deadline(rig.now)) == (arms, arms, None)
    assert rig.after(2 * LIMIT_MS) == []


def test_a_dc_arms_its_watchdog_at_once_and_is_not_reset() -> None:
    rig = Rig(WEB, heard="b")
    parts = rig.machines
    rig.state.accept(Epoch(2, A))
    parts.role.begin(Dc(rig.state, parts.disk, parts.lrm, parts.fencer, parts.moves, parts.role.offers, rig.now))
    assert [rig.after(0), rig.after(2 * LIMIT_MS)] == [[Arm()], []]


def test_a_node_that_is_being_reset_does_not_arm_its_watchdog() -> None:
    rig = Rig()
    rig.state.end("fenced")
    rig.follow()
    assert rig.after(0) == reset("fenced")


def test_no_time_runs_for_a_watchdog_that_is_not_armed() -> None:
    rig = Rig(WEB)
    rig.follow(behind=1)
    rig.after(0)
    rig.silence(B)
    assert (rig.after(1_000), rig.fencing.deadline(rig.now), rig.after(LIMIT_MS)) == ([], None, [])


@pytest.mark.parametrize(
    ("store", "promises", "is_bound"),
    [
        pytest.param({"pending": [Barrier()]}, True, True, id="all entries bind it"),
        pytest.param({"pending": [commit(MAINTENANCE)]}, False, True, id="a stored entry will release it"),
        pytest.param(
            {"cib": policy("freeze"), "pending": [commit(policy("stop"))]}, False, False, id="it is not bound yet"
        ),
        pytest.param({"is_empty": True}, False, False, id="nothing is acknowledged"),
    ],
)
def test_a_node_promises_only_if_all_its_stored_entries_bind_it(
    store: dict[str, Any], promises: bool, is_bound: bool
) -> None:
    rig = Rig(**store)
    rig.state.is_armed = rig.state.expects_migration = True
    assert (rig.fencing.ends_itself, rig.fencing.may_receive) == (promises, is_bound)


@pytest.mark.parametrize(
    ("cib", "rc", "reason"),
    [
        pytest.param(WEB, RUNNING, LATE, id="a resource still runs"),
        pytest.param(DATABASE, RUNNING, LATE, id="an unpromoted instance still runs"),
        pytest.param(WEB, None, LATE, id="a resource was never probed"),
        pytest.param(WEB, STOPPED, "", id="everything is stopped"),
        pytest.param(WEB + policy("freeze"), RUNNING, "", id="freeze keeps it running"),
        pytest.param(WEB + policy("ignore"), RUNNING, "", id="ignore keeps it running"),
        pytest.param(DATABASE + policy("demote"), RUNNING, "", id="demote keeps an unpromoted instance"),
        pytest.param(DATABASE + policy("demote"), PROMOTED, LATE, id="an instance was not demoted"),
        pytest.param(
            "primitive vm ocf:test:Vm meta allow-migrate=true",
            STOPPED,
            "without quorum, and a live migration may be arriving",
            id="a migration may arrive",
        ),
    ],
)
@pytest.mark.parametrize("is_applied", [True, False], ids=["the policy is applied", "the daemon was blocked"])
def test_a_node_is_reset_if_anything_may_run_when_its_time_is_up(
    is_applied: bool, cib: str, rc: int | None, reason: str
) -> None:
    rig = armed(cib)
    if rc is not None:
        rig.probe(rc)
    rig.no_quorum.is_applied = is_applied
    assert (rig.after(LIMIT_MS - 1), rig.fencing.deadline(rig.now)) == ([], rig.now + 1)
    assert (rig.after(1), rig.fencing.deadline(rig.now)) == (reset(reason), None)


def test_a_node_in_a_cluster_in_maintenance_is_not_reset() -> None:
    rig = armed(WEB)
    rig.probe(RUNNING)
    rig.add(commit(MAINTENANCE))
    assert rig.after(LIMIT_MS) == []


def test_the_time_counts_from_when_the_dc_last_said_that_it_hears_the_node() -> None:
    rig = armed(WEB)
    rig.hear(B)
    rig.after(5_000)
    rig.hear(B, hears=(C,))
    assert [rig.after(100), rig.after(LIMIT_MS - 101), rig.after(1)] == [[], [], reset(LATE)]


@pytest.mark.parametrize(
    ("cib", "has_failed_stop", "reason"),
    [
        (policy("suicide"), False, "no quorum, and no-quorum-policy=suicide"),
        (policy("fence"), False, "no quorum, and no-quorum-policy=fence"),
        (policy("suicide") + " stonith-enabled=false", False, ""),
        (policy("stop"), False, ""),
        (policy("stop"), True, "without quorum, and a resource could not be stopped"),
    ],
)
@pytest.mark.parametrize("heard", ["", "c"], ids=["cut off", "enough nodes to elect a DC"])
def test_a_node_that_is_cut_off_is_reset_early_by_its_policy_or_a_failed_stop(
    heard: str, cib: str, has_failed_stop: bool, reason: str
) -> None:
    rig = armed(cib, heard=heard)
    rig.machines.stop_all.has_failed_stop = has_failed_stop
    assert rig.after(1_000) == []
    rig.no_quorum.is_applied = True
    assert rig.after(0) == reset("" if heard else reason)
    assert (rig.fencing.deadline(rig.now) is None) == bool(rig.state.ended)


@pytest.mark.parametrize(("may_claim", "reason"), [(True, ""), (False, LATE)])
def test_a_node_of_a_pair_is_not_reset_while_it_may_claim(may_claim: bool, reason: str) -> None:
    rig = armed(WEB, electorate=voters("ab", two_node=True))
    rig.state.in_sync = may_claim
    assert rig.after(LIMIT_MS) == reset(reason)


@pytest.mark.parametrize(("two_node", "more_ms"), [(True, 5_000), (False, 0)])
def test_only_beside_a_pair_does_a_remote_node_get_the_time_of_a_claim(two_node: bool, more_ms: Millis) -> None:
    rig = armed(WEB, electorate=voters("bc", two_node=two_node), settings={"remotes": (A,)})
    rig.no_quorum.held_ms = rig.now + 5_000
    assert [rig.after(LIMIT_MS + more_ms - 1), rig.after(1)] == [[], reset(LATE)]
