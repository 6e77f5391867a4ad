"""What the answers of the devices mean, and what to do. Pure. A critical finding is a problem."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from hashell.cluster.fence_check.plan import FenceCheckPlan
from hashell.outcomes import CRITICAL, NOTE, WARNING, CheckState, Finding
from hashell.outcomes.fencing import PowerAnswer, PowerState
from hashelld.agents.fence import does_fence
from hashelld.cib.properties import properties
from hashelld.model.agents.device import NULL
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed, stated
from hashelld.takeover.coverage import Means
from hashelld.takeover.outlets import shared_outlets
from hashelld.takeover.topology import chosen_levels


_GOOD = (PowerState.ON, PowerState.OFF, PowerState.WORKING)


def finding(state: CheckState, text: str, *, node: str = "", device: str = "", advice: str = "") -> Finding:
    """A finding of this check."""
    label = "NO FENCE" if state is CRITICAL else "NOTICE"
    return Finding(state, "device", label, text, resource=device, node=node, advice=advice)


def of_configuration(plan: FenceCheckPlan) -> Iterator[Finding]:
    """What is known without a question."""
    if len(plan.nodes) < 2:
        return
    if not properties(plan.cib).has_fencing:
        text = "fencing is disabled, so a lost node is not fenced"
        yield finding(CRITICAL, text, advice="configure a device, then property stonith-enabled=true")
    for cover in map(plan.coverage.of, plan.nodes):
        if cover.means is Means.NONE:
            yield finding(CRITICAL, cover.text, node=cover.node, advice=cover.advice)
        elif cover.means is Means.WATCHDOG:
            after = format_duration(cover.watchdog_ms)
            text = f"{cover.node} counts as fenced by its watchdog after {after}; a watchdog cannot be asked"
            yield finding(NOTE, text, node=cover.node)
    for one in plan.coverage.strangers():
        yield finding(WARNING, one.text, device=one.device, advice=one.advice)
    for name in dict.fromkeys(device.id for device in plan.used.values() if device.agent.type == NULL):
        text = f"{name} is stonith:null, which reports success and fences nothing"
        yield finding(CRITICAL, text, device=name, advice="replace it with a real device: stonith list")
    for unused in plan.coverage.unclear + plan.coverage.distrusted:
        yield finding(CRITICAL, unused.text, device=unused.devices[0], advice=unused.advice)
    for shared in shared_outlets((node, device) for (node, _), device in plan.used.items()):
        yield finding(CRITICAL, shared.text, device=shared.devices[0], advice=shared.advice)


def of_answers(plan: FenceCheckPlan, answers: Sequence[PowerAnswer], running: Collection[str]) -> Iterator[Finding]:
    """What the devices said. The `running` nodes were online before and after."""
    for node in plan.nodes:
        about = [one for one in answers if one.node == node]
        for device in dict.fromkeys(one.device for one in about):
            yield from _of_device(plan, about, device, is_running=node in running)
        yield from _of_unknown(plan, node, about)
    for name, disk in dict.fromkeys((one.device, disk) for one in answers for disk in one.lost_disks):
        callers = listed(dict.fromkeys(one.asked_from for one in answers if disk in one.lost_disks))
        text = f"the SBD disk {disk} fails on {callers}; {name} still fences through the other disks"
        yield finding(WARNING, text, device=name, advice="repair it before another one is lost; see: cluster sbd")
    mute = (plan.used[NodeId(one.node), one.device] for one in answers if one.state is PowerState.WORKING)
    for name in dict.fromkeys(device.id for device in mute if does_fence(device.agent)):
        text = f"{name} works, but cannot report the state of a node"
        yield finding(NOTE, text, device=name, advice="only fencing shows that it switches the right machine")


def _of_device(plan: FenceCheckPlan, about: Sequence[PowerAnswer], name: str, *, is_running: bool) -> Iterator[Finding]:
    said = [one for one in about if one.device == name]
    node, states = NodeId(said[0].node), {one.state for one in said}
    device = plan.used[node, name]
    if PowerState.OFF in states and is_running:
        if device.is_fabric:
            text = f"{name} says that {node} is cut off, but {node} is online"
            advice = f"check the plug of {node}; if it is right, restore the access: node power {node} on {name}"
        else:
            text = f"{name} says that {node} is off, but {node} is online, so the device would not switch it off"
            advice = f"correct the address or the plug of {node}: configure edit {name}"
        yield finding(CRITICAL, text, node=node, device=name, advice=advice)
    for reason in dict.fromkeys(one.reason for one in said if one.state is PowerState.FAILED):
        callers = [one.asked_from for one in said if one.state is PowerState.FAILED and one.reason == reason]
        text = f"{name} fails for {node} when asked from {listed(callers)}: {reason}{_left(plan, about, callers)}"
        fine = [one.asked_from for one in said if one.state in _GOOD]
        advice = (
            f"it answers {listed(fine)}, so check the route, firewall, agent and secrets on {listed(callers)}"
            if fine
            else f"check the device, and its address, login and plug: configure show {name}"
        )
        yield finding(CRITICAL, text, node=node, device=name, advice=advice)


def _left(plan: FenceCheckPlan, about: Sequence[PowerAnswer], callers: Sequence[str]) -> str:
    """Whether these nodes have another level of which all devices have answered. Pacemaker asks other nodes."""
    if plan.is_pacemaker:
        return ""
    node, without = NodeId(about[0].node), []
    for caller in callers:
        good = {one.device for one in about if one.asked_from == caller and one.state in _GOOD}
        if not any(all(device.id in good for device in level) for level in plan.levels(NodeId(caller), node)):
            without.append(caller)
    if not without:
        return ". Another device answers"
    if plan.coverage.of(node).watchdog_ms:
        return f". The watchdog of {node} would count instead"
    return f". {stated(without, 'has')} no other way to fence {node}"


def _of_unknown(plan: FenceCheckPlan, node: NodeId, about: Sequence[PowerAnswer]) -> Iterator[Finding]:
    """Devices that do not know the node. That is in order if others do, unless the topology names them."""
    unknown = [one for one in about if one.state is PowerState.NOT_ITS_NODE]
    names = tuple(dict.fromkeys(one.device for one in unknown))
    if not names:
        return
    levels = plan.levels(NodeId(unknown[0].asked_from), node)
    text = f"{stated(names, 'does')} not know {node}"
    advice = f"name its plug in pcmk_host_map: configure edit {' '.join(names)}"
    if all(any(device.id in names for device in level) for level in levels):
        yield finding(CRITICAL, f"no device can fence {node}: {text}", node=node, advice=advice)
    elif chosen_levels(plan.cib, node) is not None:
        yield finding(WARNING, f"a fencing level of {node} cannot succeed: {text}", node=node, advice=advice)


def of_unasked(answers: Sequence[PowerAnswer]) -> Iterator[Finding]:
    """Devices that a node has not called. What is not known to work is a problem."""
    callers: dict[tuple[str, str], list[str]] = {}
    for one in answers:
        if one.state is PowerState.NOT_ASKED:
            callers.setdefault((one.device, one.reason), []).append(one.asked_from)
    for (device, reason), names in callers.items():
        text = f"{device} was not asked from {listed(dict.fromkeys(names))}: {reason}"
        yield finding(CRITICAL, text, device=device, advice=f"see: configure show {device}")
