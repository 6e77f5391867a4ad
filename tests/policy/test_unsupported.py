"""Plans for what hashelld cannot run, where an older daemon has left a history of it; and which objects that are."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashelld.answers.crm_mon import MON
from hashelld.cib.unsupported import obstacles
from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.model.agents.unsupported import TABLE
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from tests.build import configuration


DLM = Agent("ocf", "pacemaker", "controld")
POWER = "primitive power stonith:fence_dummy meta target-role=Stopped\n"
CONFIGURED = f"primitive it {DLM} op monitor interval=10s on-fail=fence"


def view_with(text: str, *history: tuple[str, int]) -> ClusterView:
    name, node = ResourceId("it"), NodeId("n1")
    results = tuple(
        ActionResult(resource=name, operation=operation, rc=rc, call=call)
        for call, (operation, rc) in enumerate(history, start=1)
    )
    status = NodeStatus(node=node, operations=results, agents={name: DLM} if history else {})
    return ClusterView(cib=configuration(POWER + text), nodes=(NodeView(node=node, online=True, status=status),))


def steps(view: ClusterView) -> list[str]:
    return [action.operation for action in plan(view).actions if action.resource != "power"]


@pytest.mark.parametrize("text", [CONFIGURED, ""], ids=["configured", "deleted"])
@pytest.mark.parametrize(
    ("history", "expected"),
    [
        ((("monitor", 1),), ["delete"]),
        ((("monitor", 1), ("stop", 1)), ["delete"]),
        ((("start", 0), ("stop", 1)), []),
    ],
)
def test_no_history_gets_a_node_fenced(text: str, history: tuple[tuple[str, int], ...], expected: list[str]) -> None:
    view = view_with(text, *history)
    assert steps(view) == expected
    assert steps(carry_out(view, plan(view))) == []


def test_what_an_older_daemon_has_started_is_stopped_once() -> None:
    view = view_with(CONFIGURED, ("start", 0))
    assert steps(view) == ["stop"]
    assert steps(carry_out(view, plan(view))) == []


@pytest.mark.parametrize("other", [Stack.BARE_FILE, Stack.PACEMAKER])
def test_for_a_file_or_pacemaker_it_is_planned_like_any_other(other: Stack) -> None:
    assert steps(view_with(CONFIGURED)) == []
    assert "start" in steps(view_with(CONFIGURED).under(other))


TEMPLATE = "rsc_template t Filesystem params fstype=gfs2\n"


@pytest.mark.parametrize(
    ("text", "is_blocked"),
    [
        ("rsc_template t ocf:pacemaker:remote\nprimitive it @t", True),
        ("primitive it ocf:ocfs2:o2cb", True),
        ("primitive it lsb:dlm", True),
        ("primitive it ocf:mine:remote", False),
        ("primitive it systemd:o2cb", False),
        (f"{TEMPLATE}primitive it @t", True),
        (f"{TEMPLATE}primitive it @t params fstype=xfs", False),
        (f"{TEMPLATE}primitive it @t params rule #uname eq n1 fstype=xfs", True),
        (f"{TEMPLATE}primitive it @t params options=noatime,lockproto=lock_nolock", False),
        (f"{TEMPLATE}primitive it @t params rule #uname eq n1 options=lockproto=lock_nolock", True),
        ("primitive it Filesystem params 2: rule date gt 2090-01-01 fstype=gfs2 params 1: fstype=xfs", True),
        ("primitive it Filesystem params 1: rule #uname eq n1 fstype=gfs2 params 2: fstype=xfs", False),
        ("primitive it Filesystem\ngroup g it params fstype=gfs2", True),
        ("primitive it Filesystem params fstype=xfs\ngroup g it params fstype=gfs2", False),
        ("primitive a Dummy params $id=common fstype=gfs2\nprimitive it Filesystem params $id-ref=common", True),
        ("primitive it LVM-activate params vg_access_mode=system_id", False),
    ],
)
def test_every_value_that_a_parameter_may_have_counts(text: str, is_blocked: bool) -> None:
    assert list(obstacles(configuration(text))) == (["it"] if is_blocked else [])


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ("-E /bin/true -e admin", "configure alert"),
        ("-r --external-agent=/bin/true", "configure alert"),
        ("-rE/bin/true", "configure alert"),
        ("-T admin@example.org", "configure alert"),
        ("-n -w", "hashell web"),
        ("-n -r -Lweb -Inodes --exclude=times --html-title 'East -West'", ""),
    ],
)
def test_the_options_of_clustermon_decide(options: str, advice: str) -> None:
    found = obstacles(configuration(f'primitive it ocf:pacemaker:ClusterMon params extra_options="{options}"'))
    assert [advice in text for text in found.values()] == ([True] if advice else [])


def test_the_table_has_each_option_that_crm_mon_does_not_offer() -> None:
    known = {value for row in TABLE if row.is_for_crm_mon for value in row.values}
    assert {option for options in MON.not_offered for option in options.split()} <= known


def test_the_manual_names_every_agent_and_value_of_the_table() -> None:
    manual = (Path(__file__).parents[2] / "man" / "hashell-agents.7.md").read_text()
    section = manual.partition("## WHAT HASHELLD CANNOT RUN")[2].partition("\n## ")[0]
    words = (word.rpartition(":")[2] for row in TABLE for word in (*row.agents, *row.values))
    assert [word for word in words if f"{word}`" not in section] == []
