"""Which devices can fence a node, and the parameters, timeouts and operations for them."""

from __future__ import annotations

import msgspec
import pytest

from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent, AttributeSet, NvPair, Primitive, Template
from hashelld.takeover.devices import Device, levels_for, steps_of
from tests.core.fencing.fencing_rig import FENCE_X, TARGET, attributes, cib, device


def names(document: Cib, target: NodeId = TARGET) -> list[str]:
    return [d.id for level in levels_for(document, target) for d in level]


def only(document: Cib) -> Device:
    ((found,),) = levels_for(document, TARGET)
    return found


def test_devices_are_sorted_by_priority_then_by_order():
    document = cib(
        device("a"), device("b", meta={"priority": "5"}), device("c", priority="7"), device("d", meta={"priority": "5"})
    )
    assert names(document) == ["c", "b", "d", "a"]


def test_resources_that_are_not_usable_devices():
    dummy = device("dummy", agent=Agent("ocf", "heartbeat", "Dummy"))
    stopped = device("stopped", meta={"target-role": "Stopped"})
    lost = Primitive(id=ResourceId("lost"), template=ResourceId("absent"))
    assert names(cib(dummy, stopped, lost)) == []


def test_a_device_takes_agent_and_parameters_from_its_template():
    template = Template(
        id=ResourceId("t"),
        agent=FENCE_X,
        params=attributes({"ip": "1", "user": "u"}),
        meta=attributes({"priority": "3"}),
    )
    primitive = Primitive(id=ResourceId("d"), template=ResourceId("t"), params=attributes({"ip": "2"}))
    found = only(cib(template, primitive))
    assert (found.agent, found.parameters) == (FENCE_X, {"ip": "2", "user": "u"})


def test_the_parameter_set_with_the_highest_score_wins_and_sets_with_rules_are_ignored():
    plain = device("d")
    ruled = msgspec.structs.replace(attributes({"ip": "rule"}, "99")[0], rules=(msgspec.Raw(b"{}"),))
    sets = (*attributes({"ip": "low", "x": "1"}, "1"), *attributes({"ip": "high"}, "5"), ruled)
    assert only(cib(msgspec.structs.replace(plain, params=sets))).parameters == {"ip": "high", "x": "1"}


def test_a_device_may_refer_to_the_parameters_of_another():
    shared = AttributeSet((NvPair("ip", "1"),), id="shared")
    owner = msgspec.structs.replace(device("a", pcmk_host_list="x"), params=(shared,))
    user = msgspec.structs.replace(device("b"), params=(AttributeSet(id_ref="shared"),))
    dangling = msgspec.structs.replace(device("c"), params=(AttributeSet(id_ref="absent"),))
    levels = levels_for(cib(owner, user, dangling), TARGET)
    assert [level[0].parameters for level in levels] == [{"ip": "1"}, {"ip": "1"}, {}]


@pytest.mark.parametrize(
    ("params", "properties", "timeout_ms", "tries"),
    [
        ({}, {}, 60_000, 2),
        ({}, {"stonith_timeout": "90s"}, 90_000, 2),
        ({"pcmk_off_timeout": "7s", "pcmk_off_retries": "4"}, {"stonith_timeout": "90s"}, 7_000, 4),
        ({"pcmk_reboot_timeout": "7s", "pcmk_reboot_retries": "4"}, {}, 60_000, 2),
        ({"pcmk_off_timeout": "soon", "pcmk_off_retries": "many"}, {}, 60_000, 2),
        ({"pcmk_off_retries": "0"}, {}, 60_000, 1),
    ],
)
def test_timeouts_and_retries(params, properties, timeout_ms, tries):
    found = only(cib(device("d", **params), **properties))
    assert (found.timeout_ms("off"), found.tries("off")) == (timeout_ms, tries)


def steps(operation: str, *agents: str, **params: str) -> list[str]:
    devices = [device(f"d{n}", agent=Agent("stonith", "", agent), **params) for n, agent in enumerate(agents)]
    found = tuple(one for (one,) in levels_for(cib(*devices), TARGET))
    texts = []
    for step in steps_of(found, operation):
        mark = "?" if step.is_afterwards else ""
        texts.append(f"{step.operation} {step.device.id}{mark}")
    return texts


@pytest.mark.parametrize(
    ("operation", "agents", "expected"),
    [
        ("off", ["fence_x"], ["off d0"]),
        ("reboot", ["fence_x"], ["reboot d0"]),
        ("on", ["fence_x", "fence_x"], ["on d0", "on d1"]),
        ("off", ["fence_x", "fence_x"], ["off d0", "off d1"]),
        ("reboot", ["fence_x", "fence_x"], ["off d0", "off d1", "on d0?", "on d1?"]),
        ("reboot", ["fence_scsi"], ["off d0"]),
        ("reboot", ["fence_scsi", "fence_x"], ["off d0", "off d1", "on d1?"]),
    ],
)
def test_the_steps_of_an_operation_at_a_level(operation, agents, expected):
    assert steps(operation, *agents) == expected


def test_pcmk_reboot_action_replaces_the_reboot_of_an_agent():
    assert steps("reboot", "fence_scsi", pcmk_reboot_action="off") == ["reboot d0"]


def test_each_operation_has_its_own_timeout_and_retries():
    found = only(cib(device("d", pcmk_off_timeout="7s", pcmk_on_retries="5", pcmk_list_timeout="3s")))
    assert [found.timeout_ms(o) for o in ("off", "on", "list", "status")] == [7_000, 60_000, 3_000, 60_000]
    assert [found.tries(o) for o in ("off", "on")] == [2, 5]


@pytest.mark.parametrize(
    ("agent", "meta", "ends"),
    [
        ("fence_x", {}, True),
        ("fence_x", {"provides": "unfencing"}, False),
        ("fence_scsi", {}, False),
        ("fence_kdump", {}, True),
        ("external/ipmi", {}, True),
    ],
)
def test_which_agents_end_the_daemon_of_their_target(agent, meta, ends):
    document = cib(device("d", agent=Agent("stonith", "", agent), meta=meta))
    assert only(document).ends_daemon == ends
    assert len(levels_for(document, TARGET, has_to_end=True)) == ends


def test_a_template_can_mark_a_device_as_fabric_fencing():
    template = Template(id=ResourceId("t"), agent=FENCE_X, meta=attributes({"provides": "Unfencing"}))
    document = cib(template, Primitive(id=ResourceId("d"), template=ResourceId("t")))
    assert levels_for(document, TARGET, has_to_end=True) == ()


def test_a_device_that_only_checks_is_not_a_level():
    heuristics = device("ping", agent=Agent("stonith", "", "fence_heuristics_ping"))
    assert names(cib(heuristics, device("d"))) == ["d"]
    assert names(cib(heuristics)) == []
