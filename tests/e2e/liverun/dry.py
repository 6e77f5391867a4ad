"""Random changes and failures without daemons: `python -m tests.e2e.liverun.dry --seed N --seeds K`.

The real policy plans for real resource managers, whose agents end in random order. The judge is that of live runs.
Fencing is off and many stops fail, so a minute covers more plans around stuck resources than hours of live runs.
"""

from __future__ import annotations

import argparse
import sys
from itertools import count
from random import Random
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.dc.arrivals import Arrivals
from hashelld.core.dc.orders import Ordered, Orders
from hashelld.core.effects import KillAgent, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.queues import LrmOutput, OrderDone, OrderKey, StatusChanged
from hashelld.core.settings import Settings
from hashelld.core.transitions.load import Limits
from hashelld.core.transitions.relations import Relations
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.action import Action
from hashelld.model.history import OCF_ERR_GENERIC, OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import NO_EPOCH, NO_INCARNATION, NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.plan import make_plan
from tests.build import NO_FENCING, NOW_MS, configuration
from tests.e2e.liverun.judge import Judge
from tests.e2e.liverun.toy import AGENT, Line
from tests.sim.checks.violation import Violation
from tests.sim.modes import Mode, founding
from tests.sim.stack import Stack


CHANGES: Final = 12
RESULTS_BETWEEN: Final = (0, 1, 3, 10, 100)
"""So many agents end between two changes, at most."""
RESULTS_MAX: Final = 1_000
"""A cluster that needs more to come to rest restarts something for ever."""
MONITORS_MS: Final = 20_000
"""Every monitor is due within this time."""
LOG_LINES: Final = 80
_ROLE_AFTER: Final = {"start": "Started", "stop": "Stopped", "promote": "Promoted", "demote": "Started"}
_FOUND: Final = {"Stopped": OCF_NOT_RUNNING, "Started": OCF_OK, "Promoted": OCF_RUNNING_PROMOTED}


