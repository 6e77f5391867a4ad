"""Reads what a service has printed, for `resource logs`.

The reader is a program that runs like the service's agent. So nothing waits for it, and its secrets are masked.

The lines count as an agent's output, which restricted users do not see. A `logfile` is read as the program's `user`,
and is followed across logrotate's copytruncate.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final, NamedTuple

from hashelld.agents.kinds import Invocation, base_environment, tail
from hashelld.agents.ocf import as_variables
from hashelld.cib.resources import effective_agent
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.clients.connections import Origin
from hashelld.core.effects import KillAgent, RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.self_check.needs import NodeParameters
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.controls import clean
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, ResourceId, without_number
from hashelld.model.resource import Agent, Primitive
from hashelld.wire.client import PRINTED_LINES_MAX, Answer, GetLog, LogIs, Refused


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


READS_MAX: Final = 3
READ_BYTES_MAX: Final = 60_000
"""It is less than the daemon keeps of an agent's output, so no line loses its beginning."""
LINE_LENGTH_MAX: Final = 2_000
_TIMEOUT_MS: Final = 5_000
"""It depends on disks and on journalctl, not on the timers."""
_OTHERS_READ: Final = Refused("busy", "others are reading; try again")
_STOPPING: Final = Refused("busy", "a stop is under way there, and an open log file could make it fail; try again")


class _Read(NamedTuple):
    origin: Origin
    instance: ResourceId
    has_logfile: bool
    is_killed: bool = False


class ServiceLogs:
    """The reads that are under way on this node."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._reads: dict[int, _Read] = {}

    def on_request(self, now: Millis, origin: Origin, instance: ResourceId, request: GetLog) -> Refused | None:
        """Start a reader, or say why not."""
        cib = self._machines.state.log.cib
        found = cib.find(without_number(instance))
        if not isinstance(found, Primitive) or (agent := effective_agent(cib, found)) is None:
            return Refused("unknown-resource", f"there is no primitive '{instance}'")
        being_read = [without_number(one.instance) for one in self._reads.values()]
        if len(being_read) >= READS_MAX or found.id in being_read:
            return _OTHERS_READ
        record = self._machines.lrm.started.record_of(instance)
        parameters = record.parameters if record else self._for_next_start(now, found, agent)
        read = _Read(origin, instance, has_logfile=bool(parameters.get("logfile")))
        if self._hinders_stop(read):
            return _STOPPING
        run = self._machines.runs.take()
        self._reads[run] = read
        called = self._invocation(instance, agent, parameters, request)
        self._machines.state.emit(RunAgent.of(called, run, f"{found.id}-logs", Urgency.LOGS))
        return None

    def give_way(self) -> list[KillAgent]:
        """End the readers that could hinder a stop. Carry this out before the agents of the same step."""
        runs = [run for run, read in self._reads.items() if not read.is_killed and self._hinders_stop(read)]
        for run in runs:
            self._reads[run] = self._reads[run]._replace(is_killed=True)
        return [KillAgent(run) for run in runs]

    def owns(self, run: int) -> bool:
        """Is this one of its readers?"""
        return run in self._reads

    def on_agent_ended(self, event: AgentEnded) -> None:
        """Answer the shell."""
        read = self._reads.pop(event.run)
        self._machines.clients.answer(read.origin, _STOPPING if read.is_killed else _answer_of(event))

    def _hinders_stop(self, read: _Read) -> bool:
        """An open file keeps its file system from being unmounted, and a failed stop gets the node fenced.

        A program that is still there has its logfile open anyway.
        """
        lrm = self._machines.lrm
        if not read.has_logfile or lrm.started.has(read.instance):
            return False
        return any(action.operation in ("stop", "demote") for action in lrm.in_flight())

    def _for_next_start(self, now: Millis, primitive: Primitive, agent: Agent) -> dict[str, str]:
        """The parameters on this node. A rule may give the `user`, without whom the file would be read as root."""
        state = self._machines.state
        status = NodeStatus(node=state.node, attributes=dict(self._machines.lrm.table.attributes.items))
        node = NodeView(node=state.node, is_remote_member=state.is_remote(state.node), status=status)
        view = ClusterView(cib=state.log.cib, nodes=(node,), now_ms=now + state.wall_offset_ms)
        return dict(NodeParameters(view).resolve(primitive, agent).parameters)

    def _invocation(
        self, instance: ResourceId, agent: Agent, parameters: dict[str, str], request: GetLog
    ) -> Invocation:
        state = self._machines.state
        variables = base_environment(state.node, state.settings)
        variables |= {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}
        variables |= {"OCF_RESOURCE_INSTANCE": instance, "HASHELL_AFTER": " ".join(request.after or ())}
        if request.has_ended and instance not in self._machines.lrm.active():  # It may just be starting.
            variables["HASHELL_ENDED"] = "yes"
        if may_be_unit(agent):
            variables["HASHELL_UNIT"] = unit_name(agent.type)
        else:
            variables |= {"OCF_RESOURCE_PROVIDER": "hashell", "OCF_RESOURCE_TYPE": "Process"}
        reader = f"{state.settings.own_ocf_root}/hashell/_printed"
        argv = (sys.executable, "-I", "-S", reader, str(min(request.limit, PRINTED_LINES_MAX)), str(READ_BYTES_MAX))
        return Invocation(argv=argv, environment=variables, parameters=as_variables(parameters), timeout_ms=_TIMEOUT_MS)


def _answer_of(event: AgentEnded) -> Answer:
    """Lines are cut only now, after their secrets are masked. A killed reader may have written half of one."""
    if event.rc != 0:
        return Refused("invalid", tail(event.stderr) if event.rc == 1 else event.error or "it took too long")
    lines = map(clean, event.stderr.split("\n")[:-1])
    shown = tuple(line if len(line) <= LINE_LENGTH_MAX else f"{line[:LINE_LENGTH_MAX]} ..." for line in lines)
    mark, _, skipped = event.stdout.strip().partition(" ")
    return LogIs(shown, mark=mark, has_skipped=bool(skipped))
