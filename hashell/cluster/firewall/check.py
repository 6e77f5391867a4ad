"""Has the machines try their ports, all at the same time.

A caller that has a question of its own for a machine sends that in the same call, which saves it a round.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.firewall.flows import Flow, task_for
from hashell.cluster.firewall.reports import FirewallReport, report_in
from hashell.cluster.firewall.verdict import PortVerdict, judge
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.script import Script


TRIAL_S: Final = 6.0
LONG_TRIAL_S: Final = 25.0
"""For a second trial, if the machines have not begun the first one at about the same time."""
READ_RULES: Final = Script.beside(__file__, "firewall.sh").given(program="", task="", python=sys.executable)
"""Without a trial. `report_in` reads its answer."""
_PROGRAM: Final = Script.beside(__file__, "trial.py").text
_MARK_BYTES: Final = 8


class PortCheck(msgspec.Struct, frozen=True, kw_only=True):
    """The verdict, and what each machine has answered in the first login."""

    verdict: PortVerdict
    answers: dict[str, Answer]
    reports: dict[str, FirewallReport]


def check_ports(
    flows: Sequence[Flow],
    reached: Collection[str],
    read: Callable[[str, Script], Answer],
    then: Mapping[str, Script] | None = None,
) -> PortCheck:
    """Try the flows between the nodes that ssh reaches. `read` runs a script on one; `then` has the caller's own."""
    first = _try(flows, reached, read, then or {}, TRIAL_S)
    if not first.verdict.is_late:
        return first
    return msgspec.structs.replace(first, verdict=_try(flows, reached, read, {}, LONG_TRIAL_S).verdict)


def _try(
    flows: Sequence[Flow],
    reached: Collection[str],
    read: Callable[[str, Script], Answer],
    then: Mapping[str, Script],
    limit_s: float,
) -> PortCheck:
    mark = os.urandom(_MARK_BYTES).hex()
    possible = [flow for flow in flows if flow.sender in reached and flow.receiver in reached]

    def ask(node: str) -> tuple[Answer, FirewallReport]:
        task = task_for(node, possible, mark, limit_s)
        script = READ_RULES.given(program=_PROGRAM, task=msgspec.json.encode(task).decode()) if task else READ_RULES
        before_s = time.monotonic()
        answer = read(node, script + then[node] if node in then else script)
        return answer, report_in(answer, (before_s, time.monotonic()))

    asked = on_each(reached, ask)
    reports = {node: report for node, (_, report) in asked.items()}
    return PortCheck(verdict=judge(flows, reports), answers={node: asked[node][0] for node in asked}, reports=reports)
