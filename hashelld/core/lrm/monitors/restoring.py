"""What the monitor of ocf:hashell:Address may do about a link that is away, or an address that was removed.

Rule: it waits up to `deadtime` for the link. It puts the address back only if it has seen it in its last run, the node
follows a DC, and the resource is managed. So it only restores what the cluster counts on, and never undoes what a
person has done to take the address elsewhere. A stop ends all monitors first.

The permission to put an address back lapses after `deadtime`, and a probe never has it.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from hashelld.agents.kinds import Invocation
from hashelld.core.effects import Level, Note
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.queues import Job, Recurring, resource_of
from hashelld.model.addresses.floating import ADDRESS, RESTORE, RESTORED, WAITS_UNTIL, Restore
from hashelld.model.history import OCF_OK
from hashelld.model.ids import Millis, ResourceId


RESTORE_TRIES_MAX: Final = 10
RESTORED_WITHIN_MS: Final[Millis] = 60_000
"""An address is put back so often in this time. A network manager removes it once or twice for each reconfiguration."""


def with_terms(
    called: Invocation, job: Job, now: Millis, deadtime_ms: Millis, is_entitled: Callable[[ResourceId], bool]
) -> Invocation:
    """Tell the monitor of an address what it may do. Other calls stay as they are."""
    action, monitor = job.action, job.recurring
    if action.agent != ADDRESS or action.operation != "monitor":
        return called
    terms = {WAITS_UNTIL: str(now + deadtime_ms)}
    if monitor is not None and _has_seen_it(monitor) and is_entitled(resource_of(action)):
        is_spent = len(_recent(monitor, now)) >= RESTORE_TRIES_MAX
        terms[RESTORE] = Restore.TOO_OFTEN if is_spent else Restore.ALLOWED
    return replace(called, environment=called.environment | terms, timeout_ms=called.timeout_ms + deadtime_ms)


def note_restored(job: Job, now: Millis, event: AgentEnded) -> list[Note]:
    """Count and log that a monitor has put its address back, if it has."""
    monitor = job.recurring
    if monitor is None or job.action.agent != ADDRESS or RESTORED not in event.stdout:
        return []
    monitor.restored_ms = (*_recent(monitor, now), now)
    return [Note("address.restored", {"resource": job.action.resource}, Level.WARNING)]


def _has_seen_it(monitor: Recurring) -> bool:
    last = monitor.last
    return last is not None and not last.is_failed and last.rc == OCF_OK


def _recent(monitor: Recurring, now: Millis) -> list[Millis]:
    return [at_ms for at_ms in monitor.restored_ms if now < at_ms + RESTORED_WITHIN_MS]
