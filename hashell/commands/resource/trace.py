"""`resource trace` and `untrace`: what an agent does, written to a file."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec.structs import replace

from hashell.configuration.changes import set_at_once
from hashell.configuration.objects import TRACE, resource_of
from hashell.errors import Refused
from hashell.grammar.kinds import PrimitiveRef, word
from hashell.grammar.registry import command
from hashell.grammar.value_kinds import intervals, operations
from hashell.outcomes import Outcome
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.cib.resources import effective_agent
from hashelld.model.duration import parse_duration
from hashelld.model.resource import (
    NvPair,
    Operation,
    Primitive,
    value_of,
    with_value,
)


_TRACED: Final = ("start", "monitor", "stop")

Traced = Annotated[str, word("an operation, such as monitor (default: start, monitor and stop)", offer=operations)]
Interval = Annotated[str, word("only the operation with this interval, such as 10s", offer=intervals)]


@command(
    "resource",
    "trace",
    examples=("resource trace web", "resource trace web monitor", "resource trace web monitor 10s"),
    in_web=True,
)
def resource_trace(
    session: Session, primitive: PrimitiveRef, operation: Traced | None = None, interval: Interval | None = None
) -> Outcome:
    """Let a shell agent log every step of an operation.

    By default it traces start, monitor and stop.

    OCF agents write their traces to /var/lib/heartbeat/trace_ra. `resource untrace` ends the tracing. Other classes of
    agents cannot be traced: for a systemd unit, see `resource logs`.
    """
    found = _primitive(session, primitive)
    _check_traceable(session, found)
    operations = list(found.operations)
    for name in (operation,) if operation else _TRACED:
        if not any(one.name == name for one in operations):
            operations.append(Operation(name, (NvPair("interval", interval or "0"),)))
    traced = tuple(_with_trace(one, "1") if _is_meant(one, operation, interval) else one for one in operations)
    if not any(_is_meant(one, operation, interval) for one in operations):
        raise Refused(f"{primitive} has no {operation} with interval {interval}.")
    changed = replace(found, operations=traced)
    what = operation or "start, monitor and stop"
    return set_at_once(session, (Put(changed),) if changed != found else (), f"{what} of {primitive} is traced.")


@command("resource", "untrace", examples=("resource untrace web", "resource untrace web monitor"), in_web=True)
def resource_untrace(
    session: Session, primitive: PrimitiveRef, operation: Traced | None = None, interval: Interval | None = None
) -> Outcome:
    """End the tracing of an agent.

    Operations that were added only for the trace are deleted.
    """
    found = _primitive(session, primitive)
    kept = []
    for one in found.operations:
        if value_of(one.params, TRACE) is None or not _is_meant(one, operation, interval, is_any=operation is None):
            kept.append(one)
            continue
        plain = _with_trace(one, None)
        is_own = (
            plain.params or plain.meta or plain.id or any(pair != NvPair("interval", "0") for pair in plain.options)
        )
        if is_own:
            kept.append(plain)
    changed = replace(found, operations=tuple(kept))
    return set_at_once(session, (Put(changed),) if changed != found else (), f"The tracing of {primitive} has ended.")


def _check_traceable(session: Session, primitive: Primitive) -> None:
    """Only OCF agents read the parameter that asks for a trace."""
    agent = effective_agent(session.applied().cib, primitive)
    if agent is None or agent.standard == "ocf":
        return
    text = f"{primitive.id} has no OCF shell agent, which a trace needs. For its last failure: describe {primitive.id}"
    raise Refused(f"{text}\nFor what it has printed: resource logs {primitive.id}")


def _with_trace(operation: Operation, value: str | None) -> Operation:
    return replace(operation, params=with_value(operation.params, TRACE, value))


def _primitive(session: Session, name: str) -> Primitive:
    found = resource_of(session.applied().cib, name)
    assert isinstance(found, Primitive)
    return found


def _is_meant(configured: Operation, operation: str | None, interval: str | None, *, is_any: bool = False) -> bool:
    if interval is not None and configured.interval_ms != (parse_duration(interval) or 0):
        return False
    return is_any or configured.name == operation or (operation is None and configured.name in _TRACED)
