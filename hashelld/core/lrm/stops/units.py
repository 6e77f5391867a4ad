"""Limits the stop of a unit that has no timeout, from the moment at which a recovery waits for it.

The limit then stays, because the service is down even if the fault heals. Only a planned stop gets systemd's time back
when the quorum returns. A unit that has failed, and whose data are on a dead device, cannot save anything. Only its
stop fails before the limit.

A device is dead after 10 s in which the file system has had errors, and the device under it could not be read or was
gone. None of the unit's other paths may be on a disk that works. A network share does not count, nor does a file system
that is still shut down after a passing error.

The limit is 100 s, counted from when the recovery begins to wait. On a dead device, the stop fails after about 13 s.
"""

from __future__ import annotations

from collections.abc import Container, Mapping

from msgspec.structs import replace

from hashelld.agents.systemd import is_at_work
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.relations import with_needed
from hashelld.core.effects import KillAgent, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.queues import LOCAL, Run, resource_of
from hashelld.core.lrm.unasked import why_unasked
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.history import OCF_ERR_GENERIC
from hashelld.model.ids import Millis, ResourceId, without_number


class UnitStops:
    """The stops of one node that follow systemd."""

    def __init__(self, runs: Mapping[int, Run], history: OperationHistory) -> None:
        self._runs, self._history = runs, history
        self._alone: Container[ResourceId] = ()

    def running(self) -> list[Run]:
        """Those under way."""
        runs = self._runs.values()
        return [run for run in runs if run.job.action.operation == "stop" and FOLLOWS_UNIT in run.job.action.meta]

    def to_cut_short(self, cib: Cib) -> list[Run]:
        """Those that may be cut short on a dead disk: their failure can lead to a fencing.

        Any other would only block its resource, although systemd may still end the unit.
        """
        stops = [run for run in self.running() if run.job.action.meta.get("on_fail", "fence") == "fence"]
        return stops if stops and properties(cib).has_fencing else []

    def cut_short(self, cib: Cib, resource: ResourceId, error: str) -> list[KillAgent]:
        """The unit's data disk is dead: stop waiting for it, if it has failed. Its processes may live on."""
        for run in self.to_cut_short(cib):
            if run.job.action.resource == resource and not run.disk_error and self._has_failed(cib, run):
                run.disk_error = error
                return [KillAgent(number) for number, one in self._runs.items() if one is run]
        return []

    def _has_failed(self, cib: Cib, run: Run) -> bool:
        """Does a recovery wait for this stop, because the unit, something that it needs, or its node has failed?"""
        resource = resource_of(run.job.action)
        if run.ends_ms is None:
            return False
        failed = set(map(without_number, self._history.failed()))
        return resource in self._alone or not failed.isdisjoint(with_needed(cib, [without_number(resource)]))

    def limit(self, now: Millis, *, by_dc: Container[ResourceId], alone: Container[ResourceId]) -> None:
        """A recovery waits for these resources: according to the DC, or because this node has to stop them alone."""
        self._alone = alone
        for run in self.running():
            resource, key = resource_of(run.job.action), run.job.key
            is_own = key is not None and key.epoch.node == LOCAL
            run.is_for_recovery |= resource in by_dc or (is_own and resource in alone)
            if not run.is_for_recovery and resource not in alone:
                run.ends_ms = None
            elif run.ends_ms is None:
                run.ends_ms = now + run.job.action.timeout_ms


def within_limit(now: Millis, run: Run, event: AgentEnded) -> AgentEnded:
    """The end of a script as it counts. At its limit, the stop has timed out, whatever the script was doing."""
    is_unfinished = event.rc is None or is_at_work(run.job.action, event.stdout)
    if run.disk_error and is_unfinished:
        reason = f"the unit gets no time to save its data on a dead disk: {run.disk_error}"
        return AgentEnded(run=event.run, rc=OCF_ERR_GENERIC, stderr=reason, duration_ms=event.duration_ms)
    if run.ends_ms is not None and now >= run.ends_ms and is_unfinished:
        return AgentEnded(run=event.run, rc=None, duration_ms=event.duration_ms)
    return event


def continued(now: Millis, run: Run, number: int) -> RunAgent:
    """The script once more, for no longer than is left."""
    assert run.effect is not None
    timeout_ms = run.effect.timeout_ms if run.ends_ms is None else run.ends_ms - now
    return replace(run.effect, run=number, timeout_ms=timeout_ms)


def as_one_run(now: Millis, run: Run, event: AgentEnded) -> AgentEnded:
    """A start that was continued has begun, whatever has become of its last script. So it needs a stop."""
    if not run.is_continued:
        return event
    if run.job.action.operation == "start" and (why := why_unasked(run.job.action, event)) is not None:
        event = AgentEnded(run=event.run, rc=OCF_ERR_GENERIC, duration_ms=0, stdout="", stderr=why.reason)
    return replace(event, duration_ms=now - run.started)
