"""What a configuration expects of watchdogs, and whether it can rely on it.

An administrator who sets `stonith-watchdog-timeout` expects lost nodes to be fenced. So a commit that sets it to a
positive time is refused if that is below twice the watchdog's timeout, or, unless forced, if hashelld.toml has no
watchdog. Commits that leave the value alone pass; if it has no effect, `remarks` says why.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.properties import WATCHDOG_TIMEOUT, properties
from hashelld.core.properties import self_fence_ms
from hashelld.core.settings import Settings
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import Millis
from hashelld.model.resource import Primitive
from hashelld.takeover.watchdog import AT_ONCE, OWNED_BY_SBD, STOPPING
from hashelld.wire.client import Refused


_NAMED_MAX: Final = 3


def watchdog_flaw(before: Cib, after: Cib, settings: Settings, *, is_forced: bool) -> Refused | None:
    """Why a commit is refused that relies on watchdogs for fencing."""
    values, wanted_ms = properties(after).values, properties(after).watchdog_timeout_ms
    name, value = values.name_in_use(WATCHDOG_TIMEOUT), values.given(WATCHDOG_TIMEOUT)
    if wanted_ms <= 0 or value == properties(before).values.given(WATCHDOG_TIMEOUT):
        return None
    if settings.watchdog is None:
        text = f"{name}={value}, but {_why_none(settings)}: nothing would reset a lost node"
        return None if is_forced else Refused("objection", text, (text,))
    if wanted_ms < 2 * settings.watchdog.timeout_ms:
        timeout = format_duration(settings.watchdog.timeout_ms)
        text = f"{name}={value} is below twice the watchdog's timeout ({timeout}): a lost node might still run"
        return Refused("invalid", text, (text,))
    return None


def remarks(cib: Cib, settings: Settings, *, is_pair: bool) -> Iterator[str]:
    """What the configuration expects of watchdogs but does not get, for people."""
    policy, watchdog = properties(cib).no_quorum_policy, settings.watchdog
    if watchdog is None:
        if policy in AT_ONCE:
            yield f"no-quorum-policy={policy} only stops resources: {_why_none(settings)}"
    elif policy in STOPPING:
        yield from _slow_stops(cib, watchdog.stop_budget_ms)
    name, wanted_ms = properties(cib).values.name_in_use(WATCHDOG_TIMEOUT), properties(cib).watchdog_timeout_ms
    if not wanted_ms:
        return
    span_ms = self_fence_ms(cib, settings)
    if watchdog is None:
        yield f"{name} has no effect: {_why_none(settings)}"
    elif span_ms is None:
        least = format_duration(2 * watchdog.timeout_ms)
        yield f"{name} has no effect: it is below {least}, twice the timeout of [watchdog]"
    elif is_pair:
        yield f"{name} has no effect: when two nodes lose each other, neither knows whose watchdog fires"
    elif policy not in STOPPING:
        yield f"{name} has no effect: with no-quorum-policy={policy} a node that is cut off keeps running"
    elif span_ms > wanted_ms > 0:
        needed = f"{span_ms / 1000:g}s, which it may need to stop or be ended"
        yield f"a lost node counts as fenced after {needed}: {name} is shorter"


def _why_none(settings: Settings) -> str:
    return OWNED_BY_SBD if settings.needs_sbd else "hashelld.toml has no [watchdog]"


def _slow_stops(cib: Cib, budget_ms: Millis) -> Iterator[str]:
    slow = []
    for resource in cib.resources:
        stops = [op for op in resource.operations if op.name == "stop"] if isinstance(resource, Primitive) else []
        if any((parse_duration(op.option("timeout") or "") or 0) > budget_ms for op in stops):
            slow.append(resource.id)
    if slow:
        named = ", ".join(slow[:_NAMED_MAX]) + (" and others" if len(slow) > _NAMED_MAX else "")
        budget = f"stop_budget of [watchdog] ({format_duration(budget_ms)})"
        yield f"{named} may take longer to stop than {budget}: a node without quorum is reset before that"
