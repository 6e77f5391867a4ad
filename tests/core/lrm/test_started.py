"""A node remembers how it has started a resource, and its next daemon does, too."""

from __future__ import annotations

import msgspec
import pytest

from hashelld.core.effects import KeepStarted, RunAgent
from hashelld.core.lrm.hidden_parameters import with_secrets
from hashelld.core.lrm.queues import OrderKey
from hashelld.model.resource import Agent
from tests.build import configuration
from tests.core.lrm.lrm_rig import EPOCH, VIP, Rig, act, probe, watch


OLD, NEW = ({"parameters": {"ip": name}, "digest": name} for name in ("old", "new"))


def running() -> Rig:
    rig = Rig()
    rig.order(act("start", **OLD))
    rig.end("vip_start")
    return rig


def restarted(rig: Rig, log: object = None) -> Rig:
    return Rig(inherited=with_secrets(list(filter(None, rig.records.values())), log))


def told(rig: Rig, name: str = "ip") -> str:
    (agent,) = rig.running.values()
    return agent.environment[f"OCF_RESKEY_{name}"]


def test_the_record_is_written_before_the_start_and_deleted_after_the_stop() -> None:
    rig = Rig()
    outputs = rig.lrm.on_order(0, 0, OrderKey(EPOCH, 99), act("start"))
    assert [type(one) for one in outputs if isinstance(one, KeepStarted | RunAgent)] == [KeepStarted, RunAgent]
    rig.take(outputs)
    rig = restarted(rig)
    assert rig.lrm.started.has(VIP)
    rig.order(act("stop"))
    rig.end("vip_stop")
    assert (rig.records, rig.lrm.status().started) == ({VIP: None}, {})


def test_a_start_that_never_ran_leaves_no_record() -> None:
    rig = Rig()
    rig.order(act("start"))
    rig.end("vip_start", None, error="no such file")
    assert not rig.lrm.started.has(VIP)
    assert not restarted(rig).lrm.started.has(VIP)


def test_a_deleted_resource_that_has_crashed_is_stopped_as_it_was_started() -> None:
    rig = Rig()
    rig.order(act("start", meta={"clone_max": "2"}, **OLD))
    rig.end("vip_start")
    rig.order(watch())
    rig.end("vip_monitor", 7)
    rig.order(act("stop", agent=None))
    assert (told(rig), told(rig, "CRM_meta_clone_max")) == ("old", "2")


@pytest.mark.parametrize(("ordered_ms", "expected"), [(20_000, "90000"), (200_000, "200000")])
def test_the_longer_timeout_counts(ordered_ms: int, expected: str) -> None:
    rig = running()
    rig.take(rig.lrm.on_configuration(configuration("primitive vip Dummy\nop_defaults timeout=90s"), 0))
    rig = restarted(rig)
    rig.order(act("stop", timeout_ms=ordered_ms))
    assert told(rig, "CRM_meta_timeout") == expected


@pytest.mark.parametrize(
    ("later", "expected"),
    [
        ("", ("100000", "continue")),
        ("primitive vip Dummy", ("100000", "continue")),
        ("primitive vip systemd:app op stop timeout=5s", ("5000",)),
    ],
)
def test_a_unit_keeps_the_time_of_systemd_until_the_user_limits_it(later: str, expected: tuple[str, ...]) -> None:
    rig = Rig()
    rig.take(rig.lrm.on_configuration(configuration("primitive vip systemd:app"), 0))
    rig.order(act("start", agent=Agent("systemd", "", "app")))
    rig = restarted(rig)
    rig.take(rig.lrm.on_configuration(configuration(later), 0))
    rig.order(act("stop", timeout_ms=5_000))
    assert [agent.argv[-len(expected) :] for agent in rig.running.values()] == [expected]


@pytest.mark.parametrize(("old_rc", "new_rc", "expected"), [(0, 0, "new"), (6, 0, "new"), (0, 7, "old"), (0, 1, "old")])
def test_after_a_failed_stop_new_parameters_count_if_they_find_the_service(
    old_rc: int, new_rc: int, expected: str
) -> None:
    rig = running()
    rig.order(act("stop", **OLD))
    rig.end("vip_stop", 1)
    rig.take(rig.lrm.cleanup(VIP))
    rig.order(probe(**NEW), 50)
    for name, rc in (("old", old_rc), ("new", new_rc)):
        assert told(rig) == name
        rig.end("vip_monitor", rc)
    assert rig.done[50].rc == 0
    rig.order(act("stop", **NEW))
    assert told(rig) == expected


@pytest.mark.parametrize(("logged", "expected"), [("hunter2", "hunter2"), ("forgotten", "ordered")])
def test_a_password_in_clear_text_is_not_written_but_found_in_the_log(logged: str, expected: str) -> None:
    rig = Rig()
    rig.order(act("start", parameters={"password": "hunter2", "token": "secret:t"}))
    assert b"hunter2" not in msgspec.json.encode(rig.records)
    rig = restarted(rig, configuration(f"primitive vip Dummy params password={logged}"))
    rig.order(act("stop", parameters={"password": "ordered"}))
    assert (told(rig, "password"), told(rig, "token")) == (expected, "secret:t")
