"""Alert agents are called as Pacemaker calls them, and never in the way of anything else."""

from __future__ import annotations

import subprocess
from pathlib import Path

import msgspec
import pytest

from hashelld.core.alerts.alerts import AT_ONCE_MAX, WAITING_MAX, Alerts
from hashelld.core.alerts.messages import Message, format_time, of_attributes, of_fencing, of_node, of_operation
from hashelld.core.dc.summary import NO_SUMMARY
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.membership.presence import Presence, PresenceChanged
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId
from hashelld.wire.client import Fenced, GetStatus, SetAttribute
from hashelld.wire.log import Author
from tests.core.alone import N1, ROOT, Alone


AT_MS = 1_800_000_000_123
N2 = NodeId("n2")
SAMPLES = Path("/usr/share/pacemaker/alerts")
ALERTS = """
node n1
alert mail /mail.sh attributes sender=ops meta timeout=5s timestamp-format=%s to anna@example.com to bob@example.com
alert log /log.sh select attributes { colour }
alert off /off.sh meta enabled=false
"""
FENCED = Fenced(target=N2, operation="reboot", by=N1, device="pdu", ok=True, ended_ms=AT_MS)
FAILED = ActionResult(resource="web", operation="monitor", interval_ms=10_000, rc=7, ended_ms=AT_MS, duration_ms=12)


class Told(Alone):
    """Collects the calls of alert agents. They end when the test says so."""

    def __init__(self, text: str) -> None:
        self.calls: list[RunAgent] = []
        super().__init__(text)
        self.alerts = self.node.machines.alerts

    def _carry_out(self, effects) -> None:
        effects = list(effects)
        self.calls += [one for one in effects if isinstance(one, RunAgent) and one.is_unprivileged]
        super()._carry_out(one for one in effects if one not in self.calls)

    def end(self, call: RunAgent, rc: int | None = 0, stderr: str = "") -> None:
        self.take(AgentEnded(run=call.run, rc=rc, stderr=stderr))


def of(call: RunAgent) -> dict[str, str]:
    """The variables of the alert, without their prefix."""
    return {
        name.removeprefix("CRM_alert_"): value
        for name, value in call.environment.items()
        if name.startswith("CRM_alert_")
    }


def test_each_recipient_is_told_of_a_lost_node():
    told = Told(ALERTS)
    told.alerts.on_presence(told.now, PresenceChanged(N2, Presence.SUSPECT, Presence.LOST))
    told.wait()
    assert [(call.argv, of(call)["recipient"]) for call in told.calls] == [
        (("/mail.sh",), "anna@example.com"),
        (("/mail.sh",), "bob@example.com"),
    ]
    first = told.calls[0]
    assert first.environment["sender"] == "ops"
    assert first.timeout_ms == 5_000
    expected = {"kind": "node", "node": "n2", "desc": "lost", "node_sequence": "1"}
    assert {name: of(first)[name] for name in expected} == expected
    assert of(first)["timestamp"] == of(first)["timestamp_epoch"]


def test_only_selected_attributes_are_told_with_old_and_new_values():
    told = Told(ALERTS)
    for name, value in (("size", "1"), ("colour", "red"), ("colour", None)):
        told.ask(ROOT, SetAttribute(node=N1, name=name, value=value))
    assert [of(call)["attribute_value"] for call in told.calls] == ["red", ""]
    assert {call.argv for call in told.calls} == {("/log.sh",)}


def test_results_of_operations_are_told_but_not_those_of_expected_probes():
    told = Told("property stonith-enabled=false\nalert log /log.sh to x")
    told.configure("primitive web ocf:heartbeat:Dummy op monitor interval=10s")
    seen = [(of(call)["task"], of(call)["interval"], of(call)["desc"]) for call in told.calls]
    assert seen[0] == ("start", "0", "ok")
    assert ("monitor", "0", "not running") not in seen


def summary(*fenced: Fenced) -> bytes:
    return msgspec.msgpack.encode(msgspec.structs.replace(NO_SUMMARY, fenced=fenced))


def test_a_fencing_is_told_once_and_not_if_it_is_older_than_the_daemon():
    told = Told("alert log /log.sh select fencing to x")
    again = msgspec.structs.replace(FENCED, ended_ms=AT_MS + 1)
    told.alerts = Alerts(told.node.state, iter(range(100, 200)).__next__)
    for fenced in ((FENCED,), (FENCED, again), (FENCED, again)):
        told.alerts.on_summary(told.now, summary(*fenced))
        told.alerts.go_on()
    calls = [one for one in told.node.state.take() if isinstance(one, RunAgent)]
    assert [of(call)["timestamp_usec"] for call in calls] == ["124000"]


def test_equal_failures_of_a_fencing_are_told_once_whichever_node_is_dc():
    told = Told("alert log /log.sh select fencing to x")
    told.alerts = Alerts(told.node.state, iter(range(100, 200)).__next__)
    told.alerts.on_summary(told.now, summary())
    attempts = [
        ("n1", "no route"),
        ("n1", "no route"),
        ("n3", "no route"),
        ("n3", "denied"),
        ("n3", ""),
        ("n3", "denied"),
    ]
    for at, (by, reason) in enumerate(attempts):
        done = msgspec.structs.replace(FENCED, by=by, ok=not reason, reason=reason, ended_ms=AT_MS + at)
        told.alerts.on_summary(told.now + at * 30_000, summary(done))
    told.alerts.go_on()
    calls = [one for one in told.node.state.take() if isinstance(one, RunAgent)]
    assert [of(call)["timestamp_usec"] for call in calls] == ["123000", "126000", "127000", "128000"]


