"""Reads the operations of a primitive, including those of its template, with their options and defaults."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import OP_DEFAULTS
from hashelld.model.agents.units import FOLLOWS_UNIT, UNIT_TIMEOUT, may_be_unit
from hashelld.model.resource import Agent, Operation, Primitive
from hashelld.policy.attributes import META_SUFFIX, Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.settings import DEFAULT_TIMEOUT_MS, span_ms, truth
from hashelld.policy.state.operation import Op


_DEVICE_TIMEOUT: Final = "pcmk_monitor_timeout"
_FROM_DEVICE: Final = frozenset({("start", 0), ("monitor", 0)})


def read_operations(
    attributes: Attributes, source: Primitive, agent: Agent | None, device_params: dict[str, str] | None
) -> dict[tuple[str, int], Op]:
    """All operations of a primitive by name and interval; the first counts if there are several.

    An operation that does not recur is left out if it is not enabled: it runs when it is needed, with the defaults.

    `device_params` are the parameters of a fencing device (None for other resources). Its pcmk_monitor_timeout also
    applies to starts and probes.
    """
    found: dict[tuple[str, int], Op] = {}
    for operation in attributes.operations(source):
        key = (operation.name, operation.interval_ms)
        if key not in found and ((op := _read(attributes, operation, agent)).is_enabled or op.interval_ms):
            found[key] = op
    override = None if device_params is None else device_params.get(_DEVICE_TIMEOUT)
    if override is not None:
        for key in _FROM_DEVICE:
            if key not in found:
                found[key] = make_operation(*key, {})
            found[key].timeout_ms = span_ms(override, default=found[key].timeout_ms)
    return found


def single_operation(attributes: Attributes, source: Primitive, agent: Agent | None, name: str) -> Op:
    """An operation that does not recur, whether it is written or not."""
    for operation in attributes.operations(source):
        if operation.name == name and operation.interval_ms == 0:
            written = _read(attributes, operation, agent)
            if written.is_enabled:
                return written
    return implicit_operation(attributes, agent, name, 0, {})


def declines_monitor(attributes: Attributes, source: Primitive, agent: Agent | None) -> bool:
    """Does enabled=false, in a monitor or in the defaults, say that the resource shall have no monitor?"""
    written = [_read(attributes, one, agent) for one in attributes.operations(source) if one.name == "monitor"]
    monitors = [one for one in written if one.role != "stopped"]
    return not all(one.is_enabled for one in monitors or [implicit_operation(attributes, agent, "monitor", 0, {})])


def _read(attributes: Attributes, operation: Operation, agent: Agent | None) -> Op:
    facts = Facts(attributes.now_ms, agent=agent, operation=operation.name, interval_ms=operation.interval_ms)
    options = dict(attributes.defaults(OP_DEFAULTS, facts))
    if operation.meta:
        options.update(attributes.resolve(operation.meta, facts, kind=META_SUFFIX))
    for pair in operation.options:
        if pair.value is not None:
            options[pair.name] = pair.value
    op = _with_timeout(attributes, agent, operation.name, operation.interval_ms, options)
    if operation.params:
        op.params = attributes.resolve(operation.params, facts)
    return op


def implicit_operation(
    attributes: Attributes, agent: Agent | None, name: str, interval_ms: int, options: dict[str, str]
) -> Op:
    """An operation that is not in the configuration, with these options and the defaults."""
    facts = Facts(attributes.now_ms, agent=agent, operation=name, interval_ms=interval_ms)
    options = {**attributes.defaults(OP_DEFAULTS, facts), **options}
    return _with_timeout(attributes, agent, name, interval_ms, options)


def _with_timeout(
    attributes: Attributes, agent: Agent | None, name: str, interval_ms: int, options: dict[str, str]
) -> Op:
    is_default = attributes.has_own_timeouts and "timeout" not in options
    default = {"timeout": f"{attributes.action_timeout_ms}ms"}
    if is_default and may_be_unit(agent):
        default = {"timeout": UNIT_TIMEOUT, FOLLOWS_UNIT: "true"}
    op = make_operation(name, interval_ms, default | options)
    op.has_default_timeout = is_default
    return op


def make_operation(name: str, interval_ms: int, options: dict[str, str]) -> Op:
    """Create an operation from its options."""
    get = options.get
    return Op(
        name,
        interval_ms,
        timeout_ms=span_ms(get("timeout"), default=DEFAULT_TIMEOUT_MS) or DEFAULT_TIMEOUT_MS,
        start_delay_ms=span_ms(get("start-delay"), default=0),
        role=(get("role") or "").strip().lower(),
        on_fail=(get("on-fail") or "").strip().lower(),
        is_enabled=truth(get("enabled"), default=True),
        meta=options,
    )
