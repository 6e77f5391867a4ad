"""The judge finds planted differences, and is not misled by chance."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from tests.compare.allowed import ALLOWED, is_allowed
from tests.compare.comparison import report, unexplained
from tests.compare.facts import META
from tests.compare.judge import Difference, differences
from tests.compare.trace import KILLED, Call, Outcome, Trace, call_of
from tests.labs.loopback import ROOT


CONFIGURATION = """configure group both% disk% app%
clone dbs% db% meta promotable=true
order up% Mandatory: dbs%:promote ip%:start
"""
MONITOR = "crm_mon --output-as=xml"


def calls(*rounds: str) -> tuple[Call, ...]:
    """One round after the other. The calls of a round, such as `start db node1, start db node2`, run at once."""
    return tuple(
        Call(action=action, resource=resource, node=node, began=at, ended=at + 0.5)
        for at, one in enumerate(rounds)
        for action, resource, node in map(str.split, one.split(","))
    )


def trace(*made: Call, **more) -> Trace:
    return (Outcome(step=CONFIGURATION, calls=made, **more),)


def found(ours: Trace, theirs: Trace) -> list[str]:
    return [f"{one.kind} {one.subject}".strip() for one in unexplained(ours, [theirs])]


def status(*instances: tuple[str, str, str], more: str = "") -> str:
    listed = (f'<resource id="{name}" role="{role}"><node name="{node}"/></resource>' for name, node, role in instances)
    return f"<pacemaker-result><resources>{''.join(listed)}</resources>{more}</pacemaker-result>\nexit 0\n"


def told(call: Call, **lists: str) -> Call:
    return replace(call, variables={f"{META}notify_{name}": value for name, value in lists.items()})


def test_a_record_becomes_a_call():
    record = "\x1ecall\ndb monitor 1000\n\x1evariables\nOCF_A=b=c\n\x1eask crm_node -n\nnode1\nexit 0\n"
    call = call_of(record + "\x1eend\n8 2.5\n", "node1", 2.0)
    assert (str(call), call.interval_ms, call.code, call.ended) == ("monitor of db on node1", 1000, 8, 2.5)
    assert (call.variables, call.answers) == ({"OCF_A": "b=c"}, {"crm_node -n": "node1\nexit 0\n"})
    assert call_of(record, "node1", 2.0).code == KILLED


@pytest.mark.parametrize(
    "ours",
    [
        ("pre-promote db node1", "promote db node1"),
        ("promote db node1", "post-promote db node1"),
        ("pre-promote db node1", "pre-promote db node1", "promote db node1", "post-promote db node1"),
        ("pre-promote db node1", "post-promote db node1", "promote db node1"),
    ],
)
def test_a_missing_extra_or_misplaced_call_is_found(ours):
    theirs = calls("pre-promote db node1", "promote db node1", "post-promote db node1")
    assert "calls db node1" in found(trace(*calls(*ours)), trace(*theirs))


@pytest.mark.parametrize(
    ("first", "then", "is_required"),
    [
        ("start disk node1", "start app node1", True),
        ("promote db node1", "start ip node2", True),
        ("stop ip node2", "demote db node1", True),
        ("pre-promote db node2", "promote db node1", True),
        ("stop ip node1", "start ip node2", True),
        ("start db node1", "start db node2", False),
        ("start db node1", "start ip node1", False),
        ("start app node1", "start ip node1", False),
    ],
)
def test_only_a_required_order_counts(first, then, is_required):
    kinds = [one.kind for one in differences(trace(*calls(f"{first}, {then}")), trace(*calls(first, then)))]
    assert kinds == (["order"] if is_required else [])


def test_the_numbers_of_anonymous_instances_are_chance_but_their_nodes_are_not():
    (call,) = calls("pre-start db node1")
    theirs = trace(told(call, start_resource="db:0 db:2", start_uname="node3 node2"))
    assert found(trace(told(call, start_resource="db:1 db:2", start_uname="node2 node3")), theirs) == []
    assert found(trace(told(call, start_resource="db:1 db:2", start_uname="node2 node1")), theirs) == [
        "variable CRM_meta_notify_start_resource",
        "variable CRM_meta_notify_start_uname",
    ]


def test_only_lists_that_pacemaker_had_before_may_stay():
    stop, start = calls("stop db node1", "start db node1")
    theirs = trace(told(stop, stop_uname="node1"), told(start, stop_uname=" "))
    assert found(trace(told(stop, stop_uname="node1"), told(start, stop_uname="node1")), theirs) == []
    assert found(trace(told(stop, stop_uname="node1"), told(start, stop_uname="node2")), theirs) != []


def test_an_answer_counts_unless_it_is_about_an_action_that_runs_beside():
    one, other = calls("start db node1, start db node2")

    def seen(own: str, others: str) -> Trace:
        return trace(replace(one, answers={MONITOR: status(("db", "node1", own), ("db", "node2", others))}), other)

    assert found(seen("Starting", "Started"), seen("Starting", "Starting")) == []
    assert found(seen("Started", "Starting"), seen("Starting", "Starting")) == ["answer crm_mon instance db node1 role"]


def test_fail_counts_monitors_fencing_and_commands_count():
    def outcome(number: int) -> Trace:
        history = f'<node name="node1"><resource_history id="db" fail-count="{number}"/></node>'
        answers = {MONITOR: status(more=f"<node_history>{history}</node_history>")}
        return trace(answers=answers, said=f"exit {number}", fenced=(f"node{number}",), monitors=("db",) * (number - 1))

    assert found(outcome(2), outcome(1)) == ["command", "fenced", "monitors db", "status history db node1 fail-count"]
    assert "hashelld:  2\n    Pacemaker: 1" in report(differences(outcome(2), outcome(1)))


def test_a_step_that_does_not_end_is_never_right():
    assert found(trace(trouble="not idle"), trace(trouble="not idle")) == ["trouble"]


def test_one_try_of_pacemaker_has_to_agree():
    first, second, third = (trace(*calls(f"start ip {node}")) for node in ("node1", "node2", "node3"))
    assert unexplained(second, [first, second]) == []
    assert unexplained(third, [first, second]) != []


@pytest.mark.parametrize(
    ("ours", "theirs", "is_right"),
    [
        ("pre-stop post-stop", "pre-stop pre-stop post-stop", True),
        ("(none)", "pre-start", True),
        ("post-stop", "pre-stop post-stop", False),
        ("stop", "pre-stop stop", False),
        ("pre-stop", "pre-stop post-stop", False),
        ("pre-start", "(none)", False),
    ],
)
def test_only_notifications_of_nothing_may_be_left_out(ours, theirs, is_right):
    assert is_allowed(Difference(kind="calls", subject="db node1", ours=ours, theirs=theirs)) == is_right


def test_the_manual_has_exactly_the_allowed_differences():
    section = (
        (ROOT / "man/internals/hashelld-agent-interface.7.md").read_text().partition("## DIFFERENCES FROM PACEMAKER")[2]
    )
    rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| ")][1:]
    assert [what for what, _how, _why in rows] == list(ALLOWED)


def test_a_further_probe_needs_its_reason():
    def is_right(step: str, configuration: str = "") -> bool:
        calls = {"kind": "calls", "subject": "vm node1", "ours": "probe=7 start", "theirs": "start"}
        return is_allowed(Difference(step=step, configuration=configuration, **calls))

    assert is_right("crash node1")
    assert is_right("hashell resource cleanup vm%")
    assert is_right("stop node2", "primitive vm% Recorder meta allow-migrate=true")
    assert not is_right("crash node2")
    assert not is_right("stop node2", "primitive vm% Recorder")


def test_a_further_monitor_is_right_only_for_a_primary_that_was_promoted_again():
    def differing(code: int, *rounds: str) -> list[str]:
        monitor = Call(action="monitor", resource="db", node="node1", interval_ms=1000, code=code, began=9, ended=9.5)
        return found(trace(*calls(*rounds), monitor, monitors=("db.1000 on node1",)), trace(*calls(*rounds)))

    assert differing(8, "demote db node1", "promote db node1") == []
    assert differing(0, "demote db node1", "promote db node1") == ["monitors db.1000 on node1"]
    assert differing(8, "promote db node1") == ["monitors db.1000 on node1"]


def test_a_restart_may_be_missing_only_if_pacemaker_makes_room_for_a_new_instance():
    def step(*rounds: str) -> Trace:
        return (*trace(), Outcome(step="hashell node online node3", calls=calls(*rounds)))

    assert found(step("start db node3"), step("stop db node2", "start db node2, start db node3")) == []
    assert found(step(), step("stop db node2", "start db node2")) == ["calls db node2"]


@pytest.mark.parametrize(
    ("step", "subject", "ours", "is_right"),
    [
        ("repair", "db node1", "probe", True),
        ("repair", "db node1", "probe stop start", False),
        ("repair", "ip node1", "probe", False),
        ("hashell node ready node1", "ip node1", "probe=7", True),
        ("hashell node ready node2", "ip node1", "probe=7", False),
        ("hashell resource unmanage ip%", "ip node1", "probe", False),
    ],
)
def test_only_what_is_managed_again_may_get_another_probe(step, subject, ours, is_right):
    configuration = "primitive ip% Recorder\nprimitive db% Recorder op monitor interval=1s on-fail=block"
    one = Difference(step=step, configuration=configuration, kind="calls", subject=subject, ours=ours, theirs="(none)")
    assert is_allowed(one) == is_right
