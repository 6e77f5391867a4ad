"""Checks fencing: if it is on, there must be a device; if it is off, nothing may rely on it."""

from __future__ import annotations

from typing import Final

from hashelld.cib.attribute_sets import ranked
from hashelld.cib.diagnostic import suggest
from hashelld.cib.document import PROPERTY, Cib, Properties
from hashelld.cib.properties import (
    FENCING,
    NO_QUORUM_POLICY,
    WATCHDOG_TIMEOUT,
    NoQuorum,
    occurrences,
    properties,
    read_properties,
)
from hashelld.cib.resources import effective_agent, template_of
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.agents.device import FABRIC, FENCING_DEVICE, PROVIDES, is_unfencing
from hashelld.model.constraint import TicketConstraint
from hashelld.model.option import parse_boolean
from hashelld.model.resource import NvPair, Primitive, Template, pairs_of


_ON: Final = "set stonith-enabled=true and configure a fencing device"


def check_fencing(verifier: Verifier) -> None:
    """Check that there is a fencing device if fencing is on, because otherwise no resource starts."""
    cib = verifier.cib
    if not properties(cib).has_fencing:
        _check_without(verifier)
        return
    primitives = [o for o in cib.objects if isinstance(o, Primitive)]
    _check_protection(verifier)
    _check_pair(verifier, primitives)
    if any(verifier.is_device(one.id) for one in primitives):
        return
    if properties(cib).watchdog_timeout_ms:
        asker, pair = _origin(cib, WATCHDOG_TIMEOUT)
        timeout = f"{pair.name}={pair.value}"
        text = f"there is no fencing device, so the cluster relies on the watchdog of a lost node ({timeout})"
        hint = "each node's hashelld.toml needs a [watchdog] section; check it with cluster health"
        verifier.warning(asker, "watchdog-fencing", text, timeout, hint)
        return
    message = "fencing is enabled, but there is no fencing device: resources will not start"
    hint = "add one with stonith create NAME AGENT, or accept the risk: configure property stonith-enabled=false"
    if parse_boolean(given := properties(cib).values.given(FENCING) or ""):
        verifier.objection(_origin(cib, FENCING)[0], "no-fencing-device", message, given, hint)
    elif primitives:
        verifier.warning(None, "no-fencing-device", message, hint=hint)


def _origin(cib: Cib, name: str) -> tuple[Properties, NvPair]:
    """Where a property that has a value is written. If only a reference gives it, the first set stands for it."""
    values = properties(cib).values
    counting = NvPair(values.name_in_use(name) or name, values.given(name))
    return next((each for each, _ in occurrences(cib, name)), ranked(cib, PROPERTY)[0]), counting


def _check_protection(verifier: Verifier) -> None:
    """Check that the `fencing-device` of each resource is a fencing device."""
    for found in verifier.cib.resources:
        for pair in pairs_of(found.meta):
            if pair.name == FENCING_DEVICE and pair.value and not verifier.is_device(pair.value):
                message = f"{found.id}: {FENCING_DEVICE}={pair.value}, but that is not a fencing device"
                hint = suggest(pair.value, (o.id for o in verifier.cib.resources if verifier.is_device(o.id)))
                verifier.objection(found, "no-fencing-device", message, pair.value, hint)


def _check_pair(verifier: Verifier, primitives: list[Primitive]) -> None:
    """With two nodes, warn if no device can switch a node off, because then the other one cannot continue alone."""
    devices = [one for one in primitives if verifier.is_device(one.id)]
    if len(verifier.cib.nodes) != 2 or not devices:
        return
    named = {p.value for o in verifier.cib.resources for p in pairs_of(o.meta) if p.name == FENCING_DEVICE}
    if all(_leaves_running(verifier, one, named) for one in devices):
        message = (
            "no fencing device can switch a node off: with two_node, a node that loses the other one freezes until you "
            "run `node fence NODE --confirm`"
        )
        verifier.warning(devices[0], "fabric-only", message, hint="add a device that switches nodes off")


def _leaves_running(verifier: Verifier, device: Primitive, named: set[str | None]) -> bool:
    template, agent = template_of(verifier.cib, device), effective_agent(verifier.cib, device)
    metas = (*pairs_of(device.meta), *(pairs_of(template.meta) if template is not None else ()))
    provides = any(pair.name == PROVIDES and is_unfencing(pair.value) for pair in metas)
    return device.id in named or provides or (agent is not None and agent.type in FABRIC)


def _check_without(verifier: Verifier) -> None:
    """Object to settings that need fencing although it is off."""
    for found in verifier.cib.objects:
        match found:
            case Primitive() | Template():
                for operation in found.operations:
                    if operation.option("on-fail") == "fence":
                        message = f"{found.id} {operation.name}: on-fail=fence, but fencing is disabled"
                        verifier.objection(found, "fencing-disabled", message, "on-fail=fence", _ON)
            case TicketConstraint(loss_policy="fence"):
                message = f"{found.id}: loss-policy=fence, but fencing is disabled"
                verifier.objection(found, "fencing-disabled", message, "loss-policy=fence", _ON)
            case _:
                pass
    for holder, pair in occurrences(verifier.cib, NO_QUORUM_POLICY):
        policy = read_properties({pair.name: pair.value or ""}).no_quorum
        if policy is NoQuorum.SUICIDE:
            message = f"{pair.name}={pair.value}, but fencing is disabled"
            verifier.objection(holder, "fencing-disabled", message, pair.value or "", _ON)
        elif policy is NoQuorum.IGNORE:
            message = (
                f"{pair.name}=ignore, but fencing is disabled: when nodes only lose contact, each side "
                "may run the same resources and damage their data"
            )
            verifier.warning(holder, "ignored-quorum", message, pair.value or "", _ON)