def test_few_agents_run_at_once_and_too_many_events_are_dropped_with_a_warning():
    told = Told("alert log /log.sh to x")
    for _ in range(WAITING_MAX + 10):
        told.alerts.on_results(told.now, [FAILED])
    told.wait()
    assert len(told.calls) == AT_ONCE_MAX
    done = 0
    while done < len(told.calls):
        told.end(told.calls[done])
        done += 1
    assert done == WAITING_MAX
    assert told.noted("alert.dropped") == [{"count": 10}]
    assert [of(call)["node_sequence"] for call in told.calls] == [str(at + 1) for at in range(done)]


def test_a_failed_agent_is_logged():
    told = Told("alert log /log.sh to x")
    told.alerts.on_results(told.now, [FAILED])
    told.wait()
    told.end(told.calls[0], rc=1, stderr="usage\nno such mailbox")
    assert told.noted("alert.failed") == [{"alert": "log", "reason": "exit code 1: no such mailbox"}]


def undelivered(text: str = "alert log /log.sh to x") -> Told:
    told = Told(text)
    told.alerts.on_results(told.now, [FAILED, FAILED])
    told.wait()
    told.end(told.calls[0], rc=1, stderr="no such mailbox")
    return told


def causes(told: Told, author: Author = ROOT) -> list[str]:
    told.wait()
    return [one.reason for one in told.ask(author, GetStatus()).checks[N1].failed_alerts]


def test_a_failure_is_reported_until_the_same_recipient_is_reached():
    told = undelivered("alert log /log.sh to x to y")
    told.end(told.calls[1])
    assert causes(told) == ["exit code 1: no such mailbox"]
    told.end(told.calls[2])
    assert causes(told) == []


@pytest.mark.parametrize(
    ("change", "left"),
    [("alert log /new.sh to x", []), ("alert log /log.sh meta enabled=false to x", []),
     ("alert other /log.sh", ["it took too long"])],
)  # fmt: skip
def test_a_change_of_the_alert_ends_the_report_also_for_a_call_under_way(change: str, left: list[str]):
    told = undelivered()
    told.configure(change)
    told.end(told.calls[1], rc=None)
    assert causes(told) == left


@pytest.mark.parametrize(("readable", "count"), [("/cib", 1), ("/cib/status", 0)])
def test_only_a_user_who_may_read_the_alert_gets_its_failure(readable: str, count: int):
    told = undelivered()
    told.configure(f"role reader read xpath:{readable}\nacl_target anna reader\nproperty enable-acl=true")
    assert len(causes(told, Author(user="anna", uid=1000))) == count


@pytest.mark.parametrize(
    ("written", "shown"), [("%06N", "123000"), ("%3N", "123"), ("%N", "123000000"), ("%%", "%"), ("", "")]
)
def test_fractions_of_seconds(written: str, shown: str):
    assert format_time(AT_MS, written) == shown


def test_a_fencing_that_failed_has_pacemakers_task_and_a_negative_code():
    told = of_fencing(msgspec.structs.replace(FENCED, ok=False, reason="no route")).variables
    assert (told["task"], told["rc"]) == ("st_notify_fence", "-201")
    assert told["desc"] == "Operation reboot of n2 by n1 for hashelld@n1: Error (no route)"


def operation(**changes: object) -> Message:
    told = of_operation("n1", ActionResult(resource="web", ended_ms=AT_MS, **{"operation": "start", **changes}))
    assert told is not None
    return told


@pytest.mark.needs("/usr/share/pacemaker/alerts/alert_file.sh.sample")
@pytest.mark.parametrize(
    ("message", "line"),
    [
        (of_node(AT_MS, "n2", "2", is_member=False), "Node 'n2' is now 'lost'"),
        (of_fencing(FENCED), "Fencing Operation reboot of n2 by n1 for hashelld@n1: OK"),
        (of_operation("n1", FAILED), "Resource operation 'monitor (10000)' for 'web' on 'n1': not running"),
        (operation(status=OpStatus.TIMED_OUT), "Resource operation 'start' for 'web' on 'n1': Timed Out"),
        (operation(status=OpStatus.HARD), "Resource operation 'start' for 'web' on 'n1': Hard error"),
        (of_attributes(AT_MS, "n1", "1", {}, {"a": "b"})[0], "Attribute 'a' on node 'n1' was updated to 'b'"),
    ],
)
def test_pacemakers_sample_for_files_writes_what_happened(message: Message, line: str, tmp_path: Path):
    file = tmp_path / "alerts"
    subprocess.run([SAMPLES / "alert_file.sh.sample"], env=message.environment(str(file), "%s", 1), check=True)
    assert file.read_text() == f"{AT_MS // 1000}: {line}\n"


@pytest.mark.needs("/usr/share/pacemaker/alerts/alert_file.sh.sample")
@pytest.mark.parametrize(("sample", "program"), [("alert_smtp", "sendmail"), ("alert_snmp", "snmptrap")])
def test_pacemakers_samples_for_mail_and_snmp_send_what_happened(sample: str, program: str, tmp_path: Path):
    out = tmp_path / "out"
    for name, body in ((program, f'echo "$@" >>{out}; test -t 0 || cat >>{out}'), ("crm_attribute", "echo blue")):
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    told = of_node(AT_MS, "n2", "2", is_member=False).environment("ops@example.com", "%s", 1)
    environment = {**told, "PATH": f"{tmp_path}:/usr/bin:/bin", "trap_binary": str(tmp_path / program)}
    subprocess.run([SAMPLES / f"{sample}.sh.sample"], env=environment, stdin=subprocess.DEVNULL, check=True)
    assert "n2" in out.read_text()
    assert "lost" in out.read_text()