class DryRun:
    """One cluster, from its first plan until it rests after the last change."""

    def __init__(self, seed: int) -> None:
        self._random = random = Random(seed)
        self._names = names = tuple(NodeId(f"n{number}") for number in range(1, 1 + random.choice((2, 3, 3, 4))))
        self.stack = Stack(random, names, AGENT)
        self._judge = Judge(names, self.stack.units, self.stack.ties)
        runs, electorate = count(1), founding(names, Mode.PLAIN)
        settings = (Settings(node=name, cluster_name="dry", file_digest="", founding=electorate) for name in names)
        self._lrms = {one.node: Lrm(one, runs.__next__) for one in settings}
        self._roles = {(name, part): "Stopped" for name in names for part in self.stack.parts}
        self._agents: dict[int, tuple[NodeId, RunAgent]] = {}
        self._moves: dict[str, str] = {}
        self._cib = self._configured()
        self._orders = Orders()
        self._arrivals = Arrivals(self._orders)
        self._transition = Transition()
        self._execution: TransitionRun | None = None
        """None: a new plan is needed."""
        self._plans = 0
        self._now = NOW_MS
        self._stop_fails = self._agent_fails = 0.0
        self.log: list[str] = []

    def play(self) -> None:
        """Raises a `Violation` as soon as a promise is broken."""
        self._work(RESULTS_MAX)
        self._stop_fails, self._agent_fails = self._random.choice((0.0, 0.1, 0.3)), self._random.choice((0.0, 0.05))
        for _ in range(CHANGES):
            self._change()
            self._execution = None
            self._work(self._random.choice(RESULTS_BETWEEN))
        self._stop_fails = self._agent_fails = 0.0
        self._work(RESULTS_MAX)
        if self._agents:
            raise Violation(7, "the cluster does not come to rest")

    def clean_up_at_rest(self) -> None:
        """Another run: after some changes without failures, cleanups must interrupt nothing."""
        for _ in range(CHANGES // 3):
            self.stack.vary()
            self._cib, self._execution = self._configured(), None
            self._work(RESULTS_MAX)
        self._judge.rules.is_at_rest = True
        for _ in range(CHANGES):
            part, only = self._random.choice(self.stack.parts), self._random.choice((None, *self._names))
            self.log.append(f"- cleanup ({only or 'everywhere'}, {part})")
            for name in self._names if only is None else (only,):
                self._lrms[name].cleanup(ResourceId(part))
            self._execution = None
            self._work(self._random.choice(RESULTS_BETWEEN))
        self._work(RESULTS_MAX)

    def _work(self, results: int) -> None:
        self._walk()
        for _ in range(results):
            if not self._agents:
                return
            self._end(self._random.choice(list(self._agents)))
            self._walk()

    # -- changes

    def _configured(self) -> Cib:
        return configuration("\n".join((NO_FENCING, self.stack.text(), *self._moves.values())))

    def _change(self) -> None:
        random = self._random
        node, part, unit = random.choice(self._names), random.choice(self.stack.parts), random.choice(self.stack.units)
        kind = random.choice(("edit", "edit", "edit", "move", "standby", "online", "cleanup", "kill"))
        self.log.append(f"- {kind} ({node}, {part}, {unit.name})")
        match kind:
            case "edit":
                self.stack.vary()
                self._cib = self._configured()
            case "move":
                role = "Promoted" if unit.promoted_max else "Started"
                self._moves[unit.name] = f"location move-{unit.name} {unit.name} role={role} inf: {node}"
                self._cib = self._configured()
            case "standby" | "online":
                self._lrms[node].set_attribute(self._now, "standby", "on" if kind == "standby" else None)
            case "cleanup":
                resource = random.choice((None, ResourceId(part)))
                for lrm in self._lrms.values():
                    lrm.cleanup(resource)
            case "kill":
                self._roles[node, part] = "Stopped"
                self._now += MONITORS_MS
                self._take(node, self._lrms[node].on_deadline(self._now, self._now))

    # -- the DC

    def view(self) -> ClusterView:
        """What the next plan is made from."""
        nodes = [NodeView(node=name, online=True, status=lrm.status()) for name, lrm in self._lrms.items()]
        shown = tuple(map(self._orders.shown, self._arrivals.shown(nodes, self._cib)))
        return ClusterView(cib=self._cib, nodes=shown, now_ms=self._now, has_quorum=True, dc=self._names[0])

    def _walk(self) -> None:
        """Order all that is ready."""
        for _ in range(RESULTS_MAX):
            if self._execution is None or (self._execution.is_finished and any(self._execution.effects())):
                self._plans += 1
                view = self.view()
                made = make_plan(view)
                self._transition = made.transition
                self._execution = TransitionRun(self._transition, Limits(RESULTS_MAX), Relations(view, made.displaced))
                self._execution.heed(self._orders.outside(self._execution))
                self.log.append(f"- plan {self._plans}")
            ready = self._execution.ready()
            for index, action in ready:
                self._order(index, action)
            if not ready and not (self._execution.is_finished and any(self._execution.effects())):
                return
        raise Violation(7, "plans follow each other without end")

    def _order(self, index: int, action: Action) -> None:
        assert action.node is not None
        if self._orders.take_over(action, self._plans, index):
            return
        key = OrderKey(NO_EPOCH, self._orders.add(Ordered(index, self._plans, action, NO_INCARNATION, self._now)))
        self._take(action.node, self._lrms[action.node].on_order(self._now, self._now, key, action))

    def _on_done(self, node: NodeId, done: OrderDone) -> None:
        order = self._orders.answered(node, done.key.call)
        assert order is not None
        if self._execution is not None and order.transition == self._plans and order.is_expected(done.result):
            self._execution.on_done(order.index, ok=True)
        else:
            self._execution = None

    # -- agents

    def _take(self, node: NodeId, outputs: list[LrmOutput]) -> None:
        for output in outputs:
            match output:
                case RunAgent():
                    self._agents[output.run] = node, output
                    self._say(node, output, "begin", "alone", output.environment["OCF_RESKEY_CRM_meta_interval"])
                case KillAgent():
                    self._report(output.run, None)
                case OrderDone():
                    self._on_done(node, output)

    def _end(self, run: int) -> None:
        node, agent = self._agents[run]
        part, operation = agent.environment["OCF_RESOURCE_INSTANCE"], agent.argv[-1]
        role, rc, target = self._roles[node, part], OCF_OK, ""
        fails = self._random.random() < (self._stop_fails if operation == "stop" else self._agent_fails)
        if fails or (operation == "migrate_to" and role == "Stopped"):
            rc = OCF_ERR_GENERIC
        elif operation == "migrate_to":
            target = NodeId(agent.environment["OCF_RESKEY_CRM_meta_migrate_target"])
            self._roles[node, part], self._roles[target, part] = "Stopped", role
        elif operation in _ROLE_AFTER:
            self._roles[node, part] = _ROLE_AFTER[operation]
        else:
            rc = _FOUND[role]
        self._say(node, agent, "end", str(rc), target)
        self._report(run, rc)

    def _report(self, run: int, rc: int | None) -> None:
        node, _ = self._agents.pop(run)
        self._now += 1
        outputs = self._lrms[node].on_agent_ended(self._now, self._now, AgentEnded(run=run, rc=rc))
        self._take(node, outputs)
        kinds = set(map(type, outputs))
        if rc is not None and StatusChanged in kinds and OrderDone not in kinds:
            self._execution = None  # A monitor has news.

    def _say(self, node: NodeId, agent: RunAgent, what: str, *more: str) -> None:
        """Write the line that the toy agent would."""
        part = agent.environment["OCF_RESOURCE_INSTANCE"]
        words = (part, agent.argv[-1], what, self._roles[node, part], *more)
        self.log.append(" ".join((node, *words)))
        self._judge.take(Line(node, words, self.log[-1]))


def failure_of(seed: int) -> str:
    """The broken promise, followed by the configuration and the end of the log; empty if all were kept."""
    for play in (DryRun.play, DryRun.clean_up_at_rest):
        run = DryRun(seed)
        try:
            play(run)
        except Violation as violation:
            return "\n".join((f"seed {seed}: {violation}", run.stack.text(), *run.log[-LOG_LINES:]))
    return ""


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.e2e.liverun.dry", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="how many seeds; a single one that fails prints its log")
    options = parser.parse_args(argv)
    failed = 0
    for done in range(options.seeds):
        if failure := failure_of(options.seed + done):
            failed += 1
            print(failure if options.seeds == 1 else failure.splitlines()[0], flush=True)
        if sys.stderr.isatty():
            print(f"{done + 1} runs", end="\r", file=sys.stderr)
    print(f"{options.seeds} runs, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
