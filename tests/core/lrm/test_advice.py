"""An agent gets the time that it recommends, if that is longer and the user has written none."""

from __future__ import annotations

import pytest

from hashelld.cib.view import NodeView
from hashelld.core.lrm.advice import FIRST_WAIT_MS, LATER_WAIT_MS, RETRIES, RETRY_MS
from hashelld.model.action import ActionKind
from hashelld.model.agents.metadata import ADVISED
from hashelld.policy.pending import merged, pending_operations
from hashelld.wire.work import UnderWay
from tests.build import configuration
from tests.core.lrm.lrm_rig import NODE, VIP, WALL_MS, WEB, Rig, act, probe


PATH = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
PLAIN = "primitive vip ocf:heartbeat:Dummy"
ASKED = "Dummy-metadata"


def metadata(timeout: str = "90s") -> str:
    actions = "".join(f'<action name="{name}" timeout="{timeout}"/>' for name in (*sorted(ADVISED), "monitor"))
    return f'<resource-agent name="Dummy"><actions>{actions}</actions></resource-agent>'


def configure(rig: Rig, text: str) -> None:
    rig.take(rig.lrm.on_configuration(configuration(text), WALL_MS))


def probed(text: str = PLAIN, answer: str | None = metadata(), files: dict[str, str] | None = None) -> Rig:
    rig = Rig(files or {PATH: "first"})
    configure(rig, text)
    assert rig.order(probe()) == ["vip_monitor_0@node1", ASKED]
    rig.end("vip_monitor", 7)
    if answer is not None:
        rig.end(ASKED, stdout=answer)
    return rig


def given_s(rig: Rig) -> int:
    """The timeout of the operation that is running, which the agent is told, too."""
    (run,) = (one for one in rig.running.values() if one.label.startswith("vip_"))
    assert run.environment["OCF_RESKEY_CRM_meta_timeout"] == str(run.timeout_ms)
    return run.timeout_ms // 1000


@pytest.mark.parametrize("operation", [*sorted(ADVISED), "monitor"])
def test_each_change_gets_the_advice_and_begins_at_once(operation: str) -> None:
    rig = probed()
    rig.started()
    assert rig.order(act(operation)) == [f"vip_{operation}_0@node1"]
    assert given_s(rig) == (20 if operation == "monitor" else 90)


@pytest.mark.parametrize("operation", ["promote", "stop"])
@pytest.mark.parametrize(
    ("text", "timeout_s"),
    [
        (PLAIN + " op {} timeout=20s", 20),
        (PLAIN + " op {} on-fail=block op start timeout=20s", 90),
        (PLAIN + "\nop_defaults timeout=20s", 20),
        (PLAIN + "\nproperty default-action-timeout=20s", 20),
        ("rsc_template t ocf:heartbeat:Dummy op {} timeout=20s\nprimitive vip @t", 20),
    ],
)
def test_a_written_timeout_stays(text: str, timeout_s: int, operation: str) -> None:
    rig = probed(text.format(operation))
    rig.started()
    rig.order(act(operation))
    assert given_s(rig) == timeout_s


@pytest.mark.parametrize(
    ("answer", "timeout_s"),
    [
        (metadata("2min"), 120),
        (metadata("45"), 45),
        (metadata("5s"), 20),
        (metadata("soon"), 20),
        (metadata("-90s"), 20),
        (metadata("500h"), 86_400),
        (f"a warning & more\n{metadata()[10:]}usage", 90),
        (metadata()[:-40], 20),
        ("usage: start|stop", 20),
    ],
)
def test_only_a_usable_and_longer_advice_counts(answer: str, timeout_s: int) -> None:
    rig = probed(answer=answer)
    rig.order(act())
    assert given_s(rig) == timeout_s


def test_the_first_start_waits_for_the_answer() -> None:
    rig = probed(answer=None)
    assert rig.order(act()) == []
    assert rig.lrm.advice.is_awaited(rig.now)
    rig.end(ASKED, stdout=metadata())
    assert given_s(rig) == 90


def test_a_call_that_hangs_delays_only_the_first_start_and_is_repeated() -> None:
    rig = probed(answer=None)
    rig.order(act())
    rig.at(FIRST_WAIT_MS)
    assert given_s(rig) == 20
    rig.end("vip_start")
    rig.end(ASKED, None)
    assert rig.at(rig.now + RETRY_MS) == [ASKED]
    assert rig.order(act("start", WEB)) == ["web_start_0@node1"]
    rig.end(ASKED, stdout=metadata())
    rig.order(act("stop"))
    assert given_s(rig) == 90


@pytest.mark.parametrize(("answer", "timeout_s"), [(metadata("300s"), 300), ("syntax error", 90), (None, 90)])
def test_an_updated_agent_is_asked_again(answer: str | None, timeout_s: int) -> None:
    files = {PATH: "first"}
    rig = probed(files=files)
    files[PATH] = "second"
    assert rig.order(act()) == [ASKED]
    if answer is None:
        rig.at(LATER_WAIT_MS)
    else:
        rig.end(ASKED, stdout=answer)
    assert given_s(rig) == timeout_s


def test_an_agent_that_cannot_be_executed_is_asked_once_for_an_operation() -> None:
    rig = probed(answer=None)
    rig.end(ASKED, None, error="not executable")
    assert rig.order(act()) == [ASKED]
    assert rig.end(ASKED, None, error="not executable") == ["vip_start_0@node1"]


def test_an_idle_node_soon_asks_no_more() -> None:
    assert probed().lrm.deadline() is None
    rig = probed(answer=None)
    for _ in range(RETRIES):
        rig.end(ASKED, stdout="rubbish")
        assert rig.at(rig.now + 60_000) == [ASKED]
    rig.end(ASKED, stdout="rubbish")
    assert rig.lrm.deadline() is None


def test_an_agent_that_no_resource_uses_is_not_asked_again() -> None:
    rig = probed(answer="rubbish")
    rig.order(act("delete", kind=ActionKind.FORGET))
    assert (rig.at(RETRY_MS), rig.lrm.deadline()) == ([], None)


@pytest.mark.parametrize(("more", "timeout_s"), [("", 90), (" op stop timeout=20s", 20)])
def test_the_next_daemon_stops_a_deleted_resource_in_the_same_time(more: str, timeout_s: int) -> None:
    first = probed(PLAIN + more)
    first.started()
    rig = Rig({PATH: "first"}, inherited=[one for one in first.records.values() if one is not None])
    rig.order(probe(agent=None))
    rig.end("vip_monitor")
    rig.order(act("stop"))
    rig.end(ASKED, stdout=metadata())
    assert given_s(rig) == timeout_s


def test_the_status_and_the_result_name_the_longer_time() -> None:
    rig = probed()
    rig.order(act())
    reported = pending_operations(configuration(PLAIN), [NodeView(node=NODE, status=rig.lrm.status())], WALL_MS)
    ordered = UnderWay(resource=VIP, operation="start", node=NODE, timeout_ms=20_000)
    assert [one.timeout_ms for one in merged([ordered], reported)] == [90_000]
    rig.end("vip_start", None)
    assert rig.done[2].reason == "timed out after 90s"
