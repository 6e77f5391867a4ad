"""Run a crash test: check that the cluster is ready, ask the user, run the test, and report the result.

A start that the test does not affect is ignored, like a service that keeps failing everywhere.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Final

import msgspec

from hashell.cluster.crash_test.scenarios import Scenario, Task, fence, kill_daemon, resource, split
from hashell.cluster.crash_test.snapshot import CrashSnapshot
from hashell.cluster.crash_test.watch import NotSeen, Watch
from hashell.cluster.fitness import Concern, Snapshot
from hashell.cluster.machines import machines_of
from hashell.configuration.agents import made_of
from hashell.configuration.objects import resource_of
from hashell.errors import NoSuch, Refused, TimedOut, Usage
from hashell.outcomes import Message, Outcome
from hashell.planning import whatif
from hashell.planning.disturbance import disturbing, keeps_failing
from hashell.planning.forecast.consequences import changed
from hashell.planning.waiting.wait import settle_stage
from hashell.session.intent import Intent
from hashell.session.retry import Clock
from hashell.session.running import Stage
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.relations import with_dependents
from hashelld.cib.resources import containers_of, fencing_devices, template_of
from hashelld.cib.view import Event
from hashelld.model.duration import format_duration
from hashelld.model.history import OCF_NOT_RUNNING
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive, value_of
from hashelld.wire.client import ISOLATION_MAX_MS, ISOLATION_MIN_MS, Cleanup, StatusIs


SCENARIOS: Final[dict[str, Scenario]] = {"kill": kill_daemon, "split": split, "fence": fence, "resource": resource}
FINISH_MS: Final = 20_000
_TARGETS: Final = {"fence": "a node", "resource": "a primitive"}


def crash_test(session: Session, test: str, target: str, clock: Clock, *, for_ms: int, within_ms: int) -> Outcome:
    """Run a crash test. Raises `Refused` if nothing was done."""
    task = _task(session, test, target, for_ms)
    watch = Watch(session, _let_finish(session, test, task, clock), clock, within_ms)
    before = watch.look()
    status, cib = before.status, before.cib
    # A crash test bears no concern: afterwards, nobody could tell what it has caused and what was wrong before.
    objections = before.objections(bystanders=watch.bystanders)
    wrong = (*(one.text for one in objections), *_objections_to(test, task, cib, before))
    if wrong and not session.options.force:
        raise Refused(
            "\n  ".join(
                ("The test was not started, because of these problems:", *wrong, "Use --force to do it anyway.")
            )
        )
    _intend(session, test, task, _question(test, task, status, cib, before))
    try:
        SCENARIOS[test](watch, task, before)
    except NotSeen as missing:
        watch.miss(str(missing))
    return _verdict(test, task, watch)


def _intend(session: Session, test: str, task: Task, question: str) -> None:
    """Ask; a dry run tells what would be broken and what is expected, with the plan."""
    session.intend(
        f"run the crash test {test}. {question.removesuffix(' Continue?')}",
        events=_events(session, test, task) if session.options.dry_run else (),
        question=question,
    )
    session.options.tells_effects = False  # The test tells each step itself.


def _events(session: Session, test: str, task: Task) -> tuple[Event, ...]:
    """The fault, and its end. Nobody knows which node of a split pair wins."""
    if test == "resource":
        name, status = ResourceId(task.target), session.status()
        results = (one for view in status.nodes if view.node == task.node for one in view.status.operations)
        interval_ms = max((one.interval_ms for one in results if without_number(one.resource) == name), default=0)
        death = whatif.Ended(name, "monitor", interval_ms, task.node, OCF_NOT_RUNNING)
        return lambda view: whatif.ended(view, death), lambda view: changed(view, Intent(requests=(Cleanup(name),)))
    if test == "kill" or (test == "split" and session.status().quorum.two_node):
        return ()
    lost = NodeId(task.target or task.node)
    return lambda view: whatif.node_failed(view, lost), lambda view: whatif.node_up(view, lost)


def _let_finish(session: Session, test: str, task: Task, clock: Clock) -> Stage:
    """Wait for the actions in progress that the test would affect. If they do not finish, the checks report it."""
    session.forget()
    status, view = session.status(), session.applied_view()
    if test == "resource":
        broken = with_dependents(view.cib, (task.target,))
        stage = disturbing(status, view, keeps_failing(view) - {task.target}, resources=broken)
    else:
        is_duel = test == "split" and status.quorum.two_node  # Either node may be fenced.
        nodes = session.node_names() if is_duel else (task.target or task.node,)
        stage = disturbing(status, view, keeps_failing(view), nodes=nodes)
    if status.dc is not None and any(one.concern is Concern.BUSY for one in Snapshot(status, view.cib).objections()):
        with suppress(TimedOut):
            settle_stage(session, stage, timeout_ms=FINISH_MS, clock=clock)
    return stage


def _task(session: Session, test: str, target: str, for_ms: int) -> Task:
    if (test in _TARGETS) != bool(target):
        needs = f"needs {_TARGETS[test]}" if test in _TARGETS else "takes no target: it tests the node that answers"
        raise Usage(f"crash-test {test} {needs}")
    if test == "split" and not ISOLATION_MIN_MS <= for_ms <= ISOLATION_MAX_MS:
        raise Usage(f"--for must be {ISOLATION_MIN_MS // 1000}s to {ISOLATION_MAX_MS // 1000}s")
    if not session.client.has_cluster:
        raise Refused("A crash test needs a running cluster, not a file or a shadow.")
    node = session.status().node
    daemon = session.client.daemon_pid() if test in ("kill", "resource") else None
    if test == "kill" and daemon is None:
        raise Refused("The process of hashelld cannot be seen from here: run this on the node itself.")
    if test == "fence" and target not in session.node_names():
        raise NoSuch(f"There is no node '{target}'.")
    if test == "fence" and target == node:
        raise Refused(
            f"{target} is the node that this shell talks to. Run the test on another node, which can report the result."
        )
    return Task(target=target, node=node, for_ms=for_ms, daemon=daemon, is_demo=bool(machines_of(session).demo))


def _objections_to(test: str, task: Task, cib: Cib, before: CrashSnapshot) -> tuple[str, ...]:
    """Problems that prevent this test."""
    match test:
        case "split":
            has_quorum = before.has_quorum_without(task.node)
            return before.lacking_without(task.node) if has_quorum else (_no_quorum_without(task.node),)
        case "fence":
            node = NodeId(task.target)
            found = [] if properties(cib).has_fencing else ["fencing is disabled (stonith-enabled)"]
            if not fencing_devices(cib):
                found.append(f"there is no active fencing device{': try demo fencing on' if task.is_demo else ''}")
            if not before.has_quorum_without(node):
                found.append(_no_quorum_without(node))
            return tuple(found) or before.lacking_without(node)
        case "resource":
            return _objections_to_resource(task, cib, before)
        case _:
            return ()


def _no_quorum_without(node: NodeId) -> str:
    return f"without {node} the other nodes have no quorum"


def _objections_to_resource(task: Task, cib: Cib, before: CrashSnapshot) -> tuple[str, ...]:
    name = task.target
    if not isinstance(resource_of(cib, name), Primitive):
        raise Refused(f"{name} is not a primitive. Choose one of the primitives inside it.")
    if task.node not in before.nodes_of(name):
        where = ", ".join(before.nodes_of(name))
        raise Refused(f"{name} is not active on {task.node}" + (f". Run the test on {where}." if where else "."))
    agent, _parameters = made_of(cib, name)
    if agent.standard == "stonith":
        raise Refused(
            f"{name} is a fencing device, which has no process to kill. To test fencing: cluster crash-test fence"
        )
    found = [] if _is_monitored(cib, name) else [f"{name} has no recurring monitor, so its failure is not detected"]
    for each in (name, *containers_of(cib, name)):
        meta = resource_of(cib, each).meta
        is_left = parse_boolean(value_of(meta, "maintenance") or "") is True
        if is_left or parse_boolean(value_of(meta, "is-managed") or "") is False:
            found.append(f"{each} is not managed, so it is not restarted")
    return tuple(found)


def _is_monitored(cib: Cib, name: str) -> bool:
    found = resource_of(cib, name)
    assert isinstance(found, Primitive)
    template = template_of(cib, found)
    inherited = template.operations if template is not None else ()
    return any(one.name == "monitor" and one.interval_ms > 0 for one in (*found.operations, *inherited))


def _question(test: str, task: Task, status: StatusIs, cib: Cib, before: CrashSnapshot) -> str:
    """The question before the test: what it does, what it affects, and what should happen."""
    node = task.node
    here = sorted({name for name, place, _role in before.places if place == node})
    runs = f"It runs {', '.join(here)}." if here else "It runs no resources."
    match test:
        case "kill":
            return (
                f"This kills hashelld on {node} (process {task.daemon}). {runs} Expected: "
                f"{'the demo' if task.is_demo else 'its supervisor (systemd)'} restarts it, and all resources keep "
                "running. Continue?"
            )
        case "split":
            expected = _split_expected(task, status, cib)
            duration = format_duration(task.for_ms)
            return f"This cuts off {node} from the other nodes for {duration}. {runs} {expected} Continue?"
        case "fence":
            there = sorted({name for name, place, _role in before.places if place == task.target})
            what = f"It runs {', '.join(there)}, which will be interrupted." if there else "It runs no resources."
            devices = ", ".join(fencing_devices(cib)) or "no device"
            return (
                f"This POWERS OFF or restarts {task.target} with {devices}. {what} "
                "Expected: other nodes take over its resources, and it rejoins the cluster after it boots. Continue?"
            )
        case _:
            return (
                f"This kills {task.target} on {node} without telling the cluster. Expected: its monitor detects the "
                "failure, and the cluster recovers it as on-fail says. Then the failure is cleared. Continue?"
            )


def _split_expected(task: Task, status: StatusIs, cib: Cib) -> str:
    node = task.node
    is_pair = status.quorum.two_node and node not in status.quorum.remotes
    if properties(cib).has_fencing and fencing_devices(cib):
        if task.is_demo:
            return (
                f"Expected: the other nodes fence {node}, and it comes back. This shell continues through one of them."
            )
        return (
            f"Expected: the other nodes FENCE {node}, which also ends this shell"
            + (f", or {node} fences the other node" if is_pair else "")
            + ". Check on another node that it comes back."
        )
    if is_pair:
        return (
            "Expected: without fencing, BOTH nodes may run all resources until the test ends; then one copy is stopped."
        )
    return (
        f"Expected: {node} stops its resources (no-quorum-policy), and the others take them over. "
        "The cut ends by itself, even without this shell."
    )


def _verdict(test: str, task: Task, watch: Watch) -> Message:
    data: dict[str, object] = {
        "test": test,
        "node": task.node,
        "target": task.target or task.node,
        "passed": not watch.wrong,
        "steps": [msgspec.to_builtins(step) for step in watch.steps],
        "wrong": list(watch.wrong),
    }
    if not watch.wrong:
        return Message(text=f"\ncrash-test {test}: passed.", data=data)
    problems = "\n".join(f"  {text}" for text in watch.wrong)
    return Message(text=f"\ncrash-test {test}: FAILED\n{problems}", data=data, is_bad=True)
