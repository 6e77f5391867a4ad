"""The part that runs on each node, as root: with its agents, its secrets and the settings of its daemon."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from ipaddress import ip_address
from pathlib import Path
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.client.agent_folders import CONFIG
from hashell.client.agents import FENCE, OWN_PROVIDER, InstalledAgents, Places
from hashell.client.device_calls import SurroundingsByHand, call_of
from hashell.client.port import Ended
from hashell.client.programs import LocalPrograms
from hashell.client.secret_files import KEPT_BY_PACEMAKER, PACEMAKERS_SECRETS, secret_flaw, secrets_dir
from hashell.cluster.deep_check.local_files import LocalFiles, files_of_unit
from hashell.cluster.deep_check.messages import (
    AddressTask,
    Named,
    NodeReport,
    NodeRequest,
    Origin,
    Task,
    TaskResult,
    Validation,
)
from hashell.cluster.deep_check.paths import absent_above, named_by_parameters, paths_in, values_of
from hashell.cluster.deep_check.plan import VALIDATE
from hashell.configuration.agents import meaning_of
from hashell.errors import Refused
from hashell.files import read_bytes
from hashelld.agents import fence, ocf
from hashelld.agents.classes import last_words
from hashelld.agents.kinds import AgentRefused, Invocation, Surroundings
from hashelld.agents.needs import Guarding, enabled_of, users_of
from hashelld.config.file import load, to_settings
from hashelld.config.problems import ConfigError
from hashelld.io.addresses.duplicates import GAP_MS, held, holders, own_hardware
from hashelld.io.boot.guard import can_guard, guarded_units
from hashelld.io.boot.starters import BootWatch
from hashelld.model.addresses.floating import Identity
from hashelld.model.agents.device import told_to_device
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.duration import format_duration
from hashelld.model.history import OCF_ERR_UNIMPLEMENTED
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import SecretRefused, path_of, referred
from hashelld.model.secrecy.texts import REFERENCE
from hashelld.wire.self_check import Lack
from hashelld.wire.undecodable import UNDECODABLE


AT_ONCE: Final = 4
"""The node runs services meanwhile."""
KILL_AFTER_S: Final = 2
UNITS_S: Final = 20
_TIMED_OUT: Final = (124, 137, -9)
_NO_TARGET: Final = NodeId("no-such-node")
"""Fencing agents demand a target even for a validation."""
_WORD: Final = re.compile(r"/[^\s\"'`\[\](),:;]+|[0-9]+(?:\.[0-9]+){3}|[0-9a-f]*:[0-9a-f:]+")
"""A path or an address in the output of an agent."""


def answer_request() -> str:
    """The report for the request on standard input, both in JSON. Raises `Refused` if another node is meant."""
    try:
        request = msgspec.json.decode(read_bytes("-"), type=NodeRequest)
    except UNDECODABLE:
        raise Refused("The request cannot be read: install the same release of hashell on all nodes.") from None
    if not request.node:
        return msgspec.json.encode(NodeReport(results={}, files={}, enabled=_enabled(request))).decode()
    node, around = _of_pacemaker() if request.is_pacemaker else _of_hashelld()
    if node != request.node:
        raise Refused(f"ssh {request.node} leads to {node or 'a machine that is not a node'}")
    secrets = PACEMAKERS_SECRETS if request.is_pacemaker else secrets_dir()
    check = NodeCheck(request, around, Places(ocf_root=Path(around.ocf_root)), secrets)
    report = _with_holders(check.report(), request.addresses)
    return msgspec.json.encode(replace(report, enabled=_enabled(request))).decode()


def _enabled(request: NodeRequest) -> tuple[Lack, ...]:
    users, watch = users_of(request.services), BootWatch()
    guarded = guarded_units()
    if request.expects_guard and can_guard():
        guards = watch.guards(tuple(users), Guarding({service: tuple(names) for service, names in users.items()}))
        guarded |= {unit for unit, guard in guards.items() if guard.keys}
    return enabled_of(users, watch.starters(tuple(users), guarded))


def _with_holders(report: NodeReport, tasks: tuple[AddressTask, ...]) -> NodeReport:
    """An address that has moved since the request was made is left out: its new node would answer."""
    wanted = {one: Identity(ip_address(one.ip), one.nic, one.prefix) for one in tasks}
    try:
        found, here = holders(set(wanted.values()), GAP_MS), set(held(wanted.values()))
        stayed = {one: identity for one, identity in wanted.items() if not one.is_active or identity in here}
        others = {one.resource: found[identity] for one, identity in stayed.items() if identity in found}
        return replace(report, holders=others, hardware=own_hardware())
    except OSError:
        return report


def _of_hashelld() -> tuple[str, Surroundings]:
    try:
        settings = to_settings(load(CONFIG))
    except ConfigError as error:
        raise Refused(str(error)) from None
    return settings.node, settings


def _of_pacemaker() -> tuple[str, Surroundings]:
    name = LocalPrograms().run(("crm_node", "--name")).out.strip()
    return name, SurroundingsByHand(own_ocf_root=str(Places().own_agents))


class NodeCheck:
    """Carries out a request. Agents are run only with `meta-data` and `validate-all`."""

    def __init__(self, request: NodeRequest, around: Surroundings, places: Places, secrets: str) -> None:
        self._request, self._around, self._places, self._secrets = request, around, places, secrets
        self._agents = InstalledAgents(places)

    def report(self) -> NodeReport:
        """Validate each resource, and look at its files."""
        tasks = [self._with_references(task) for task in self._request.tasks]
        with ThreadPoolExecutor(AT_ONCE) as pool:
            validated = list(pool.map(self._validate, tasks))
        files = LocalFiles(self._request.key)
        look_at = cache(files.look_at)  # A list in rsc_defaults is the same for all resources.
        results = {
            task.resource: replace(result, named=tuple(map(look_at, self._named(task))))
            for task, result in zip(tasks, validated, strict=True)
        }
        names = (unit_name(task.agent.type) for task in tasks if may_be_unit(task.agent))
        units = self._agents.unit_facts(names, UNITS_S)
        return NodeReport(results=results, files=files.states, real_paths=files.real_paths, units=units)

    def _with_references(self, task: Task) -> Task:
        """Pacemaker's secrets are read and masked like ours. Each has the name of its parameter."""
        if not self._request.is_pacemaker:
            return task
        given = task.action.parameters
        kept = {name: REFERENCE + name for name, value in given.items() if value == KEPT_BY_PACEMAKER}
        return replace(task, action=replace(task.action, parameters=given | kept))

    def _secrets_of(self, task: Task) -> str:
        return f"{self._secrets}/{task.resource}" if self._request.is_pacemaker else self._secrets

    def _named(self, task: Task) -> Iterator[Named]:
        agent = task.agent
        for parameter, name in _references(task).items():
            with suppress(SecretRefused):  # The validation tells that the name is wrong.
                path = path_of(self._secrets_of(task), name)
                yield Named(origin=Origin.SECRET, path=path, parameter=parameter, is_required=True)
        if may_be_unit(agent):
            yield from files_of_unit(agent.type, self._places.unit_folders)
        for file in filter(None, map(self._agents.file_of, _candidates(agent))):
            if agent.provider != OWN_PROVIDER:
                yield Named(origin=Origin.AGENT, path=str(file))
        yield from named_by_parameters(task, self._agents.metadata(agent))
        for entry in (entry for entry in task.listed if entry.startswith("/")):
            yield Named(origin=Origin.LIST, path=os.path.normpath(entry), is_tree=True)

    def _validate(self, task: Task) -> TaskResult:
        if not any(map(self._agents.is_installed, _candidates(task.agent))):
            return TaskResult(validation=Validation.UNUSABLE, reason=f"{task.agent} is not installed")
        for name in _references(task).values():
            if flaw := secret_flaw(name, self._secrets_of(task)):
                return TaskResult(validation=Validation.UNUSABLE, reason=flaw)
        try:
            called = self._invocation(task) if task.is_validated else None
        except AgentRefused as refusal:
            return TaskResult(validation=Validation.UNUSABLE, reason=str(refusal))
        if called is None:
            return TaskResult(validation=Validation.UNIMPLEMENTED)
        limit_s = max(1, called.timeout_ms / 1000)
        call = replace(
            call_of(called),
            # `timeout` also ends the processes that the agent has started.
            command=("/usr/bin/timeout", "-k", str(KILL_AFTER_S), str(limit_s), *called.argv),
            timeout_s=limit_s + 2 * KILL_AFTER_S,
        )
        return self._result(task, LocalPrograms(self._secrets_of(task)).run_agent(call))

    def _invocation(self, task: Task) -> Invocation | None:
        """None if the agent has no validation. A fencing agent might take an action that it lacks for a reboot."""
        agent, action, node = task.agent, task.action, self._request.node
        metadata = self._agents.metadata(agent)
        is_offered = metadata is not None and any(one.name == VALIDATE for one in metadata.actions)
        if agent.standard == "ocf":
            return ocf.invocation(action, node, self._around) if is_offered or metadata is None else None
        if agent.standard != "stonith" or not agent.type.startswith(FENCE):
            return None
        program = str(self._agents.file_of(agent))
        if metadata is None:
            raise AgentRefused(f"{program} -o metadata fails")
        # Without the parameters for the fencer, nothing can replace the action.
        passed = told_to_device(action.parameters)
        called = fence.fencing(agent, passed, VALIDATE, _NO_TARGET, _NO_TARGET, node, self._around, action.timeout_ms)
        return replace(called, argv=(program,)) if is_offered else None

    def _result(self, task: Task, ended: Ended) -> TaskResult:
        is_ocf = task.agent.standard == "ocf"
        if ended.code == 0:
            return TaskResult(validation=Validation.PASSED)
        if ended.code == OCF_ERR_UNIMPLEMENTED and is_ocf:
            return TaskResult(validation=Validation.UNIMPLEMENTED)
        if ended.code is None or ended.code in _TIMED_OUT:
            late = f"it took longer than {format_duration(task.action.timeout_ms)}"
            return TaskResult(validation=Validation.UNFINISHED, reason=ended.err if ended.code is None else late)
        said = last_words(task.action, ended.out, ended.err).rstrip(".!")
        reason = said or (meaning_of(ended.code) if is_ocf else f"exit code {ended.code}")
        return TaskResult(validation=Validation.FAILED, reason=reason, needed=self._needed(task, ended))

    def _needed(self, task: Task, ended: Ended) -> str:
        """What another resource would provide first, if the parameters lead there or the agent complains of it."""
        absent = {what: by for what, by in self._request.absent.items() if by != task.resource}
        values = values_of(task, self._agents.metadata(task.agent))
        words = [path for _, value in values for path in paths_in(value)]
        words += [word.rstrip(".!") for word in _WORD.findall(f"{ended.out}\n{ended.err}".replace("\0", " "))]
        return absent_above((*words, *(os.path.realpath(word) for word in words if word.startswith("/"))), absent)


def _references(task: Task) -> dict[str, str]:
    return {key: name for key, value in task.action.parameters.items() if (name := referred(value)) is not None}


def _candidates(agent: Agent) -> tuple[Agent, ...]:
    """Two classes also stand for the init script of that name."""
    return (agent, Agent("lsb", "", agent.type)) if agent.standard in ("service", "heartbeat") else (agent,)
