"""Has every node ask the devices: this one itself, the others by ssh with their own hashell, agents and secrets."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Final

import msgspec

from hashell.cluster.fence_check import verdict
from hashell.cluster.fence_check.asking import ACTIONS, Asker
from hashell.cluster.fence_check.endpoint import endpoint_of
from hashell.cluster.fence_check.last import last_fenced
from hashell.cluster.fence_check.plan import FenceCheckPlan, Question
from hashell.cluster.machines import machines_of
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.at_once import watch_each
from hashell.cluster.ssh.runner import READ_S
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.outcomes import CRITICAL, NOTE, WARNING, FencingHealth, Finding
from hashell.outcomes.fencing import PowerAnswer, PowerState
from hashell.session.session import Session
from hashelld.model.agents.abilities import Abilities, abilities_of
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.takeover.devices import configured_devices
from hashelld.wire.client import GetHistory, HistoryIs, StatusIs


_ASK_DEVICES: Final = Script.beside(__file__, "ask_devices.sh")
_BY_HAND: Final = "or run there: hashell cluster health --fencing --local"
_SINGLE: Final = "Try again later, or ask a single device: node power NODE status DEVICE"
_ORDER: Final = (CRITICAL, WARNING, NOTE)
_UNANSWERED: Final = (PowerState.FAILED, PowerState.NOT_ASKED)


class _Heard(msgspec.Struct, frozen=True):
    """The answers that a node got, or why it could not be told to ask."""

    answers: tuple[PowerAnswer, ...] = ()
    error: str = ""
    lacks_root: bool = False
    """The error is that the login did not get the rights of root."""


def check_fencing(session: Session, *, is_local: bool) -> FencingHealth:
    """Ask, and judge the answers. `is_local`: only this node asks."""
    before = _fit_status(session)
    plan = FenceCheckPlan(
        session.applied().cib, before, _described(session), is_pacemaker=session.client.software != "hashelld"
    )
    is_demo = bool(machines_of(session).demo)
    wanted = [node for node in plan.nodes if node == before.node or not (is_local or is_demo)]
    callers = [node for node in wanted if node in _online(before) or node == before.node]
    if not callers:
        raise Refused(f"{before.node or 'This machine'} fences no node. Run this on a node that runs resources.")
    with session.progress.waiting("asking the fencing devices"):
        heard, remarks = _Questioning(session, plan).of(callers)
    session.forget()
    after = session.status()
    answers = tuple(one for node in callers for one in heard.get(node, _Heard()).answers)
    found = [
        *verdict.of_configuration(plan),
        *verdict.of_answers(plan, answers, _online(before) & _online(after)),
        *verdict.of_unasked(answers),
        *_of_silent(heard, [node for node in wanted if node not in callers]),
        *remarks,
    ]
    if is_demo and not is_local:
        found.append(verdict.finding(NOTE, f"the nodes of the demo are one machine, so only {before.node} has asked"))
    incidents = session.expect(GetHistory(1, with_incidents=True), HistoryIs).incidents
    return FencingHealth(
        is_working=not any(one.state is CRITICAL for one in found),
        asked_from=tuple(node for node in callers if not heard.get(node, _Heard()).error),
        answers=answers,
        last_fenced=tuple(last_fenced(node, after, incidents) for node in plan.nodes),
        findings=tuple(sorted(found, key=lambda one: _ORDER.index(one.state))),
    )


def _fit_status(session: Session) -> StatusIs:
    """The status of a cluster whose devices may be asked now."""
    if not session.client.has_cluster:
        raise Refused("Fencing devices are asked from the nodes of a running cluster, not for a file or a shadow.")
    status = session.status()
    if status.is_restricted or status.hides_secrets:
        raise Refused("Your access rights hide a part of the configuration, so the devices are not asked. Ask as root.")
    if status.dc is None:
        raise Refused(f"There is no DC, so it is not known which nodes run. {_SINGLE}")
    if status.fencing:
        raise Refused(f"Fencing is under way ({status.fencing[0]}), and a query could keep its device busy. {_SINGLE}")
    return status


def _described(session: Session) -> dict[str, Abilities]:
    """What the agents can do, as the daemon knows it, or else as their metadata on this machine says."""
    setup = session.status().setup
    found = {} if setup is None else dict(setup.agents)
    for agent in {device.agent for device in configured_devices(session.applied().cib)}:
        if agent.type.startswith("fence_") and agent.type not in found and (told := session.agents.metadata(agent)):
            found[agent.type] = abilities_of(told)
    return found


def _online(status: StatusIs) -> set[str]:
    return {view.node for view in status.nodes if view.online and not view.unclean}


def _of_silent(heard: dict[NodeId, _Heard], offline: Sequence[str]) -> Iterator[Finding]:
    for node, one in heard.items():
        if one.lacks_root:
            text = f"could not ask the devices from {node}: {one.error}"
            advice = f"log in as root or allow sudo without a password, {_BY_HAND}"
            yield verdict.finding(WARNING, text, node=node, advice=advice)
        elif one.error:
            text = f"it is not known whether {node} reaches the devices: {one.error}"
            yield verdict.finding(CRITICAL, text, node=node, advice=f"fix that, {_BY_HAND}")
    for name in offline:
        text = f"{name} is not online, so the devices were not queried from it"
        yield verdict.finding(WARNING, text, node=name, advice="check again when it is back")


class _Questioning:
    """All nodes ask at once. Its threads do not use the session."""

    def __init__(self, session: Session, plan: FenceCheckPlan) -> None:
        machines = machines_of(session)
        self._progress = session.progress
        self._own = session.status().node
        self._questions = plan.questions
        limit_ms = max(map(_limit_ms, self._questions.values()), default=0)
        self._runner, self._limit_s = machines.runner(), READ_S + limit_ms / 1000
        caller = machines.device_caller()
        self._asker = partial(Asker, session.probes, caller, is_pacemaker=plan.is_pacemaker)
        real = () if machines.demo else configured_devices(plan.cib)
        self._endpoints = {
            one.id: endpoint_of(session.agents.metadata(one.agent), one.parameters, caller.around.environment)
            for one in real
        }
        self._script = _ASK_DEVICES.given(cluster="pacemaker" if plan.is_pacemaker else "hashelld")
        self._is_over = threading.Event()

    def of(self, callers: Sequence[NodeId]) -> tuple[dict[NodeId, _Heard], list[Finding]]:
        """What each node hears. One that a device has refused while it answered another asks again, alone."""
        heard = self._at_once([node for node in callers if self._questions[node]])
        if len(heard) <= 1:
            return heard, []
        answers = [one for said in heard.values() for one in said.answers]
        answering = {one.device for one in answers if one.state not in _UNANSWERED}
        remarks = []
        for node in tuple(heard):
            if crowded := _failed(heard[node]) & answering:
                again = self._at_once([node])[node]
                if not again.error:
                    heard[node] = again
                    remarks += [_busy(device, node) for device in sorted(crowded - _failed(again))]
        return heard, remarks

    def _at_once(self, callers: Sequence[NodeId]) -> dict[NodeId, _Heard]:
        jobs = [(node, job) for node in callers for job in self._jobs(node)]
        try:
            results = watch_each(
                jobs, lambda left: self._progress.update(f"asking the fencing devices from {listed(left)}")
            )
        except BaseException:
            self._is_over.set()
            raise
        heard = dict.fromkeys(callers, _Heard())
        for (node, _), result in zip(jobs, results, strict=True):
            heard[node] = msgspec.structs.replace(result, answers=heard[node].answers + result.answers)
        return heard

    def _jobs(self, node: NodeId) -> list[Callable[[], _Heard]]:
        if node != self._own:
            return [partial(self._there, node)]
        return [partial(self._here, questions) for questions in _by_device(self._questions[node])]

    def _here(self, questions: Sequence[Question]) -> _Heard:
        asker, answers = self._asker(self._endpoints.get(questions[0][1].id)), []
        for node, device in questions:
            if not self._is_over.is_set():
                state, reason = asker.ask(device, node)
                lost = asker.lost_disks.get(node, ())
                answers.append(
                    PowerAnswer(
                        node=node, device=device.id, asked_from=self._own, state=state, reason=reason, lost_disks=lost
                    )
                )
        return _Heard(tuple(answers))

    def _there(self, node: NodeId) -> _Heard:
        """The daemon calls the devices as root. What fails for another user, who cannot read secrets, says nothing."""
        answer = self._runner.read(node, self._script, limit_s=self._limit_s)
        heard = self._heard_in(answer, node)
        is_refused = answer.has_run and _told_in(answer) is None
        if answer.no_root and (is_refused or any(one.state in _UNANSWERED for one in heard.answers)):
            return _Heard(error=answer.no_root, lacks_root=True)
        return heard

    def _heard_in(self, answer: Answer, node: NodeId) -> _Heard:
        if (told := _told_in(answer)) is None:
            return _Heard(error=_error_in(answer))
        if told.asked_from != (node,):
            return _Heard(error=f"ssh {node} leads to {listed(told.asked_from) or 'a machine that is not a node'}")
        asked = {(one.node, one.device) for one in told.answers}
        if asked != {(target, device.id) for target, device in self._questions[node]}:
            return _Heard(error="it has asked other devices: the configuration has changed, or its agents differ")
        return _Heard(told.answers)


class _Told(msgspec.Struct, frozen=True):
    """What is read of another node's `FencingHealth`."""

    asked_from: tuple[str, ...]
    answers: tuple[PowerAnswer, ...]


