"""Has all nodes check themselves at once, by ssh."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial
from typing import Final

import msgspec

from hashell.cluster.config_files import members_in, port_in
from hashell.cluster.deep_check.messages import NodeReport, NodeRequest
from hashell.cluster.deep_check.on_node import AT_ONCE, UNITS_S
from hashell.cluster.deep_check.plan import DeepCheckPlan
from hashell.cluster.deep_check.verdict import judge
from hashell.cluster.fence_check.plan import FenceCheckPlan
from hashell.cluster.firewall.check import READ_RULES
from hashell.cluster.firewall.flows import entries_of, flows_of
from hashell.cluster.firewall.reports import report_in
from hashell.cluster.firewall.verdict import permanent_flaws
from hashell.cluster.machines import machines_of
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.at_once import watch_each
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import READ_S, Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.outcomes.deep_check import DeepCheck
from hashell.planning.engine import briefly
from hashell.session.session import Session
from hashell.settings import CHECK_NODE
from hashelld.agents.needs import Service
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.self_check import Lack


_CHECK_NODE: Final = Script.beside(__file__, "check_node.sh").given(option=CHECK_NODE)
_KEY_BYTES: Final = 32


def check_deeply(session: Session) -> tuple[DeepCheck, dict[NodeId, tuple[Lack, ...]]]:
    """Ask the nodes, and judge their reports. Also returns what a boot of each would start.

    Raises `Refused` if there are no machines, or rights are lacking.
    """
    machines = machines_of(session)
    machines.require_system("cluster readiness --deep")
    view, status = session.view(), session.status()
    if status.is_restricted or status.hides_secrets:
        raise Refused("Your access rights hide a part of the configuration, so --deep is not possible. Ask as root.")
    is_pacemaker = session.client.software != "hashelld"
    fencing = FenceCheckPlan(view.cib, status, status.setup.agents if status.setup else {}, is_pacemaker=is_pacemaker)
    callers = {node: {device.id for _, device in asked} for node, asked in fencing.questions.items()}
    plan = briefly(view, lambda: DeepCheckPlan(view, callers))
    requests = plan.requests(os.urandom(_KEY_BYTES), is_pacemaker=is_pacemaker)
    online, runner = [node for node in requests if node not in plan.offline], machines.runner()
    doing = "validating resources and reading their files"
    with session.progress.waiting(doing):
        jobs = [(node, partial(_ask, runner, requests[node])) for node in online]
        reports = watch_each(jobs, lambda left: session.progress.update(f"{doing} on {listed(left)}"))
    answers = dict(zip(online, reports, strict=True))
    toml = "" if is_pacemaker else machines.toml()
    nodes = entries_of(members_in(toml), port_in(toml)) if toml else ()
    closed = permanent_flaws(flows_of(nodes, online), {node: report_in(answers[node]) for node in online})
    told = {node: _report(answers[node]) if node in answers else "it is not online" for node in requests}
    enabled = {node: one.enabled for node, one in told.items() if isinstance(one, NodeReport)}
    return judge(requests, told, plan.bundles, view.cib, closed), enabled


def enabled_on(
    look: Callable[[Script], Answer], services: dict[str, Service], *, expects_guard: bool
) -> tuple[Lack, ...] | str:
    """What a boot of a machine would start of these, or why that is not known. `look` runs a script there."""
    request = NodeRequest(
        node=NodeId(""), is_pacemaker=False, key=b"", tasks=(), services=services, expects_guard=expects_guard
    )
    answer = look(_CHECK_NODE.given(request=msgspec.json.encode(request), limit_s=round(READ_S)))
    report = _report(answer)
    return report.enabled if isinstance(report, NodeReport) else report


def _ask(runner: Runner, request: NodeRequest) -> Answer:
    """Agents run as root: what fails for another user says nothing."""
    timeouts_s = [task.action.timeout_ms / 1000 for task in request.tasks]
    limit_s = round(READ_S + UNITS_S + max(timeouts_s, default=0) + sum(timeouts_s) / AT_ONCE + len(request.addresses))
    script = _CHECK_NODE.given(request=msgspec.json.encode(request), limit_s=limit_s)
    return runner.read(request.node, READ_RULES + script, limit_s=limit_s + READ_S, rights=Rights.ROOT)


def _report(answer: Answer) -> NodeReport | str:
    """The report of a node, or why there is none."""
    if answer.code != 0:
        return answer.error.removeprefix("error: ").removesuffix(".")
    try:
        return msgspec.json.decode(answer.out, type=NodeReport)
    except msgspec.DecodeError:
        return "its answer cannot be read; install the same release of hashell on all nodes"
