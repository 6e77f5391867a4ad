"""Simulated agents of one machine: what really runs there, and processes that take time, fail and hang."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from pathlib import PurePath
from typing import Final, Protocol

from msgspec.structs import replace

from hashelld.config.limits import KILL_AFTER_MS
from hashelld.core.effects import Proof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.model.history import (
    OCF_ERR_GENERIC,
    OCF_ERR_INSTALLED,
    OCF_ERR_UNIMPLEMENTED,
    OCF_FAILED_PROMOTED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
)
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.wire.started import StartRecord
from tests.sim.faults.settings import Faults
from tests.sim.machines.equipment import Equipment
from tests.sim.machines.servers import Servers
from tests.sim.machines.signs import Signs
from tests.sim.machines.systemd import Systemd
from tests.sim.machines.timeline import Timeline


class Running(Enum):
    """The truth about one instance on one machine."""

    NO = 7
    YES = 0
    PROMOTED = 8


FENCE_OFF: Final = 2
METADATA_MS: Final = 20
FABRIC: Final = frozenset({"fence_scsi", "fence_mpath", "fence_ifmib"})
_DURATIONS_MS: Final = {"start": (40, 400), "stop": (30, 300), "monitor": (5, 40), "promote": (30, 200)}
_AFTER: Final = {
    "start": Running.YES,
    "stop": Running.NO,
    "promote": Running.PROMOTED,
    "demote": Running.YES,
    "migrate_to": Running.NO,
    "migrate_from": Running.YES,
}
_PID: Final = 4711
_PROOF_PAUSE_MS: Final[Millis] = 320
_ROLE_TASKS: Final = ("demote", "promote")
_HARMLESS: Final = frozenset({"meta-data", "validate-all", "notify", "reload", "reload-agent"})


class Surroundings(Protocol):
    """How the agents of a machine affect the rest of the world."""

    def begins(self, machine: NodeId, instance: str, operation: str) -> None:
        """A start, promote or migrate_from begins."""

    def runs(self, machine: NodeId, process: Process) -> None:
        """A resource's agent begins."""

    def ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        """A resource's agent ended; `rc` is None when it was killed."""

    def scores(self, machine: NodeId, instance: str, words: str) -> None:
        """An agent sets the promotion score of its instance."""

    def fence_begins(self, machine: NodeId, target: NodeId, action: str) -> None:
        """A fencing device is called."""

    def is_powered(self, target: NodeId) -> bool:
        """The answer of a fencing device to `status`."""

    def has_access(self, target: NodeId) -> bool:
        """The answer of a fabric device to `status`."""

    def switches(self, machine: NodeId, target: NodeId, action: str) -> None:
        """A fabric device removes or restores a machine's access."""

    def fence_acts(self, machine: NodeId, target: NodeId, action: str) -> None:
        """The device cuts or restores the power."""


class Process:
    """One running agent; `report` is None once the daemon that began it is gone."""

    def __init__(self, effect: RunAgent, began_ms: Millis, report: Callable[[AgentEnded], None]) -> None:
        self.effect = effect
        self.began_ms = began_ms
        self.report: Callable[[AgentEnded], None] | None = report
        self.is_over = False
        self.instance = effect.environment.get("OCF_RESOURCE_INSTANCE", "")
        self.service = effect.environment.get("OCF_RESKEY_sim_service", self.instance)
        """What it acts on. With this parameter, several ids can mean one service, as they do with a real address."""
        self.agent = effect.environment.get("OCF_RESOURCE_TYPE", "")
        self.operation = effect.argv[-1]
        self.is_probe = self.operation == "monitor" and effect.environment.get("OCF_RESKEY_CRM_meta_interval") == "0"
        self.is_refused = False
        """The agent has ended at its first checks."""
        fence_input = dict(line.split("=", 1) for line in effect.stdin.splitlines() if "=" in line)
        self.is_fabric = PurePath(effect.argv[0]).name in FABRIC
        self.is_fence = PurePath(effect.argv[0]).name.startswith("fence_")
        if self.is_fence:
            self.operation = fence_input.get("action", fence_input.get("option", "reboot"))
        names = (fence_input.get(key, "") for key in ("port", "plug", "nodename"))
        self.target = NodeId(next((name for name in names if name), ""))