def _told_in(answer: Answer) -> _Told | None:
    try:
        return msgspec.json.decode(answer.out.strip().rpartition("\n")[2], type=_Told)
    except msgspec.DecodeError:
        return None


def _error_in(answer: Answer) -> str:
    """The last line of ssh or hashell; of an error in JSON, its message."""
    last = answer.error or "its hashell has printed no answer"
    try:
        return str(msgspec.json.decode(last, type=dict[str, object]).get("text", last)).removesuffix(".")
    except msgspec.DecodeError:
        return last.strip().removesuffix(".")


def _by_device(questions: Sequence[Question]) -> list[list[Question]]:
    found: dict[str, list[Question]] = {}
    for question in questions:
        found.setdefault(question[1].id, []).append(question)
    return list(found.values())


def _limit_ms(questions: Sequence[Question]) -> int:
    """How long a node's questions can take."""
    return sum(device.timeout_ms(action) for _, device in questions for action in ACTIONS)


def _failed(heard: _Heard) -> set[str]:
    return {one.device for one in heard.answers if one.state is PowerState.FAILED}


def _busy(device: str, node: str) -> Finding:
    text = f"{device} answered {node} only at the second try, when no other node was asking"
    return verdict.finding(NOTE, text, node=node, device=device, advice="it may accept only one login at a time")
