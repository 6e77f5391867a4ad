"""After a failure, processes prove the stop (hashelld-safety(7), After a failure, processes prove the stop).

A failed stop often destroys what the next one looks at, such as a pid file. A failed start may leave a server that has
yet to write one. So from such a failure on, an agent's "stopped" counts only if the node sees no process of the
resource either. The record of the instance says which processes count, so a cleanup or a new daemon changes nothing.

The stop of a mount always needs a proof (A disk is free before another node mounts it). Its agent sees only one mount
namespace, but the kernel writes to the disk until the last mount and the last open file are gone.

Which processes count, and what a stop does to them after its agent:

- After a start that has failed, timed out or lost its daemon: those with the mark of that start, and their descendants.
  They get SIGTERM, and SIGKILL 5 s before the timeout, or after 5 s if they all ignore SIGTERM and save nothing. This
  ends when a probe or monitor finds the service running.
- After a stop that has failed or lost its daemon: the main process that systemd, a monitor or a pid file named before
  that stop. It gets no signal. One that the pid file already named before the start may be shared, and does not count.
- If none was named: those with the mark of the resource. They get one SIGTERM if the agent has succeeded, which ends a
  side process and lets a server finish its work. SIGKILL follows when the stop was repeated for ten minutes, but not
  while a user has the resource stopped.

The last two end with a new start, or when a recurring monitor succeeds after a cleanup. An ordered stop waits for the
processes until its timeout. Probes and monitors send no signal, and what is unmanaged gets none.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.agents.classes import is_unit, marked_sign
from hashelld.agents.kinds import Exists
from hashelld.agents.mounts import is_forced, mount_point
from hashelld.agents.needs import overlooked_address
from hashelld.agents.signs import process_sign
from hashelld.agents.systemd import STOPPING_PREFIX
from hashelld.cib.resources import stopped_by
from hashelld.core.effects import Level, MountProof, Note, Proof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.agent_log import SHOWN_LINES_MAX
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.monitors.watches import Watches
from hashelld.core.lrm.queues import Run, resource_of
from hashelld.core.lrm.results import result_of_agent
from hashelld.core.lrm.stops.repeats import StopRepeats
from hashelld.model.action import Action
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, STARTS
from hashelld.model.ids import Millis, ResourceId, without_number
from hashelld.wire.started import SeenProcess


class Proofs:
    """Tells the world which processes to look for, and judges what it finds."""

    def __init__(self, history: OperationHistory, watches: Watches, stops: StopRepeats, exists: Exists) -> None:
        self._stops = stops
        self._history, self._started, self._watches, self._exists = history, history.started, watches, exists
        self._older: dict[ResourceId, SeenProcess | None] = {}
        """What its pid files named before the start of a resource. That may be a daemon that others share."""

    def added_to(self, now: Millis, effect: RunAgent, run: Run, *, may_signal: bool) -> RunAgent:
        """Complete the effect of an operation that begins."""
        action = run.began.action
        resource, marked = resource_of(action), marked_sign(action, self._exists)
        mount = self._mount_proof(run, may_signal=may_signal)
        effect = replace(effect, resource=resource, operation=action.operation, mount=mount)
        if action.agent is not None and (action.operation == "stop" or action.is_probe):
            effect = replace(effect, address=overlooked_address(action.agent, action.parameters))
        if action.operation in STARTS and marked is not None:
            self._started.amend(resource, unproven_start_ms=now)
            return replace(effect, start_ms=now, pid_files=marked.pid_files)
        record, is_stop = self._started.record_of(resource), action.operation == "stop"
        if record is None or not (is_stop or action.operation == "monitor"):
            return effect
        if is_stop:
            self._started.amend(
                resource, is_stopping=True, server=record.server or self._watches.named_process(resource)
            )
        server = record.server if record.has_failed_stop else None
        is_unnamed = server in (None, self._older.get(resource))
        proof = Proof(
            start_ms=record.unproven_start_ms,
            server=server,
            counts_marked=record.has_failed_stop and is_unnamed and marked is not None,
        )
        if proof.counts_marked and run.job.is_own_stop and self._stops.is_out_of_patience(now, resource):
            # While nobody wants it started, a server may take as long as it needs to save its data.
            proof = replace(proof, kills_marked=stopped_by(self._started.cib, without_number(resource)) is None)
        if proof != Proof():
            is_ordered = is_stop and not run.job.is_own_stop  # A repeat must not keep orders waiting.
            effect = replace(effect, proof=replace(proof, may_signal=may_signal, is_patient=is_ordered))
        return replace(effect, pid_files=marked.pid_files) if is_stop and marked is not None else effect

    def _mount_proof(self, run: Run, *, may_signal: bool) -> MountProof | None:
        """A recurring monitor needs none: a stop follows its "not running", and the record stays until then."""
        action = run.began.action
        point, is_stop = mount_point(action.agent, action.parameters), action.operation == "stop"
        if point is None or not (is_stop or action.is_probe or action.operation == "start"):
            return None
        record = self._started.record_of(resource_of(action))
        others = (mount_point(one.agent, one.parameters) for one in self._started.records() if one is not record)
        return MountProof(
            point=point,
            known=None if record is None else record.mount,
            others=tuple(one.directory for one in others if one is not None),
            may_unmount=may_signal,
            may_signal=may_signal and is_forced(action.parameters),
            is_patient=is_stop and not run.job.is_own_stop,
        )

    def note_mount(self, resource: ResourceId, event: AgentEnded) -> None:
        """Hold on to the disk that it has mounted. Call it after the result is recorded, which may make the record.

        If the agent has failed, the disk at its directory may be another one.
        """
        if event.mount is not None and event.rc == OCF_OK:
            self._started.amend(resource, mount=event.mount)

    def note_server(self, now: Millis, action: Action, event: AgentEnded) -> None:
        """Hold on to the process that a stop was to end, unless it has succeeded. The next stop may not find it."""
        resource = resource_of(action)
        record = self._started.record_of(resource)
        if action.operation in STARTS:
            self._older[resource] = event.server
        if action.operation != "stop" or event.rc == OCF_OK or record is None:
            return
        named = process_sign(event.stdout, STOPPING_PREFIX) if is_unit(action, self._exists) else None
        server = event.server if named is None else SeenProcess(named.pid, now)
        self._started.amend(resource, server=server or record.server)

    def objection(self, run: Run, event: AgentEnded) -> str:
        """Why an agent's "stopped" does not count; empty if it counts, or if the agent says something else."""
        older = self._older.get(resource_of(run.job.action))
        # The agent can still see a process that its pid file names, so it leaves an older one on purpose.
        survivors = [pid for pid in event.survivors if older is None or older != event.server or pid != older.pid]
        if not (survivors or event.holder) or run.job.is_own_trial:
            return ""
        result = result_of_agent(run.began, run.began.wall_ms, event, self._exists)
        if not (result.finds_stopped or (result.operation == "stop" and not result.is_failed)):
            return ""
        if event.mount is not None and event.holder:
            return f"{event.mount.source} is still in use after the unmount: {event.holder}"
        evidence = event.holder or f"process {survivors[0]} still runs"
        return f"the agent calls it stopped, but {evidence}"

    def is_proven(self, resource: ResourceId, stop: AgentEnded) -> bool:
        """Has the node seen a process of it, and is none left? If it never saw one, a container may still run."""
        record = self._started.record_of(resource)
        was_seen = (record is not None and record.server is not None) or self._watches.was_found(resource)
        return was_seen and not (stop.survivors or stop.has_leftovers)

    def on_monitored(self, action: Action) -> None:
        """A recurring monitor has succeeded. After a cleanup, that makes the next stop an ordinary one again."""
        record = self._started.record_of(resource_of(action))
        if record is None or not (record.has_failed_stop or record.server) or action.expected_rc == OCF_NOT_RUNNING:
            return
        if not self._history.has_failed_stop(record.resource):
            self._started.amend(record.resource, has_failed_stop=False, is_stopping=False, server=None)


def notes_of_freed(run: Run, event: AgentEnded) -> list[Note]:
    """What the log says about the processes and mounts that a stop has removed from its disk."""
    if event.mount is None:
        return []
    fields = {"resource": run.job.action.resource, "device": event.mount.source}
    return [Note("mount.freed", {**fields, "text": text}, Level.WARNING) for text in event.freed[:SHOWN_LINES_MAX]]