class Agents:
    """All agents of one machine. They survive the daemon that started them."""

    def __init__(
        self,
        machine: NodeId,
        timeline: Timeline,
        faults: Faults,
        surroundings: Surroundings,
        on_machine: Callable[[NodeId], Agents],
    ) -> None:
        self._machine = machine
        self._on_machine = on_machine
        """The agents of each machine: a migration changes what runs on another one."""
        self._timeline = timeline
        self._surroundings = surroundings
        self.faults = faults
        self.equipment = Equipment(timeline)
        self.systemd = Systemd(timeline)
        self.signs = Signs(timeline)
        self.servers = Servers(timeline)
        self.running: dict[str, Running] = {}
        """What runs, as far as the agents can see it."""
        self.died: set[str] = set()
        """Instances that have ended by themselves, which no agent has seen yet."""
        self.crashed: set[str] = set()
        """Instances that were promoted when they ended. Their data shows that, also after a reboot."""
        self.devices: frozenset[ResourceId] = frozenset()
        """The fencing devices that a daemon has noted as started."""
        self.records: dict[ResourceId, StartRecord | None] = {}
        self.processes: list[Process] = []
        self.broken: set[tuple[str, str]] = set()
        """(instance, operation) that always fails; `*` stands for every instance. The operation may be `probe`."""
        self.refusing: dict[str, int] = {}
        """Instances whose agent does nothing but exit with this code, whether they run or not."""
        self.usual_ms: dict[str, tuple[Millis, Millis]] = dict(_DURATIONS_MS)
        """The least and the most time that an operation takes."""
        self.slow_ms: dict[tuple[str, str], Millis] = {}
        """How long an (instance, operation) takes, or in fencing a (target, action)."""
        self.missing: set[str] = set()
        """Instances whose program is not installed: while they are stopped, every operation answers so."""
        self.words: dict[tuple[str, str], str] = {}
        """What an (instance, operation) writes to its standard error."""
        self.has_failed_stop = self.has_had_daemon = False
        self.has_missed_stop = False
        """The agent could not be called for a stop."""
        self.on_uncalled: list[Callable[[Process], None]] = []
        self.has_failure = False
        """An instance has ever died here, or an agent has failed."""
        self.cut_ms: Millis = -1
        """When the machine last lost its power."""
        self.notified: list[dict[str, str]] = []
        """The environment of every notification."""

    def is_active(self, instance: str) -> bool:
        """Is an instance running or being started?"""
        is_starting = any(p.instance == instance and _AFTER.get(p.operation) is Running.YES for p in self.processes)
        return is_starting or self.is_running(instance)

    def is_running(self, instance: str) -> bool:
        """Does an instance run, in any role, and whatever its agent says?"""
        return self.running.get(instance, Running.NO) is not Running.NO or self.servers.has_stray(instance)

    def is_promoted(self, instance: str) -> bool:
        """Is an instance promoted or being promoted?"""
        is_rising = any(p.instance == instance and p.operation == "promote" for p in self.processes)
        return is_rising or self.running.get(instance) is Running.PROMOTED

    def active(self) -> list[str]:
        """Every instance that runs."""
        return sorted(filter(self.is_running, {*self.running, *self.servers.forgotten, *self.servers.rising}))

    def let_die(self, instance: str) -> None:
        """An instance ends by itself."""
        self.died.add(instance)
        self.has_failure = True
        self._end_server(instance)

    def _end_server(self, instance: str) -> None:
        if self.running.pop(instance, None) is Running.PROMOTED:
            self.crashed.add(instance)
        self.servers.end(instance)
        self.signs.on_ended(instance)

    def run(self, effect: RunAgent, report: Callable[[AgentEnded], None]) -> None:
        """Start a process."""
        process = Process(effect, self._timeline.now, report)
        if not process.is_fence and (refusal := self.equipment.refusal(effect)) is not None:
            for listener in self.on_uncalled:
                listener(process)
            self.has_missed_stop |= process.operation == "stop"
            self._timeline.after(1, lambda: report(refusal))
            return
        if self.servers.takes(effect, report) or self.systemd.takes(effect, report):
            return
        self.processes.append(process)
        if process.is_fence:
            self._run_fence(process)
            return
        self._surroundings.runs(self._machine, process)
        if effect.start_ms is not None and not self.is_running(process.instance):
            self.servers.start_marks[process.instance] = effect.start_ms
        if process.operation == "notify":
            self.notified.append(effect.environment)
        if process.operation in ("start", "promote", "migrate_from"):
            self._surroundings.begins(self._machine, process.instance, process.operation)
        hangs = self._timeline.chance(self.faults.agent_hangs) or self._asks_hung_server(process)
        least, most = self.usual_ms.get(process.operation, (5, 40))
        duration = self._slowness(process.instance, process.operation, self._timeline.between(least, most))
        if process.is_probe:
            duration = self._slowness(process.instance, "probe", duration)
        self._end_after(process, duration, hangs=hangs)

    def kill(self, run: int, report: Callable[[AgentEnded], None]) -> None:
        """End one process of the daemon that gets this report."""
        for process in self.processes:
            if process.effect.run == run and process.report == report:
                self._kill_soon(process)

    def _kill_soon(self, process: Process) -> None:
        self._timeline.after(self._timeline.between(1, 5), lambda: self._kill(process))

    def forget_daemon(self) -> None:
        """The daemon died; its processes go on, but their results are lost."""
        self.signs.forget_daemon()
        for process in self.processes:
            process.report = None

    def end_orphans(self) -> None:
        """A new daemon ends the process groups of the old one."""
        for process in list(self.processes):
            if process.report is None:
                self._kill(process)

    def power_off(self) -> None:
        """The machine lost power: nothing runs any more."""
        self.cut_ms = self._timeline.now
        for process in self.processes:
            process.is_over = True
        self.processes.clear()
        self.crashed.update(name for name, state in self.running.items() if state is Running.PROMOTED)
        self.running.clear()
        self.servers.power_off()
        self.died.clear()
        self.devices = frozenset()
        self.records.clear()
        self.has_missed_stop = False
        self.systemd.power_off()
        self.has_failed_stop = self.has_had_daemon = False

    # -- resource agents

    def _asks_hung_server(self, process: Process) -> bool:
        name = process.instance
        is_reached = name in self.servers.hung and name not in self.refusing and not self.servers.has_stray(name)
        return is_reached and process.operation in ("monitor", *_ROLE_TASKS)

    def _misleads(self, process: Process) -> bool:
        """Let a start or stop leave a server that the agent does not see, if the instance has that fault."""
        name, is_seen = process.instance, self.running.get(process.instance, Running.NO) is not Running.NO
        if process.operation == "stop" and name in self.servers.forgetful and is_seen:
            del self.running[name]
            self.servers.forgotten.add(name)
            self.has_failed_stop = True
            return True
        if process.operation == "start" and name in self.servers.late_ms and not is_seen:
            self.servers.rise(name, lambda: self.running.update({name: Running.YES}))
            return True
        return False

    def _end_after(self, process: Process, duration: Millis, *, hangs: bool) -> None:
        timeout = process.effect.timeout_ms
        if hangs or duration >= timeout:
            self._timeline.after(timeout, lambda: self._kill(process))
        else:
            self._timeline.after(duration, lambda: self._finish(process))

    def _finish(self, process: Process) -> None:
        if process.is_over:
            return
        if process.instance in self.refusing and process.operation != "meta-data":
            process.is_refused = True
            self.has_failed_stop |= process.operation == "stop"
            self._end(process, self.refusing[process.instance])
            return
        rc = self._rc_if_missing(process) or self._rc_if_crashed(process)
        rc = rc or (OCF_ERR_GENERIC if self._misleads(process) else self._rc(process))
        if process.operation not in _HARMLESS:
            self.died.discard(process.instance)
        if process.agent == "Stateful":
            self._say_score(process, rc)
        self._end(process, rc)

    def _say_score(self, process: Process, rc: int) -> None:
        """Like Pacemaker's Stateful: at every change of the role, and at probes."""
        if process.operation == "stop":
            self._surroundings.scores(self._machine, process.instance, "-D")
        elif rc == OCF_RUNNING_PROMOTED or (rc == OCF_OK and process.operation == "promote"):
            self._surroundings.scores(self._machine, process.instance, "-v 10")
        elif rc == OCF_OK and (process.is_probe or process.operation in ("start", "demote")):
            self._surroundings.scores(self._machine, process.instance, "-v 5")

    def _rc_if_crashed(self, process: Process) -> int | None:
        """Like PAF, the agent Recovering can end a crashed primary only if it is told that it is promoted again."""
        if process.agent != "Recovering" or process.instance not in self.crashed:
            return None
        told = (process.effect.environment.get(f"OCF_RESKEY_CRM_meta_notify_{task}_uname", "") for task in _ROLE_TASKS)
        if process.operation == "notify" and all(self._machine in names.split() for names in told):
            self.crashed.remove(process.instance)
        if process.operation in _HARMLESS:
            return None
        self.has_failed_stop |= process.operation == "stop"
        return OCF_FAILED_PROMOTED if process.operation == "monitor" else OCF_ERR_GENERIC

    def _rc_if_missing(self, process: Process) -> int | None:
        """An instance that runs has its program. Otherwise a probe would say that it is stopped, and be wrong."""
        is_stopped = self.running.get(process.service, Running.NO) is Running.NO
        is_missing = process.instance in self.missing
        is_missing |= self.equipment.fails(process.effect, has_files=not process.is_fence)
        if not is_missing or not is_stopped or process.operation in _HARMLESS:
            return None
        self.has_failed_stop |= process.operation == "stop"
        return OCF_ERR_INSTALLED

    def _rc(self, process: Process) -> int:
        operation, instance = process.operation, process.instance
        now = self.running.get(process.service, Running.NO)
        if process.is_fence:
            return self._fence_rc(process)
        if operation in ("monitor", "status"):
            return self._monitor_rc(process, now)
        if operation in _HARMLESS:
            return OCF_OK
        if operation not in _AFTER:
            return OCF_ERR_UNIMPLEMENTED
        if self._is_broken(instance, operation) or self._timeline.chance(self._failure_rate(operation)):
            if operation == "start" and self._timeline.chance(0.5):
                self.running[process.service] = Running.YES  # Partly started: only a stop makes its state certain.
            if operation == "stop":
                self.has_failed_stop = True
            return OCF_ERR_GENERIC
        if operation == "migrate_from":  # migrate_to has brought it here.
            return OCF_ERR_GENERIC if now is Running.NO else OCF_OK
        if operation == "migrate_to" and not self._is_sent(process, now):
            return OCF_ERR_GENERIC
        self.running[process.service] = _AFTER[operation]
        return OCF_OK

    def _is_sent(self, process: Process, now: Running) -> bool:
        """Did the resource arrive on the other machine? Only if that has had power all the time."""
        target = NodeId(process.effect.environment["OCF_RESKEY_CRM_meta_migrate_target"])
        is_up = self._surroundings.is_powered(target) and self._on_machine(target).cut_ms < process.began_ms
        is_sent = is_up and now is not Running.NO
        if is_sent:
            self._on_machine(target).running[process.service] = now
        return is_sent

    def _monitor_rc(self, process: Process, now: Running) -> int:
        instance = process.instance
        if process.is_probe and self._is_broken(instance, "probe"):
            return OCF_ERR_GENERIC
        if now is Running.NO:
            return OCF_NOT_RUNNING
        if self._is_broken(instance, "monitor") or self._timeline.chance(self.faults.agent_fails):
            return OCF_ERR_GENERIC
        return OCF_RUNNING_PROMOTED if now is Running.PROMOTED else OCF_OK

    def _failure_rate(self, operation: str) -> float:
        return self.faults.stop_fails if operation == "stop" else self.faults.agent_fails

    def _kill(self, process: Process) -> None:
        if process.is_over:
            return
        after = _AFTER.get(process.operation)
        if after is not None and not (process.is_fence or self._misleads(process)) and self._timeline.chance(0.5):
            self.running[process.service] = after
        if process.operation == "stop":
            self.has_failed_stop = True
        self._end(process, None)

    def _end(self, process: Process, rc: int | None) -> None:
        process.is_over = True
        self.processes.remove(process)
        self.has_failure |= not process.is_fence and rc not in (OCF_OK, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED)
        duration = self._timeline.now - process.began_ms
        label = process.effect.label or f"{process.target or process.instance} {process.operation}"
        self._timeline.record(self._machine, "agent-ended", f"{label} rc={rc} after {duration} ms")
        self._surroundings.ended(self._machine, process, rc)
        if not self.is_running(process.service):
            self.servers.end(process.instance)
            self.signs.on_ended(process.instance)
        if process.report is not None:
            stdout = _metadata(process) if process.operation == "metadata" and rc == OCF_OK else ""
            stderr = self.words.get((process.instance, process.operation), "bad settings" if process.is_refused else "")
            ended = AgentEnded(run=process.effect.run, rc=rc, duration_ms=duration, stdout=stdout, stderr=stderr)
            self._prove(process, ended, process.report)

    def _prove(self, process: Process, ended: AgentEnded, report: Callable[[AgentEnded], None]) -> None:
        """Look for survivors, as `hashelld.io.agents.survivors` does. A forgotten server ignores SIGTERM."""
        name, proof = process.instance, process.effect.proof
        if proof is None or ended.rc is None or not self._is_sought(name, proof):
            report(ended)
            return
        wait_ms = 0
        if proof.may_signal and (proof.kills_marked or self._is_left_by_start(name, proof)):
            self._end_server(name)
        elif process.operation == "stop" and ended.rc == OCF_OK:
            wait_ms = max(process.effect.timeout_ms - ended.duration_ms if proof.is_patient else 0, KILL_AFTER_MS)
        begun_ms = self._timeline.now

        def look() -> None:
            spent_ms, survivors = self._timeline.now - begun_ms, (_PID,) if self._is_sought(name, proof) else ()
            if survivors and spent_ms < wait_ms:
                self._timeline.after(_PROOF_PAUSE_MS, look)
            else:
                report(replace(ended, survivors=survivors, duration_ms=ended.duration_ms + spent_ms))

        look()

    def _is_sought(self, instance: str, proof: Proof) -> bool:
        has_process = instance in self.signs.servers and self.is_running(instance)
        return has_process and (proof.counts_marked or self._is_left_by_start(instance, proof))

    def _is_left_by_start(self, instance: str, proof: Proof) -> bool:
        return proof.start_ms is not None and proof.start_ms == self.servers.start_marks.get(instance)

    def _is_broken(self, instance: str, operation: str) -> bool:
        return (instance, operation) in self.broken or ("*", operation) in self.broken

    def _slowness(self, instance: str, operation: str, usual: Millis) -> Millis:
        if instance in self.servers.forgotten:
            return usual  # The agent finds nothing to wait for.
        return self.slow_ms.get((instance, operation), self.slow_ms.get(("*", operation), usual))

    # -- fencing agents

    def _run_fence(self, process: Process) -> None:
        timeline, target, action = self._timeline, process.target, process.operation
        if action == "metadata":
            self._end_after(process, METADATA_MS, hangs=False)
            return
        is_shot = action in ("off", "reboot", "on")
        if is_shot:
            self._surroundings.fence_begins(self._machine, target, action)
        usual = timeline.between(100, 1500) if is_shot else timeline.between(10, 60)
        duration = self._slowness(target, action, usual)
        if is_shot and not self._fails(process):
            timeline.after(duration * 2 // 3, lambda: self._shoot(process))
        self._end_after(process, duration, hangs=False)

    def _fails(self, process: Process) -> bool:
        """Does the device do nothing at all?"""
        if self._is_broken(process.target, process.operation) or self.equipment.fails(process.effect):
            return True
        return self._timeline.chance(self.faults.fence_fails)

    def _shoot(self, process: Process) -> None:
        if process.is_over:
            return
        process.operation += "-done"
        acts = self._surroundings.switches if process.is_fabric else self._surroundings.fence_acts
        acts(self._machine, process.target, process.operation.removesuffix("-done"))

    def _fence_rc(self, process: Process) -> int:
        if process.operation in ("off", "reboot", "on"):
            return OCF_ERR_GENERIC
        if process.operation.endswith("-done") and self._timeline.chance(self.faults.fence_fails / 4):
            return OCF_ERR_GENERIC  # It was done, but the answer was lost.
        if process.operation == "status":
            tells = self._surroundings.has_access if process.is_fabric else self._surroundings.is_powered
            return OCF_OK if tells(process.target) else FENCE_OFF
        return OCF_ERR_GENERIC if ("", process.operation) in self.broken else OCF_OK


def _metadata(process: Process) -> str:
    """What a fencing agent says of itself."""
    names = ("on", "off", "status", "monitor", *(() if process.is_fabric else ("reboot",)))
    actions = "".join(f'<action name="{n}" automatic="{int(process.is_fabric and n == "on")}"/>' for n in names)
    parameters = '<parameters><parameter name="plug"/></parameters>'
    return f"<resource-agent>{parameters}<actions>{actions}</actions></resource-agent>"
